//! The description of a backup: a head before the rows, and counts after them.

use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::rows::Write;
use rustchat_chat::shards::{Slot, Slots};
use rustchat_store::record::{Checkpoint, LogId};
use rustchat_wire::raft::Membership;
use serde::{Deserialize, Serialize};

/// The position of a log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition {
    pub index: LogIndex,
    pub term: u64,
}

/// A member of the original cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub host: String,
    /// Its node ID.
    pub id: String,
    pub raft_id: RaftId,
    pub voter: bool,
}

/// The document before the rows. Keys are sorted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The last log entry that the backup includes.
    pub applied: LogPosition,
    /// When it was made, in milliseconds of Unix time.
    pub at_ms: u64,
    /// The public keys to which the cluster encrypts its nightly backups. This file may have others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backup_recipients: Vec<String>,
    pub cluster: String,
    pub cluster_name: String,
    /// The format of the state. In the file, format 7 has a special encoding: see `header`.
    pub format: u32,
    pub generation: u64,
    /// The rolling hash of the state at that entry, in hexadecimal digits.
    pub hash: String,
    /// Slots in which the cluster had already lost messages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete_slots: Vec<Slot>,
    /// The version of the shard map, if there are incomplete slots. A further loss changes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incomplete_version: Option<u64>,
    pub members: Vec<Member>,
    /// Slots that only other servers held. With any, the backup is partial.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_slots: Vec<Slot>,
    /// Made from the store of a stopped server.
    pub offline: bool,
    /// The node ID of the server that made the backup.
    #[serde(rename = "seat")]
    pub node_id: NodeId,
    /// No majority confirmed that the data was current.
    pub stale: bool,
    /// The kind of store that the server used: `embedded` or `mongodb`.
    pub store: String,
    /// The version of the program that made the backup.
    pub version: String,
    /// The chunks of all files are left out. The state still has their rows, so that the log can be
    /// replayed on it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_files: bool,
}

/// The document after the rows.
#[derive(Serialize, Deserialize)]
pub(crate) struct Trailer {
    #[serde(flatten)]
    pub counts: Counts,
    /// A server's configuration, in hexadecimal digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configuration: Option<String>,
}

/// How much a backup contains. Keys are sorted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    pub conversations: u64,
    pub devices: u64,
    /// Bytes of the chunks of files.
    #[serde(default)]
    pub file_bytes: u64,
    /// Includes the open uploads.
    #[serde(default)]
    pub files: u64,
    /// Rows of history and of its indexes.
    pub history_rows: u64,
    /// Includes the notes in rooms.
    pub messages: u64,
    /// Pieces in the file before this one.
    pub pieces: u64,
    /// Missing in backups that version 0.1.0 made.
    #[serde(default)]
    pub rooms: u64,
    /// Rows of the state.
    pub state_rows: u64,
    pub users: u64,
}

impl Header {
    pub fn is_partial(&self) -> bool {
        !self.missing_slots.is_empty()
    }

    /// A row of the state, without a file that the backup has left out.
    pub(crate) fn restored(&self, mut write: Write) -> Write {
        if let (true, Write::Shelf(shelf)) = (self.without_files, &mut write) {
            shelf.clear();
        }
        write
    }

    /// The slots for which the backup has every message that the cluster had.
    pub fn slots(&self) -> Slots {
        !self.missing_slots.iter().copied().collect::<Slots>()
    }
}

impl From<LogId> for LogPosition {
    fn from(id: LogId) -> Self {
        Self { index: id.index, term: id.term }
    }
}

impl From<LogPosition> for LogId {
    fn from(position: LogPosition) -> Self {
        Self { index: position.index, term: position.term }
    }
}

/// Parses a hash of 32 bytes.
pub(crate) fn unhex(text: &str) -> Option<[u8; 32]> {
    hex::FromHex::from_hex(text).ok()
}

/// The members in a checkpoint; none if they cannot be read, since nothing depends on them.
pub(crate) fn members(checkpoint: &Checkpoint) -> Vec<Member> {
    let membership = Membership::decode(checkpoint.membership.clone()).unwrap_or_default();
    let voters = membership.configs;
    let member = |m: rustchat_wire::raft::Member| Member {
        voter: voters.iter().any(|set| set.contains(&m.raft_id)),
        host: m.host,
        id: m.node_id.to_string(),
        raft_id: m.raft_id,
    };
    membership.members.into_iter().map(member).collect()
}
