//! The gateway for browsers: serves the page, and runs an ordinary session over each WebSocket.

pub(crate) mod config;
mod origin;
mod page;
mod proxies;
mod refused_origins;
mod socket;
pub(crate) mod urls;

pub use config::WebConfig;
pub use origin::Origin;
pub use page::{Page, PageFile};

use super::listener::{self, ClientListener, Permits, Protocol};
use super::login_limits::{LoginPermit, PendingLogins};
use super::session::task::ChatSessions;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{HOST, ORIGIN};
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use page::{Response, refusal};
use parking_lot::Mutex;
use rustchat_net::connection::ConnError;
use rustchat_net::tls::Stream;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use tokio::io::AsyncWriteExt;
use tokio::sync::Notify;
use tokio_tungstenite::tungstenite::handshake::server::create_response_with_body;
use tokio_util::task::TaskTracker;
use urls::WebUrls;

/// The path of the WebSocket.
const SOCKET: &str = "/socket";
/// The read buffer of a connection, and so the longest header.
const HEADER_BYTES: usize = 16 * 1024;

struct WebGateway {
    config: Arc<WebConfig>,
    chat: Arc<ChatSessions>,
    urls: Arc<WebUrls>,
    pending_logins: PendingLogins,
    has_tls: bool,
}

/// A request for a WebSocket that was granted.
struct Upgrade {
    connection: OnUpgrade,
    client: SocketAddr,
    early_hello: Vec<u8>,
    /// Behind a proxy: the slot of the client's own address.
    permit: Option<LoginPermit>,
}

/// Serves browsers until the server stops.
pub(super) async fn accept(
    config: Arc<WebConfig>,
    chat: Arc<ChatSessions>,
    urls: Arc<WebUrls>,
    listener: ClientListener,
    tasks: TaskTracker,
) {
    tasks.spawn(Arc::clone(&urls).follow(chat.sessions.cluster_state.clone()));
    let stop = chat.sessions.server.stop.clone();
    // Separate from the client port's slots, so that a flood from the internet cannot block it.
    let slots = PendingLogins::for_browsers();
    let has_tls = listener.tls().is_some();
    let gateway = WebGateway { config, chat, urls, pending_logins: slots.clone(), has_tls };
    listener::accept(Arc::new(gateway), listener, slots, stop, tasks).await;
}

impl Protocol for WebGateway {
    async fn serve(self: Arc<Self>, stream: Stream, peer: SocketAddr, permits: Permits) {
        if let Err(error) = self.serve_browser(stream, peer, permits).await {
            tracing::debug!(%peer, %error, "a browser's connection ended");
        }
    }

    async fn reject(mut stream: Stream) -> Result<(), ConnError> {
        let answer = "HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nrefresh: 3\r\n\
                      connection: close\r\n\r\nThe server is busy. Try again.\n";
        stream.write_all(answer.as_bytes()).await?;
        stream.shutdown().await?;
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
        Ok(())
    }
}

impl WebGateway {
    async fn serve_browser(
        &self,
        stream: Stream,
        peer: SocketAddr,
        mut permits: Permits,
    ) -> Result<(), ConnError> {
        stream.socket().set_nodelay(true)?;
        let Some(permit) = &mut permits.before_login else { return Ok(()) };
        let stop = &self.chat.sessions.server.stop;
        // Boxed, because it would enlarge the task for the whole session.
        let http = stop.run_until_cancelled(Box::pin(self.serve_http(stream, peer, permit))).await;
        let Some(upgrade) = http.transpose()?.flatten() else { return Ok(()) };
        if upgrade.permit.is_some() {
            permits.before_login = upgrade.permit;
        }
        let connection = TokioIo::new(upgrade.connection.await.map_err(io::Error::other)?);
        let chat = Arc::clone(&self.chat);
        socket::serve(chat, connection, upgrade.early_hello, upgrade.client, permits).await
    }

    /// Answers requests until the connection ends, stays idle or becomes a WebSocket.
    async fn serve_http(
        &self,
        stream: Stream,
        peer: SocketAddr,
        permit: &mut LoginPermit,
    ) -> io::Result<Option<Upgrade>> {
        let upgrade = Mutex::new(None);
        let answered = Notify::new();
        let service = service_fn(|request: Request<Incoming>| {
            answered.notify_one();
            let response = match request.uri().path() {
                SOCKET => self.upgrade(request, peer, &mut upgrade.lock()),
                _ => self.config.page.answer(&request, self.has_tls),
            };
            std::future::ready(Ok::<_, Infallible>(response))
        });
        let mut http = hyper::server::conn::http1::Builder::new();
        http.max_buf_size(HEADER_BYTES);
        let mut served = pin!(http.serve_connection(TokioIo::new(stream), service).with_upgrades());
        loop {
            tokio::select! {
                done = &mut served => {
                    return done.map(|()| upgrade.lock().take()).map_err(io::Error::other);
                }
                () = answered.notified() => permit.renew(),
                _ = permit.evicted() => return Ok(None),
            }
        }
    }

    fn upgrade(
        &self,
        request: Request<Incoming>,
        peer: SocketAddr,
        granted: &mut Option<Upgrade>,
    ) -> Response {
        let Ok(response) = create_response_with_body(&request, Full::default) else {
            return refusal(StatusCode::BAD_REQUEST, "This address is for WebSockets.");
        };
        if !self.is_from_the_page(&request) {
            let text = "This origin is not in the setting web_urls of any server.";
            tracing::debug!(%peer, origin = ?request.headers().get(ORIGIN), "{text}");
            return refusal(StatusCode::FORBIDDEN, text);
        }
        let Ok(early_hello) = socket::early_hello(request.uri().query()) else {
            return refusal(StatusCode::BAD_REQUEST, "Write hello in base64url without padding.");
        };
        let address = proxies::client(&self.config.proxies, peer.ip(), request.headers());
        let mut permit = None;
        if address != peer.ip() {
            permit = self.pending_logins.acquire(address);
            if permit.is_none() {
                return refusal(StatusCode::SERVICE_UNAVAILABLE, "The server is busy. Try again.");
            }
        }
        let client = SocketAddr::new(address, peer.port());
        let connection = hyper::upgrade::on(request);
        *granted = Some(Upgrade { connection, client, early_hello, permit });
        response
    }

    /// Keeps other sites from using their visitors' browsers to reach this server.
    fn is_from_the_page(&self, request: &Request<Incoming>) -> bool {
        let header = |name| request.headers().get(name)?.to_str().ok();
        let Some(origin) = header(ORIGIN).and_then(|text| Origin::parse(text).ok()) else {
            return false;
        };
        // Any site can point its name at this server, but only the certificate's names pass TLS.
        let is_this_server = match header(HOST) {
            Some(host) if self.has_tls => {
                Origin::parse(&format!("https://{host}")).is_ok_and(|own| own == origin)
            }
            _ => origin.is_local(),
        };
        is_this_server || self.urls.admit(origin)
    }
}
