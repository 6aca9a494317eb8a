//! The people whom a webhook calls, from their names and back.

use crate::reply::AdminError;
use rustchat_admin_api::hooks::{AddRequest, Calls};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::{ALL, UserName};
use rustchat_chat::push::HookCalls;
use rustchat_chat::state::State as Chat;

/// Refuses a hook that would call somebody in vain.
pub(crate) fn requested(
    chat: &Chat,
    room: ConversationId,
    request: &AddRequest,
) -> Result<HookCalls, AdminError> {
    let mut calls = HookCalls { urgent: request.urgent, ..HookCalls::default() };
    match (request.mention.is_empty(), request.urgent) {
        (true, false) => return Ok(calls),
        (true, true) => return Err(AdminError::malformed("an urgent hook needs --mention")),
        (false, _) => {}
    }
    chat.require(Feature::Push).map_err(|why| AdminError::refused(format!("--mention: {why}")))?;
    for name in &request.mention {
        if ALL.contains(&name.as_str()) {
            calls.all = true;
            continue;
        }
        let user = member(chat, room, &request.room, name)?;
        if !calls.people.contains(&user) {
            calls.people.push(user);
        }
    }
    if calls.people.len() > limits::ROOM_MENTIONS || calls.all && !calls.people.is_empty() {
        let most = limits::ROOM_MENTIONS;
        return Err(AdminError::malformed(format!("mention up to {most} people, or only `all`")));
    }
    let members = chat.room(room).into_iter().flat_map(|room| room.present().iter());
    let people = members.filter(|user| chat.can_be_called(**user, room));
    if calls.all && calls.urgent && people.count() > limits::URGENT_RECIPIENTS {
        return Err(AdminError::refused(format!(
            "an urgent message calls at most {} people, and the room has more: name some of them",
            limits::URGENT_RECIPIENTS
        )));
    }
    Ok(calls)
}

/// The user with this name, if a hook or a drill in the room would call them.
pub(crate) fn member(
    chat: &Chat,
    room: ConversationId,
    room_name: &str,
    name: &str,
) -> Result<UserId, AdminError> {
    let user = person(chat, name)?;
    if chat.can_be_called(user, room) {
        return Ok(user);
    }
    let room = room_name.trim_start_matches('#');
    Err(AdminError::refused(format!(
        "{name} is not in #{room}, and would not be called: first run `rustchat rooms join {room} \
         {name}`"
    )))
}

fn person(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let refused = |why| Err(AdminError::refused(format!("{name} is {why}: name somebody else")));
    match UserName::fold(name).ok().and_then(|name| chat.user_named(&name)) {
        None => {
            Err(AdminError::missing(format!("there is no user {name}; see `rustchat user list`")))
        }
        Some(user) if user.account.bot => refused("a bot"),
        Some(user) if !user.is_active() => refused("disabled"),
        Some(user) => Ok(user.id),
    }
}

/// `None` if the hook calls nobody.
pub(crate) fn described(chat: &Chat, room: ConversationId, calls: &HookCalls) -> Option<Calls> {
    let names = |are_called| {
        let people = calls.people.iter().filter(|it| chat.can_be_called(**it, room) == are_called);
        people.map(|user| chat.name_of(*user)).collect::<Vec<_>>()
    };
    (*calls != HookCalls::default()).then(|| Calls {
        mention: if calls.all { vec![ALL[0].to_owned()] } else { names(true) },
        absent: names(false),
        urgent: calls.urgent,
    })
}
