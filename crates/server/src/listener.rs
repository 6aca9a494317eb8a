//! Accepts client connections. Clients over the limit wait a moment, then get `Busy` and retry.

use super::login_limits::queue::LoginQueue;
use super::login_limits::{LoginPermit, PendingLogins};
use super::port::Port;
use rustchat_chat::limits;
use rustchat_net::connection::{ConnError, FrameReader, FrameWriter, frames};
use rustchat_net::listener::Listener;
use rustchat_net::socket::TcpStream;
use rustchat_net::tls::{self, ReadHalf, Stream, WriteHalf};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Time for a rejected client to read the answer.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Backoff after a failed accept (for example, out of file descriptors). It doubles up to
/// `ACCEPT_RETRY_MAX`.
const ACCEPT_RETRY: Duration = Duration::from_millis(5);
const ACCEPT_RETRY_MAX: Duration = Duration::from_secs(1);

const NEEDS_TLS: &str = "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\n\
    connection: close\r\n\r\nThis port needs TLS: write https:// in place of http://.\n";

/// A port for clients. It outlives the nodes of a server that waits for its database.
#[derive(Clone)]
pub(crate) struct ClientListener {
    port: Arc<Port>,
    tls: Option<tls::Server>,
    is_for_http: bool,
}

impl ClientListener {
    pub(crate) fn new(listener: Listener) -> Self {
        Self { port: Arc::new(Port::new(listener)), tls: None, is_for_http: false }
    }

    /// Adds TLS, if configured.
    pub(crate) fn with_tls(self, tls: Option<tls::Server>) -> Self {
        Self { tls, ..self }
    }

    /// Recognizes plain HTTP in place of TLS. A port on loopback serves it, since a proxy cannot
    /// verify the certificate at that address. Any other port tells the client its mistake.
    pub(crate) fn for_http(self) -> Self {
        Self { is_for_http: true, ..self }
    }

    pub(crate) const fn tls(&self) -> Option<&tls::Server> {
        self.tls.as_ref()
    }

    pub(crate) fn port(&self) -> &Port {
        &self.port
    }

    /// Performs the TLS handshake, if TLS is configured. The caller sets the timeout.
    ///
    /// # Errors
    /// The client does not speak TLS, or disconnected.
    pub(crate) async fn handshake(&self, mut stream: TcpStream) -> io::Result<Stream> {
        let Some(tls) = &self.tls else { return Ok(stream.into()) };
        if !self.is_for_http || !begins_with_method(&mut stream).await? {
            return tls.accept(stream).await;
        }
        if self.port.address().ip().is_loopback() {
            return Ok(stream.into());
        }
        close_with(stream.into(), NEEDS_TLS).await?;
        Err(io::Error::new(io::ErrorKind::InvalidData, "the client has sent plain HTTP"))
    }

    /// Accepts the next connection. Backs off and retries when accepting fails.
    pub(crate) async fn accept(&self) -> (TcpStream, SocketAddr) {
        let mut wait = ACCEPT_RETRY;
        loop {
            match self.port.accept().await {
                Ok((stream, peer)) => {
                    limit_unsent_bytes(&stream);
                    return (stream, peer);
                }
                Err(error) => {
                    tracing::warn!(%error, "a connection could not be accepted");
                    sleep(wait).await;
                    wait = (wait * 2).min(ACCEPT_RETRY_MAX);
                }
            }
        }
    }
}

/// Whether the client begins with an HTTP method. No TLS record begins with a letter.
async fn begins_with_method(stream: &mut TcpStream) -> io::Result<bool> {
    let mut first = [0];
    stream.peek(&mut first).await?;
    Ok(first[0].is_ascii_alphabetic())
}

/// Like [`close`], with a last answer in text.
pub(crate) async fn close_with(mut stream: Stream, answer: &str) -> io::Result<()> {
    stream.write_all(answer.as_bytes()).await?;
    stream.shutdown().await?;
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop)
}

/// The two directions of a client's connection, in frames.
pub(crate) struct Connection<R = ReadHalf, W = WriteHalf> {
    pub reader: FrameReader<R>,
    pub writer: FrameWriter<W>,
}

impl Connection {
    pub(crate) fn before_login(stream: Stream) -> io::Result<Self> {
        let (reader, writer) = frames(stream, limits::FRAME_BEFORE_LOGIN)?;
        Ok(Self { reader, writer })
    }
}

/// Sends what is left, then waits for the client to close: closing while it still sends would reset
/// the connection and lose the last message.
pub(crate) async fn close(
    reader: &mut FrameReader<impl AsyncRead + Unpin>,
    writer: &mut FrameWriter<impl AsyncWrite + Unpin>,
) -> Result<(), ConnError> {
    writer.finish().await?;
    while reader.next().await?.is_some() {}
    Ok(())
}

/// Permits that a session holds.
pub(crate) struct Permits {
    /// For a session; held until the end.
    pub _session: OwnedSemaphorePermit,
    /// For a connection that has not logged in; released at the login.
    pub before_login: Option<LoginPermit>,
}

/// The protocol of a listener's clients.
pub(super) trait Protocol: Send + Sync + 'static {
    /// Open connections, logged in or not.
    const CONNECTIONS: usize = limits::SESSIONS;

    /// Serves a client until it disconnects or the server stops.
    fn serve(
        self: Arc<Self>,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) -> impl Future<Output = ()> + Send;

    /// Tells a client that the server is full, then waits for it to close: closing with its
    /// first bytes unread would reset the connection and lose the answer.
    fn reject(stream: Stream) -> impl Future<Output = Result<(), ConnError>> + Send;
}

/// Without this limit, the kernel buffers megabytes for a slow client, and its session cannot tell
/// that it is behind.
fn limit_unsent_bytes(stream: &TcpStream) {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustchat_net::socket::set_options(stream, |socket| {
        socket.set_tcp_notsent_lowat(limits::CLIENT_UNSENT_BYTES)
    }) {
        tracing::debug!(%error, "the unsent bytes of a connection cannot be limited");
    }
    #[cfg(not(target_os = "linux"))]
    let _ = stream;
}

/// Accepts the clients of a protocol until the server stops.
pub(super) async fn accept<P: Protocol>(
    protocol: Arc<P>,
    listener: ClientListener,
    pending_logins: PendingLogins,
    stop: CancellationToken,
    tasks: TaskTracker,
) {
    let sessions = Arc::new(Semaphore::new(P::CONNECTIONS));
    let turned_away = Arc::new(Semaphore::new(limits::REJECTED_CONNECTIONS));
    let turn_away = |stream| {
        if let Ok(permit) = Arc::clone(&turned_away).try_acquire_owned() {
            tasks.spawn(reject::<P>(listener.clone(), stream, permit));
        }
    };
    let mut queue =
        LoginQueue::new(pending_logins, |(stream, ..): &mut (_, _, _)| tls::is_patient(stream));
    loop {
        let ((stream, peer, session), permit) = tokio::select! {
            biased;
            () = stop.cancelled() => return,
            next = queue.next() => next,
            (stream, peer) = listener.accept() => {
                // Evict a pending login only if a session slot is free, too.
                let Ok(session) = Arc::clone(&sessions).try_acquire_owned() else {
                    turn_away(stream);
                    continue;
                };
                let Some(next) = queue.enter(peer.ip(), (stream, peer, session)) else { continue };
                next
            }
        };
        if permit.is_none() {
            turn_away(stream);
            continue;
        }
        let permits = Permits { _session: session, before_login: permit };
        let protocol = Arc::clone(&protocol);
        tasks.spawn(serve(protocol, listener.clone(), stop.clone(), stream, peer, permits));
    }
}

/// Performs the TLS handshake, then serves the client.
async fn serve(
    protocol: Arc<impl Protocol>,
    listener: ClientListener,
    stop: CancellationToken,
    stream: TcpStream,
    peer: SocketAddr,
    permits: Permits,
) {
    let Some(permit) = &permits.before_login else { return };
    // Boxed: a handshake needs more memory than the session that follows, and would enlarge its
    // task.
    let secured = Box::pin(permit.run(listener.handshake(stream)));
    let secured = stop.run_until_cancelled(secured).await;
    match secured {
        Some(Ok(Ok(stream))) => protocol.serve(stream, peer, permits).await,
        Some(Ok(Err(error))) => tracing::debug!(%peer, %error, "a client's TLS handshake failed"),
        Some(Err(out)) => tracing::debug!(%peer, ?out, "disconnected client before login"),
        None => {}
    }
}

async fn reject<P: Protocol>(
    listener: ClientListener,
    stream: TcpStream,
    permit: OwnedSemaphorePermit,
) {
    let rejected = async { P::reject(listener.handshake(stream).await?).await };
    let rejected = timeout(CLOSE_TIMEOUT, rejected).await;
    tracing::debug!(told = ?rejected, "too many connections: a client must retry");
    drop(permit);
}
