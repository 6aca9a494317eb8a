//! `rustchat user`.

pub(crate) mod args;
mod export;
mod handout;
mod identities;
mod known_secrets;
mod leavers;
mod links;
mod listed_rooms;
mod new_users;
mod requests;
mod revoke;
mod sheet;
mod sweep;
mod tables;

use super::print::{print_list, print_secret};
use super::values::OnOff;
use args::{NamedArgs, RevokeArgs, UserCommand};
use export::export;
use requests::{conversations, description, devices, send};
use rustchat_admin_api::leavers::{Access, LeftBehind};
use rustchat_admin_api::users::{ConversationEntry, Erased, Order, UserEntry};
use rustchat_admin_api::{Answer, List};
use rustchat_cli_core::codes::new_code;
use rustchat_cli_core::console::json::{print, print_json};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{confirm_by_typing, new_password_from};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;
use tables::{LONG_ABSENCE, absence, account, device_table, user_table};

/// The document of `user show --json`.
#[derive(Serialize)]
struct AccountDocument {
    user: UserEntry,
    rooms: Vec<ConversationEntry>,
}

/// The fields that `user delete --json` adds to the answer: the sum of all pages.
#[derive(Default, Serialize)]
struct Deletion {
    deleted: usize,
    kept_in: BTreeSet<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    waiting_in: BTreeSet<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    remnants: BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    incomplete: bool,
    may_know: BTreeSet<Access>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pages_nobody: BTreeSet<String>,
}

/// `rustchat user`. Exits with 64 if there is no such user or device.
pub(crate) async fn user(command: &UserCommand) -> Outcome {
    let (who, order) = match command {
        UserCommand::Add(args) => return new_users::add(args).await,
        UserCommand::Import(args) => return new_users::import(args).await,
        UserCommand::Links(args) => return links::renew(args).await,
        UserCommand::List { absent, call } => return list(call, *absent).await,
        UserCommand::Show(who) => return show(who).await,
        UserCommand::Devices(who) => {
            let if_empty = "this user has no devices";
            return print_list(who.call.json, &devices(who).await?, device_table, if_empty);
        }
        UserCommand::Export { who, files } => return export(who, files.as_deref()).await,
        UserCommand::Delete { who, messages, yes } => return delete(who, *messages, *yes).await,
        UserCommand::ResetPassword { who, link: true, valid, keep_devices, .. } => {
            return links::reset(who, *valid, *keep_devices).await;
        }
        UserCommand::ResetPassword { who, new_password_file, keep_devices, .. } => {
            return reset_password(who, new_password_file.as_deref(), *keep_devices).await;
        }
        UserCommand::Disable(who) => return disable(who).await,
        UserCommand::Enable(who) => (who, Order::Enable {}),
        UserCommand::Rename { who, new } => (who, Order::Rename { name: new.to_string() }),
        UserCommand::Revoke(args) => return revoke(args).await,
        UserCommand::ResetFactor(who) => (who, Order::ResetFactor {}),
        UserCommand::Emergency { who, mark } => (who, Order::Emergency { on: *mark == OnOff::On }),
        UserCommand::Operator { who, role } => (who, Order::Operator { on: *role == OnOff::On }),
    };
    let answer: Answer = send(who, order).await?;
    print(who.call.json, &answer, &answer.text)
}

async fn revoke(args: &RevokeArgs) -> Outcome {
    match (&args.name, args.added_since) {
        (Some(name), _) => {
            let who = NamedArgs { name: name.clone(), call: args.call.clone() };
            revoke::run(&who, args.which.as_deref(), args.with_descendants).await
        }
        (None, Some(since_ms)) => sweep::run(&args.call, since_ms, args.dry_run).await,
        (None, None) => Err(Failure::usage("name a user, or add --everybody --added-since TIME")),
    }
}

async fn list(call: &CallArgs, absent: Option<Duration>) -> Outcome {
    let users = requests::present_users(&call.admin).await?;
    let now = jiff::Timestamp::now();
    if let Some(time) = absent {
        return list_absent(call, users, |user| absence(user, now, time).is_some());
    }
    let if_empty = "there are no users yet; `rustchat user add NAME` adds one";
    print_list(call.json, &users, user_table, if_empty)?;
    let is_locked_out =
        |user: &&UserEntry| tables::needs_link(user) && user.link_expires_at.is_none();
    let locked_out = users.0.iter().filter(is_locked_out).count();
    if locked_out > 0 && !call.json {
        warn(&format!(
            "without a password or a valid link: {locked_out}. `rustchat user links --expired` \
             makes new links for them"
        ));
    }
    let not_enrolled = users.0.iter().filter(|user| tables::must_enrol(user)).count();
    if not_enrolled > 0 && !call.json {
        warn(&format!(
            "without the second factor that the login policy requires: {not_enrolled}. Ask them \
             to enrol in their client"
        ));
    }
    let count = users.0.iter().filter_map(|user| absence(user, now, LONG_ABSENCE)).count();
    if count > 0 && !call.json {
        warn(&format!(
            "never logged in, or not for 30 days: {count}. Ask them to log in before an outage; \
             `rustchat user list --absent` shows only them"
        ));
    }
    Ok(End::Done)
}

/// Scripts may disable everybody whom this lists, so those whom only push misses stand apart.
fn list_absent(
    call: &CallArgs,
    mut users: List<UserEntry>,
    is_absent: impl Fn(&UserEntry) -> bool,
) -> Outcome {
    let unreached: Vec<_> = users.0.iter().filter(|user| tables::is_unreached(user)).collect();
    if call.json {
        let absent: Vec<_> = users.0.iter().filter(|user| is_absent(user)).collect();
        return print_json(serde_json::json!({ "unreached": unreached, "users": absent }));
    }
    let remark = (!unreached.is_empty()).then(|| tables::push_table(&unreached));
    users.0.retain(is_absent);
    print_list(false, &users, user_table, "everybody has logged in")?;
    if let Some(table) = remark {
        warn("without a working push subscription, or missing in their last drill:");
        table.iter().for_each(|line| warn(line));
    }
    Ok(End::Done)
}

async fn show(who: &NamedArgs) -> Outcome {
    let user = description(who).await?;
    let List(mut rooms) = conversations(who).await?;
    rooms.retain(|room| room.role.as_ref().is_some_and(|role| role != "none"));
    let text = account(&user, &rooms).join("\n");
    print(who.call.json, &AccountDocument { user, rooms }, &text)
}

async fn disable(who: &NamedArgs) -> Outcome {
    let answer: Answer<LeftBehind> = send(who, Order::Disable {}).await?;
    answer.fields.paging_warnings(who.name.as_str()).for_each(|text| warn(&text));
    print(who.call.json, &answer, &answer.text)?;
    if !who.call.json {
        known_secrets::report(who.name.as_str(), &answer.fields.may_know);
    }
    Ok(End::Done)
}

async fn delete(who: &NamedArgs, messages: bool, yes: bool) -> Outcome {
    description(who).await?;
    if !yes {
        let what = if messages { "this user and all their messages" } else { "this user" };
        confirm_by_typing(who.name.as_str(), &format!("delete {what} permanently")).await?;
    }
    let mut deletion = if messages { erase(who).await? } else { Deletion::default() };
    let answer: Answer<LeftBehind> = send(who, Order::Delete {}).await?;
    answer.fields.paging_warnings(who.name.as_str()).for_each(|text| warn(&text));
    deletion.pages_nobody = answer.fields.pages_nobody;
    deletion.may_know = answer.fields.may_know;
    for recipient in &deletion.kept_in {
        warn(&format!(
            "the messages to {recipient} stay: the user can no longer delete there, or a server or \
             a linked cluster is too old. Ask a moderator to delete them"
        ));
    }
    deletion.remnants.iter().for_each(|text| warn(text));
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
    if !who.call.json {
        known_secrets::report_all(who.name.as_str(), &deletion.may_know);
    }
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
        all.remnants.extend(page.remnants);
        let Some(next) = page.next else { return Ok(all) };
        warn(&format!("{} messages deleted so far", all.deleted));
        after = Some(next);
    }
}

async fn reset_password(who: &NamedArgs, file: Option<&Path>, keep_devices: bool) -> Outcome {
    let read = |file| new_password_from(file, who.name.as_str());
    let password = file.map_or_else(|| Ok(new_code()), read)?;
    let order = Order::ResetPassword { password: password.clone(), keep_devices };
    let answer: Answer = send(who, order).await?;
    if file.is_some() {
        return print(who.call.json, &answer, &answer.text);
    }
    warn(&format!(
        "{}. It is shown only now; `rustchat passwd --user {}` changes it",
        answer.text, who.name
    ));
    print_secret(who.call.json, &answer.text, "password", &password, handout::RESET)
}
