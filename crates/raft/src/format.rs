//! Chooses the format of the replicated state. A new cluster begins with the highest one that its
//! founders know. Later it rises once every member knows a higher one. Servers of different
//! versions can therefore work together during an upgrade, and one of them can go back to its old
//! version until then.

use super::consensus::{Consensus, Leader};
use super::machine::Machine;
use super::peer_checks::PeerChecks;
use super::proposals::Proposals;
use bytes::Bytes;
use rustchat_chat::ids::Format;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// How often the leader checks whether all members know a higher format.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The log items that raise the state to each format that this program knows. Format 1 has none:
/// every state begins with it, and version 0.1.0 would stop at such an item.
#[derive(Clone, Debug)]
pub(super) struct FormatItems(BTreeMap<Format, Bytes>);

impl FormatItems {
    pub(super) fn new(machine: &dyn Machine, highest: Format) -> Self {
        let formats = (2..=highest.0).map(Format);
        Self(formats.map(|format| (format, machine.format_item(format))).collect())
    }

    pub(super) fn get(&self, format: Format) -> Option<Bytes> {
        self.0.get(&format).cloned()
    }
}

/// The highest format that this node and the connected members know, learners too.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommonFormat {
    pub format: Format,
    pub all_connected: bool,
}

impl CommonFormat {
    /// `None` while the node has no membership or no connections.
    pub(super) fn of(consensus: &Consensus) -> Option<Self> {
        let membership = consensus.membership()?;
        let peers = consensus.mesh()?.peers();
        let peers = peers.borrow();
        let mut common = Self { format: consensus.config.format, all_connected: true };
        for (id, _) in membership.nodes().filter(|(id, _)| **id != consensus.raft_id()) {
            match peers.get(&id.node_id()).filter(|hello| hello.raft_id == *id) {
                Some(hello) => common.format = common.format.min(hello.format),
                None => common.all_connected = false,
            }
        }
        Some(common)
    }
}

/// The format that the state is about to be raised to: all members are connected and know it.
pub(super) fn upcoming(consensus: &Consensus) -> Option<Format> {
    let current = consensus.applied.facts().format;
    if current >= consensus.config.format {
        return None;
    }
    let common = CommonFormat::of(consensus)?;
    (common.all_connected && common.format > current).then_some(common.format)
}

/// Runs until the state has the highest format that this program knows.
pub(super) async fn raise(
    consensus: Arc<Consensus>,
    peer_checks: Arc<PeerChecks>,
    items: FormatItems,
    submit: Proposals,
) {
    // The term in which the format was proposed.
    let mut proposed_in = None;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let facts = consensus.applied.facts();
        let term = consensus.applied.last().map(|id| id.term);
        if facts.format >= consensus.config.format {
            peer_checks.set_next_format(None);
            return;
        }
        let leads = consensus.leader() == Leader::ThisNode && facts.identity.is_some();
        let to_propose = if leads { upcoming(&consensus) } else { None };
        let Some(format) = to_propose else {
            // The proposal is lost if a later term has begun without it.
            if proposed_in.is_none() || term > proposed_in {
                peer_checks.set_next_format(None);
                proposed_in = None;
            }
            continue;
        };
        if peer_checks.needed_format() < format {
            // From now on, servers that do not know the format are refused. The next round checks
            // the members again, since one may have just been admitted.
            peer_checks.set_next_format(Some(format));
            if let Some(mesh) = consensus.mesh() {
                mesh.recheck();
            }
        } else if items.get(format).is_some_and(|item| submit.submit(item, 1).is_ok()) {
            tracing::info!(format = format.0, "all servers know the new format of the data");
            proposed_in = term;
        }
    }
}
