//! The report of the job about presence, as JSON or text, and its bound.

use crate::report::{Report, Setup};
use crate::verdict::{Verdict, at_most};
use serde::Serialize;
use std::time::Duration;

#[derive(Clone, Debug, Serialize)]
pub struct PresenceFigures {
    /// Connected clients, each of a user of its own.
    pub clients: u32,
    #[serde(flatten)]
    pub setup: Setup,
    /// How long each measurement took.
    pub seconds: u64,
    /// The traffic while nobody came, went or wrote.
    pub quiet: Traffic,
    /// The same while a tenth of the clients were writing, and a hundredth went each second and
    /// came back a second later.
    pub busy: Traffic,
}

/// Presence traffic per second, without encryption and headers.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Traffic {
    /// Bytes to all clients together.
    pub clients_bytes_per_s: f64,
    /// Bytes to each client, on average.
    pub client_bytes_per_s: f64,
    /// Bytes of all servers to each other.
    pub servers_bytes_per_s: f64,
}

/// Bytes that the servers have sent to clients, and to each other.
#[derive(Clone, Copy, Debug)]
pub(super) struct SentBytes {
    pub clients: u64,
    pub servers: u64,
}

/// The limit that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct PresenceBounds {
    /// Most bytes a second to each client while others come, go and write.
    pub max_client_bytes_per_s: Option<f64>,
}

impl PresenceBounds {
    /// Compares the result with the bound; `None` without one.
    pub(super) fn judge(&self, client_bytes_per_s: f64) -> Option<Verdict> {
        let most = self.max_client_bytes_per_s;
        at_most("the traffic to a client", client_bytes_per_s, most, "bytes a second")
    }
}

impl Traffic {
    /// From the bytes sent to clients and to servers, before and after this time.
    #[expect(clippy::cast_precision_loss, reason = "the counts are far below 2^52")]
    pub(super) fn between(
        before: SentBytes,
        after: SentBytes,
        time: Duration,
        clients: u32,
    ) -> Self {
        let per_s = |before: u64, after: u64| {
            after.saturating_sub(before) as f64 / time.as_secs_f64().max(f64::MIN_POSITIVE)
        };
        let to_clients = per_s(before.clients, after.clients);
        Self {
            clients_bytes_per_s: to_clients,
            client_bytes_per_s: to_clients / f64::from(clients.max(1)),
            servers_bytes_per_s: per_s(before.servers, after.servers),
        }
    }

    fn line(&self, when: &str) -> String {
        format!(
            "{when}: {:.0} bytes a second to all clients, {:.1} to each, {:.0} between servers",
            self.clients_bytes_per_s, self.client_bytes_per_s, self.servers_bytes_per_s
        )
    }
}

impl PresenceFigures {
    pub(super) fn report(self, bounds: PresenceBounds) -> Report<Self> {
        let title = format!("{} clients on {}", self.clients, self.setup);
        let lines = [title, self.quiet.line("without changes"), self.busy.line("with changes")];
        let verdict = bounds.judge(self.busy.client_bytes_per_s);
        Report::new("presence", self, &lines, verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{assert_json, assert_text, setup};

    #[test]
    fn traffic_is_by_second_and_client() {
        let traffic = Traffic::between(
            SentBytes { clients: 100, servers: 10 },
            SentBytes { clients: 4100, servers: 50 },
            Duration::from_secs(4),
            10,
        );
        let expected = Traffic {
            clients_bytes_per_s: 1000.0,
            client_bytes_per_s: 100.0,
            servers_bytes_per_s: 10.0,
        };
        assert_eq!(traffic, expected);
        let judge = |most| PresenceBounds { max_client_bytes_per_s: most }.judge(100.0);
        assert_eq!(judge(None), None);
        assert_eq!(judge(Some(100.0)).map(|verdict| verdict.passed), Some(true));
        assert_eq!(judge(Some(99.0)).map(|verdict| verdict.passed), Some(false));
    }

    #[test]
    fn the_report_has_its_released_form() {
        let traffic = |each: f64| Traffic {
            clients_bytes_per_s: 4.0 * each,
            client_bytes_per_s: each,
            servers_bytes_per_s: 9.0,
        };
        let figures = PresenceFigures {
            clients: 4,
            setup: setup(None),
            seconds: 30,
            quiet: traffic(2.0),
            busy: traffic(5.0),
        };
        let report = figures.report(PresenceBounds { max_client_bytes_per_s: Some(3.0) });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"presence", "clients":4, "servers":3,
                "tls":false, "seconds":30, "quiet":{"clients_bytes_per_s":8.0,
                "client_bytes_per_s":2.0, "servers_bytes_per_s":9.0},
                "busy":{"clients_bytes_per_s":20.0, "client_bytes_per_s":5.0,
                "servers_bytes_per_s":9.0}, "verdict":{"passed":false, "why":["the traffic
                to a client is 5.00 bytes a second, at most 3 bytes a second wanted"]}}"#,
        );
        assert_text(
            &report,
            &[
                "presence: 4 clients on 3 servers (no TLS)",
                "  without changes: 8 bytes a second to all clients, 2.0 to each, 9 between \
                 servers",
                "  with changes: 20 bytes a second to all clients, 5.0 to each, 9 between \
                 servers",
                "  not passed: the traffic to a client is 5.00 bytes a second, at most 3 bytes \
                 a second wanted",
            ],
        );
    }
}
