//! The parts of the frames from the hello to the login.

use crate::convert::{Convert, convert};
use crate::servers::{ClusterState, ServerAddress};
use crate::shared::{ClusterId, DeviceId, Group, LogIndex, NodeId, UserId};
use bytes::Bytes;
use rustchat_chat as chat;
use rustchat_wire as wire;

/// Feature bit of a hello: the client supports rooms.
pub const ROOMS: u64 = 2;
/// Feature bit of a hello: the client supports edits, deletions and reactions. Other clients get
/// them as texts.
pub const EDITS: u64 = 4;
/// Feature bit of a welcome: the server supports rooms. It refuses requests about them until all
/// servers are upgraded.
pub const HAS_ROOMS: u64 = 8;
/// Feature bit of a welcome: the cluster accepts edits, deletions and reactions, because all
/// servers are upgraded.
pub const HAS_EDITS: u64 = 16;
/// Feature bit of a welcome: the server supports `Search`.
pub const HAS_SEARCH: u64 = 32;
/// Feature bit of a hello: the client wants presence updates.
pub const PRESENCE: u64 = 8;
/// Feature bit of a welcome: the server supports [`super::ClientMsg::SetPresence`] and
/// [`super::ClientMsg::Writing`].
pub const HAS_PRESENCE: u64 = 64;
/// Feature bit of a hello: the client knows the refusals about disabled accounts and quotas.
pub const ACCOUNTS: u64 = 16;
/// Feature bit of a welcome: the server supports the requests about tokens for IRC.
pub const HAS_TOKENS: u64 = 128;
/// Feature bit of a hello: the client shows warnings, see [`WARNING`].
pub const WARNINGS: u64 = 32;
/// Feature bit of a hello: the client asks for a read-only session if the server has no leader.
pub const READ_ONLY: u64 = 64;
/// Feature bit of a welcome: this session is read-only, and the server's state may be behind.
pub const IS_READ_ONLY: u64 = 256;
/// The request number of a [`super::ServerMsg::Refused`] that refuses nothing: it warns of a
/// message that the next [`super::ServerMsg::Ack`] reports as committed. No request has this
/// number.
pub const WARNING: u32 = u32::MAX;
/// Feature bit in a welcome: the server issues certificates.
pub const CERTIFIES: u64 = 1;
/// Feature bit in a welcome: the cluster was restored from a backup and replaces the clusters in
/// `former`, as its administrator decided.
pub const SUCCEEDS: u64 = 1 << 1;
/// Feature bit in a welcome: the cluster is a copy of the one that was backed up. Clients stay with
/// the original.
pub const COPIES: u64 = 1 << 2;

/// Random bytes that a server wants signed; different on each connection.
pub type Challenge = [u8; 32];

/// An Ed25519 public key.
pub type PublicKey = [u8; 32];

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

convert!(enum Purpose = wire::message::Purpose { Chat, Where, Status, Link, Visit, Admin });

/// The first message of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    /// Lowest protocol version that the client speaks.
    pub min: u32,
    /// Highest protocol version that the client speaks.
    pub max: u32,
    /// Bits: [`ROOMS`], [`EDITS`], [`PRESENCE`], [`ACCOUNTS`], [`WARNINGS`], [`READ_ONLY`].
    pub features: u64,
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

convert!(struct Hello = wire::message::Hello {
    min, max, features, purpose, device, placed, cluster, events_after,
});

/// Accepts a client's hello.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Welcome {
    /// The protocol version to use.
    pub version: u32,
    /// Bits: [`CERTIFIES`], [`SUCCEEDS`], [`COPIES`], [`HAS_ROOMS`], [`HAS_EDITS`], [`HAS_SEARCH`],
    /// [`HAS_PRESENCE`], [`HAS_TOKENS`], [`IS_READ_ONLY`].
    pub features: u64,
    pub cluster: ClusterId,
    pub cluster_name: String,
    pub generation: u64,
    /// Node ID of the answering server.
    pub seat: u32,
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

convert!(struct Welcome = wire::message::Welcome {
    version, features, cluster, cluster_name, generation, seat = node_id, servers, state, began_ms,
    former, challenge,
} and { ..Default::default() });

impl Welcome {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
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
}

convert!(struct Where = wire::message::Where {
    cluster, cluster_name, leader, servers, term, generation,
} and { ..Default::default() });

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    /// As typed; the server folds it to lower case.
    pub name: String,
    /// `Debug` leaves this out.
    pub password: String,
    /// The device's public key, if it has one. From then on, a login with the token needs a
    /// signature, too.
    pub key: Option<PublicKey>,
    /// For a registration: the code of an invitation; empty if there is none.
    pub invite: String,
}

convert!(struct Credentials = wire::message::Credentials {
    name, password, key, invite,
} and { ..Default::default() });

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Credentials({:?})", self.name)
    }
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

convert!(struct Cursor = wire::message::Cursor {
    cluster, generation, positions,
} and { ..Default::default() });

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

convert!(struct Ready = wire::message::Ready {
    sends, window, window_bytes, cursor,
} and { ..Default::default() });

/// A position in a group's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    pub group: Group,
    /// Log index from 1; 0 is before the first entry.
    pub index: u64,
}

convert!(struct Position = chat::ids::Position { group, index } and { ..Default::default() });

impl Position {
    #[must_use]
    pub const fn new(group: Group, index: LogIndex) -> Self {
        Self { group, index: index.0 }
    }

    /// [`Self::index`] as a [`LogIndex`].
    #[must_use]
    pub const fn log_index(self) -> LogIndex {
        LogIndex(self.index)
    }
}

/// Certifies a device and its owner for other clusters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeviceCertificate {
    /// The issuing cluster.
    pub cluster: ClusterId,
    /// The owner of the device.
    pub user: UserId,
    pub device: DeviceId,
    /// The device's public key.
    pub key: PublicKey,
    /// When the certificate expires, in milliseconds of UNIX time.
    pub until_ms: u64,
    /// Node ID of the signing server.
    pub seat: u32,
    /// That server's signature, see [`rustchat_wire::proof::certificate`].
    pub signature: Bytes,
}

convert!(struct DeviceCertificate = wire::message::DeviceCertificate {
    cluster, user, device, key, until_ms, seat = node_id, signature,
} and { ..Default::default() });

impl DeviceCertificate {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}
