//! Carries out what the user requests of rooms.

use crate::chat::request::Request;
use futures::future::try_join_all;
use rustchat_chat::command::RoomAction;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::name::EVERYBODY;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::Member;
use std::collections::BTreeSet;

/// Rooms whose members are requested at the same time.
const ROOMS_AT_ONCE: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoomOrder {
    /// A change of settings, or of the user's own role.
    Action {
        action: RoomAction,
        /// Status text shown on success; empty if the timeline shows the change.
        done: String,
    },
    /// A change of somebody's role.
    Role { name: String, change: RoleChange, done: String },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoleChange {
    Invite,
    /// With a reason, which may be empty.
    Remove(String),
    Ban,
    Unban,
    Set(RoomRole),
}

impl RoleChange {
    pub(crate) fn action(self, user: UserId) -> RoomAction {
        let role = match self {
            Self::Remove(reason) if !reason.is_empty() => {
                return RoomAction::Remove { user, reason };
            }
            Self::Invite => RoomRole::Invited,
            Self::Remove(_) | Self::Unban => RoomRole::None,
            Self::Ban => RoomRole::Banned,
            Self::Set(role) => role,
        };
        RoomAction::SetRole { user, role }
    }
}

/// Changes a room. The output is a status text, or why the change failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChangeRoom {
    pub room: ConversationId,
    pub order: RoomOrder,
}

impl Request for ChangeRoom {
    type Output = Result<String, String>;

    async fn run(self, client: Client) -> Self::Output {
        change_room(&client, self.room, self.order).await
    }
}

async fn change_room(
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

/// Creates the group of the user and these others, unless it exists. The output has their IDs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CreateGroup(pub Vec<String>);

impl Request for CreateGroup {
    type Output = Result<BTreeSet<UserId>, String>;

    async fn run(self, client: Client) -> Self::Output {
        let mut users = BTreeSet::new();
        for name in &self.0 {
            users.insert(client.lookup(name).await.map_err(|why| format!("{name}: {why}"))?.user);
        }
        let action = RoomAction::CreateGroup(users.iter().copied().collect());
        let created = client.change_room(ConversationId::default(), action).await;
        created.map(|()| users).map_err(|why| why.to_string())
    }
}

/// Invites one user after the other. The output has each name with its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Invite {
    pub room: ConversationId,
    pub names: Vec<String>,
}

impl Request for Invite {
    type Output = Vec<(String, Result<(), String>)>;

    async fn run(self, client: Client) -> Self::Output {
        let mut outcomes = Vec::new();
        for name in self.names {
            let change = RoleChange::Invite;
            let order = RoomOrder::Role { name: name.clone(), change, done: String::new() };
            outcomes.push((name, change_room(&client, self.room, order).await.map(drop)));
        }
        outcomes
    }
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

/// Finds the roles of some people in some rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FindMembers {
    pub rooms: Vec<ConversationId>,
    pub names: Vec<String>,
}

impl Request for FindMembers {
    type Output = Result<Vec<(ConversationId, Member)>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        find_members(&client, &self).await
    }
}

async fn find_members(
    client: &Client,
    query: &FindMembers,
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
