//! Changes users on administrators' commands.

use super::caller::Operator;
use super::propose::{commit, current_node, noting_no_change};
use super::reply::{AdminError, AnswerText, document};
use super::state::AdminState;
use super::user_messages;
use crate::context::ServerContext;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use rustchat_chat::command::{AccountCommand, AddToken, ChangeUser, Command, UserAction};
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_chat::write::User;
use serde::Deserialize;
use serde_json::{Value, json};
use std::net::Ipv4Addr;

/// Attempts to add a bot. One fails if another new user is applied first.
const BOT_ATTEMPTS: usize = 8;
/// Minimum length of the ID prefix of a device or an invitation, so that a typo selects none.
const SHORTEST_PREFIX: usize = 4;
/// Length of a device's ID. A longer text in its place is not recorded: it may be a token.
const ID_DIGITS: usize = 32;

/// The JSON body of a command.
#[derive(Deserialize)]
pub(super) struct UserRequest {
    user: String,
    #[serde(flatten)]
    order: Order,
}

/// Variants without fields have braces, or unknown fields would pass.
#[derive(Deserialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
enum Order {
    Disable {},
    Enable {},
    Delete {},
    Rename {
        name: String,
    },
    ResetPassword {
        password: String,
        #[serde(default)]
        keep_devices: bool,
    },
    /// `device` is a label or the start of an ID.
    Revoke {
        device: String,
    },
    RevokeAll {},
    Operator {
        on: bool,
    },
    /// Disables the user, and deletes a page of their messages.
    Erase {
        after: Option<String>,
    },
    /// Reads a page of the user's messages.
    Export {
        after: Option<String>,
    },
}

impl UserRequest {
    /// The command as an administrator types it.
    fn command_line(&self) -> String {
        let (verb, rest) = match &self.order {
            Order::Disable {} => ("disable", ""),
            Order::Enable {} => ("enable", ""),
            Order::Delete {} => ("delete", ""),
            Order::Rename { name } => ("rename", name.as_str()),
            Order::ResetPassword { keep_devices: true, .. } => ("reset-password", "--keep-devices"),
            Order::ResetPassword { .. } => ("reset-password", ""),
            Order::Revoke { device } if device.len() > ID_DIGITS => ("revoke", ""),
            Order::Revoke { device } => ("revoke", device.as_str()),
            Order::RevokeAll {} => ("revoke", "--all"),
            Order::Operator { on } => ("operator", if *on { "on" } else { "off" }),
            Order::Erase { .. } => ("delete", "--messages"),
            Order::Export { .. } => ("export", ""),
        };
        format!("user {verb} {} {rest}", self.user).trim_end().to_owned()
    }
}

pub(super) async fn handle(
    State(state): State<AdminState>,
    operator: Operator,
    Json(wanted): Json<UserRequest>,
) -> Response {
    let command = wanted.command_line();
    let response = match current_node(&state).await {
        Ok(ctx) => execute(&ctx, wanted).await.map_or_else(Response::from, done),
        Err(answer) => answer,
    };
    operator.audited_as(&command, response)
}

/// A successful answer with these fields.
pub(super) fn done(mut fields: Value) -> Response {
    fields["result"] = "done".into();
    let mut response = document(StatusCode::OK, &fields);
    let text = fields["text"].as_str().unwrap_or_default().to_owned();
    response.extensions_mut().insert(AnswerText(text));
    response
}

async fn execute(ctx: &ServerContext, wanted: UserRequest) -> Result<Value, AdminError> {
    let user = ctx.setup.state.read(|r| named(&r.state, &wanted.user).cloned())?;
    let but_disabled = if user.is_active() { "" } else { ", but the account is disabled" };
    let User { id, name, .. } = user;
    let revoke = |device: Option<&str>| {
        let devices = ctx.setup.state.read(|r| selected_devices(&r.state, id, device))?;
        let text = match devices.as_slice() {
            [] => "has no valid device".to_owned(),
            [one] => format!("is logged out on the device {one}"),
            all => format!("is logged out on {} devices", all.len()),
        };
        Ok::<_, AdminError>((UserAction::Revoke(devices), text))
    };
    let (action, text) = match wanted.order {
        Order::Disable {} => (UserAction::Disable, "is disabled, and logged out everywhere".into()),
        Order::Enable {} => (UserAction::Enable, "is enabled, and may log in".into()),
        Order::Delete {} => (UserAction::Delete, "is deleted, and the name is free".into()),
        Order::Rename { name: new } => {
            let new = new_name(&new)?;
            let text = match new == name {
                true => "has this name".to_owned(),
                false => format!("is now called {new}, and must log in with that name"),
            };
            (UserAction::Rename(new.to_string()), text)
        }
        Order::ResetPassword { password, keep_devices } => {
            set_password(ctx, id, password, keep_devices).await?;
            let devices = if keep_devices { "stay logged in" } else { "are logged out" };
            let text = format!("{name} has a new password{but_disabled}; all devices {devices}");
            return Ok(json!({ "text": text }));
        }
        Order::Revoke { device } => revoke(Some(&device))?,
        Order::RevokeAll {} => revoke(None)?,
        Order::Operator { on } => {
            let text = match on {
                true => format!("is an operator{but_disabled}"),
                false => "is not an operator".to_owned(),
            };
            (UserAction::SetOperator(on), text)
        }
        Order::Erase { after } => return user_messages::erase(ctx, id, after.as_deref()).await,
        Order::Export { after } => return user_messages::export(ctx, id, after.as_deref()).await,
    };
    let order = ChangeUser { user: id, version: version(ctx, id), action };
    let is_unchanged = ctx.setup.state.read(|r| r.state.user_change_outcome(&order)).is_some();
    change(ctx, id, order.action).await?;
    Ok(json!({ "text": noting_no_change(format!("{name} {text}"), is_unchanged) }))
}

/// Finds a local user by name, ignoring case.
pub(super) fn named<'a>(chat: &'a Chat, name: &str) -> Result<&'a User, AdminError> {
    let name = UserName::fold(name).map_err(|why| AdminError::malformed(why.to_string()))?;
    let text = || format!("there is no user {name}; `rustchat user list` shows all");
    chat.user_named(&name).ok_or_else(|| AdminError::missing(text()))
}

fn new_name(name: &str) -> Result<UserName, AdminError> {
    let name = UserName::fold(name).map_err(|why| AdminError::malformed(why.to_string()))?;
    if name.is_reserved() {
        return Err(AdminError::refused(format!(
            "the name {name} is reserved: choose another one"
        )));
    }
    Ok(name)
}

/// Whether `typed` is a long enough prefix of this ID, ignoring case.
pub(super) fn is_prefix(typed: &str, id: &str) -> bool {
    typed.len() >= SHORTEST_PREFIX && id.starts_with(&typed.to_ascii_lowercase())
}

/// The user's valid device with this label or ID prefix; all valid devices if `typed` is `None`.
fn selected_devices(
    chat: &Chat,
    user: UserId,
    typed: Option<&str>,
) -> Result<Vec<DeviceId>, AdminError> {
    let valid = chat.devices_of(user).map(|known| &known.row).filter(|row| !row.revoked);
    let Some(typed) = typed else { return Ok(valid.map(|row| row.id).collect()) };
    let meant = valid.filter(|row| row.label() == typed || is_prefix(typed, &row.id.to_string()));
    let meant: Vec<_> = meant.filter(|_| !typed.is_empty()).map(|row| row.id).collect();
    let name = chat.name_of(user);
    let hint = format!("`rustchat user devices {name}` shows the IDs");
    match meant.len() {
        1 => Ok(meant),
        0 => Err(AdminError::missing(format!(
            "{name} has no valid device with this label or ID; {hint}"
        ))),
        n => Err(AdminError::malformed(format!("'{typed}' matches {n} devices; {hint}"))),
    }
}

/// The error for a refusal, with what an administrator can do about it.
pub(super) fn refused(chat: &Chat, refusal: Refusal) -> AdminError {
    match (refusal, chat.link_without_renames()) {
        (Refusal::NoRenamesThere, Some(link)) => AdminError::refused(format!(
            "the linked cluster {} has not reported support for renamed and deleted users: it must \
             be upgraded and connected, or distrusted. `rustchat user disable` works meanwhile",
            link.alias
        )),
        (Refusal::Disabled, _) => {
            AdminError::refused("this account is disabled: run `rustchat user enable` first")
        }
        (Refusal::OldServers | Refusal::UserChanged, _) => {
            AdminError::unavailable(refusal.to_string())
        }
        _ => AdminError::refused(refusal.to_string()),
    }
}

/// Submits a command until `outcome` finds its result. Fails unless all servers support it.
pub(super) async fn submit(
    ctx: &ServerContext,
    command: AccountCommand,
    outcome: impl Fn(&Chat) -> Option<Result<(), Refusal>>,
) -> Result<(), AdminError> {
    let outcome = |chat: &Chat| {
        let result = chat.check_admin_format().err().map(Err).or_else(|| outcome(chat))?;
        Some(result.map_err(|refusal| refused(chat, refusal)))
    };
    commit(ctx, &[Command::Account(command)], outcome).await
}

/// The version of a user's account, on which the next change builds.
pub(super) fn version(ctx: &ServerContext, user: UserId) -> u64 {
    ctx.setup.state.read(|r| r.state.user(user).map_or(0, |user| user.account.version))
}

pub(super) async fn change(
    ctx: &ServerContext,
    user: UserId,
    action: UserAction,
) -> Result<(), AdminError> {
    let order = ChangeUser { user, version: version(ctx, user), action };
    submit(ctx, AccountCommand::ChangeUser(order.clone()), |chat| chat.user_change_outcome(&order))
        .await
}

pub(super) async fn set_password(
    ctx: &ServerContext,
    user: UserId,
    password: String,
    keep_devices: bool,
) -> Result<(), AdminError> {
    if !(1..=limits::PASSWORD_BYTES).contains(&password.len()) {
        let text = format!("a password has 1 to {} bytes", limits::PASSWORD_BYTES);
        return Err(AdminError::malformed(text));
    }
    let hashed = ctx.passwords.hash(Ipv4Addr::LOCALHOST.into(), password).await;
    let password_hash =
        hashed.map_err(|_| AdminError::unavailable(Refusal::Overloaded.to_string()))?;
    change(ctx, user, UserAction::ResetPassword { password_hash, keep_devices }).await
}

pub(super) async fn add_token(ctx: &ServerContext, add: AddToken) -> Result<(), AdminError> {
    submit(ctx, AccountCommand::AddToken(add.clone()), |chat| chat.token_outcome(&add)).await
}

/// The bot with this name, which is added if there is none.
pub(super) async fn ensure_bot(ctx: &ServerContext, name: &str) -> Result<UserId, AdminError> {
    let name = new_name(name)?;
    for _ in 0..BOT_ATTEMPTS {
        let (known, after) = ctx.setup.state.read(|r| {
            let known = r.state.user_named(&name).map(|user| (user.id, user.account.bot));
            (known, r.state.meta().last_user)
        });
        if let Some((id, is_bot)) = known {
            let text = format!("{name} is a person, not a bot: choose another name");
            return if is_bot { Ok(id) } else { Err(AdminError::refused(text)) };
        }
        let is_decided =
            |chat: &Chat| chat.meta().last_user != after || chat.user_named(&name).is_some();
        let command = AccountCommand::AddBot { name: name.to_string(), after };
        submit(ctx, command, |chat| is_decided(chat).then_some(Ok(()))).await?;
    }
    Err(AdminError::unavailable("many users are registering just now: try again"))
}
