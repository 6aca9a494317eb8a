//! Retention and quotas. The state counts the bytes of messages and records up to which seq each
//! history is removed (its cut). It holds no messages, so the leader computes the cuts from its
//! store and proposes them.

use super::changes::Changes;
use super::ids::{ClusterId, ConversationId, DeviceId, Group, UserId};
use super::message::{Body, KIND_DELETION, KIND_EDIT, Run};
use super::refusal::Refusal;
use super::state::{ADMIN_FORMAT, State};

/// As a room's maximum age or a user's quota: no limit, whatever the cluster's is.
pub const UNLIMITED: u64 = u64::MAX;
/// Bytes charged per message in addition to its text: roughly the size of its ID, time and sender.
pub(crate) const MESSAGE_OVERHEAD: u64 = 100;
/// The low 64 bits of a placeholder's device ID. Notes have the cluster's generation there.
const PLACEHOLDER_DEVICE: u64 = u64::MAX;

/// How long messages are kept, and how many. 0: not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retention {
    pub max_age_s: u64,
    pub max_bytes: u64,
}

/// The cluster's limits and counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterSpace {
    /// The age applies to each conversation without one of its own, the size to all together.
    pub retention: Retention,
    /// Bytes for each user without a quota of their own; 0: no limit.
    pub quota: u64,
    /// Bytes of all messages.
    pub bytes: u64,
    /// Messages that retention has removed.
    pub removed: u64,
    /// Raised by each change of a limit, so that a delayed duplicate cannot undo a later change.
    pub settings: u64,
    /// Like `settings`, for adjustments. Changes of limits raise it, too, which invalidates the
    /// cuts that were planned before.
    pub version: u64,
    /// Deletions whose bytes still count, because only the stores know their sizes.
    pub deletions: u64,
    /// Messages from before [`ADMIN_FORMAT`], or from a merged backup, are not counted yet.
    pub is_partial: bool,
}

/// The limits and counts of a conversation or room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HistorySpace {
    /// Only set in rooms.
    pub retention: Retention,
    pub bytes: u64,
    /// All messages up to this seq are removed.
    pub removed_upto: u64,
    /// How many of the removed messages never counted as unread, see [`super::write::Room::notes`].
    pub removed_notes: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UserSpace {
    /// Bytes; 0: the cluster's quota applies.
    pub quota: u64,
}

/// A user's bytes are counted by device, since every message writes that row anyway.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeviceSpace {
    pub bytes: u64,
    pub last_removed: LastRemoved,
}

/// The removed message of a device with the highest send number; all zero if there is none. Used to
/// answer a device that resends a message after retention has removed it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LastRemoved {
    pub number: u64,
    pub conversation: ConversationId,
    pub seq: u64,
    pub at_ms: u64,
}

/// No effect before [`ADMIN_FORMAT`], or if `settings` is not [`ClusterSpace::settings`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SpaceCommand {
    /// Sets the retention of a room, or of the cluster.
    SetRetention {
        settings: u64,
        room: Option<ConversationId>,
        retention: Retention,
    },
    /// Sets the quota of a user, or the cluster's default.
    SetQuota {
        settings: u64,
        user: Option<UserId>,
        quota: u64,
    },
    Adjust(Adjustment),
}

/// Cuts, and corrections of the counts. The corrections are deltas, since messages keep arriving.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Adjustment {
    /// No effect unless this is [`ClusterSpace::version`].
    pub version: u64,
    pub histories: Vec<HistoryAdjustment>,
    pub devices: Vec<DeviceAdjustment>,
    /// Completes a count of all messages, which covered this many [`ClusterSpace::deletions`].
    pub recounted: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HistoryAdjustment {
    pub conversation: ConversationId,
    pub bytes: i64,
    /// Removes the messages up to this seq.
    pub remove_upto: u64,
    /// Notes among the messages that this removes.
    pub notes: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeviceAdjustment {
    pub device: DeviceId,
    pub bytes: i64,
    pub last_removed: LastRemoved,
}

/// The bytes charged for a body. Deletions are free, so that a user at their quota can free space.
#[must_use]
pub fn counted_bytes(body: &Body) -> u64 {
    let is_deletion = body.kind == KIND_DELETION && body.is_change();
    if (is_deletion || body.is_deleted()) && body.data == body.deleted().data {
        return 0;
    }
    body.data.len() as u64 + MESSAGE_OVERHEAD
}

/// Tombstones without a sender in place of removed messages, since clients wait for every seq.
#[must_use]
pub fn placeholders(
    cluster: ClusterId,
    conversation: ConversationId,
    (from, to): (u64, u64),
    at_ms: u64,
) -> Run {
    let body = Body::text("").deleted();
    Run {
        conversation,
        first_seq: from,
        at_ms,
        sender: UserId { cluster, number: 0 },
        sender_name: String::new(),
        origin: cluster,
        device: placeholder_device(conversation),
        group: Group::MAX,
        first_number: from,
        bodies: (from..=to).map(|_| body.clone()).collect(),
    }
}

fn placeholder_device(conversation: ConversationId) -> DeviceId {
    DeviceId(((u128::from(conversation.0) << 64) | u128::from(PLACEHOLDER_DEVICE)).to_be_bytes())
}

impl Run {
    /// Whether this run is a placeholder for messages that retention has removed. All earlier ones
    /// are removed, too.
    #[must_use]
    pub fn is_placeholder(&self) -> bool {
        self.group == Group::MAX && self.device == placeholder_device(self.conversation)
    }
}

/// Bytes that a user may still send; `None`: no limit.
pub(super) struct QuotaLeft(Option<u64>);

impl QuotaLeft {
    pub(super) fn take(&mut self, body: &Body) -> Result<(), Refusal> {
        if let Some(left) = &mut self.0 {
            *left = left.checked_sub(counted_bytes(body)).ok_or(Refusal::OverQuota)?;
        }
        Ok(())
    }
}

impl State {
    /// All conversations and rooms, each with its last seq.
    pub fn histories(&self) -> impl Iterator<Item = (ConversationId, u64, HistorySpace)> {
        let direct = self.conversations.values().map(|c| (c.row.id, c.row.last_seq, c.row.space));
        direct.chain(self.rooms.values().map(|r| (r.row.id, r.row.last_seq, r.row.space)))
    }

    /// Seq of the last message that retention has removed from a conversation or room, or 0.
    #[must_use]
    pub fn removed_upto(&self, id: ConversationId) -> u64 {
        let direct = self.conversations.get(&id).map(|direct| direct.row.space.removed_upto);
        direct.or_else(|| Some(self.rooms.get(&id)?.row.space.removed_upto)).unwrap_or(0)
    }

    /// The bytes of each device that has sent messages.
    pub fn device_bytes(&self) -> impl Iterator<Item = (DeviceId, u64)> {
        self.devices.iter().filter_map(|(id, device)| Some((*id, device.sent.get(&0)?.space.bytes)))
    }

    /// The bytes of a user's messages.
    #[must_use]
    pub fn bytes_of(&self, user: UserId) -> u64 {
        self.owned.get(&user).map_or(0, |owned| u64::try_from(owned.bytes).unwrap_or(u64::MAX))
    }

    /// The quota that applies to a user, in bytes.
    #[must_use]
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

    pub(super) fn quota_left(&self, user: UserId) -> QuotaLeft {
        QuotaLeft(self.quota_of(user).map(|quota| quota.saturating_sub(self.bytes_of(user))))
    }

    /// Counts new messages for the cluster and their device. Returns their bytes.
    pub(super) fn count_run(&mut self, changes: &mut Changes, run: &Run) -> u64 {
        if self.meta.format < ADMIN_FORMAT {
            return 0;
        }
        let mut bytes = 0;
        let space = &mut self.meta.space;
        for body in &run.bodies {
            bytes += counted_bytes(body);
            // An edit loses its text, too, if its message is deleted already.
            space.deletions += u64::from(matches!(body.kind, KIND_DELETION | KIND_EDIT));
        }
        space.bytes = space.bytes.saturating_add(bytes);
        if run.group == 0 && self.count_device_bytes(run.device, bytes.cast_signed()).is_some() {
            changes.sent.insert((run.device, run.group));
        }
        bytes
    }

    /// On the upgrade to [`ADMIN_FORMAT`], records that existing messages are not counted yet.
    pub(super) const fn begin_counting(&mut self, format: u32) {
        if self.meta.format < ADMIN_FORMAT && format >= ADMIN_FORMAT {
            self.meta.space.is_partial = self.meta.last_conversation > 0;
        }
    }

    pub(super) fn change_space(&mut self, changes: &mut Changes, command: &SpaceCommand) {
        let space = &mut self.meta.space;
        match command {
            _ if self.meta.format < ADMIN_FORMAT => return,
            SpaceCommand::Adjust(adjustment) => return self.adjust(changes, adjustment),
            SpaceCommand::SetRetention { settings, .. }
            | SpaceCommand::SetQuota { settings, .. }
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
            changes.sent.insert((change.device, 0));
        }
    }

    fn adjust_history(&mut self, changes: &mut Changes, change: &HistoryAdjustment) {
        let id = change.conversation;
        let upto = change.remove_upto.min(self.last_seq(id).unwrap_or(0));
        let space = if let Some(room) = self.rooms.get_mut(&id) {
            changes.rooms.insert(id);
            &mut room.row.space
        } else if let Some(direct) = self.conversations.get_mut(&id) {
            changes.conversations.insert(id);
            // Clients count unread messages from the markers. There is no event: nobody read them.
            for member in &direct.row.members {
                let (delivered, read) = direct.marks.get(member).copied().unwrap_or_default();
                if read < upto {
                    direct.marks.insert(*member, (delivered.max(upto), upto));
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
        let count = upto.saturating_sub(space.removed_upto);
        all.removed += count;
        space.removed_upto += count;
        space.removed_notes += change.notes.min(count);
    }
}
