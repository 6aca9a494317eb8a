//! Runs this node's part in elections: collects the facts for [`ElectionTimer`], and tells
//! openraft what it decides.

use super::consensus::{Consensus, Leader, Raft};
use super::election::{
    Candidacy, ElectionStep, ElectionTimer, ElectionView, HEARTBEAT_MS, withholds_heartbeats,
};
use super::events::Events;
use super::type_config::plain_vote;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::TransferLeaderRequest;
use openraft::{Instant as _, ServerState};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, sleep};

/// Poll interval for the facts that have no watch channel.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How often a follower pings its leader. Servers of all releases answer.
const LEADER_PING: Duration = Duration::from_millis(100);
/// A drained node campaigns only after this time without a leader.
const DRAINED_ELECTION_WAIT: Duration = Duration::from_secs(6);

/// Campaigns when a majority is connected and nobody leads, for as long as the node runs.
pub(super) async fn run(consensus: Arc<Consensus>, events: Arc<Events>) {
    let Some(mesh) = consensus.mesh() else { return };
    let Some(raft) = consensus.wait_for_raft().await else { return };
    let mut peers = mesh.peers();
    let mut elections = ElectionTimer::default();
    let mut refused_candidate = false;
    let mut elected_at = None;
    loop {
        let view = ElectionView { refused_candidate, ..view(&consensus, raft) };
        refused_candidate = false;
        if view.led {
            // No client may be sent to a dead leader that has been replaced.
            mesh.disconnect_silent();
        } else {
            drop_lease(&consensus, raft).await;
        }
        let unanswered = unanswered_for(raft, &mut elected_at);
        let unanswered =
            unanswered.map(|time| time.saturating_sub(consensus.slack() + consensus.disk_slack()));
        let is_silent = unanswered.is_some_and(|time| withholds_heartbeats(time, view.majority()));
        consensus.elections.withholds_heartbeats.store(is_silent, Ordering::Relaxed);
        for step in elections.on_view(&view, Instant::now(), rand::random()) {
            match step {
                ElectionStep::Allow(allowed) => raft.runtime_config().elect(allowed),
                ElectionStep::Elect => {
                    let term = raft.metrics().borrow_watched().current_term;
                    let text = "there is no leader, and a majority is connected";
                    events.campaign(term + 1, consensus.why_no_leader(), text);
                    if raft.trigger().elect(true).await.is_err() {
                        return;
                    }
                }
            }
        }
        let poll = Instant::now() + POLL_INTERVAL;
        let due = elections.next().map_or(poll, |next| next.min(poll));
        tokio::select! {
            changed = peers.changed() => {
                // Replication to a server that has come back need not wait for its next retry.
                if changed.is_err() || raft.trigger().reset_backoff([]).await.is_err() {
                    return;
                }
                peers.mark_unchanged();
            }
            () = consensus.elections.candidate_behind.notified() => refused_candidate = true,
            () = consensus.elections.term_ended.notified() => {}
            () = tokio::time::sleep_until(due) => {}
        }
    }
}

/// Has openraft send heartbeats whenever this node leads.
pub(super) async fn send_heartbeats(consensus: Arc<Consensus>) {
    let Some(raft) = consensus.wait_for_raft().await else { return };
    let mut every = tokio::time::interval(Duration::from_millis(HEARTBEAT_MS));
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while raft.trigger().heartbeat().await.is_ok() {
        every.tick().await;
    }
}

/// Pings the leader between its heartbeats, so that its lease ends soon after its machine has died.
pub(super) async fn watch_leader(consensus: Arc<Consensus>) {
    let Some(mesh) = consensus.mesh() else { return };
    loop {
        sleep(LEADER_PING).await;
        let Leader::Other(leader) = consensus.leader() else { continue };
        let ping = async {
            while consensus.leader() == Leader::Other(leader) {
                mesh.ping(leader);
                sleep(LEADER_PING).await;
            }
        };
        tokio::select! {
            () = ping => {}
            () = mesh.until_silent(leader) => {}
        }
    }
}

/// Lets this node campaign and vote at once. One node's mistake deposes nobody: a pre-vote needs a
/// majority, and the others still have their leases.
async fn drop_lease(consensus: &Consensus, raft: &Raft) {
    let vote = raft.metrics().borrow_watched().vote;
    let plain = plain_vote(&vote);
    if plain.committed
        && plain.node != consensus.raft_id()
        && consensus.elections.record_lease_dropped(plain.term)
    {
        // openraft drops a lease only for a transfer. This one is from the leader to itself.
        let request = TransferLeaderRequest::new(vote, plain.node, None);
        // An error means that openraft has ended.
        drop(raft.handle_transfer_leader(request).await);
    }
}

/// For how long no majority has answered this node, if it leads. Keeps its term and the time of its
/// election in `elected_at`.
fn unanswered_for(raft: &Raft, elected_at: &mut Option<(u64, Instant)>) -> Option<Duration> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    if metrics.state != ServerState::Leader || metrics.membership_config.voter_ids().count() <= 1 {
        return None;
    }
    elected_at.take_if(|(term, _)| *term != metrics.current_term);
    let (_, since) = elected_at.get_or_insert_with(|| (metrics.current_term, Instant::now()));
    Some(metrics.last_quorum_acked.map_or_else(|| since.elapsed(), |at| at.elapsed()))
}

/// A drained node lets the others lead, unless nobody has led for `DRAINED_ELECTION_WAIT`. So does a
/// leader that is being replaced for slow commits.
fn defers_elections(consensus: &Consensus) -> bool {
    if consensus.elections.ended_term().is_some_and(|ended| ended.was_own && ended.is_in_force()) {
        return true;
    }
    consensus.elections.draining()
        && consensus.elections.leader_silence().is_some_and(|age| age < DRAINED_ELECTION_WAIT)
}

fn view(consensus: &Consensus, raft: &Raft) -> ElectionView {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let other = metrics.current_leader.filter(|id| *id != consensus.raft_id());
    let heard = other.is_some_and(|id| consensus.has_lease(id.node_id()));
    let leads = metrics.state == ServerState::Leader;
    let vote = (!metrics.vote.is_committed()).then(|| metrics.vote.leader_id());
    ElectionView {
        me: consensus.raft_id(),
        configs: metrics.membership_config.get_joint_config().clone(),
        live: consensus.live(),
        led: heard || leads,
        drained: !leads && defers_elections(consensus),
        voted: vote.map(|id| Candidacy { term: id.term, candidate: id.voted_for }),
        refused_candidate: false,
        round_trip: consensus.longest_round_trip(),
    }
}
