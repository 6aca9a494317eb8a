//! Applies retention and quotas. The state counts the bytes of messages and records up to which seq
//! each history is removed (its cut). It holds no messages, so the leader computes the cuts from its
//! store and proposes them.

use crate::changes::Changes;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, Format, ONLY_GROUP, Seq, UserId};
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rows::MarkerPair;
use crate::space::{
    Adjustment, HistoryAdjustment, HistorySpace, SpaceCommand, UNLIMITED, counted_bytes,
};
use crate::state::State;

/// Bytes that a user may still send; `None`: no limit.
pub(crate) struct QuotaLeft(Option<u64>);

impl QuotaLeft {
    pub(crate) fn take(&mut self, body: &Body) -> Result<(), Refusal> {
        if let Some(left) = &mut self.0 {
            *left = left.checked_sub(counted_bytes(body)).ok_or(Refusal::OverQuota)?;
        }
        Ok(())
    }
}

impl State {
    /// Everything that a store has rows of history for: [`Self::message_histories`], and the shelves
    /// of files.
    pub fn histories(&self) -> impl Iterator<Item = (ConversationId, Seq, HistorySpace)> {
        self.message_histories().chain(self.shelves.rows.values().map(|shelf| {
            let bytes = shelf.stored();
            let removed_upto = shelf.removed_upto;
            (shelf.id, shelf.last_seq, HistorySpace { bytes, removed_upto, ..Default::default() })
        }))
    }

    /// All conversations and rooms, each with its last seq.
    pub fn message_histories(&self) -> impl Iterator<Item = (ConversationId, Seq, HistorySpace)> {
        let direct = self.conversations.values().map(|c| (c.row.id, c.row.last_seq, c.row.space));
        direct.chain(self.rooms.values().map(|r| (r.row.id, r.row.last_seq, r.row.space)))
    }

    /// Seq of the last message that was removed from a conversation, room or shelf, or 0.
    pub fn removed_upto(&self, id: ConversationId) -> Seq {
        let direct = self.conversations.get(&id).map(|direct| direct.row.space.removed_upto);
        let room = || Some(self.rooms.get(&id)?.row.space.removed_upto);
        direct.or_else(room).or_else(|| Some(self.shelf(id)?.removed_upto)).unwrap_or_default()
    }

    /// The messages and chunks that were ever removed. Stores have work whenever it rises.
    pub const fn removals(&self) -> u64 {
        self.meta.space.removed.saturating_add(self.shelves.removed)
    }

    /// The bytes of each device that has sent messages.
    pub fn device_bytes(&self) -> impl Iterator<Item = (DeviceId, u64)> {
        self.devices
            .iter()
            .filter_map(|(id, device)| Some((*id, device.sent.get(&ONLY_GROUP)?.space.bytes)))
    }

    /// The bytes of a user's messages and files.
    pub fn bytes_of(&self, user: UserId) -> u64 {
        let messages = self.user_devices.get(&user).map_or(0, |owned| owned.bytes);
        let files = self.shelves.user_bytes.get(&user).copied().unwrap_or(0);
        u64::try_from(messages).unwrap_or(u64::MAX).saturating_add(files)
    }

    /// The quota that applies to a user, in bytes.
    pub fn quota_of(&self, user: UserId) -> Option<u64> {
        if self.meta.space.settings == 0 {
            return None;
        }
        let own = self.users.get(&user)?.space.quota;
        let quota = if own == 0 { self.meta.space.quota } else { own };
        (quota != 0 && quota != UNLIMITED).then_some(quota)
    }

    /// This cluster's users in order of their names, each with their bytes and their quota.
    pub fn usage(&self) -> impl Iterator<Item = (UserId, u64, Option<u64>)> {
        self.names.values().map(|user| (*user, self.bytes_of(*user), self.quota_of(*user)))
    }

    pub(crate) fn quota_left(&self, user: UserId) -> QuotaLeft {
        QuotaLeft(self.quota_of(user).map(|quota| quota.saturating_sub(self.bytes_of(user))))
    }

    /// Counts new messages for the cluster and their device. Returns their bytes.
    pub(crate) fn count_run(&mut self, changes: &mut Changes, run: &Run) -> u64 {
        if !self.supports(Feature::Retention) {
            return 0;
        }
        let mut bytes = 0;
        let space = &mut self.meta.space;
        for body in &run.bodies {
            bytes += counted_bytes(body);
            // An edit loses its text, too, if its message is deleted already.
            space.deletions += u64::from(matches!(body.kind, BodyKind::Deletion | BodyKind::Edit));
        }
        space.bytes = space.bytes.saturating_add(bytes);
        if run.is_from_device()
            && self.count_device_bytes(run.device, bytes.cast_signed()).is_some()
        {
            changes.sent.insert((run.device, run.group));
        }
        bytes
    }

    /// On the upgrade to [`Feature::Retention`], records that existing messages are not counted yet.
    pub(crate) const fn begin_counting(&mut self, format: Format) {
        if !self.supports(Feature::Retention) && format.supports(Feature::Retention) {
            self.meta.space.is_partial = self.meta.last_conversation > 0;
        }
    }

    pub(crate) fn change_space(&mut self, changes: &mut Changes, command: &SpaceCommand) {
        let space = &mut self.meta.space;
        match command {
            _ if !self.meta.format.supports(Feature::Retention) => return,
            SpaceCommand::Adjust(adjustment) => return self.adjust(changes, adjustment),
            SpaceCommand::SetRetention { settings, .. }
            | SpaceCommand::SetQuota { settings, .. }
            | SpaceCommand::SetFileLimits { settings, .. }
                if *settings != space.settings =>
            {
                return;
            }
            SpaceCommand::SetRetention { room: None, retention, .. } => {
                space.retention = *retention;
            }
            SpaceCommand::SetRetention { room: Some(id), retention, .. } => {
                let Some(room) = self.rooms.get_mut(id) else { return };
                room.row.space.retention = *retention;
                changes.rooms.insert(*id);
            }
            SpaceCommand::SetFileLimits { .. } if !self.meta.format.supports(Feature::Files) => {
                return;
            }
            SpaceCommand::SetFileLimits { limits, .. } => space.files = *limits,
            SpaceCommand::SetQuota { user: None, quota, .. } => space.quota = *quota,
            SpaceCommand::SetQuota { user: Some(id), quota, .. } => {
                let Some(user) = self.users.get_mut(id) else { return };
                user.space.quota = *quota;
                changes.users.insert(*id);
            }
        }
        space.settings += 1;
        space.version += 1;
    }

    fn adjust(&mut self, changes: &mut Changes, adjustment: &Adjustment) {
        let space = &mut self.meta.space;
        if adjustment.version != space.version {
            return;
        }
        space.version += 1;
        if let Some(deletions) = adjustment.recounted {
            space.deletions = space.deletions.saturating_sub(deletions);
            space.is_partial = false;
        }
        for history in &adjustment.histories {
            self.adjust_history(changes, history);
        }
        for change in &adjustment.devices {
            let Some(sent) = self.count_device_bytes(change.device, change.bytes) else { continue };
            sent.space.last_removed = sent.space.last_removed.max(change.last_removed);
            changes.sent.insert((change.device, ONLY_GROUP));
        }
    }

    fn adjust_history(&mut self, changes: &mut Changes, change: &HistoryAdjustment) {
        let id = change.conversation;
        let upto = change.remove_upto.min(self.last_seq(id).unwrap_or_default());
        for hook in self.hooks_in(id) {
            self.erase_terms(changes, hook, |alert| alert.seq <= upto);
        }
        let space = if let Some(room) = self.rooms.get_mut(&id) {
            changes.rooms.insert(id);
            if upto > room.row.space.removed_upto {
                // The counts, mentions and pins that its members have are out of date.
                changes.events.push(Event::RoomChanged { room: id });
            }
            &mut room.row.space
        } else if let Some(direct) = self.conversations.get_mut(&id) {
            changes.conversations.insert(id);
            if upto > direct.row.space.removed_upto {
                changes.events.push(Event::Truncated { conversation: id });
            }
            // Clients count unread messages from the markers. Nobody read them, so no `Marked`.
            for member in &direct.row.members {
                let MarkerPair { delivered, read } =
                    direct.marks.get(member).copied().unwrap_or_default();
                if read < upto {
                    direct
                        .marks
                        .insert(*member, MarkerPair { delivered: delivered.max(upto), read: upto });
                    changes.marks.insert((id, *member));
                }
            }
            &mut direct.row.space
        } else {
            return;
        };
        let all = &mut self.meta.space;
        let others = all.bytes.saturating_sub(space.bytes);
        space.bytes = space.bytes.saturating_add_signed(change.bytes);
        all.bytes = others.saturating_add(space.bytes);
        let count = upto.since(space.removed_upto);
        all.removed += count;
        space.removed_upto += count;
        space.removed_notes += change.notes.min(count);
    }
}
