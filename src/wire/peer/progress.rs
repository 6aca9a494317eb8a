//! A server's progress report, which the others need to place the history and purge their logs.

use crate::wire::{WireError, convert, pb};
use bytes::Bytes;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    pub raft_id: u64,
    /// The server needs no entry up to this index from another one, even after a power loss.
    pub applied: u64,
    /// Its state and history are on disk up to this index.
    pub synced: u64,
    /// Its log has all entries after this index.
    pub purged: u64,
    pub capacity: u32,
    pub copies: u32,
}

impl Progress {
    pub(crate) fn encode(self) -> Bytes {
        let Self { raft_id, applied, synced, purged, capacity, copies } = self;
        convert::write(&pb::PeerProgress { raft_id, applied, synced, purged, capacity, copies })
    }

    pub(crate) fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::PeerProgress { raft_id, applied, synced, purged, capacity, copies } =
            convert::read(bytes)?;
        Ok(Self { raft_id, applied, synced, purged, capacity, copies })
    }
}
