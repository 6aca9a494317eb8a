//! Runs a session over a WebSocket. Its messages carry the bytes of the client port in pieces, so
//! the session applies its limits on frames before anything large is in memory.

use crate::listener::{Connection, Permits};
use crate::session::Entrance;
use crate::session::task::{CLOSE_TIMEOUT, ChatSessions, SessionTask};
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

pub(super) async fn serve(
    chat: Arc<ChatSessions>,
    connection: impl AsyncRead + AsyncWrite + Unpin,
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
    let mut relayed = pin!(relay(socket, far));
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
) -> Result<(), Error> {
    let (mut to_browser, mut from_browser) = socket.split();
    let (mut from_session, mut to_session) = tokio::io::split(session);
    let inward = async {
        while let Some(message) = from_browser.next().await.transpose()? {
            if let Message::Binary(bytes) = message {
                to_session.write_all(&bytes).await?;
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
    async fn pongs_for_a_client_that_does_not_read_are_dropped() {
        let (mut browser, connection) = tokio::io::duplex(BUFFER_BYTES);
        let (_session, far) = tokio::io::duplex(1);
        tokio::spawn(relay(accept(connection).await, far));
        // A masked ping of 125 bytes.
        let ping = [&[0x89, 0xfd][..], &[0; 4 + 125]].concat();
        browser.write_all(&ping.repeat(2000)).await.unwrap();
        let mut pongs = Vec::new();
        drop(timeout(limits::WEB_NUDGE * 2, browser.read_to_end(&mut pongs)).await);
        assert!((1..8 * BUFFER_BYTES).contains(&pongs.len()), "{} bytes", pongs.len());
    }
}
