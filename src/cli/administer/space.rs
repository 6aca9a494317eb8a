//! `rustchat retention` and `rustchat quota`.

use super::values::user;
use clap::{ArgGroup, Args, Subcommand};
use rustchat_admin_api::space::{
    Limit, QuotaRequest, RetentionRequest, RoomUsage, Usage, UsageQuery, UserUsage,
};
use rustchat_admin_api::{Empty, Entry, QUOTAS, RETENTION, Request, SCRUB};
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::text::units;
use rustchat_cli_core::connection::api::{ask, execute};
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::prompt::{can_ask, confirm};
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::columns::{Column, lay_out};
use rustchat_report::space::{age, size};
use std::num::NonZeroU64;

const DAY_S: u64 = 86_400;

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct RetentionArgs {
    #[command(subcommand)]
    command: Option<RetentionCommand>,
    #[command(flatten)]
    list: RoomsListArgs,
}

#[derive(Clone, Debug, Args)]
struct RoomsListArgs {
    /// Show only this room
    #[arg(long, value_parser = RoomName::fold)]
    room: Option<RoomName>,
    #[command(flatten)]
    call: CallArgs,
}

#[derive(Clone, Debug, Subcommand)]
enum RetentionCommand {
    /// List the retention limits, and the largest rooms with their sizes
    List(RoomsListArgs),
    /// Set age and size limits for messages and files. Limits that you omit are unchanged
    #[command(group = ArgGroup::new("limit").required(true).multiple(true))]
    Set {
        /// Room that the limits apply to [default: the whole cluster]
        #[arg(long, value_parser = RoomName::fold)]
        room: Option<RoomName>,
        /// Delete messages older than this: 1y, 12w, 90d, 12h, `forever`, or `default` to use the
        /// cluster's limit
        #[arg(long, group = "limit", value_parser = parse_age)]
        age: Option<Limit>,
        /// Delete the oldest messages when the total exceeds this size: 1TB, 2GiB, 500MB or `none`
        #[arg(long, group = "limit", value_parser = parse_size)]
        size: Option<Limit>,
        /// Maximum size of an uploaded file: up to 1GiB, or `default` for 25MiB
        #[arg(long, group = "limit", value_name = "SIZE", value_parser = parse_size)]
        file_size: Option<Limit>,
        /// Reject uploads once the total size of all files reaches this limit: 50GiB, `none`, or
        /// `default` for 5GiB
        #[arg(long, group = "limit", value_name = "SIZE", value_parser = parse_size)]
        files_size: Option<Limit>,
        /// Delete files older than this, but keep their messages: 30d or `forever`
        #[arg(long, group = "limit", value_name = "AGE", value_parser = parse_age)]
        files_age: Option<Limit>,
        /// Confirm the deletion of messages or files that exceed the new limit. Also confirms an
        /// age limit of less than a day
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Erase deleted and expired messages from one server's data files now, instead of waiting for
    /// the daily scrub
    Scrub(CallArgs),
}

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct QuotaArgs {
    #[command(subcommand)]
    command: Option<QuotaCommand>,
    #[command(flatten)]
    list: UsersListArgs,
}

#[derive(Clone, Debug, Args)]
struct UsersListArgs {
    /// Show only this user
    #[arg(long, value_parser = user)]
    user: Option<UserName>,
    #[command(flatten)]
    call: CallArgs,
}

#[derive(Clone, Debug, Subcommand)]
enum QuotaCommand {
    /// List the storage quotas, and the users whose messages use the most space
    List(UsersListArgs),
    /// Set the storage quota for a user's messages and files
    Set {
        /// New quota: 100MiB, 1GB, `none`, or `default` to use the cluster-wide quota
        #[arg(value_parser = parse_size)]
        size: Limit,
        /// User or bot that the quota applies to [default: everyone without an individual quota]
        #[arg(long, value_parser = user)]
        user: Option<UserName>,
        #[command(flatten)]
        call: CallArgs,
    },
}

/// Requires a unit: a bare `90`, meant as days but read as seconds, would remove everything.
fn parse_limit(text: &str, number: Option<u64>) -> Option<Limit> {
    match text {
        "none" | "forever" => Some(Limit::None),
        "default" => Some(Limit::Default),
        _ if text.ends_with(char::is_alphabetic) => NonZeroU64::new(number?).map(Limit::Number),
        _ => None,
    }
}

fn parse_age(text: &str) -> Result<Limit, &'static str> {
    let seconds = units::duration(text).ok().map(|time| time.as_secs());
    parse_limit(text, seconds).ok_or("write it like 1y, 26w, 90d, 12h or 30m (minutes), or forever")
}

fn parse_size(text: &str) -> Result<Limit, &'static str> {
    parse_limit(text, units::size(text).ok()).ok_or("write it like 2GiB or 500MB, or none")
}

pub(crate) async fn retention(args: &RetentionArgs) -> Outcome {
    let list = RetentionCommand::List(args.list.clone());
    match args.command.as_ref().unwrap_or(&list) {
        RetentionCommand::List(RoomsListArgs { room, call }) => {
            show(RETENTION, room.as_ref().map(RoomName::as_str), call, room_table).await
        }
        RetentionCommand::Set { room, age, size, file_size, files_size, files_age, yes, call } => {
            let messages = room.as_ref().map(|room| format!("Messages in {room}"));
            let ages = [(messages.as_deref().unwrap_or("Messages"), age), ("Files", files_age)];
            for (what, age) in ages {
                if !yes && let Some(Limit::Number(age_s)) = age {
                    confirm_short_age(what, age_s.get()).await?;
                }
            }
            let request = RetentionRequest {
                room: room.as_ref().map(|room| room.as_str().to_owned()),
                max_age_s: *age,
                max_bytes: *size,
                file_bytes: *file_size,
                files_max_bytes: *files_size,
                files_max_age_s: *files_age,
                yes: *yes,
            };
            execute(call, RETENTION, &request).await
        }
        RetentionCommand::Scrub(call) => execute(call, SCRUB, &Empty {}).await,
    }
}

/// Asks on a terminal before an age below a day is set: `6m` may have been meant as months.
async fn confirm_short_age(what: &str, age_s: u64) -> Result<(), Failure> {
    if age_s >= DAY_S || !can_ask() {
        return Ok(());
    }
    let question =
        format!("{what} will be removed permanently after {}. Continue? [y/N] ", age(age_s));
    if confirm(question).await? {
        return Ok(());
    }
    Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed"))
}

pub(crate) async fn quota(args: &QuotaArgs) -> Outcome {
    let list = QuotaCommand::List(args.list.clone());
    match args.command.as_ref().unwrap_or(&list) {
        QuotaCommand::List(UsersListArgs { user, call }) => {
            show(QUOTAS, user.as_ref().map(UserName::as_str), call, user_table).await
        }
        QuotaCommand::Set { size, user, call } => {
            let user = user.as_ref().map(ToString::to_string);
            execute(call, QUOTAS, &QuotaRequest { user, max_bytes: *size }).await
        }
    }
}

async fn show<T: Entry>(
    path: &str,
    only: Option<&str>,
    args: &CallArgs,
    table: fn(&[T]) -> Vec<String>,
) -> Outcome {
    let request = Request::get(path, &UsageQuery { name: only.map(str::to_owned) });
    let answer = ask::<Usage<T>>(&args.admin, &request).await?;
    let Usage { entries, left_out, files, .. } = &answer.fields;
    let mut lines = vec![answer.text.clone()];
    if !entries.0.is_empty() {
        lines.extend(table(&entries.0));
    }
    lines.extend((*left_out > 0).then(|| format!("and {left_out} smaller ones")));
    if let Some(files) = files.as_ref().filter(|files| path == RETENTION && files.count > 0) {
        lines.push(format!("files: {} with {}; {}", files.count, size(files.bytes), files.rule()));
    }
    print(args.json, &answer, &lines.join("\n"))
}

const fn columns([name, limit, figure, rest]: [&str; 4]) -> [Column<'_>; 5] {
    [
        Column::left(name, 20).gap(1),
        Column::right("SIZE", 10).gap(1),
        Column::right(limit, 10).gap(1),
        Column::right(figure, 9).gap(2),
        Column::fit(rest),
    ]
}

fn limit(bytes: Option<u64>) -> String {
    bytes.map_or_else(|| "-".to_owned(), size)
}

fn room_table(rooms: &[RoomUsage]) -> Vec<String> {
    let rows = rooms.iter().map(|room| {
        let name = room.room.clone().unwrap_or_default();
        let age = age(room.max_age_s.unwrap_or(0)) + if room.own_age { "" } else { " (default)" };
        [name, size(room.bytes), limit(room.max_bytes), room.removed_messages.to_string(), age]
    });
    lay_out(columns(["ROOM", "LIMIT", "REMOVED", "AGE"]), rows)
}

fn user_table(users: &[UserUsage]) -> Vec<String> {
    let rows = users.iter().map(|user| {
        let used = user.bytes.saturating_mul(100).checked_div(user.quota_bytes.unwrap_or(0));
        let used = used.map_or_else(|| "-".to_owned(), |used| format!("{used}%"));
        let note = if user.own_quota { "own quota" } else { "" };
        [user.user.clone(), size(user.bytes), limit(user.quota_bytes), used, note.to_owned()]
    });
    lay_out(columns(["USER", "QUOTA", "USED", ""]), rows)
}
