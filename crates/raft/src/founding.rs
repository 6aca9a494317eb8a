//! Proposes the first entries of a new cluster, which give it its ID and its format, and saves the
//! ID once it is known.

use super::consensus::{Consensus, Leader};
use super::errors::StopReason;
use super::format::{CommonFormat, FormatItems};
use super::machine::Machine;
use super::proposals::Proposals;
use super::stop::StopSignal;
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, Format};
use rustchat_store::{Identity, Store};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often the node checks whether the cluster is founded, or can be.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long the first leader waits for servers that were started with it. One that comes later must
/// know the format that the others chose.
const FOUNDERS_WAIT: Duration = Duration::from_secs(3);
/// A leader drops proposals while it doubts its majority, so they are repeated after this time. A
/// repeat changes nothing.
const REPEAT_AFTER: Duration = Duration::from_secs(1);

/// The items that found a cluster.
#[derive(Debug)]
pub(super) struct Founding {
    first: Bytes,
    formats: FormatItems,
    further: Vec<Bytes>,
}

impl Founding {
    pub(super) fn new(machine: &dyn Machine, formats: FormatItems) -> Self {
        Self { first: machine.founding_item(), formats, further: machine.first_items() }
    }

    /// Proposes the items while this node leads a cluster without an ID. Ends when the ID is known.
    pub(super) async fn run(
        self,
        consensus: Arc<Consensus>,
        store: Arc<dyn Store>,
        stop: StopSignal,
        submit: Proposals,
    ) {
        let started = Instant::now();
        let mut due_at = started;
        loop {
            // Read before the identity: a leader that has applied an entry of its own term has
            // applied all earlier ones, so a cluster that exists is never founded again.
            let term = consensus.applied.last().map(|id| id.term);
            if let Some((cluster, generation)) = consensus.applied.facts().identity {
                return adopt(&consensus, &*store, &stop, cluster, generation).await;
            }
            let is_current = term == store.vote().map(|vote| vote.term);
            let is_due =
                consensus.leader() == Leader::ThisNode && is_current && Instant::now() >= due_at;
            if is_due
                && let Some(common) = CommonFormat::of(&consensus)
                && (knows_all_members(&consensus, common) || started.elapsed() >= FOUNDERS_WAIT)
                // If the queue is full, the items are proposed again in the next round.
                && self.items(common.format).all(|item| submit.submit(item, 1).is_ok())
            {
                due_at = Instant::now() + REPEAT_AFTER;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn items(&self, format: Format) -> impl Iterator<Item = Bytes> {
        let first = std::iter::once(self.first.clone());
        first.chain(self.formats.get(format)).chain(self.further.iter().cloned())
    }
}

/// Whether all members are connected, and the log has recorded their data directories.
fn knows_all_members(consensus: &Consensus, common: CommonFormat) -> bool {
    let Some(membership) = consensus.membership() else { return false };
    common.all_connected && membership.nodes().all(|(_, node)| node.incarnation.is_some())
}

/// Saves the cluster's ID, and rechecks the connected servers against it. A node that belongs to
/// another cluster stops.
async fn adopt(
    consensus: &Consensus,
    store: &dyn Store,
    stop: &StopSignal,
    cluster: ClusterId,
    generation: u64,
) {
    let stored = store.identity();
    let expected = stored.cluster.or(consensus.config.cluster).unwrap_or(cluster);
    if expected != cluster {
        let text = format!(
            "the other servers belong to cluster {cluster}, but this server to {expected}: \
             compare `cluster_id` in nodes.conf, and the data directories"
        );
        stop.stop(StopReason::NotOurs(text));
        return;
    }
    if let Some(mesh) = consensus.mesh() {
        mesh.recheck();
    }
    // The applied state may still be in an earlier generation than the one that a recovery began.
    let generation = generation.max(stored.generation);
    let identity = Identity { cluster: Some(cluster), generation, ..stored };
    if stored != identity
        && let Err(error) = store.save_identity(identity).await
    {
        drop(stop.stop_for_store(error));
    }
}
