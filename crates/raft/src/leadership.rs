//! The history of leadership: when and why a leader was lost, how long there was none, and how
//! often the leader changed. Pure: every status and the time are passed in.

use super::election::HEARTBEAT_MS;
use super::events::EventBuilder;
use super::node_status::NodeStatus;
use super::timing::millis;
use rustchat_chat::ids::NodeId;
use rustchat_wire::code::{Cause, EventKind, Role};
use rustchat_wire::status::{Elections, LastLeader};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// Changes of the leader within this time are also counted separately, except for transfers.
const RECENT: Duration = Duration::from_secs(15 * 60);
/// At most this many recent changes are counted.
const MAX_RECENT_CHANGES: usize = 256;
const NO_LONGER_LEADS: &str = "this server no longer leads";

/// Inputs that [`NodeStatus`] does not have.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderFacts {
    /// The clock, in milliseconds of UNIX time.
    pub now_ms: u64,
    /// How long the leader has been silent.
    pub silence: Option<Duration>,
    /// The process of the last leader has ended.
    pub has_ended: bool,
    /// This node is shutting down.
    pub is_stopping: bool,
    /// Why there is no leader, if there is none.
    pub why: Cause,
    /// Why this node campaigned for its term, if it did.
    pub campaigned: Option<Cause>,
}

/// A leader and its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Tenure {
    node_id: NodeId,
    term: u64,
}

/// Tracks changes of the leader.
#[derive(Debug, Default)]
pub(super) struct LeaderHistory {
    /// The last leader.
    leader: Option<Tenure>,
    since: Option<Instant>,
    total: Duration,
    changes: u64,
    recent: VecDeque<Instant>,
    won: u64,
    lost: Option<LastLeader>,
    /// The last term whose leadership was transferred.
    transferred_term: Option<u64>,
    led: bool,
}

impl LeaderHistory {
    /// Records that the leadership of this term is being transferred, so that its end is reported
    /// as a transfer.
    pub(super) const fn record_transfer(&mut self, term: u64) {
        self.transferred_term = Some(term);
    }

    /// Processes a new status. Returns the events to record and the statistics.
    pub(super) fn on_status(
        &mut self,
        own: NodeId,
        status: &NodeStatus,
        facts: LeaderFacts,
        now: Instant,
    ) -> (Vec<EventBuilder>, Elections) {
        let mut events = Vec::new();
        let leads = status.role == Role::Leader;
        if self.led && !leads {
            let event = EventBuilder::new(status.term, EventKind::SteppedDown);
            let cause = self.why_stepped_down(status, facts);
            events.push(event.cause(Some(cause)).text(NO_LONGER_LEADS));
        }
        // A leader without a majority does not count.
        let current = status.leader.filter(|node_id| *node_id != own || status.leads_with_quorum);
        let tenure = current.map(|node_id| Tenure { node_id, term: status.term });
        match (self.leader, tenure) {
            (before, Some(new)) if before != tenure || self.since.is_some() => {
                self.leader_found(own, before, new, facts, now, &mut events);
            }
            (Some(before), None) if self.since.is_none() => {
                self.leader_lost(own, before, status, facts, now, &mut events);
            }
            (None, None) if self.since.is_none() => self.since = Some(now),
            _ => {}
        }
        self.led = leads;
        while self.recent.front().is_some_and(|at| now.duration_since(*at) > RECENT) {
            self.recent.pop_front();
        }
        (events, self.counts(now))
    }

    fn leader_found(
        &mut self,
        own: NodeId,
        before: Option<Tenure>,
        tenure: Tenure,
        facts: LeaderFacts,
        now: Instant,
        events: &mut Vec<EventBuilder>,
    ) {
        let Tenure { node_id, term } = tenure;
        let without = self.since.take().map(|since| now.duration_since(since));
        self.total += without.unwrap_or_default();
        self.leader = Some(tenure);
        if before == Some(tenure) {
            // The same leader is heard again.
            let text = format!("server {node_id} leads again");
            events.push(
                EventBuilder::new(term, EventKind::NewLeader)
                    .peer(node_id)
                    .took(without)
                    .same_leader()
                    .text(text),
            );
            return;
        }
        if without.is_none()
            && let Some(old) = before
        {
            let cause = if self.transferred_term == Some(old.term) {
                Cause::Transfer
            } else {
                Cause::NewerTerm
            };
            self.lost = Some(LastLeader {
                node_id: old.node_id,
                term: old.term,
                lost_at_ms: facts.now_ms,
                cause: cause.into(),
            });
        }
        if before.is_some() {
            self.changes += 1;
            // A requested transfer is no sign of trouble with disks or network.
            let lost = self
                .lost
                .as_ref()
                .filter(|lost| before == Some(Tenure { node_id: lost.node_id, term: lost.term }));
            if lost.is_none_or(|lost| lost.cause != Cause::Transfer) {
                self.recent.push_back(now);
                if self.recent.len() > MAX_RECENT_CHANGES {
                    self.recent.pop_front();
                }
            }
        }
        let event = if node_id == own {
            self.won += 1;
            let event = EventBuilder::new(term, EventKind::Elected).cause(facts.campaigned);
            event.text("this server leads")
        } else {
            EventBuilder::new(term, EventKind::NewLeader)
                .peer(node_id)
                .text(format!("server {node_id} leads"))
        };
        events.push(event.took(without));
    }

    fn leader_lost(
        &mut self,
        own: NodeId,
        tenure: Tenure,
        status: &NodeStatus,
        facts: LeaderFacts,
        now: Instant,
        events: &mut Vec<EventBuilder>,
    ) {
        let Tenure { node_id, term } = tenure;
        let silence = if node_id == own {
            status.quorum_ack_age_ms.map(Duration::from_millis)
        } else if facts.has_ended {
            // An idle leader is silent between its heartbeats, and its end is noticed at once.
            facts.silence.map(|silence| silence.saturating_sub(Duration::from_millis(HEARTBEAT_MS)))
        } else {
            facts.silence
        };
        let silence = silence.unwrap_or_default();
        self.since = Some(now.checked_sub(silence).unwrap_or(now));
        let cause = match self.transferred_term {
            Some(transferred) if transferred == term => Cause::Transfer,
            _ if node_id == own && facts.why != Cause::SlowLeader => {
                self.why_stepped_down(status, facts)
            }
            _ => facts.why,
        };
        let ago = millis(silence);
        let lost_at_ms = facts.now_ms.saturating_sub(ago);
        self.lost = Some(LastLeader { node_id, term, lost_at_ms, cause: cause.into() });
        let text = if cause == Cause::SlowLeader {
            format!("server {node_id} commits much more slowly than the others can")
        } else if node_id == own && cause == Cause::QuorumAckLost {
            format!("no majority has answered this server for {ago} ms")
        } else if node_id == own {
            NO_LONGER_LEADS.to_owned()
        } else if facts.has_ended {
            format!("the port of server {node_id} is closed: its process has ended")
        } else {
            format!("no message from server {node_id} for {ago} ms")
        };
        let event = EventBuilder::new(status.term, EventKind::LostLeader).peer(node_id);
        events.push(event.cause(Some(cause)).text(text));
    }

    /// Why this node lost leadership.
    fn why_stepped_down(&self, status: &NodeStatus, facts: LeaderFacts) -> Cause {
        match (self.leader, self.transferred_term) {
            (Some(Tenure { term, .. }), Some(transferred)) if transferred == term => {
                Cause::Transfer
            }
            (Some(Tenure { term, .. }), _) if status.term > term => Cause::NewerTerm,
            _ if facts.is_stopping => Cause::LeaderStopped,
            _ => Cause::QuorumAckLost,
        }
    }

    fn counts(&self, now: Instant) -> Elections {
        let leaderless = self.since.map(|since| now.duration_since(since));
        Elections {
            won: self.won,
            changes: self.changes,
            changes_15m: self.recent.len() as u64,
            leaderless_ms: leaderless.map(millis),
            leaderless_total_ms: millis(self.total + leaderless.unwrap_or_default()),
            last_leader: self.lost.clone(),
            ..Elections::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: NodeId = NodeId(2);

    fn follows(leader: Option<NodeId>, term: u64) -> NodeStatus {
        NodeStatus { role: Role::Follower, leader, term, ..NodeStatus::default() }
    }

    fn leads(term: u64) -> NodeStatus {
        NodeStatus { role: Role::Leader, leads_with_quorum: true, ..follows(Some(OWN), term) }
    }

    fn facts(silence_ms: u64) -> LeaderFacts {
        LeaderFacts {
            now_ms: 100_000,
            silence: Some(Duration::from_millis(silence_ms)),
            has_ended: false,
            is_stopping: false,
            why: Cause::ConnectionLost,
            campaigned: Some(Cause::ConnectionLost),
        }
    }

    #[test]
    fn a_change_of_leader_is_recorded_with_the_time_without_one() {
        let mut history = LeaderHistory::default();
        let begin = Instant::now();
        let at = |ms| begin + Duration::from_millis(ms);
        history.on_status(OWN, &follows(Some(NodeId(1)), 4), facts(0), at(0));
        let (events, counts) = history.on_status(OWN, &follows(None, 4), facts(1500), at(2000));
        let lost = counts.last_leader.unwrap();
        assert_eq!(
            (lost.node_id, lost.term, lost.cause),
            (NodeId(1), 4, Cause::ConnectionLost.into())
        );
        assert_eq!(lost.lost_at_ms, 98_500);
        assert_eq!(counts.leaderless_ms, Some(1500));
        assert_eq!(events.len(), 1);
        let (events, counts) = history.on_status(OWN, &leads(5), facts(0), at(2100));
        assert_eq!((counts.won, counts.changes, counts.changes_15m), (1, 1, 1));
        assert_eq!(counts.leaderless_ms, None);
        assert_eq!(counts.leaderless_total_ms, 1600);
        assert!(format!("{events:?}").contains("took: Some(1.6s)"), "{events:?}");
        let (_, counts) = history.on_status(OWN, &leads(5), facts(0), at(16 * 60 * 1000));
        assert_eq!((counts.changes, counts.changes_15m), (1, 0), "it was long ago");
    }

    #[test]
    fn the_pause_between_heartbeats_does_not_count_after_a_crash() {
        for (silence_ms, leaderless_ms) in [(400, 0), (HEARTBEAT_MS + 600, 600)] {
            let mut history = LeaderHistory::default();
            let now = Instant::now();
            history.on_status(OWN, &follows(Some(NodeId(1)), 4), facts(0), now);
            let ended = LeaderFacts { has_ended: true, ..facts(silence_ms) };
            let later = now + Duration::from_secs(2);
            let (_, counts) = history.on_status(OWN, &follows(None, 4), ended, later);
            assert_eq!(counts.leaderless_ms, Some(leaderless_ms));
        }
    }

    #[test]
    fn a_leadership_transfer_does_not_count_as_flapping() {
        let mut history = LeaderHistory::default();
        let now = Instant::now();
        history.on_status(OWN, &leads(5), facts(0), now);
        history.record_transfer(5);
        let (events, counts) = history.on_status(OWN, &follows(Some(NodeId(3)), 6), facts(0), now);
        assert!(format!("{events:?}").contains("Transfer"), "{events:?}");
        assert_eq!(counts.last_leader.and_then(|lost| lost.cause.known()), Some(Cause::Transfer));
        assert_eq!(counts.leaderless_total_ms, 0);
        assert_eq!((counts.changes, counts.changes_15m), (1, 0), "nor does the cluster flap");
        // The same, with a moment without a leader in between.
        history.record_transfer(6);
        history.on_status(OWN, &follows(None, 6), facts(0), now);
        let (_, counts) = history.on_status(OWN, &leads(7), facts(0), now);
        assert_eq!((counts.changes, counts.changes_15m), (2, 0));
        history.on_status(OWN, &follows(None, 7), facts(0), now);
        let (_, counts) = history.on_status(OWN, &follows(Some(NodeId(1)), 8), facts(0), now);
        assert_eq!((counts.changes, counts.changes_15m), (3, 1), "this change was no transfer");
    }

    #[test]
    fn a_leader_without_a_majority_counts_as_no_leader() {
        let mut history = LeaderHistory::default();
        let now = Instant::now();
        history.on_status(OWN, &leads(5), facts(0), now);
        let alone = NodeStatus { leads_with_quorum: false, ..leads(5) };
        let (_, counts) = history.on_status(OWN, &alone, facts(0), now);
        assert_eq!(
            counts.last_leader.and_then(|lost| lost.cause.known()),
            Some(Cause::QuorumAckLost)
        );
        let (events, counts) = history.on_status(OWN, &leads(5), facts(0), now);
        assert_eq!((counts.leaderless_ms, counts.changes), (None, 0), "the same leader again");
        assert!(format!("{events:?}").contains("same_leader: true"), "{events:?}");
    }
}
