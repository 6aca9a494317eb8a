//! Detects an MTU black hole: a network path that silently drops full-size packets.
//!
//! Each direction is tested with a transfer that is large in that direction only. The transfers use
//! pings and status requests, which every release answers without a login or a leader. A stall counts
//! as an MTU problem only if it repeats, and if the same transfer succeeds in smaller packets.

use crate::connection::{Arrival, ConnError};
use crate::dial::{self, Conn, Patience};
use crate::security::Security;
use crate::socket;
use rustchat_chat::limits::FRAME_BEFORE_LOGIN;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{Hello, Purpose, Reply, Request};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A transfer has stalled after this time without progress. It is shorter than the time after which
/// a server disconnects a client that does not log in.
const STALL: Duration = Duration::from_secs(3);
/// The packet sizes to try after a failure: the minimums of IPv4 and IPv6, and what most tunnels carry.
const SMALLER_PACKETS: [u32; 3] = [576, 1280, 1400];
/// The number of padded pings to send: enough to fill a jumbo frame of 9,000 bytes.
const PINGS: usize = 4;
/// Bytes to request from the server: more than fit into the receive buffer.
const DOWNLOAD_BYTES: usize = 64 * 1024;
/// Holds two jumbo frames, because TCP sends no segment larger than half the receive window.
const RECEIVE_BUFFER: usize = 20 * 1024;
/// This many status requests fit into the smallest packet.
const REQUESTS_PER_PACKET: usize = 24;
/// The pause after each packet of requests, which keeps the kernel from merging them.
const REQUEST_PAUSE: Duration = Duration::from_millis(30);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    ToServer,
    FromServer,
}

/// What happens to full-size packets in one direction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FullPackets {
    Delivered,
    /// They are dropped, but packets of `working_bytes`, including the IP header, are delivered.
    Dropped {
        working_bytes: u32,
    },
    /// The test failed for another reason.
    Unknown(String),
}

#[derive(Debug, thiserror::Error)]
enum TransferError {
    /// The transfer stalled while it sent large packets in this direction.
    #[error("the transfer timed out")]
    Stalled(Direction),
    #[error(transparent)]
    Connection(#[from] ConnError),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Tests one direction of the path to a server's client port.
pub async fn test(server: SocketAddr, direction: Direction, security: Security) -> FullPackets {
    diagnose(direction, |packet_bytes| transfer(server, direction, security, packet_bytes)).await
}

/// `transfer` takes the maximum packet size, or `None` for the size that the system chooses.
async fn diagnose<F: Future<Output = Result<(), TransferError>>>(
    direction: Direction,
    mut transfer: impl FnMut(Option<u32>) -> F,
) -> FullPackets {
    let Err(first) = transfer(None).await else { return FullPackets::Delivered };
    let is_stall = |error: &TransferError| matches!(error, TransferError::Stalled(stalled) if *stalled == direction);
    let mut working_bytes = None;
    if is_stall(&first) {
        for bytes in SMALLER_PACKETS {
            if transfer(Some(bytes)).await.is_err() {
                break;
            }
            working_bytes = Some(bytes);
        }
    }
    match (transfer(None).await, working_bytes) {
        (Ok(()), _) => FullPackets::Delivered,
        (Err(error), Some(working_bytes)) if is_stall(&error) => {
            FullPackets::Dropped { working_bytes }
        }
        (Err(error), _) => FullPackets::Unknown(error.to_string()),
    }
}

async fn transfer(
    server: SocketAddr,
    direction: Direction,
    security: Security,
    packet_bytes: Option<u32>,
) -> Result<(), TransferError> {
    let ip_and_tcp_headers = if server.is_ipv4() { 40 } else { 60 };
    let connect = socket::connect_with(server, |socket| {
        socket.set_recv_buffer_size(RECEIVE_BUFFER)?;
        // The maximum segment size applies to both directions.
        packet_bytes.map_or(Ok(()), |bytes| socket.set_tcp_mss(bytes - ip_and_tcp_headers))
    });
    let stream = timeout(STALL, connect).await.map_err(io::Error::from)??;
    // The only large part of the TLS handshake is the server's certificate chain.
    let handshake = dial::handshake(stream, Patience::Short, security);
    let mut conn = unless_stalled(Direction::FromServer, handshake).await??;
    match direction {
        Direction::ToServer => upload(&mut conn).await,
        Direction::FromServer => download(&mut conn).await,
    }
}

/// Sends large pings, which have small answers.
async fn upload(conn: &mut Conn) -> Result<(), TransferError> {
    // Concatenated copies of a protobuf message decode as one message.
    let ping = encode_request(&Request::Ping(u64::MAX));
    let padded = ping.repeat(FRAME_BEFORE_LOGIN / ping.len());
    send(conn, &padded, PINGS).await?;
    for _ in 0..PINGS {
        receive(conn, Direction::ToServer).await?;
    }
    Ok(())
}

/// Sends small status requests, which have large answers.
async fn download(conn: &mut Conn) -> Result<(), TransferError> {
    let request =
        encode_request(&Request::Hello(Hello { purpose: Purpose::Status, ..dial::hello() }));
    send(conn, &request, 1).await?;
    let count = DOWNLOAD_BYTES.div_ceil(receive(conn, Direction::FromServer).await?.max(1));
    // Version 0.1 skips up to one in 17 pipelined requests, so ask for more than is read.
    let requests = count + count / 8;
    // One answer may be smaller than a packet. Nothing is read during this loop, so the answers queue
    // up in the server's kernel, which then sends them in full-size packets.
    for sent in (0..requests).step_by(REQUESTS_PER_PACKET) {
        send(conn, &request, REQUESTS_PER_PACKET.min(requests - sent)).await?;
        sleep(REQUEST_PAUSE).await;
    }
    for _ in 0..count {
        receive(conn, Direction::FromServer).await?;
    }
    Ok(())
}

async fn send(conn: &mut Conn, frame: &[u8], copies: usize) -> Result<(), TransferError> {
    for _ in 0..copies {
        conn.writer.push(frame);
    }
    Ok(unless_stalled(Direction::ToServer, conn.writer.flush_all()).await??)
}

/// Reads one answer, and returns its size.
async fn receive(conn: &mut Conn, tested: Direction) -> Result<usize, TransferError> {
    let frame = loop {
        match unless_stalled(tested, conn.reader.next_arrival()).await?? {
            Arrival::Frame(frame) => break frame,
            Arrival::Partial => {}
            Arrival::End => return Err(io::Error::from(ErrorKind::UnexpectedEof).into()),
        }
    };
    let bytes = frame.len();
    match decode_reply(frame).map_err(ConnError::from)? {
        Reply::Pong(_) | Reply::Status(_) => Ok(bytes),
        _ => Err(io::Error::other("the server ended the test early").into()),
    }
}

async fn unless_stalled<T>(
    direction: Direction,
    work: impl Future<Output = T>,
) -> Result<T, TransferError> {
    timeout(STALL, work).await.map_err(|_| TransferError::Stalled(direction))
}

#[cfg(test)]
mod tests {
    use super::Direction::{FromServer, ToServer};
    use super::*;
    use std::future::ready;

    /// Tests the direction to the server, on a path that delivers the packet sizes that `passes` accepts.
    async fn on_path(stalls: Direction, mut passes: impl FnMut(u32) -> bool) -> FullPackets {
        diagnose(ToServer, |bytes| {
            ready(passes(bytes.unwrap_or(1500)).then_some(()).ok_or(TransferError::Stalled(stalls)))
        })
        .await
    }

    #[tokio::test]
    async fn a_black_hole_is_reported_with_a_size_that_works() {
        for (mtu, working_bytes) in [(1499, 1400), (1399, 1280), (1000, 576)] {
            assert_eq!(
                on_path(ToServer, |bytes| bytes <= mtu).await,
                FullPackets::Dropped { working_bytes }
            );
        }
    }

    #[tokio::test]
    async fn other_stalls_are_not_blamed_on_the_mtu() {
        let mut has_stalled = false;
        let once = on_path(ToServer, |_| std::mem::replace(&mut has_stalled, true)).await;
        assert_eq!(once, FullPackets::Delivered);
        assert!(matches!(on_path(ToServer, |_| false).await, FullPackets::Unknown(_)));
        assert!(matches!(on_path(FromServer, |bytes| bytes < 600).await, FullPackets::Unknown(_)));
    }
}
