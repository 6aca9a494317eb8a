//! Puts imported users into the rooms that their rows name.

use rustchat_admin_api::rooms::{JoinRequest, RoomEntry, RoomQuery, RoomRequest};
use rustchat_admin_api::{Empty, List, ROOMS, Request};
use rustchat_chat::limits;
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::rooms::Switch;
use rustchat_cli_core::connection::api::{ask, pages};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_import::row::{Problem, UserRow};
use std::collections::BTreeMap;

/// So many names fit into a request, with their quotes and commas and the other fields.
const JOINED_AT_ONCE: usize = limits::ADMIN_BODY / (UserName::MAX + 4);

/// The release for which an import was written. 0.3.0 ignored columns such as "Rooms" and "Channels",
/// so in its lists they may mean offices or ways to reach a person.
#[derive(Clone, Copy)]
pub(super) enum Script {
    /// 0.3.0 rejected the list or the command line.
    Current,
    /// 0.3.0 accepted both. The column is ignored if it names no existing room.
    MaybeOld,
    /// The cluster was upgraded directly from 0.3.0, and no `--column` names the rooms. Private and
    /// unusable rooms are ignored.
    Old,
}

fn by_room(rows: &[UserRow]) -> BTreeMap<&RoomName, Vec<&UserRow>> {
    let mut rooms: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for row in rows {
        for room in &row.rooms {
            rooms.entry(room).or_default().push(row);
        }
    }
    rooms
}

/// Says how many are to join each room. Returns a problem for each room that they cannot join, with
/// the first line that names it. Removes the rooms that are ignored from `rows`. `existing` holds the
/// rows of the list that already have accounts.
pub(super) async fn check(
    admin: &AdminArgs,
    rows: &mut [UserRow],
    existing: &[UserRow],
    script: Script,
) -> Result<Vec<(u64, Problem)>, Failure> {
    let page = |after| Request::get(ROOMS, &RoomQuery { members: None, after });
    let List::<RoomEntry>(rooms) = pages(admin, page).await?;
    let mut listed = rows.iter().chain(existing).flat_map(|row| &row.rooms);
    let means_rooms = match script {
        Script::Current => true,
        Script::MaybeOld => listed.any(|name| find(&rooms, name).is_some()),
        Script::Old => false,
    };
    let mut problems = Vec::new();
    for row in rows.iter_mut() {
        let invalid = row.invalid_rooms.drain(..);
        problems.extend(invalid.map(|(name, why)| (row.line, Problem::Room(name, why))));
    }
    let mut joined = BTreeMap::new();
    for (name, rows) in by_room(rows) {
        let line = rows.first().map_or(0, |row| row.line);
        let Some(room) = find(&rooms, name) else {
            problems.push((line, Problem::NoRoom(name.clone())));
            continue;
        };
        let is_full = room.members as usize + rows.len() > limits::ROOM_MEMBERS;
        let is_private = room.switches.is_on(Switch::Private);
        if is_full || room.switches.is_on(Switch::Archived) || !name.is_local() {
            problems.push((line, Problem::ClosedRoom(name.clone())));
        } else if is_private && !means_rooms {
            warn_about_private_room(name, &rows);
        } else {
            let kind = if is_private { " (private)" } else { "" };
            joined.insert(name.clone(), format!("{} for {name}{kind}", rows.len()));
        }
    }
    if !means_rooms && !problems.is_empty() {
        for (line, problem) in problems.drain(..) {
            warn(&format!("warning: a room in line {line} is ignored in all rows: {problem}"));
        }
        warn("to add these users to such a room later, run `rustchat rooms join ROOM USER`");
    }
    rows.iter_mut().for_each(|row| row.rooms.retain(|name| joined.contains_key(name)));
    if problems.is_empty() && !joined.is_empty() {
        warn(&format!("rooms: {}", joined.into_values().collect::<Vec<_>>().join(", ")));
    }
    Ok(problems)
}

fn find<'a>(rooms: &'a [RoomEntry], name: &RoomName) -> Option<&'a RoomEntry> {
    rooms.iter().find(|room| room.room == Some(name.to_string()))
}

fn warn_about_private_room(name: &RoomName, rows: &[&UserRow]) {
    let room = name.as_str();
    let user = rows.iter().map(|row| row.name.as_str()).collect::<Vec<_>>().join(" ");
    warn(&format!(
        "warning: nobody joins the private room {name}, because this cluster was upgraded from \
         0.3.0, which ignored that column. If they should join, run `rustchat rooms join {room} \
         {user}`, and add --column rooms=TITLE to later imports"
    ));
}

pub(super) async fn join(admin: &AdminArgs, rows: &[UserRow]) -> Result<(), Failure> {
    for request in requests(rows) {
        let request = Request::post(ROOMS, &RoomRequest::Join(request));
        ask::<Empty>(admin, &request).await.inspect_err(|_| print_commands(rows))?;
    }
    Ok(())
}

/// After a failure, another import would leave out the users who were added.
pub(super) fn print_commands(rows: &[UserRow]) {
    for JoinRequest { room, users, .. } in requests(rows) {
        let user = users.join(" ");
        warn(&format!("once the users exist, run `rustchat rooms join {room} {user}`"));
    }
}

fn requests(rows: &[UserRow]) -> Vec<JoinRequest> {
    let mut requests = Vec::new();
    for (room, rows) in by_room(rows) {
        requests.extend(rows.chunks(JOINED_AT_ONCE).map(|rows| JoinRequest {
            room: room.as_str().to_owned(),
            users: rows.iter().map(|row| row.name.to_string()).collect(),
            everybody: false,
        }));
    }
    requests
}
