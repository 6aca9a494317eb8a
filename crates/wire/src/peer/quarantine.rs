//! How servers ask each other about a log entry that they cannot apply.

use crate::convert;
use crate::convert::with::{fixed, fixed_or_none};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;

/// A server's result for an entry, with the rolling hash after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryResult {
    /// The server has not reached the entry, or has passed it with a snapshot.
    Unknown,
    /// The server waits to apply it without the commands that fail.
    Proposed([u8; 32]),
    Applied([u8; 32]),
}

pub fn encode_question(index: LogIndex) -> Bytes {
    convert::write(&pb::EntryQuestion { index: index.0 })
}

pub fn decode_question(bytes: Bytes) -> Result<LogIndex, WireError> {
    Ok(LogIndex(convert::read::<pb::EntryQuestion>(bytes)?.index))
}

impl EntryResult {
    pub fn encode(self) -> Bytes {
        let hash = match self {
            Self::Unknown => Bytes::new(),
            Self::Proposed(hash) | Self::Applied(hash) => fixed::to_pb(&hash),
        };
        convert::write(&pb::EntryAnswer { hash, applied: matches!(self, Self::Applied(_)) })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::EntryAnswer { hash, applied } = convert::read(bytes)?;
        let with_hash = if applied { Self::Applied } else { Self::Proposed };
        Ok(fixed_or_none::from_pb(hash, "hash")?.map_or(Self::Unknown, with_hash))
    }
}
