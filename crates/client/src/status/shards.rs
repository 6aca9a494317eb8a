//! Which servers hold which parts of the history.

use crate::convert::{Convert, convert};
use crate::shared::{ConversationId, NodeId, Seq, SeqRange};
use rustchat_chat as chat;
use rustchat_wire as wire;
use std::ops::{BitAnd, BitOr, BitOrAssign, Not, Sub};

/// One of the 256 parts of the history.
pub type Slot = u8;

/// A set of slots, as bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slots(pub [u8; 32]);

impl Convert<Slots> for chat::shards::Slots {
    fn convert(self) -> Slots {
        Slots(self.0)
    }
}

impl Convert<chat::shards::Slots> for Slots {
    fn convert(self) -> chat::shards::Slots {
        chat::shards::Slots(self.0)
    }
}

impl Slots {
    #[doc(hidden)]
    pub const NONE: Self = Self([0; 32]);
    pub const ALL: Self = Self([u8::MAX; 32]);

    #[must_use]
    pub fn contains(self, slot: Slot) -> bool {
        self.convert().contains(slot)
    }

    pub fn set(&mut self, slot: Slot, is_in: bool) {
        let mut slots = self.convert();
        slots.set(slot, is_in);
        *self = slots.convert();
    }

    #[must_use]
    pub fn len(self) -> u32 {
        self.convert().len()
    }

    #[must_use]
    pub fn is_empty(self) -> bool {
        self == Self::NONE
    }

    pub fn iter(self) -> impl Iterator<Item = Slot> {
        self.convert().iter()
    }

    /// Like [`Self::overlaps`], with the first and the last seq as numbers.
    #[must_use]
    pub fn touches(self, conversation: ConversationId, seqs: (u64, u64)) -> bool {
        self.overlaps(conversation, SeqRange::new(Seq(seqs.0), Seq(seqs.1)))
    }

    /// Whether any of these messages lies in one of these slots.
    #[must_use]
    pub fn overlaps(self, conversation: ConversationId, seqs: SeqRange) -> bool {
        self.convert().overlaps(conversation, seqs)
    }
}

impl FromIterator<Slot> for Slots {
    fn from_iter<I: IntoIterator<Item = Slot>>(slots: I) -> Self {
        let mut all = Self::NONE;
        slots.into_iter().for_each(|slot| all.set(slot, true));
        all
    }
}

impl BitOrAssign for Slots {
    fn bitor_assign(&mut self, other: Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own |= other);
    }
}

impl BitOr for Slots {
    type Output = Self;

    fn bitor(mut self, other: Self) -> Self {
        self |= other;
        self
    }
}

impl Not for Slots {
    type Output = Self;

    fn not(self) -> Self {
        Self(self.0.map(|byte| !byte))
    }
}

impl BitAnd for Slots {
    type Output = Self;

    fn bitand(mut self, other: Self) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own &= other);
        self
    }
}

impl Sub for Slots {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.bitand(!other)
    }
}

/// A server's part of the history. Sizes are estimates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HolderView {
    pub raft_id: u64,
    pub node_id: u32,
    pub capacity: u32,
    /// The reporting server is connected to it.
    pub is_up: bool,
    /// It has been down for so long that others take over its slots, or it is up and has not caught
    /// up.
    pub is_away: bool,
    /// It hands its slots over, to be removed.
    pub is_leaving: bool,
    pub held: Slots,
    pub wanted: Slots,
    pub held_bytes: u64,
    pub wanted_bytes: u64,
    /// Wanted, but not held yet.
    pub missing_bytes: u64,
    /// Held, but no longer wanted.
    pub surplus_bytes: u64,
}

convert!(struct HolderView = wire::status::HolderView {
    raft_id, node_id, capacity, is_up, is_away, is_leaving, held, wanted, held_bytes, wanted_bytes,
    missing_bytes, surplus_bytes,
} and { ..Default::default() });

impl HolderView {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.node_id)
    }
}

/// Which servers hold which slots, as one server sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShardStatus {
    /// This and `copies` are this server's settings, which the plan may not reflect yet.
    pub capacity: u32,
    pub copies: u32,
    /// Number of plans so far.
    pub version: u64,
    /// The highest `copies` of all members, when the plan was made.
    pub planned_copies: u32,
    /// `planned_copies`, or fewer if fewer servers keep history.
    pub needed_copies: u32,
    /// In order of their Raft IDs. Empty: every server has the whole history.
    pub servers: Vec<HolderView>,
    /// Slots that have lost all their copies at some point.
    pub incomplete: Slots,
    /// History that this server has copied from others since it started.
    pub copied_bytes: u64,
    /// Node ID of the server for which this one keeps log entries that it would otherwise purge.
    pub log_held_for: Option<u32>,
}

convert!(struct ShardStatus = wire::status::ShardStatus {
    capacity, copies, version, planned_copies, needed_copies, servers, incomplete, copied_bytes,
    log_held_for,
} and { ..Default::default() });

impl ShardStatus {
    #[must_use]
    pub const fn is_sharded(&self) -> bool {
        !self.servers.is_empty()
    }

    /// The newest data directory of a server.
    #[must_use]
    pub fn server(&self, node_id: u32) -> Option<&HolderView> {
        self.servers.iter().rfind(|server| server.node_id == node_id)
    }

    pub fn up(&self) -> impl Iterator<Item = &HolderView> {
        self.servers.iter().filter(|server| server.is_up)
    }

    /// The servers whose copies count. A server that is up again but still marked as away lacks new
    /// messages.
    pub fn live(&self) -> impl Iterator<Item = &HolderView> {
        self.up().filter(|server| !server.is_away)
    }

    /// Copies of slots that are needed, and on no server that is up.
    #[must_use]
    pub fn missing_copies(&self) -> u32 {
        self.to_inner().missing_copies()
    }

    /// Copies of slots that are dropped once the planned ones are complete.
    #[must_use]
    pub fn surplus_copies(&self) -> u32 {
        self.to_inner().surplus_copies()
    }

    /// Slots whose holders are all down.
    #[must_use]
    pub fn unreachable(&self) -> Slots {
        self.to_inner().unreachable().convert()
    }

    /// Slots that become unreachable if this server stops.
    #[must_use]
    pub fn last_copies(&self, node_id: u32) -> Slots {
        self.to_inner().last_copies(NodeId(node_id)).convert()
    }

    #[must_use]
    pub fn is_moving(&self) -> bool {
        self.to_inner().is_moving()
    }

    /// Planned copies of slots that are not made yet.
    #[must_use]
    pub fn slots_to_copy(&self) -> u32 {
        self.to_inner().slots_to_copy()
    }

    #[must_use]
    pub fn bytes_to_copy(&self) -> u64 {
        self.to_inner().bytes_to_copy()
    }

    /// The part of the planned copies that is in place, from 0 to 1.
    #[must_use]
    pub fn progress(&self) -> f64 {
        self.to_inner().progress()
    }

    fn to_inner(&self) -> wire::status::ShardStatus {
        self.clone().convert()
    }
}
