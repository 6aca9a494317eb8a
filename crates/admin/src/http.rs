//! Serves an HTTP connection, for a limited time.

use crate::caller::Caller;
use crate::routes;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustchat_chat::limits;
use rustchat_net::tls::Stream;
use rustchat_server::administration::{AdminLogin, AdminState};
use std::net::SocketAddr;
use std::pin::pin;
use tokio::time::timeout;

pub(crate) async fn serve(stream: Stream, peer: SocketAddr, login: AdminLogin, state: AdminState) {
    let Ok(own) = stream.socket().local_addr() else { return };
    let caller = Caller::new(peer, own);
    let routes = match login {
        AdminLogin::None => routes::routes(state, caller.clone()),
        AdminLogin::Operator(account) => routes::routes(state, caller.clone().logged_in(account)),
        AdminLogin::Server => routes::for_servers(state, caller.clone()),
    };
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
