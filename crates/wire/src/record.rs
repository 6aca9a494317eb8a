//! The records that servers exchange and store: log entries, votes, rows and the store's
//! checkpoint.

use crate::convert::with::{copied, fixed_or_zero};
use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, RaftId};

/// Identifies a log entry. Each term has only one leader, so term and index are enough.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogId {
    pub term: u64,
    /// From 0: openraft's first entry, the membership, has index 0.
    pub index: LogIndex,
}

/// A log entry as stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    pub id: LogId,
    /// Encoded by `raft`, opaque here.
    pub payload: Bytes,
}

/// Which entries the log has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogBounds {
    /// The last purged entry.
    pub purged: Option<LogId>,
    /// The last entry, not before `purged`.
    pub last: Option<LogId>,
}

/// Raft's current term and vote (Raft paper, figure 2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Vote {
    pub term: u64,
    /// Raft ID of the candidate that got the vote.
    pub node: RaftId,
    /// True once a majority granted it: that node is the term's leader.
    pub committed: bool,
}

/// The checkpoint: how far the state has been written. Written after the rows that it covers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checkpoint {
    /// The last applied entry; `None` before the first.
    pub applied: Option<LogId>,
    /// Rolling BLAKE3 hash over the writes of all entries; all zero before the first.
    pub hash: [u8; 32],
    /// The last applied membership, as encoded by `raft`.
    pub membership: Bytes,
    /// The entry with that membership.
    pub membership_id: Option<LogId>,
}

/// The tables of the store. Their numbers are part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u32)]
pub enum Table {
    /// One row: the cluster.
    Meta = 1,
    /// Users by ID.
    Users = 2,
    /// Devices by ID.
    Devices = 3,
    /// Conversations by ID.
    Conversations = 4,
    /// Delivered and read markers by conversation and user.
    Marks = 5,
    /// Send progress by device and group.
    Sent = 6,
    /// Encoded `Runs` by conversation and first seq, big-endian.
    History = 7,
    /// Locations of sent messages by device, group and last number, big-endian.
    SentIndex = 8,
    /// First seq by log index and conversation, big-endian: finds the messages of an entry. Exports
    /// are listed under [`ConversationId::of_link`], with their first position.
    ///
    /// [`ConversationId::of_link`]: rustchat_chat::ids::ConversationId::of_link
    HistoryIndex = 9,
    /// Other clusters by number.
    Links = 10,
    /// Encoded `ExportsRow` by the other cluster's number and first position, big-endian.
    Exports = 11,
    /// Rooms by ID.
    Rooms = 12,
    /// Their members by room and user.
    RoomMembers = 13,
    /// Edits of messages, by the message's device, group and number, then the edit's conversation
    /// and seq, big-endian. Also the exports of messages for rooms of other clusters, by a
    /// placeholder for the cluster and their position. A store makes these rows itself.
    Edits = 14,
    /// One row, once the history was sharded: which servers hold which part.
    Shards = 15,
    /// The shelves of files by ID.
    Shelves = 16,
    /// One row, once a team was set.
    Teams = 17,
    /// Edits and deletions: like [`Table::Edits`], but first by their kind and the message's origin,
    /// so that a lookup reads only what it returns. A store makes these rows itself.
    Changes = 31,
}

impl Table {
    /// In the order of their numbers; without those whose rows never leave a store.
    pub const ALL: [Self; 16] = [
        Self::Meta,
        Self::Users,
        Self::Devices,
        Self::Conversations,
        Self::Marks,
        Self::Sent,
        Self::History,
        Self::SentIndex,
        Self::HistoryIndex,
        Self::Links,
        Self::Exports,
        Self::Rooms,
        Self::RoomMembers,
        Self::Shards,
        Self::Shelves,
        Self::Teams,
    ];

    pub fn from_number(number: u32) -> Option<Self> {
        Self::ALL.into_iter().find(|t| *t as u32 == number)
    }
}

/// A row of the store. It always holds its whole value, so writing it twice does no harm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub table: Table,
    /// Big-endian parts, so that scans return the rows in order.
    pub key: Bytes,
    /// An encoded row of `proto/log.proto`; for the history, an encoded `Runs`.
    pub value: Bytes,
}

conversion!(struct LogId = pb::LogId { term, index: _ });
conversion!(struct Vote = pb::Vote { term, node: _, committed as granted_by_quorum });
conversion!(struct Checkpoint = pb::AppliedMark {
    applied as term + index: _,
    hash: fixed_or_zero("hash"),
    membership: copied,
    membership_id as membership_term + membership_index: _,
});

/// Term and index.
impl Convert<(Option<u64>, Option<u64>)> for Option<LogId> {
    fn to_pb(&self) -> (Option<u64>, Option<u64>) {
        self.map(|id| (id.term, id.index.0)).unzip()
    }

    fn from_pb(fields: (Option<u64>, Option<u64>)) -> Result<Self, WireError> {
        match fields {
            (Some(term), Some(index)) => Ok(Some(LogId { term, index: LogIndex(index) })),
            (None, None) => Ok(None),
            _ => Err(WireError::Field("log id")),
        }
    }
}

/// Moves the rows, because the first clone of a key or value would allocate.
pub(crate) fn rows_to_pb(rows: Vec<Row>) -> Vec<pb::Row> {
    let row = |Row { table, key, value }| pb::Row { table: table as u32, key, value };
    rows.into_iter().map(row).collect()
}

pub(crate) fn rows_from_pb(rows: Vec<pb::Row>) -> Result<Vec<Row>, WireError> {
    let row = |pb::Row { table, key, value }| {
        let table = Table::from_number(table).ok_or(WireError::Unknown("table"))?;
        Ok(Row { table, key, value })
    };
    rows.into_iter().map(row).collect()
}
