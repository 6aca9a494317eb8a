//! Rooms on the chat screen: their state as reported by the server, joining and leaving.

use super::edits::Change;
use super::events::{find_user, notice, update_unread_line};
use super::keys;
use super::model::{Chat, ChatKey, Content, Message, Model};
use super::update::{Effect, text};
use super::waiting::missing;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::mentions::Mentions;
use rustchat_chat::message::{Body, KIND_NOTE};
use rustchat_chat::note::Note;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::write::RoomRole;
use rustchat_client::{ClientError, Connection};
use rustchat_wire::message::{ConversationInfo, RoomInfo};

/// A room as the server described it last. Its notes keep the number of members up to date.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Room {
    pub info: RoomInfo,
    /// The server has counted notes and mentions up to this sequence number.
    pub counted_to: u64,
    /// Notes and changes of messages between the user's read marker and `counted_to`.
    pub notes: u64,
    /// Mentions in the same range.
    pub mentions: u64,
    /// A server has listed the room since the connection was last lost.
    listed: bool,
    /// The members were requested.
    pub(super) asked: bool,
}

impl Room {
    fn new(info: RoomInfo, last_seq: u64) -> Self {
        let notes = last_seq.saturating_sub(read_to(&info)).saturating_sub(info.unread);
        let mentions = u64::from(info.mentions);
        Self { info, counted_to: last_seq, notes, mentions, listed: true, asked: false }
    }

    /// Whether the room is small enough for members to see each other's read markers.
    #[must_use]
    pub(crate) fn shares_markers(&self) -> bool {
        usize::try_from(self.info.members).is_ok_and(|n| n <= limits::ROOM_SHARED_MARKERS)
    }

    pub(super) const fn forget_counts(&mut self) {
        (self.counted_to, self.notes, self.mentions) = (0, 0, 0);
    }

    /// Subtracts the messages that were read, up to `read`, from the counts.
    pub(super) fn subtract_read<'a>(
        &mut self,
        passed: impl Iterator<Item = (&'a u64, &'a Message)>,
        read: u64,
    ) {
        let counted_to = self.counted_to;
        for (_, message) in passed.take_while(|(seq, _)| **seq <= counted_to) {
            match message.content {
                Content::Note(_) | Content::Change(_) => {
                    self.notes = self.notes.saturating_sub(1);
                }
                Content::Mention(_) => self.mentions = self.mentions.saturating_sub(1),
                Content::Text(_) | Content::Deleted => {}
            }
        }
        let left = counted_to.saturating_sub(read);
        (self.notes, self.mentions) = (self.notes.min(left), self.mentions.min(left));
    }
}

impl Chat {
    /// The content of a message from `sender`; `is_named` says whether mentions name the user.
    pub(super) fn content(
        &self,
        is_named: impl Fn(&Mentions) -> bool,
        sender: UserId,
        body: &Body,
    ) -> Content {
        if let Some(change) = Change::of(body) {
            return Content::Change(change);
        }
        if body.is_deleted() {
            return Content::Deleted;
        }
        if self.room.is_none() {
            return Content::Text(text(body));
        }
        if body.kind == KIND_NOTE {
            return Content::Note(Note::of(body));
        }
        let found = Mentions::in_body(body);
        let mentions_user = is_named(&found) || found.all && self.may_mention_all(sender);
        if mentions_user { Content::Mention(text(body)) } else { Content::Text(text(body)) }
    }

    /// Whether `@all` of this sender mentions everybody. In a large room whose members are not
    /// known yet, errs on the side of highlighting.
    fn may_mention_all(&self, sender: UserId) -> bool {
        let member = self.members.iter().find(|member| member.user == sender);
        self.room.as_ref().is_some_and(Room::shares_markers)
            || member.is_none_or(|member| member.role >= RoomRole::Moderator)
    }

    /// Applies the server's description of the room.
    fn describe(&mut self, me: Option<UserId>, info: ConversationInfo, room: RoomInfo) {
        let before = self.room.take();
        let mut room = Room::new(room, info.last_seq);
        room.asked = before.is_some_and(|b| b.asked && b.info.members == room.info.members);
        if !info.members.is_empty() || room.shares_markers() {
            self.set_members(info.members);
        }
        let read = read_to(&room.info);
        let ahead = self.read;
        self.room = Some(room);
        let first = self.first();
        if self.messages.first_key_value().is_some_and(|(seq, _)| *seq < first) {
            // After joining again, earlier messages are hidden.
            self.unload(first);
        }
        self.last_seq = self.last_seq.max(info.last_seq);
        self.read = read;
        self.recount(me);
        self.set_read(me, ahead);
    }
}

/// The user's read marker, raised to cover the messages that they may not see.
fn read_to(info: &RoomInfo) -> u64 {
    info.read.max(info.visible_from.saturating_sub(1))
}

/// Handles what a server says about a room: at login, and when it or the user's role changes.
pub(super) fn on_room(model: &mut Model, mut info: ConversationInfo) {
    find_user(model, &info.members);
    let room = info.room.take().unwrap_or_default();
    let name = format!("#{}", info.title);
    let known = model.by_id(info.id).map(|chat| chat.key);
    let role = room.role;
    if role <= RoomRole::None {
        if let Some(key) = known {
            on_left(model, key, role);
        }
        return;
    }
    let named = |c: &&Chat| c.id.is_none() && c.wanted.as_ref().is_some_and(|w| w.name == name);
    let wanted = model.chats.iter().find(named).map(|chat| chat.key);
    let key = known.or(wanted).unwrap_or_else(|| model.add(name.clone()));
    let me = model.me;
    let now_ms = model.now_ms;
    let is_ready = model.ready();
    let Some(chat) = model.chat_mut(key) else { return };
    let before = chat.room.as_ref().map_or(RoomRole::None, |room| room.info.role);
    chat.id = Some(info.id);
    chat.wanted = None;
    chat.untitled = false;
    chat.title.clone_from(&name);
    chat.latest_ms = chat.latest_ms.max(info.last_at_ms);
    if is_ready && (before <= RoomRole::None || before.is_present() != role.is_present()) {
        chat.latest_ms = now_ms;
    }
    chat.describe(me, info, room);
    if is_ready && role == RoomRole::Invited && before != role {
        model.show_info(format!("You are invited to {name}: /join {name} accepts"));
    }
    if let Some(wanted) = wanted {
        model.merge(wanted, key);
    }
    model.recall(key);
    update_unread_line(model, key);
}

/// The user has left a room or was removed from it, or an invitation has ended. An open room stays
/// until another conversation is opened.
fn on_left(model: &mut Model, key: ChatKey, role: RoomRole) {
    let me = model.me;
    let now_ms = model.now_ms;
    let Some(chat) = model.chat_mut(key) else { return };
    let last_seq = chat.last_seq;
    let room = chat.room.get_or_insert_default();
    let before = std::mem::replace(&mut room.info.role, role);
    room.listed = true;
    chat.set_read(me, last_seq);
    chat.marker = None;
    if before != role {
        let name = &chat.title;
        let text = if role == RoomRole::Banned {
            format!("you are banned from {name}")
        } else if before == RoomRole::Invited {
            format!("the invitation to {name} has ended")
        } else {
            format!("you are no longer in {name}; /join rejoins it")
        };
        notice(chat, now_ms, &text, false);
    }
    if model.open != Some(key) {
        keys::forget_blank(model, key);
    }
}

/// A server lists all rooms of the user before it is ready. The user has left any unlisted room on
/// another device.
pub(super) fn on_connection(model: &mut Model, connection: &Connection) {
    let is_ready = matches!(connection, Connection::Ready { .. });
    let mut gone = Vec::new();
    for chat in &mut model.chats {
        let Some(room) = &mut chat.room else { continue };
        if !is_ready {
            room.listed = false;
        } else if !room.listed && room.info.role > RoomRole::None {
            gone.push(chat.key);
        }
    }
    gone.into_iter().for_each(|key| on_left(model, key, RoomRole::None));
}

/// Opens a room, and joins it if the user is not in it.
pub(super) fn join(model: &mut Model, name: &str, effects: &mut Vec<Effect>) {
    let key = model.chat_named(name);
    keys::open(model, key);
    let is_ready = model.ready();
    let Some(chat) = model.chat_mut(key) else { return };
    if chat.room.is_some() && chat.is_joined() {
        return;
    }
    if let Some(wanted) = &mut chat.wanted {
        (wanted.missing, wanted.asked) = (false, is_ready);
        if !is_ready {
            // The join is requested on the next connection.
            return;
        }
    }
    effects.push(Effect::Join { chat: key, name: name.to_owned() });
}

/// Handles the answer to [`Effect::Join`] or [`Effect::Create`]. The room itself follows as an
/// event.
pub(super) fn on_joined(
    model: &mut Model,
    key: ChatKey,
    result: Result<ConversationId, ClientError>,
    effects: &mut Vec<Effect>,
) {
    let Some(chat) = model.chat_mut(key) else { return };
    let name = chat.title.clone();
    let is_wanted = chat.wanted.is_some();
    let why = match result {
        Ok(id) => {
            let known = model.by_id(id).map(|chat| chat.key);
            if let Some(other) = known.filter(|other| *other != key) {
                model.merge(key, other);
            } else if let Some(chat) = model.chat_mut(key) {
                (chat.id, chat.wanted) = (Some(id), None);
            }
            return;
        }
        // Repeated on the next connection.
        Err(ClientError::Closed | ClientError::Timeout) if is_wanted => return,
        Err(error @ ClientError::Refused(Refusal::NotUpgraded)) => {
            return model.show_error(format!("{name}: {error}"));
        }
        Err(ClientError::Refused(Refusal::NoSuchConversation)) => no_room(&name),
        Err(ClientError::Refused(Refusal::RoomNameTaken)) => {
            format!("{name} exists already: /join {name}")
        }
        Err(error) => format!("{name}: {error}"),
    };
    missing(model, key, &why, effects);
}

/// Says that there is no such room, and what to do.
#[must_use]
pub(super) fn no_room(name: &str) -> String {
    if name.contains('@') {
        // Rooms of other clusters cannot be created from here.
        return format!("No room {name}. /rooms lists all");
    }
    format!("No room {name}. /create {name} makes one, /rooms lists all")
}

/// Why the user cannot write here; `None` if they can.
#[must_use]
pub(super) fn why_closed(chat: &Chat) -> Option<String> {
    let room = &chat.room.as_ref()?.info;
    let name = &chat.title;
    let is_archived = || format!("{name} is archived: it can only be read");
    match room.role {
        RoomRole::Invited => Some(format!("You are only invited to {name}: /join accepts")),
        RoomRole::Banned => Some(format!("You are banned from {name}: ask one of its moderators")),
        RoomRole::None => Some(format!("You are not in {name}: /join rejoins it")),
        RoomRole::Member if room.moderated && !room.archived => {
            Some(format!("Only moderators write in {name}: /who lists them"))
        }
        RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => room.archived.then(is_archived),
    }
}
