//! Puts imported users into the rooms that their rows name.

use super::user_file::row::{Problem, UserRow};
use crate::cli::connection::api::{ask, pages};
use crate::cli::console::output::warn;
use crate::cli::outcome::Failure;
use crate::cli::shared_args::AdminArgs;
use rustchat_admin_api::rooms::{JoinRequest, MemberEntry, RoomEntry, RoomQuery, RoomRequest};
use rustchat_admin_api::{Empty, List, ROOMS, Request};
use rustchat_chat::limits;
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::RoomRole;
use std::collections::{BTreeMap, BTreeSet};

/// So many names fit into a request, with their quotes and commas and the other fields.
const JOINED_AT_ONCE: usize = limits::ADMIN_BODY / (UserName::MAX + 4);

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
/// the first line that names it.
///
/// `earlier` is set if the job may date from version 0.3.0, which ignored columns such as "Rooms" and
/// "Channels". It holds the rows that have accounts: their memberships show whether the column means
/// chat rooms. If it does not seem to, private and unusable rooms are removed from `rows`.
pub(super) async fn check(
    admin: &AdminArgs,
    rows: &mut [UserRow],
    earlier: Option<&[UserRow]>,
) -> Result<Vec<(u64, Problem)>, Failure> {
    if rows.iter().all(|row| row.rooms.is_empty() && row.invalid_rooms.is_empty()) {
        return Ok(Vec::new());
    }
    let page = |after| Request::get(ROOMS, &RoomQuery { members: None, after });
    let List::<RoomEntry>(rooms) = pages(admin, page).await?;
    let (means_rooms, precedents) = match earlier {
        None => (true, BTreeMap::new()),
        Some([]) => (by_room(rows).keys().any(|it| find(&rooms, it).is_some()), BTreeMap::new()),
        Some(earlier) => {
            let precedents = precedents(admin, &rooms, earlier).await?;
            (is_usual(precedents.values().copied()), precedents)
        }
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
        } else if is_private && !precedents.get(name).copied().unwrap_or(means_rooms) {
            warn_about_private_room(name, &rows);
        } else {
            let kind = if is_private { " (private)" } else { "" };
            joined.insert(name.clone(), format!("{} for {name}{kind}", rows.len()));
        }
    }
    if !means_rooms {
        for (line, problem) in problems.drain(..) {
            warn(&format!("warning: a room in line {line} is ignored: {problem}"));
        }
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

/// For each room that these rows name: whether their users are usually its members.
async fn precedents<'a>(
    admin: &AdminArgs,
    rooms: &[RoomEntry],
    rows: &'a [UserRow],
) -> Result<BTreeMap<&'a RoomName, bool>, Failure> {
    let mut precedents = BTreeMap::new();
    for (name, rows) in by_room(rows) {
        let mut members = BTreeSet::new();
        if name.is_local() && find(rooms, name).is_some() {
            let query = |after| RoomQuery { members: Some(name.as_str().to_owned()), after };
            let List::<MemberEntry>(entries) =
                pages(admin, |after| Request::get(ROOMS, &query(after))).await?;
            let present = entries.into_iter().filter(|it| it.role != role_word(RoomRole::Banned));
            members.extend(present.map(|entry| entry.user));
        }
        precedents
            .insert(name, is_usual(rows.iter().map(|row| members.contains(row.name.as_str()))));
    }
    Ok(precedents)
}

/// Whether there are cases, and at least half of them are true.
fn is_usual(cases: impl ExactSizeIterator<Item = bool>) -> bool {
    let total = cases.len();
    total > 0 && 2 * cases.filter(|case| *case).count() >= total
}

fn warn_about_private_room(name: &RoomName, rows: &[&UserRow]) {
    let room = name.as_str();
    let user = rows.iter().map(|row| row.name.as_str()).collect::<Vec<_>>().join(" ");
    warn(&format!(
        "warning: nobody joins the private room {name}, because the list does not match its current \
         members. If they should join, run `rustchat rooms join {room} {user}`, and add --column \
         rooms=TITLE to later imports"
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
