//! Dials the servers with higher node IDs, and dials again when a connection is lost. Also
//! announces this server's address to servers with lower node IDs that have not connected.

use super::handshake::{self, Halves, HelloError};
use super::slot::PeerSlot;
use super::{HelloStage, MeshContext, listener, socket};
use futures::stream::{FuturesUnordered, StreamExt as _};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::{
    PEER_ANNOUNCE_INTERVAL, PEER_BACKOFF_MAX, PEER_BACKOFF_MIN, PEER_HELLO, PEER_REDIAL,
};
use rustchat_net::socket::{TcpStream, connect};
use rustchat_net::tls::Stream;
use rustchat_wire::peer::PeerHello;
use std::io::{Error, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Attempts at one server that run at once: as many as begin before the first one times out.
const MAX_ATTEMPTS: usize = PEER_HELLO.as_millis().div_ceil(PEER_REDIAL.as_millis()) as usize;

/// Maintains the connection to a server with a higher node ID, forever.
pub(super) async fn run(context: MeshContext, slot: Arc<PeerSlot>) {
    loop {
        let (ends, theirs) = dial(&context, &slot).await;
        listener::serve(&context, theirs, context.shared.number(), ends).await;
        sleep(PEER_BACKOFF_MIN).await;
    }
}

/// Tries until a handshake succeeds. Attempts overlap: a far server needs seconds for one, and yet
/// a path that works again must be used soon.
async fn dial(context: &MeshContext, slot: &PeerSlot) -> (Halves, PeerHello) {
    let node_id = slot.node_id;
    let mut running = FuturesUnordered::new();
    let mut attempt: usize = 0;
    let mut next = Instant::now();
    loop {
        tokio::select! {
            () = sleep_until(next), if running.len() < MAX_ATTEMPTS => {
                running.push(open_connection(context, slot, attempt));
                attempt = attempt.saturating_add(1);
                next = Instant::now() + PEER_REDIAL;
            }
            // The new address is tried at once, and first.
            () = slot.moved.notified() => {
                attempt = 0;
                next = Instant::now();
            }
            Some(opened) = running.next() => match opened {
                Ok(connection) => return connection,
                Err(error) => {
                    let seat = node_id.0;
                    tracing::debug!(seat, %error, attempt, "no connection to server {node_id}");
                    context.record_refusal(error.about(node_id));
                    if running.is_empty() {
                        next = Instant::now() + back_off(attempt, rand::random());
                    }
                }
            },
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
        sleep(PEER_ANNOUNCE_INTERVAL).await;
        if slot.current().is_none()
            && let Err(error) = open_connection(&context, &slot, attempt).await
        {
            tracing::debug!(seat = node_id.0, %error, "asked server {node_id} to connect");
            attempt = attempt.wrapping_add(1);
        }
    }
}

/// Connects and does the handshake. If there are several addresses, each attempt tries another one.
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
    let open = async {
        let stream = connect(None, address).await?;
        socket::prepare(&stream)?;
        authenticate(context, slot.node_id, stream).await
    };
    timeout(PEER_HELLO, open).await.map_err(timed_out)?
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
        assert!(PEER_BACKOFF_MAX + PEER_REDIAL < Duration::from_secs(1));
    }
}
