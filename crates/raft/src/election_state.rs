//! This node's recent part in elections, beyond what openraft tells.

use super::election::give_way_time;
use parking_lot::Mutex;
use rustchat_chat::ids::{NodeId, RaftId};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// A replaced leader with a bad network may need this long to hear of it.
const NOTICE_TIME: Duration = Duration::from_secs(10);

/// A term whose leader committed too slowly; see `slow_leader`.
#[derive(Clone, Copy, Debug)]
pub(super) struct EndedTerm {
    pub term: u64,
    pub since: Instant,
    /// The leader is accepted again from then on, in case no other could be elected.
    pub until: Instant,
    /// This node made the decision, and tells the others.
    pub is_announced: bool,
    /// This node was that leader.
    pub was_own: bool,
}

impl EndedTerm {
    pub(super) fn is_in_force(self) -> bool {
        Instant::now() < self.until
    }

    /// Whether this node's pings announce the end. `applied_term` is that of its last applied entry.
    pub(super) fn is_reported(self, applied_term: u64) -> bool {
        let has_successor = applied_term > self.term;
        self.is_announced
            && (self.is_in_force() || (has_successor && self.since.elapsed() < NOTICE_TIME))
    }
}

#[derive(Debug, Default)]
pub(super) struct ElectionState {
    leader_heard: Mutex<Option<Instant>>,
    last_leader: Mutex<Option<NodeId>>,
    /// The last candidate that got this node's vote, and when.
    voted_for: Mutex<Option<(RaftId, Instant)>>,
    /// When this node last granted a pre-vote to a rival that goes first.
    rival_heard: Mutex<Option<Instant>>,
    /// Requests for a pre-vote that wait for their answer.
    pre_votes: AtomicUsize,
    draining: AtomicBool,
    ended_term: Mutex<Option<EndedTerm>>,
    /// The last term that this node led, until it learns that it was replaced.
    led_term: Mutex<Option<u64>>,
    replaced_at: Mutex<Option<Instant>>,
    /// This node leads without a majority, and lets its followers' leases end.
    pub withholds_heartbeats: AtomicBool,
    /// 0: none.
    transferred_term: AtomicU64,
    /// The term in which openraft was told to drop the leader's lease; 0: none.
    unleased_term: AtomicU64,
    /// Signals that a candidate was refused because its log is behind this node's.
    pub candidate_behind: Notify,
    /// Signals that a slow leader's term was ended.
    pub term_ended: Notify,
    /// Signals each request of the leader.
    pub leader_spoke: Notify,
    /// Signals changes of the status that neither openraft nor the mesh reports.
    pub status_changed: Notify,
}

impl ElectionState {
    pub(super) fn new(draining: bool) -> Self {
        Self { draining: AtomicBool::new(draining), ..Self::default() }
    }

    /// Records that a request of the leader arrived at this time.
    pub(super) fn record_leader_heard(&self, at: Instant) {
        let mut heard = self.leader_heard.lock();
        *heard = (*heard).max(Some(at));
        self.leader_spoke.notify_one();
    }

    /// When the leader was last heard.
    pub(super) fn leader_heard(&self) -> Option<Instant> {
        *self.leader_heard.lock()
    }

    /// Time since the leader was last heard.
    pub(super) fn leader_silence(&self) -> Option<Duration> {
        self.leader_heard().map(|at| at.elapsed())
    }

    /// Records that the server with this node ID leads.
    pub(super) fn record_leader(&self, node_id: NodeId) {
        *self.last_leader.lock() = Some(node_id);
    }

    pub(super) fn last_leader(&self) -> Option<NodeId> {
        *self.last_leader.lock()
    }

    /// Records that this node gave its vote to this candidate.
    pub(super) fn record_vote(&self, raft_id: RaftId) {
        *self.voted_for.lock() = Some((raft_id, Instant::now()));
    }

    /// Whether another candidate has just got this node's vote, and may be about to lead.
    pub(super) fn expects_another(&self, raft_id: RaftId, election_time: Duration) -> bool {
        let voted = *self.voted_for.lock();
        voted.is_some_and(|(id, at)| id != raft_id && at.elapsed() < election_time)
    }

    pub(super) fn has_voted_within(&self, time: Duration) -> bool {
        self.voted_for.lock().is_some_and(|(_, at)| at.elapsed() < time)
    }

    pub(super) fn record_ended_term(&self, ended: EndedTerm) {
        *self.ended_term.lock() = Some(ended);
        self.term_ended.notify_one();
        self.status_changed.notify_one();
    }

    /// The last term that was ended for slow commits.
    pub(super) fn ended_term(&self) -> Option<EndedTerm> {
        *self.ended_term.lock()
    }

    /// Whether the leader of this term is ignored now.
    pub(super) fn has_ended(&self, term: u64) -> bool {
        self.ended_term().is_some_and(|ended| ended.term == term && ended.is_in_force())
    }

    pub(super) fn record_leading(&self, term: u64) {
        *self.led_term.lock() = Some(term);
    }

    /// Records that the leader of this term was too slow. A later term may have begun by now.
    pub(super) fn record_replacement(&self, term: u64) {
        if self.led_term.lock().take_if(|led| *led == term).is_some() {
            *self.replaced_at.lock() = Some(Instant::now());
        }
    }

    /// Whether this node has learned that recently that it was too slow as the leader.
    pub(super) fn was_replaced_within(&self, time: Duration) -> bool {
        self.replaced_at.lock().is_some_and(|at| at.elapsed() < time)
    }

    /// Records that a candidate with a longer log or a lower Raft ID got this node's pre-vote.
    pub(super) fn record_rival(&self) {
        *self.rival_heard.lock() = Some(Instant::now());
    }

    /// Whether this node leaves the election to such a rival.
    pub(super) fn gives_way(&self, round_trip: Duration) -> bool {
        self.rival_heard.lock().is_some_and(|at| at.elapsed() < give_way_time(round_trip))
    }

    /// Marks this node as a pre-candidate until the returned guard is dropped.
    pub(super) fn pre_vote(&self) -> impl Drop + '_ {
        struct Round<'a>(&'a AtomicUsize);
        impl Drop for Round<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Ordering::Relaxed);
            }
        }
        self.pre_votes.fetch_add(1, Ordering::Relaxed);
        self.status_changed.notify_one();
        Round(&self.pre_votes)
    }

    pub(super) fn is_pre_candidate(&self) -> bool {
        self.pre_votes.load(Ordering::Relaxed) > 0
    }

    /// Records that the leadership of this term is being transferred.
    pub(super) fn record_transfer(&self, term: u64) {
        self.transferred_term.store(term, Ordering::Relaxed);
    }

    /// The last term whose leadership was transferred.
    pub(super) fn transferred_term(&self) -> Option<u64> {
        Some(self.transferred_term.load(Ordering::Relaxed)).filter(|term| *term > 0)
    }

    /// Records that openraft drops the lease of this term's leader. Returns false if it already has.
    pub(super) fn record_lease_dropped(&self, term: u64) -> bool {
        self.unleased_term.swap(term, Ordering::Relaxed) != term
    }

    /// Whether this node is drained: it accepts no new clients and does not lead.
    pub(super) fn draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    /// Drains this node, or ends the drain. Returns whether that changes anything.
    pub(super) fn set_draining(&self, draining: bool) -> bool {
        let before = self.draining.swap(draining, Ordering::Relaxed);
        self.status_changed.notify_one();
        before != draining
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn only_the_former_leader_counts_a_replacement_and_only_once() {
        let state = ElectionState::default();
        state.record_leading(3);
        state.record_replacement(4);
        assert!(!state.was_replaced_within(SECOND));
        state.record_replacement(3);
        assert!(state.was_replaced_within(SECOND));
        advance(SECOND).await;
        state.record_replacement(3);
        assert!(!state.was_replaced_within(SECOND));
    }

    #[tokio::test(start_paused = true)]
    async fn an_ended_term_is_announced_for_longer_if_a_successor_was_elected() {
        let since = Instant::now();
        let ended =
            EndedTerm { term: 3, since, until: since + SECOND, is_announced: true, was_own: false };
        assert!(ended.is_reported(3));
        advance(SECOND).await;
        assert!(!ended.is_reported(3), "the old leader must be able to continue");
        assert!(ended.is_reported(4));
        advance(NOTICE_TIME).await;
        assert!(!ended.is_reported(4));
    }
}
