//! The history on disk, in three keyspaces: `history-N` (the rows of messages), `chunks-N` (those
//! of files) and `index-N` (history index, send index, hashes, exports), where N rises when a
//! snapshot replaces them.
//!
//! `index` and `chunks` store the last log index that they cover. `history` does not, because a row
//! with a constant key in each of its tables would make every table overlap all others, and each
//! compaction would rewrite everything. Its rows are written in log order instead, so it is
//! complete up to a log index if it contains the last row that `index` refers to up to there.
//! Rows that are copied or dropped out of that order are synced at once.

use super::failure::failed;
use super::write_buffer::number;
use crate::history_row::HistoryRow;
use crate::record::{Checkpoint, Row, Table};
use crate::{HistoryPosition, StoreError, change_index, changes, tables};
use bytes::Bytes;
use fjall::config::PartitioningPolicy;
use fjall::{
    AbstractTree as _, Database, Guard, Keyspace, KeyspaceCreateOptions, KvSeparationOptions,
    OwnedWriteBatch,
};
use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_wire::stored;
use std::collections::BTreeSet;
use std::ops::Range;

/// Maximum bytes of rows in memory per keyspace before they are written out. Up to five such
/// memtables can exist at a time while the disk is slow.
pub(super) const MEMTABLE: u64 = 4 << 20;
/// Maximum bytes of message rows in memory before they are written out. Larger than for other rows,
/// because messages are most of the data.
const HISTORY_MEMTABLE: u64 = 8 << 20;
/// The same for files. Small, because the log's syncs wait for all that is written out at a time.
const CHUNKS_MEMTABLE: u64 = 1 << 20;
/// Bytes in a file of long values. Small, because the removal of one value rewrites its file.
const BLOB_FILE: u64 = 16 << 20;

const UPTO: [u8; 1] = [0];
/// Present once `index` has all deletions.
const DELETIONS_INDEXED: [u8; 2] = [0, 4];
/// Present once [`Table::Changes`] is complete, and no version without it can use the data any
/// more.
const CHANGES_INDEXED: [u8; 2] = [0, 5];
/// Present once `index` has all reactions.
const REACTIONS_INDEXED: [u8; 2] = [0, 6];
/// Present once `index` has all replies, and no version without that index can use the data any
/// more.
const REPLIES_INDEXED: [u8; 2] = [0, 7];

#[derive(Clone)]
pub(super) struct History {
    pub(super) generation: u64,
    pub(super) runs: Keyspace,
    pub(super) chunks: Keyspace,
    pub(super) index: Keyspace,
}

/// The key of a row in its keyspace: the table's number, then the row's key.
pub(super) fn key_of(table: u8, key: &[u8]) -> Vec<u8> {
    let mut full = Vec::with_capacity(1 + key.len());
    full.push(table);
    full.extend_from_slice(key);
    full
}

/// All keys of chunks begin with this: the table's number, and the group of the shelves.
const fn chunks_prefix() -> [u8; 3] {
    let [high, low] = ConversationId::of_shelf(0).group().to_be_bytes();
    [number(Table::History), high, low]
}

pub(super) fn copied((key, value): (fjall::UserKey, fjall::UserValue)) -> (Bytes, Bytes) {
    (Bytes::copy_from_slice(&key).slice(1..), Bytes::copy_from_slice(&value))
}

/// Splits the filter and the index of each table into small blocks. A whole filter can be too large
/// for the cache, and is then read again for every row.
fn partitioned() -> KeyspaceCreateOptions {
    KeyspaceCreateOptions::default()
        .filter_block_partitioning_policy(PartitioningPolicy::all(true))
        .index_block_partitioning_policy(PartitioningPolicy::all(true))
}

impl History {
    /// Opens the keyspaces, or creates them.
    pub(super) fn open(db: &Database, generation: u64) -> Result<Self, StoreError> {
        let open = |name: &str, memtable, long_values| {
            let options = partitioned().max_memtable_size(memtable).with_kv_separation(long_values);
            db.keyspace(&format!("{name}-{generation}"), || options).map_err(failed)
        };
        // Any file of long values is rewritten once one of them is removed.
        let long_values = KvSeparationOptions::default()
            .file_target_size(BLOB_FILE)
            .age_cutoff(1.0)
            .staleness_threshold(f32::MIN_POSITIVE);
        Ok(Self {
            generation,
            runs: open("history", HISTORY_MEMTABLE, Some(long_values.clone()))?,
            index: open("index", MEMTABLE, None)?,
            chunks: open("chunks", CHUNKS_MEMTABLE, Some(long_values))?,
        })
    }

    pub(super) const fn keyspaces(&self) -> [&Keyspace; 3] {
        [&self.runs, &self.index, &self.chunks]
    }

    /// The keyspace for a key of [`key_of`].
    pub(super) fn keyspace(&self, key: &[u8]) -> &Keyspace {
        if key.starts_with(&chunks_prefix()) {
            &self.chunks
        } else if key.starts_with(&[number(Table::History)]) {
            &self.runs
        } else {
            &self.index
        }
    }

    pub(super) fn put(&self, batch: &mut OwnedWriteBatch, row: &Row) {
        let key = key_of(number(row.table), &row.key);
        batch.insert(self.keyspace(&key), key, row.value.as_ref());
    }

    /// Indexes the deletions that were stored by a version without this index. Runs only once, and
    /// reads the whole history if `may_have_any` is true.
    pub(super) fn index_deletions(
        &self,
        db: &Database,
        may_have_any: bool,
    ) -> Result<(), StoreError> {
        if self.index.contains_key(DELETIONS_INDEXED).map_err(failed)? {
            return Ok(());
        }
        if may_have_any {
            for row in self.runs.iter() {
                self.index_row(db, copied(row.into_inner().map_err(failed)?).1)?;
            }
        }
        self.index.insert(DELETIONS_INDEXED, [1]).map_err(failed)
    }

    /// Adds to [`Table::Changes`] what version 0.2.0 has stored, and reads only the rows with
    /// changes. `is_final` says that the state's format keeps that version out.
    pub(super) fn index_changes(&self, db: &Database, is_final: bool) -> Result<(), StoreError> {
        if self.index.contains_key(CHANGES_INDEXED).map_err(failed)? {
            return Ok(());
        }
        let mut positions = BTreeSet::new();
        for row in self.index.prefix([number(Table::Edits)]) {
            positions.insert(change_index::position_in(&row.key().map_err(failed)?)?);
        }
        let mut indexed_upto = None;
        for position in positions {
            let HistoryPosition { conversation, seq } = position;
            if Some(position) <= indexed_upto {
                continue;
            }
            let key = |seq| key_of(number(Table::History), &stored::history_key(conversation, seq));
            if let Some(row) = self.runs.range(key(Seq::ZERO)..=key(seq)).next_back() {
                let last = self.index_row(db, copied(row.into_inner().map_err(failed)?).1)?;
                indexed_upto = Some(HistoryPosition { conversation, seq: last });
            }
        }
        if is_final { self.index.insert(CHANGES_INDEXED, [1]).map_err(failed) } else { Ok(()) }
    }

    /// Indexes the reactions and replies that were stored by a version without these indexes, which
    /// reads the whole history. `is_final` says that the state's format keeps such versions out, so
    /// that this need not run again.
    pub(super) fn index_references(&self, db: &Database, is_final: bool) -> Result<(), StoreError> {
        if self.index.contains_key(REPLIES_INDEXED).map_err(failed)? {
            return Ok(());
        }
        for row in self.runs.iter() {
            let (key, value) = copied(row.into_inner().map_err(failed)?);
            let row = Row { table: Table::History, key, value };
            let mut batch = db.batch();
            for row in change_index::references_in_rows(&[row])? {
                if !self.index.contains_key(key_of(number(row.table), &row.key)).map_err(failed)? {
                    self.put(&mut batch, &row);
                }
            }
            if !batch.is_empty() {
                batch.commit().map_err(failed)?;
            }
        }
        self.mark_reactions_indexed()?;
        if is_final { self.index.insert(REPLIES_INDEXED, [1]).map_err(failed) } else { Ok(()) }
    }

    /// Spares version 0.4.0 a scan of the history after a rollback.
    pub(super) fn mark_reactions_indexed(&self) -> Result<(), StoreError> {
        self.index.insert(REACTIONS_INDEXED, [1]).map_err(failed)
    }

    /// Indexes the changes in a value of the history. Returns its last seq.
    fn index_row(&self, db: &Database, value: Bytes) -> Result<Seq, StoreError> {
        let row = HistoryRow::decode(value)?;
        let mut batch = db.batch();
        change_index::index_rows(&changes::changes(&row.runs))
            .for_each(|row| self.put(&mut batch, &row));
        batch.commit().map_err(failed)?;
        Ok(row.last)
    }

    /// Records that `index` and `chunks` are complete up to `checkpoint`.
    pub(super) fn put_upto(&self, batch: &mut OwnedWriteBatch, checkpoint: &Checkpoint) {
        if let Some(applied) = checkpoint.applied {
            batch.insert(&self.index, UPTO, applied.index.0.to_be_bytes());
            batch.insert(&self.chunks, UPTO, applied.index.0.to_be_bytes());
        }
    }

    /// Whether all keyspaces are complete up to `checkpoint`. Versions before files do not write to
    /// `chunks`, so that counts only if the state `may_have_files`.
    pub(super) fn reaches(
        &self,
        checkpoint: &Checkpoint,
        may_have_files: bool,
    ) -> Result<bool, StoreError> {
        let Some(applied) = checkpoint.applied else { return Ok(true) };
        for keyspace in [&self.index].into_iter().chain(may_have_files.then_some(&self.chunks)) {
            let upto = keyspace.get(UPTO).map_err(failed)?;
            let upto = upto.as_deref().and_then(|bytes| bytes.try_into().ok());
            if upto.map(u64::from_be_bytes) < Some(applied.index.0) {
                return Ok(false);
            }
        }
        match self.last_run(applied.index)? {
            Some(key) => self.runs.contains_key(key).map_err(failed),
            None => Ok(true),
        }
    }

    /// The key of the last row of `history` up to the entry at `index`, according to the history
    /// index. Applying an entry again writes the same row, so if this row exists, all earlier ones
    /// do.
    fn last_run(&self, index: LogIndex) -> Result<Option<Vec<u8>>, StoreError> {
        let table = number(Table::HistoryIndex);
        let key = |index, conversation| {
            key_of(table, &stored::history_index_key(index, ConversationId(conversation)))
        };
        for row in self.index.range(key(LogIndex::ZERO, 0)..=key(index, u64::MAX)).rev() {
            let (key, value) = row.into_inner().map_err(failed)?;
            let (table, target_key) =
                tables::indexed_row_key(key.get(1..).unwrap_or_default(), &value)?;
            let key = key_of(number(table), &target_key);
            // Exports are stored in `index` as well.
            if table == Table::History && !key.starts_with(&chunks_prefix()) {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    pub(super) fn delete(self, db: &Database) -> Result<(), StoreError> {
        let keyspaces = [self.runs, self.index, self.chunks];
        keyspaces.into_iter().try_for_each(|keyspace| delete_keyspace(db, keyspace))
    }
}

/// Also closes its files: `fjall` would keep them in its cache, and with them their disk space.
pub(super) fn delete_keyspace(db: &Database, keyspace: Keyspace) -> Result<(), StoreError> {
    let tree = &keyspace.tree;
    if let Some(open) = &tree.tree_config().descriptor_table {
        let version = tree.current_version();
        for table in version.iter_tables() {
            open.remove_for_table(&(tree.id(), table.id()).into());
        }
        for file in version.blob_files.iter() {
            open.remove_for_blob_file(&(tree.id(), file.id()).into());
        }
    }
    db.delete_keyspace(keyspace).map_err(failed)
}

/// The rows with these keys of one table, in their order. Chunks lie amid the keys of messages.
pub(super) fn rows_in<'a>(
    keys: Range<Vec<u8>>,
    keyspace: impl Fn(&[u8]) -> &'a Keyspace,
) -> impl DoubleEndedIterator<Item = Guard> {
    let [table, high, low] = chunks_prefix();
    let inside = |key: [u8; 3]| key.to_vec().max(keys.start.clone()).min(keys.end.clone());
    let first = inside([table, high, low]);
    let end = inside([table, high, low + 1]);
    let parts = [keys.start..first.clone(), first..end.clone(), end..keys.end];
    let parts = parts.into_iter().filter(|part| !part.is_empty());
    parts.flat_map(move |part| keyspace(&part.start).range(part))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::{Sample, SampleEntry};
    use rustchat_chat::messages::Body;

    /// Writes the rows of a step that belong to one of the two keyspaces.
    fn write(history: &History, db: &Database, step: &SampleEntry, messages: bool) {
        let mut batch = db.batch();
        let ours = |row: &&Row| !tables::is_small(row.table);
        let ours = step.rows.iter().filter(ours);
        ours.filter(|row| (row.table == Table::History) == messages)
            .for_each(|row| history.put(&mut batch, row));
        if !messages {
            history.put_upto(&mut batch, &step.checkpoint);
        }
        batch.commit().unwrap();
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_row_is_found_without_reading_a_whole_filter() {
        let bytes_read = || -> u64 {
            let io = std::fs::read_to_string("/proc/thread-self/io").unwrap();
            io.lines().find_map(|line| line.strip_prefix("rchar: ")).unwrap().parse().unwrap()
        };
        let dir = tempfile::tempdir().unwrap();
        let db = Database::builder(dir.path()).cache_size(0).open().unwrap();
        let history = History::open(&db, 0).unwrap();
        for keyspace in [&history.runs, &history.index] {
            let mut batch = db.batch();
            // The filter of these rows is larger than 64 KiB.
            (0..60_000_u32).for_each(|key| batch.insert(keyspace, key.to_be_bytes(), [1]));
            batch.commit().unwrap();
            super::super::reclaim::flush(keyspace).unwrap();
            keyspace.major_compact().unwrap();
            let before = bytes_read();
            assert!(keyspace.contains_key(30_000_u32.to_be_bytes()).unwrap());
            let read = bytes_read() - before;
            assert!((1..32 << 10).contains(&read), "{read} bytes for one row");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_deleted_history_keeps_no_file_open() {
        let dir = tempfile::tempdir().unwrap();
        let db = Database::builder(dir.path()).max_cached_files(Some(128)).open().unwrap();
        let history = History::open(&db, 0).unwrap();
        let blobs = history.chunks.path().join("blobs");
        let is_open = || {
            let files = std::fs::read_dir("/proc/self/fd").unwrap().flatten();
            files.flat_map(|file| file.path().read_link()).any(|path| path.starts_with(&blobs))
        };
        history.chunks.insert([1], vec![7; 70_000]).unwrap();
        super::super::reclaim::flush(&history.chunks).unwrap();
        assert!(history.chunks.get([1]).unwrap().is_some() && is_open());
        history.delete(&db).unwrap();
        assert!(!is_open());
    }

    #[test]
    fn deletions_that_an_older_program_has_stored_are_indexed() {
        let dir = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let state = super::super::state_tables::StateTables::open(dir.path()).unwrap();
        for step in sample.secrets().into_iter().chain(sample.deletions()) {
            state.commit(step.checkpoint, step.rows).unwrap();
        }
        state.persist().unwrap();
        let ids = [sample.message(1), sample.message(2), sample.message(3)];
        let found = || state.query(|t| change_index::deletions(t, &ids)).unwrap();
        assert_eq!(found(), []);
        state.index_deletions().unwrap();
        assert_eq!(
            found().iter().map(|deletion| deletion.message.number).collect::<Vec<_>>(),
            [1, 3]
        );
    }

    #[test]
    fn reactions_that_an_older_program_has_stored_are_indexed() {
        let dir = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let state = super::super::state_tables::StateTables::open(dir.path()).unwrap();
        let mut steps = sample.secrets();
        let id = sample.message(1);
        steps.push(sample.send_bodies(vec![Body::reaction("ok", id)]));
        steps.into_iter().for_each(|step| state.commit(step.checkpoint, step.rows).unwrap());
        state.persist().unwrap();
        let lookup = crate::Lookup::Reactions(vec![id]);
        let found = || state.query(|t| change_index::look_up(t, &lookup)).unwrap().len();
        assert_eq!(found(), 0);
        state.index_deletions().unwrap();
        assert_eq!(found(), 1);
    }

    #[test]
    fn replies_are_indexed_again_after_each_downgrade() {
        let dir = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let state = super::super::state_tables::StateTables::open(dir.path()).unwrap();
        let mut steps = sample.secrets();
        let id = sample.message(1);
        let lookup = crate::Lookup::Replies(vec![id]);
        let found = || state.query(|t| change_index::look_up(t, &lookup)).unwrap().len();
        for replies in [1, 2] {
            steps.push(sample.send_bodies(vec![Body::reply("ok", id)]));
            steps.drain(..).for_each(|step| state.commit(step.checkpoint, step.rows).unwrap());
            state.persist().unwrap();
            assert_eq!(found(), replies - 1);
            state.index_deletions().unwrap();
            assert_eq!(found(), replies);
        }
    }

    #[test]
    fn changes_are_indexed_again_after_each_downgrade() {
        let dir = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let state = super::super::state_tables::StateTables::open(dir.path()).unwrap();
        let mut steps = sample.secrets();
        for deleted in [1, 2] {
            let ids = [sample.message(deleted)];
            steps.push(sample.send_bodies(vec![Body::deletion(ids[0])]));
            for mut step in steps.drain(..) {
                let changes = changes::changes_in(&step.writes);
                let old =
                    change_index::index_rows(&changes).filter(|row| row.table == Table::Edits);
                step.rows.extend(old);
                state.commit(step.checkpoint, step.rows).unwrap();
            }
            state.persist().unwrap();
            let found = || state.query(|t| change_index::deletions(t, &ids)).unwrap().len();
            assert_eq!(found(), 0);
            state.index_deletions().unwrap();
            assert_eq!(found(), 1);
        }
    }

    #[test]
    fn rows_lost_from_either_keyspace_are_detected() {
        let mut sample = Sample::new();
        let mut steps = vec![sample.found(), sample.send(&["a", "b"]), sample.read_by_bob(1)];
        steps.extend([sample.send(&["c"]), sample.link(), sample.send(&["d"])]);
        steps.extend([sample.tell(&["e", "f"]), sample.read_by_bob(2), sample.answered("g")]);
        let holds = |step: &SampleEntry| step.rows.iter().any(|row| row.table == Table::History);
        let dir = tempfile::tempdir().unwrap();
        let mut missed = 0;
        let db = Database::builder(dir.path()).open().unwrap();
        for (generation, messages) in (0..).zip(0..=steps.len()) {
            let history = History::open(&db, generation).unwrap();
            steps.iter().take(messages).for_each(|step| write(&history, &db, step, true));
            for index in 0..steps.len() {
                write(&history, &db, &steps[index], false);
                for (mark, step) in steps.iter().enumerate() {
                    let lost = steps.iter().take(mark + 1).skip(messages).any(holds);
                    let there = mark <= index && !lost;
                    assert_eq!(
                        history.reaches(&step.checkpoint, true).unwrap(),
                        there,
                        "index {index}, messages {messages}, mark {mark}"
                    );
                    missed += u32::from(lost && mark <= index);
                }
            }
        }
        assert!(missed > 50, "{missed}");
    }

    #[test]
    fn files_have_a_keyspace_of_their_own_whose_loss_is_detected() {
        let mut sample = Sample::new();
        let mut steps = vec![sample.found()];
        steps.extend(sample.send_file(&Bytes::from(vec![7; 70_000]), 1));
        let dir = tempfile::tempdir().unwrap();
        let db = Database::builder(dir.path()).open().unwrap();
        let history = History::open(&db, 0).unwrap();
        for (step, messages) in steps.iter().flat_map(|step| [(step, true), (step, false)]) {
            write(&history, &db, step, messages);
        }
        let table = number(Table::History);
        let rows = rows_in(vec![table]..vec![table + 1], |key| history.keyspace(key));
        let keys: Vec<_> = rows.map(|row| row.key().unwrap()).collect();
        assert!(keys.is_sorted());
        assert_eq!(history.chunks.prefix([table]).count(), 2);
        assert_eq!(history.runs.len().unwrap(), keys.len() - 2);

        let checkpoint = &steps.last().unwrap().checkpoint;
        assert!(history.reaches(checkpoint, true).unwrap());
        let lost = History { chunks: History::open(&db, 1).unwrap().chunks, ..history };
        assert!(!lost.reaches(checkpoint, true).unwrap());
        assert!(lost.reaches(checkpoint, false).unwrap());
    }
}
