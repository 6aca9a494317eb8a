//! The gateway for browsers: serves the page, and runs an ordinary session over each WebSocket.
//! Webhooks that arrive on its port are handed over, and count against their own limits.

pub(crate) mod config;
mod hsts;
pub(crate) mod origin;
mod page;
pub(crate) mod proxies;
mod refused_origins;
mod socket;
pub(crate) mod urls;

pub use config::WebConfig;
pub use hsts::{Hsts, HstsError};
pub use origin::Origin;
pub use page::{Page, PageFile};

use super::hooks::{self, Delivery, Hooks};
use super::listener::{self, ClientListener, Permits, Protocol};
use super::login_limits::{LoginPermit, PendingLogins};
use super::push::receipt;
use super::session::task::ChatSessions;
use axum::body::Body;
use hsts::Transport;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{HOST, ORIGIN, STRICT_TRANSPORT_SECURITY};
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use page::{Response, refusal};
use parking_lot::Mutex;
use rustchat_chat::limits;
use rustchat_net::connection::ConnError;
use rustchat_net::tls::Stream;
use rustchat_webhooks::secret;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio_tungstenite::tungstenite::handshake::server::create_response_with_body;
use tokio_util::task::TaskTracker;
use urls::WebUrls;

/// The path of the WebSocket.
const SOCKET: &str = "/socket";

struct WebGateway {
    config: Arc<WebConfig>,
    chat: Arc<ChatSessions>,
    urls: Arc<WebUrls>,
    pending_logins: PendingLogins,
    /// One permit for each WebSocket.
    sockets: Arc<Semaphore>,
    hooks: Arc<Hooks>,
    accepts_hooks: bool,
}

/// A request for a WebSocket that was granted.
struct Upgrade {
    connection: OnUpgrade,
    client: SocketAddr,
    early_hello: Vec<u8>,
    /// Behind a proxy: the slot of the client's own address.
    permit: Option<LoginPermit>,
    _socket: OwnedSemaphorePermit,
}

/// Serves browsers until the server stops.
pub(super) async fn accept(
    config: Arc<WebConfig>,
    chat: Arc<ChatSessions>,
    urls: Arc<WebUrls>,
    hooks: Arc<Hooks>,
    accepts_hooks: bool,
    listener: ClientListener,
    tasks: TaskTracker,
) {
    tasks.spawn(Arc::clone(&urls).follow(chat.sessions.cluster_state.clone()));
    let stop = chat.sessions.server.stop.clone();
    // Separate from the client port's slots, so that a flood from the internet cannot block it.
    let slots = PendingLogins::for_browsers();
    let sockets = Arc::new(Semaphore::new(limits::SESSIONS));
    let gateway = WebGateway {
        config,
        chat,
        urls,
        pending_logins: slots.clone(),
        sockets,
        hooks,
        accepts_hooks,
    };
    listener::accept(Arc::new(gateway), listener.for_http(), slots, stop, tasks).await;
}

impl Protocol for WebGateway {
    /// A server that has all the sessions that it may have still accepts webhooks.
    const CONNECTIONS: usize = limits::SESSIONS + limits::WEB_CONNECTIONS;

    async fn serve(self: Arc<Self>, stream: Stream, peer: SocketAddr, permits: Permits) {
        if let Err(error) = self.serve_browser(stream, peer, permits).await {
            tracing::debug!(%peer, %error, "a browser's connection ended");
        }
    }

    async fn reject(stream: Stream) -> Result<(), ConnError> {
        let answer = "HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nrefresh: 3\r\n\
                      connection: close\r\n\r\nThe server is busy. Try again.\n";
        Ok(listener::close_with(stream, answer).await?)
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
        let slot = &mut permits.before_login;
        let stop = &self.chat.sessions.server.stop;
        // Boxed, because it would enlarge the task for the whole session.
        let http = stop.run_until_cancelled(Box::pin(self.serve_http(stream, peer, slot))).await;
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
        slot: &mut Option<LoginPermit>,
    ) -> io::Result<Option<Upgrade>> {
        let Some(permit) = slot else { return Ok(None) };
        let has_tls = !matches!(stream, Stream::Plain(_));
        let transport = match has_tls {
            _ if proxies::is_trusted(&self.config.proxies, peer.ip()) => Transport::Proxy,
            true => Transport::Tls,
            false => Transport::Plain,
        };
        let upgrade = &Mutex::new(None);
        let answered = &Notify::new();
        let delivery = &Delivery::new(&self.hooks, peer.ip());
        let service = service_fn(move |request: Request<Incoming>| async move {
            answered.notify_one();
            let hsts = self.config.hsts.as_ref();
            let hsts = hsts.and_then(|hsts| hsts.header(transport, request.headers()));
            let mut response = match request.uri().path() {
                SOCKET => self.upgrade(request, peer, has_tls, &mut upgrade.lock()),
                receipt::PATH if request.method() == Method::POST => {
                    Box::pin(receipt::take(&self.chat.sessions.server, request)).await
                }
                receipt::CONFIRM_PATH if request.method() == Method::GET => {
                    receipt::confirmation_page()
                }
                path if !path.starts_with(secret::PREFIX) => {
                    self.config.page.answer(&request, has_tls)
                }
                _ if self.accepts_hooks => return Ok(Box::pin(delivery.answer(request)).await),
                _ => refusal(StatusCode::NOT_FOUND, "This port accepts no webhooks."),
            };
            response.headers_mut().extend(hsts.map(|value| (STRICT_TRANSPORT_SECURITY, value)));
            Ok::<_, Infallible>(response.map(Body::new))
        });
        let mut connection =
            hooks::http().serve_connection(TokioIo::new(stream), service).with_upgrades();
        let mut served = pin!(async move {
            let served = (&mut connection).await;
            if let Some(stream) = connection.into_parts().map(|parts| parts.io.into_inner()) {
                delivery.drain(stream).await;
            }
            served.map_err(io::Error::other)
        });
        loop {
            tokio::select! {
                biased;
                _ = delivery.begun() => break,
                _ = permit.evicted() => return Ok(None),
                () = answered.notified() => permit.renew(),
                done = &mut served => return done.map(|()| upgrade.lock().take()),
            }
        }
        *slot = None;
        delivery.take_over(served).await.map(|()| None)
    }

    fn upgrade(
        &self,
        request: Request<Incoming>,
        peer: SocketAddr,
        has_tls: bool,
        granted: &mut Option<Upgrade>,
    ) -> Response {
        let Ok(response) = create_response_with_body(&request, Full::default) else {
            return refusal(StatusCode::BAD_REQUEST, "This address is for WebSockets.");
        };
        if !self.is_from_the_page(&request, has_tls) {
            let text = "This origin is not in the setting web_urls of any server.";
            tracing::debug!(%peer, origin = ?request.headers().get(ORIGIN), "{text}");
            return refusal(StatusCode::FORBIDDEN, text);
        }
        let Ok(early_hello) = socket::early_hello(request.uri().query()) else {
            return refusal(StatusCode::BAD_REQUEST, "Write hello in base64url without padding.");
        };
        let busy = || refusal(StatusCode::SERVICE_UNAVAILABLE, "The server is busy. Try again.");
        let Ok(_socket) = Arc::clone(&self.sockets).try_acquire_owned() else { return busy() };
        let address = proxies::client(&self.config.proxies, peer.ip(), request.headers());
        let mut permit = None;
        if address != peer.ip() {
            permit = self.pending_logins.acquire(address);
            if permit.is_none() {
                return busy();
            }
        }
        let client = SocketAddr::new(address, peer.port());
        let connection = hyper::upgrade::on(request);
        *granted = Some(Upgrade { connection, client, early_hello, permit, _socket });
        response
    }

    /// Keeps other sites from using their visitors' browsers to reach this server.
    fn is_from_the_page(&self, request: &Request<Incoming>, has_tls: bool) -> bool {
        let header = |name| request.headers().get(name)?.to_str().ok();
        let Some(origin) = header(ORIGIN).and_then(|text| Origin::parse(text).ok()) else {
            return false;
        };
        // Any site can point its name at this server, but only the certificate's names pass TLS.
        let is_this_server = match header(HOST) {
            Some(host) if has_tls => {
                Origin::parse(&format!("https://{host}")).is_ok_and(|own| own == origin)
            }
            _ => origin.is_local(),
        };
        is_this_server || self.urls.admit(origin)
    }
}
