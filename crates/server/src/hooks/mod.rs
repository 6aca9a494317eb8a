//! The HTTP listener for webhooks. A connection carries one request. Until it has shown a valid URL
//! it is limited like a client that has not logged in, and nothing of its body is kept.

mod lanes;
mod long_text;
mod post;
mod rejection;
mod request;
mod shared;

use super::audit::{Audit, Entry};
use super::files::Uploads;
use super::handle::ServerHandle;
use super::listener::ClientListener;
use super::login_limits::{LoginPermit, PendingLogins};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use lanes::{Lanes, REQUESTS};
use rejection::Rejection;
use rustchat_chat::limits;
use rustchat_net::socket::TcpStream;
use shared::Hooks;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SetOnce};
use tokio::time::sleep;
use tokio_util::task::TaskTracker;

/// Connections exempt from the per-address limit: in an outage, one sender opens hundreds at once.
const SPARE_CONNECTIONS: usize = 256;
/// Posts on their way into the log. The total of all servers must stay below the number of posts
/// that a hook remembers.
const POSTS: usize = 32;
/// The read buffer of a connection, and so the longest header.
const HEADER_BYTES: usize = 16 * 1024;
/// Time for the body and the answer of a request with a valid URL.
const REQUEST_TIME: Duration = Duration::from_secs(60);

/// The slot of a connection that has not shown a valid URL.
enum Admission {
    Fair(LoginPermit),
    Spare { _permit: OwnedSemaphorePermit },
}

impl Admission {
    /// Resolves when the connection must be closed.
    async fn lost(self) {
        match &self {
            Self::Fair(permit) => {
                permit.evicted().await;
            }
            Self::Spare { .. } => sleep(limits::LOGIN_STEP_TIME).await,
        }
    }
}

/// Serves webhooks until the server stops.
pub(super) async fn accept(
    server: ServerHandle,
    audit: Arc<Audit>,
    uploads: Uploads,
    listener: ClientListener,
    tasks: TaskTracker,
) {
    // Separate from the clients' slots, so that a flood here cannot block logins.
    let fair = PendingLogins::default();
    let spare = Arc::new(Semaphore::new(SPARE_CONNECTIONS));
    let stop = server.stop.clone();
    let hooks = Arc::new(Hooks {
        server,
        audit,
        uploads,
        listener,
        requests: Semaphore::new(REQUESTS),
        lanes: Lanes::new(),
        posts: Semaphore::new(POSTS),
    });
    rejection::register_metrics();
    while let Some((stream, peer)) = stop.run_until_cancelled(hooks.listener.accept()).await {
        // Try a spare slot first, because taking a fair one may evict another connection.
        let slot =
            Arc::clone(&spare).try_acquire_owned().map(|_permit| Admission::Spare { _permit });
        let Some(slot) = slot.ok().or_else(|| fair.acquire(peer.ip()).map(Admission::Fair)) else {
            continue;
        };
        let hooks = Arc::clone(&hooks);
        tasks.spawn(async move {
            if let Err(error) = Box::pin(serve(&hooks, stream, slot)).await {
                tracing::debug!(%peer, %error, "a webhook's connection ended");
            }
        });
    }
}

async fn serve(hooks: &Hooks, stream: TcpStream, slot: Admission) -> io::Result<()> {
    let admitted = &SetOnce::new();
    let from = stream.peer_addr()?.ip();
    let exchange = async {
        let mut stream = hooks.listener.handshake(stream).await?;
        let service = service_fn(move |request| async move {
            let result = request::handle(hooks, request, admitted).await;
            if let Err(why @ (Rejection::Unknown | Rejection::Refused(_))) = result {
                hooks.audit.record(Entry::refused("", from, "hook", why));
            }
            Ok::<_, Infallible>(rejection::answer(result))
        });
        let mut http = hyper::server::conn::http1::Builder::new();
        // A sender that does not wait for the answer has still sent its alert.
        http.keep_alive(false).half_close(true).max_buf_size(HEADER_BYTES);
        let served = http.serve_connection(TokioIo::new(&mut stream), service).await;
        if !admitted.initialized() {
            // A wrong URL or a header that is too long is answered at once. Closing while the
            // sender still writes would reset the connection and lose that answer.
            tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.ok();
        }
        served.map_err(io::Error::other)
    };
    let deadline = async {
        tokio::select! {
            () = slot.lost() => return,
            _ = admitted.wait() => {}
        }
        sleep(REQUEST_TIME).await;
    };
    tokio::select! {
        done = exchange => done,
        () = deadline => Err(io::ErrorKind::TimedOut.into()),
        () = hooks.server.stop.cancelled() => Ok(()),
    }
}
