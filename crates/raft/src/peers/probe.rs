//! Finds out whether a server's process has ended, after its connection was closed or reset. The
//! kernel then refuses new connections, which a lost packet or a busy process never causes.

use super::MeshContext;
use super::slot::PeerSlot;
use futures::future::join_all;
use rustchat_chat::limits::{PEER_CONNECT, PEER_SILENCE};
use rustchat_net::socket::connect;
use std::io::ErrorKind::ConnectionRefused;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The pause between attempts doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);

/// Records it in the slot if the server's port is closed. Tries until a lease would be nearly over:
/// a process that ends may close thousands of connections before its port.
pub(super) async fn run(context: MeshContext, slot: Arc<PeerSlot>) {
    let end = Instant::now() + PEER_SILENCE;
    let mut pause = FIRST_PAUSE;
    while slot.current().is_none() && Instant::now() < end {
        let begin = Instant::now();
        if is_closed(slot.addresses(&context.resolver)).await {
            *slot.port_closed_at.lock() = Some(begin);
            context.shared.peers.send_modify(|_| ());
            return;
        }
        sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

/// Whether one of a server's possible addresses refuses a connection, and none accepts one.
async fn is_closed(addresses: Vec<SocketAddr>) -> bool {
    let attempts = addresses.into_iter().map(|to| timeout(PEER_CONNECT, connect(None, to)));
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
        assert!(is_closed(vec![closed]).await);
        assert!(!is_closed(vec![open]).await);
        assert!(!is_closed(vec![closed, open]).await, "a name may have an address too many");
        assert!(!is_closed(Vec::new()).await, "no address is known");
    }
}
