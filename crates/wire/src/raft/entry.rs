//! The content of log entries: batches and memberships.

use crate::convert::with::{fixed_or_none, known, narrow, required};
use crate::convert::{self, Convert, conversion, need};
use crate::pb::log_entry::Payload as Content;
use crate::record::LogId;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{NodeId, RaftId};

/// A server, as the membership in the log describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    /// Node ID + 1000 · g, where g rises with each new data directory.
    pub raft_id: RaftId,
    /// Its node ID in `nodes.conf`.
    pub node_id: NodeId,
    /// Host name or address.
    pub host: String,
    /// TCP port for the other servers.
    pub peer: u16,
    /// TCP port for clients.
    pub client: u16,
    /// Identifies its data directory; `None` until a leader has learned it.
    pub incarnation: Option<[u8; 16]>,
    /// An administrator added it, and must also promote it.
    pub manual_promotion: bool,
}

/// The members of the cluster. There are two sets of voters while the membership changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The sets of voters, by Raft ID.
    pub configs: Vec<Vec<RaftId>>,
    /// Voters and learners.
    pub members: Vec<Member>,
}

/// The content of a log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Payload {
    /// Empty: a new leader's first entry.
    Blank,
    /// An encoded [`Batch`].
    Batch(Bytes),
    Membership(Membership),
}

/// The commands in one entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    /// The leader's time, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// Encoded commands, in order.
    pub items: Vec<Bytes>,
}

/// A log entry in a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub id: LogId,
    pub payload: Payload,
}

impl Convert<pb::NodeInfo> for Member {
    fn to_pb(&self) -> pb::NodeInfo {
        pb::NodeInfo {
            raft_id: self.raft_id.0,
            seat: self.node_id.0,
            address: Some(pb::ServerAddress {
                seat: self.node_id.0,
                host: self.host.clone(),
                client: self.client.into(),
                peer: self.peer.into(),
            }),
            incarnation: fixed_or_none::to_pb(&self.incarnation),
            held: self.manual_promotion,
        }
    }

    fn from_pb(node: pb::NodeInfo) -> Result<Self, WireError> {
        let address = need(node.address, "address")?;
        Ok(Self {
            raft_id: RaftId(node.raft_id),
            node_id: NodeId(node.seat),
            host: address.host,
            peer: narrow::from_pb(address.peer, "port")?,
            client: narrow::from_pb(address.client, "port")?,
            incarnation: fixed_or_none::from_pb(node.incarnation, "incarnation")?,
            manual_promotion: node.held,
        })
    }
}

conversion!(struct Membership = pb::Membership { configs: _, members as nodes: _ });
conversion!(struct Vec<RaftId> = pb::VoterSet (raft_ids: _));

conversion!(struct Entry = pb::LogEntry {
    id: required("log id"),
    payload: known("kind of log entry"),
});
conversion!(struct Payload = pb::LogEntry (
    payload: known("kind of log entry")
) except { id: None });
conversion!(enum Payload = Content {
    Batch(bytes) = Batch,
    Membership(membership: _) = Membership,
} to_pb {
    Self::Blank => Content::Blank(true),
} from_pb {
    Content::Blank(_) => Self::Blank,
});

// As stored in the checkpoint.
conversion!(bytes Membership = pb::Membership);

// As stored in the log.
conversion!(bytes Payload = pb::LogEntry);

impl Batch {
    /// As stored in an entry.
    pub fn encode(self) -> Bytes {
        convert::write(&pb::Batch { at_ms: self.at_ms, items: self.items })
    }

    /// The items share `bytes`.
    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let batch: pb::Batch = convert::read(bytes)?;
        Ok(Self { at_ms: batch.at_ms, items: batch.items })
    }
}
