//! Who is online and who is writing, as the screen shows it, and what the user shares.

use super::memory::Memory;
use super::model::{Chat, ChatKey, Model};
use super::settings::PresenceChoice;
use super::update::{Effect, Msg};
use crate::theme::Role;
use rustchat_chat::ids::UserId;
use rustchat_client::{Presence, PresenceSettings};
use tokio::sync::watch;

const USAGE: &str = "/presence on|off [me|others]: me shares yours, others shows theirs";

impl PresenceChoice {
    /// Applies the options that are set. The others keep the user's last choice on this machine.
    pub(super) fn apply(self, memory: &mut Memory) {
        memory.hides_presence = self.me.map_or(memory.hides_presence, |shown| !shown);
        memory.ignores_presence = self.others.map_or(memory.ignores_presence, |shown| !shown);
    }
}

/// The presence settings saved on this machine.
#[must_use]
pub(super) const fn settings(memory: &Memory) -> PresenceSettings {
    PresenceSettings { visible: !memory.hides_presence, others: !memory.ignores_presence }
}

/// Waits for the next change of presence.
pub(super) async fn next(news: &mut watch::Receiver<Presence>) -> Option<Msg> {
    news.changed().await.ok()?;
    Some(Msg::Presence(news.borrow_and_update().clone()))
}

/// The command `/presence`.
pub(super) fn command(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (switch, whose) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
    let (me, others) = match whose.trim() {
        "" => (true, true),
        "me" => (true, false),
        "others" => (false, true),
        _ => return Err(USAGE.to_owned()),
    };
    let is_off = match switch {
        "on" => false,
        "off" => true,
        "" => {
            model.show_info(sentence(settings(&model.memory)));
            return Ok(());
        }
        _ => return Err(USAGE.to_owned()),
    };
    if me {
        model.memory.hides_presence = is_off;
    }
    if others {
        model.memory.ignores_presence = is_off;
    }
    model.change();
    let settings = settings(&model.memory);
    effects.push(Effect::SetPresence(settings));
    model.show_info(sentence(settings));
    Ok(())
}

const fn sentence(settings: PresenceSettings) -> &'static str {
    match (settings.visible, settings.others) {
        (true, true) => "You see who is online and who is writing, and others see you",
        (true, false) => "Others see you online and writing. You do not see them",
        (false, true) => "You see who is online and who is writing. Others do not see you",
        (false, false) => "Others do not see you online or writing, and you do not see them",
    }
}

/// Bytes of the message that is being written in the open conversation.
#[must_use]
pub(super) fn draft_length(model: &Model) -> usize {
    model.current().map_or(0, |chat| chat.editor.text().len())
}

/// Reports that the user is writing if a key has changed the draft, rather than a search query.
/// `before` is the length of the draft in the conversation `open` before the key, in bytes.
pub(super) fn on_key(model: &Model, open: Option<ChatKey>, before: usize) -> Option<Effect> {
    let chat = model.current().filter(|chat| Some(chat.key) == open)?;
    let text = chat.editor.text();
    let is_command = chat.editor.is_command();
    if text.len() == before || text.is_empty() || is_command || model.memory.hides_presence {
        return None;
    }
    chat.id.map(Effect::Writing)
}

/// The presence mark after a user's name; `None` if the screen does not know whether they are
/// online.
#[must_use]
pub(super) fn mark(model: &Model, user: UserId) -> Option<(&'static str, Role)> {
    if !model.presence.known || model.me == Some(user) {
        return None;
    }
    let is_online = model.presence.online.contains(&user);
    Some(if is_online { ("●", Role::Good) } else { ("○", Role::Dim) })
}

/// The user's presence as a word, for plain mode.
#[must_use]
pub(super) fn word(model: &Model, user: UserId) -> Option<&'static str> {
    let (_, role) = mark(model, user)?;
    Some(if role == Role::Good { "online" } else { "offline" })
}

/// Counts the members of a room who are online, the user among them. `None` if that is not known.
#[must_use]
pub(super) fn online(model: &Model, chat: &Chat) -> Option<usize> {
    let room = chat.room.as_ref().filter(|room| room.info.role.is_present())?;
    // For a room of another cluster, only the local members are known.
    if !model.presence.known || chat.title.contains('@') {
        return None;
    }
    if !room.shares_markers() {
        let count = model.presence.rooms.get(&chat.id?)?;
        return usize::try_from(*count).ok();
    }
    let is_online = |user: UserId| match model.me == Some(user) {
        true => !model.memory.hides_presence,
        false => model.presence.online.contains(&user),
    };
    Some(chat.members.iter().filter(|member| is_online(member.user)).count())
}

/// Who is writing in the open conversation.
#[must_use]
pub(super) fn writing(model: &Model) -> Option<String> {
    let chat = model.current()?;
    let id = chat.id?;
    let here = model.presence.writing.iter().filter(|(conversation, _)| *conversation == id);
    let names: Vec<String> = here.map(|(_, user)| chat.name_of(*user)).collect();
    match names.as_slice() {
        [] => None,
        [name] => Some(format!("{name} is writing")),
        [one, other] => Some(format!("{one} and {other} are writing")),
        all => Some(format!("{} people are writing", all.len())),
    }
}
