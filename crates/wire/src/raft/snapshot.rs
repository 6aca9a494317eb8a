//! The messages of a snapshot transfer: the offer, what the receiver has, the pages and the end.

use super::entry::Membership;
use crate::convert::with::{fixed, required};
use crate::convert::{self, Convert, conversion};
use crate::record::{LogId, Row, Vote, rows_from_pb, rows_to_pb};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;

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

impl SnapshotOffer {
    #[must_use]
    pub fn encode(&self) -> Bytes {
        convert::encode::<pb::SnapshotOffer>(self)
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        convert::decode::<pb::SnapshotOffer, _>(bytes)
    }
}

impl SnapshotAccept {
    #[must_use]
    pub fn encode(&self) -> Bytes {
        convert::write(&pb::SnapshotWanted {
            all: self.above.is_none(),
            above: self.above.map_or(0, |index| index.0),
            hash: fixed::to_pb(&self.hash),
            session: self.session,
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::SnapshotWanted = convert::read(bytes)?;
        Ok(Self {
            above: (!m.all).then_some(LogIndex(m.above)),
            hash: fixed::from_pb(m.hash, "hash")?,
            session: m.session,
        })
    }
}

impl SnapshotRows {
    #[must_use]
    pub fn encode(self) -> Bytes {
        convert::write(&pb::SnapshotRows {
            session: self.session,
            rows: rows_to_pb(self.rows),
            last: self.last,
            number: self.number,
            all: self.all,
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
        })
    }
}

impl SnapshotDone {
    #[must_use]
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
