//! `rustchat user`, and the commands that list and revoke invitations.

use super::api::{ask, pages};
use super::codes::new_code;
use super::print::{print, print_list, versioned};
use super::room_args::Switch;
use super::user_args::{InviteCommand, NamedArgs, UserCommand};
use super::user_tables::{account, device_table, invitation_table, user_table};
use crate::cli::connect::{ask_line, password_from};
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::{print_lines, warn};
use rustchat_chat::text::printable_json;
use rustchat_server::admin::api::users::{
    ConversationEntry, Described, DeviceEntry, Erased, Exported, Order, RevokeRequest, UserEntry,
    UserQuery, UserRequest,
};
use rustchat_server::admin::api::{
    Answer, Empty, INVITATIONS, List, REVOKE_INVITATION, Request, USERS,
};
use rustchat_wire::invitation;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::path::Path;

/// The document of `user show --json`.
#[derive(Serialize)]
struct Account {
    user: UserEntry,
    rooms: Vec<ConversationEntry>,
}

/// A line of `user export`.
#[derive(Serialize)]
struct ExportLine<'a, T> {
    #[serde(rename = "type")]
    kind: &'a str,
    #[serde(flatten)]
    entry: T,
}

/// What `user delete --json` adds to the answer: the sum of all pages.
#[derive(Default, Serialize)]
struct Deletion {
    deleted: usize,
    kept_in: BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    incomplete: bool,
}

/// What `user reset-password --json` adds to the answer.
#[derive(Serialize)]
struct NewPassword<'a> {
    password: &'a str,
}

/// `rustchat user`. Exits with 64 if there is no such user or device.
pub(in crate::cli) async fn user(command: &UserCommand) -> Outcome {
    let (who, order) = match command {
        UserCommand::List(call) => {
            let page = |after| Request::get(USERS, &UserQuery { after, ..UserQuery::default() });
            let if_empty = "there are no users yet; `rustchat registration` shows who may register";
            return print_list(call.json, &pages(&call.admin, page).await?, user_table, if_empty);
        }
        UserCommand::Show(who) => return show(who).await,
        UserCommand::Devices(who) => {
            let if_empty = "this user has no devices";
            return print_list(who.call.json, &devices(who).await?, device_table, if_empty);
        }
        UserCommand::Export(who) => return export(who).await,
        UserCommand::Delete { who, messages, yes } => return delete(who, *messages, *yes).await,
        UserCommand::ResetPassword { who, new_password_file, keep_devices } => {
            return reset_password(who, new_password_file.as_deref(), *keep_devices).await;
        }
        UserCommand::Disable(who) => (who, Order::Disable {}),
        UserCommand::Enable(who) => (who, Order::Enable {}),
        UserCommand::Rename { who, new } => (who, Order::Rename { name: new.to_string() }),
        UserCommand::Revoke { who, all: true, .. } => (who, Order::RevokeAll {}),
        UserCommand::Revoke { who, which, .. } => {
            (who, Order::Revoke { device: which.clone().unwrap_or_default() })
        }
        UserCommand::Operator { who, role } => (who, Order::Operator { on: *role == Switch::On }),
    };
    let answer: Answer = send(who, order).await?;
    print(who.call.json, &answer, &answer.text)
}

/// `rustchat invite list` and `rustchat invite revoke`.
pub(super) async fn invitations(command: &InviteCommand) -> Outcome {
    match command {
        InviteCommand::List(call) => {
            let list = ask(&call.admin, &Request::get(INVITATIONS, &Empty {})).await?.fields;
            let if_empty = "there are no open invitations; `rustchat invite` makes one";
            print_list(call.json, &list, invitation_table, if_empty)
        }
        InviteCommand::Revoke { which, call } => {
            // Only the ID is sent to the server, never the code.
            let is_code = which.len() > invitation::ID_DIGITS;
            let id = if is_code { invitation::id(invitation::hash(which)) } else { which.clone() };
            let request = Request::post(REVOKE_INVITATION, &RevokeRequest { id });
            let answer: Answer = ask(&call.admin, &request).await?;
            print(call.json, &answer, &answer.text)
        }
    }
}

async fn show(who: &NamedArgs) -> Outcome {
    let user = description(who).await?;
    let List(mut rooms) = conversations(who).await?;
    rooms.retain(|room| room.role.as_ref().is_some_and(|role| role != "none"));
    let text = account(&user, &rooms).join("\n");
    print(who.call.json, &Account { user, rooms }, &text)
}

async fn export(who: &NamedArgs) -> Outcome {
    print_export("user", &[description(who).await?])?;
    print_export("device", &devices(who).await?.0)?;
    print_export("conversation", &conversations(who).await?.0)?;
    let mut is_incomplete = false;
    let mut after = None;
    loop {
        let Exported { page, incomplete } = send(who, Order::Export { after }).await?.fields;
        is_incomplete |= incomplete;
        print_export("message", &page.entries.0)?;
        let Some(next) = page.next else { break };
        after = Some(next);
    }
    if is_incomplete {
        warn("messages may be missing, because history was lost: see `rustchat backup merge`");
    }
    Ok(End::Done)
}

fn print_export(kind: &str, entries: &[impl Serialize]) -> io::Result<()> {
    entries.iter().try_for_each(|entry| {
        print_lines(&printable_json(&versioned(&ExportLine { kind, entry })?.to_string()))
    })
}

async fn delete(who: &NamedArgs, messages: bool, yes: bool) -> Outcome {
    description(who).await?;
    if !yes {
        confirm(who.name.as_str(), messages).await?;
    }
    let deletion = if messages { erase(who).await? } else { Deletion::default() };
    let answer: Answer = send(who, Order::Delete {}).await?;
    for recipient in &deletion.kept_in {
        warn(&format!("the messages to {recipient} stay: only the other cluster can delete them"));
    }
    if deletion.incomplete {
        warn("lost messages were not deleted: `rustchat backup merge` would bring them back");
    }
    let text = match messages {
        true => format!("{}; messages deleted: {}", answer.text, deletion.deleted),
        false => format!("{}; the messages stay", answer.text),
    };
    print(who.call.json, &Answer::done(&text).with(deletion), &text)
}

async fn erase(who: &NamedArgs) -> Result<Deletion, Failure> {
    let mut all = Deletion::default();
    let mut after = None;
    loop {
        let page: Erased = send(who, Order::Erase { after }).await?.fields;
        all.deleted += page.deleted;
        all.incomplete |= page.incomplete;
        all.kept_in.extend(page.kept_in);
        let Some(next) = page.next else { return Ok(all) };
        warn(&format!("{} messages deleted so far", all.deleted));
        after = Some(next);
    }
}

async fn confirm(name: &str, messages: bool) -> Result<(), Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage("there is no terminal to confirm this: add --yes"));
    }
    let what = if messages { "this user and all their messages" } else { "this user" };
    match ask_line(format!("Type {name} to delete {what} permanently: ")).await? {
        Some(typed) if typed == name => Ok(()),
        _ => Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed")),
    }
}

async fn reset_password(who: &NamedArgs, file: Option<&Path>, keep_devices: bool) -> Outcome {
    let password = file.map_or_else(|| Ok(new_code()), password_from)?;
    let order = Order::ResetPassword { password: password.clone(), keep_devices };
    let answer: Answer = send(who, order).await?;
    if file.is_some() {
        return print(who.call.json, &answer, &answer.text);
    }
    warn(&format!(
        "{}. It is shown only now; `rustchat passwd --user {}` changes it",
        answer.text, who.name
    ));
    print(who.call.json, &answer.with(NewPassword { password: &password }), &password)
}

async fn description(who: &NamedArgs) -> Result<UserEntry, Failure> {
    let query = UserQuery { name: Some(who.name.to_string()), ..UserQuery::default() };
    Ok(ask::<Described>(&who.call.admin, &Request::get(USERS, &query)).await?.fields.user)
}

async fn devices(who: &NamedArgs) -> Result<List<DeviceEntry>, Failure> {
    let query =
        |after| UserQuery { devices: Some(who.name.to_string()), after, ..UserQuery::default() };
    pages(&who.call.admin, |after| Request::get(USERS, &query(after))).await
}

async fn conversations(who: &NamedArgs) -> Result<List<ConversationEntry>, Failure> {
    let name = || Some(who.name.to_string());
    let query = |after| UserQuery { conversations: name(), after, ..UserQuery::default() };
    pages(&who.call.admin, |after| Request::get(USERS, &query(after))).await
}

async fn send<T: DeserializeOwned>(who: &NamedArgs, order: Order) -> Result<Answer<T>, Failure> {
    let request = UserRequest { user: who.name.to_string(), order };
    ask(&who.call.admin, &Request::post(USERS, &request)).await
}
