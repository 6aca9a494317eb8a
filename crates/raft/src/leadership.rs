//! The history of leadership: when and why a leader was lost, how long there was none, and how
//! often the leader changed. Pure: every status and the time are passed in.

use super::events::EventBuilder;
use super::types::{Cause, ElectionCounts, EventKind, LostLeader};
use super::{NodeStatus, Role};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Changes of the leader within this time are also counted separately, except for transfers.
const RECENT: Duration = Duration::from_secs(15 * 60);
/// At most this many recent changes are counted.
const MAX_RECENT_CHANGES: usize = 256;

/// Inputs that [`NodeStatus`] does not have.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderFacts {
    /// The clock, in milliseconds of UNIX time.
    pub now_ms: u64,
    /// How long the leader has been silent.
    pub silence: Option<Duration>,
    /// Why there is no leader, if there is none.
    pub why: Cause,
    /// Why this node campaigned for its term, if it did.
    pub campaigned: Option<Cause>,
}

/// Tracks changes of the leader.
#[derive(Debug, Default)]
pub(super) struct LeaderHistory {
    /// The last leader and its term.
    leader: Option<(u32, u64)>,
    since: Option<Instant>,
    total: Duration,
    changes: u64,
    recent: VecDeque<Instant>,
    won: u64,
    lost: Option<LostLeader>,
    /// The last term whose leadership was transferred.
    transferred_term: Option<u64>,
    led: bool,
}

impl LeaderHistory {
    /// Notes that the leadership of this term is being transferred, so that its end is reported as
    /// a transfer.
    pub(super) const fn note_transfer(&mut self, term: u64) {
        self.transferred_term = Some(term);
    }

    /// Processes a new status. Returns the events to record and the statistics.
    pub(super) fn on_status(
        &mut self,
        own: u32,
        status: &NodeStatus,
        facts: LeaderFacts,
        now: Instant,
    ) -> (Vec<EventBuilder>, ElectionCounts) {
        let mut notes = Vec::new();
        let leads = status.role == Role::Leader;
        if self.led && !leads {
            let term = status.term;
            let text = "this server no longer leads";
            let cause = self.why_stepped_down(status);
            notes.push(
                EventBuilder::new(term, EventKind::SteppedDown).cause(Some(cause)).text(text),
            );
        }
        // A leader without a majority does not count.
        let current = status.leader.filter(|node_id| *node_id != own || status.leads_with_quorum);
        let known = current.map(|node_id| (node_id, status.term));
        match (self.leader, known) {
            (before, Some(new)) if before != known || self.since.is_some() => {
                self.leader_found(own, before, new, facts, now, &mut notes);
            }
            (Some(before), None) if self.since.is_none() => {
                self.leader_lost(own, before, status, facts, now, &mut notes);
            }
            (None, None) if self.since.is_none() => self.since = Some(now),
            _ => {}
        }
        self.led = leads;
        while self.recent.front().is_some_and(|at| now.duration_since(*at) > RECENT) {
            self.recent.pop_front();
        }
        (notes, self.counts(now))
    }

    fn leader_found(
        &mut self,
        own: u32,
        before: Option<(u32, u64)>,
        (node_id, term): (u32, u64),
        facts: LeaderFacts,
        now: Instant,
        notes: &mut Vec<EventBuilder>,
    ) {
        let without = self.since.take().map(|since| now.duration_since(since));
        self.total += without.unwrap_or_default();
        self.leader = Some((node_id, term));
        if before == Some((node_id, term)) {
            // The same leader is heard again.
            let text = format!("server {node_id} leads again");
            notes.push(
                EventBuilder::new(term, EventKind::NewLeader)
                    .peer(node_id)
                    .took(without)
                    .same_leader()
                    .text(text),
            );
            return;
        }
        if let Some((old, old_term)) = before.filter(|_| without.is_none()) {
            let cause = Cause::NewerTerm;
            let cause =
                if self.transferred_term == Some(old_term) { Cause::Transfer } else { cause };
            let lost_at_ms = facts.now_ms;
            self.lost = Some(LostLeader { node_id: old, term: old_term, lost_at_ms, cause });
        }
        if before.is_some() {
            self.changes += 1;
            // A requested transfer is no sign of trouble with disks or network.
            let lost = self.lost.filter(|lost| before == Some((lost.node_id, lost.term)));
            if lost.is_none_or(|lost| lost.cause != Cause::Transfer) {
                self.recent.push_back(now);
                if self.recent.len() > MAX_RECENT_CHANGES {
                    self.recent.pop_front();
                }
            }
        }
        let note = if node_id == own {
            self.won += 1;
            let note = EventBuilder::new(term, EventKind::Elected).cause(facts.campaigned);
            note.text("this server leads")
        } else {
            EventBuilder::new(term, EventKind::NewLeader)
                .peer(node_id)
                .text(format!("server {node_id} leads"))
        };
        notes.push(note.took(without));
    }

    fn leader_lost(
        &mut self,
        own: u32,
        (node_id, term): (u32, u64),
        status: &NodeStatus,
        facts: LeaderFacts,
        now: Instant,
        notes: &mut Vec<EventBuilder>,
    ) {
        let silence = if node_id == own {
            status.quorum_ack_age_ms.map(Duration::from_millis)
        } else {
            facts.silence
        };
        let silence = silence.unwrap_or_default();
        self.since = Some(now.checked_sub(silence).unwrap_or(now));
        let cause = match self.transferred_term {
            Some(handed) if handed == term => Cause::Transfer,
            _ if node_id == own => self.why_stepped_down(status),
            _ => facts.why,
        };
        let ago = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
        let lost_at_ms = facts.now_ms.saturating_sub(ago);
        self.lost = Some(LostLeader { node_id, term, lost_at_ms, cause });
        let text = if node_id == own {
            format!("no majority has answered this server for {ago} ms")
        } else {
            format!("no message from server {node_id} for {ago} ms")
        };
        let note = EventBuilder::new(status.term, EventKind::LostLeader).peer(node_id);
        notes.push(note.cause(Some(cause)).text(text));
    }

    /// Why this node lost leadership.
    fn why_stepped_down(&self, status: &NodeStatus) -> Cause {
        match (self.leader, self.transferred_term) {
            (Some((_, term)), Some(handed)) if handed == term => Cause::Transfer,
            (Some((_, term)), _) if status.term > term => Cause::NewerTerm,
            _ => Cause::QuorumAckLost,
        }
    }

    fn counts(&self, now: Instant) -> ElectionCounts {
        let leaderless = self.since.map(|since| now.duration_since(since));
        ElectionCounts {
            won: self.won,
            changes: self.changes,
            changes_15m: self.recent.len() as u64,
            leaderless,
            leaderless_total: self.total + leaderless.unwrap_or_default(),
            last_leader: self.lost,
            ..ElectionCounts::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: u32 = 2;

    fn follows(leader: Option<u32>, term: u64) -> NodeStatus {
        NodeStatus { role: Role::Follower, leader, term, ..NodeStatus::default() }
    }

    fn leads(term: u64) -> NodeStatus {
        let leads_with_quorum = true;
        NodeStatus { role: Role::Leader, leads_with_quorum, ..follows(Some(OWN), term) }
    }

    fn facts(silence_ms: u64) -> LeaderFacts {
        LeaderFacts {
            now_ms: 100_000,
            silence: Some(Duration::from_millis(silence_ms)),
            why: Cause::ConnectionLost,
            campaigned: Some(Cause::ConnectionLost),
        }
    }

    #[test]
    fn a_change_of_leader_is_recorded_with_the_time_without_one() {
        let mut history = LeaderHistory::default();
        let begin = Instant::now();
        let at = |ms| begin + Duration::from_millis(ms);
        history.on_status(OWN, &follows(Some(1), 4), facts(0), at(0));
        let (notes, counts) = history.on_status(OWN, &follows(None, 4), facts(1500), at(2000));
        let lost = counts.last_leader.unwrap();
        assert_eq!((lost.node_id, lost.term, lost.cause), (1, 4, Cause::ConnectionLost));
        assert_eq!(lost.lost_at_ms, 98_500);
        assert_eq!(counts.leaderless, Some(Duration::from_millis(1500)));
        assert_eq!(notes.len(), 1);
        let (notes, counts) = history.on_status(OWN, &leads(5), facts(0), at(2100));
        assert_eq!((counts.won, counts.changes, counts.changes_15m), (1, 1, 1));
        assert_eq!(counts.leaderless, None);
        assert_eq!(counts.leaderless_total, Duration::from_millis(1600));
        assert!(format!("{notes:?}").contains("took: Some(1.6s)"), "{notes:?}");
        let (_, counts) = history.on_status(OWN, &leads(5), facts(0), at(16 * 60 * 1000));
        assert_eq!((counts.changes, counts.changes_15m), (1, 0), "it was long ago");
    }

    #[test]
    fn a_leadership_transfer_does_not_count_as_flapping() {
        let mut history = LeaderHistory::default();
        let now = Instant::now();
        history.on_status(OWN, &leads(5), facts(0), now);
        history.note_transfer(5);
        let (notes, counts) = history.on_status(OWN, &follows(Some(3), 6), facts(0), now);
        assert!(format!("{notes:?}").contains("Transfer"), "{notes:?}");
        assert_eq!(counts.last_leader.map(|lost| lost.cause), Some(Cause::Transfer));
        assert_eq!(counts.leaderless_total, Duration::ZERO);
        assert_eq!((counts.changes, counts.changes_15m), (1, 0), "nor does the cluster flap");
        // The same, with a moment without a leader in between.
        history.note_transfer(6);
        history.on_status(OWN, &follows(None, 6), facts(0), now);
        let (_, counts) = history.on_status(OWN, &leads(7), facts(0), now);
        assert_eq!((counts.changes, counts.changes_15m), (2, 0));
        history.on_status(OWN, &follows(None, 7), facts(0), now);
        let (_, counts) = history.on_status(OWN, &follows(Some(1), 8), facts(0), now);
        assert_eq!((counts.changes, counts.changes_15m), (3, 1), "this change was no transfer");
    }

    #[test]
    fn a_leader_without_a_majority_counts_as_no_leader() {
        let mut history = LeaderHistory::default();
        let now = Instant::now();
        history.on_status(OWN, &leads(5), facts(0), now);
        let alone = NodeStatus { leads_with_quorum: false, ..leads(5) };
        let (_, counts) = history.on_status(OWN, &alone, facts(0), now);
        assert_eq!(counts.last_leader.map(|lost| lost.cause), Some(Cause::QuorumAckLost));
        let (notes, counts) = history.on_status(OWN, &leads(5), facts(0), now);
        assert_eq!((counts.leaderless, counts.changes), (None, 0), "the same leader again");
        assert!(format!("{notes:?}").contains("same_leader: true"), "{notes:?}");
    }
}
