//! The report of the everyday jobs. Its JSON has the same keys as that of `benches/peers`.

use crate::Job;
use crate::bad_logins::BadLogins;
use crate::figures::Figures;
use crate::numbers::{Acks, list};
use crate::report::{Report, Setup};
use crate::verdict::Bounds;
use rustchat_chat::ids::NodeId;
use serde::Serialize;
use std::collections::BTreeSet;

/// Steal time is mentioned from this percentage on, where it affects the 99th percentile.
const NOTABLE_STEAL_PERCENT: f64 = 0.5;

#[derive(Clone, Debug, Serialize)]
pub struct StreamDetails {
    #[serde(flatten)]
    pub acks: Acks,
    #[serde(flatten)]
    pub job: Job,
    /// Only in a room, at a fixed rate.
    #[serde(flatten)]
    pub since_commit: Option<SinceCommit>,
    /// Number of servers in the cluster.
    pub servers: usize,
    /// Kind of store.
    pub store: String,
    /// Log syncs of each server during the measurement, ordered by node ID.
    pub fsyncs: Vec<u64>,
    /// The servers that the clients were connected to.
    #[serde(rename = "seats")]
    pub node_ids: UsedServers,
    /// Percentage of processor time that the host of this virtual machine took away; `null` if the
    /// system does not report it.
    pub stolen_percent: Option<f64>,
    /// Logins with a wrong password during the measurement.
    pub bad_logins: BadLogins,
}

/// Node IDs of the servers that had clients.
#[derive(Clone, Debug, Serialize)]
pub struct UsedServers {
    pub senders: BTreeSet<NodeId>,
    pub receivers: BTreeSet<NodeId>,
}

/// The times from the commit of a message to a member receiving it.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct SinceCommit {
    pub commit_p50_ms: f64,
    pub commit_p99_ms: f64,
}

pub(super) type StreamReport = Report<Figures, StreamDetails>;

impl StreamDetails {
    pub(super) fn setup(&self, tls: bool) -> Setup {
        Setup { servers: self.servers, store: Some(self.store.clone()), tls }
    }

    pub(super) fn report(self, figures: Figures, bounds: Bounds) -> StreamReport {
        let Figures { messages, size, deliveries, tls, .. } = figures;
        let has_rate = matches!(self.job, Job::Rate { .. } | Job::Room { per_second: Some(_), .. });
        let begin = if has_rate { "the scheduled time" } else { "sending" };
        let shape = shape(self.job);
        let from = servers(&self.node_ids.senders);
        let to = servers(&self.node_ids.receivers);
        let mut lines = vec![
            format!("{messages} messages of {size} bytes{shape} through {}", self.setup(tls)),
            figures.lines(begin),
            format!("from {begin} to acknowledgement: {}", self.acks.text()),
            format!(
                "sending at {from}, receiving at {to}; log syncs per server: {:?}",
                self.fsyncs
            ),
        ];
        if matches!(self.job, Job::Fanout { .. } | Job::Room { .. }) {
            lines.push(format!("{deliveries} deliveries"));
        }
        if let Some(SinceCommit { commit_p50_ms: p50, commit_p99_ms: p99 }) = self.since_commit {
            lines.push(format!("from commit to receiving: p50 {p50:.2} ms, p99 {p99:.2} ms"));
        }
        if let Some(stolen @ NOTABLE_STEAL_PERCENT..) = self.stolen_percent {
            lines.push(format!(
                "the hypervisor took {stolen:.1} % of the processor time from this machine (steal \
                 time), which delayed messages"
            ));
        }
        if let BadLogins { per_second: per_second @ 1.., refused, busy, lost } = self.bad_logins {
            lines.push(format!(
                "{per_second} bad logins a second at the same time: {refused} refused, {busy} \
                 answered Busy, {lost} without an answer"
            ));
        }
        figures.report(self.job.name(), &lines, bounds).with(self)
    }
}

/// Describes the senders and receivers, unless there is one of each at full speed.
fn shape(job: Job) -> String {
    let rate = |per_second| format!(", {per_second} a second,");
    match job {
        Job::Stream | Job::Latency => String::new(),
        Job::Rate { per_second } => rate(per_second),
        Job::Pairs { pairs } => format!(" from {pairs} senders to a receiver each"),
        Job::Fanout { devices } => format!(" to one user's {devices} devices"),
        Job::Room { members, connected, per_second } => {
            let rate = per_second.map(rate).unwrap_or_default();
            format!(" to {connected} connected of {members} members{rate}")
        }
    }
}

fn servers(node_ids: &BTreeSet<NodeId>) -> String {
    let word = if node_ids.len() == 1 { "server" } else { "servers" };
    format!("{word} {}", list(node_ids))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FIGURES, FIGURES_JSON, assert_json, assert_text, details};

    #[test]
    fn each_job_has_its_own_keys_and_title() {
        let room = Job::Room { members: 9, connected: 4, per_second: None };
        for (job, keys, title) in [
            (Job::Stream, "", ""),
            (Job::Latency, "", ""),
            (Job::Rate { per_second: 5 }, r#""rate":5,"#, ", 5 a second,"),
            (Job::Pairs { pairs: 2 }, r#""pairs":2,"#, " from 2 senders to a receiver each"),
            (Job::Fanout { devices: 6 }, r#""devices":6,"#, " to one user's 6 devices"),
            (room, r#""members":9,"connected":4,"#, " to 4 connected of 9 members"),
        ] {
            let report = details(job).report(FIGURES, Bounds::default());
            let json = serde_json::to_string(&report).unwrap();
            assert!(json.contains(&format!(r#""ack_max_ms":0.75,{keys}"servers""#)), "{json}");
            let title = format!("{}: 10 messages of 100 bytes{title} through", job.name());
            assert!(report.text.starts_with(&title), "{}", report.text);
        }
    }

    #[test]
    fn the_report_has_its_released_form() {
        let details = StreamDetails {
            since_commit: Some(SinceCommit { commit_p50_ms: 0.1, commit_p99_ms: 0.2 }),
            stolen_percent: Some(0.5),
            bad_logins: BadLogins { per_second: 1, refused: 2, busy: 3, lost: 4 },
            ..details(Job::Room { members: 9, connected: 4, per_second: Some(5) })
        };
        let report = details.report(FIGURES, Bounds { min_rate: Some(7.0), max_p99_ms: Some(2.0) });
        assert_json(
            &report,
            &format!(
                r#"{{"system":"rustchat", "job":"rooms", {FIGURES_JSON},
                "verdict":{{"passed":false, "why":["6 received a second, at least 7
                wanted", "p99 is 2.50 ms, at most 2 ms wanted"]}}, "ack_p50_ms":0.25,
                "ack_p99_ms":0.5, "ack_max_ms":0.75, "rate":5, "members":9, "connected":4,
                "commit_p50_ms":0.1, "commit_p99_ms":0.2, "servers":3, "store":"embedded",
                "fsyncs":[7,8], "seats":{{"senders":[1], "receivers":[2,3]}},
                "stolen_percent":0.5, "bad_logins":{{"per_second":1, "refused":2, "busy":3,
                "lost":4}}}}"#
            ),
        );
        assert_text(
            &report,
            &[
                "rooms: 10 messages of 100 bytes to 4 connected of 9 members, 5 a second, \
                 through 3 servers (embedded, TLS)",
                "  all acknowledged after 2.00 s (5/s), all received after 4.00 s (6/s)",
                "  from the scheduled time to receiving: p50 1.50 ms, p99 2.50 ms, max 3.50 ms",
                "  from the scheduled time to acknowledgement: p50 0.25 ms, p99 0.50 ms, max \
                 0.75 ms",
                "  sending at server 1, receiving at servers 2, 3; log syncs per server: [7, 8]",
                "  24 deliveries",
                "  from commit to receiving: p50 0.10 ms, p99 0.20 ms",
                "  the hypervisor took 0.5 % of the processor time from this machine (steal \
                 time), which delayed messages",
                "  1 bad logins a second at the same time: 2 refused, 3 answered Busy, 4 \
                 without an answer",
                "  not passed: 6 received a second, at least 7 wanted; p99 is 2.50 ms, at most \
                 2 ms wanted",
            ],
        );
    }
}
