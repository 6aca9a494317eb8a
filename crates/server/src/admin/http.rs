//! Accepts HTTP connections, limited in number and duration.

use super::caller::Caller;
use super::routes;
use super::state::AdminState;
use crate::listener::ClientListener;
use axum::Router;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustchat_chat::limits;
use rustchat_net::socket::TcpListener;
use rustchat_net::tls::Stream;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Listens on loopback too if the server listens on some other single address: admin commands and
/// backups on this machine use loopback.
pub(crate) fn bind_loopback(address: SocketAddr) -> Option<TcpListener> {
    if address.ip().is_loopback() || address.ip().is_unspecified() {
        return None;
    }
    let local = SocketAddr::from((Ipv4Addr::LOCALHOST, address.port()));
    match rustchat_net::socket::listen(local) {
        Ok(listener) => Some(listener),
        Err(error) => {
            tracing::warn!(%error, "admin commands on this machine need --admin {address}: {local} is taken");
            None
        }
    }
}

/// Serves connections from `listener` until `stop`. Returns when all have ended.
pub(crate) async fn serve(listener: ClientListener, state: AdminState, stop: CancellationToken) {
    let tasks = TaskTracker::new();
    let permits = Arc::new(Semaphore::new(limits::ADMIN_CONNECTIONS));
    let accept = async {
        loop {
            // Connections over the limit wait in the kernel's queue.
            let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
            let (stream, peer) = listener.accept().await;
            let Ok(own) = stream.local_addr() else { continue };
            let caller = Caller::new(peer, own);
            let routes = routes::routes(state.clone(), caller.clone());
            let stop = stop.clone();
            tasks.spawn(async move {
                stop.run_until_cancelled(serve_connection(stream.into(), routes, &caller)).await;
                drop(permit);
            });
        }
    };
    stop.run_until_cancelled(accept).await;
    tasks.close();
    tasks.wait().await;
}

/// Serves one connection, for a limited time.
pub(super) async fn serve_connection(stream: Stream, routes: Router, caller: &Caller) {
    let mut http = hyper::server::conn::http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(limits::ADMIN_HEADER);
    let service = TowerToHyperService::new(routes);
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service));
    let served = match timeout(limits::ADMIN_TIME, &mut connection).await {
        Err(_) if caller.is_long() => timeout(limits::BACKUP_TIME, &mut connection).await,
        served => served,
    };
    if let Ok(Err(error)) = served {
        tracing::debug!(peer = %caller.ip(), %error, "an HTTP connection ended");
    }
}
