//! The facts that this node remembers in order to check the hellos of the other servers.

use super::consensus::Consensus;
use parking_lot::Mutex;
use rustchat_chat::ids::{Format, LogIndex, NodeId, RaftId};
use rustchat_wire::peer::PeerHello;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A server that was removed from the cluster stays connected for this long.
const REMOVED_PEER_TIME: Duration = Duration::from_secs(1);

pub(super) struct PeerChecks {
    consensus: Arc<Consensus>,
    /// The highest committed index that each Raft ID has acknowledged to this node.
    acknowledged: Mutex<BTreeMap<RaftId, LogIndex>>,
    seen_peers: Mutex<BTreeMap<NodeId, SeenPeer>>,
    membership_since: Mutex<Instant>,
    /// The format that this leader is about to propose.
    next_format: Mutex<Option<Format>>,
}

/// A data directory that was seen under a node ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SeenPeer {
    raft_id: RaftId,
    incarnation: [u8; 16],
}

impl PeerChecks {
    pub(super) fn new(consensus: Arc<Consensus>) -> Self {
        Self {
            consensus,
            acknowledged: Mutex::default(),
            seen_peers: Mutex::default(),
            membership_since: Mutex::new(Instant::now()),
            next_format: Mutex::default(),
        }
    }

    /// Records that the membership has just changed.
    pub(super) fn record_membership(&self) {
        *self.membership_since.lock() = Instant::now();
    }

    /// When the connections to removed servers end. Until then they can learn of their removal.
    pub(super) fn removed_peer_deadline(&self) -> Instant {
        *self.membership_since.lock() + REMOVED_PEER_TIME
    }

    /// Records that the peer with this Raft ID acknowledged the committed `index`.
    pub(super) fn record_acknowledged(&self, raft_id: RaftId, index: LogIndex) {
        let mut all = self.acknowledged.lock();
        let highest = all.entry(raft_id).or_default();
        *highest = index.max(*highest);
    }

    /// The Raft ID of the newest member with this node ID, and the highest committed index that it
    /// has acknowledged to this node.
    pub(super) fn acknowledged_by(&self, node_id: NodeId) -> Option<(RaftId, LogIndex)> {
        let membership = self.consensus.membership()?;
        let ids = membership.nodes().map(|(id, _)| *id);
        let newest = ids.filter(|id| id.node_id() == node_id).max()?;
        Some((newest, *self.acknowledged.lock().get(&newest)?))
    }

    /// Remembers the first data directory seen under each Raft ID: only that one can hold the votes
    /// and entries acknowledged under the ID. Kept in memory only.
    pub(super) fn record_peers<'a>(&self, peers: impl Iterator<Item = &'a PeerHello>) {
        let mut seen = self.seen_peers.lock();
        for hello in peers.filter(|hello| !hello.rejoin) {
            let new = SeenPeer { raft_id: hello.raft_id, incarnation: hello.incarnation };
            let recorded = seen.entry(hello.node_id).or_insert(new);
            if recorded.raft_id < new.raft_id {
                *recorded = new;
            }
        }
    }

    /// The incarnation of the data directory that was seen under a Raft ID.
    pub(super) fn seen_incarnation(&self, raft_id: RaftId) -> Option<[u8; 16]> {
        let seen = self.seen_peers.lock();
        let seen = seen.get(&raft_id.node_id()).filter(|seen| seen.raft_id == raft_id)?;
        Some(seen.incarnation)
    }

    /// The format that every connected server must support: that of the state, or the next one if
    /// this leader is about to propose it.
    pub(super) fn needed_format(&self) -> Format {
        let current = self.consensus.applied.facts().format;
        self.next_format.lock().map_or(current, |next| next.max(current))
    }

    /// Sets the format that this leader is about to propose.
    pub(super) fn set_next_format(&self, format: Option<Format>) {
        *self.next_format.lock() = format;
    }
}
