//! Turns a store, and the state at one applied index, into the bytes of a backup. It works a piece
//! at a time, so memory does not grow with the history, and the store remains in use meanwhile.

use super::BackupError;
use super::file::{PieceKind, Writer, encode_rows};
use super::manifest::{self, Counts, Header};
use crate::chat::ids::ConversationId;
use crate::chat::write::{Meta, Write};
use crate::limits;
use crate::store::record::{Checkpoint, Row, Table};
use crate::store::{HistoryPin, Store};
use crate::wire::stored;
use bytes::Bytes;
use futures::Stream;
use std::io;
use std::sync::Arc;

/// What the store does not know about the backup.
#[derive(Clone, Debug, Default)]
pub(crate) struct BackupOptions {
    /// When the backup is made, in milliseconds of Unix time.
    pub at_ms: u64,
    /// Made from the store of a stopped server.
    pub offline: bool,
    /// No majority confirmed that the data is current.
    pub stale: bool,
}

/// The bytes of a backup, in order.
pub(crate) struct Source {
    store: Arc<dyn Store>,
    writer: Writer,
    counts: Counts,
    /// The first piece.
    head: Header,
    step: Stage,
    state: std::vec::IntoIter<Row>,
    /// Keeps retention from removing messages that the state still has.
    pub(super) pin: Option<HistoryPin>,
}

enum Stage {
    Head,
    History(Option<(u64, ConversationId)>),
    State,
    Ended,
}

impl Source {
    /// The backup of `state` at the checkpoint `checkpoint`, with the history up to it.
    ///
    /// # Errors
    /// There is no cluster yet.
    pub(crate) fn new(
        store: Arc<dyn Store>,
        checkpoint: &Checkpoint,
        state: Vec<Row>,
        about: &BackupOptions,
    ) -> Result<Self, BackupError> {
        let nothing = || BackupError::Refused("there is no cluster yet: nothing to back up".into());
        let applied = checkpoint.applied.ok_or_else(nothing)?;
        let meta = state.iter().find(|row| row.table == Table::Meta).and_then(meta_of);
        let meta = meta.ok_or_else(nothing)?;
        let head = Header {
            applied: applied.into(),
            at_ms: about.at_ms,
            cluster: meta.cluster.to_string(),
            cluster_name: meta.name,
            format: manifest::format_for(meta.format),
            generation: meta.generation,
            hash: manifest::hex(&checkpoint.hash),
            members: manifest::members(checkpoint),
            offline: about.offline,
            node_id: store.identity().node_id,
            stale: about.stale,
            store: store.kind().to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        Ok(Self {
            store,
            writer: Writer::new(),
            counts: Counts::default(),
            head,
            step: Stage::Head,
            state: state.into_iter(),
            pin: None,
        })
    }

    /// Returns the next bytes; `None` after the last.
    ///
    /// # Errors
    /// The store cannot be read. The backup is useless then.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, BackupError> {
        match self.step {
            Stage::Head => {
                self.step = Stage::History(None);
                let head = json(&self.head)?;
                Ok(Some(self.writer.piece(PieceKind::Head, &head)))
            }
            Stage::History(after) => {
                let upto = self.head.applied.index;
                let page = self.store.export(after, upto, limits::SNAPSHOT_PAGE).await?;
                let Some((rows, place)) = page else {
                    self.step = Stage::State;
                    drop(self.pin.take());
                    return Ok(Some(self.state_piece()?));
                };
                self.step = Stage::History(Some(place));
                rows.iter().try_for_each(|row| count(&mut self.counts, row))?;
                Ok(Some(self.writer.piece(PieceKind::Rows, &encode_rows(rows))))
            }
            Stage::State => Ok(Some(self.state_piece()?)),
            Stage::Ended => Ok(None),
        }
    }

    /// A page of the state, or the counts after the last one.
    fn state_piece(&mut self) -> Result<Bytes, BackupError> {
        let (mut rows, mut bytes) = (Vec::new(), 0);
        while bytes < limits::SNAPSHOT_PAGE {
            let Some(row) = self.state.next() else { break };
            count(&mut self.counts, &row)?;
            bytes += row.key.len() + row.value.len();
            rows.push(row);
        }
        if rows.is_empty() {
            self.step = Stage::Ended;
            self.counts.pieces = self.writer.pieces;
            let counts = json(&self.counts)?;
            return Ok(self.writer.piece(PieceKind::Counts, &counts));
        }
        Ok(self.writer.piece(PieceKind::Rows, &encode_rows(rows)))
    }

    /// Returns the bytes as a stream, which ends after the first error.
    pub(crate) fn into_stream(self) -> impl Stream<Item = io::Result<Bytes>> + Send {
        futures::stream::unfold(Some(self), |source| async {
            let mut source = source?;
            match source.next().await {
                Ok(Some(bytes)) => Some((Ok(bytes), Some(source))),
                Ok(None) => None,
                Err(error) => {
                    tracing::warn!(%error, "a backup ends early");
                    Some((Err(io::Error::other(error)), None))
                }
            }
        })
    }
}

fn json(document: &impl serde::Serialize) -> io::Result<Vec<u8>> {
    serde_json::to_vec(document).map_err(io::Error::other)
}

/// The cluster that a row describes, once it is founded.
pub(super) fn meta_of(row: &Row) -> Option<Meta> {
    match stored::write_of(row) {
        Ok(Write::Meta(meta)) if meta.generation > 0 => Some(meta),
        _ => None,
    }
}

/// Adds a row to the counts.
///
/// # Errors
/// A row of history cannot be read.
pub(super) fn count(counts: &mut Counts, row: &Row) -> Result<(), BackupError> {
    match row.table {
        Table::History => {
            let (runs, _) = stored::decode_runs(row.value.clone()).map_err(super::damaged)?;
            counts.messages += runs.iter().map(crate::chat::message::Run::count).sum::<u64>();
            counts.history_rows += 1;
        }
        Table::SentIndex | Table::HistoryIndex | Table::Exports => counts.history_rows += 1,
        table => {
            counts.state_rows += 1;
            counts.users += u64::from(table == Table::Users);
            counts.devices += u64::from(table == Table::Devices);
            counts.conversations += u64::from(table == Table::Conversations);
            counts.rooms += u64::from(table == Table::Rooms);
        }
    }
    Ok(())
}
