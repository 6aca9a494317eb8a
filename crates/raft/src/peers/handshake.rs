//! The handshake between two servers: the dialler sends its hello, the listener answers with its
//! own, and the dialler sends its hello again. The third hello makes sure that the listener never
//! counts a connection that the dialler refuses or has given up. Either side can refuse by setting
//! `refusal` in its hello, which ends the connection.

use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::FRAME_BEFORE_LOGIN;
use rustchat_net::connection::{self, ConnError, Reader, Writer};
use rustchat_net::tls;
use rustchat_wire::peer::{HelloRefusal, PeerHello};

/// The two directions of a connection.
pub(super) struct Halves {
    pub reader: Reader,
    pub writer: Writer,
}

impl Halves {
    pub(super) fn new(stream: tls::Stream) -> std::io::Result<Self> {
        let (reader, writer) = connection::frames(stream, FRAME_BEFORE_LOGIN)?;
        Ok(Self { reader, writer })
    }
}

/// Decides whether this server accepts a hello.
pub(super) type HelloCheck<'a> = &'a (dyn Fn(&PeerHello) -> Result<(), HelloRefusal> + Send + Sync);

/// Why a handshake failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum HelloError {
    #[error("this server refuses the other: {reason}")]
    ByUs {
        /// The node ID that the other server claims.
        node_id: NodeId,
        reason: HelloRefusal,
    },
    #[error("the other server refuses this one: {reason}")]
    ByThem { node_id: NodeId, reason: HelloRefusal },
    #[error("its address is recorded: this server connects to it")]
    Called,
    #[error("the other server closed the connection")]
    Closed,
    #[error(transparent)]
    Conn(#[from] ConnError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

impl HelloError {
    /// `who` failed to prove that it is a server of this cluster (the one with the node ID
    /// `node_id`, if that is not 0).
    pub(super) fn unauthenticated(error: std::io::Error, node_id: NodeId, who: &str) -> Self {
        match tls::distrust(&error) {
            Some(why) => Self::ByUs {
                node_id,
                reason: format!("{who} has no valid certificate of this cluster: {why}").into(),
            },
            None => Self::Io(error),
        }
    }

    /// The same error, attributed to the server that was dialled, whatever node ID it claims.
    pub(super) fn about(self, node_id: NodeId) -> Self {
        match self {
            Self::ByUs { reason, .. } => Self::ByUs { node_id, reason },
            Self::ByThem { reason, .. } => Self::ByThem { node_id, reason },
            other => other,
        }
    }
}

/// The checks that every hello must pass, before those that depend on the membership and the log.
/// `ours` is this server's hello for the other one.
///
/// # Errors
/// The reason, for the administrators of both servers.
pub(super) fn check(ours: &PeerHello, theirs: &PeerHello) -> Result<(), HelloRefusal> {
    if theirs.to_node_id != ours.node_id {
        return Err(format!(
            "it expects server {}, but this is server {}",
            theirs.to_node_id, ours.node_id
        )
        .into());
    }
    if theirs.cluster_name != ours.cluster_name {
        return Err(format!(
            "it belongs to cluster \"{}\", this is a server of \"{}\"",
            theirs.cluster_name.escape_debug(),
            ours.cluster_name
        )
        .into());
    }
    if theirs.min.max(ours.min) > theirs.max.min(ours.max) {
        return Err(format!(
            "it speaks versions {} to {} of the protocol, this server {} to {}",
            theirs.min, theirs.max, ours.min, ours.max
        )
        .into());
    }
    match (ours.cluster, theirs.cluster) {
        (Some(ours), Some(theirs)) if ours != theirs => {
            Err(format!("it belongs to the cluster {theirs}, this server to {ours}").into())
        }
        _ => Ok(()),
    }
}

/// The dialler's side of the handshake.
pub(super) async fn initiate(
    ends: &mut Halves,
    ours: &PeerHello,
    judge: HelloCheck<'_>,
) -> Result<PeerHello, HelloError> {
    send_hello(ends, ours).await?;
    let theirs = read_hello(ends).await?;
    exchange_verdict(ends, ours, &theirs, judge).await?;
    send_hello(ends, ours).await?;
    Ok(theirs)
}

/// The listener's side of the handshake. `ours` makes the hello for a node ID.
pub(super) async fn respond(
    ends: &mut Halves,
    ours: &(dyn Fn(NodeId) -> PeerHello + Send + Sync),
    judge: HelloCheck<'_>,
) -> Result<PeerHello, HelloError> {
    let theirs = read_hello(ends).await?;
    let ours = ours(theirs.node_id);
    exchange_verdict(ends, &ours, &theirs, judge).await?;
    send_hello(ends, &ours).await?;
    read_hello(ends).await?;
    Ok(theirs)
}

async fn exchange_verdict(
    ends: &mut Halves,
    ours: &PeerHello,
    theirs: &PeerHello,
    judge: HelloCheck<'_>,
) -> Result<(), HelloError> {
    let Err(reason) = check(ours, theirs).and_then(|()| judge(theirs)) else { return Ok(()) };
    send_hello(ends, &PeerHello { refusal: Some(reason.clone()), ..ours.clone() }).await?;
    Err(HelloError::ByUs { node_id: theirs.node_id, reason })
}

/// The other side has ended the connection, for example because it does not trust our certificate.
fn refused_by(error: std::io::Error) -> HelloError {
    match tls::distrust(&error) {
        Some(why) => HelloError::ByThem {
            node_id: NodeId::ZERO,
            reason: format!("it does not trust us: {why}").into(),
        },
        None => HelloError::Io(error),
    }
}

async fn send_hello(ends: &mut Halves, hello: &PeerHello) -> Result<(), HelloError> {
    ends.writer.push(&hello.encode());
    Ok(ends.writer.flush_all().await?)
}

async fn read_hello(ends: &mut Halves) -> Result<PeerHello, HelloError> {
    let payload = match ends.reader.next().await {
        Ok(payload) => payload.ok_or(HelloError::Closed)?,
        Err(ConnError::Io(error)) => return Err(refused_by(error)),
        Err(error) => return Err(error.into()),
    };
    let hello = PeerHello::decode(&payload).map_err(ConnError::Wire)?;
    match hello.refusal {
        Some(reason) => Err(HelloError::ByThem { node_id: hello.node_id, reason }),
        None => Ok(hello),
    }
}
