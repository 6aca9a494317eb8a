//! Pages of another server's history, for a snapshot or a backup.

use crate::record::Row;
use crate::{WireError, convert, pb};
use bytes::Bytes;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::shards::Slots;

/// Log index and conversation: the order in which history is exported.
pub type ExportPlace = (u64, ConversationId);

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
    pub after: Option<ExportPlace>,
    /// The last log index.
    pub upto: u64,
    /// Number of messages that retention has cut off at that index.
    pub removed: u64,
    /// Of these slots, a server that is still copying them returns the rows that it has.
    pub partial: Slots,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExportPage {
    pub applied: u64,
    /// The requested slots of which the page has every row.
    pub slots: Slots,
    pub rows: Vec<Row>,
    /// How far the history was read; `None`: to its end.
    pub last: Option<ExportPlace>,
}

impl From<ExportPlace> for pb::ExportPlace {
    fn from((index, conversation): ExportPlace) -> Self {
        Self { index, conversation: conversation.0 }
    }
}

impl From<pb::ExportPlace> for ExportPlace {
    fn from(place: pb::ExportPlace) -> Self {
        (place.index, ConversationId(place.conversation))
    }
}

impl ExportRequest {
    pub fn encode(self) -> Bytes {
        let range = self.range.map(|ExportRange { slots, after, upto, removed, partial }| {
            let slots = convert::bytes_or_empty(&slots.0);
            let after = after.map(Into::into);
            let partial = convert::bytes_or_empty(&partial.0);
            pb::ExportRange { slots, after, upto, removed, partial }
        });
        convert::write(&pb::ExportRequest { lease: self.lease, release: self.release, range })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::ExportRequest { lease, release, range } = convert::read(bytes)?;
        let range = range.map(|pb::ExportRange { slots, after, upto, removed, partial }| {
            let (slots, partial) = (convert::slots(&slots)?, convert::slots(&partial)?);
            let after = after.map(Into::into);
            Ok::<_, WireError>(ExportRange { slots, after, upto, removed, partial })
        });
        Ok(Self { lease, release, range: range.transpose()? })
    }
}

impl ExportPage {
    pub fn encode(self) -> Bytes {
        convert::write(&pb::ExportPage {
            applied: self.applied,
            slots: convert::bytes_or_empty(&self.slots.0),
            rows: self.rows.into_iter().map(Into::into).collect(),
            last: self.last.map(Into::into),
        })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let pb::ExportPage { applied, slots, rows, last } = convert::read(bytes)?;
        let slots = convert::slots(&slots)?;
        let rows = convert::all(rows)?;
        Ok(Self { applied, slots, rows, last: last.map(Into::into) })
    }
}
