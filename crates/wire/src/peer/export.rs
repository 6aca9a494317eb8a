//! Pages of another server's history, for a snapshot or a backup.

use crate::convert::{self, Convert, conversion};
use crate::record::{Row, rows_from_pb, rows_to_pb};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex};
use rustchat_chat::shards::Slots;

/// The messages of one log entry in one conversation. History is exported in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExportKey {
    pub index: LogIndex,
    pub conversation: ConversationId,
}

impl ExportKey {
    /// The last possible key of this entry.
    pub const fn end_of(index: LogIndex) -> Self {
        Self { index, conversation: ConversationId(u64::MAX) }
    }
}

impl From<(LogIndex, ConversationId)> for ExportKey {
    fn from((index, conversation): (LogIndex, ConversationId)) -> Self {
        Self { index, conversation }
    }
}

/// Begins or renews a lease, during which the server removes no messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExportRequest {
    pub lease: u64,
    /// Ends the lease instead.
    pub release: bool,
    pub range: Option<ExportRange>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExportRange {
    pub slots: Slots,
    pub after: Option<ExportKey>,
    /// The last log index.
    pub upto: LogIndex,
    /// Number of messages that retention has cut off at that index.
    pub removed: u64,
    /// Of these slots, a server that is still copying them returns the rows that it has.
    pub partial: Slots,
    /// Also the exports, and the other rows that every server has.
    pub with_common: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExportPage {
    pub applied: LogIndex,
    /// The requested slots of which the page has every row.
    pub slots: Slots,
    pub rows: Vec<Row>,
    /// How far the history was read; `None`: to its end.
    pub last: Option<ExportKey>,
    /// Earlier versions ignore [`ExportRange::with_common`].
    pub has_common: bool,
}

conversion!(struct ExportKey = pb::ExportPlace { index: _, conversation: _ });
conversion!(struct ExportRequest = pb::ExportRequest { lease, release, range: _ });
conversion!(struct ExportRange = pb::ExportRange {
    slots: _,
    after: _,
    upto: _,
    removed,
    partial: _,
    with_common,
});

impl ExportRequest {
    pub fn encode(self) -> Bytes {
        convert::encode::<pb::ExportRequest>(&self)
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        convert::decode::<pb::ExportRequest, _>(bytes)
    }
}

impl ExportPage {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::ExportPage {
            applied: self.applied.0,
            slots: self.slots.to_pb(),
            rows: rows_to_pb(self.rows),
            last: self.last.to_pb(),
            has_common: self.has_common,
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::ExportPage { applied, slots, rows, last, has_common } = convert::read(bytes)?;
        Ok(Self {
            applied: LogIndex(applied),
            slots: Slots::from_pb(slots)?,
            rows: rows_from_pb(rows)?,
            last: Option::from_pb(last)?,
            has_common,
        })
    }
}
