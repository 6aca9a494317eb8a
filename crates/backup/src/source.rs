//! Turns a store, and the state at one applied index, into the bytes of a backup. It works a piece
//! at a time, so memory does not grow with the history, and the store remains in use meanwhile.

use crate::file::{PieceKind, Writer, encode_rows};
use crate::manifest::{self, Counts, Header};
use crate::{BackupError, damaged, header};
use bytes::Bytes;
use futures::Stream;
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_chat::rows::{Meta, Write};
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_os::clock::now_ms;
use rustchat_server::gather::{Merger, Pinned};
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::shards::history_values;
use rustchat_store::{Removals, SnapshotPage, Store, clear_deleted};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::stored;
use std::io;
use std::sync::Arc;

/// Facts for the backup's header that do not come from the store.
#[derive(Clone, Debug, Default)]
pub(crate) struct BackupOptions {
    /// Made from the store of a stopped server.
    pub offline: bool,
    /// No majority confirmed that the data is current.
    pub stale: bool,
    /// Slots whose holders cannot be read.
    pub missing: Slots,
    /// Slots in which the cluster has lost messages.
    pub incomplete: Slots,
    /// The version of the shard map.
    pub shards_version: u64,
    pub without_files: bool,
}

/// The origin of a backup's messages.
pub(crate) enum HistorySource {
    /// The store of a stopped server, its complete slots, and how far it has been read.
    Stored {
        store: Arc<dyn Store>,
        complete: Slots,
        after: Option<ExportKey>,
    },
    Gathered(Box<Merger<Pinned>>),
}

impl HistorySource {
    async fn next(&mut self, upto: LogIndex) -> Result<Option<Vec<Row>>, BackupError> {
        match self {
            Self::Stored { store, complete, after } => {
                let page = store.export(*after, upto, limits::SNAPSHOT_PAGE).await?;
                let Some(SnapshotPage { mut rows, last }) = page else { return Ok(None) };
                *after = Some(last);
                clear_deleted(&**store, *complete, history_values(&mut rows)).await?;
                Ok(Some(rows))
            }
            Self::Gathered(merger) => Ok(merger.next().await?),
        }
    }
}

/// The bytes of a backup, in order.
pub struct Source {
    writer: Writer,
    counts: Counts,
    /// The first piece.
    head: Header,
    /// The chunks to leave out. A store may still have those of removed files.
    removals: Removals,
    step: Stage,
    state: std::vec::IntoIter<Row>,
}

/// The parts that follow the head.
enum Stage {
    History(HistorySource),
    State,
    Ended,
}

impl Source {
    /// The backup of `state` at the checkpoint `checkpoint`, with the history up to it.
    ///
    /// # Errors
    /// There is no cluster yet.
    pub(crate) fn new(
        store: &dyn Store,
        checkpoint: &Checkpoint,
        state: Vec<Row>,
        history: HistorySource,
        about: &BackupOptions,
    ) -> Result<Self, BackupError> {
        let nothing = || BackupError::Refused("there is no cluster yet: nothing to back up".into());
        let applied = checkpoint.applied.ok_or_else(nothing)?;
        let meta = state.iter().find(|row| row.table == Table::Meta).and_then(meta_of);
        let meta = meta.ok_or_else(nothing)?;
        let head = Header {
            applied: applied.into(),
            at_ms: now_ms(),
            backup_recipients: meta.backup_recipients,
            cluster: meta.cluster.to_string(),
            cluster_name: meta.name,
            format: meta.format.0,
            generation: meta.generation,
            hash: hex::encode(checkpoint.hash),
            incomplete_slots: about.incomplete.iter().collect(),
            incomplete_version: (!about.incomplete.is_empty()).then_some(about.shards_version),
            members: manifest::members(checkpoint),
            missing_slots: about.missing.iter().collect(),
            offline: about.offline,
            node_id: store.identity().node_id,
            stale: about.stale,
            store: store.kind().to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            without_files: about.without_files,
        };
        let mut shelves = State::default();
        for row in state.iter().filter(|row| row.table == Table::Shelves) {
            shelves.load(head.restored(stored::write_of(row).map_err(damaged)?));
        }
        Ok(Self {
            removals: Removals::of(&shelves),
            writer: Writer::new(),
            counts: Counts::default(),
            head,
            step: Stage::History(history),
            state: state.into_iter(),
        })
    }

    /// Names keys that are newer than those in the state. Call this before the first read.
    pub fn set_recipients(&mut self, keys: Vec<String>) {
        self.head.backup_recipients = keys;
    }

    /// Returns the next bytes; `None` after the last.
    ///
    /// # Errors
    /// The history cannot be read. The backup is useless then.
    pub async fn next(&mut self) -> Result<Option<Bytes>, BackupError> {
        if self.writer.pieces == 0 {
            let head = header::encode(&self.head, self.state.as_mut_slice())?;
            return Ok(Some(self.writer.piece(PieceKind::Head, &head)));
        }
        match &mut self.step {
            Stage::History(history) => {
                let Some(rows) = history.next(self.head.applied.index).await? else {
                    self.step = Stage::State;
                    return Ok(Some(self.state_piece()?));
                };
                let rows = self.removals.swept(rows)?;
                rows.iter().try_for_each(|row| count(&mut self.counts, &self.head, row))?;
                Ok(Some(self.writer.piece(PieceKind::Rows, &encode_rows(rows))))
            }
            Stage::State => Ok(Some(self.state_piece()?)),
            Stage::Ended => Ok(None),
        }
    }

    /// A page of the state, or the counts after the last one.
    fn state_piece(&mut self) -> Result<Bytes, BackupError> {
        let mut rows = Vec::new();
        let mut bytes = 0;
        while bytes < limits::SNAPSHOT_PAGE {
            let Some(row) = self.state.next() else { break };
            count(&mut self.counts, &self.head, &row)?;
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

    /// Returns the bytes as a stream. It is read in the background, and ends after the first error.
    pub fn into_stream(self) -> impl Stream<Item = io::Result<Bytes>> + Send {
        futures::stream::unfold(Some(self), |source| async {
            let mut source = source?;
            let next = async move { Ok(source.next().await?.map(|bytes| (bytes, source))) };
            let next = background::step(background::run("backup", next)).await;
            match next.map_err(BackupError::from).flatten() {
                Ok(Some((bytes, source))) => Some((Ok(bytes), Some(source))),
                Ok(None) => None,
                Err(error) => {
                    tracing::warn!(%error, "a backup was aborted");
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
pub(crate) fn meta_of(row: &Row) -> Option<Meta> {
    match stored::write_of(row) {
        Ok(Write::Meta(meta)) if meta.generation > 0 => Some(meta),
        _ => None,
    }
}

/// Adds a row to the counts.
///
/// # Errors
/// A row of history or of a shelf cannot be read.
pub(crate) fn count(counts: &mut Counts, head: &Header, row: &Row) -> Result<(), BackupError> {
    match row.table {
        Table::History => {
            for run in stored::decode_runs(row.value.clone()).map_err(damaged)?.0 {
                if run.conversation.is_shelf() {
                    let chunks = run.bodies.iter().filter(|body| body.has_content());
                    counts.file_bytes += chunks.map(|body| body.data().len() as u64).sum::<u64>();
                } else {
                    counts.messages += run.count();
                }
            }
            counts.history_rows += 1;
        }
        Table::SentIndex | Table::HistoryIndex | Table::Exports => counts.history_rows += 1,
        Table::Shelves => {
            let write = head.restored(stored::write_of(row).map_err(damaged)?);
            counts.files += u64::from(matches!(write, Write::Shelf(Shelf { file: Some(_), .. })));
            counts.state_rows += 1;
        }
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
