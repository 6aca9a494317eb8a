//! The IRC gateway: runs a [`rustchat_irc::Translator`] and a session for each
//! connection.

pub(super) mod access;
pub(super) mod bridge;
pub(super) mod history;
pub(super) mod positions;
mod socket;
mod task;

use super::history::History;
use super::listener::{self, ClientListener, Permits, Protocol};
use super::login_limits::PendingLogins;
use super::session::services::SessionServices;
use positions::Positions;
use rustchat_net::connection::ConnError;
use rustchat_net::tls::Stream;
use std::net::SocketAddr;
use std::sync::Arc;
use task::IrcGateway;
use tokio_util::task::TaskTracker;

impl Protocol for IrcGateway {
    async fn serve(self: Arc<Self>, stream: Stream, peer: SocketAddr, permits: Permits) {
        if let Err(error) = task::serve(self, stream, peer, permits).await {
            tracing::debug!(%peer, %error, "an IRC connection ended");
        }
    }

    async fn reject(stream: Stream) -> Result<(), ConnError> {
        let (mut reader, mut writer) = stream.split();
        let last = b"ERROR :too many connections: try again\r\n";
        Ok(socket::close(&mut reader, &mut writer, last).await?)
    }
}

/// Accepts IRC clients until the server stops. `name` is the server's name in IRC.
pub(super) async fn accept(
    sessions: Arc<SessionServices>,
    history: History,
    name: String,
    listener: ClientListener,
    pending_logins: PendingLogins,
    tasks: TaskTracker,
) {
    let positions = Positions::default();
    tasks.spawn(positions.clone().run(sessions.server.clone()));
    let stop = sessions.server.stop.clone();
    let gateway = Arc::new(IrcGateway { name: name.into(), sessions, history, positions });
    listener::accept(gateway, listener, pending_logins, stop, tasks).await;
}
