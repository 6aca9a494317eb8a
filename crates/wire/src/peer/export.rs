//! Pages of another server's history, for a snapshot or a backup.

use crate::record::Row;
use crate::{WireError, convert, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex};
use rustchat_chat::shards::Slots;

/// The messages of one log entry in one conversation. History is exported in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExportKey {
    pub index: LogIndex,
    pub conversation: ConversationId,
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
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExportPage {
    pub applied: LogIndex,
    /// The requested slots of which the page has every row.
    pub slots: Slots,
    pub rows: Vec<Row>,
    /// How far the history was read; `None`: to its end.
    pub last: Option<ExportKey>,
}

impl From<ExportKey> for pb::ExportPlace {
    fn from(key: ExportKey) -> Self {
        Self { index: key.index.0, conversation: key.conversation.0 }
    }
}

impl From<pb::ExportPlace> for ExportKey {
    fn from(key: pb::ExportPlace) -> Self {
        Self { index: LogIndex(key.index), conversation: ConversationId(key.conversation) }
    }
}

impl ExportRequest {
    pub fn encode(self) -> Bytes {
        let range = self.range.map(|range| pb::ExportRange {
            slots: convert::bytes_or_empty(&range.slots.0),
            after: range.after.map(Into::into),
            upto: range.upto.0,
            removed: range.removed,
            partial: convert::bytes_or_empty(&range.partial.0),
        });
        convert::write(&pb::ExportRequest { lease: self.lease, release: self.release, range })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::ExportRequest { lease, release, range } = convert::read(bytes)?;
        let range = range.map(|range| {
            Ok::<_, WireError>(ExportRange {
                slots: convert::slots(&range.slots)?,
                after: range.after.map(Into::into),
                upto: LogIndex(range.upto),
                removed: range.removed,
                partial: convert::slots(&range.partial)?,
            })
        });
        Ok(Self { lease, release, range: range.transpose()? })
    }
}

impl ExportPage {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::ExportPage {
            applied: self.applied.0,
            slots: convert::bytes_or_empty(&self.slots.0),
            rows: self.rows.into_iter().map(Into::into).collect(),
            last: self.last.map(Into::into),
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::ExportPage { applied, slots, rows, last } = convert::read(bytes)?;
        let slots = convert::slots(&slots)?;
        let rows = convert::all(rows)?;
        Ok(Self { applied: LogIndex(applied), slots, rows, last: last.map(Into::into) })
    }
}
