//! `rustchat rooms`: lists and changes rooms through the admin port of a server on this machine.

use super::api::{AdminReply, fetch, post_order, read, report};
use super::args::AdminArgs;
use super::room_args::{CreateArgs, RoomsCommand, SetArgs, Switch};
use crate::cli::outcome::{End, Outcome};
use crate::cli::output::print_lines;
use rustchat_chat::name::RoomName;
use rustchat_chat::note::role_of_word;
use rustchat_chat::text::printable_json;
use rustchat_chat::write::RoomRole;
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::io;

/// Admin API path for rooms.
const PATH: &str = "/v1/rooms";

/// `rustchat rooms`. Exits with 64 if there is no such room or user.
pub(in crate::cli) async fn rooms(command: &RoomsCommand) -> Outcome {
    match command {
        RoomsCommand::List { json, admin } => match pages(admin, PATH, "rooms").await {
            Ok(rooms) if *json => print_json(&json!({ "rooms": rooms, "schema": 1 })),
            Ok(rooms) => print_table(&room_table(&rooms)),
            Err(answer) => report(answer),
        },
        RoomsCommand::Members { room, json, admin } => {
            let path = format!("{PATH}?members={}", room.as_str());
            let mut members = match pages(admin, &path, "members").await {
                Ok(members) => members,
                Err(answer) => return report(answer),
            };
            members.sort_by_key(rank);
            if *json {
                let room = room.to_string();
                return print_json(&json!({ "members": members, "room": room, "schema": 1 }));
            }
            print_table(&member_table(&members))
        }
        RoomsCommand::Create(args) => create(args).await,
        RoomsCommand::Set(args) => set(args).await,
        RoomsCommand::Role { room, user, role, admin } => {
            let room = room.as_str();
            let role = role.word();
            let request = json!({ "order": "role", "role": role, "room": room, "user": user });
            report(post_order(PATH, admin, &request).await?)
        }
        RoomsCommand::Archive { room, admin } => archive(admin, room, true).await,
        RoomsCommand::Unarchive { room, admin } => archive(admin, room, false).await,
    }
}

async fn create(args: &CreateArgs) -> Outcome {
    let request = json!({
        "default": args.default,
        "order": "create",
        "owner": args.owner.as_ref().map(|owner| owner.as_str()),
        "private": args.private,
        "room": args.room.as_str(),
        "topic": args.topic.as_deref().unwrap_or_default(),
    });
    report(post_order(PATH, &args.admin, &request).await?)
}

async fn set(args: &SetArgs) -> Outcome {
    let is_on = |switch: Option<Switch>| switch.map(|switch| switch == Switch::On);
    let request = json!({
        "default": is_on(args.default),
        "moderated": is_on(args.moderated),
        "name": args.name.as_ref().map(RoomName::as_str),
        "order": "set",
        "private": is_on(args.private),
        "room": args.room.as_str(),
        "shared_history": is_on(args.shared_history),
        "topic": args.topic,
    });
    report(post_order(PATH, &args.admin, &request).await?)
}

async fn archive(admin: &AdminArgs, room: &RoomName, on: bool) -> Outcome {
    let request = json!({ "archived": on, "order": "set", "room": room.as_str() });
    report(post_order(PATH, admin, &request).await?)
}

/// Collects the entries of all pages of a list, or returns the first reply that is not a page.
pub(super) async fn pages(
    admin: &AdminArgs,
    path: &str,
    key: &str,
) -> Result<Vec<Value>, AdminReply> {
    let mut all = Vec::new();
    let mut next = path.to_owned();
    loop {
        let page = fetch(&next, admin, None).await?;
        if page["result"] != "done" {
            return Err(read(&page));
        }
        all.extend(page[key].as_array().into_iter().flatten().cloned());
        let Some(after) = page["next"].as_str() else { return Ok(all) };
        let joint = if path.contains('?') { '&' } else { '?' };
        next = format!("{path}{joint}after={after}");
    }
}

pub(super) fn print_json(document: &Value) -> Outcome {
    let text = serde_json::to_string_pretty(document).map_err(io::Error::from)?;
    print_table(&printable_json(&text))
}

pub(super) fn print_table(text: &str) -> Outcome {
    print_lines(text)?;
    Ok(End::Done)
}

fn text<'a>(row: &'a Value, key: &str) -> &'a str {
    row[key].as_str().unwrap_or_default()
}

fn room_table(rooms: &[Value]) -> String {
    if rooms.is_empty() {
        return "there are no rooms yet; `rustchat rooms create NAME` creates one".to_owned();
    }
    let line = |room: &Value| {
        let settings = ["archived", "private", "moderated", "default"];
        let settings = settings.into_iter().filter(|key| room[*key] == true);
        // Only the exception is named: public rooms share their history, private ones do not.
        let history = match (room["private"].as_bool(), room["shared_history"].as_bool()) {
            (Some(true), Some(true)) => Some("shared-history"),
            (Some(false), Some(false)) => Some("no-history"),
            _ => None,
        };
        let settings = settings.chain(history).collect::<Vec<_>>().join(",");
        format!(
            "{:<20}{:>8}{:>10}  {:<18}{:<19} {}",
            text(room, "room"),
            room["members"].as_u64().unwrap_or_default(),
            room["messages"].as_u64().unwrap_or_default(),
            // Date and minutes.
            text(room, "last_at").get(..16).map_or("-".to_owned(), |at| at.replace('T', " ")),
            if settings.is_empty() { "-" } else { &settings },
            text(room, "topic"),
        )
    };
    let head = format!(
        "{:<20}{:>8}{:>10}  {:<18}{:<20}TOPIC",
        "ROOM", "MEMBERS", "MESSAGES", "LAST (UTC)", "SETTINGS"
    );
    let lines = rooms.iter().map(|room| line(room).trim_end().to_owned());
    std::iter::once(head).chain(lines).collect::<Vec<_>>().join("\n")
}

fn member_table(members: &[Value]) -> String {
    if members.is_empty() {
        return "nobody is in this room".to_owned();
    }
    let line = |member: &Value| format!("{:<12}{}", text(member, "role"), text(member, "user"));
    let head = format!("{:<12}USER", "ROLE");
    std::iter::once(head).chain(members.iter().map(line)).collect::<Vec<_>>().join("\n")
}

/// Owners first, banned users last, and by name within a role.
fn rank(member: &Value) -> (Reverse<Option<RoomRole>>, String) {
    (Reverse(role_of_word(text(member, "role"))), text(member, "user").to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_listed_by_role_and_name() {
        let member = |role, user| json!({ "role": role, "user": user });
        let mut members = vec![
            member("banned", "eve"),
            member("member", "bob"),
            member("member", "alice"),
            member("invited", "dan"),
            member("owner", "zoe"),
        ];
        members.sort_by_key(rank);
        let table = member_table(&members);
        let users: Vec<_> = table.lines().skip(1).map(|line| &line[12..]).collect();
        assert_eq!(users, ["zoe", "alice", "bob", "dan", "eve"]);
    }

    #[test]
    fn rooms_are_listed_with_their_settings() {
        let room = json!({
            "archived": false, "shared_history": true, "last_at": "2026-12-18T12:30:00.000Z",
            "members": 14, "messages": 120, "private": true, "room": "#ops", "topic": "outages",
        });
        let quiet = json!({ "last_at": null, "members": 0, "messages": 0, "room": "#new" });
        let table = room_table(&[room, quiet]);
        let lines: Vec<Vec<_>> =
            table.lines().map(|line| line.split_whitespace().collect()).collect();
        let ops = ["#ops", "14", "120", "2026-12-18", "12:30", "private,shared-history", "outages"];
        assert_eq!(lines[1], ops);
        assert_eq!(lines[2], ["#new", "0", "0", "-", "-"]);
    }
}
