//! The report of the job with idle clients, as JSON or text, and its bounds.

use crate::numbers::{Acks, mib, nearest_rank};
use crate::report::{Report, Setup};
use crate::verdict::Verdict;
use rustchat_chat::ids::NodeId;
use serde::Serialize;
use std::time::Duration;

#[derive(Clone, Debug, Serialize)]
pub struct ConnectionsFigures {
    /// Clients, each with a device and a connection of its own.
    pub clients: u32,
    #[serde(flatten)]
    pub setup: Setup,
    /// Seconds until all clients had logged in for the first time, with a password each.
    pub connect_s: f64,
    /// Seconds that the clients were idle.
    pub idle_s: u64,
    /// Memory of each server before any client connected, in bytes, ordered by node ID.
    pub resident_before: Vec<u64>,
    /// The same when all clients had logged in.
    pub resident_connected: Vec<u64>,
    /// The same after the clients had been idle.
    pub resident_idle: Vec<u64>,
    /// Growth of the servers' total memory over the whole time, divided by the number of clients.
    pub bytes_per_client: u64,
    /// The effects of killing a follower.
    pub follower: Kill,
    /// The effects of killing the leader.
    pub leader: Kill,
}

/// The effects of killing a server.
#[derive(Clone, Debug, Serialize)]
pub struct Kill {
    #[serde(rename = "seat")]
    pub node_id: NodeId,
    /// Clients that were on it.
    pub clients: usize,
    /// Seconds until all of them were served by other servers.
    pub resumed_s: f64,
    /// Seconds until half of them were.
    pub resumed_p50_s: f64,
    /// Seconds until 99 % of them were.
    pub resumed_p99_s: f64,
    /// Clients on other servers that lost their connection meanwhile.
    pub disturbed: usize,
    /// Messages between two clients on other servers, before the kill.
    pub quiet: Probed,
    /// The same, from the kill until all clients were served again.
    pub meanwhile: Probed,
}

/// How long messages waited for their acknowledgement after they were due.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Probed {
    pub messages: u64,
    #[serde(flatten)]
    pub acks: Acks,
}

/// The limits that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ConnectionsBounds {
    /// Most memory of all servers together for each idle client, in bytes.
    pub max_client_bytes: Option<u64>,
    /// Longest time until all clients of a killed server are served again, in seconds.
    pub max_resume_s: Option<f64>,
}

impl ConnectionsBounds {
    /// Compares the results with the bounds; `None` without bounds.
    fn judge(&self, client_bytes: u64, kills: &[(&str, f64)]) -> Option<Verdict> {
        let memory = self.max_client_bytes.map(|most| {
            let why = format!("{client_bytes} bytes for each client, at most {most} wanted");
            Verdict::fails_if(client_bytes > most, why)
        });
        let times = kills.iter().map(|(who, took)| {
            let most = self.max_resume_s?;
            let finding =
                format!("{took:.2} s until all clients of the {who} were logged in again");
            Some(Verdict::fails_if(*took > most, format!("{finding}, at most {most} s wanted")))
        });
        Verdict::all([memory].into_iter().chain(times))
    }
}

/// A percentile of `times`, in seconds. `times` must be in ascending order.
pub(super) fn within(times: &[Duration], hundredths: usize) -> f64 {
    nearest_rank(times, hundredths).map_or(0.0, Duration::as_secs_f64)
}

/// Growth of the servers' total memory, divided by the number of clients, in bytes.
pub(super) fn per_client(before: &[u64], after: &[u64], clients: u32) -> u64 {
    let before: u64 = before.iter().sum();
    let after: u64 = after.iter().sum();
    after.saturating_sub(before) / u64::from(clients.max(1))
}

impl ConnectionsFigures {
    pub(super) fn report(self, bounds: ConnectionsBounds) -> Report<Self> {
        let Self { clients, setup, connect_s, idle_s, bytes_per_client, .. } = &self;
        let lines = [
            format!("{clients} clients on {setup}, logged in after {connect_s:.1} s"),
            format!(
                "memory of each server: {} MiB before, {} MiB with all of them, {} MiB after \
                 {idle_s} s idle: {bytes_per_client} bytes for each client",
                mib(&self.resident_before),
                mib(&self.resident_connected),
                mib(&self.resident_idle)
            ),
            self.follower.lines("a follower"),
            self.leader.lines("the leader"),
        ];
        let kills = [("follower", self.follower.resumed_s), ("leader", self.leader.resumed_s)];
        let verdict = bounds.judge(*bytes_per_client, &kills);
        Report::new("connections", self, &lines, verdict)
    }
}

impl Kill {
    fn lines(&self, who: &str) -> String {
        let Self { node_id, clients, resumed_s, resumed_p50_s, resumed_p99_s, .. } = self;
        let Acks { ack_p50_ms, ack_p99_ms, .. } = self.quiet.acks;
        format!(
            "{who} killed (server {node_id}): all of its {clients} clients logged in again after \
             {resumed_s:.2} s (p50 {resumed_p50_s:.2} s, p99 {resumed_p99_s:.2} s), {} other \
             clients disconnected\n  acknowledgements on other servers: p50 {ack_p50_ms:.2} ms, \
             p99 {ack_p99_ms:.2} ms before; {} during the outage",
            self.disturbed,
            self.meanwhile.acks.text()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{ACKS, assert_json, assert_text, setup};

    #[test]
    fn each_bound_applies_to_its_own_figure() {
        let judge = |max_client_bytes, max_resume_s| {
            let bounds = ConnectionsBounds { max_client_bytes, max_resume_s };
            let verdict = bounds.judge(1000, &[("follower", 2.0), ("leader", 4.0)]);
            verdict.map(|verdict| (verdict.passed, verdict.why.len()))
        };
        assert_eq!(judge(None, None), None);
        assert_eq!(judge(Some(1000), Some(4.0)), Some((true, 0)));
        assert_eq!(judge(Some(999), None), Some((false, 1)));
        assert_eq!(judge(None, Some(3.0)), Some((false, 1)));
        assert_eq!(judge(Some(999), Some(1.0)), Some((false, 3)));
    }

    #[test]
    fn percentiles_use_the_nearest_rank() {
        let times: Vec<_> = (1..=200).map(Duration::from_secs).collect();
        assert_eq!([50, 99, 100].map(|part| within(&times, part)), [100.0, 198.0, 200.0]);
        assert_eq!(within(&times[..1], 50), 1.0);
        assert_eq!(within(&[], 100), 0.0);
    }

    #[test]
    fn servers_that_need_less_afterwards_count_too() {
        assert_eq!(per_client(&[100, 100, 50], &[150, 60, 80], 4), 10);
        assert_eq!(per_client(&[100], &[50], 4), 0);
        assert_eq!(per_client(&[0], &[50], 0), 50);
    }

    #[test]
    fn the_report_has_its_released_form() {
        let kill = |node: u32| Kill {
            node_id: NodeId(node),
            clients: 5,
            resumed_s: node.into(),
            resumed_p50_s: 0.1,
            resumed_p99_s: 0.2,
            disturbed: 6,
            quiet: Probed { messages: 7, acks: ACKS },
            meanwhile: Probed { messages: 8, acks: Acks { ack_p99_ms: 0.6, ..ACKS } },
        };
        let figures = ConnectionsFigures {
            clients: 10,
            setup: setup(None),
            connect_s: 1.5,
            idle_s: 60,
            resident_before: vec![0, 1],
            resident_connected: vec![2 << 20],
            resident_idle: vec![1 << 20],
            bytes_per_client: 900,
            follower: kill(1),
            leader: kill(2),
        };
        let report = figures
            .report(ConnectionsBounds { max_client_bytes: Some(800), max_resume_s: Some(1.5) });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"connections", "clients":10, "servers":3,
                "tls":false, "connect_s":1.5, "idle_s":60, "resident_before":[0,1],
                "resident_connected":[2097152], "resident_idle":[1048576],
                "bytes_per_client":900, "follower":{"seat":1, "clients":5,
                "resumed_s":1.0, "resumed_p50_s":0.1, "resumed_p99_s":0.2, "disturbed":6,
                "quiet":{"messages":7, "ack_p50_ms":0.25, "ack_p99_ms":0.5,
                "ack_max_ms":0.75}, "meanwhile":{"messages":8, "ack_p50_ms":0.25,
                "ack_p99_ms":0.6, "ack_max_ms":0.75}}, "leader":{"seat":2, "clients":5,
                "resumed_s":2.0, "resumed_p50_s":0.1, "resumed_p99_s":0.2, "disturbed":6,
                "quiet":{"messages":7, "ack_p50_ms":0.25, "ack_p99_ms":0.5,
                "ack_max_ms":0.75}, "meanwhile":{"messages":8, "ack_p50_ms":0.25,
                "ack_p99_ms":0.6, "ack_max_ms":0.75}}, "verdict":{"passed":false,
                "why":["900 bytes for each client, at most 800 wanted", "2.00 s until all
                clients of the leader were logged in again, at most 1.5 s wanted"]}}"#,
        );
        assert_text(
            &report,
            &[
                "connections: 10 clients on 3 servers (no TLS), logged in after 1.5 s",
                "  memory of each server: 0, 0 MiB before, 2 MiB with all of them, 1 MiB after \
                 60 s idle: 900 bytes for each client",
                "  a follower killed (server 1): all of its 5 clients logged in again after \
                 1.00 s (p50 0.10 s, p99 0.20 s), 6 other clients disconnected",
                "    acknowledgements on other servers: p50 0.25 ms, p99 0.50 ms before; p50 0.25 \
                 ms, p99 0.60 ms, max 0.75 ms during the outage",
                "  the leader killed (server 2): all of its 5 clients logged in again after \
                 2.00 s (p50 0.10 s, p99 0.20 s), 6 other clients disconnected",
                "    acknowledgements on other servers: p50 0.25 ms, p99 0.50 ms before; p50 0.25 \
                 ms, p99 0.60 ms, max 0.75 ms during the outage",
                "  not passed: 900 bytes for each client, at most 800 wanted; 2.00 s until all \
                 clients of the leader were logged in again, at most 1.5 s wanted",
            ],
        );
    }
}
