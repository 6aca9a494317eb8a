//! Carries out what the user requests of rooms.

use crate::chat::effect::{MemberQuery, RoleChange, RoomOrder};
use futures::future::try_join_all;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::name::EVERYBODY;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::Member;

/// Rooms whose members are requested at the same time.
const ROOMS_AT_ONCE: usize = 4;

/// Carries out a change. Returns a status text, or why it failed.
pub(super) async fn change_room(
    client: &Client,
    room: ConversationId,
    order: RoomOrder,
) -> Result<String, String> {
    let (action, done) = match order {
        RoomOrder::Action { action, done } => (action, done),
        RoomOrder::Role { name, change, done } => {
            let user = find(client, room, &name, &change).await?;
            (change.action(user), done)
        }
    };
    client.change_room(room, action).await.map_err(|error| error.to_string())?;
    Ok(done)
}

/// Invites one user after the other. Returns each name with its outcome.
pub(super) async fn invite(
    client: &Client,
    room: ConversationId,
    names: Vec<String>,
) -> Vec<(String, Result<(), String>)> {
    let mut outcomes = Vec::new();
    for name in names {
        let order =
            RoomOrder::Role { name: name.clone(), change: RoleChange::Invite, done: String::new() };
        outcomes.push((name, change_room(client, room, order).await.map(drop)));
    }
    outcomes
}

/// Finds the user to whom the change applies. Removing a banned user would lift the ban, and
/// unbanning a member would remove them, so the current role is checked.
async fn find(
    client: &Client,
    room: ConversationId,
    name: &str,
    change: &RoleChange,
) -> Result<UserId, String> {
    // `*@cluster` may have no role itself while users of that cluster are invited individually.
    let is_everybody = matches!(change, RoleChange::Remove(_)) && name.starts_with(EVERYBODY);
    if matches!(change, RoleChange::Invite | RoleChange::Ban) || is_everybody {
        let found = client.lookup(name).await.map_err(|error| error.to_string())?;
        return Ok(found.user);
    }
    let members = client.room_members(room).await.map_err(|error| error.to_string())?;
    let role = members.iter().find(|member| member.name == name).map(|m| (m.user, m.role));
    match (change, role) {
        (RoleChange::Unban, Some((user, RoomRole::Banned))) => Ok(user),
        (RoleChange::Unban, _) => {
            Err("not banned here. /who shows moderators who is banned".to_owned())
        }
        (RoleChange::Remove(_), Some((user, role))) if role > RoomRole::None => Ok(user),
        (RoleChange::Set(_), Some((user, role))) if role.is_present() => Ok(user),
        _ => Err("not in this room. /who lists the members".to_owned()),
    }
}

pub(super) async fn find_members(
    client: &Client,
    query: &MemberQuery,
) -> Result<Vec<(ConversationId, Member)>, ClientError> {
    let mut found = Vec::new();
    for rooms in query.rooms.chunks(ROOMS_AT_ONCE) {
        let lists = try_join_all(rooms.iter().map(|room| client.room_members(*room))).await?;
        for (room, members) in rooms.iter().zip(lists) {
            let named = members.into_iter().filter(|member| query.names.contains(&member.name));
            found.extend(named.map(|member| (*room, member)));
        }
    }
    Ok(found)
}

/// Says which kind of room was made.
pub(super) fn created(name: &str, private: bool) -> String {
    if private {
        format!("Created the private room {name}: only those you /invite can join")
    } else {
        format!("Created the public room {name}: everybody can join and read it")
    }
}
