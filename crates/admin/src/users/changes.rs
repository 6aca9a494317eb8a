//! Finds users and submits changes of their accounts, for the commands about users, bots and hooks.

use crate::propose::commit;
use crate::reply::AdminError;
use rustchat_chat::command::{AccountCommand, AddToken, ChangeUser, Command, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_chat::state::State as Chat;
use rustchat_chat::users::password::check_length;
use rustchat_server::ServerHandle;
use rustchat_server::administration::{AdminServices, span};

/// Attempts to add users or a bot. One fails if another new user is applied first.
pub(crate) const ADD_ATTEMPTS: usize = 8;

/// Minimum length of the ID prefix of a device or an invitation, so that a typo selects none.
const SHORTEST_PREFIX: usize = 4;

/// Whether `typed` is a long enough prefix of this ID, ignoring case.
pub(crate) fn is_prefix(typed: &str, id: &str) -> bool {
    typed.len() >= SHORTEST_PREFIX && id.starts_with(&typed.to_ascii_lowercase())
}

/// Finds a local user by name, ignoring case.
pub(crate) fn named<'a>(chat: &'a Chat, name: &str) -> Result<&'a User, AdminError> {
    let name = UserName::fold(name).map_err(|why| AdminError::malformed(why.to_string()))?;
    let text = || match chat.team(name.as_str()) {
        Some(_) => format!("{name} is a team, not a user; `rustchat team list` shows its members"),
        None => format!("there is no user {name}; `rustchat user list` shows all"),
    };
    chat.user_named(&name).ok_or_else(|| AdminError::missing(text()))
}

pub(crate) fn new_name(chat: &Chat, name: &str) -> Result<UserName, AdminError> {
    let name = UserName::fold(name).map_err(|why| AdminError::malformed(why.to_string()))?;
    if name.is_reserved() {
        return Err(AdminError::refused(format!(
            "the name {name} is reserved: choose another one"
        )));
    }
    if chat.team(name.as_str()).is_some() {
        return Err(AdminError::refused(format!(
            "a team has the name {name}: choose another one, or run `rustchat team delete {name}`"
        )));
    }
    Ok(name)
}

/// The error for a refusal, with what an administrator can do about it.
pub(crate) fn refused(chat: &Chat, refusal: Refusal) -> AdminError {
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
pub(crate) async fn submit(
    server: &ServerHandle,
    command: AccountCommand,
    outcome: impl Fn(&Chat) -> Option<Result<(), Refusal>>,
) -> Result<(), AdminError> {
    let outcome = |chat: &Chat| {
        let result =
            chat.require(Feature::Administration).err().map(Err).or_else(|| outcome(chat))?;
        Some(result.map_err(|refusal| refused(chat, refusal)))
    };
    commit(server, &[Command::Account(command)], outcome).await
}

/// The version of a user's account, on which the next change builds.
pub(crate) fn version(server: &ServerHandle, user: UserId) -> u64 {
    server.state.read(|r| r.state.user(user).map_or(0, |user| user.account.version))
}

pub(crate) async fn change(
    server: &ServerHandle,
    user: UserId,
    action: UserAction,
) -> Result<(), AdminError> {
    let order = ChangeUser { user, version: version(server, user), action };
    submit(server, AccountCommand::ChangeUser(order.clone()), |chat| {
        chat.user_change_outcome(&order)
    })
    .await
}

/// Submits the changes of several users at once.
pub(crate) async fn change_all(
    server: &ServerHandle,
    orders: &[ChangeUser],
) -> Result<(), AdminError> {
    let changes = orders.iter().cloned().map(AccountCommand::ChangeUser);
    let commands: Vec<_> = changes.map(Command::Account).collect();
    commit(server, &commands, |chat| {
        let outcome: Option<Result<(), _>> =
            orders.iter().map(|order| chat.user_change_outcome(order)).collect();
        Some(outcome?.map_err(|refusal| refused(chat, refusal)))
    })
    .await
}

/// The push subscriptions of some users before a change that may log their devices out.
pub(crate) struct Subscribed(Vec<(UserId, DeviceId)>);

impl Subscribed {
    pub(crate) fn of(server: &ServerHandle, users: impl Iterator<Item = UserId>) -> Self {
        server.state.read(|r| {
            let all = users.flat_map(|user| r.state.subscriptions_of(user));
            Self(all.map(|(row, _)| (row.user, row.id)).collect())
        })
    }

    /// Names the active users who have lost a subscription since.
    pub(crate) fn warning(&self, chat: &Chat) -> Option<String> {
        let lost = self.0.iter().filter(|(user, device)| {
            chat.subscription(*device).is_none() && chat.user(*user).is_some_and(User::is_active)
        });
        let mut names: Vec<_> = lost.map(|(user, _)| chat.name_of(*user)).collect();
        names.dedup();
        (!names.is_empty()).then(|| {
            format!(
                "a device of {} that received push notifications was logged out, so pages may not \
                 reach them: ask them to log in, and to turn push or `rustchat ntfy` on again",
                names.join(", ")
            )
        })
    }
}

pub(crate) async fn set_password(
    admin: &AdminServices,
    user: UserId,
    password: String,
    keep_devices: bool,
) -> Result<(), AdminError> {
    check_length(&password).map_err(|why| AdminError::malformed(why.to_string()))?;
    // A bot's password is its token.
    let checked = admin.server.state.read(|r| match r.state.is_bot(user) {
        true => Ok(()),
        false => r.state.check_new_password(&password),
    });
    checked.map_err(|why| AdminError::refused(why.to_string()))?;
    let hashed = admin.hash_password(password).await;
    let password_hash =
        hashed.ok_or_else(|| AdminError::unavailable(Refusal::Overloaded.to_string()))?;
    change(&admin.server, user, UserAction::ResetPassword { password_hash, keep_devices }).await
}

pub(crate) async fn add_token(server: &ServerHandle, add: AddToken) -> Result<(), AdminError> {
    submit(server, AccountCommand::AddToken(add.clone()), |chat| chat.token_outcome(&add)).await
}

/// The bot with this name, which is added if there is none.
pub(crate) async fn ensure_bot(server: &ServerHandle, name: &str) -> Result<UserId, AdminError> {
    let name = server.state.read(|r| new_name(&r.state, name))?;
    for _ in 0..ADD_ATTEMPTS {
        let (existing, after) = server.state.read(|r| {
            let existing = r.state.user_named(&name).map(|user| (user.id, user.account.bot));
            (existing, r.state.meta().last_user)
        });
        if let Some((id, is_bot)) = existing {
            let text = format!("{name} is a person, not a bot: choose another name");
            return if is_bot { Ok(id) } else { Err(AdminError::refused(text)) };
        }
        let is_decided =
            |chat: &Chat| chat.meta().last_user != after || chat.user_named(&name).is_some();
        let command = AccountCommand::AddBot { name: name.to_string(), after };
        submit(server, command, |chat| is_decided(chat).then_some(Ok(()))).await?;
    }
    Err(overtaken())
}

/// The time at which a new invitation or link ends, in milliseconds of UNIX time.
pub(crate) fn expiry(server: &ServerHandle, kind: &str, valid_s: u64) -> Result<u64, AdminError> {
    // Apply uses the log's time, which may be past that already.
    if let Some(ahead_s) = server.node_status().log_ahead_s
        && ahead_s >= valid_s
    {
        return Err(AdminError::refused(format!(
            "a server's clock was wrong: the last message has a time {} in the future, when the \
             {kind} would have expired. Make it valid for longer (--valid)",
            span(ahead_s)
        )));
    }
    Ok(server.node.now_ms() + valid_s * 1000)
}

pub(crate) fn overtaken() -> AdminError {
    AdminError::unavailable("many users are registering just now: try again")
}
