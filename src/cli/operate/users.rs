//! `rustchat user`.

use super::api::{ask, pages};
use super::args::CallArgs;
use super::codes::new_code;
use super::confirmation::confirm_by_typing;
use super::print::{print, print_list, print_secret};
use super::room_args::Switch;
use super::user_args::{NamedArgs, UserCommand};
use super::user_tables::{LONG_ABSENCE, absence, account, device_table, user_table};
use super::{exported_files, new_users};
use crate::cli::connect::password_from;
use crate::cli::json::print_json_line;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::warn;
use rustchat_server::admin::api::users::{
    ConversationEntry, Described, DeviceEntry, Erased, Exported, Order, UserEntry, UserQuery,
    UserRequest,
};
use rustchat_server::admin::api::{Answer, List, Request, USERS};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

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
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    waiting_in: BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    incomplete: bool,
}

/// `rustchat user`. Exits with 64 if there is no such user or device.
pub(in crate::cli) async fn user(command: &UserCommand) -> Outcome {
    let (who, order) = match command {
        UserCommand::Add(args) => return new_users::add(args).await,
        UserCommand::Import(args) => return new_users::import(args).await,
        UserCommand::List { absent, call } => return list(call, *absent).await,
        UserCommand::Show(who) => return show(who).await,
        UserCommand::Devices(who) => {
            let if_empty = "this user has no devices";
            return print_list(who.call.json, &devices(who).await?, device_table, if_empty);
        }
        UserCommand::Export { who, files } => return export(who, files.as_deref()).await,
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

async fn list(call: &CallArgs, absent: Option<Duration>) -> Outcome {
    let mut users = new_users::present_users(&call.admin).await?;
    let now = jiff::Timestamp::now();
    if let Some(time) = absent {
        users.0.retain(|user| absence(user, now, time).is_some());
        return print_list(call.json, &users, user_table, "everybody has logged in");
    }
    let if_empty = "there are no users yet; `rustchat user add NAME` adds one";
    print_list(call.json, &users, user_table, if_empty)?;
    let count = users.0.iter().filter_map(|user| absence(user, now, LONG_ABSENCE)).count();
    if count > 0 && !call.json {
        warn(&format!(
            "never logged in, or not for 30 days: {count}. Ask them to log in before an outage; \
             `rustchat user list --absent` shows only them"
        ));
    }
    Ok(End::Done)
}

async fn show(who: &NamedArgs) -> Outcome {
    let user = description(who).await?;
    let List(mut rooms) = conversations(who).await?;
    rooms.retain(|room| room.role.as_ref().is_some_and(|role| role != "none"));
    let text = account(&user, &rooms).join("\n");
    print(who.call.json, &Account { user, rooms }, &text)
}

async fn export(who: &NamedArgs, files: Option<&Path>) -> Outcome {
    print_export("user", &[description(who).await?])?;
    print_export("device", &devices(who).await?.0)?;
    print_export("conversation", &conversations(who).await?.0)?;
    let mut is_incomplete = false;
    let mut after = None;
    loop {
        let Exported { page, incomplete } = send(who, Order::Export { after }).await?.fields;
        is_incomplete |= incomplete;
        print_export("message", &page.entries.0)?;
        if let Some(directory) = files {
            for message in &page.entries.0 {
                exported_files::save(who, message, directory).await?;
            }
        }
        let Some(next) = page.next else { break };
        after = Some(next);
    }
    if is_incomplete {
        warn("messages may be missing, because history was lost: see `rustchat backup merge`");
    }
    Ok(End::Done)
}

fn print_export(kind: &str, entries: &[impl Serialize]) -> Result<(), Failure> {
    entries.iter().try_for_each(|entry| print_json_line(ExportLine { kind, entry }).map(drop))
}

async fn delete(who: &NamedArgs, messages: bool, yes: bool) -> Outcome {
    description(who).await?;
    if !yes {
        let what = if messages { "this user and all their messages" } else { "this user" };
        confirm_by_typing(who.name.as_str(), &format!("delete {what} permanently")).await?;
    }
    let deletion = if messages { erase(who).await? } else { Deletion::default() };
    let answer: Answer = send(who, Order::Delete {}).await?;
    for recipient in &deletion.kept_in {
        warn(&format!(
            "the messages to {recipient} stay: the user can no longer delete there, or a server or \
             a linked cluster is too old. Ask a moderator to delete them"
        ));
    }
    for room in &deletion.waiting_in {
        warn(&format!(
            "the messages to {room} stay until its cluster answers: see `rustchat link list`"
        ));
    }
    if deletion.incomplete {
        warn("lost messages were not deleted: `rustchat backup merge` would bring them back");
    }
    let text = match messages {
        true => format!("{}; messages deleted: {}", answer.text, deletion.deleted),
        false => format!("{}; the messages stay", answer.text),
    };
    print(who.call.json, &Answer::done(&text).with(&deletion), &text)?;
    if deletion.kept_in.is_empty() && deletion.waiting_in.is_empty() {
        return Ok(End::Done);
    }
    Err(Failure::text(Kind::Refused, "the user is deleted, but not all of their messages are"))
}

async fn erase(who: &NamedArgs) -> Result<Deletion, Failure> {
    let mut all = Deletion::default();
    let mut after = None;
    loop {
        let page: Erased = send(who, Order::Erase { after }).await?.fields;
        all.deleted += page.deleted;
        all.incomplete |= page.incomplete;
        all.kept_in.extend(page.kept_in);
        all.waiting_in.extend(page.waiting_in);
        let Some(next) = page.next else { return Ok(all) };
        warn(&format!("{} messages deleted so far", all.deleted));
        after = Some(next);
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
    print_secret(who.call.json, &answer.text, "password", &password, new_users::RESET)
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

pub(super) async fn send<T: DeserializeOwned>(
    who: &NamedArgs,
    order: Order,
) -> Result<Answer<T>, Failure> {
    let request = UserRequest { user: who.name.to_string(), order };
    ask(&who.call.admin, &Request::post(USERS, &request)).await
}
