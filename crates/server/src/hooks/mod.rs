//! Serves webhooks, on a port of their own and for the page's port. A connection ends with its first
//! webhook. Until it has shown a valid URL it is limited like a client that has not logged in, and
//! nothing of its body is kept.

mod body;
mod lanes;
mod post;
mod receipt;
mod rejection;
mod request;
mod section;
mod shared;
mod spool;
mod upload;
mod warnings;

pub(crate) use shared::Hooks;

use super::audit::{Audit, Entry};
use super::files::Uploads;
use super::handle::ServerHandle;
use super::listener::ClientListener;
use super::login_limits::{LoginPermit, PendingLogins};
use super::web::proxies;
use axum::response::Response;
use hyper::Request;
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderValue};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use ipnet::IpNet;
use lanes::{Lanes, REQUESTS};
use rejection::Rejection;
use rustchat_chat::limits;
use rustchat_net::socket::TcpStream;
use rustchat_net::tls::Stream;
use std::convert::Infallible;
use std::io;
use std::net::IpAddr;
use std::path::Path;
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
/// Attachments that are uploaded at once. Beyond [`limits::DEVICE_UPLOADS`] on all servers,
/// the uploads of one hook displace each other.
const ATTACHMENTS: usize = 2;
/// The read buffer of a connection, and so the longest header.
const HEADER_BYTES: usize = 16 * 1024;
/// Time for a request with a valid URL. Its body has less, and so has an upload without progress.
const REQUEST_TIME: Duration = Duration::from_secs(3600);

/// The slot of a connection that has not shown a valid URL.
enum Admission {
    Fair(LoginPermit),
    Spare { _permit: OwnedSemaphorePermit },
}

impl Admission {
    fn acquire(hooks: &Hooks, from: IpAddr) -> Option<Self> {
        // Try a spare slot first, because taking a fair one may evict another connection.
        match Arc::clone(&hooks.spare).try_acquire_owned() {
            Ok(_permit) => Some(Self::Spare { _permit }),
            Err(_) => hooks.fair.acquire(from).map(Self::Fair),
        }
    }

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

pub(super) fn new(
    server: ServerHandle,
    audit: Arc<Audit>,
    uploads: Uploads,
    proxies: Vec<IpNet>,
    local_dir: Option<&Path>,
) -> Arc<Hooks> {
    let hooks = Arc::new(Hooks {
        server,
        audit,
        uploads,
        proxies,
        local_dir: local_dir.map(Path::to_path_buf),
        attachments: Semaphore::new(ATTACHMENTS),
        fair: PendingLogins::default(),
        spare: Arc::new(Semaphore::new(SPARE_CONNECTIONS)),
        requests: Semaphore::new(REQUESTS),
        lanes: Lanes::new(),
        posts: Semaphore::new(POSTS),
    });
    rejection::register_metrics();
    hooks
}

/// The webhook of one connection.
pub(crate) struct Delivery<'a> {
    hooks: &'a Hooks,
    peer: IpAddr,
    /// Set when the request's head has arrived. Behind a proxy, it differs from `peer`.
    sender: SetOnce<IpAddr>,
    /// Set when its URL is found valid.
    admitted: SetOnce<()>,
}

impl<'a> Delivery<'a> {
    pub(crate) fn new(hooks: &'a Hooks, peer: IpAddr) -> Self {
        Self { hooks, peer, sender: SetOnce::new(), admitted: SetOnce::new() }
    }

    pub(crate) async fn answer(&self, request: Request<Incoming>) -> Response {
        let from = proxies::client(&self.hooks.proxies, self.peer, request.headers());
        self.sender.set(from).ok();
        let result = request::handle(self.hooks, request, &self.admitted).await;
        if let Err(why @ (Rejection::Unknown | Rejection::Refused(_))) = result {
            self.hooks.audit.record(Entry::refused("", from, "hook", why));
        }
        let mut response = rejection::answer(result);
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        response
    }

    /// Resolves to the sender's address once a webhook has begun. Cancel-safe.
    pub(crate) async fn begun(&self) -> IpAddr {
        *self.sender.wait().await
    }

    /// A wrong URL or a header that is too long is answered at once. Closing while the sender still
    /// writes would reset the connection and lose that answer.
    pub(crate) async fn drain(&self, mut stream: Stream) {
        if !self.admitted.initialized() {
            tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.ok();
        }
    }

    /// Runs the rest of a connection to the page's port within the limits of webhooks.
    pub(crate) async fn take_over(
        &self,
        exchange: impl Future<Output = io::Result<()>>,
    ) -> io::Result<()> {
        if self.admitted.initialized() {
            return self.run(None, exchange).await;
        }
        let slot = Admission::acquire(self.hooks, self.begun().await);
        self.run(Some(slot.ok_or(io::ErrorKind::ResourceBusy)?), exchange).await
    }

    async fn run(
        &self,
        slot: Option<Admission>,
        exchange: impl Future<Output = io::Result<()>>,
    ) -> io::Result<()> {
        let deadline = async {
            if let Some(slot) = slot {
                tokio::select! {
                    () = slot.lost() => return,
                    _ = self.admitted.wait() => {}
                }
            }
            sleep(REQUEST_TIME).await;
        };
        tokio::select! {
            done = exchange => done,
            () = deadline => Err(io::ErrorKind::TimedOut.into()),
            () = self.hooks.server.stop.cancelled() => Ok(()),
        }
    }
}

/// Serves the port for webhooks alone until the server stops.
pub(super) async fn accept(hooks: Arc<Hooks>, listener: ClientListener, tasks: TaskTracker) {
    let listener = listener.for_http();
    let stop = &hooks.server.stop;
    while let Some((stream, peer)) = stop.run_until_cancelled(listener.accept()).await {
        let Some(slot) = Admission::acquire(&hooks, peer.ip()) else { continue };
        let hooks = Arc::clone(&hooks);
        let listener = listener.clone();
        tasks.spawn(async move {
            let delivery = Delivery::new(&hooks, peer.ip());
            let exchange = Box::pin(serve(&delivery, &listener, stream));
            if let Err(error) = delivery.run(Some(slot), exchange).await {
                tracing::debug!(%peer, %error, "a webhook's connection ended");
            }
        });
    }
}

async fn serve(
    delivery: &Delivery<'_>,
    listener: &ClientListener,
    stream: TcpStream,
) -> io::Result<()> {
    let mut stream = listener.handshake(stream).await?;
    let service =
        service_fn(
            move |request| async move { Ok::<_, Infallible>(delivery.answer(request).await) },
        );
    let served = http().serve_connection(TokioIo::new(&mut stream), service).await;
    delivery.drain(stream).await;
    served.map_err(io::Error::other)
}

/// The settings of a port that accepts webhooks.
pub(crate) fn http() -> hyper::server::conn::http1::Builder {
    let mut http = hyper::server::conn::http1::Builder::new();
    // A sender that does not wait for the answer has still sent its alert.
    http.half_close(true).max_buf_size(HEADER_BYTES);
    http
}
