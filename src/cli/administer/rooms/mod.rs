//! `rustchat rooms`: lists and changes rooms.

pub(crate) mod args;
mod switch_args;

use super::print::{flags, minute, print_list};
use args::{NamedRoomArgs, RoomsCommand};
use rustchat_admin_api::rooms::{
    CreateRequest, DeleteRequest, JoinRequest, MemberEntry, RoleRequest, RoomEntry, RoomQuery,
    RoomRequest, SetRequest, SwitchValues,
};
use rustchat_admin_api::{Empty, List, ROOMS, Request, TYPED_ADD};
use rustchat_chat::name::RoomName;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rooms::note::role_of_word;
use rustchat_chat::rows::RoomRole;
use rustchat_cli_core::connection::api::{ask, execute, pages};
use rustchat_cli_core::console::json::print_json;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::confirm_by_typing;
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::columns::{Column, lay_out};
use serde::Serialize;
use std::cmp::Reverse;

/// The document of `rooms members --json`.
#[derive(Serialize)]
struct Members {
    room: String,
    #[serde(flatten)]
    members: List<MemberEntry>,
}

/// `rustchat rooms`. Exits with 64 if there is no such room or user.
pub(crate) async fn rooms(command: &RoomsCommand) -> Outcome {
    let name = |room: &RoomName| room.as_str().to_owned();
    let archive = |room, on| {
        let switches = [(Switch::Archived, on)].into_iter().collect();
        RoomRequest::Set(SetRequest { room: name(room), switches, ..Default::default() })
    };
    let (call, request) = match command {
        RoomsCommand::List(call) => {
            let page = |after| Request::get(ROOMS, &RoomQuery { members: None, after });
            let if_empty = "there are no rooms yet; `rustchat rooms add NAME` adds one";
            return print_list(call.json, &pages(&call.admin, page).await?, room_table, if_empty);
        }
        RoomsCommand::Members(NamedRoomArgs { room, call }) => {
            let page = |after| Request::get(ROOMS, &RoomQuery { members: Some(name(room)), after });
            let mut members = pages(&call.admin, page).await?;
            members.0.sort_by_key(rank);
            if call.json {
                return print_json(Members { room: room.to_string(), members });
            }
            return print_list(false, &members, member_table, "nobody is in this room");
        }
        RoomsCommand::Add(args) | RoomsCommand::Create(args) => {
            let request = CreateRequest {
                room: name(&args.room),
                topic: args.topic.clone().unwrap_or_default(),
                private: args.private,
                default: args.default,
                owner: args.owner.as_ref().map(ToString::to_string),
            };
            (&args.call, RoomRequest::Create(request))
        }
        RoomsCommand::Set(args) => {
            let request = SetRequest {
                room: name(&args.room),
                name: args.name.as_ref().map(name),
                topic: args.topic.clone(),
                switches: args.switches.0.clone(),
            };
            (&args.call, RoomRequest::Set(request))
        }
        RoomsCommand::Role { room, user, role, call } => {
            let role = role.word().to_owned();
            (call, RoomRequest::Role(RoleRequest { room: name(room), user: user.clone(), role }))
        }
        RoomsCommand::Join { room, users, everybody, call } => {
            let users = users.iter().map(ToString::to_string).collect();
            (
                call,
                RoomRequest::Join(JoinRequest { room: name(room), users, everybody: *everybody }),
            )
        }
        RoomsCommand::Delete { room, yes, dry_run, call } => {
            if !yes && !dry_run {
                confirm_deletion(room, call).await?;
            }
            (call, RoomRequest::Delete(DeleteRequest { room: name(room), dry_run: *dry_run }))
        }
        RoomsCommand::Archive(NamedRoomArgs { room, call }) => (call, archive(room, true)),
        RoomsCommand::Unarchive(NamedRoomArgs { room, call }) => (call, archive(room, false)),
    };
    match command {
        RoomsCommand::Add(_) => execute(call, &format!("{ROOMS}?{TYPED_ADD}"), &request).await,
        _ => execute(call, ROOMS, &request).await,
    }
}

async fn confirm_deletion(room: &RoomName, call: &CallArgs) -> Result<(), Failure> {
    let name = room.as_str();
    let trial = RoomRequest::Delete(DeleteRequest { room: name.to_owned(), dry_run: true });
    warn(&ask::<Empty>(&call.admin, &Request::post(ROOMS, &trial)).await?.text);
    confirm_by_typing(name, "delete this room and its messages permanently").await
}

fn room_table(rooms: &[RoomEntry]) -> Vec<String> {
    let columns = [
        Column::left("ROOM", 20),
        Column::right("MEMBERS", 8),
        Column::right("MESSAGES", 10).gap(2),
        Column::left("LAST (UTC)", 18),
        Column::left("SETTINGS", 19).gap(1),
        Column::fit("TOPIC"),
    ];
    let row = |room: &RoomEntry| {
        let settings = settings(&room.switches);
        let name = room.room.clone().unwrap_or_default();
        let last = minute(room.last_at.as_deref());
        let topic = room.topic.clone();
        [name, room.members.to_string(), room.messages.to_string(), last, settings, topic]
    };
    lay_out(columns, rooms.iter().map(row))
}

fn settings(switches: &SwitchValues) -> String {
    let mut named = Switch::ALL.to_vec();
    named.retain(|switch| *switch != Switch::SharedHistory);
    named.sort_by_key(|switch| *switch != Switch::Archived);
    let mut words: Vec<_> =
        named.into_iter().map(|switch| (switches.is_on(switch), switch.word())).collect();
    // Only the exception is named: public rooms share their history, private ones do not.
    let is_shared = switches.is_on(Switch::SharedHistory);
    let is_exception = is_shared == switches.is_on(Switch::Private);
    words.push((is_exception, if is_shared { Switch::SharedHistory.word() } else { "no-history" }));
    flags(&words)
}

fn member_table(members: &[MemberEntry]) -> Vec<String> {
    let rows = members.iter().map(|member| [member.role.clone(), member.user.clone()]);
    lay_out([Column::left("ROLE", 12), Column::fit("USER")], rows)
}

/// Owners first, banned users last, and by name within a role.
fn rank(member: &MemberEntry) -> (Reverse<Option<RoomRole>>, String) {
    (Reverse(role_of_word(&member.role)), member.user.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_listed_by_role_and_name() {
        let member = |role: &str, user: &str| MemberEntry { role: role.into(), user: user.into() };
        let mut members = vec![
            member("banned", "eve"),
            member("member", "bob"),
            member("member", "alice"),
            member("invited", "dan"),
            member("owner", "zoe"),
        ];
        members.sort_by_key(rank);
        let table = member_table(&members);
        let users: Vec<_> = table.iter().skip(1).map(|line| &line[12..]).collect();
        assert_eq!(users, ["zoe", "alice", "bob", "dan", "eve"]);
    }

    #[test]
    fn rooms_are_listed_with_their_settings() {
        let on = |switches: &[Switch]| switches.iter().map(|switch| (*switch, true)).collect();
        let public =
            || RoomEntry { switches: on(&[Switch::SharedHistory]), ..RoomEntry::default() };
        let room = RoomEntry {
            room: Some("#ops".into()),
            topic: "outages".into(),
            members: 14,
            messages: 120,
            last_at: Some("2026-12-18T12:30:00.000Z".into()),
            switches: on(&[Switch::Private, Switch::SharedHistory]),
            ..public()
        };
        let lines = [
            "ROOM                 MEMBERS  MESSAGES  LAST (UTC)        SETTINGS            TOPIC",
            "#ops                      14       120  2026-12-18 12:30  private,shared-history outages",
            "#new                       0         0  -                 -",
        ];
        assert_eq!(room_table(&[room, RoomEntry { room: Some("#new".into()), ..public() }]), lines);
    }
}
