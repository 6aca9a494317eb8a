//! The report of the job about presence, as JSON or text, and its bound.

use crate::figures::secured;
use crate::verdict::{Verdict, above};
use serde::Serialize;
use std::time::Duration;

#[derive(Clone, Debug, Serialize)]
pub struct PresenceReport {
    /// Always `rustchat`.
    pub system: &'static str,
    /// Always `presence`.
    pub job: &'static str,
    /// Connected clients, each of a user of its own.
    pub clients: u32,
    pub servers: usize,
    /// Whether connections were encrypted.
    pub tls: bool,
    /// How long each measurement took.
    pub seconds: u64,
    /// The traffic while nobody came, went or wrote.
    pub quiet: Traffic,
    /// The same while a tenth of the clients were writing, and a hundredth went each second and
    /// came back a second later.
    pub busy: Traffic,
    /// Whether the results meet the bound; `None` without one.
    pub verdict: Option<Verdict>,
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
pub struct Bounds {
    /// Most bytes a second to each client while others come, go and write.
    pub max_client_bytes_per_s: Option<f64>,
}

impl Bounds {
    /// Compares the result with the bound; `None` without one.
    pub(super) fn judge(&self, client_bytes_per_s: f64) -> Option<Verdict> {
        let most = Some(self.max_client_bytes_per_s?);
        let why = above("the traffic to a client", client_bytes_per_s, most, "bytes a second");
        Some(why.into_iter().collect::<Vec<_>>().into())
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
            "  {when}: {:.0} bytes a second to all clients, {:.1} to each, {:.0} between servers",
            self.clients_bytes_per_s, self.client_bytes_per_s, self.servers_bytes_per_s
        )
    }
}

impl PresenceReport {
    pub fn text(&self) -> String {
        let clients = self.clients;
        let servers = self.servers;
        let tls = secured(self.tls);
        let head = format!("presence: {clients} clients on {servers} servers ({tls})");
        let lines = [head, self.quiet.line("without changes"), self.busy.line("with changes")];
        lines.join("\n") + &Verdict::line(self.verdict.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let judge = |most| Bounds { max_client_bytes_per_s: most }.judge(100.0);
        assert_eq!(judge(None), None);
        assert_eq!(judge(Some(100.0)).map(|verdict| verdict.passed), Some(true));
        assert_eq!(judge(Some(99.0)).map(|verdict| verdict.passed), Some(false));
    }
}
