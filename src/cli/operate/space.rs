//! `rustchat retention` and `rustchat quota`.

use super::api::{fetch, fetch_within, post_order, read, report};
use super::args::AdminArgs;
use super::room_args::user;
use super::rooms::{print_json, print_table};
use crate::cli::connect::confirm;
use crate::cli::outcome::{Failure, Kind, Outcome};
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::{limits, units};
use rustchat_report::space::{age, size};
use serde_json::{Value, json};
use std::io::{self, IsTerminal};

const RETENTION: &str = "/v1/retention";
const SCRUB: &str = "/v1/retention/scrub";
const QUOTAS: &str = "/v1/quotas";
const DAY_S: u64 = 86_400;

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct RetentionArgs {
    #[command(subcommand)]
    command: Option<RetentionCommand>,
    /// Show only this room
    #[arg(long, value_parser = RoomName::fold)]
    room: Option<RoomName>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Clone, Debug, Subcommand)]
enum RetentionCommand {
    /// Set how long messages are kept, and how many; a limit that is left out stays
    #[command(group = ArgGroup::new("limit").required(true).multiple(true))]
    Set {
        /// The room to set it for [default: the cluster]
        #[arg(long, value_parser = RoomName::fold)]
        room: Option<RoomName>,
        /// Remove older messages: 1y, 12w, 90d, 12h, forever, or default for the cluster's age
        #[arg(long, group = "limit", value_parser = parse_age)]
        age: Option<Value>,
        /// Remove the oldest messages beyond this size: 1TB, 2GiB, 500MB, or none
        #[arg(long, group = "limit", value_parser = parse_size)]
        size: Option<Value>,
        /// Confirm that existing messages beyond the limit are removed, and an age below a day
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        admin: AdminArgs,
    },
    /// Rewrite one server's files without deleted and removed text now, instead of within a day
    Scrub {
        #[command(flatten)]
        admin: AdminArgs,
    },
}

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct QuotaArgs {
    #[command(subcommand)]
    command: Option<QuotaCommand>,
    /// Show only this user
    #[arg(long, value_parser = user)]
    user: Option<UserName>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Clone, Debug, Subcommand)]
enum QuotaCommand {
    /// Set how much space a user's messages may take
    Set {
        /// 100MiB, 1GB, none, or default for the quota of all users
        #[arg(value_parser = parse_size)]
        size: Value,
        /// The user or bot to set it for [default: all who have none of their own]
        #[arg(long, value_parser = user)]
        user: Option<UserName>,
        #[command(flatten)]
        admin: AdminArgs,
    },
}

#[derive(Clone, Debug, Args)]
struct ListArgs {
    /// Print one JSON document
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Requires a unit: a bare `90`, meant as days but read as seconds, would remove everything.
fn parse_limit(text: &str, number: Option<u64>) -> Option<Value> {
    match text {
        "none" | "forever" => Some(json!("none")),
        "default" => Some(json!("default")),
        _ => number.filter(|n| *n > 0 && text.ends_with(char::is_alphabetic)).map(Value::from),
    }
}

fn parse_age(text: &str) -> Result<Value, &'static str> {
    let seconds = units::duration(text).ok().map(|time| time.as_secs());
    parse_limit(text, seconds).ok_or("write it like 1y, 26w, 90d, 12h or 30m (minutes), or forever")
}

fn parse_size(text: &str) -> Result<Value, &'static str> {
    parse_limit(text, units::size(text).ok()).ok_or("write it like 2GiB or 500MB, or none")
}

pub(in crate::cli) async fn retention(args: &RetentionArgs) -> Outcome {
    match &args.command {
        None => {
            let only = args.room.as_ref().map(RoomName::as_str);
            show(RETENTION, only, &args.list, room_table).await
        }
        Some(RetentionCommand::Set { room, age, size, yes, admin }) => {
            if !yes && let Some(age_s) = age.as_ref().and_then(Value::as_u64) {
                confirm_short_age(room.as_ref(), age_s).await?;
            }
            let room = room.as_ref().map(RoomName::as_str);
            let request = json!({ "max_age_s": age, "max_bytes": size, "room": room, "yes": yes });
            report(post_order(RETENTION, admin, &request).await?)
        }
        Some(RetentionCommand::Scrub { admin }) => {
            // A scrub reads as much as a backup, so it gets the same time limit.
            let done = fetch_within(SCRUB, admin, Some(&json!({})), limits::BACKUP_TIME).await;
            report(done.map_or_else(|failed| failed, |document| read(&document)))
        }
    }
}

/// Asks on a terminal before an age below a day is set: `6m` may have been meant as months.
async fn confirm_short_age(room: Option<&RoomName>, age_s: u64) -> Result<(), Failure> {
    if age_s >= DAY_S || !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Ok(());
    }
    let messages = room.map_or_else(|| "Messages".to_owned(), |room| format!("Messages in {room}"));
    let question =
        format!("{messages} will be removed permanently after {}. Continue? [y/N] ", age(age_s));
    if confirm(question).await? {
        return Ok(());
    }
    Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed"))
}

pub(in crate::cli) async fn quota(args: &QuotaArgs) -> Outcome {
    let Some(QuotaCommand::Set { size, user, admin }) = &args.command else {
        let only = args.user.as_ref().map(UserName::as_str);
        return show(QUOTAS, only, &args.list, user_table).await;
    };
    let request = json!({ "max_bytes": size, "user": user.as_ref().map(UserName::as_str) });
    report(post_order(QUOTAS, admin, &request).await?)
}

async fn show(
    path: &str,
    only: Option<&str>,
    args: &ListArgs,
    table: fn(&Value) -> Vec<String>,
) -> Outcome {
    let path = only.map_or_else(|| path.to_owned(), |name| format!("{path}?name={name}"));
    let shown = match fetch(&path, &args.admin, None).await {
        Ok(shown) if shown["result"] == "done" => shown,
        Ok(other) => return report(read(&other)),
        Err(answer) => return report(answer),
    };
    if args.json {
        return print_json(&shown);
    }
    let mut lines = vec![shown["text"].as_str().unwrap_or_default().to_owned()];
    lines.extend(Some(table(&shown)).filter(|rows| rows.len() > 1).unwrap_or_default());
    let left_out = shown["left_out"].as_u64().filter(|count| *count > 0);
    lines.extend(left_out.map(|count| format!("and {count} smaller ones")));
    print_table(&lines.join("\n"))
}

fn row([name, bytes, limit, figure, rest]: [&str; 5]) -> String {
    format!("{name:<20} {bytes:>10} {limit:>10} {figure:>9}  {rest}").trim_end().to_owned()
}

fn size_in(value: &Value) -> String {
    value.as_u64().map_or_else(|| "-".to_owned(), size)
}

fn room_table(shown: &Value) -> Vec<String> {
    let rooms = shown["rooms"].as_array().into_iter().flatten().map(|room| {
        let age = age(room["max_age_s"].as_u64().unwrap_or(0));
        row([
            room["room"].as_str().unwrap_or_default(),
            &size_in(&room["bytes"]),
            &size_in(&room["max_bytes"]),
            &room["removed_messages"].to_string(),
            &if room["own_age"] == true { age } else { format!("{age} (default)") },
        ])
    });
    std::iter::once(row(["ROOM", "SIZE", "LIMIT", "REMOVED", "AGE"])).chain(rooms).collect()
}

fn user_table(shown: &Value) -> Vec<String> {
    let users = shown["users"].as_array().into_iter().flatten().map(|user| {
        let both = user["bytes"].as_u64().zip(user["quota_bytes"].as_u64());
        let used = both.and_then(|(bytes, quota)| bytes.saturating_mul(100).checked_div(quota));
        row([
            user["user"].as_str().unwrap_or_default(),
            &size_in(&user["bytes"]),
            &size_in(&user["quota_bytes"]),
            &used.map_or_else(|| "-".to_owned(), |used| format!("{used}%")),
            if user["own_quota"] == true { "own quota" } else { "" },
        ])
    });
    std::iter::once(row(["USER", "SIZE", "QUOTA", "USED", ""])).chain(users).collect()
}
