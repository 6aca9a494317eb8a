//! Adds users to a room, and changes their roles.

use super::names::{explain, guest_named, named, room_name, user_named};
use crate::propose::{commit, noting_no_change};
use crate::reply::AdminError;
use rustchat_admin_api::rooms::JoinRequest;
use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction};
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::checks::Obstacle;
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;
use std::collections::BTreeSet;

/// Users who are added with one round trip.
const JOINS_AT_ONCE: usize = 128;

/// Makes users members. Those who are in the room keep their roles.
pub(crate) async fn join(
    server: &ServerHandle,
    request: &JoinRequest,
) -> Result<String, AdminError> {
    let name = room_name(&request.room)?;
    let (id, users) = server.state.read(|r| {
        let room = named(&r.state, &name)?;
        joining(&r.state, room, request).map(|users| (room.row.id, users))
    })?;
    for some in users.chunks(JOINS_AT_ONCE) {
        let orders: Vec<_> = some.iter().map(|user| order(id, *user, RoomRole::Member)).collect();
        let commands: Vec<_> = orders.iter().cloned().map(Command::ChangeRoom).collect();
        let is_done = |chat: &Chat| orders.iter().all(|order| chat.reflects(order));
        commit(server, &commands, |chat| is_done(chat).then_some(Ok(()))).await?;
    }
    let size = server.state.read(|r| r.state.room(id).map_or(0, RoomState::size));
    let done = format!("added to {name}: {}; members now: {size}", users.len());
    Ok(noting_no_change(done, users.is_empty()))
}

/// The users of a request who are not in the room yet, if all of them can join.
fn joining(
    chat: &Chat,
    room: &RoomState,
    request: &JoinRequest,
) -> Result<Vec<UserId>, AdminError> {
    let by_name = request.users.iter().map(|name| user_named(chat, name));
    let mut users = by_name.collect::<Result<BTreeSet<_>, _>>()?;
    if request.everybody {
        let people = chat.local_users().filter(|user| user.is_active() && !user.account.bot);
        users.extend(people.map(|user| user.id).filter(|id| room.role(*id) != RoomRole::Banned));
    }
    users.retain(|user| !room.role(*user).is_present());
    users.iter().try_for_each(|user| check_role(chat, room, *user, RoomRole::Member))?;
    if room.present().len() + users.len() > limits::ROOM_MEMBERS {
        let text = format!("a room has at most {} members: nobody was added", limits::ROOM_MEMBERS);
        return Err(AdminError::refused(text));
    }
    Ok(Vec::from_iter(users))
}

fn order(room: ConversationId, user: UserId, role: RoomRole) -> ChangeRoom {
    let action = RoomAction::SetRole { user, role };
    ChangeRoom { by: Requester::Operator, change: ChangeId(rand::random()), room, action }
}

pub(crate) async fn set_role(
    server: &ServerHandle,
    name: &RoomName,
    user: &str,
    role: RoomRole,
) -> Result<String, AdminError> {
    let (id, user) = server.state.read(|r| {
        let room = named(&r.state, name)?;
        let user = guest_named(&r.state, user)?;
        check_role(&r.state, room, user, role).map(|()| (room.row.id, user))
    })?;
    let order = order(id, user, role);
    let is_unchanged = server.state.read(|r| r.state.reflects(&order));
    let outcome = |chat: &Chat| chat.reflects(&order).then_some(Ok(()));
    commit(server, &[Command::ChangeRoom(order.clone())], outcome).await?;
    // The first member of a room becomes its owner.
    let (user, now) = server.state.read(|r| {
        let now = r.state.room(id).map_or(RoomRole::None, |room| room.role(user));
        (r.state.name_of(user), now)
    });
    let done = match now {
        RoomRole::Owner | RoomRole::Moderator | RoomRole::Member => {
            format!("{user} is {} of {name}", role_word(now))
        }
        RoomRole::Invited => format!("{user} is invited to {name}"),
        RoomRole::None => format!("{user} is not in {name}"),
        RoomRole::Banned => format!("{user} is banned from {name}"),
    };
    Ok(noting_no_change(done, is_unchanged))
}

/// Checks what apply would refuse.
fn check_role(
    chat: &Chat,
    room: &RoomState,
    user: UserId,
    role: RoomRole,
) -> Result<(), AdminError> {
    let before = room.role(user);
    let joins = role.is_present() && !before.is_present();
    let elsewhere = check_elsewhere(chat, room, user, role);
    elsewhere.map_err(|refusal| AdminError::refused(refusal.to_string()))?;
    if joins && room.row.is(Switch::Archived) {
        return Err(AdminError::refused(Refusal::Archived.to_string()));
    }
    if joins && room.present().len() >= limits::ROOM_MEMBERS {
        let text = format!("the room has {} members already, the maximum", limits::ROOM_MEMBERS);
        return Err(AdminError::refused(text));
    }
    if room.member(user).is_none() && role != before && chat.member_rows() >= limits::ROOM_ROWS {
        return Err(explain(Obstacle::MemberRows));
    }
    if before == RoomRole::Owner
        && role.is_present()
        && role != before
        && !chat.has_other_local_member(room, user)
    {
        let text = "nobody else is in the room who could own it: add somebody first";
        return Err(AdminError::refused(text));
    }
    Ok(())
}

/// Like [`check_role`], for a room or a user of another cluster.
fn check_elsewhere(
    chat: &Chat,
    room: &RoomState,
    user: UserId,
    role: RoomRole,
) -> Result<(), Refusal> {
    let before = room.role(user);
    if let Some(original) = room.row.original {
        let is_open = chat.links().any(|link| link.number == original.link && link.is_open());
        let is_barred = before == RoomRole::Banned || !chat.is_local(user);
        return match role {
            RoomRole::None | RoomRole::Member if is_barred => Err(Refusal::LocalOnly),
            RoomRole::Member if before < RoomRole::Invited && room.row.is(Switch::Private) => {
                Err(Refusal::LocalOnly)
            }
            RoomRole::Member if !is_open => Err(Refusal::NotLinked),
            RoomRole::None | RoomRole::Member => Ok(()),
            _ => Err(Refusal::LocalOnly),
        };
    }
    let Some(link) = chat.link_of(user) else { return Ok(()) };
    match role {
        RoomRole::None => Ok(()),
        RoomRole::Member => chat.check_sharing(room, link),
        RoomRole::Banned if !chat.is_everybody(user) => Ok(()),
        _ => Err(Refusal::LocalOnly),
    }
}
