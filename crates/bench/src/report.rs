//! The report, as text or as a JSON object with the same fields as that of `benches/peers`.

use super::bad_logins::BadLogins;
use super::figures::{Counted, Figures, ms_at, ns_to_ms, secured};
use super::sending::Pace;
use super::verdict::Verdict;
use super::{Job, Plan};
use hdrhistogram::Histogram;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::message::Status;
use serde::Serialize;

/// Steal time is mentioned from this percentage on, where it affects the 99th percentile.
const NOTABLE_STEAL_PERCENT: f64 = 0.5;

#[derive(Clone, Debug, Serialize)]
pub struct Report {
    #[serde(flatten)]
    pub figures: Figures,
    /// Median time from being due to being acknowledged, in milliseconds.
    pub ack_p50_ms: f64,
    /// 99th percentile of that time.
    pub ack_p99_ms: f64,
    /// The longest such time.
    pub ack_max_ms: f64,
    /// Messages due per second, if the rate was fixed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate: Option<u32>,
    /// Number of pairs, if there were several senders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pairs: Option<u32>,
    /// Number of the receiver's devices, if there were several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub devices: Option<u32>,
    /// Number of the room's members besides the sender, if the messages were sent to a room.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<u32>,
    /// How many of them were connected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connected: Option<u32>,
    /// Median time from the commit of a message in a room to a member receiving it, in
    /// milliseconds, if the rate was fixed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_p50_ms: Option<f64>,
    /// 99th percentile of that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit_p99_ms: Option<f64>,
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
    pub senders: Vec<NodeId>,
    pub receivers: Vec<NodeId>,
}

/// The measurements behind a [`Report`].
pub(super) struct Measured {
    /// Seconds until the last message was acknowledged.
    pub sent_s: f64,
    /// Seconds until the last message was received.
    pub received_s: f64,
    /// Nanoseconds from being due to being received.
    pub ages: Histogram<u64>,
    /// Nanoseconds from being committed to being received, if that was measured.
    pub since_commit: Option<Histogram<u64>>,
    /// Nanoseconds from being due to being acknowledged.
    pub waits: Histogram<u64>,
    /// Each server's status before the measurement.
    pub before: Vec<Status>,
    /// Each server's status after the measurement.
    pub after: Vec<Status>,
    /// The servers that the clients were connected to.
    pub node_ids: UsedServers,
    /// Percentage of processor time that the host took away.
    pub stolen: Option<f64>,
    /// Logins with a wrong password during the measurement.
    pub bad_logins: BadLogins,
}

impl Report {
    pub(super) fn of(plan: &Plan, pace: Pace, measured: &Measured) -> Self {
        let Measured { sent_s, received_s, ages, since_commit, waits, before, after, .. } =
            measured;
        // A server that came up during the measurement counts from its start.
        let syncs = after.iter().map(|now| {
            let then = before.iter().find(|then| then.node_id() == now.node_id());
            now.fsyncs.saturating_sub(then.map_or(0, |then| then.fsyncs))
        });
        let (window, rate) = match pace {
            Pace::Window(window) => (window, None),
            Pace::Rate(per_second) => (u64::from(limits::WINDOW_MESSAGES), Some(per_second)),
        };
        let (pairs, devices) = match plan.job {
            Job::Pairs { pairs } => (Some(pairs), None),
            Job::Fanout { devices } => (None, Some(devices)),
            Job::Stream | Job::Latency | Job::Rate { .. } | Job::Room { .. } => (None, None),
        };
        let (members, connected) = match plan.job {
            Job::Room { members, connected, .. } => (Some(members), Some(connected)),
            _ => (None, None),
        };
        let sent_s = *sent_s;
        let received_s = *received_s;
        let counted = Counted { messages: waits.len(), window, sent_s, received_s, ages };
        Self {
            figures: Figures::of(plan.job.name(), plan, &counted),
            ack_p50_ms: ms_at(waits, 0.5),
            ack_p99_ms: ms_at(waits, 0.99),
            ack_max_ms: ns_to_ms(waits.max()),
            rate,
            pairs,
            devices,
            members,
            connected,
            commit_p50_ms: since_commit.as_ref().map(|times| ms_at(times, 0.5)),
            commit_p99_ms: since_commit.as_ref().map(|times| ms_at(times, 0.99)),
            servers: after.len(),
            store: after.first().map(|s| s.store.clone()).unwrap_or_default(),
            fsyncs: syncs.collect(),
            node_ids: measured.node_ids.clone(),
            stolen_percent: measured.stolen,
            bad_logins: measured.bad_logins,
        }
    }

    pub fn text(&self) -> String {
        let figures = &self.figures;
        let begin = if self.rate.is_some() { "the scheduled time" } else { "sending" };
        let mut text = format!(
            "{}: {} messages of {} bytes{} through {} servers ({}, {})\n{}\n\
             \x20 from {begin} to acknowledgement: p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms\n\
             \x20 sending at {}, receiving at {}; log syncs per server: {:?}",
            figures.job,
            figures.messages,
            figures.size,
            self.shape(),
            self.servers,
            self.store,
            secured(figures.tls),
            figures.lines(begin),
            self.ack_p50_ms,
            self.ack_p99_ms,
            self.ack_max_ms,
            servers(&self.node_ids.senders),
            servers(&self.node_ids.receivers),
            self.fsyncs,
        );
        if self.devices.is_some() || self.connected.is_some() {
            text += &format!("\n  {} deliveries", figures.deliveries);
        }
        if let (Some(p50), Some(p99)) = (self.commit_p50_ms, self.commit_p99_ms) {
            text += &format!("\n  from commit to receiving: p50 {p50:.2} ms, p99 {p99:.2} ms");
        }
        if let Some(stolen) = self.stolen_percent.filter(|stolen| *stolen >= NOTABLE_STEAL_PERCENT)
        {
            text += &format!(
                "\n  the hypervisor took {stolen:.1} % of the processor time from this machine \
                 (steal time), which delayed messages"
            );
        }
        let BadLogins { per_second, refused, busy, lost } = self.bad_logins;
        if per_second > 0 {
            text += &format!(
                "\n  {per_second} bad logins a second at the same time: {refused} refused, \
                 {busy} answered Busy, {lost} without an answer"
            );
        }
        text + &Verdict::line(figures.verdict.as_ref())
    }

    /// Describes the senders and receivers, unless there is one of each at full speed.
    fn shape(&self) -> String {
        let rate = self.rate.map_or_else(String::new, |rate| format!(", {rate} a second,"));
        match (self.pairs, self.devices, self.connected.zip(self.members)) {
            (Some(pairs), ..) => format!(" from {pairs} senders to a receiver each"),
            (_, Some(devices), _) => format!(" to one user's {devices} devices"),
            (.., Some((connected, members))) => {
                format!(" to {connected} connected of {members} members{rate}")
            }
            _ => rate,
        }
    }
}

/// Names servers by their node IDs.
fn servers(node_ids: &[NodeId]) -> String {
    let names: Vec<_> = node_ids.iter().map(ToString::to_string).collect();
    let word = if node_ids.len() == 1 { "server" } else { "servers" };
    format!("{word} {}", names.join(", "))
}
