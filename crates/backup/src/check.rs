//! Reads a backup from end to end, and checks that it is complete and consistent.

use crate::file::{PieceKind, Reader, decode_rows, has_first_piece};
use crate::manifest::{Counts, Header, Trailer, unhex};
use crate::source::count;
use crate::{BackupError, damaged, header};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::links::LinkNumber;
use rustchat_chat::rows::{SentIndex, Write};
use rustchat_chat::state::State;
use rustchat_store::check::{Exports, Seqs, contradiction};
use rustchat_store::record::{Row, Table};
use rustchat_wire::stored;
use std::io::Read;

/// A backup that passed the check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    pub head: Header,
    pub counts: Counts,
    /// The configuration of the server that made the backup. It has private keys and passwords.
    pub configuration: Option<Vec<u8>>,
}

/// Reads the header from the first bytes of a backup. Returns `None` if it needs more bytes.
///
/// # Errors
/// The header is damaged, or of a newer format.
pub fn peek_header(start: &[u8]) -> Result<Option<Header>, BackupError> {
    if !has_first_piece(start) {
        return Ok(None);
    }
    match Reader::new(start)?.piece()? {
        (PieceKind::Head, head) => Ok(Some(header::decode(&head)?.0)),
        _ => Err(damaged("it has no header")),
    }
}

/// Reads a backup's pieces, verifies their checksums and passes every page of rows to `take`. The
/// rows themselves are not checked.
///
/// # Errors
/// The backup is damaged or cannot be read, or `take` fails.
pub fn inspect(
    from: impl Read,
    mut take: impl FnMut(&Header, Vec<Row>) -> Result<(), BackupError>,
) -> Result<Checked, BackupError> {
    let mut reader = Reader::new(from)?;
    let (PieceKind::Head, head) = reader.piece()? else { return Err(damaged("it has no header")) };
    let (mut head, real_codes) = header::decode(&head)?;
    let mut counted = Counts::default();
    loop {
        let pieces = reader.pieces;
        match reader.piece()? {
            (PieceKind::Rows, payload) => {
                let mut rows = decode_rows(payload)?;
                // The state has the last word, because 0.4.0 labelled format 7 as 6.
                let meta = rows.iter().find(|row| row.table == Table::Meta);
                if let Some(format) = meta.and_then(|meta| stored::format_in(meta.value.clone())) {
                    header::check_format(format)?;
                    head.format = format.0;
                }
                real_codes.unmask(&mut rows)?;
                rows.iter().try_for_each(|row| count(&mut counted, &head, row))?;
                take(&head, rows)?;
            }
            (PieceKind::Counts, payload) => {
                let Trailer { counts, configuration } =
                    serde_json::from_slice(&payload).map_err(damaged)?;
                counted.pieces = pieces;
                if counts != counted {
                    return Err(damaged("its number of rows is wrong"));
                }
                reader.end()?;
                let configuration = configuration.map(hex::decode).transpose().map_err(damaged)?;
                return Ok(Checked { head, counts, configuration });
            }
            (PieceKind::Head, _) => return Err(damaged("it has two headers")),
        }
    }
}

/// Reads all of a backup and checks that it is consistent: every row can be read, no message is
/// missing, and the state matches the history.
///
/// # Errors
/// The backup is damaged or cannot be read.
pub fn check(from: impl Read) -> Result<Checked, BackupError> {
    let mut whole = Contents::default();
    let checked = inspect(from, |head, rows| whole.take(head, rows))?;
    whole.end(&checked.head)?;
    Ok(checked)
}

/// Everything read so far, to compare the rows with one another.
#[derive(Default)]
struct Contents {
    state: State,
    seqs: Seqs,
    exports: Exports,
}

impl Contents {
    fn take(&mut self, head: &Header, rows: Vec<Row>) -> Result<(), BackupError> {
        let mut expected = Vec::new();
        let mut found = Vec::new();
        let mut exported = Vec::new();
        let mut indexed = Vec::new();
        for row in rows {
            match row.table {
                Table::History => self.history(head, &row, &mut expected)?,
                Table::Exports => {
                    exported.push(stored::parse_exports_key(&row.key).map_err(damaged)?);
                    self.exports.take(&row).map_err(damaged)?;
                }
                // The index row of messages is implied by the history row before it. Exports can be
                // found only through their index row, so those are checked.
                Table::HistoryIndex => indexed.extend(export_position(head, &row)?),
                Table::SentIndex => {
                    let one = stored::decode_sent_index(&row.key, row.value).map_err(damaged)?;
                    found.push(one);
                }
                _ => {
                    let write = stored::write_of(&row).map_err(damaged)?;
                    if let Some(what) = contradiction(&self.state, &write) {
                        return Err(damaged(what));
                    }
                    self.state.load(head.restored(write));
                }
            }
        }
        let key = |row: &SentIndex| (row.device, row.group, row.last_number);
        expected.sort_unstable_by_key(key);
        found.sort_unstable_by_key(key);
        if expected != found {
            return Err(damaged("messages and their index differ"));
        }
        if exported != indexed {
            return Err(damaged("the exports to other clusters and their index differ"));
        }
        Ok(())
    }

    fn history(
        &mut self,
        head: &Header,
        row: &Row,
        expected: &mut Vec<SentIndex>,
    ) -> Result<(), BackupError> {
        let (_, index) = stored::decode_runs(row.value.clone()).map_err(damaged)?;
        let Write::History { runs, .. } = stored::write_of(row).map_err(damaged)? else {
            return Err(damaged("a row is in the wrong table"));
        };
        if index > head.applied.index {
            return Err(damaged("a message is newer than the state"));
        }
        runs.iter().for_each(|run| self.seqs.take(run));
        expected.extend(runs.iter().map(SentIndex::of));
        Ok(())
    }

    fn end(&self, head: &Header) -> Result<(), BackupError> {
        let meta = self.state.meta();
        let same = ClusterId::parse(&head.cluster) == Some(meta.cluster)
            && head.generation == meta.generation
            && head.cluster_name == meta.name;
        if !same || unhex(&head.hash).is_none() {
            return Err(damaged("its header and its state belong to different clusters"));
        }
        let wrong =
            self.seqs.end(&self.state, head.slots()).or_else(|| self.exports.end(&self.state));
        wrong.map_or(Ok(()), |what| Err(damaged(what)))
    }
}

/// The export that an index row refers to, if it refers to one.
fn export_position(head: &Header, row: &Row) -> Result<Option<(LinkNumber, u64)>, BackupError> {
    let (index, room) = stored::parse_history_index_key(&row.key).map_err(damaged)?;
    let first = stored::parse_history_index_value(&row.value).map_err(damaged)?;
    if index > head.applied.index {
        return Err(damaged("a row of history is newer than the state"));
    }
    Ok(LinkNumber::of_conversation(room).map(|link| (link, first)))
}
