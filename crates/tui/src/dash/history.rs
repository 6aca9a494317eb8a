//! This dashboard's observations, by the second: the leader, and the values that are drawn as
//! curves.

use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_report::NodeReport;
use rustchat_report::judge::Judgement;
use rustchat_report::timeline::Timeline;
use rustchat_wire::code::EventKind;
use std::collections::{BTreeMap, VecDeque};

/// Seconds kept: two hours.
const SECONDS: usize = 7200;

/// The leader during a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeaderSpan {
    /// This node ID, in this term.
    By(NodeId, u64),
    /// There was no leader for at least a part of the period.
    Nobody,
}

/// Up to this many seconds per column, the strip shows every moment without a leader.
const FINE: u64 = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HistorySecond {
    /// Unix time in seconds.
    pub at: u64,
    /// `None` if no node answered.
    pub led: Option<LeaderSpan>,
    /// Log entries committed per second.
    pub commits: Option<u64>,
    /// 99th percentile of the commit time, in microseconds.
    pub commit_us: Option<u64>,
    /// 99th percentile of the sync time, in microseconds, by node ID.
    pub fsync_us: BTreeMap<NodeId, u64>,
    /// Messages accepted per second.
    pub messages: Option<u64>,
    /// Clients that are logged in.
    pub sessions: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// Newest last.
    pub seconds: VecDeque<HistorySecond>,
    /// The last second with a commit index, and that index.
    commit: Option<(u64, LogIndex)>,
    /// The last second with a count of accepted messages, and that count.
    accepted: BTreeMap<NodeId, (u64, u64)>,
}

impl History {
    /// Records the current state of the cluster. Returns true if a new second begins.
    pub(crate) fn observe(
        &mut self,
        now_ms: u64,
        rows: &[NodeReport],
        judgement: &Judgement,
    ) -> bool {
        let at = now_ms / 1000;
        let fresh = || rows.iter().filter_map(NodeReport::fresh);
        let leader = judgement.leader.and_then(|index| rows.get(index)?.fresh());
        let led = judgement.known_leader.map(|it| LeaderSpan::By(it.node_id, it.term));
        let led = led.or_else(|| fresh().next().map(|_| LeaderSpan::Nobody));
        if let Some(last) = self.seconds.back_mut().filter(|last| last.at >= at) {
            // A moment without a leader must stay visible.
            if last.led != Some(LeaderSpan::Nobody) && led.is_some() {
                last.led = led;
            }
            return false;
        }
        let sum = |all: Vec<u64>| (!all.is_empty()).then(|| all.into_iter().sum());
        let second = HistorySecond {
            at,
            led,
            commits: self.commits(at, fresh().map(|s| s.commit).max()),
            commit_us: leader.and_then(|s| s.load.commit_p99_us),
            fsync_us: fresh().filter_map(|s| Some((s.node_id, s.load.fsync_p99_us?))).collect(),
            messages: self.messages(at, fresh().map(|s| (s.node_id, s.load.accepted)).collect()),
            sessions: sum(fresh().map(|s| u64::from(s.sessions)).collect()),
        };
        self.seconds.push_back(second);
        if self.seconds.len() > SECONDS {
            self.seconds.pop_front();
        }
        true
    }

    fn commits(&mut self, at: u64, commit: Option<LogIndex>) -> Option<u64> {
        let new = commit?;
        let (then, old) = self.commit.replace((at, new))?;
        Some(new.0.checked_sub(old.0)? / at.checked_sub(then).filter(|s| *s > 0)?)
    }

    /// Sums the nodes that have an earlier count and have not restarted since.
    fn messages(&mut self, at: u64, now: Vec<(NodeId, u64)>) -> Option<u64> {
        let mut sum = None;
        for (node_id, count) in now {
            if let Some((then, old)) = self.accepted.insert(node_id, (at, count))
                && let (Some(more), Some(seconds)) = (count.checked_sub(old), at.checked_sub(then))
            {
                *sum.get_or_insert(0) += more / seconds.max(1);
            }
        }
        sum
    }

    /// The newest `count` values, newest last.
    pub(crate) fn curve(
        &self,
        count: usize,
        of: impl Fn(&HistorySecond) -> Option<u64>,
    ) -> Vec<Option<u64>> {
        let first = self.seconds.len().saturating_sub(count);
        self.seconds.iter().skip(first).map(of).collect()
    }

    /// The leader in each of the last `columns` periods of `step` seconds; the last one contains
    /// `now_ms`. Periods before this dashboard started come from the nodes' events.
    pub(crate) fn strip(
        &self,
        timeline: &Timeline,
        now_ms: u64,
        step: u64,
        columns: usize,
    ) -> Vec<Option<LeaderSpan>> {
        let changes = leader_changes(timeline);
        let last = now_ms / 1000 / step;
        let begin = self.seconds.front().map_or(u64::MAX, |s| s.at);
        // In a short column, any time without a leader is shown; in a long one, only if it covers
        // at least half.
        let counts = |nobody: u64| nobody > 0 && (step <= FINE || nobody * 2 >= step);
        let column = |back: u64| {
            let from = last.checked_sub(back)?.saturating_mul(step);
            if from + step <= begin {
                return leader_between(&changes, from * 1000, (from + step) * 1000, step <= FINE);
            }
            let first = self.seconds.partition_point(|s| s.at < from);
            let seen = self.seconds.iter().skip(first).take_while(|s| s.at < from + step);
            let seen: Vec<LeaderSpan> = seen.filter_map(|second| second.led).collect();
            let nobody = seen.iter().filter(|led| **led == LeaderSpan::Nobody).count() as u64;
            let by = seen.iter().rev().find(|led| **led != LeaderSpan::Nobody);
            let none = (nobody > 0).then_some(LeaderSpan::Nobody);
            if counts(nobody) { none } else { by.copied().or(none) }
        };
        (0..columns as u64).rev().map(column).collect()
    }
}

/// The changes of leader and their times, from the events.
fn leader_changes(timeline: &Timeline) -> Vec<(u64, LeaderSpan)> {
    let mut changes: Vec<(u64, LeaderSpan)> = Vec::new();
    for entry in timeline.entries() {
        let event = entry.event;
        let new = match (event.kind.known(), event.peer) {
            (Some(EventKind::Elected), _) => LeaderSpan::By(event.node_id, event.term),
            (Some(EventKind::NewLeader), Some(peer)) => LeaderSpan::By(peer, event.term),
            (Some(EventKind::LostLeader), Some(peer)) => {
                let leads = |led: &LeaderSpan| matches!(led, LeaderSpan::By(node_id, _) if *node_id == peer);
                if changes.last().is_some_and(|(_, led)| !leads(led)) {
                    continue;
                }
                LeaderSpan::Nobody
            }
            _ => continue,
        };
        if changes.last().is_none_or(|(_, led)| *led != new) {
            changes.push((entry.at_ms, new));
        }
    }
    changes
}

/// The leader between two times. If `fine`, any moment without a leader counts.
fn leader_between(
    changes: &[(u64, LeaderSpan)],
    from_ms: u64,
    to_ms: u64,
    fine: bool,
) -> Option<LeaderSpan> {
    let end = changes.partition_point(|(at, _)| *at < to_ms);
    let begin = changes.partition_point(|(at, _)| *at <= from_ms).saturating_sub(1);
    let within = changes.get(begin..end).unwrap_or_default();
    if fine && within.iter().any(|(_, led)| *led == LeaderSpan::Nobody) {
        return Some(LeaderSpan::Nobody);
    }
    within.last().map(|(_, led)| *led)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// n1 leads for 40 s, nobody for 3 s, n2 for 40 s.
    fn seen() -> History {
        let led = |at: u64| match at {
            0..40 => LeaderSpan::By(NodeId(1), 5),
            40..43 => LeaderSpan::Nobody,
            _ => LeaderSpan::By(NodeId(2), 6),
        };
        let second = |at| HistorySecond { at, led: Some(led(at)), ..HistorySecond::default() };
        History { seconds: (0..83).map(second).collect(), ..History::default() }
    }

    #[test]
    fn a_moment_without_a_leader_is_seen_where_a_column_is_short() {
        let strip = |step, columns| seen().strip(&Timeline::default(), 82_999, step, columns);
        let one = Some(LeaderSpan::By(NodeId(1), 5));
        let two = Some(LeaderSpan::By(NodeId(2), 6));
        assert_eq!(strip(2, 4), [two; 4]);
        assert_eq!(
            strip(2, 42)[19..23],
            [one, Some(LeaderSpan::Nobody), Some(LeaderSpan::Nobody), two]
        );
        assert_eq!(strip(30, 3), [one, two, two], "3 s are little of 30");
        assert_eq!(strip(60, 3), [None, two, two], "what was before is not known");
    }
}
