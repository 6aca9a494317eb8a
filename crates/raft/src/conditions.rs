//! The servers' clocks, free disk space and lag, which they report with every ping. They decide
//! what time entries get, what may be written and who serves clients.

use super::clock::{Clock, ClockReading, TimePoint, TrustedTime};
use super::consensus::Consensus;
use super::intake::{Intake, Shortage};
use super::lag::{Lag, LagMeter, REPORT_AGE};
use super::log_size::LogSize;
use super::speed::SLOW_WRITE;
use parking_lot::Mutex;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_os::clock::{now_ms, steady};
use rustchat_store::Lifecycle;
use rustchat_store::disk::{Disk, DiskSpace};
use rustchat_wire::peer::{PeerPosition, PeerReport, Standing};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// A server's clock is not read from an answer that takes longer than this.
const MAX_ROUND_TRIP: Duration = Duration::from_secs(1);
const MAX_AGE_MS: i64 = REPORT_AGE.as_millis() as i64;
/// The disk of a silent voter limits files for this long, which covers a restart.
const FILE_SPACE_AGE_MS: i64 = 30_000;

/// The last report of another server.
#[derive(Clone, Copy, Debug, Default)]
struct LastReport {
    /// When the report arrived, by [`steady`], in milliseconds.
    at: i64,
    disk_space: DiskSpace,
    file_space: Option<u64>,
    /// The server's clock.
    clock: Option<TimePoint>,
}

/// Keeps the reports of the other servers.
pub(super) struct Conditions {
    consensus: Arc<Consensus>,
    store: Arc<dyn Lifecycle>,
    reports: Mutex<BTreeMap<NodeId, LastReport>>,
    clock: Mutex<Clock>,
    lag: Mutex<LagMeter>,
    intake: Intake,
    started: Instant,
    /// The [`DiskSpace`] that a majority of the disks has, as a number.
    disk_space: AtomicU32,
    /// Copies, since a report is made while its connection is locked.
    has_leader: AtomicBool,
    reaches_majority: AtomicBool,
}

fn steady_ms() -> i64 {
    i64::try_from(steady().as_millis()).unwrap_or(i64::MAX)
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

impl Conditions {
    pub(super) fn new(consensus: Arc<Consensus>, store: Arc<dyn Lifecycle>) -> Self {
        Self {
            consensus,
            store,
            reports: Mutex::default(),
            clock: Mutex::default(),
            lag: Mutex::default(),
            intake: Intake::default(),
            started: Instant::now(),
            disk_space: AtomicU32::default(),
            has_leader: AtomicBool::default(),
            reaches_majority: AtomicBool::default(),
        }
    }

    /// The space on this server's own disk.
    pub(super) fn own_disk_space(&self) -> DiskSpace {
        if self.lacks_space() {
            return DiskSpace::Spent;
        }
        self.store.disk().map_or(DiskSpace::Enough, |(_, space)| space)
    }

    fn own_file_space(&self) -> Option<u64> {
        if self.lacks_space() { Some(0) } else { self.store.file_space() }
    }

    /// See [`Intake::admit`].
    pub(super) fn admit(&self, disk: Disk, bytes: u64, floor: u64) -> bool {
        self.intake.admit(
            disk,
            bytes,
            floor,
            || self.is_needed(),
            |missing| self.store.draw_spare(missing),
        )
    }

    /// Whether this server has no space for what it has missed.
    pub(super) fn lacks_space(&self) -> bool {
        self.intake.shortage().is_some()
    }

    /// Whether another server is behind for that reason.
    pub(super) fn waits_for_space(&self, node_id: NodeId) -> bool {
        self.disk_space_of(node_id) == DiskSpace::Spent
            && self.position_of(node_id).is_some_and(|other| other.standing == Standing::Behind)
    }

    /// Whether nothing can be committed because of this server's disk. It then supports no leader,
    /// since only without one do devices read without a login in the log.
    pub(super) fn blocks_log(&self) -> bool {
        self.intake.shortage() == Some(Shortage::NoSpace) && self.is_needed()
    }

    /// Whether too few other voters are up and have space. Not before they had time to report.
    fn is_needed(&self) -> bool {
        let voters = voters(&self.consensus);
        let reports = voters.iter().filter_map(|node_id| self.report_within(*node_id, MAX_AGE_MS));
        let able = reports.filter(|report| report.disk_space != DiskSpace::Spent).count();
        able <= voters.len() / 2
            && voters.contains(&self.consensus.config.node_id)
            && self.started.elapsed() > REPORT_AGE
    }

    /// This server's report to another one.
    pub(super) fn report(&self, to: NodeId, log_size: &LogSize) -> PeerReport {
        let standing = self.lag().standing;
        let speed = &self.consensus.speed;
        let figures = speed.figures();
        let ended = self.consensus.elections.ended_term();
        let applied_term = self.consensus.applied.last().map_or(0, |id| id.term);
        let position = PeerPosition {
            applied: self.consensus.applied.index(),
            bytes_ahead: self
                .position_of(to)
                .map_or(0, |other| log_size.bytes_after(other.applied)),
            standing,
            serves: standing == Standing::Current
                && self.has_leader.load(Ordering::Relaxed)
                && !figures.is_slow
                && !self.consensus.elections.draining(),
            preferred: self.consensus.config.preferred_leader
                && !speed.is_unproven.load(Ordering::Relaxed)
                && self.reaches_majority.load(Ordering::Relaxed),
            write_time: speed.writes.current(),
            entry_wait: figures.entry_wait,
            waiting_bytes: figures.waiting_bytes,
            leader_delay: figures.leader_delay,
            leader_peak: figures.leader_peak,
            ends_term: ended.filter(|it| it.is_reported(applied_term)).map(|it| it.term),
            dropped_batches: speed.dropped_batches.load(Ordering::Relaxed),
        };
        PeerReport {
            now_ms: now_ms().max(1),
            disk_space: self.own_disk_space() as u32,
            file_space: self.own_file_space(),
            position: Some(position),
        }
    }

    pub(super) fn set_has_leader(&self, has_leader: bool) {
        self.has_leader.store(has_leader, Ordering::Relaxed);
    }

    pub(super) fn set_reaches_majority(&self, reaches_majority: bool) {
        self.reaches_majority.store(reaches_majority, Ordering::Relaxed);
    }

    /// Whether another server is a preferred leader, and fit to lead.
    pub(super) fn should_lead(&self, node_id: NodeId) -> bool {
        self.position_of(node_id).is_some_and(|other| other.preferred && other.serves)
            && self.disk_space_of(node_id) == DiskSpace::Enough
    }

    pub(super) fn lag(&self) -> Lag {
        self.lag.lock().lag(
            self.consensus.applied.index(),
            self.consensus.disk_slack(),
            Instant::now(),
        )
    }

    /// The recent report of another server.
    pub(super) fn position_of(&self, node_id: NodeId) -> Option<PeerPosition> {
        self.lag.lock().position_of(node_id, Instant::now())
    }

    /// Whether another server says that it is not up to date.
    pub(super) fn lags(&self, node_id: NodeId) -> bool {
        self.position_of(node_id).is_some_and(|other| other.standing != Standing::Current)
    }

    /// Whether another server writes much more slowly than a majority.
    pub(super) fn has_slow_disk(&self, node_id: NodeId) -> bool {
        let limit = SLOW_WRITE + self.consensus.disk_slack();
        self.position_of(node_id).is_some_and(|other| other.write_time >= limit)
    }

    /// Stores the report of another server. `round_trip` is set if it answers a ping.
    pub(super) fn on_report(
        &self,
        node_id: NodeId,
        report: PeerReport,
        round_trip: Option<Duration>,
    ) {
        if let Some(position) = report.position {
            self.lag.lock().on_report(node_id, position, Instant::now());
        }
        let at = steady_ms();
        let mut reports = self.reports.lock();
        let last = reports.entry(node_id).or_default();
        last.at = at;
        last.disk_space = DiskSpace::of_number(report.disk_space);
        last.file_space = report.file_space;
        if let Some(took) = round_trip.filter(|took| *took <= MAX_ROUND_TRIP) {
            let back = i64::try_from(took.as_millis() / 2).unwrap_or_default();
            last.clock =
                Some(TimePoint { time: signed(report.now_ms).saturating_add(back), steady: at });
        }
    }

    /// The space on another server's disk. It counts as enough without a recent report.
    pub(super) fn disk_space_of(&self, node_id: NodeId) -> DiskSpace {
        self.report_within(node_id, MAX_AGE_MS).unwrap_or_default().disk_space
    }

    fn report_within(&self, node_id: NodeId, age_ms: i64) -> Option<LastReport> {
        self.reports.lock().get(&node_id).copied().filter(|last| steady_ms() - last.at <= age_ms)
    }

    /// Bytes that every voter has left for files.
    pub(super) fn file_space(&self) -> u64 {
        let voters = voters(&self.consensus).into_iter();
        let others = voters.filter_map(|id| self.report_within(id, FILE_SPACE_AGE_MS)?.file_space);
        others.chain(self.own_file_space()).min().unwrap_or(u64::MAX)
    }

    /// See [`majority`].
    fn disk_space_of_majority(&self) -> Option<DiskSpace> {
        let voters = voters(&self.consensus);
        let live: BTreeSet<NodeId> =
            self.consensus.live().into_iter().map(RaftId::node_id).collect();
        let others = voters.intersection(&live);
        let others = others.filter(|node_id| **node_id != self.consensus.config.node_id);
        let levels = others.map(|node_id| self.disk_space_of(*node_id));
        majority(levels.chain([self.own_disk_space()]).collect(), voters.len())
    }

    /// The space for the log, as last determined by `update_disk_space`.
    pub(super) fn disk_space(&self) -> DiskSpace {
        DiskSpace::of_number(self.disk_space.load(Ordering::Relaxed))
    }

    /// Determines what may be written to the log: what a majority of the voters has disk space for.
    pub(super) fn update_disk_space(&self) {
        let disk_space = self.disk_space_of_majority().unwrap_or_default();
        let before = self.disk_space.swap(disk_space as u32, Ordering::Relaxed);
        if DiskSpace::of_number(before) != disk_space {
            match disk_space {
                DiskSpace::Enough => tracing::info!("the disks have room for new messages"),
                _ => tracing::warn!("new messages are refused: a majority's disks are nearly full"),
            }
        }
    }

    /// The current time, judged by the clocks of this server and the others.
    pub(super) fn time(&self) -> TrustedTime {
        let steady = steady_ms();
        let wall = signed(now_ms());
        let voters = voters(&self.consensus);
        let others = {
            let reports = self.reports.lock();
            let clocks = reports.iter().filter(|(node_id, _)| voters.contains(node_id));
            let fresh = clocks
                .filter_map(|(_, last)| last.clock)
                .filter(|clock| steady - clock.steady <= MAX_AGE_MS);
            fresh.map(|clock| clock.at(steady).saturating_sub(wall)).collect()
        };
        let past = signed(self.consensus.applied.facts().time_ms);
        let reading = ClockReading { steady, wall, others, voters: voters.len(), past };
        self.clock.lock().trusted_time(&reading)
    }
}

/// Node IDs of the voters. Before there is a membership, those of `nodes.conf`.
fn voters(consensus: &Consensus) -> BTreeSet<NodeId> {
    let members = consensus.membership();
    let voters = members.iter().flat_map(|members| members.voter_ids().map(RaftId::node_id));
    let voters: BTreeSet<NodeId> = voters.collect();
    if !voters.is_empty() {
        return voters;
    }
    consensus.config.nodes.iter().map(|node| node.node_id).collect()
}

/// The level that a majority of `voters` reaches, given the levels of those that are up; lower is
/// better. `None` if no majority is up: nothing is written then anyway.
fn majority<T: Copy + Ord>(mut levels: Vec<T>, voters: usize) -> Option<T> {
    levels.sort_unstable();
    levels.get(voters / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_refused_where_a_majority_has_no_disk_space() {
        let enough = DiskSpace::Enough;
        let reserve = DiskSpace::Reserve;
        let spent = DiskSpace::Spent;
        for (levels, voters, expected) in [
            (vec![enough], 1, enough),
            (vec![reserve], 1, reserve),
            (vec![reserve, enough, enough], 3, enough),
            (vec![reserve, enough, reserve], 3, reserve),
            (vec![spent, enough, reserve], 3, reserve),
            (vec![reserve, enough], 3, reserve),
            (vec![spent, spent, spent, enough, enough], 5, spent),
            (vec![reserve], 3, enough),
        ] {
            let level = majority(levels.clone(), voters).unwrap_or_default();
            assert_eq!(level, expected, "{levels:?} of {voters}");
        }
    }
}
