//! Queries for history, send index and exports over ordered tables, shared by all backends that
//! have such tables.

use super::damage::unless_damaged;
use super::record::{Row, Table};
use super::{Matches, Remains, SnapshotPage, StoreError, unreadable};
use bytes::Bytes;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange,
};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::messages::Run;
use rustchat_chat::rows::{SentIndex, Write};
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::{WireError, stored};
use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow};

/// Called for each row of a scan; breaks to end it.
pub(super) type Visit<'a> = &'a mut dyn FnMut(Bytes, Bytes) -> Result<ControlFlow<()>, StoreError>;

/// Called for each value that is searched.
pub(super) type Peek<'a> = &'a mut dyn FnMut(&[u8]) -> Result<(), StoreError>;

/// The memory that a match takes in addition to its text, in bytes.
const MATCH_COST: usize = 256;

/// Ordered tables of rows.
pub(super) trait Tables {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError>;

    /// Visits rows in key order.
    fn scan(
        &self,
        table: Table,
        range: (Bound<Bytes>, Bound<Bytes>),
        visit: Visit<'_>,
    ) -> Result<(), StoreError>;

    /// The last row in `from..=to`.
    fn last(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
    ) -> Result<Option<(Bytes, Bytes)>, StoreError>;

    /// Passes the values in `from..=to` to `visit` without copying them, in any order. Values that
    /// are written to disk meanwhile may be passed twice.
    fn peek(&self, table: Table, from: Bytes, to: Bytes, visit: Peek<'_>)
    -> Result<(), StoreError>;
}

/// Passes rows, which come in key order, to `visit` until it breaks.
pub(super) fn visit_all(
    rows: impl Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
    visit: Visit<'_>,
) -> Result<(), StoreError> {
    for row in rows {
        let (key, value) = row?;
        if visit(key, value)?.is_break() {
            break;
        }
    }
    Ok(())
}

/// The tables of the small state, in the order in which they are loaded.
pub(super) const SMALL: [Table; 12] = [
    Table::Meta,
    Table::Users,
    Table::Devices,
    Table::Conversations,
    Table::Marks,
    Table::Sent,
    Table::Links,
    Table::Rooms,
    Table::RoomMembers,
    Table::Shards,
    Table::Shelves,
    Table::Teams,
];

pub const fn is_small(table: Table) -> bool {
    !matches!(
        table,
        Table::History
            | Table::SentIndex
            | Table::HistoryIndex
            | Table::Exports
            | Table::Edits
            | Table::Changes
    )
}

/// See [`crate::StateStore::load`].
pub(super) fn load(tables: &dyn Tables) -> Result<Vec<Write>, StoreError> {
    let mut writes = Vec::new();
    for table in SMALL {
        tables.scan(table, (Bound::Unbounded, Bound::Unbounded), &mut |key, value| {
            writes.push(stored::write_of(&Row { table, key, value }).map_err(unreadable)?);
            Ok(ControlFlow::Continue(()))
        })?;
    }
    Ok(writes)
}

/// See [`crate::HistoryStore::history`].
pub(super) fn history(
    tables: &dyn Tables,
    conversation: ConversationId,
    seqs: SeqRange,
    max_bytes: usize,
) -> Result<Vec<(Seq, Bytes)>, StoreError> {
    let mut page = Vec::new();
    let mut bytes = 0;
    let SeqRange { from, to } = seqs;
    if from > to {
        return Ok(page);
    }
    let key = |seq| stored::history_key(conversation, seq);
    if let Some((found, value)) = tables.last(Table::History, key(Seq::ZERO), key(from))? {
        let (runs, _) = stored::decode_runs(value.clone()).map_err(unreadable)?;
        if runs.last().is_some_and(|run| run.last_seq() >= from) {
            bytes += value.len();
            page.push((first_seq(&found)?, value));
        }
    }
    if bytes >= max_bytes && !page.is_empty() {
        return Ok(page);
    }
    let rest = (Bound::Excluded(key(from)), Bound::Included(key(to)));
    tables.scan(Table::History, rest, &mut |found, value| {
        bytes += value.len();
        page.push((first_seq(&found)?, value));
        Ok(if bytes < max_bytes { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(page)
}

fn first_seq(key: &[u8]) -> Result<Seq, StoreError> {
    Ok(stored::parse_history_key(key).map_err(unreadable)?.1)
}

/// Collects matches, and keeps the newest ones if they have too many bytes.
pub struct NewestMatches {
    searched: SeqRange,
    /// Matches were dropped.
    is_cut: bool,
    max_bytes: usize,
    bytes: usize,
    runs: BTreeMap<Seq, Run>,
}

impl NewestMatches {
    pub const fn new(seqs: SeqRange, max_bytes: usize) -> Self {
        Self { searched: seqs, is_cut: false, max_bytes, bytes: 0, runs: BTreeMap::new() }
    }

    /// Adds matches. The same message may come several times.
    pub fn add(&mut self, found: Vec<Run>) {
        let size =
            |run: &Run| run.bodies.iter().map(|body| body.data().len()).sum::<usize>() + MATCH_COST;
        for run in found {
            if !self.searched.contains(run.first_seq) {
                continue;
            }
            self.bytes += size(&run);
            if let Some(same) = self.runs.insert(run.first_seq, run) {
                self.bytes -= size(&same);
            }
        }
        while self.bytes > self.max_bytes
            && self.runs.len() > 1
            && let Some((seq, oldest)) = self.runs.pop_first()
        {
            self.bytes -= size(&oldest);
            self.searched.from = seq + 1;
            self.is_cut = true;
        }
    }

    /// Notes that only the messages from this seq on were searched.
    pub fn begin_at(&mut self, seq: Seq) {
        self.searched.from = self.searched.from.max(seq);
    }

    /// The result. `at_ms` is the commit time of the first message that was searched.
    pub fn finish(self, at_ms: u64) -> Matches {
        // If older matches were dropped, the searched range begins later than `at_ms`.
        let oldest = self.runs.values().next().map_or(0, |run| run.at_ms);
        let at_ms = if self.is_cut { oldest.max(at_ms) } else { at_ms };
        Matches { runs: self.runs.into_values().collect(), from: self.searched.from, at_ms }
    }
}

/// See [`crate::HistoryStore::find`].
pub(super) fn find(
    tables: &dyn Tables,
    conversation: ConversationId,
    seqs: SeqRange,
    filter: &HistoryFilter,
    max_bytes: usize,
) -> Result<Matches, StoreError> {
    let SeqRange { from, to } = seqs;
    let mut matches = NewestMatches::new(seqs, max_bytes);
    let key = |seq| stored::history_key(conversation, seq);
    // The first value may begin before `from`, or after a gap.
    let Some((begin, value)) = history(tables, conversation, seqs, 1)?.pop() else {
        return Ok(matches.finish(0));
    };
    let (runs, _) = stored::decode_runs(value).map_err(unreadable)?;
    let at = runs.iter().find(|run| run.last_seq() >= from);
    let at_ms = at.map_or(0, |run| run.at_ms);
    let mut space = String::new();
    tables.peek(Table::History, key(begin), key(to), &mut |value| {
        matches.add(filter.find(value, &mut space).map_err(unreadable)?);
        Ok(())
    })?;
    Ok(matches.finish(at_ms))
}

/// See [`crate::HistoryStore::sent_index`].
pub(super) fn sent_index(
    tables: &dyn Tables,
    device: DeviceId,
    group: Group,
    number: u64,
) -> Result<Option<SentIndex>, StoreError> {
    let key = |number| Bound::Included(stored::sent_index_key(device, group, number));
    let mut found = None;
    tables.scan(Table::SentIndex, (key(number), key(u64::MAX)), &mut |key, value| {
        let row = stored::decode_sent_index(&key, value).map_err(unreadable)?;
        found = Some(row).filter(|row| row.first_number <= number);
        Ok(ControlFlow::Break(()))
    })?;
    Ok(found)
}

pub(super) fn has_exports(tables: &dyn Tables) -> Result<bool, StoreError> {
    let first = stored::exports_key(LinkNumber::ZERO, 0);
    let last = stored::exports_key(LinkNumber::MAX, u64::MAX);
    Ok(unless_damaged(tables.last(Table::Exports, first, last))?.is_none_or(|row| row.is_some()))
}

/// See [`crate::HistoryStore::exports_of`].
pub(super) fn exports_of(
    tables: &dyn Tables,
    entries: &[LogIndex],
) -> Result<Vec<Row>, StoreError> {
    let mut rows = Vec::new();
    if !has_exports(tables)? {
        return Ok(rows);
    }
    for index in entries {
        // Exports are indexed under the conversation IDs of links, which sort last in an entry.
        let key = |id| Bound::Included(stored::history_index_key(*index, id));
        let range = (key(LinkNumber::ZERO.conversation()), key(ConversationId(u64::MAX)));
        tables.scan(Table::HistoryIndex, range, &mut |key, value| {
            let (table, key) = indexed_row_key(&key, &value)?;
            rows.push(Row { table, value: get_required(tables, table, &key)?, key });
            Ok(ControlFlow::Continue(()))
        })?;
    }
    Ok(rows)
}

/// See [`crate::HistoryStore::exports`].
pub(super) fn exports(
    tables: &dyn Tables,
    link: LinkNumber,
    from: u64,
    max_bytes: usize,
) -> Result<Vec<(u64, Bytes)>, StoreError> {
    let key = |position| stored::exports_key(link, position);
    let mut page = Vec::new();
    let mut bytes = 0;
    let row_key = stored::link_key(link);
    let Some(value) = tables.get(Table::Links, &row_key)? else { return Ok(page) };
    let row = Row { table: Table::Links, key: row_key, value };
    let Write::Link(row) = stored::write_of(&row).map_err(unreadable)? else { return Ok(page) };
    // Rows above this position belong to a snapshot that is not installed yet.
    let last = row.exported.position;
    let Some((first, _)) = tables.last(Table::Exports, key(0), key(from.min(last)))? else {
        return Ok(page);
    };
    let range = (Bound::Included(first), Bound::Included(key(last)));
    tables.scan(Table::Exports, range, &mut |found, value| {
        let (_, first) = stored::parse_exports_key(&found).map_err(unreadable)?;
        bytes += value.len();
        page.push((first, value));
        Ok(if bytes < max_bytes { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(page)
}

/// See [`crate::SnapshotStore::export`].
pub(super) fn export(
    tables: &dyn Tables,
    after: Option<ExportKey>,
    upto: LogIndex,
    max_bytes: usize,
) -> Result<Option<SnapshotPage>, StoreError> {
    let from = after.map_or(Bound::Unbounded, |ExportKey { index, conversation }| {
        Bound::Excluded(stored::history_index_key(index, conversation))
    });
    let to = Bound::Included(stored::history_index_key(upto, ConversationId(u64::MAX)));
    let mut rows = Vec::new();
    let mut bytes = 0;
    let mut last = None;
    tables.scan(Table::HistoryIndex, (from, to), &mut |key, value| {
        last = Some(stored::parse_history_index_key(&key).map_err(unreadable)?.into());
        for row in rows_of(tables, key, value)? {
            bytes += row.key.len() + row.value.len();
            rows.push(row);
        }
        Ok(if bytes < max_bytes { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(last.map(|last| SnapshotPage { rows, last }))
}

/// See [`crate::UpkeepStore::remains`].
pub(super) fn remains(
    tables: &dyn Tables,
    conversation: ConversationId,
    upto: Seq,
) -> Result<Remains, StoreError> {
    const ALL: (Bound<Bytes>, Bound<Bytes>) = (Bound::Unbounded, Bound::Unbounded);
    let mut remains = Remains::default();
    // By the first seq of each row: its log index, if it is unreadable.
    let mut entries = BTreeMap::new();
    tables.scan(Table::HistoryIndex, ALL, &mut |key, value| {
        let (index, id) = stored::parse_history_index_key(&key).map_err(unreadable)?;
        let first = Seq(stored::parse_history_index_value(&value).map_err(unreadable)?);
        if id == conversation && first <= upto {
            let row_key = stored::history_key(id, first);
            let row = tables.get(Table::History, &row_key).map_err(StoreError::in_history);
            let is_unreadable = unless_damaged(row)?.is_none();
            entries.insert(first, is_unreadable.then_some(index));
            if is_unreadable {
                remains.keys.extend([(Table::History, row_key), (Table::HistoryIndex, key)]);
            }
        }
        Ok(ControlFlow::Continue(()))
    })?;
    tables.scan(Table::SentIndex, ALL, &mut |key, value| {
        let sent = stored::decode_sent_index(&key, value).map_err(unreadable)?;
        if sent.conversation == conversation
            && sent.first_seq <= upto
            && let Some((_, &Some(index))) = entries.range(..=sent.first_seq).next_back()
        {
            // These tables find an export without the origin.
            let origin = ClusterId::default();
            let id = |number| MessageId { origin, device: sent.device, group: sent.group, number };
            let ids = (sent.first_number..=sent.last_number).map(id).collect();
            remains.messages.push((index, ids));
            remains.keys.push((Table::SentIndex, key));
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(remains)
}

/// The table and key of the row that an entry of the history index refers to: a row of history or
/// of exports.
pub(super) fn indexed_row_key(key: &[u8], value: &[u8]) -> Result<(Table, Bytes), StoreError> {
    let (_, conversation) = stored::parse_history_index_key(key).map_err(unreadable)?;
    let first = stored::parse_history_index_value(value).map_err(unreadable)?;
    Ok(match LinkNumber::of_conversation(conversation) {
        Some(link) => (Table::Exports, stored::exports_key(link, first)),
        None => (Table::History, stored::history_key(conversation, Seq(first))),
    })
}

/// The rows that one log entry wrote in one conversation, starting from their row of the history
/// index.
fn rows_of(tables: &dyn Tables, key: Bytes, value: Bytes) -> Result<Vec<Row>, StoreError> {
    let (table, target_key) = indexed_row_key(&key, &value)?;
    let stored_value = get_required(tables, table, &target_key)?;
    let mut rows = vec![
        Row { table, key: target_key, value: stored_value.clone() },
        Row { table: Table::HistoryIndex, key, value },
    ];
    if table == Table::Exports {
        return Ok(rows);
    }
    let (runs, _) = stored::decode_runs(stored_value).map_err(unreadable)?;
    for run in runs {
        let last = run.first_number + run.count().saturating_sub(1);
        let key = stored::sent_index_key(run.device, run.group, last);
        let value = get_required(tables, Table::SentIndex, &key)?;
        rows.push(Row { table: Table::SentIndex, key, value });
    }
    Ok(rows)
}

fn get_required(tables: &dyn Tables, table: Table, key: &[u8]) -> Result<Bytes, StoreError> {
    tables.get(table, key)?.ok_or_else(|| unreadable(WireError::Field("row that is missing")))
}
