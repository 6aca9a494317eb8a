//! Accepts a limited number of connections on the admin port.

use super::{AdminLogin, AdminState, Administration};
use crate::listener::ClientListener;
use rustchat_chat::limits;
use rustchat_net::listener::Listener;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Listens on loopback too if the server listens on some other single address: admin commands and
/// backups on this machine use loopback.
pub(crate) fn bind_loopback(address: SocketAddr) -> Option<Listener> {
    if address.ip().is_loopback() || address.ip().is_unspecified() {
        return None;
    }
    let local = SocketAddr::from((Ipv4Addr::LOCALHOST, address.port()));
    match Listener::bind(&local.into()) {
        Ok(listener) => Some(listener),
        Err(error) => {
            tracing::warn!(%error, "admin commands on this machine need --admin {address}: {local} is taken");
            None
        }
    }
}

/// Serves connections from `listener` until `stop`. Returns when all have ended.
pub(crate) async fn serve(
    administration: Arc<dyn Administration>,
    listener: ClientListener,
    state: AdminState,
    stop: CancellationToken,
) {
    let tasks = TaskTracker::new();
    let permits = Arc::new(Semaphore::new(limits::ADMIN_CONNECTIONS));
    let accept = async {
        loop {
            // Connections over the limit wait in the kernel's queue.
            let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
            let (stream, peer) = listener.accept().await;
            let administration = Arc::clone(&administration);
            let state = state.clone();
            let stop = stop.clone();
            tasks.spawn(async move {
                let served = administration.serve(stream.into(), peer, AdminLogin::None, state);
                stop.run_until_cancelled(served).await;
                drop(permit);
            });
        }
    };
    stop.run_until_cancelled(accept).await;
    tasks.close();
    tasks.wait().await;
}

#[cfg(test)]
mod tests {
    #[tokio::test]
    async fn a_server_that_listens_on_another_address_does_so_on_loopback_too() {
        let beside = super::bind_loopback("192.0.2.1:0".parse().unwrap()).unwrap();
        assert!(beside.address().ip().is_loopback());
        for address in ["127.0.0.9:7301", "0.0.0.0:7301", "[::]:7301", "[::1]:7301"] {
            assert!(super::bind_loopback(address.parse().unwrap()).is_none(), "{address}");
        }
    }
}
