//! Creates rooms and changes their settings. Every change adds a note to the room's history.

use crate::changes::Changes;
use crate::command::{ChangeRoom, Requester, RoomAction, RoomSetting};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, DeviceId, ONLY_GROUP, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::messages::{Body, Run};
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::note::Note;
use crate::rooms::{RoomState, Switch, Switches};
use crate::rows::{Room, RoomMember, RoomRole};
use crate::space::{HistorySpace, Retention};
use crate::state::State;
use crate::users::account::emit_change_result;

/// How many of the newest rooms are searched to detect a repeated `Create`. Repeats arrive within
/// seconds, so few rooms are newer.
const RECENT_ROOMS: usize = 256;

/// The author of a room change, and the ID of the command.
#[derive(Clone, Copy)]
pub(crate) struct Author {
    /// `None` for an administrator.
    pub user: Option<UserId>,
    pub change: ChangeId,
}

impl State {
    pub(crate) fn change_room(&mut self, changes: &mut Changes, request: &ChangeRoom) {
        let change = request.change;
        let Requester::User { user, by } = request.by else {
            // An administrator reads the outcome in the state.
            let author = Author { user: None, change };
            return self.try_change_room(changes, author, request).unwrap_or_default();
        };
        let author = Author { user: Some(user), change };
        if is_remembered(&request.action) {
            self.change_once(changes, user, by, change, |state, changes| {
                state.try_change_room(changes, author, request)
            });
        } else if !self.is_superseded(by) {
            let allowed = self.check_device(by, user);
            let result = allowed.and_then(|()| self.try_change_room(changes, author, request));
            emit_change_result(changes, by, change, result);
        }
    }

    /// Whether the state already reflects the change.
    pub fn reflects(&self, request: &ChangeRoom) -> bool {
        let user = match request.by {
            Requester::User { user, .. } => Some(user),
            Requester::Operator => None,
        };
        if let Some(user) = user
            && is_remembered(&request.action)
        {
            return self.remembers_change(user, request.change);
        }
        let room = self.rooms.get(&request.room);
        match &request.action {
            RoomAction::Create { name, .. } => self.has_created(request.change, name),
            RoomAction::CreateGroup(others) => {
                user.is_some_and(|user| self.group_of(user, others).is_some())
            }
            RoomAction::Set { setting, .. } => room.is_some_and(|room| is_set(&room.row, setting)),
            RoomAction::SetRole { user, role } => room.is_some_and(|room| {
                // A user who joins an empty room becomes its owner instead.
                let is_applied = |member: &RoomMember| member.changes.contains(&request.change);
                self.has_role(room, *user, *role) || room.member(*user).is_some_and(is_applied)
            }),
            RoomAction::Remove { user, .. } => {
                room.is_some_and(|room| self.has_role(room, *user, RoomRole::None))
            }
            RoomAction::SetVoice { user, on } => {
                let member = room.and_then(|room| room.present_member(*user));
                member.is_some_and(|member| member.voiced == *on)
            }
            RoomAction::SetNotify(notify) => {
                let member = room.zip(user).and_then(|(room, user)| room.member(user));
                member.is_some_and(|member| member.notify == *notify)
            }
        }
    }

    fn try_change_room(
        &mut self,
        changes: &mut Changes,
        author: Author,
        request: &ChangeRoom,
    ) -> Result<(), Refusal> {
        // A remembered action is logged as an attribute, and has the refusal of one.
        if !is_remembered(&request.action) {
            self.require(Feature::Rooms)?;
        }
        self.require(request.action.feature())?;
        let room = request.room;
        match &request.action {
            RoomAction::Create { name, topic, private } => {
                self.create_room(changes, author, name, topic, *private)
            }
            RoomAction::CreateGroup(others) => self.create_group(changes, author, others),
            RoomAction::Set { setting, version } => {
                self.set_in_room(changes, author, room, setting, *version)
            }
            RoomAction::SetRole { user, role } => {
                self.set_role(changes, author, room, *user, *role, "")
            }
            RoomAction::Remove { user, reason } => {
                check_topic(reason)?;
                self.set_role(changes, author, room, *user, RoomRole::None, reason)
            }
            RoomAction::SetVoice { user, on } => self.set_voice(changes, author, room, *user, *on),
            RoomAction::SetNotify(notify) => {
                let user = author.user.ok_or(Refusal::NotMember)?;
                let existing = self.visible_room(author, room)?;
                let member = existing.reader(user).ok_or(Refusal::NotMember)?;
                let row = RoomMember { notify: *notify, ..member.clone() };
                self.put_member(changes, row);
                Ok(())
            }
        }
    }

    pub(super) fn create_room(
        &mut self,
        changes: &mut Changes,
        author: Author,
        name: &str,
        topic: &str,
        private: bool,
    ) -> Result<(), Refusal> {
        let name = local_room_name(name)?;
        check_topic(topic)?;
        if self.has_created(author.change, name.as_str()) {
            return Ok(());
        }
        if let Some(existing) = self.room_named(&name) {
            // A client that lost its connection before the answer asks again.
            let is_own = author.user.is_some_and(|user| existing.role(user) == RoomRole::Owner);
            let is_same =
                existing.row.topic == topic && existing.row.is(Switch::Private) == private;
            return if is_own && is_same { Ok(()) } else { Err(Refusal::RoomNameTaken) };
        }
        self.check_new_room(author.user, &name, private)?;
        self.release_former_name(changes, &name);
        let creator = if self.supports(Feature::StrictRooms) { author.user } else { None };
        let empty = self.empty_room(changes, creator);
        let id = empty.id;
        let first = empty.last_seq.next();
        self.add_room(Room {
            name: Some(name),
            created_by: author.change,
            creator,
            topic: topic.to_owned(),
            switches: Switches::default().with(Switch::Private, private),
            shared_from: (!private).then_some(first),
            created_at_ms: self.stamp(author).map_or(0, |(_, at_ms)| at_ms),
            topic_set: if topic.is_empty() { None } else { self.stamp(author) },
            ..empty
        });
        changes.rooms.insert(id);
        if let Some(user) = author.user {
            let last = first.previous();
            let owner = RoomMember {
                room: id,
                user,
                role: RoomRole::Owner,
                since: first,
                visible_from: first,
                delivered: last,
                read: last,
                // The earlier history has only notes.
                notes_read: last.since(Seq::ZERO),
                ..RoomMember::default()
            };
            self.put_member(changes, owner);
        }
        self.add_note(changes, author, id, &Note::Created);
        changes.events.push(Event::RoomChanged { room: id });
        Ok(())
    }

    /// The row for a new room, without name and settings. If it replaces an ended room, it continues
    /// that one's history, which has only notes and is hidden from the new members.
    fn empty_room(&mut self, changes: &mut Changes, creator: Option<UserId>) -> Room {
        let ended = creator.and_then(|user| self.room(self.room_to_replace(user)?));
        let Some(ended) = ended else {
            self.meta.last_conversation = self.meta.last_conversation.saturating_add(1);
            return Room {
                id: ConversationId::new(ONLY_GROUP, self.meta.last_conversation),
                ..Room::default()
            };
        };
        let old = &ended.row;
        let row = Room {
            id: old.id,
            version: old.version + 1,
            last_seq: old.last_seq,
            notes: old.notes,
            recent_notes: old.recent_notes.clone(),
            space: HistorySpace { retention: Retention::default(), ..old.space },
            ..Room::default()
        };
        let banned = ended.members().iter().filter(|member| member.role == RoomRole::Banned);
        for member in banned.cloned().collect::<Vec<_>>() {
            self.put_member(changes, RoomMember { role: RoomRole::None, ..member });
        }
        row
    }

    /// Makes the room that once had this name forget it, because a room gets it now.
    fn release_former_name(&mut self, changes: &mut Changes, name: &RoomName) {
        if let Some(&holder) = self.room_index.former_names.get(name) {
            self.edit_room(changes, holder, |row| row.former_names.retain(|other| other != name));
        }
    }

    /// The author and time of a room change. Rows have them from [`Feature::Moderation`] on.
    fn stamp(&self, author: Author) -> Option<(UserId, u64)> {
        let user = author.user.unwrap_or(UserId { cluster: self.meta.cluster, number: 0 });
        self.supports(Feature::Moderation).then_some((user, self.meta.last_at_ms))
    }

    /// Whether this change has already created a room, even one that was renamed since.
    fn has_created(&self, change: ChangeId, name: &str) -> bool {
        let newest = self.rooms.values().rev().take(RECENT_ROOMS);
        // A room that replaces an ended one has an old ID.
        let named = RoomName::exact(name).ok().and_then(|name| self.room_named(&name));
        let named = named.filter(|room| room.row.creator.is_some());
        newest.chain(named).any(|room| room.row.created_by == change)
    }

    fn set_in_room(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        setting: &RoomSetting,
        version: u64,
    ) -> Result<(), Refusal> {
        let room = self.room_to_change(author, id, |row| match setting {
            RoomSetting::Topic(_) => role_for_topic(row),
            RoomSetting::Switch(switch, _) => switch.needed_role(),
            RoomSetting::Name(_) => RoomRole::Owner,
        })?;
        if author.user.is_some() && matches!(setting, RoomSetting::Switch(Switch::Default, _)) {
            return Err(Refusal::NotAllowed);
        }
        if is_set(&room.row, setting) {
            return Ok(());
        }
        if room.row.version != version {
            return Err(Refusal::RoomChanged);
        }
        self.check_setting(author.user, &room.row, setting)?;
        self.put_setting(changes, author, id, setting);
        Ok(())
    }

    /// The room, if it is this cluster's, and the author is an administrator or has the needed
    /// role.
    pub(crate) fn room_to_change(
        &self,
        author: Author,
        id: ConversationId,
        needed: impl FnOnce(&Room) -> RoomRole,
    ) -> Result<&RoomState, Refusal> {
        let room = self.visible_room(author, id)?;
        if room.row.original.is_some() {
            return Err(Refusal::LocalOnly);
        }
        if author.user.is_some_and(|user| room.role(user) < needed(&room.row)) {
            return Err(Refusal::NotAllowed);
        }
        Ok(room)
    }

    pub(crate) fn put_setting(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        setting: &RoomSetting,
    ) {
        let is_strict = self.supports(Feature::StrictRooms);
        match setting {
            RoomSetting::Name(name) => {
                if let Ok(name) = RoomName::exact(name) {
                    self.release_former_name(changes, &name);
                }
            }
            RoomSetting::Switch(Switch::Private, true) if is_strict => {
                self.uninvite_everybody(changes, id)
            }
            RoomSetting::Switch(Switch::Private, false) if is_strict => {
                // Copies move the start of the shared history only if it was not shared before.
                self.edit_room(changes, id, |row| row.shared_from = None);
                self.export_settings(changes, id);
            }
            _ => {}
        }
        let stamp =
            if matches!(setting, RoomSetting::Topic(_)) { self.stamp(author) } else { None };
        let notes = self.edit_room(changes, id, |row| {
            row.version += 1;
            row.topic_set = stamp.or(row.topic_set);
            set(row, setting, is_strict)
        });
        self.hide_history_from_invitees(changes, id);
        // A copy learns with each message whether its sender may mention everybody.
        if !matches!(setting, RoomSetting::Switch(Switch::MentionAll, _)) {
            self.export_settings(changes, id);
        }
        for note in notes.unwrap_or_default() {
            self.add_note(changes, author, id, &note);
        }
        changes.events.push(Event::RoomChanged { room: id });
    }

    /// Applies the stricter rules to the private rooms of earlier formats, once.
    pub(crate) fn close_private_rooms(&mut self, changes: &mut Changes) {
        let is_own =
            |row: &&Room| row.is(Switch::Private) && row.name.is_some() && row.original.is_none();
        let missing = |row: &Room| match row.shared_from {
            // Only a public room shares its first note, so this one was made private later.
            Some(Seq::FIRST) => Some((row.id, RoomSetting::Switch(Switch::Private, true))),
            _ => row
                .is(Switch::Default)
                .then_some((row.id, RoomSetting::Switch(Switch::Default, false))),
        };
        let open = self.rooms.values().map(|room| &*room.row).filter(is_own).filter_map(missing);
        let author = Author { user: None, change: ChangeId::default() };
        for (id, setting) in open.collect::<Vec<_>>() {
            self.put_setting(changes, author, id, &setting);
        }
    }

    /// The room, if the author may know that it exists.
    pub(crate) fn visible_room(
        &self,
        author: Author,
        id: ConversationId,
    ) -> Result<&RoomState, Refusal> {
        let room = self.rooms.get(&id).filter(|room| room.row.name.is_some());
        let room = room.ok_or(Refusal::NoSuchConversation)?;
        match author.user {
            Some(user) if !room.is_visible_to(user) => Err(Refusal::NoSuchConversation),
            _ => Ok(room),
        }
    }

    /// Appends a note to the room's history. Notes come from no device: their message ID is made of
    /// the room, the generation and the seq, in a group where no device sends. So nobody can write
    /// a message with the same ID.
    pub(crate) fn add_note(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        note: &Note,
    ) {
        self.add_note_body(changes, author, id, note.body());
    }

    pub(crate) fn add_note_body(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        body: Body,
    ) {
        let Some(room) = self.rooms.get(&id) else { return };
        let cluster = self.meta.cluster;
        let first_seq = room.row.last_seq.next();
        let run = Run {
            conversation: id,
            first_seq,
            at_ms: self.meta.last_at_ms,
            sender: author.user.unwrap_or(UserId { cluster, number: 0 }),
            sender_name: author.user.map_or_else(String::new, |user| self.name_of(user)),
            origin: cluster,
            device: self.note_device(id),
            group: SYSTEM_GROUP,
            first_number: first_seq.0,
            bodies: vec![body],
        };
        self.append_to_room(changes, run);
    }

    /// The pseudo-device in the message IDs of a room's notes.
    pub(crate) fn note_device(&self, room: ConversationId) -> DeviceId {
        let id = (u128::from(room.0) << 64) | u128::from(self.meta.generation);
        DeviceId(id.to_be_bytes())
    }
}

/// Whether the requester's profile records the action. The room's version would do, but servers of
/// all releases must write the same rows.
const fn is_remembered(action: &RoomAction) -> bool {
    matches!(action, RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, _), .. })
}

/// Validates a name for a room of this cluster.
pub(crate) fn local_room_name(name: &str) -> Result<RoomName, Refusal> {
    let name = RoomName::exact(name).ok().filter(RoomName::is_local);
    name.ok_or(Refusal::RoomNameInvalid)
}

/// The lowest role that may set a room's topic, and pin messages.
pub(crate) const fn role_for_topic(row: &Room) -> RoomRole {
    if row.is(Switch::OpenTopic) { RoomRole::Member } else { RoomRole::Moderator }
}

pub(crate) fn check_topic(topic: &str) -> Result<(), Refusal> {
    let fits = topic.len() <= limits::TOPIC_BYTES && !topic.contains(char::is_control);
    fits.then_some(()).ok_or(Refusal::TopicInvalid)
}

pub(crate) fn is_set(row: &Room, setting: &RoomSetting) -> bool {
    match setting {
        RoomSetting::Name(name) => {
            row.name.as_ref().is_some_and(|existing| existing.as_str() == name)
        }
        RoomSetting::Topic(topic) => row.topic == *topic,
        RoomSetting::Switch(switch, on) => row.is(*switch) == *on,
    }
}

/// Changes the row, and returns the notes about it. With `is_strict`, a setting has the same
/// consequences as at the room's creation.
pub(crate) fn set(row: &mut Room, setting: &RoomSetting, is_strict: bool) -> Vec<Note> {
    let mut implied = None;
    if matches!(setting, RoomSetting::Name(_) | RoomSetting::Switch(Switch::Private, false)) {
        row.is_group = false;
    }
    match setting {
        RoomSetting::Name(_) if is_strict => {
            row.former_names.extend(row.name.clone());
            row.former_names.drain(..row.former_names.len().saturating_sub(limits::FORMER_NAMES));
        }
        RoomSetting::Topic(topic) if is_strict => {
            row.topic_seq = if topic.is_empty() { Seq::ZERO } else { row.last_seq.next() };
        }
        RoomSetting::Switch(Switch::Private, on) if is_strict => {
            set_one(row, &RoomSetting::Switch(Switch::SharedHistory, !on));
            implied = (*on && row.is(Switch::Default))
                .then(|| set_one(row, &RoomSetting::Switch(Switch::Default, false)));
        }
        _ => {}
    }
    std::iter::once(set_one(row, setting)).chain(implied).collect()
}

fn set_one(row: &mut Room, setting: &RoomSetting) -> Note {
    match setting {
        RoomSetting::Name(name) => {
            row.name = RoomName::exact(name).ok();
            Note::Renamed(name.clone())
        }
        RoomSetting::Topic(topic) => {
            row.topic.clone_from(topic);
            Note::Topic(topic.clone())
        }
        RoomSetting::Switch(switch, on) => {
            match switch {
                // Earlier messages stay hidden: they were meant for the members at that time.
                Switch::SharedHistory => row.shared_from = on.then_some(row.last_seq.next()),
                _ => row.switches.set(*switch, *on),
            }
            Note::Switch(*switch, *on)
        }
    }
}
