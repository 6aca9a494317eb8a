//! A server's progress report, which the others need to place the history and purge their logs.

use crate::{WireError, convert, pb};
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    pub raft_id: u64,
    /// The server needs no entry up to this index from another one, even after a power loss.
    pub applied: LogIndex,
    /// Its state and history are on disk up to this index.
    pub synced: LogIndex,
    /// Its log has all entries after this index.
    pub purged: LogIndex,
    pub capacity: u32,
    pub copies: u32,
}

/// One server's view of a member, shared so that no server decides by its own connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sighting {
    pub raft_id: u64,
    /// The last [`Progress::applied`] that the server has heard of.
    pub applied: LogIndex,
    /// The member has answered the server's last request.
    pub answers: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProgressReport {
    pub own: Progress,
    /// Empty from a server of 0.2.0.
    pub others: Vec<Sighting>,
}

impl ProgressReport {
    pub fn encode(self) -> Bytes {
        let Progress { raft_id, applied, synced, purged, capacity, copies } = self.own;
        let sighting = |Sighting { raft_id, applied, answers }| pb::PeerSighting {
            raft_id,
            applied: applied.0,
            answers,
        };
        let others = self.others.into_iter().map(sighting).collect();
        convert::write(&pb::PeerProgress {
            raft_id,
            applied: applied.0,
            synced: synced.0,
            purged: purged.0,
            capacity,
            copies,
            others,
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::PeerProgress { raft_id, applied, synced, purged, capacity, copies, others } =
            convert::read(bytes)?;
        let own = Progress {
            raft_id,
            applied: LogIndex(applied),
            synced: LogIndex(synced),
            purged: LogIndex(purged),
            capacity,
            copies,
        };
        let sighting = |pb::PeerSighting { raft_id, applied, answers }| Sighting {
            raft_id,
            applied: LogIndex(applied),
            answers,
        };
        Ok(Self { own, others: others.into_iter().map(sighting).collect() })
    }
}
