//! Serves an HTTP connection, for as long as its command makes progress.

use crate::caller::Caller;
use crate::retention::ScrubLock;
use crate::route::{router, router_for_servers};
use crate::routes;
use axum::{Extension, Router};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustchat_chat::limits;
use rustchat_net::tls::Stream;
use rustchat_server::administration::{AdminLogin, AdminState};
use std::net::SocketAddr;
use std::pin::pin;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;

pub(crate) async fn serve(
    stream: Stream,
    peer: SocketAddr,
    login: AdminLogin,
    state: AdminState,
    scrub_lock: ScrubLock,
) {
    let Ok(own) = stream.socket().local_addr() else { return };
    let caller = Caller::new(peer, own);
    let routes = match login {
        AdminLogin::None => router(routes::all(), state, caller.clone()),
        AdminLogin::Operator(account) => {
            router(routes::all(), state, caller.clone().logged_in(account))
        }
        AdminLogin::Server => router_for_servers(routes::all(), state, caller.clone()),
    };
    serve_routes(stream, routes.layer(Extension(scrub_lock)), &caller).await;
}

async fn serve_routes(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    routes: Router,
    caller: &Caller,
) {
    let mut http = hyper::server::conn::http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(limits::ADMIN_HEADER);
    let service = TowerToHyperService::new(routes);
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service));
    let mut served = timeout(limits::ADMIN_TIME, &mut connection).await.ok();
    if served.is_none() {
        // A long command may finish, but no other request follows it.
        connection.as_mut().graceful_shutdown();
        served = tokio::select! {
            biased;
            served = connection => Some(served),
            () = caller.stalled() => None,
        };
    }
    if let Some(Err(error)) = served {
        tracing::debug!(peer = %caller.ip(), %error, "an HTTP connection ended");
    }
}

#[cfg(test)]
mod tests;
