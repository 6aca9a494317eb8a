//! Dials the servers with higher node IDs, and dials again when a connection is lost. Also
//! announces this server's address to servers with lower node IDs that have not connected.

use super::handshake::{Halves, HelloError};
use super::{Context, HelloStage, PeerSlot, handshake, listener};
use rustchat_chat::limits::{
    FRAME_BEFORE_LOGIN, PEER_ANNOUNCE_INTERVAL, PEER_BACKOFF_MAX, PEER_BACKOFF_MIN, PEER_CONNECT,
    PEER_FRAGMENT, PEER_HELLO, PEER_TCP_USER_TIMEOUT,
};
use rustchat_net::connection;
use rustchat_net::tls::Stream;
use rustchat_wire::peer::PeerHello;
use std::io::{Error, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Maintains the connection to a server with a higher node ID, forever.
pub(super) async fn run(context: Context, slot: Arc<PeerSlot>) {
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
                tracing::debug!(seat = node_id, %error, attempt, "no connection to server {node_id}");
                context.note(error.about(node_id));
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
pub(super) async fn invite(context: Context, slot: Arc<PeerSlot>) {
    let node_id = slot.node_id;
    let mut attempt: usize = 0;
    loop {
        tokio::time::sleep(PEER_ANNOUNCE_INTERVAL).await;
        if slot.current().is_none()
            && let Err(error) = open_connection(&context, &slot, attempt).await
        {
            tracing::debug!(seat = node_id, %error, "asked server {node_id} to connect");
            attempt = attempt.wrapping_add(1);
        }
    }
}

/// Connects and does the handshake. If there are several addresses, each attempt tries another one,
/// because an attempt must be short.
async fn open_connection(
    context: &Context,
    slot: &PeerSlot,
    attempt: usize,
) -> Result<(Halves, PeerHello), HelloError> {
    let known = slot.addresses(&context.names);
    let address = known.get(attempt % known.len().max(1)).copied();
    let address = address.ok_or_else(|| {
        Error::new(ErrorKind::NotFound, "no address is known for its host name yet")
    })?;
    let stream = timeout(PEER_CONNECT, TcpStream::connect(address)).await.map_err(timed_out)??;
    prepare(&stream)?;
    timeout(PEER_HELLO, authenticate(context, slot.node_id, stream)).await.map_err(timed_out)?
}

/// Authenticates both sides and exchanges hellos.
async fn authenticate(
    context: &Context,
    node_id: u32,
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
    let mut ends = connection::frames(stream, FRAME_BEFORE_LOGIN)?;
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

/// Limits the unsent data in the kernel, which urgent frames cannot overtake, and how long the
/// kernel keeps data for a dead server, which would otherwise be minutes.
pub(super) fn prepare(stream: &TcpStream) -> std::io::Result<()> {
    let socket = socket2::SockRef::from(stream);
    #[cfg(target_os = "linux")]
    {
        socket.set_tcp_notsent_lowat(u32::try_from(PEER_FRAGMENT).unwrap_or(u32::MAX))?;
        socket.set_tcp_user_timeout(Some(PEER_TCP_USER_TIMEOUT))?;
    }
    #[cfg(not(target_os = "linux"))]
    socket.set_send_buffer_size(2 * PEER_FRAGMENT)?;
    Ok(())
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
