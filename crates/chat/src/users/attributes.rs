//! Sets attributes: the small facts about users, devices and rooms that [`Attribute`] lists.

use crate::changes::Changes;
use crate::command::{Attribute, Requester, SessionRef, SetAttribute};
use crate::event::{Event, ProfileText};
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, DeviceId, Seq, UserId};
use crate::limits;
use crate::push::Responder;
use crate::refusal::Refusal;
use crate::rooms::changes::check_topic;
use crate::rows::{Profile, UnreadMark};
use crate::state::State;
use crate::users::account::emit_change_result;
use crate::users::irc::IrcProfile;
use crate::users::tokens::check_label;

impl Attribute {
    /// The cluster must support this feature before the attribute enters its log.
    pub const fn feature(&self) -> Feature {
        match self {
            Self::Favourite { .. } => Feature::Favourites,
            Self::Subscribe(_)
            | Self::Unsubscribe { .. }
            | Self::TestPush { .. }
            | Self::Acknowledge { .. }
            | Self::EndUrgent { .. } => Feature::Push,
            Self::Take { .. }
            | Self::ConfirmDrill { .. }
            | Self::Mute { .. }
            | Self::AwayUntil { .. }
            | Self::TeamMembers { .. } => Feature::Paging,
            Self::SeeMentions { .. } => Feature::SeenMentions,
            Self::FollowThread { .. } => Feature::Threads,
            Self::DevicesSeen { .. } => Feature::SecondFactor,
            _ => Feature::Attributes,
        }
    }

    /// Checks its text.
    pub fn check(&self) -> Result<(), Refusal> {
        match self {
            Self::FullName(name) | Self::DeviceName { name, .. } => check_label(name),
            Self::Away(text) => check_topic(text),
            Self::Irc(irc)
                if IrcProfile::is_word(&irc.nick) && IrcProfile::is_word(&irc.username) =>
            {
                check_label(&irc.real_name)
            }
            Self::Irc(_) => Err(Refusal::NameInvalid),
            Self::Subscribe(endpoint) => endpoint.check(),
            Self::UnreadMark(_) | Self::Pin { .. } | Self::Favourite { .. } => Ok(()),
            Self::Unsubscribe { .. } | Self::TestPush { .. } => Ok(()),
            Self::Acknowledge { .. } | Self::EndUrgent { .. } => Ok(()),
            Self::SeeMentions { seqs, .. } if seqs.len() > limits::UNREAD_MENTIONS => {
                Err(Refusal::Protocol)
            }
            Self::Take { .. }
            | Self::ConfirmDrill { .. }
            | Self::Mute { .. }
            | Self::AwayUntil { .. }
            | Self::SeeMentions { .. }
            | Self::DevicesSeen { .. }
            | Self::FollowThread { .. } => Ok(()),
            Self::TeamMembers { members, .. } if members.len() > limits::TEAM_MEMBERS => {
                Err(Refusal::TeamTooLarge)
            }
            Self::TeamMembers { team, members } => {
                members.iter().chain([team]).try_for_each(|name| check_label(name))
            }
        }
    }
}

impl State {
    /// Whether this request of a user was applied.
    pub fn has_applied(&self, request: &SetAttribute) -> bool {
        let Requester::User { user, .. } = request.by else { return false };
        self.remembers_change(user, request.change)
    }

    pub(crate) fn remembers_change(&self, user: UserId, change: ChangeId) -> bool {
        self.user(user).is_some_and(|user| user.profile.changes.contains(&change))
    }

    /// The messages of a conversation that a user has marked as unread, if they can still read
    /// them.
    pub fn unread_mark(&self, user: UserId, id: ConversationId) -> Option<UnreadMark> {
        let first = self.visibility(user, id).ok()?.first_seq();
        let marks = &self.user(user)?.profile.unread_marks;
        let mark = marks.iter().find(|mark| mark.conversation == id)?;
        (mark.first >= first && mark.first > self.removed_upto(id)).then_some(*mark)
    }

    pub fn is_favourite(&self, user: UserId, id: ConversationId) -> bool {
        self.user(user).is_some_and(|user| user.profile.favourites.contains(&id))
    }

    pub(crate) fn set_attribute(&mut self, changes: &mut Changes, request: &SetAttribute) {
        let Requester::User { user, by } = request.by else { return };
        self.change_once(changes, user, by, request.change, |state, changes| {
            state.try_set_attribute(changes, user, by.device, &request.attribute)
        });
    }

    /// Carries out a user's request and answers it. The profile remembers it, so that a delayed
    /// duplicate cannot undo a later one.
    pub(crate) fn change_once(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        by: SessionRef,
        change: ChangeId,
        carry_out: impl FnOnce(&mut Self, &mut Changes) -> Result<(), Refusal>,
    ) {
        if self.is_superseded(by) {
            return;
        }
        let mut result = self.check_device(by, user);
        if result.is_ok() && !self.remembers_change(user, change) {
            result = carry_out(self, changes);
            if result.is_ok() {
                self.edit_profile(changes, user, |profile| {
                    limits::push(&mut profile.changes, change, limits::PROFILE_CHANGES);
                });
            }
        }
        emit_change_result(changes, by, change, result);
    }

    fn try_set_attribute(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        own_device: DeviceId,
        attribute: &Attribute,
    ) -> Result<(), Refusal> {
        self.require(attribute.feature())?;
        attribute.check()?;
        let responder = |conversation| Responder { user, device: own_device, conversation };
        match attribute {
            Attribute::Pin { room, pin, on } => self.set_pin(changes, user, *room, *pin, *on)?,
            Attribute::FullName(name) => {
                self.set_profile_text(changes, user, ProfileText::FullName, name)
            }
            Attribute::Away(text) => self.set_profile_text(changes, user, ProfileText::Away, text),
            Attribute::Irc(irc) => {
                self.edit_profile(changes, user, |profile| profile.irc.clone_from(irc))
            }
            Attribute::DeviceName { device, name } => {
                self.name_device(changes, user, *device, name)?
            }
            Attribute::Subscribe(endpoint) => {
                self.subscribe(changes, user, own_device, endpoint)?
            }
            Attribute::Unsubscribe { device } => self.unsubscribe(changes, user, *device)?,
            Attribute::TestPush { device } => self.request_test(changes, user, *device)?,
            Attribute::Acknowledge { conversation, seq } => {
                self.acknowledge(changes, responder(*conversation), *seq)?;
                self.warn_of_storm(changes, responder(*conversation));
            }
            Attribute::Take { conversation, seq } => {
                self.take(changes, responder(*conversation), *seq)?
            }
            Attribute::ConfirmDrill { code } => self.confirm_drill(changes, user, *code)?,
            Attribute::Mute { conversation, until_ms } => {
                self.mute(changes, user, *conversation, *until_ms)?
            }
            Attribute::AwayUntil { until_ms } => self.set_away_until(changes, user, *until_ms),
            Attribute::TeamMembers { team, members } => {
                self.set_team_members(changes, user, own_device, team, members)?
            }
            Attribute::EndUrgent { conversation, seq } => {
                self.call_off(changes, user, *conversation, *seq)?
            }
            Attribute::SeeMentions { conversation, seqs } => {
                self.see_mentions(changes, user, *conversation, seqs)?
            }
            Attribute::FollowThread { conversation, root, on } => {
                self.follow_thread(changes, responder(*conversation), *root, *on)?
            }
            Attribute::DevicesSeen { upto_ms } => {
                self.see_devices(changes, user, own_device, *upto_ms)
            }
            Attribute::UnreadMark(mark) => self.mark_unread(changes, user, *mark)?,
            Attribute::Favourite { conversation, on: true } => {
                self.add_favourite(changes, user, *conversation)?
            }
            Attribute::Favourite { conversation, on: false } => {
                self.remove_favourite(changes, user, *conversation)
            }
        }
        Ok(())
    }

    pub(crate) fn edit_profile(
        &mut self,
        changes: &mut Changes,
        id: UserId,
        edit: impl FnOnce(&mut Profile),
    ) {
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
        if self.supports(Feature::Attributes) {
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

    fn add_favourite(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
    ) -> Result<(), Refusal> {
        self.visibility(user, id)?;
        if self.is_favourite(user, id) {
            return Ok(());
        }
        if self.user(user).is_some_and(|user| user.profile.favourites.len() >= limits::FAVOURITES) {
            return Err(Refusal::RoomFull);
        }
        self.edit_profile(changes, user, |profile| profile.favourites.push(id));
        changes.details.insert((id, Some(user)));
        Ok(())
    }

    pub(crate) fn remove_favourite(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
    ) {
        if self.is_favourite(user, id) {
            self.edit_profile(changes, user, |profile| profile.favourites.retain(|it| *it != id));
            changes.details.insert((id, Some(user)));
        }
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
        // A mark after the read marker has no count, but makes the mentions there unread again.
        if mark.first > Seq::ZERO {
            self.retain_seen(changes, user, id, |seq, is_seen| is_seen && seq < mark.first);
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
}
