//! Deletes the messages of a user who is about to be deleted. The state holds no messages, so a
//! server looks them up in the history. Apply writes ordinary deletions in the user's name, which
//! reach stores, clients and linked clusters like any other.

use crate::changes::Changes;
use crate::command::{Erase, Target};
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, ONLY_GROUP, UserId};
use crate::links::LinkFeatures;
use crate::messages::Body;
use crate::refusal::Refusal;
use crate::rows::{Device, UserStatus};
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

impl State {
    /// The conversations and rooms in which a user may have written, including through a hook.
    pub fn conversations_ever_used_by(&self, user: UserId) -> BTreeSet<ConversationId> {
        let direct = self.conversations_of(user).map(|direct| direct.row.id);
        let rooms = self.rooms.values().filter(|room| room.member(user).is_some());
        let hooks = self.devices_of(user).filter_map(|device| device.row.hook());
        direct.chain(rooms.map(|room| room.row.id)).chain(hooks).collect()
    }

    /// The device that sent a user's earlier [`Erase`] commands: it is revoked and has never logged
    /// in. The user's own devices are not used, because their clients would not know of the send
    /// numbers that the deletions consume.
    pub fn eraser_of(&self, user: UserId) -> Option<DeviceId> {
        self.user_devices.get(&user)?.unused.first().copied()
    }

    /// Checks whether a user's messages in a conversation can be deleted from here.
    pub fn may_erase(&self, user: UserId, id: ConversationId) -> Result<(), Refusal> {
        if !self.all_know(id, LinkFeatures::EDITS) {
            return Err(Refusal::NoEditsThere);
        }
        match self.room(id) {
            // The cluster that owns the room decides, as for any deletion by a member.
            Some(_) if self.is_copy(id) => match self.may_post(user, id) {
                Err(Refusal::NotAllowed) => Ok(()),
                Err(Refusal::Archived) if self.supports(Feature::FullDeletions) => Ok(()),
                result => result,
            },
            Some(_) => Ok(()),
            None => self.markers(user, id).map(drop).ok_or(Refusal::NotMember),
        }
    }

    /// The command's result, derived from the state; `None` while it can still be applied.
    pub fn erase_outcome(&self, erase: &Erase) -> Option<Result<(), Refusal>> {
        let device = self.device(erase.device).filter(|device| device.row.user == erase.user);
        if device.is_some_and(|device| device.row.session.0 == erase.change.0) {
            return Some(Ok(()));
        }
        self.check_erase(erase).err().map(Err)
    }

    /// How many messages the user's last [`Erase`] has deleted; `None` until the owner of the room
    /// has answered. `before` is the last send number of its device before it.
    pub fn erased_count(&self, erase: &Erase, before: u64) -> Option<usize> {
        let Some(sent) = self.sent(erase.device, ONLY_GROUP) else { return Some(0) };
        let mut count = 0;
        for number in (before + 1..=sent.last_number).rev().take(erase.messages.len()) {
            // Refused ranges come first, and may span messages that still wait.
            let range = sent.unplaced.iter().rfind(|range| range.numbers().contains(&number));
            if range.is_some_and(|range| range.refusal.is_none()) {
                return None;
            }
            let is_refused =
                range.is_some() || sent.refusals.iter().any(|(refused, _)| *refused == number);
            count += usize::from(!is_refused);
        }
        Some(count)
    }

    /// A user's messages for other clusters' rooms that no history has yet.
    pub fn unplaced_of(&self, user: UserId) -> BTreeMap<ConversationId, Vec<MessageId>> {
        let origin = self.meta.cluster;
        let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let own =
            self.devices_of(user).filter(|device| Some(device.row.id) != self.eraser_of(user));
        for sent in own.filter_map(|device| device.sent.get(&ONLY_GROUP)) {
            let id = |number| MessageId { origin, device: sent.device, group: ONLY_GROUP, number };
            for range in sent.unplaced.iter().filter(|range| range.refusal.is_none()) {
                all.entry(range.room).or_default().extend(range.numbers().map(id));
            }
        }
        all
    }

    fn check_erase(&self, erase: &Erase) -> Result<(), Refusal> {
        let account = &self.local_user(erase.user)?.account;
        if account.status != UserStatus::Disabled || account.version != erase.version {
            return Err(Refusal::UserChanged);
        }
        if self.device(erase.device).is_some() && self.eraser_of(erase.user) != Some(erase.device) {
            return Err(Refusal::DeviceTaken);
        }
        // The state does not know a note's author: the server has read it in the history.
        let is_own = |message: &MessageId| {
            self.owner(message.device) == Some(erase.user)
                || self.is_deletable_note(erase.conversation, *message)
        };
        if !erase.messages.iter().all(is_own) {
            return Err(Refusal::NotAuthor);
        }
        if self.supports(Feature::FullDeletions) {
            // The files go even where the texts must stay.
            return Ok(());
        }
        self.may_erase(erase.user, erase.conversation)
    }

    pub(crate) fn erase(&mut self, changes: &mut Changes, erase: &Erase) {
        if self.erase_outcome(erase).is_some() {
            return;
        }
        if self.device(erase.device).is_none() {
            let row = Device::without_login(erase.device, erase.user, self.meta.last_at_ms);
            self.insert_device(changes, Device { seen_at_ms: 0, ..row });
        }
        let rows = self.users.get_mut(&erase.user).zip(self.devices.get_mut(&erase.device));
        let Some((user, device)) = rows else { return };
        user.account.version = erase.version.saturating_add(1);
        // Records the request's ID as the device's login ID.
        device.row.session.0 = erase.change.0;
        changes.users.insert(erase.user);
        changes.devices.insert(erase.device);
        let bodies: Vec<Body> = erase.messages.iter().copied().map(Body::deletion).collect();
        self.withdraw_files(changes, erase.user, Target::Conversation(erase.conversation), &bodies);
        if self.may_erase(erase.user, erase.conversation).is_ok() {
            self.post_as(changes, erase.device, erase.conversation, &bodies);
        }
    }
}
