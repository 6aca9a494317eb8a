//! Builds this node's hello, and decides which servers it refuses: those whose data directory was
//! emptied, copied or rolled back. Also decides when live connections are checked again.

use super::consensus::Leader;
use super::context::NodeContext;
use super::errors::StopReason;
use super::peers::{Accept, HelloStage, MakeHello};
use super::{addresses, bootstrap};
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::{ClusterId, LogIndex, RaftId};
use rustchat_store::Store;
use rustchat_wire as wire;
use rustchat_wire::peer::{HelloRefusal, PeerFeatures, PeerHello, REJOIN_HINT};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A server that was removed from the cluster is told so for this long.
const REMOVED_NOTICE_TIME: Duration = Duration::from_secs(60);

/// Whether nothing was ever stored here.
pub(super) fn pristine(store: &dyn Store) -> bool {
    store.bounds().last.is_none() && store.vote().is_none() && store.checkpoint().applied.is_none()
}

/// Returns the function that makes the hello for a node ID.
pub(super) fn hello(ctx: &Arc<NodeContext>) -> MakeHello {
    let ctx = Arc::clone(ctx);
    let digest = bootstrap::digest(ctx.config());
    Arc::new(move |to_node_id| {
        let config = ctx.config();
        let (cluster, generation) = generation(&ctx);
        let (to_raft_id, acknowledged) = ctx.peer_checks.acknowledged_by(to_node_id).unzip();
        PeerHello {
            min: wire::PEER_VERSION,
            max: wire::PEER_VERSION,
            features: PeerFeatures::all(),
            format: config.format,
            // A node whose data is in doubt sends no cluster ID, since the data may belong to
            // another cluster. The others then check only the rest of the hello.
            cluster: if ctx.consensus.is_doubted() { None } else { cluster },
            generation,
            node_id: config.node_id,
            raft_id: ctx.consensus.raft_id(),
            incarnation: config.incarnation,
            membership_digest: digest.clone(),
            pristine: pristine(ctx.store.as_ref()),
            cluster_name: config.cluster_name.clone(),
            to_node_id,
            acknowledged: acknowledged.unwrap_or_default(),
            to_raft_id,
            rejoin: ctx.consensus.asks_admission(),
            refusal: None,
            address: config.own_address().unwrap_or_default(),
        }
    })
}

/// The cluster's ID and generation; 0 if no generation is known.
fn generation(ctx: &NodeContext) -> (Option<ClusterId>, u64) {
    let stored = ctx.store.identity();
    match ctx.consensus.applied.facts().identity {
        // The saved generation may be ahead of the applied state: after a recovery, and while the
        // log of a recovered cluster is replayed from the beginning.
        Some((cluster, generation)) => (Some(cluster), generation.max(stored.generation)),
        None => (stored.cluster.or(ctx.config().cluster), stored.generation),
    }
}

/// Returns the function that decides whether to refuse a server.
pub(super) fn accept(ctx: &Arc<NodeContext>) -> Accept {
    let ctx = Arc::clone(ctx);
    Arc::new(move |theirs, when| {
        knows_format(&ctx, theirs)?;
        if theirs.rejoin {
            return Ok(());
        }
        check_generation(&ctx, theirs)?;
        is_member(&ctx, theirs)?;
        match when {
            HelloStage::Connecting => lost_entries(&ctx, theirs),
            // The acknowledged entries were there when the connection was made. While a snapshot
            // replaces this node's log, the log may end earlier for a moment.
            HelloStage::Connected => Ok(()),
        }
    })
}

/// Checks that the other server knows the format of the state. Otherwise its state would diverge
/// from that of the cluster.
fn knows_format(ctx: &NodeContext, theirs: &PeerHello) -> Result<(), HelloRefusal> {
    let needed = ctx.peer_checks.needed_format();
    if theirs.format >= needed {
        return Ok(());
    }
    Err(format!(
        "server {} runs a version that is too old: the cluster's data has format {needed}, and it \
         knows formats up to {}. Install version {} there",
        theirs.node_id,
        theirs.format,
        env!("CARGO_PKG_VERSION")
    )
    .into())
}

/// Checks that both servers are of the same generation of the cluster. Servers of an earlier
/// generation were left behind by a recovery. They stop, because two of them could still form a
/// majority.
fn check_generation(ctx: &NodeContext, theirs: &PeerHello) -> Result<(), HelloRefusal> {
    let (cluster, generation) = generation(ctx);
    let node_id = theirs.node_id;
    let both_have_one = generation != 0 && theirs.generation != 0;
    if !both_have_one || cluster != theirs.cluster || generation == theirs.generation {
        return Ok(());
    }
    if generation > theirs.generation {
        return Err(HelloRefusal::stale_data(format!(
            "generation_mismatch: server {node_id} is of generation {} of the cluster, which was \
             recovered without it and is in generation {generation}: {REJOIN_HINT}",
            theirs.generation
        )));
    }
    let text = format!(
        "generation_mismatch: this server is of generation {generation} of the cluster, which was \
             recovered without it: server {node_id} is of generation {}. {REJOIN_HINT}",
        theirs.generation
    );
    ctx.stop.stop(StopReason::Refused(text));
    Err(format!("this server is of generation {generation} of the cluster, and stops").into())
}

/// Checks the other server's data directory against the membership in the log.
fn is_member(ctx: &NodeContext, theirs: &PeerHello) -> Result<(), HelloRefusal> {
    let Some(membership) = ctx.consensus.membership() else { return Ok(()) };
    let node_id = theirs.node_id;
    if let Some(member) = membership.get_node(&theirs.raft_id) {
        // Until the membership records an incarnation, the first one that was seen is expected.
        return match member.incarnation.or_else(|| ctx.peer_checks.seen_incarnation(theirs.raft_id))
        {
            Some(joined) if joined != theirs.incarnation => Err(HelloRefusal::stale_data(format!(
                "the data directory of server {node_id} is not the one that it joined the cluster \
                 with: {REJOIN_HINT}"
            ))),
            _ => Ok(()),
        };
    }
    // An uncommitted membership may still be undone, and no server should stop because of it.
    if !ctx.consensus.membership_is_committed() {
        return Ok(());
    }
    let newer = |(id, _): (&RaftId, _)| id.node_id() == node_id && *id > theirs.raft_id;
    if membership.nodes().any(newer) {
        return Err(HelloRefusal::stale_data(format!(
            "server {node_id} was replaced by a newer data directory than this one: {REJOIN_HINT}"
        )));
    }
    // Only the leader refuses here: followers may not know of a newly added member yet.
    if ctx.consensus.leader() == Leader::ThisNode
        && Instant::now() >= ctx.peer_checks.removed_peer_deadline()
    {
        return Err(HelloRefusal::stale_data(format!(
            "server {node_id} is no longer a member; to add it again, {REJOIN_HINT}"
        )));
    }
    Ok(())
}

/// Rechecks live connections whenever the membership changes, and remembers the data directories of
/// the servers that connect, for as long as the node runs. `Founding::run` rechecks
/// them once the cluster's ID is known.
pub(super) async fn review(ctx: Arc<NodeContext>) {
    let Some(mesh) = ctx.consensus.mesh() else { return };
    let Some(raft) = ctx.consensus.wait_for_raft().await else { return };
    let mut peers = mesh.peers();
    let mut role = ctx.consensus.watch_role();
    let metrics = raft.server_metrics();
    let mut before = None;
    let mut judged = true;
    let mut forget = None;
    let own = ctx.config().node_id;
    let others =
        || ctx.consensus.nodes().into_iter().filter(|node| node.node_id != own).collect::<Vec<_>>();
    let mut nodes = others();
    let mut logged = BTreeSet::new();
    loop {
        // Peers are remembered only once there is a membership. Before that a server has
        // acknowledged nothing, and may come back with another data directory.
        let membership = *metrics.borrow_watched().membership_config.log_id();
        if membership.is_some() {
            ctx.peer_checks.record_peers(peers.borrow_and_update().values());
            addresses::log_differences(&mut logged, ctx.consensus.address_warnings());
        }
        if membership != before {
            before = membership;
            ctx.peer_checks.record_membership();
            judged = false;
            // Removed servers stay in the list for a while, so that they learn of their removal
            // when they connect.
            let now = others();
            nodes.retain(|old| now.iter().all(|node| node.node_id != old.node_id));
            nodes.extend(now);
            mesh.set_nodes(nodes.clone());
            forget = Some(Instant::now() + REMOVED_NOTICE_TIME);
            mesh.recheck();
        }
        let removed_deadline = ctx.peer_checks.removed_peer_deadline();
        tokio::select! {
            changed = peers.changed() => if changed.is_err() { return },
            changed = role.changed() => if changed.is_err() { return },
            () = tokio::time::sleep_until(removed_deadline), if !judged => {
                judged = true;
                mesh.recheck();
            }
            () = tokio::time::sleep_until(forget.unwrap_or_else(Instant::now)),
                if forget.is_some() =>
            {
                forget = None;
                nodes = others();
                mesh.set_nodes(nodes.clone());
            }
        }
    }
}

/// Refuses if the other server remembers that this node acknowledged more entries than it has.
fn lost_entries(ctx: &NodeContext, theirs: &PeerHello) -> Result<(), HelloRefusal> {
    let last = ctx.store.bounds().last.map_or(LogIndex::ZERO, |id| id.index);
    // A server that has missed this one's admission remembers the data directory before it.
    let is_outdated = theirs.to_raft_id.is_some_and(|id| id < ctx.consensus.raft_id());
    if theirs.acknowledged <= last || is_outdated || ctx.consensus.asks_admission() {
        return Ok(());
    }
    if !ctx.store.owns_data() {
        // Another process may own the data by now, and have acknowledged those entries.
        return Err("another process may have taken over this server's data".into());
    }
    let text = format!(
        "this server had acknowledged log entry {} to server {}, but its data directory ends at \
         {last}, so it was rolled back: {REJOIN_HINT}",
        theirs.acknowledged, theirs.node_id
    );
    ctx.stop.stop(StopReason::Refused(text));
    Err("the data directory of this server was rolled back".into())
}
