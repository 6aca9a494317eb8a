//! Finds out what has become of a server, by connecting to its port. The kernel refuses if the
//! process has ended, and accepts if it is only busy. A machine without power does not answer.

use super::MeshContext;
use super::slot::PeerSlot;
use futures::future::join_all;
use futures::stream::{FuturesUnordered, StreamExt as _};
use rustchat_chat::limits::PEER_SILENCE;
use rustchat_net::dns::Resolver;
use rustchat_net::socket::connect;
use std::future::ready;
use std::io::ErrorKind::ConnectionRefused;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The pause between attempts doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);
/// An answer is overdue after a round trip and this time, as with TCP's shortest timeout on Linux.
const OVERDUE: Duration = Duration::from_millis(200);
/// A server may be silent for this much longer if its machine answers, or its line is loaded.
const BUSY_TIME: Duration = Duration::from_millis(600);

/// Waits until a server that is pinged often has been silent for too long, and records that in the
/// slot. Also returns if there is no connection.
pub(super) async fn until_silent(slot: &PeerSlot, resolver: &Resolver) {
    while let Some(before) = slot.health() {
        let is_silent = || slot.health().is_none_or(|health| health.heard == before.heard);
        let wait = OVERDUE + before.slack / 2;
        // Pings overlap, so only the variation of the round trips lies between their answers.
        let gap = wait.saturating_sub(before.base_round_trip.unwrap_or_default()).max(OVERDUE);
        sleep_until(before.heard + gap).await;
        if !is_silent() {
            continue;
        }
        // The second wait counts from here, so a server that was stalled itself blames nobody.
        let end = Instant::now() + wait;
        let is_busy =
            before.is_loaded || timeout(wait, is_open(slot.addresses(resolver))).await == Ok(true);
        sleep_until(if is_busy { end + BUSY_TIME } else { end }).await;
        if is_silent() {
            *slot.silent_at.lock() = Some(Instant::now());
            return;
        }
    }
}

/// Whether one of a server's possible addresses accepts a connection.
async fn is_open(addresses: Vec<SocketAddr>) -> bool {
    let attempts: FuturesUnordered<_> = addresses.into_iter().map(|to| connect(None, to)).collect();
    attempts.any(|answer| ready(answer.is_ok())).await
}

/// Records it in the slot if the server's port is closed. Tries until a lease would be nearly over:
/// a process that ends may close thousands of connections before its port.
pub(super) async fn run(context: MeshContext, slot: Arc<PeerSlot>, slack: Duration) {
    let end = Instant::now() + PEER_SILENCE;
    let mut pause = FIRST_PAUSE;
    while slot.current().is_none() && Instant::now() < end {
        let begin = Instant::now();
        if is_closed(slot.addresses(&context.resolver), OVERDUE + slack).await {
            *slot.port_closed_at.lock() = Some(begin);
            context.shared.peers.send_modify(|_| ());
            return;
        }
        sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

/// Whether one of a server's possible addresses refuses a connection, and none accepts one.
async fn is_closed(addresses: Vec<SocketAddr>, deadline: Duration) -> bool {
    let attempts = addresses.into_iter().map(|to| timeout(deadline, connect(None, to)));
    let answers: Vec<_> = join_all(attempts).await.into_iter().flatten().collect();
    let errors = || answers.iter().map(|answer| answer.as_ref().err());
    errors().all(|error| error.is_some())
        && errors().flatten().any(|error| error.kind() == ConnectionRefused)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_net::socket::listen;
    use tokio::net::TcpSocket;

    #[tokio::test]
    #[expect(clippy::disallowed_methods, reason = "a socket that does not listen")]
    async fn a_port_is_closed_only_if_no_address_of_the_server_accepts() {
        let any = "127.0.0.1:0".parse().unwrap();
        let listener = listen(any).unwrap();
        let open = listener.local_addr().unwrap();
        // Bound, so that nobody else listens there.
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(any).unwrap();
        let closed = socket.local_addr().unwrap();
        assert!(is_open(vec![closed, open]).await);
        assert!(!is_open(vec![closed]).await);
        let is_closed = |addresses| is_closed(addresses, Duration::from_secs(10));
        assert!(is_closed(vec![closed]).await);
        assert!(!is_closed(vec![open]).await);
        assert!(!is_closed(vec![closed, open]).await, "a name may have an address too many");
        assert!(!is_closed(Vec::new()).await, "no address is known");
    }
}
