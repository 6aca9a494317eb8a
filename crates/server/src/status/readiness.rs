//! Decides whether a server is ready for clients, and what is wrong with it, in the reason codes
//! that `status` shows. Pure.

use rustchat_raft::{Lag, NodeStatus, StopReason, TimingSummary};
use rustchat_report::reason::Reason;
use rustchat_store::disk::{Disk, DiskSpace};
use rustchat_wire::code::Role;
use rustchat_wire::peer::Standing;
use std::time::Duration;

/// A server is up to date while at most this many committed entries are not applied.
const BACKLOG: u64 = 1_000;
/// A pending sync is slow from this duration on.
const SLOW_SYNC: Duration = Duration::from_millis(375);
/// A disk is slow if the 99th percentile of its syncs reaches this.
const SLOW_P99: Duration = Duration::from_millis(250);
/// A disk is nearly full with less than this percentage free, and less than this many bytes.
const LOW_PERCENT: u64 = 15;
const LOW_BYTES: u64 = 10 << 30;
const FREE: &str = "free space there, or delete files";

/// Whether a server is ready, and why not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Readiness {
    /// Whether clients should be sent to the server.
    pub ready: bool,
    /// Everything that is wrong, including what does not keep the server from being ready.
    pub reasons: Vec<Reason>,
    /// The reasons as text for people.
    pub why: String,
}

impl Readiness {
    /// Judges a node by its status, its reason to stop, the state of its data disk and its sync
    /// times.
    pub(super) fn of(
        node: &NodeStatus,
        stops: Option<&StopReason>,
        disk: Option<(Disk, DiskSpace)>,
        syncs: TimingSummary,
    ) -> Self {
        let mut found = blockers(node, stops);
        let mut ready = found.is_empty();
        if node.lacks_space {
            ready = false;
            let text = format!("the disk has no space for what this server has missed: {FREE}");
            found.push((Reason::DiskFull, text));
        } else if let Some((disk, space)) = disk {
            let percent = disk.free * 100 / disk.total.max(1);
            let free = format!("{percent} % of the data disk is free");
            if space != DiskSpace::Enough {
                ready = false;
                let free = disk.free >> 20;
                let reserved = disk.reserve() >> 20;
                let text = format!(
                    "only {free} MiB of the data disk are free, {reserved} MiB are reserved: \
                     {FREE}"
                );
                found.push((Reason::DiskFull, text));
            } else if disk.file_space() == 0 {
                found.push((
                    Reason::DiskLow,
                    format!("{free}, so all servers refuse files: {FREE}"),
                ));
            } else if percent < LOW_PERCENT && disk.free < LOW_BYTES {
                found.push((Reason::DiskLow, free));
            }
        }
        found.extend(clocks(node));
        if let Some(text) = slow(syncs) {
            found.push((Reason::SlowDisk, text));
        }
        let (reasons, texts): (_, Vec<_>) = found.into_iter().unzip();
        Self { ready, reasons, why: texts.join("; ") }
    }

    /// Adds a finding that leaves the server ready, before all other reasons.
    pub(super) fn with(mut self, finding: Option<(Reason, String)>) -> Self {
        if let Some((reason, text)) = finding {
            self.reasons.insert(0, reason);
            self.why = if self.why.is_empty() { text } else { format!("{text}; {}", self.why) };
        }
        self
    }
}

fn blockers(node: &NodeStatus, stops: Option<&StopReason>) -> Vec<(Reason, String)> {
    let mut found = Vec::new();
    if let Some(StopReason::Unavailable(text)) = stops {
        found.push((Reason::StorageUnavailable, text.clone()));
    }
    if node.role == Role::Learner {
        found.push((Reason::Learner, "this server is not a voter yet".to_owned()));
    }
    if node.leader.is_none() {
        let live = node.live;
        let voters = node.voters;
        found.push((Reason::NoLeader, format!("no leader: {live} of {voters} servers are up")));
    }
    if node.lag.standing != Standing::Current {
        found.push((Reason::Lagging, lag_text(node.lag)));
    }
    let behind = node.commit.since(node.applied);
    if behind > BACKLOG {
        found.push((Reason::ApplyBacklog, format!("{behind} committed entries are not applied")));
    }
    if node.draining {
        found.push((Reason::Draining, "this server is drained".to_owned()));
    }
    found
}

fn lag_text(lag: Lag) -> String {
    match (lag.time.as_secs(), lag.bytes >> 20) {
        (0, _) => "this server is catching up".to_owned(),
        (seconds, 0) => format!("this server is {} behind", span(seconds)),
        (seconds, mib) => format!("this server is {} and at least {mib} MiB behind", span(seconds)),
    }
}

fn clocks(node: &NodeStatus) -> Vec<(Reason, String)> {
    let mut found = Vec::new();
    if let Some(off) = node.clock_off_s {
        let by = span(off.unsigned_abs());
        let way = if off > 0 { "ahead" } else { "behind" };
        let text = format!("this machine's clock is {by} {way}; messages get the cluster's time");
        found.push((Reason::ClockSkew, text));
    }
    if let Some(ahead) = node.log_ahead_s {
        let text = format!("the last message's time is {} in the future", span(ahead));
        found.push((Reason::LogAhead, text));
    }
    found
}

/// A duration in its largest sensible unit, such as `3 h`.
pub fn span(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

fn slow(syncs: TimingSummary) -> Option<String> {
    let pending = syncs.pending.filter(|time| *time >= SLOW_SYNC);
    if let Some(time) = pending {
        return Some(format!("a disk sync has taken {} ms so far", time.as_millis()));
    }
    let p99 = syncs.p99.filter(|time| *time >= SLOW_P99)?;
    Some(format!("a disk sync takes up to {} ms", p99.as_millis()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::ids::NodeId;

    #[test]
    fn every_reason_has_a_code_and_a_text() {
        let fast = TimingSummary::default();
        let slow = |p99, pending| TimingSummary { p99, pending };
        let healthy =
            NodeStatus { role: Role::Follower, leader: Some(NodeId(2)), ..NodeStatus::default() };
        let no_problem = Readiness { ready: true, ..Readiness::default() };
        let disk = |free: u64| {
            let disk = Disk { free: free << 20, total: 1000 << 20 };
            Some((disk, disk.space(DiskSpace::Enough)))
        };
        let large = Some((Disk { free: 50 << 30, total: 1000 << 30 }, DiskSpace::Enough));
        assert_eq!(Readiness::of(&healthy, None, large, fast), no_problem);
        assert_eq!(Readiness::of(&healthy, None, disk(500), fast), no_problem);
        let gone = StopReason::Unavailable("the database cannot be reached: refused".into());
        let readiness = Readiness::of(&healthy, Some(&gone), None, fast);
        assert_eq!((readiness.ready, readiness.why), (false, gone.to_string()));
        assert_eq!(readiness.reasons, [Reason::StorageUnavailable]);
        let ms = |ms| Some(Duration::from_millis(ms));
        let lag = Lag { standing: Standing::CatchingUp, ..Lag::default() };
        let cases = [
            (NodeStatus { lag, ..healthy.clone() }, fast, 500, Reason::Lagging, false),
            (
                NodeStatus { role: Role::Learner, ..healthy.clone() },
                fast,
                500,
                Reason::Learner,
                false,
            ),
            (NodeStatus { leader: None, ..healthy.clone() }, fast, 500, Reason::NoLeader, false),
            (
                NodeStatus { commit: LogIndex(1001), ..healthy.clone() },
                fast,
                500,
                Reason::ApplyBacklog,
                false,
            ),
            (NodeStatus { draining: true, ..healthy.clone() }, fast, 500, Reason::Draining, false),
            (
                NodeStatus { clock_off_s: Some(-90), ..healthy.clone() },
                fast,
                500,
                Reason::ClockSkew,
                true,
            ),
            (
                NodeStatus { log_ahead_s: Some(9000), ..healthy.clone() },
                fast,
                500,
                Reason::LogAhead,
                true,
            ),
            (
                NodeStatus { lacks_space: true, ..healthy.clone() },
                fast,
                500,
                Reason::DiskFull,
                false,
            ),
            (healthy.clone(), fast, 9, Reason::DiskFull, false),
            (healthy.clone(), fast, 149, Reason::DiskLow, true),
            (healthy.clone(), slow(ms(260), None), 500, Reason::SlowDisk, true),
            (healthy.clone(), slow(ms(1), ms(400)), 500, Reason::SlowDisk, true),
        ];
        for (node, syncs, free, reason, ready) in cases {
            let readiness = Readiness::of(&node, Some(&StopReason::Shutdown), disk(free), syncs);
            assert_eq!((readiness.reasons, readiness.ready), (vec![reason], ready));
            assert!(!readiness.why.is_empty());
        }
    }
}
