//! Who is online and who is writing, as the screen shows it.

use crate::chat::model::{Chat, Model};
use crate::theme::Role;
use rustchat_chat::ids::UserId;

/// The presence mark after a user's name; `None` if the screen does not know whether they are
/// online.
pub(super) fn mark(model: &Model, user: UserId) -> Option<(&'static str, Role)> {
    if !model.people.presence.is_known || model.me == Some(user) {
        return None;
    }
    let is_online = model.people.presence.online.contains(&user);
    let is_away = model.people.get(user).is_some_and(|person| !person.away.is_empty())
        || model.off_duty_until(Some(user)).is_some();
    Some(match (is_online, is_away) {
        (true, false) => ("●", Role::Good),
        (true, true) => ("z", Role::Warning),
        (false, _) => ("○", Role::Dim),
    })
}

/// The user's presence as a word, for plain mode.
pub(crate) fn word(model: &Model, user: UserId) -> Option<&'static str> {
    let (_, role) = mark(model, user)?;
    Some(if role == Role::Dim { "offline" } else { "online" })
}

/// Counts the members of a room who are online, the user among them. `None` if that is not known.
pub(crate) fn online(model: &Model, chat: &Chat) -> Option<usize> {
    let room = chat.room.as_ref().filter(|room| room.info.role.is_present())?;
    // For a room of another cluster, only the local members are known.
    if !model.people.presence.is_known || chat.title.contains('@') {
        return None;
    }
    if !room.shares_markers() {
        let count = model.people.presence.rooms.get(&chat.id?)?;
        return usize::try_from(*count).ok();
    }
    let is_online = |user: UserId| match model.me == Some(user) {
        true => !model.saved.memory.hides_presence,
        false => model.people.presence.online.contains(&user),
    };
    Some(chat.roster.members.iter().filter(|member| is_online(member.user)).count())
}

/// Who is writing in the open conversation.
pub(super) fn writing(model: &Model) -> Option<String> {
    let chat = model.chats.current()?;
    let id = chat.id?;
    let here = model.people.presence.writing.iter().filter(|(conversation, _)| *conversation == id);
    let names: Vec<String> = here.map(|(_, user)| chat.roster.name_of(*user)).collect();
    match names.as_slice() {
        [] => None,
        [name] => Some(format!("{name} is writing")),
        [one, other] => Some(format!("{one} and {other} are writing")),
        all => Some(format!("{} people are writing", all.len())),
    }
}
