//! Runs a session over a WebSocket. Its messages carry the bytes of the client port in pieces, so
//! the session applies its limits on frames before anything large is in memory.

use crate::listener::{Connection, Permits};
use crate::session::Entrance;
use crate::session::task::{CLOSE_TIMEOUT, ChatSessions, SessionTask};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use futures::{SinkExt, StreamExt};
use rustchat_chat::limits;
use rustchat_net::connection::{ConnError, FrameReader, FrameWriter};
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream};
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

/// The buffers that an idle connection keeps.
const BUFFER_BYTES: usize = 4096;

/// The first bytes of the client's stream, if the socket's URL has them. That saves a round trip.
/// The client also sends them in the socket, since servers up to version 0.3.0 ignore the query.
pub(super) fn early_hello(query: Option<&str>) -> Result<Vec<u8>, base64::DecodeError> {
    let value = query.unwrap_or_default().split('&').find_map(|pair| pair.strip_prefix("hello="));
    BASE64_URL_SAFE_NO_PAD.decode(value.unwrap_or_default())
}

pub(super) async fn serve(
    chat: Arc<ChatSessions>,
    connection: impl AsyncRead + AsyncWrite + Unpin,
    early_hello: Vec<u8>,
    peer: SocketAddr,
    permits: Permits,
) -> Result<(), ConnError> {
    let socket = accept(connection).await;
    let (near, far) = tokio::io::duplex(limits::WEB_MESSAGE);
    let (read, write) = tokio::io::split(near);
    let reader = FrameReader::new(read, limits::FRAME_BEFORE_LOGIN);
    let frames = Connection { reader, writer: FrameWriter::new(write) };
    let session = SessionTask::new(chat, frames, peer, permits, Entrance::Web);
    let mut session = pin!(async { session.run().await.map(drop) });
    let mut relayed = pin!(relay(socket, far, &early_hello));
    tokio::select! {
        ended = &mut session => {
            drop(timeout(CLOSE_TIMEOUT, relayed).await);
            ended
        }
        ended = &mut relayed => {
            tracing::debug!(%peer, ?ended, "a WebSocket was closed");
            session.await
        }
    }
}

async fn accept<S: AsyncRead + AsyncWrite + Unpin>(connection: S) -> WebSocketStream<S> {
    let config = WebSocketConfig::default()
        .read_buffer_size(BUFFER_BYTES)
        .write_buffer_size(0)
        // Else the answers to pings pile up while the client does not read.
        .max_write_buffer_size(4 * BUFFER_BYTES)
        .max_frame_size(Some(limits::WEB_MESSAGE))
        .max_message_size(Some(limits::WEB_MESSAGE));
    WebSocketStream::from_raw_socket(connection, Role::Server, Some(config)).await
}

/// Copies in both directions until both have ended, or one has failed.
async fn relay(
    socket: WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
    session: DuplexStream,
    early_hello: &[u8],
) -> Result<(), Error> {
    let (mut to_browser, mut from_browser) = socket.split();
    let (mut from_session, mut to_session) = tokio::io::split(session);
    let inward = async {
        to_session.write_all(early_hello).await?;
        let mut to_skip = early_hello.len();
        while let Some(message) = from_browser.next().await.transpose()? {
            if let Message::Binary(bytes) = message {
                let skipped = to_skip.min(bytes.len());
                to_skip -= skipped;
                to_session.write_all(&bytes.slice(skipped..)).await?;
            }
        }
        Ok(to_session.shutdown().await?)
    };
    let outward = async {
        let mut nudges = interval_at(Instant::now() + limits::WEB_NUDGE, limits::WEB_NUDGE);
        nudges.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let mut bytes = Vec::with_capacity(BUFFER_BYTES);
            tokio::select! {
                count = from_session.read_buf(&mut bytes) => if count? == 0 {
                    return to_browser.close().await;
                },
                _ = nudges.tick() => {}
            }
            to_browser.send(Message::Binary(bytes.into())).await?;
        }
    };
    tokio::try_join!(inward, outward).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_hello_in_the_url_reaches_the_session_at_once_and_only_once() {
        assert!(early_hello(Some("hello=%")).is_err());
        let hello = early_hello(Some("other=1&hello=aGVsbG8")).unwrap();
        let (browser, connection) = tokio::io::duplex(BUFFER_BYTES);
        let (mut session, far) = tokio::io::duplex(BUFFER_BYTES);
        tokio::spawn(async move { relay(accept(connection).await, far, &hello).await });
        let mut word = [0; 5];
        timeout(limits::LOGIN_TIME, session.read_exact(&mut word)).await.unwrap().unwrap();
        assert_eq!(&word, b"hello");

        let mut browser = WebSocketStream::from_raw_socket(browser, Role::Client, None).await;
        for piece in ["hel", "loto", "ken"] {
            browser.send(Message::binary(piece)).await.unwrap();
        }
        timeout(limits::LOGIN_TIME, session.read_exact(&mut word)).await.unwrap().unwrap();
        assert_eq!(&word, b"token");
    }

    #[tokio::test(start_paused = true)]
    async fn pongs_for_a_client_that_does_not_read_are_dropped() {
        let (mut browser, connection) = tokio::io::duplex(BUFFER_BYTES);
        let (_session, far) = tokio::io::duplex(1);
        tokio::spawn(relay(accept(connection).await, far, &[]));
        // A masked ping of 125 bytes.
        let ping = [&[0x89, 0xfd][..], &[0; 4 + 125]].concat();
        browser.write_all(&ping.repeat(2000)).await.unwrap();
        let mut pongs = Vec::new();
        drop(timeout(limits::WEB_NUDGE * 2, browser.read_to_end(&mut pongs)).await);
        assert!((1..8 * BUFFER_BYTES).contains(&pongs.len()), "{} bytes", pongs.len());
    }
}
