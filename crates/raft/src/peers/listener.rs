//! Accepts connections from the servers with lower node IDs. Also runs a connection, on both sides,
//! after the handshake.

use super::connection::{Connection, ConnectionEnd, Serving};
use super::handshake::{self, Halves, HelloError};
use super::{HelloStage, MeshContext, probe, socket};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::{
    PEER_BACKOFF_MIN, PEER_HELLO, UNKNOWN_PEERS, UNKNOWN_PEERS_PER_ADDRESS,
};
use rustchat_net::listener::Listener;
use rustchat_net::socket::TcpStream;
use rustchat_net::tls::Stream;
use rustchat_wire::peer::{HelloRefusal, PeerHello};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Accepts connections, forever.
pub(super) async fn run(context: MeshContext, listener: Listener) {
    let all_permits = Arc::new(Semaphore::new(UNKNOWN_PEERS));
    let mut permits_by_address: BTreeMap<IpAddr, Arc<Semaphore>> = BTreeMap::new();
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                // Pending handshakes are also limited per address, so that one address cannot take
                // all slots. A server that finds no slot retries.
                permits_by_address
                    .retain(|_, free| free.available_permits() < UNKNOWN_PEERS_PER_ADDRESS);
                let free = permits_by_address
                    .entry(from.ip())
                    .or_insert_with(|| Arc::new(Semaphore::new(UNKNOWN_PEERS_PER_ADDRESS)));
                let own = Arc::clone(free).try_acquire_owned();
                let all = Arc::clone(&all_permits).try_acquire_owned();
                let (Ok(own), Ok(all)) = (own, all) else { continue };
                let permits = [own, all];
                // Numbered in the order of arrival, so that the newest connection wins.
                let number = context.shared.number();
                let task_context = context.clone();
                context.spawn(async move {
                    if let Err(error) = accept(&task_context, stream, from, number, permits).await {
                        tracing::debug!(%from, %error, "a connection was refused");
                        task_context.record_refusal(error);
                    }
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept connections from other servers");
                tokio::time::sleep(PEER_BACKOFF_MIN).await;
            }
        }
    }
}

async fn accept(
    context: &MeshContext,
    stream: TcpStream,
    from: SocketAddr,
    number: u64,
    permits: [OwnedSemaphorePermit; 2],
) -> Result<(), HelloError> {
    socket::prepare(&stream)?;
    let authenticated = tokio::time::timeout(PEER_HELLO, authenticate(context, stream, from));
    let (ends, theirs) =
        authenticated.await.map_err(|_| std::io::Error::from(std::io::ErrorKind::TimedOut))??;
    drop(permits);
    serve(context, theirs, number, ends).await;
    Ok(())
}

/// Authenticates both sides and exchanges hellos.
async fn authenticate(
    context: &MeshContext,
    stream: TcpStream,
    from: SocketAddr,
) -> Result<(Halves, PeerHello), HelloError> {
    let stream = match &context.peers {
        None => Stream::from(stream),
        Some(peers) => {
            let proved = peers.accept(stream).await;
            let who = format!("peer {}", from.ip());
            proved.map_err(|error| HelloError::unauthenticated(error, NodeId::ZERO, &who))?
        }
    };
    let proof = stream.proof();
    let mut ends = Halves::new(stream)?;
    let called = AtomicBool::new(false);
    let judge = |theirs: &PeerHello| -> Result<(), HelloRefusal> {
        if !proof.is_node(theirs.node_id) {
            return Err(format!("its certificate is not for server {}", theirs.node_id).into());
        }
        // An unknown server is refused as such below, so that the log says what is missing.
        if theirs.node_id > context.shared.node_id && context.shared.called_by(theirs) {
            called.store(true, Ordering::Relaxed);
            return Err("the server with the lower node ID connects".into());
        }
        context.check_hello(theirs.node_id, theirs, HelloStage::Connecting)
    };
    match handshake::respond(&mut ends, &*context.hello, &judge).await {
        Ok(theirs) => Ok((ends, theirs)),
        Err(_) if called.load(Ordering::Relaxed) => Err(HelloError::Called),
        Err(error) => Err(error),
    }
}

/// Makes this the connection with that server, and runs it until it ends.
pub(super) async fn serve(context: &MeshContext, theirs: PeerHello, number: u64, ends: Halves) {
    let shared = &context.shared;
    let node_id = theirs.node_id;
    let Some(slot) = shared.slot(node_id) else { return };
    let connection = Arc::new(Connection::new(node_id, theirs, number, &shared.shutdown));
    if !shared.admit(&connection) {
        return;
    }
    tracing::info!(seat = node_id.0, "connected to server {node_id}");
    let guard = ConnectionGuard { context, connection: &connection };
    let serving = Serving {
        handler: Arc::clone(&context.handler),
        lane_order: slot.lane_order.clone(),
        tasks: shared.tasks.clone(),
        shutdown: shared.shutdown.clone(),
    };
    let ended = connection.run(ends, serving).await;
    drop(guard);
    tracing::info!(seat = node_id.0, %ended, "no longer connected to server {node_id}");
    if !matches!(ended, ConnectionEnd::Here | ConnectionEnd::Silent) {
        context.spawn(probe::run(context.clone(), slot, connection.health().slack));
    }
}

/// Removes the connection, even if its task is dropped at shutdown.
struct ConnectionGuard<'a> {
    context: &'a MeshContext,
    connection: &'a Arc<Connection>,
}

impl Drop for ConnectionGuard<'_> {
    fn drop(&mut self) {
        self.context.shared.dismiss(self.connection);
        self.connection.close();
    }
}

impl MeshContext {
    /// Decides whether to refuse `theirs`. `node_id` is the expected node ID, or the claimed one
    /// for an incoming connection.
    pub(super) fn check_hello(
        &self,
        node_id: NodeId,
        theirs: &PeerHello,
        when: HelloStage,
    ) -> Result<(), HelloRefusal> {
        if theirs.node_id != node_id {
            return Err(format!("it is server {}, not server {node_id}", theirs.node_id).into());
        }
        if self.shared.slot(node_id).is_none() {
            return Err(format!(
                "there is no other server {node_id} in nodes.conf or the membership"
            )
            .into());
        }
        (self.accept)(theirs, when)
    }

    /// Remembers a refusal.
    pub(super) fn record_refusal(&self, error: HelloError) {
        match error {
            HelloError::ByUs { node_id, reason } => self.shared.refused(node_id, true, reason),
            HelloError::ByThem { node_id, reason } => self.shared.refused(node_id, false, reason),
            HelloError::Called | HelloError::Closed | HelloError::Conn(_) | HelloError::Io(_) => {}
        }
    }
}
