//! The check of a node that was started with `--rejoin` although it has data: it takes no part
//! until another server has confirmed that the data belongs to the cluster.

use super::consensus::Consensus;
use super::errors::StopReason;
use super::recovery;
use super::stop::StopSignal;
use super::type_config::index_after;
use rustchat_chat::ids::{ClusterId, NodeId, RaftId};
use rustchat_store::{Store, StoreError};
use rustchat_wire::peer::{PeerHello, REJOIN_HINT};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// After this time the connected servers decide: the others may never come back.
const REACHABLE_QUORUM_WAIT: Duration = Duration::from_secs(3);

/// The owner of this node's data, as the connected servers imply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DataOwner {
    /// The other servers belong to this cluster, the data to another one.
    Foreign(ClusterId),
    /// The data belongs to the other servers' cluster.
    Ours,
    /// The data is accepted only by servers whose own data is in doubt. A server that is not
    /// connected yet may still refuse it.
    Perhaps,
    /// No connected server has data.
    Unknown,
}

/// Waits until another server accepts the data. If one refuses it, the node stops.
///
/// # Errors
/// The store failed.
pub(super) async fn wait(
    consensus: &Consensus,
    store: &dyn Store,
    stop: &StopSignal,
) -> Result<(), StoreError> {
    let Some(mesh) = consensus.mesh() else { return Ok(()) };
    let own = store.identity().cluster;
    let others = consensus.config.nodes.len() - 1;
    if others == 0 {
        return Ok(());
    }
    let alone = is_majority(store, consensus.raft_id()).await?;
    let late = tokio::time::sleep(REACHABLE_QUORUM_WAIT);
    let mut late = std::pin::pin!(late);
    let mut peers = mesh.peers();
    loop {
        let verdict = data_owner(own, others, &peers.borrow_and_update());
        match verdict {
            DataOwner::Foreign(theirs) => {
                let text = format!(
                    "the other servers belong to cluster {theirs}, but the data here does not: \
                     {REJOIN_HINT}"
                );
                stop.stop(StopReason::Refused(text));
                return std::future::pending().await;
            }
            DataOwner::Ours => break,
            DataOwner::Perhaps if late.is_elapsed() => break,
            DataOwner::Unknown if late.is_elapsed() && alone => break,
            DataOwner::Perhaps | DataOwner::Unknown => {}
        }
        tokio::select! {
            changed = peers.changed() => if changed.is_err() { return Ok(()) },
            () = &mut late, if !late.is_elapsed() => {}
        }
    }
    if let (Some(own), Some(named)) = (own, consensus.config.cluster)
        && own != named
    {
        let text = format!(
            "the data here and on the other servers belongs to cluster {own}: correct \
             `cluster_id` in nodes.conf, which says {named}"
        );
        stop.stop(StopReason::NotOurs(text));
        return std::future::pending().await;
    }
    tracing::info!("--rejoin: the data here belongs to the cluster and is kept");
    Ok(())
}

fn data_owner(
    own: Option<ClusterId>,
    others: usize,
    peers: &BTreeMap<NodeId, PeerHello>,
) -> DataOwner {
    // A server without data knows nothing about the cluster.
    let with_data = || peers.values().filter(|hello| !hello.pristine && !hello.rejoin);
    let foreign = with_data().filter_map(|hello| hello.cluster).find(|theirs| Some(*theirs) != own);
    match foreign {
        Some(theirs) if own.is_some() => DataOwner::Foreign(theirs),
        _ if with_data().next().is_none() => DataOwner::Unknown,
        _ if peers.len() >= others || with_data().any(|hello| hello.cluster.is_some()) => {
            DataOwner::Ours
        }
        _ => DataOwner::Perhaps,
    }
}

/// Whether this node is the only voter, and so can elect itself.
async fn is_majority(store: &dyn Store, raft_id: RaftId) -> Result<bool, StoreError> {
    let bounds = store.bounds();
    let entries = store.read(index_after(bounds.purged), index_after(bounds.last)).await?;
    let voters = recovery::membership(entries.iter(), &store.checkpoint())?.configs;
    let voters: BTreeSet<RaftId> = voters.into_iter().flatten().collect();
    Ok(voters == BTreeSet::from([raft_id]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_with_doubted_data_do_not_outvote_one_with_trusted_data() {
        let old = ClusterId([1; 16]);
        let new = ClusterId([2; 16]);
        let hello = |cluster, pristine| PeerHello { cluster, pristine, ..PeerHello::default() };
        let judged = |all: &[PeerHello]| {
            data_owner(Some(old), 2, &(1..).map(NodeId).zip(all.iter().cloned()).collect())
        };
        let doubts = hello(None, false);
        let empty = hello(None, true);
        assert_eq!(judged(&[]), DataOwner::Unknown);
        assert_eq!(judged(std::slice::from_ref(&empty)), DataOwner::Unknown);
        assert_eq!(judged(std::slice::from_ref(&doubts)), DataOwner::Perhaps);
        assert_eq!(judged(&[doubts.clone(), doubts.clone()]), DataOwner::Ours, "all are there");
        assert_eq!(judged(&[hello(Some(old), false)]), DataOwner::Ours);
        assert_eq!(judged(&[doubts, hello(Some(new), false)]), DataOwner::Foreign(new));
    }
}
