//! Measures how far this server is behind, from the entries that the others report as applied. That
//! is usually the leader, but any applied entry is committed: so a server also notices its lag
//! while it is cut off from the leader, or leads itself. Sans-IO.

use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_wire::peer::{PeerPosition, Standing};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// A server is behind once it has lacked an entry for this long. An election takes less, and its
/// clients still have time to move before they have waited for 5 s.
const BEHIND_AFTER: Duration = Duration::from_secs(2);
/// A server is catching up once it lacks this many bytes, for longer than they are in flight.
const MANY_BYTES: u64 = 4 << 20;
const IN_FLIGHT: Duration = Duration::from_secs(1);
/// Older reports are ignored: ten pings.
pub(super) const REPORT_AGE: Duration = Duration::from_secs(3);
/// Missing entries whose time is remembered. Beyond that, every other one is forgotten.
const SAMPLES: usize = 1024;

/// How far a server is behind the others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lag {
    /// How long it has known of the oldest committed entry that it has not applied.
    pub time: Duration,
    /// It lacks at least this many bytes of the log.
    pub bytes: u64,
    pub standing: Standing,
}

#[derive(Debug, Default)]
pub(super) struct LagMeter {
    reports: BTreeMap<NodeId, Report>,
    /// Entries that others have applied and this server has not, oldest first.
    missing: VecDeque<Sample>,
    /// The last entry that was committed while this server heard nothing. Its age is unknown.
    missed_upto: LogIndex,
    is_behind: bool,
}

#[derive(Clone, Copy, Debug)]
struct Report {
    position: PeerPosition,
    at: Instant,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    index: LogIndex,
    known_since: Instant,
}

impl LagMeter {
    pub(super) fn on_report(&mut self, from: NodeId, position: PeerPosition, now: Instant) {
        if self.position_of(from, now).is_none() {
            self.missed_upto = self.missed_upto.max(position.applied);
        }
        self.reports.insert(from, Report { position, at: now });
        if self.missing.back().is_none_or(|last| last.index < position.applied) {
            if self.missing.len() >= SAMPLES {
                self.missing = self.missing.iter().copied().step_by(2).collect();
            }
            self.missing.push_back(Sample { index: position.applied, known_since: now });
        }
    }

    /// The recent report of another server.
    pub(super) fn position_of(&self, node_id: NodeId, now: Instant) -> Option<PeerPosition> {
        let report = self.reports.get(&node_id)?;
        (now - report.at <= REPORT_AGE).then_some(report.position)
    }

    /// The lag of this server, which has `applied` this entry. Only servers that are heard count,
    /// so one of any connected group has none.
    pub(super) fn lag(&mut self, applied: LogIndex, disk_slack: Duration, now: Instant) -> Lag {
        while self.missing.front().is_some_and(|sample| sample.index <= applied) {
            self.missing.pop_front();
        }
        let heard = self.reports.keys().filter_map(|node_id| self.position_of(*node_id, now));
        let bytes = heard.filter(|other| other.applied > applied).map(|other| other.bytes_ahead);
        let (Some(bytes), Some(oldest)) = (bytes.max(), self.missing.front()) else {
            self.is_behind = false;
            return Lag::default();
        };
        let time = now - oldest.known_since;
        // The time falls a little with each applied entry. That must not call the clients back.
        self.is_behind = time >= disk_slack + if self.is_behind { IN_FLIGHT } else { BEHIND_AFTER };
        let standing = if self.is_behind {
            Standing::Behind
        } else if applied < self.missed_upto || (bytes >= MANY_BYTES && time >= IN_FLIGHT) {
            Standing::CatchingUp
        } else {
            Standing::Current
        };
        Lag { time, bytes, standing }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::limits::PEER_PING;

    struct Follower {
        meter: LagMeter,
        now: Instant,
    }

    impl Follower {
        fn new() -> Self {
            Self { meter: LagMeter::default(), now: Instant::now() }
        }

        fn ping(&mut self, leader: u64, bytes_ahead: u64, own: u64) -> Lag {
            self.now += PEER_PING;
            let position =
                PeerPosition { applied: LogIndex(leader), bytes_ahead, ..PeerPosition::default() };
            self.meter.on_report(NodeId(1), position, self.now);
            self.meter.lag(LogIndex(own), Duration::ZERO, self.now)
        }
    }

    #[test]
    fn any_number_of_entries_in_flight_is_no_lag() {
        let mut follower = Follower::new();
        for ping in 0..100_u64 {
            let lag = follower.ping(ping * 5000, 2 * MANY_BYTES, ping.saturating_sub(2) * 5000);
            assert_eq!(lag.standing, Standing::Current, "{ping}");
        }
    }

    #[test]
    fn one_late_entry_is_lag_and_many_bytes_are_so_sooner() {
        for (bytes, meanwhile) in [(0, Standing::Current), (MANY_BYTES, Standing::CatchingUp)] {
            let mut follower = Follower::new();
            follower.ping(7, 0, 7);
            let lags: Vec<Lag> = (0..=7).map(|_| follower.ping(8, bytes, 7)).collect();
            assert_eq!(lags[6].standing, meanwhile);
            assert_eq!(lags[7], Lag { time: 7 * PEER_PING, bytes, standing: Standing::Behind });
            assert_eq!(follower.ping(8, bytes, 8), Lag::default());
        }
    }

    #[test]
    fn a_server_stays_behind_until_it_has_nearly_caught_up() {
        let mut follower = Follower::new();
        for index in 0..=11 {
            follower.ping(index, 0, 0);
        }
        assert_eq!(follower.ping(12, 0, 5).standing, Standing::Behind);
        assert_eq!(follower.ping(13, 0, 11).standing, Standing::Current);
    }

    #[test]
    fn what_was_missed_before_a_start_or_in_a_silence_counts_at_once() {
        let mut follower = Follower::new();
        assert_eq!(follower.ping(9, 0, 7).standing, Standing::CatchingUp);
        assert_eq!(follower.ping(10, 0, 9).standing, Standing::Current);
        follower.now += 2 * REPORT_AGE;
        assert_eq!(
            follower.meter.lag(LogIndex(9), Duration::ZERO, follower.now),
            Lag::default(),
            "it is alone"
        );
        assert_eq!(follower.ping(12, 0, 10).standing, Standing::CatchingUp);
    }

    #[test]
    fn a_stuck_server_measures_its_lag_in_bounded_memory() {
        let mut follower = Follower::new();
        let lags: Vec<Lag> = (1..=10_001).map(|index| follower.ping(index, 0, 0)).collect();
        assert_eq!(lags[10_000].time, 10_000 * PEER_PING);
        assert!(follower.meter.missing.len() <= SAMPLES);
    }
}
