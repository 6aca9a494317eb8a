//! Accepts client connections. Clients over the limit get `Busy` and retry.

use super::context::ServerContext;
use super::session::task::{self, Permits};
use rustchat_chat::limits;
use rustchat_net::connection::{ConnError, frames};
use rustchat_net::tls::{self, Stream};
use rustchat_wire::client::encode_server;
use rustchat_wire::message::ServerMsg;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};
use tokio_util::task::TaskTracker;

/// Retry delay for rejected clients, in milliseconds.
const BUSY_RETRY_AFTER_MS: u32 = 1_000;
/// Time for a rejected client to read the answer.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Backoff after a failed accept (for example, out of file descriptors). It doubles up to
/// `ACCEPT_RETRY_MAX`.
const ACCEPT_RETRY: Duration = Duration::from_millis(5);
const ACCEPT_RETRY_MAX: Duration = Duration::from_secs(1);

/// The socket for clients. Stays open while the server waits for its database.
#[derive(Clone)]
pub(crate) struct ClientListener {
    listener: Arc<TcpListener>,
    tls: Option<tls::Server>,
}

impl ClientListener {
    #[must_use]
    pub fn new(listener: TcpListener) -> Self {
        Self { listener: Arc::new(listener), tls: None }
    }

    /// Adds TLS, if configured.
    #[must_use]
    pub(crate) fn with_tls(self, tls: Option<tls::Server>) -> Self {
        Self { tls, ..self }
    }

    #[must_use]
    pub const fn tls(&self) -> Option<&tls::Server> {
        self.tls.as_ref()
    }

    /// Performs the TLS handshake, if TLS is configured. The caller sets the timeout.
    ///
    /// # Errors
    /// The client does not speak TLS, or disconnected.
    pub(crate) async fn handshake(&self, stream: TcpStream) -> io::Result<Stream> {
        match &self.tls {
            None => Ok(stream.into()),
            Some(tls) => tls.accept(stream).await,
        }
    }

    /// Accepts the next connection. Backs off and retries when accepting fails.
    pub(crate) async fn accept(&self) -> (TcpStream, SocketAddr) {
        let mut wait = ACCEPT_RETRY;
        loop {
            match self.listener.accept().await {
                Ok(accepted) => return accepted,
                Err(error) => {
                    tracing::warn!(%error, "a connection could not be accepted");
                    sleep(wait).await;
                    wait = (wait * 2).min(ACCEPT_RETRY_MAX);
                }
            }
        }
    }
}

/// The protocol of a listener's clients.
pub(super) trait Protocol: Clone + Send + Sync + 'static {
    /// Serves a client until it disconnects or the server stops.
    fn serve(
        self,
        ctx: Arc<ServerContext>,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) -> impl Future<Output = ()> + Send;

    /// Tells a client that there is no room for it, then waits for it to close: closing with its
    /// first bytes unread would reset the connection and lose the answer.
    fn reject(stream: Stream) -> impl Future<Output = Result<(), ConnError>> + Send;
}

/// The protocol of rustchat's own clients.
#[derive(Clone)]
struct Native;

impl Protocol for Native {
    fn serve(
        self,
        ctx: Arc<ServerContext>,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) -> impl Future<Output = ()> + Send {
        task::serve(ctx, stream, peer, permits)
    }

    async fn reject(stream: Stream) -> Result<(), ConnError> {
        let (mut reader, mut writer) = frames(stream, limits::FRAME_BEFORE_LOGIN)?;
        writer.push(&encode_server(&ServerMsg::Busy { retry_after_ms: BUSY_RETRY_AFTER_MS }));
        writer.finish().await?;
        while reader.next().await?.is_some() {}
        Ok(())
    }
}

/// Accepts rustchat's own clients until the server stops.
pub(super) async fn accept(ctx: Arc<ServerContext>, listener: ClientListener, tasks: TaskTracker) {
    accept_for(Native, ctx, listener, tasks).await;
}

/// Accepts the clients of a protocol until the server stops.
pub(super) async fn accept_for<P: Protocol>(
    protocol: P,
    ctx: Arc<ServerContext>,
    listener: ClientListener,
    tasks: TaskTracker,
) {
    let sessions = Arc::new(Semaphore::new(limits::SESSIONS));
    let turned_away = Arc::new(Semaphore::new(limits::REJECTED_CONNECTIONS));
    let pending_logins = ctx.pending_logins.clone();
    while let Some((stream, peer)) = ctx.stop.run_until_cancelled(listener.accept()).await {
        let session = Arc::clone(&sessions).try_acquire_owned().ok();
        // Evict a pending login only if a session slot is free, too.
        let permit = session.as_ref().and_then(|_| pending_logins.acquire(peer.ip()));
        match (session, permit) {
            (Some(session), Some(permit)) => {
                let permits = Permits { _session: session, before_login: Some(permit) };
                let ctx = Arc::clone(&ctx);
                let listener = listener.clone();
                tasks.spawn(serve(protocol.clone(), ctx, listener, stream, peer, permits));
            }
            _ => {
                if let Ok(permit) = Arc::clone(&turned_away).try_acquire_owned() {
                    tasks.spawn(reject::<P>(listener.clone(), stream, permit));
                }
            }
        }
    }
}

/// Performs the TLS handshake, then serves the client.
async fn serve(
    protocol: impl Protocol,
    ctx: Arc<ServerContext>,
    listener: ClientListener,
    stream: TcpStream,
    peer: SocketAddr,
    permits: Permits,
) {
    let Some(permit) = &permits.before_login else { return };
    // Boxed: a handshake needs more memory than the session that follows, and would enlarge its
    // task.
    let secured = Box::pin(permit.run(listener.handshake(stream)));
    let secured = ctx.stop.run_until_cancelled(secured).await;
    match secured {
        Some(Ok(Ok(stream))) => protocol.serve(ctx, stream, peer, permits).await,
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
    let told = async { P::reject(listener.handshake(stream).await?).await };
    let told = timeout(CLOSE_TIMEOUT, told).await;
    tracing::debug!(?told, "too many connections: a client must retry");
    drop(permit);
}
