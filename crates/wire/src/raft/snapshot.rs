//! The messages of a snapshot transfer: the offer, what the receiver has, the pages and the end.

use super::entry::Membership;
use crate::convert::with::{fixed, required};
use crate::convert::{self, Convert, conversion};
use crate::peer::export::ExportKey;
use crate::record::{Checkpoint, LogId, Row, Vote, rows_from_pb, rows_to_pb};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::shards::Slots;

/// A leader's offer of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotOffer {
    /// The leader's vote.
    pub vote: Vote,
    /// The last entry that the snapshot covers.
    pub last: LogId,
    /// The membership at that entry.
    pub membership: Membership,
    /// The entry with that membership.
    pub membership_id: Option<LogId>,
    /// The rolling hash at `last`.
    pub hash: [u8; 32],
}

/// The answer to an offer: what the receiver already has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotAccept {
    /// The last index that it has applied; `None` if it has nothing.
    pub above: Option<LogIndex>,
    /// The rolling hash at that index.
    pub hash: [u8; 32],
    /// Identifies this transfer; never 0.
    pub session: u64,
    /// From the last page that it has stored of an interrupted transfer.
    pub unfinished: Option<SnapshotProgress>,
}

/// The history that the receiver has once it has stored a page. A key of `None` is the beginning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SnapshotProgress {
    /// The snapshot's last entry. The rows have no text that was deleted up to there.
    pub upto: LogIndex,
    /// The rolling hash at `upto`.
    pub hash: [u8; 32],
    pub slots: Slots,
    /// The transfer began after this key.
    pub begin: Option<ExportKey>,
    /// The receiver has all rows up to this key.
    pub messages: Option<ExportKey>,
    /// It has the chunks of files up to this key.
    pub chunks: Option<ExportKey>,
}

impl SnapshotProgress {
    /// Before the first page of a snapshot at this checkpoint.
    pub fn new(checkpoint: &Checkpoint, slots: Slots, begin: Option<ExportKey>) -> Self {
        let upto = checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
        Self { upto, hash: checkpoint.hash, slots, begin, messages: begin, chunks: begin }
    }
}

/// A page of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotRows {
    /// From [`SnapshotAccept`].
    pub session: u64,
    /// Page number, from 0 without gaps.
    pub number: u64,
    /// History and state.
    pub rows: Vec<Row>,
    /// In page 0: the receiver's history differs and must be deleted.
    pub all: bool,
    /// This is the last page: install the snapshot.
    pub last: bool,
    /// In page 0: the receiver must keep the history of the interrupted transfer.
    pub continues: bool,
    /// `None` if this transfer cannot be continued.
    pub progress: Option<SnapshotProgress>,
}

/// The answer to a page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotDone {
    /// The receiver's vote, after the last page.
    pub vote: Option<Vote>,
    /// Why the transfer failed, if it did.
    pub error: Option<String>,
}

conversion!(struct SnapshotOffer = pb::SnapshotOffer {
    vote: required("vote"),
    last: required("log id"),
    membership: required("membership"),
    membership_id: _,
    hash: fixed("hash"),
});

conversion!(struct SnapshotProgress = pb::SnapshotProgress {
    upto: _,
    hash: fixed("hash"),
    slots: _,
    begin: _,
    messages: _,
    chunks: _,
});
conversion!(bytes SnapshotOffer = pb::SnapshotOffer);

impl SnapshotAccept {
    pub fn encode(&self) -> Bytes {
        convert::write(&pb::SnapshotWanted {
            all: self.above.is_none(),
            above: self.above.map_or(0, |index| index.0),
            hash: fixed::to_pb(&self.hash),
            session: self.session,
            unfinished: self.unfinished.to_pb(),
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::SnapshotWanted = convert::read(bytes)?;
        Ok(Self {
            above: (!m.all).then_some(LogIndex(m.above)),
            hash: fixed::from_pb(m.hash, "hash")?,
            session: m.session,
            unfinished: Option::from_pb(m.unfinished)?,
        })
    }
}

impl SnapshotRows {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::SnapshotRows {
            session: self.session,
            rows: rows_to_pb(self.rows),
            last: self.last,
            number: self.number,
            all: self.all,
            continues: self.continues,
            progress: self.progress.to_pb(),
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::SnapshotRows = convert::read(bytes)?;
        Ok(Self {
            session: m.session,
            number: m.number,
            rows: rows_from_pb(m.rows)?,
            all: m.all,
            last: m.last,
            continues: m.continues,
            progress: Option::from_pb(m.progress)?,
        })
    }
}

impl SnapshotDone {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::SnapshotDone {
            vote: self.vote.to_pb(),
            ok: self.error.is_none(),
            error: self.error.unwrap_or_default(),
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::SnapshotDone = convert::read(bytes)?;
        Ok(Self { vote: Option::from_pb(m.vote)?, error: (!m.ok).then_some(m.error) })
    }
}
