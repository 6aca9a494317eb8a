//! `rustchat user`, and the commands that list and revoke invitations.

use super::api::{AdminReply, fetch, read, report};
use super::codes::new_code;
use super::room_args::Switch;
use super::rooms::pages;
use super::user_args::{CallArgs, InviteCommand, NamedArgs, UserCommand};
use super::user_tables::{account, device_table, invitation_table, user_table};
use crate::cli::connect::{ask_line, password_from};
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::{print_lines, warn};
use rustchat_chat::text::printable_json;
use rustchat_wire::invitation;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::path::Path;

const USERS: &str = "/v1/users";
const INVITATIONS: &str = "/v1/invitations";

/// `rustchat user`. Exits with 64 if there is no such user or device.
pub(in crate::cli) async fn user(command: &UserCommand) -> Outcome {
    Box::pin(run(command)).await.map_or_else(report, |()| Ok(End::Done))
}

async fn run(command: &UserCommand) -> Result<(), AdminReply> {
    let (who, body) = match command {
        UserCommand::List(call) => return list(call, USERS, "users", user_table).await,
        UserCommand::Show(who) => return show(who).await,
        UserCommand::Devices(who) => {
            return list(&who.call, &path(who, "devices"), "devices", device_table).await;
        }
        UserCommand::Export(who) => return export(who).await,
        UserCommand::Delete { who, messages, yes } => return delete(who, *messages, *yes).await,
        UserCommand::ResetPassword { who, new_password_file, keep_devices } => {
            return reset_password(who, new_password_file.as_deref(), *keep_devices).await;
        }
        UserCommand::Disable(who) => (who, json!({ "order": "disable" })),
        UserCommand::Enable(who) => (who, json!({ "order": "enable" })),
        UserCommand::Rename { who, new } => {
            (who, json!({ "name": new.as_str(), "order": "rename" }))
        }
        UserCommand::Revoke { who, all: true, .. } => (who, json!({ "order": "revoke_all" })),
        UserCommand::Revoke { who, which, .. } => {
            (who, json!({ "device": which, "order": "revoke" }))
        }
        UserCommand::Operator { who, role } => {
            (who, json!({ "on": *role == Switch::On, "order": "operator" }))
        }
    };
    print_answer(&who.call, order(who, body).await?)
}

/// `rustchat invite list` and `rustchat invite revoke`.
pub(super) async fn invitations(command: &InviteCommand) -> Outcome {
    let result = match command {
        InviteCommand::List(call) => list(call, INVITATIONS, "invitations", invitation_table).await,
        InviteCommand::Revoke { which, call } => {
            // Only the ID is sent to the server, never the code.
            let is_code = which.len() > invitation::ID_DIGITS;
            let id = if is_code { invitation::id(invitation::hash(which)) } else { which.clone() };
            let path = format!("{INVITATIONS}/revoke");
            let body = json!({ "id": id });
            request(call, &path, Some(&body)).await.and_then(|answer| print_answer(call, answer))
        }
    };
    result.map_or_else(report, |()| Ok(End::Done))
}

async fn list(
    call: &CallArgs,
    path: &str,
    key: &str,
    table: fn(&[Value]) -> String,
) -> Result<(), AdminReply> {
    let entries = pages(&call.admin, path, key).await?;
    print(call, json!({ key: entries }), &table(&entries))
}

async fn show(who: &NamedArgs) -> Result<(), AdminReply> {
    let user = description(who).await?;
    let mut rooms = pages(&who.call.admin, &path(who, "conversations"), "conversations").await?;
    rooms.retain(|room| room["role"].as_str().is_some_and(|role| role != "none"));
    print(&who.call, json!({ "rooms": rooms, "user": user }), &account(&user, &rooms))
}

async fn export(who: &NamedArgs) -> Result<(), AdminReply> {
    let print_all = |kind: &str, entries: &mut [Value]| {
        entries.iter_mut().try_for_each(|entry| {
            entry["schema"] = 1.into();
            entry["type"] = kind.into();
            print_lines(&printable_json(&entry.to_string()))
                .map_err(|why| AdminReply::Failed(why.into()))
        })
    };
    print_all("user", &mut [description(who).await?])?;
    for (kind, key) in [("device", "devices"), ("conversation", "conversations")] {
        print_all(kind, &mut pages(&who.call.admin, &path(who, key), key).await?)?;
    }
    let mut is_incomplete = false;
    each_page(who, "export", |page| {
        is_incomplete |= page["incomplete"] == true;
        page["messages"].as_array_mut().map_or(Ok(()), |messages| print_all("message", messages))
    })
    .await?;
    if is_incomplete {
        warn("messages may be missing, because history was lost: see `rustchat backup merge`");
    }
    Ok(())
}

async fn delete(who: &NamedArgs, messages: bool, yes: bool) -> Result<(), AdminReply> {
    description(who).await?;
    if !yes {
        confirm(who.name.as_str(), messages).await.map_err(AdminReply::Failed)?;
    }
    let mut deleted = 0;
    let mut kept_in = BTreeSet::new();
    let mut is_incomplete = false;
    if messages {
        each_page(who, "erase", |page| {
            deleted += page["deleted"].as_u64().unwrap_or_default();
            is_incomplete |= page["incomplete"] == true;
            let recipients = page["kept_in"].as_array().into_iter().flatten();
            kept_in.extend(recipients.filter_map(Value::as_str).map(str::to_owned));
            if !page["next"].is_null() {
                warn(&format!("{deleted} messages deleted so far"));
            }
            Ok(())
        })
        .await?;
    }
    let mut answer = order(who, json!({ "order": "delete" })).await?;
    for recipient in &kept_in {
        warn(&format!("the messages to {recipient} stay: only the other cluster can delete them"));
    }
    if is_incomplete {
        warn("lost messages were not deleted: `rustchat backup merge` would bring them back");
        answer["incomplete"] = true.into();
    }
    let fate =
        if messages { format!("messages deleted: {deleted}") } else { "the messages stay".into() };
    answer["text"] = format!("{}; {fate}", answer["text"].as_str().unwrap_or_default()).into();
    answer["deleted"] = deleted.into();
    answer["kept_in"] = json!(kept_in);
    print_answer(&who.call, answer)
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

async fn reset_password(
    who: &NamedArgs,
    file: Option<&Path>,
    keep_devices: bool,
) -> Result<(), AdminReply> {
    let password =
        file.map_or_else(|| Ok(new_code()), password_from).map_err(AdminReply::Failed)?;
    let body =
        json!({ "keep_devices": keep_devices, "order": "reset_password", "password": password });
    let mut answer = order(who, body).await?;
    if file.is_some() {
        return print_answer(&who.call, answer);
    }
    let text = answer["text"].as_str().unwrap_or_default();
    warn(&format!(
        "{text}. It is shown only now; `rustchat passwd --user {}` changes it",
        who.name
    ));
    answer["password"] = password.as_str().into();
    print(&who.call, answer, &password)
}

fn path(who: &NamedArgs, parameter: &str) -> String {
    format!("{USERS}?{parameter}={}", who.name)
}

async fn description(who: &NamedArgs) -> Result<Value, AdminReply> {
    Ok(request(&who.call, &path(who, "name"), None).await?["user"].take())
}

/// Repeats a paged admin command until it has covered all of the user's messages.
async fn each_page(
    who: &NamedArgs,
    word: &str,
    mut take: impl FnMut(&mut Value) -> Result<(), AdminReply>,
) -> Result<(), AdminReply> {
    let mut after = Value::Null;
    loop {
        let mut page = order(who, json!({ "after": after, "order": word })).await?;
        take(&mut page)?;
        after = page["next"].take();
        if after.is_null() {
            return Ok(());
        }
    }
}

async fn order(who: &NamedArgs, mut body: Value) -> Result<Value, AdminReply> {
    body["user"] = who.name.as_str().into();
    request(&who.call, USERS, Some(&body)).await
}

/// The document of a successful answer.
async fn request(call: &CallArgs, path: &str, body: Option<&Value>) -> Result<Value, AdminReply> {
    let answer = fetch(path, &call.admin, body).await?;
    if answer["result"] == "done" { Ok(answer) } else { Err(read(&answer)) }
}

fn print_answer(call: &CallArgs, answer: Value) -> Result<(), AdminReply> {
    let text = answer["text"].as_str().unwrap_or_default().to_owned();
    print(call, answer, &text)
}

/// Prints the document with `--json`, else the text.
fn print(call: &CallArgs, mut document: Value, text: &str) -> Result<(), AdminReply> {
    document["schema"] = 1.into();
    let printed = match call.json {
        true => print_lines(&printable_json(&format!("{document:#}"))),
        false => print_lines(text),
    };
    printed.map_err(|why| AdminReply::Failed(why.into()))
}
