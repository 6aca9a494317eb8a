//! Finds the rooms and users that a command names, and explains why a room cannot be made.

use crate::reply::AdminError;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::name::{EVERYBODY, RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::rooms::checks::Obstacle;
use rustchat_chat::state::State as Chat;

pub(crate) fn explain(obstacle: Obstacle) -> AdminError {
    let at_most = |count: usize, what| format!("there are {count} {what} already, the maximum");
    AdminError::refused(match obstacle {
        Obstacle::Invalid(refusal) => refusal.to_string(),
        Obstacle::NameTaken(name) => format!("there is a room {name} already"),
        Obstacle::FormerName(name) => format!(
            "{name} is the former name of a private room, whose members may still write to it: \
             choose another name, or give it to a private room"
        ),
        Obstacle::PrivateDefault => {
            "a private room cannot be a default room: every new user would be in it".to_owned()
        }
        Obstacle::DefaultRooms => at_most(limits::DEFAULT_ROOMS, "default rooms"),
        Obstacle::Rooms => at_most(limits::ROOMS, "rooms"),
        Obstacle::UserRooms => at_most(limits::USER_ROOMS, "rooms of this user"),
        Obstacle::MemberRows => at_most(limits::ROOM_ROWS, "present and former members of rooms"),
    })
}

pub(crate) fn room_name(name: &str) -> Result<RoomName, AdminError> {
    RoomName::fold(name).map_err(|why| AdminError::malformed(format!("room {name:?}: {why}")))
}

/// The name for a room of this cluster.
pub(crate) fn new_name(name: &str) -> Result<RoomName, AdminError> {
    let name = room_name(name)?;
    let refused = || AdminError::malformed(Refusal::RoomNameInvalid.to_string());
    if name.is_local() { Ok(name) } else { Err(refused()) }
}

pub(crate) fn named<'a>(chat: &'a Chat, name: &RoomName) -> Result<&'a RoomState, AdminError> {
    chat.room_named(name).ok_or_else(|| AdminError::missing(format!("there is no room {name}")))
}

pub(crate) fn user_named(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let folded = UserName::fold(name.trim_start_matches('@'));
    let folded = folded.map_err(|why| AdminError::malformed(format!("user {name:?}: {why}")))?;
    let user = chat.user_named(&folded).map(|user| user.id);
    user.ok_or_else(|| AdminError::missing(format!("there is no user {folded}")))
}

/// Finds a local user, a known one of another cluster, or the ID for all of that cluster's users.
pub(crate) fn guest_named(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let Some((user, alias)) = name.trim_start_matches('@').split_once('@') else {
        return user_named(chat, name);
    };
    let link = chat.link_by_alias(&alias.to_ascii_lowercase());
    let link = link.ok_or_else(|| AdminError::missing(format!("there is no link to {alias}")))?;
    if user == EVERYBODY {
        return Ok(UserId { cluster: link.cluster, number: 0 });
    }
    let folded = UserName::fold(user);
    let folded = folded.map_err(|why| AdminError::malformed(format!("user {name:?}: {why}")))?;
    let text = || format!("{folded}@{} is unknown here: invite them in the chat", link.alias);
    let found = chat.user_by_name(&folded, Some(&link.alias));
    found.ok_or_else(|| AdminError::missing(text()))
}
