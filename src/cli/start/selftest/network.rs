//! Measures the network from this machine to each server in `nodes.conf`. Needs no leader.

use super::args::TestOptions;
use super::results::{CheckResult, MAX_DELAY, Subject, percentile};
use futures::future::join_all;
use rustchat_cli_core::config::Node;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::TrustArgs;
use rustchat_net::path_mtu::{self, Direction, FullPackets};
use rustchat_net::security::Security;
use rustchat_net::survey::ask;
use rustchat_report::judge::SKEW_MS;
use serde_json::json;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{sleep, timeout};

/// Long enough for a second name server, and for two lost packets in a row.
const TIMEOUT: Duration = Duration::from_secs(6);
/// Pause between two connections: up to a hundred in the default time.
const PAUSE: Duration = Duration::from_millis(45);
/// The longest round trip that distance explains, as between Europe and Australia.
const MAX_DISTANCE: Duration = Duration::from_millis(300);

pub(super) async fn test(
    options: &TestOptions,
    trust: &TrustArgs,
) -> Result<Vec<Subject>, Failure> {
    let nodes = Machine::find(options.nodes.as_deref())?.nodes()?;
    let security = trust.of_operator(options.nodes.as_deref())?;
    let tested = join_all(nodes.nodes.iter().map(|node| server(node, options, security))).await;
    // The large transfers come last, so that they cannot delay the round trips to any server.
    let each = nodes.nodes.iter().zip(tested).map(|(node, (mut checks, open))| async move {
        if let Some(address) = open {
            let (to, from) = tokio::join!(
                path_mtu::test(address, Direction::ToServer, security),
                path_mtu::test(address, Direction::FromServer, security),
            );
            checks.push(mtu(&to, &from));
        }
        Subject { name: format!("server {} ({})", node.node_id, node.host), checks }
    });
    Ok(join_all(each).await)
}

/// Runs the checks that need only small packets. Also returns the client address, if it is open.
async fn server(
    node: &Node,
    options: &TestOptions,
    security: Security,
) -> (Vec<CheckResult>, Option<SocketAddr>) {
    let addresses: Vec<SocketAddr> =
        match within(lookup_host((node.host.as_str(), node.client))).await {
            Ok(addresses) => addresses.collect(),
            Err(why) => {
                let text = format!("cannot be looked up: {why}");
                return (vec![CheckResult::new("name", false, text)], None);
            }
        };
    let peers: Vec<_> = addresses.iter().map(|at| SocketAddr::new(at.ip(), node.peer)).collect();
    let (client, peer) = tokio::join!(connect(&addresses), connect(&peers));
    let mut checks =
        vec![port("client_port", node.client, &client), port("peer_port", node.peer, &peer)];
    let open = client.as_ref().ok().copied();
    let answering = match client {
        Ok(address) => {
            checks.extend(identity(node, address, security).await);
            Some(address)
        }
        Err(why) if why.kind() == ErrorKind::ConnectionRefused => addresses.first().copied(),
        Err(_) => None,
    };
    if let Some(address) = answering {
        checks.push(round_trips(address, options).await);
    }
    (checks, open)
}

/// Describes what happens to full-size packets on their way to a server and from it.
fn mtu(to: &FullPackets, from: &FullPackets) -> CheckResult {
    use FullPackets::{Delivered, Dropped, Unknown};
    let (direction, bytes) = match (to, from) {
        (Dropped { working_bytes: to }, Dropped { working_bytes: from }) => {
            ("to and from", to.min(from))
        }
        (Dropped { working_bytes }, _) => ("to", working_bytes),
        (_, Dropped { working_bytes }) => ("from", working_bytes),
        (Unknown(why), _) | (_, Unknown(why)) => {
            return CheckResult::new("mtu", false, format!("could not be tested: {why}"));
        }
        (Delivered, Delivered) => {
            return CheckResult::new("mtu", true, "full-size packets pass both ways".to_owned());
        }
    };
    let text = format!(
        "full-size packets {direction} this server are dropped, but packets of {bytes} bytes pass: \
         lower the MTU to {bytes} on both machines, clamp the TCP MSS on the tunnel or router, or \
         allow ICMP \"fragmentation needed\" and \"packet too big\" in the firewalls"
    );
    CheckResult { name: "mtu", ok: false, text, measured: json!({ "working_bytes": bytes }) }
}

async fn within<T>(work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(TIMEOUT, work).await?
}

async fn connect(addresses: &[SocketAddr]) -> io::Result<SocketAddr> {
    within(TcpStream::connect(addresses)).await?.peer_addr()
}

fn port(name: &'static str, port: u16, result: &io::Result<SocketAddr>) -> CheckResult {
    let text = match result {
        Ok(_) => format!("{port} is open"),
        Err(why) if why.kind() == ErrorKind::ConnectionRefused => {
            format!(
                "{port} refuses connections: start the server, or open the port in the firewall"
            )
        }
        Err(why) => format!("{port}: {why}; check the machine, routes and firewalls"),
    };
    CheckResult::new(name, result.is_ok(), text)
}

/// Checks that the expected server answers, and compares its clock with this machine's.
async fn identity(node: &Node, address: SocketAddr, security: Security) -> Vec<CheckResult> {
    let row = ask(address.to_string(), TIMEOUT, None, security).await;
    let Some(status) = row.fresh() else {
        let why = row.error.map(|failure| failure.text).unwrap_or_default();
        return vec![CheckResult::new("answer", false, why)];
    };
    let text = format!("server {} of cluster {:?}", status.node_id, status.cluster_name);
    let answer = CheckResult::new("answer", status.node_id == node.node_id, text);
    let clock = row.skew_ms.map(|skew| {
        let off = Duration::from_millis(skew.unsigned_abs());
        // The server read its clock at some time during the request.
        let certain = off.saturating_sub(row.round_trip.unwrap_or_default() / 2);
        CheckResult {
            name: "clock",
            ok: certain <= Duration::from_millis(SKEW_MS.unsigned_abs()),
            text: format!("{skew:+} ms from this machine's (limit {SKEW_MS})"),
            measured: json!({ "difference_seconds": off.as_secs_f64() }),
        }
    });
    [answer].into_iter().chain(clock).collect()
}

/// Times TCP handshakes. A refusal takes a round trip, too, so the server need not run. A lost
/// packet shows as a second or more.
async fn round_trips(address: SocketAddr, options: &TestOptions) -> CheckResult {
    let begun = Instant::now();
    let mut times = Vec::new();
    loop {
        let start = Instant::now();
        match within(TcpStream::connect(address)).await {
            Err(why) if why.kind() != ErrorKind::ConnectionRefused => {
                let text = format!("connection {} failed: {why}", times.len() + 1);
                return CheckResult::new("round_trip", false, text);
            }
            _ => times.push(start.elapsed()),
        }
        if begun.elapsed() >= options.duration {
            return judge(times, options.max_p99);
        }
        sleep(PAUSE).await;
    }
}

/// Without a given limit, a server may be far away, but its round trips must be steady.
fn judge(mut times: Vec<Duration>, limit: Option<Duration>) -> CheckResult {
    times.sort_unstable();
    let median = percentile(&times, 50).min(MAX_DISTANCE);
    // Whole milliseconds, since the limit is printed.
    let distance = Duration::from_millis(median.subsec_millis().into());
    let jitter = MAX_DELAY.max(distance / 2);
    CheckResult::of_times("round_trip", times, limit.unwrap_or(distance + jitter))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(usual_ms: u64, longest_ms: u64, limit_ms: Option<u64>) -> bool {
        let times = [usual_ms, longest_ms, usual_ms].map(Duration::from_millis);
        judge(times.to_vec(), limit_ms.map(Duration::from_millis)).ok
    }

    #[test]
    fn distance_passes_and_stalls_fail() {
        for (usual, limit) in [(0, 75), (80, 155), (300, 450)] {
            assert!(passes(usual, limit, None), "{usual}");
            assert!(!passes(usual, limit + 1, None), "{usual}");
        }
        assert!(!passes(500, 500, None));
    }

    #[test]
    fn a_given_limit_includes_the_distance() {
        assert!(!passes(80, 80, Some(75)));
        assert!(passes(400, 900, Some(900)));
    }
}
