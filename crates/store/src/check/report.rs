//! The result of a check.

use crate::Identity;
use crate::record::{Checkpoint, LogBounds, LogId, Vote};
use rustchat_chat::shards::{SLOTS, ShardMap, Slots};

/// How the rolling hash was verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replay {
    /// The log was applied from its first entry on, and produced the same state and hash.
    Whole,
    /// The log's first entries are purged, so the hash was only compared with the one stored for
    /// its entry.
    Recorded,
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub identity: Identity,
    pub bounds: LogBounds,
    /// The last saved vote.
    pub vote: Option<Vote>,
    /// How far the log is known to be committed.
    pub committed: Option<LogId>,
    /// The checkpoint: how far the state has applied the log.
    pub checkpoint: Checkpoint,
    pub users: u64,
    /// Direct conversations.
    pub conversations: u64,
    pub rooms: u64,
    /// The number of messages, including the notes in rooms.
    pub messages: u64,
    /// The cluster's files and open uploads.
    pub files: u64,
    /// The bytes of these that this server has.
    pub file_bytes: u64,
    pub shards: ShardMap,
    /// Log entries that the state has not applied yet.
    pub pending: u64,
    /// How the rolling hash was verified; `None` if no replay was requested.
    pub replay: Option<Replay>,
    /// The first inconsistency found; `None` if the data is consistent.
    pub broken: Option<String>,
}

impl Report {
    pub(super) fn held_slots(&self) -> Slots {
        self.shards.held_by(self.identity.raft_id)
    }

    /// The server's part of the history, in words; `None` if it is neither sharded nor incomplete.
    pub fn part(&self) -> Option<String> {
        let part = format!("{} of {SLOTS} slots", self.held_slots().len());
        match (self.held_slots() & self.shards.incomplete).len() {
            0 => self.shards.is_sharded().then_some(part),
            count => Some(format!("{part}, {count} of them incomplete")),
        }
    }
}
