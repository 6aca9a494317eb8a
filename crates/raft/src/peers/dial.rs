//! Dials the servers with higher node IDs, and dials again when a connection is lost. Also
//! announces this server's address to servers with lower node IDs that have not connected.

use super::handshake::{self, Halves, HelloError};
use super::slot::PeerSlot;
use super::{HelloStage, MeshContext, listener, socket};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::{
    PEER_ANNOUNCE_INTERVAL, PEER_BACKOFF_MAX, PEER_BACKOFF_MIN, PEER_CONNECT, PEER_HELLO,
};
use rustchat_net::socket::{TcpStream, connect};
use rustchat_net::tls::Stream;
use rustchat_wire::peer::PeerHello;
use std::io::{Error, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// Maintains the connection to a server with a higher node ID, forever.
pub(super) async fn run(context: MeshContext, slot: Arc<PeerSlot>) {
    let node_id = slot.node_id;
    let mut attempt: usize = 0;
    loop {
        match open_connection(&context, &slot, attempt).await {
            Ok((ends, theirs)) => {
                let number = context.shared.number();
                listener::serve(&context, theirs, number, ends).await;
                attempt = 0;
            }
            Err(error) => {
                tracing::debug!(
                    seat = node_id.0,
                    %error,
                    attempt,
                    "no connection to server {node_id}"
                );
                context.record_refusal(error.about(node_id));
                attempt = attempt.saturating_add(1);
            }
        }
        let wait = back_off(attempt, rand::random());
        // The new address is tried at once, and first.
        if timeout(wait, slot.moved.notified()).await.is_ok() {
            attempt = 0;
        }
    }
}

/// Dials a server with a lower node ID whenever there is no connection with it. That server
/// refuses, because it is the one that dials, but it learns this server's address from the hello
/// and dials there.
pub(super) async fn invite(context: MeshContext, slot: Arc<PeerSlot>) {
    let node_id = slot.node_id;
    let mut attempt: usize = 0;
    loop {
        tokio::time::sleep(PEER_ANNOUNCE_INTERVAL).await;
        if slot.current().is_none()
            && let Err(error) = open_connection(&context, &slot, attempt).await
        {
            tracing::debug!(seat = node_id.0, %error, "asked server {node_id} to connect");
            attempt = attempt.wrapping_add(1);
        }
    }
}

/// Connects and does the handshake. If there are several addresses, each attempt tries another one,
/// because an attempt must be short.
async fn open_connection(
    context: &MeshContext,
    slot: &PeerSlot,
    attempt: usize,
) -> Result<(Halves, PeerHello), HelloError> {
    let addresses = slot.addresses(&context.resolver);
    let address = addresses.get(attempt % addresses.len().max(1)).copied();
    let address = address.ok_or_else(|| {
        Error::new(ErrorKind::NotFound, "no address is known for its host name yet")
    })?;
    let stream = timeout(PEER_CONNECT, connect(None, address)).await.map_err(timed_out)??;
    socket::prepare(&stream)?;
    timeout(PEER_HELLO, authenticate(context, slot.node_id, stream)).await.map_err(timed_out)?
}

/// Authenticates both sides and exchanges hellos.
async fn authenticate(
    context: &MeshContext,
    node_id: NodeId,
    stream: TcpStream,
) -> Result<(Halves, PeerHello), HelloError> {
    let stream = match &context.peers {
        None => Stream::from(stream),
        Some(peers) => {
            let proved = peers.connect(stream, node_id).await;
            proved.map_err(|error| {
                HelloError::unauthenticated(error, node_id, &format!("server {node_id}"))
            })?
        }
    };
    let mut ends = Halves::new(stream)?;
    let ours = (context.hello)(node_id);
    let judge = |theirs: &_| context.check_hello(node_id, theirs, HelloStage::Connecting);
    let theirs = handshake::initiate(&mut ends, &ours, &judge).await?;
    Ok((ends, theirs))
}

fn timed_out(_: tokio::time::error::Elapsed) -> Error {
    Error::from(ErrorKind::TimedOut)
}

/// How long to wait before the next attempt. `chance` is a random number in 0..1.
fn back_off(attempt: usize, chance: f64) -> Duration {
    let doubled = PEER_BACKOFF_MIN * (1 << attempt.min(8));
    let longest = doubled.min(PEER_BACKOFF_MAX);
    PEER_BACKOFF_MIN + (longest.saturating_sub(PEER_BACKOFF_MIN)).mul_f64(chance)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_grows_and_stays_within_its_bounds() {
        for attempt in [0, 1, 2, 5, 100, usize::MAX] {
            for chance in [0.0, 0.5, 0.999] {
                let wait = back_off(attempt, chance);
                assert!(wait >= PEER_BACKOFF_MIN && wait <= PEER_BACKOFF_MAX, "{attempt} {wait:?}");
            }
        }
        assert_eq!(back_off(0, 0.999), PEER_BACKOFF_MIN);
        assert!(back_off(5, 0.999) > back_off(1, 0.999));
        // A network path that recovers is used again within 1 s, at any point of the backoff.
        assert!(PEER_BACKOFF_MAX + PEER_CONNECT.max(PEER_HELLO) < Duration::from_secs(1));
    }
}
