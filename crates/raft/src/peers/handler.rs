//! The mesh's callbacks, and how a call can fail.

use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_wire::peer::{HelloRefusal, MessageKind, PeerHello, PeerReport};
use std::sync::Arc;
use std::time::Duration;

/// Makes the hello for the server with a node ID. Called for an unknown node ID, too: the hello
/// then carries the refusal.
pub(crate) type MakeHello = Arc<dyn Fn(NodeId) -> PeerHello + Send + Sync>;

/// Decides whether to refuse a server, after the mesh's own checks (node ID, cluster name and ID,
/// versions) have passed. The other side is told the reason.
pub(crate) type Accept =
    Arc<dyn Fn(&PeerHello, HelloStage) -> Result<(), HelloRefusal> + Send + Sync>;

/// When a hello is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HelloStage {
    /// The connection is being made.
    Connecting,
    /// The connection is live, and the hello dates from when it was made; see
    /// [`super::Mesh::recheck`].
    Connected,
}

/// Handles the messages of the other servers.
#[async_trait]
pub(crate) trait Handler: Send + Sync {
    /// Handles a message of the server with the node ID `from`. `None`: there is no answer, and the
    /// caller runs into its deadline. The future runs to its end even if the connection is lost
    /// meanwhile, and is dropped at shutdown. It must end, because until then it may hold up all
    /// other messages of that server in that lane (see [`super`]).
    async fn on_message(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Option<Bytes>;

    /// Notes that a fragment of a message of this kind has arrived, and that more will follow.
    fn on_fragment(&self, from: NodeId, kind: MessageKind) {
        let _ = (from, kind);
    }

    /// This server's report to another, sent with every ping and every answer to one.
    fn report(&self, to: NodeId) -> Option<PeerReport> {
        let _ = to;
        None
    }

    /// Handles the report of the server with the node ID `from`. `round_trip` is set if the report
    /// came with the answer to a ping.
    fn on_report(&self, from: NodeId, report: PeerReport, round_trip: Option<Duration>) {
        let _ = (from, report, round_trip);
    }
}

/// Why a call failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// No connection, or the server does not know this kind of message: nothing was sent.
    #[error("no connection")]
    NotConnected,
    /// The connection was lost: whether the message was handled is unknown.
    #[error("the connection was lost")]
    Lost,
    /// The deadline passed: whether the message was or will be handled is unknown.
    #[error("no answer in time")]
    Timeout,
    /// The queue is full: nothing was sent, try again later.
    #[error("the queue is full")]
    Full,
    /// The message is longer than the lane's window (`Lane::window`): it can never be sent.
    #[error("the message is too long")]
    TooLong,
    /// The server cannot answer this request now: ask another one, or try again later.
    #[error("the request was declined")]
    Declined,
}
