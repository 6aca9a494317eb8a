//! The protocol of the client port: every connection begins as a session. One that is not for chat
//! is then passed to the admin API, to a link or to the relay.

use super::federation::links::{self, RelayedDevice};
use super::federation::relay::{self, Relay, RelayedClient};
use super::listener::{Connection, Permits, Protocol, close};
use super::session::task::{ChatSessions, HandedOff, SessionTask};
use super::session::{Entrance, PeerKind};
use crate::administration::access::serve_remote;
use crate::administration::{AdminServices, Administration};
use rustchat_federation::guest_access::distrusted;
use rustchat_net::connection::ConnError;
use rustchat_net::tls::Stream;
use rustchat_wire::client::encode_reply;
use rustchat_wire::message::Reply;
use std::net::SocketAddr;
use std::sync::Arc;

/// Retry delay for rejected clients, in milliseconds. It is short, because most have waited in the
/// queue already, and only few get this answer at a time.
const BUSY_RETRY_AFTER_MS: u32 = 100;

pub(crate) struct ClientPort {
    pub chat: Arc<ChatSessions>,
    pub administration: Option<Arc<dyn Administration>>,
    pub admin: Arc<AdminServices>,
    pub relay: Relay,
}

impl Protocol for ClientPort {
    async fn serve(self: Arc<Self>, stream: Stream, peer: SocketAddr, permits: Permits) {
        if let Err(error) = self.serve_any(stream, peer, permits).await {
            tracing::debug!(%peer, %error, "a client's connection ended");
        }
    }

    async fn reject(stream: Stream) -> Result<(), ConnError> {
        let Connection { mut reader, mut writer } = Connection::before_login(stream)?;
        writer.push(&encode_reply(&Reply::Busy { retry_after_ms: BUSY_RETRY_AFTER_MS }));
        close(&mut reader, &mut writer).await
    }
}

impl ClientPort {
    async fn serve_any(
        &self,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) -> Result<(), ConnError> {
        let connection = Connection::before_login(stream)?;
        let chat = Arc::clone(&self.chat);
        let task = SessionTask::new(chat, connection, peer, permits, Entrance::ClientPort);
        let Some(HandedOff { to, challenge, connection, mut permits }) = task.run().await? else {
            return Ok(());
        };
        let Some(permit) = permits.before_login.take() else { return Ok(()) };
        match to {
            // Boxed: few clients need it, and it would enlarge the task of every other one.
            PeerKind::Guest => {
                Box::pin(relay::serve_guest(&self.relay, connection, challenge, permit)).await
            }
            PeerKind::Operator(features) => {
                let Some(administration) = self.administration.as_deref() else { return Ok(()) };
                let admin = Arc::clone(&self.admin);
                Box::pin(serve_remote(
                    administration,
                    admin,
                    connection,
                    challenge,
                    features,
                    peer,
                    permit,
                ))
                .await
            }
            PeerKind::Cluster => {
                let served =
                    links::serve(&self.relay.federation, connection, challenge, || drop(permit));
                match Box::pin(served).await? {
                    Some(relayed) => Box::pin(self.serve_relayed(relayed, peer, permits)).await,
                    None => Ok(()),
                }
            }
        }
    }

    /// Serves a device of a local user that another cluster relays.
    async fn serve_relayed(
        &self,
        relayed: RelayedDevice,
        peer: SocketAddr,
        permits: Permits,
    ) -> Result<(), ConnError> {
        let user = relayed.user;
        let by = relayed.by.cluster;
        let Some(arrived) = relay::accept_relayed(&self.relay, relayed, peer).await? else {
            return Ok(());
        };
        let RelayedClient { stream, permit, slot } = arrived;
        let permits = Permits { before_login: Some(permit), ..permits };
        let connection = Connection::before_login(stream)?;
        let chat = Arc::clone(&self.chat);
        let task = SessionTask::new(chat, connection, peer, permits, Entrance::RelayedFor(user));
        let served = tokio::select! {
            served = task.run() => served.map(drop),
            () = distrusted(&*self.relay.federation, by) => Ok(()),
        };
        drop(slot);
        served
    }
}
