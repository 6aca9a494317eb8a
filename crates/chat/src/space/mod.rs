//! The rows and commands of retention and quotas, and what a message costs.

mod accounting;

use crate::files::FileLimits;
use crate::ids::{ClusterId, ConversationId, DeviceId, SYSTEM_GROUP, Seq, SeqRange, UserId};
use crate::messages::{Body, BodyKind, Run};

/// As a room's maximum age or a user's quota: no limit, whatever the cluster's is.
pub const UNLIMITED: u64 = u64::MAX;
/// Bytes charged per message in addition to its text: roughly the size of its ID, time and sender.
pub(crate) const MESSAGE_OVERHEAD: u64 = 100;
/// The low 64 bits of a placeholder's device ID. Notes have the cluster's generation there.
pub const PLACEHOLDER_DEVICE: u64 = u64::MAX;
/// The user number of the sender of lost-message markers. No user can have it.
pub const LOST_SENDER: u64 = u64::MAX;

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
    pub files: FileLimits,
    /// Bytes of all messages, without their files.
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
    /// Messages from before [`crate::feature::Feature::Retention`], or from a merged backup, are
    /// not counted yet.
    pub is_partial: bool,
}

/// The limits and counts of a conversation or room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HistorySpace {
    /// Only set in rooms.
    pub retention: Retention,
    pub bytes: u64,
    /// All messages up to this seq are removed.
    pub removed_upto: Seq,
    /// How many of the removed messages never counted as unread, see [`crate::rows::Room::notes`].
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
    pub seq: Seq,
    pub at_ms: u64,
}

/// No effect before [`crate::feature::Feature::Retention`], or if `settings` is not
/// [`ClusterSpace::settings`].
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
    /// Proposed from [`crate::feature::Feature::Files`] on.
    SetFileLimits {
        settings: u64,
        limits: FileLimits,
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
    pub remove_upto: Seq,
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
pub fn counted_bytes(body: &Body) -> u64 {
    let is_deletion = body.kind == BodyKind::Deletion && body.is_change();
    if (is_deletion || body.is_deleted()) && body.data() == body.deleted().data() {
        return 0;
    }
    body.data().len() as u64 + MESSAGE_OVERHEAD
}

/// Tombstones without a sender in place of removed messages, since clients wait for every seq.
pub fn placeholders(
    cluster: ClusterId,
    conversation: ConversationId,
    seqs: SeqRange,
    at_ms: u64,
) -> Run {
    let body = Body::text("").deleted();
    Run {
        conversation,
        first_seq: seqs.from,
        at_ms,
        sender: UserId { cluster, number: 0 },
        sender_name: String::new(),
        origin: cluster,
        device: placeholder_device(conversation),
        group: SYSTEM_GROUP,
        first_number: seqs.from.0,
        bodies: seqs.iter().map(|_| body.clone()).collect(),
    }
}

fn placeholder_device(conversation: ConversationId) -> DeviceId {
    DeviceId(((u128::from(conversation.0) << 64) | u128::from(PLACEHOLDER_DEVICE)).to_be_bytes())
}

impl Run {
    /// Whether this run is a placeholder for messages that retention has removed. All earlier ones
    /// are removed, too.
    pub fn is_placeholder(&self) -> bool {
        self.group == SYSTEM_GROUP && self.device == placeholder_device(self.conversation)
    }

    /// Whether this run stands for messages that are lost on all replicas.
    pub const fn is_lost(&self) -> bool {
        self.group == SYSTEM_GROUP && self.sender.number == LOST_SENDER
    }
}
