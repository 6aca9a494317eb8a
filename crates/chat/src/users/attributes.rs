//! Sets attributes: the small facts about users, devices and rooms that [`Attribute`] lists. All
//! need [`SAFEGUARDS_FORMAT`].

use crate::changes::Changes;
use crate::command::{Attribute, Requester, SetAttribute};
use crate::event::{Event, ProfileText};
use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::limits;
use crate::refusal::Refusal;
use crate::rooms::changes::{Author, check_topic};
use crate::rooms::note::Note;
use crate::rows::{Profile, RoomRole, UnreadMark};
use crate::state::{SAFEGUARDS_FORMAT, State};
use crate::users::account::emit_change_result;
use crate::users::tokens::check_label;

impl Attribute {
    /// Checks its text.
    pub fn check(&self) -> Result<(), Refusal> {
        match self {
            Self::FullName(name) | Self::DeviceName { name, .. } => check_label(name),
            Self::Away(text) => check_topic(text),
            Self::Irc(profile) => profile.check(),
            Self::UnreadMark(_) | Self::Pin { .. } | Self::OpenMentions { .. } => Ok(()),
        }
    }
}

impl State {
    /// Whether this request of a user was applied.
    pub fn has_applied(&self, request: &SetAttribute) -> bool {
        let Requester::User { user, .. } = request.by else { return false };
        self.user(user).is_some_and(|user| user.profile.changes.contains(&request.change))
    }

    /// The messages of a conversation that a user has marked as unread, if they can still read
    /// them.
    pub fn unread_mark(&self, user: UserId, id: ConversationId) -> Option<UnreadMark> {
        let first = self.visibility(user, id).ok()?.first_seq();
        let marks = &self.user(user)?.profile.unread_marks;
        let mark = marks.iter().find(|mark| mark.conversation == id)?;
        (mark.first >= first && mark.first > self.removed_upto(id)).then_some(*mark)
    }

    pub(crate) fn set_attribute(&mut self, changes: &mut Changes, request: &SetAttribute) {
        let Requester::User { user, by } = request.by else {
            // An administrator reads the outcome in the state.
            return self.try_set_attribute(changes, None, request).unwrap_or_default();
        };
        if self.is_superseded(by) {
            return;
        }
        let mut result = self.check_device(by, user);
        if result.is_ok() && !self.has_applied(request) {
            result = self.try_set_attribute(changes, Some(user), request);
            if result.is_ok() {
                self.edit_profile(changes, user, |profile| {
                    limits::push(&mut profile.changes, request.change, limits::PROFILE_CHANGES);
                });
            }
        }
        emit_change_result(changes, by, request.change, result);
    }

    fn try_set_attribute(
        &mut self,
        changes: &mut Changes,
        user: Option<UserId>,
        request: &SetAttribute,
    ) -> Result<(), Refusal> {
        self.check_safeguards_format()?;
        request.attribute.check()?;
        let author = Author { user, change: request.change };
        match (&request.attribute, user) {
            (&Attribute::OpenMentions { room, on, version }, _) => {
                self.set_open_mentions(changes, author, room, on, version)
            }
            (_, None) => Err(Refusal::NotAllowed),
            (&Attribute::Pin { room, pin, on }, Some(user)) => {
                self.set_pin(changes, user, room, pin, on)
            }
            (Attribute::FullName(name), Some(user)) => {
                self.set_profile_text(changes, user, ProfileText::FullName, name);
                Ok(())
            }
            (Attribute::Away(text), Some(user)) => {
                self.set_profile_text(changes, user, ProfileText::Away, text);
                Ok(())
            }
            (Attribute::Irc(irc), Some(user)) => {
                self.edit_profile(changes, user, |profile| profile.irc.clone_from(irc));
                Ok(())
            }
            (Attribute::DeviceName { device, name }, Some(user)) => {
                self.name_device(changes, user, *device, name)
            }
            (Attribute::UnreadMark(mark), Some(user)) => self.mark_unread(changes, user, *mark),
        }
    }

    fn edit_profile(&mut self, changes: &mut Changes, id: UserId, edit: impl FnOnce(&mut Profile)) {
        if let Some(user) = self.users.get_mut(&id) {
            edit(&mut user.profile);
            changes.users.insert(id);
        }
    }

    fn set_profile_text(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        text: ProfileText,
        value: &str,
    ) {
        let mut is_new = false;
        self.edit_profile(changes, user, |profile| {
            let field = match text {
                ProfileText::FullName => &mut profile.full_name,
                ProfileText::Away => &mut profile.away,
            };
            is_new = std::mem::replace(field, value.to_owned()) != value;
        });
        self.announce_person(changes, user);
        if is_new {
            changes.events.push(Event::ProfileChanged { user, text });
        }
    }

    /// Records that a user's entry in the directory has changed.
    pub(crate) fn announce_person(&mut self, changes: &mut Changes, user: UserId) {
        if !self.is_local(user) {
            return;
        }
        changes.events.push(Event::PersonChanged { user });
        if self.meta.format >= SAFEGUARDS_FORMAT {
            let now_ms = self.meta.last_at_ms;
            self.edit_profile(changes, user, |profile| profile.changed_at_ms = now_ms);
        }
    }

    fn name_device(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        device: DeviceId,
        name: &str,
    ) -> Result<(), Refusal> {
        if self.owner(device) != Some(user) {
            return Err(Refusal::NoSuchDevice);
        }
        self.edit_device(device, |row| name.clone_into(&mut row.name));
        changes.devices.insert(device);
        Ok(())
    }

    fn mark_unread(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        mark: UnreadMark,
    ) -> Result<(), Refusal> {
        let id = mark.conversation;
        self.visibility(user, id)?;
        let last = self.last_seq(id).unwrap_or_default();
        if mark.count > last.next().since(mark.first.max(Seq::FIRST)) {
            return Err(Refusal::NoSuchMessage);
        }
        self.edit_profile(changes, user, |profile| {
            profile.unread_marks.retain(|other| other.conversation != id);
            if mark.count > 0 {
                limits::push(&mut profile.unread_marks, mark, limits::UNREAD_MARKS);
            }
        });
        changes.details.insert((id, Some(user)));
        Ok(())
    }

    fn set_open_mentions(
        &mut self,
        changes: &mut Changes,
        author: Author,
        id: ConversationId,
        on: bool,
        version: u64,
    ) -> Result<(), Refusal> {
        let room = self.room_to_change(author, id, |_| RoomRole::Owner)?;
        if room.row.open_mentions == on {
            return Ok(());
        }
        if room.row.version != version {
            return Err(Refusal::RoomChanged);
        }
        self.edit_room(changes, id, |row| {
            row.version += 1;
            row.open_mentions = on;
        });
        self.add_note(changes, author, id, &Note::Set("mention-all".to_owned(), on));
        changes.events.push(Event::RoomChanged { room: id });
        Ok(())
    }
}
