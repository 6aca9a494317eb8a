//! The placement of the history in a server's status, and the counts that follow from it.

use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_chat::shards::{Slot, Slots};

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
    pub log_held_for: Option<NodeId>,
}

/// A server's part of the history. Sizes are estimates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HolderView {
    pub raft_id: RaftId,
    pub node_id: NodeId,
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

impl ShardStatus {
    pub const fn is_sharded(&self) -> bool {
        !self.servers.is_empty()
    }

    /// The newest data directory of a server.
    pub fn server(&self, node_id: NodeId) -> Option<&HolderView> {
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

    /// The number of copies of each slot on servers that are up; nothing unless sharded.
    fn live_copies(&self) -> impl Iterator<Item = (Slot, u32)> {
        let count = |slot| self.live().map(|server| u32::from(server.held.contains(slot))).sum();
        let slots = if self.is_sharded() { Slots::ALL } else { Slots::NONE };
        slots.iter().map(move |slot| (slot, count(slot)))
    }

    /// Copies of slots that are needed, and on no server that is up.
    pub fn missing_copies(&self) -> u32 {
        let missing = self.live_copies().map(|(_, live)| self.needed_copies.saturating_sub(live));
        missing.fold(0, u32::saturating_add)
    }

    /// Copies of slots that are dropped once the planned ones are complete.
    pub fn surplus_copies(&self) -> u32 {
        self.up().map(|server| (server.held - server.wanted).len()).sum()
    }

    /// Slots whose holders are all down.
    pub fn unreachable(&self) -> Slots {
        self.live_copies().filter(|(_, live)| *live == 0).map(|(slot, _)| slot).collect()
    }

    /// Slots that have lost all holders, and whose surviving parts are not merged yet. Each server
    /// that wants such a slot may have the only copy of some messages.
    pub fn unmerged(&self) -> Slots {
        let slots = if self.is_sharded() { self.incomplete } else { Slots::NONE };
        self.servers.iter().fold(slots, |rest, server| rest - server.held)
    }

    /// Slots that become or stay unreachable if this server stops.
    pub fn last_copies(&self, node_id: NodeId) -> Slots {
        let mut own = Slots::NONE;
        let mut others = Slots::NONE;
        for server in self.live() {
            *if server.node_id == node_id { &mut own } else { &mut others } |= server.held;
        }
        let running = self.server(node_id).filter(|server| server.is_up);
        (own - others) | running.map_or(Slots::NONE, |server| server.wanted & self.unmerged())
    }

    pub fn is_moving(&self) -> bool {
        self.servers.iter().any(|server| server.held != server.wanted)
    }

    /// Planned copies of slots that are not made yet.
    pub fn slots_to_copy(&self) -> u32 {
        self.servers.iter().map(|server| (server.wanted - server.held).len()).sum()
    }

    pub fn bytes_to_copy(&self) -> u64 {
        self.servers.iter().map(|server| server.missing_bytes).fold(0, u64::saturating_add)
    }

    /// The part of the planned copies that is in place, from 0 to 1.
    pub fn progress(&self) -> f64 {
        let planned: u32 = self.servers.iter().map(|server| server.wanted.len()).sum();
        1.0 - f64::from(self.slots_to_copy()) / f64::from(planned.max(1))
    }
}

conversion!(struct ShardStatus = pb::ShardStatus {
    capacity,
    copies,
    version,
    planned_copies,
    needed_copies,
    servers: _,
    incomplete: full_length,
    copied_bytes,
    log_held_for: _,
});
conversion!(struct HolderView = pb::HolderView {
    raft_id: _,
    node_id: _,
    capacity,
    is_up,
    is_away,
    is_leaving,
    held: full_length,
    wanted: full_length,
    held_bytes,
    wanted_bytes,
    missing_bytes,
    surplus_bytes,
});

/// Slots that are written in full even if the set is empty.
mod full_length {
    use super::*;

    pub(super) fn to_pb(slots: &Slots) -> Bytes {
        Bytes::copy_from_slice(&slots.0)
    }

    pub(super) fn from_pb(bytes: Bytes) -> Result<Slots, WireError> {
        Slots::from_pb(bytes)
    }
}

#[cfg(any(test, feature = "testing"))]
impl ShardStatus {
    /// A settled example: servers from 1 on, all up, each holding the listed quarters of the slots,
    /// such as `"01"`. A slot has 1 MiB.
    pub fn example(copies: u32, quarters: &[&str]) -> Self {
        let server = |(node_id, quarters): (u32, &&str)| {
            let is_held = |slot: &Slot| quarters.contains(char::from(b'0' + slot / 64));
            let held: Slots = Slots::ALL.iter().filter(is_held).collect();
            HolderView {
                raft_id: RaftId(node_id.into()),
                node_id: NodeId(node_id),
                capacity: 1,
                is_up: true,
                held,
                wanted: held,
                held_bytes: u64::from(held.len()) << 20,
                wanted_bytes: u64::from(held.len()) << 20,
                ..HolderView::default()
            }
        };
        Self {
            capacity: 1,
            copies,
            planned_copies: copies,
            needed_copies: copies,
            servers: (1..).zip(quarters).map(server).collect(),
            ..Self::default()
        }
    }
}
