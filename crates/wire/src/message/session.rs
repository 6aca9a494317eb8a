//! The opening of a connection, up to the point at which a client may send.

use super::features::{ClientFeatures, ServerFeatures};
use crate::address::ServerAddress;
use rustchat_chat::ids::{ClusterId, DeviceId, Group, NodeId, Position};

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Chat,
    /// Ask who leads.
    Where,
    /// Ask for the server's status.
    Status,
    /// Exchange messages as another cluster.
    Link,
    /// Connect a device of another cluster to its own cluster.
    Visit,
    /// Run admin commands: after the login, the connection carries HTTP.
    Admin,
}

/// The first message of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    /// Lowest protocol version that the client speaks.
    pub min: u32,
    /// Highest protocol version that the client speaks.
    pub max: u32,
    pub features: ClientFeatures,
    pub purpose: Purpose,
    /// Required for [`Purpose::Chat`].
    pub device: Option<DeviceId>,
    /// True after a redirect: the server keeps the client, unless it is being drained.
    pub placed: bool,
    /// The cluster that the client expects; for [`Purpose::Visit`], the device's own cluster.
    pub cluster: Option<ClusterId>,
    /// For [`Purpose::Status`]: request the events after this one; `None` requests none.
    pub events_after: Option<u64>,
}

/// Random bytes that a server wants signed; different on each connection.
pub type Challenge = [u8; 32];

/// Accepts a client's hello.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Welcome {
    /// The protocol version to use.
    pub version: u32,
    pub features: ServerFeatures,
    pub cluster: ClusterId,
    pub cluster_name: String,
    pub generation: u64,
    /// Node ID of the answering server.
    pub node_id: NodeId,
    /// All servers, for the client to remember.
    pub servers: Vec<ServerAddress>,
    pub state: ClusterState,
    /// When this generation began, in milliseconds of UNIX time; 0 for the first one. Messages with
    /// an earlier time come from the data that it began with. Later ones may have the seqs of
    /// messages that were lost.
    pub began_ms: u64,
    /// IDs that the cluster had before it was restored from a backup.
    pub former: Vec<ClusterId>,
    /// To be signed for a login with a token.
    pub challenge: Challenge,
}

/// Who leads, and how many voters are up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterState {
    pub leader: Option<NodeId>,
    pub term: u64,
    /// Voters that the server can reach, itself included.
    pub live: u32,
    pub voters: u32,
}

impl ClusterState {
    /// The warning for a user who has revoked devices, if some servers may not know of it.
    pub fn revocation_warning(&self) -> Option<String> {
        let Self { live, voters, .. } = *self;
        (live < voters).then(|| {
            format!(
                "{} of {voters} servers cannot be reached. A server that is cut off lets revoked \
                 devices read for up to 24 hours: if one was stolen, tell an administrator",
                voters - live
            )
        })
    }
}

/// Answer to [`Purpose::Where`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Where {
    pub cluster: ClusterId,
    pub cluster_name: String,
    /// The leader, if known.
    pub leader: Option<ServerAddress>,
    pub servers: Vec<ServerAddress>,
    pub term: u64,
    /// 0 if unknown.
    pub generation: u64,
    /// See [`ServerFeatures::FAR_APART`].
    pub far_apart: bool,
}

/// How much of a cluster's logs a client has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// All zero if it has seen nothing.
    pub cluster: ClusterId,
    /// Raised by each recovery of the cluster.
    pub generation: u64,
    /// One per group.
    pub positions: Vec<Position>,
}

/// Answer to `Resume`: from now on the client may send.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ready {
    /// For each group, the number up to which every message has an outcome.
    pub sends: Vec<(Group, u64)>,
    /// Messages that the client may have in flight.
    pub window: u32,
    /// Bytes of message bodies that the client may have in flight.
    pub window_bytes: u32,
    /// How much of the log the server has applied.
    pub cursor: Cursor,
}
