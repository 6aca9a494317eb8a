//! A server's progress report, which the others need to place the history and purge their logs.

use crate::convert::{self, Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, RaftId};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    pub raft_id: RaftId,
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
    pub raft_id: RaftId,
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
        convert::write(&pb::PeerProgress { others: self.others.to_pb(), ..self.own.to_pb() })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let mut report: pb::PeerProgress = convert::read(bytes)?;
        let others = Vec::from_pb(std::mem::take(&mut report.others))?;
        Ok(Self { own: Progress::from_pb(report)?, others })
    }
}

conversion!(struct Progress = pb::PeerProgress {
    raft_id: _,
    applied: _,
    synced: _,
    purged: _,
    capacity,
    copies,
} except { others: Vec::new() });
conversion!(struct Sighting = pb::PeerSighting { raft_id: _, applied: _, answers });
