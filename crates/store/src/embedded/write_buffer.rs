//! Buffers committed rows until a background thread writes them to the tables a few milliseconds
//! later. Commits then do not wait for flushes and compaction, and a row that many entries change
//! is written once. Rows lost from memory in a crash are restored from the log.

use crate::StoreError;
use crate::record::{Checkpoint, LogId, Row, Table};
use bytes::Bytes;
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustchat_chat::limits::{WRITE_BUFFER_BYTES, WRITE_BUFFER_INTERVAL, WRITE_BUFFER_STEP};
use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Instant;

/// Approximate memory overhead of a row in bytes.
const ROW_COST: usize = 128;

/// The table's number, and the key in that table.
pub(super) type Key = (u8, Bytes);

/// Rows that are written in one batch, each key once, and the checkpoint that they reach.
#[derive(Default)]
pub(super) struct Layer {
    pub(super) rows: BTreeMap<Key, Bytes>,
    pub(super) checkpoint: Checkpoint,
    /// Size of the rows, including [`ROW_COST`] for each.
    pub(super) bytes: usize,
}

struct BufferInner {
    /// The checkpoint including buffered rows.
    checkpoint: Checkpoint,
    /// Rows for the next write.
    fresh: Layer,
    /// Rows being written.
    writing: Option<Arc<Layer>>,
    /// Everything up to this entry is written.
    written: Option<LogId>,
    /// Start time of the last write.
    began: Option<Instant>,
    /// Number of callers waiting for everything to be written.
    flush_waiters: usize,
    ended: bool,
    error: Option<StoreError>,
}

pub(super) struct WriteBuffer {
    inner: Mutex<BufferInner>,
    /// Wakes the writer.
    more: Condvar,
    /// Signals that a write ended, or that there will be none.
    done: Condvar,
}

impl Layer {
    fn put(&mut self, key: Key, value: Bytes) {
        self.bytes += key.1.len() + value.len() + ROW_COST;
        self.rows.insert(key, value);
    }
}

impl BufferInner {
    /// The newer layer first.
    fn layers(&self) -> impl DoubleEndedIterator<Item = &Layer> {
        [Some(&self.fresh), self.writing.as_deref()].into_iter().flatten()
    }

    /// Returns the error of the first failed write, or an error if the store is closed.
    fn check(&self) -> Result<(), StoreError> {
        match &self.error {
            Some(error) => Err(error.clone()),
            None if self.ended => Err(StoreError::Io(io::Error::other("the store is closed"))),
            None => Ok(()),
        }
    }
}

impl WriteBuffer {
    /// An empty buffer; everything up to `checkpoint` is written.
    pub(super) fn new(checkpoint: Checkpoint) -> Self {
        let inner = BufferInner {
            written: checkpoint.applied,
            checkpoint,
            fresh: Layer::default(),
            writing: None,
            began: None,
            flush_waiters: 0,
            ended: false,
            error: None,
        };
        Self { inner: Mutex::new(inner), more: Condvar::new(), done: Condvar::new() }
    }

    fn lock(&self) -> MutexGuard<'_, BufferInner> {
        self.inner.lock()
    }

    /// The checkpoint including buffered rows.
    pub(super) fn checkpoint(&self) -> Checkpoint {
        self.lock().checkpoint.clone()
    }

    /// False if the buffer is full, in which case a commit should wait.
    pub(super) fn has_capacity(&self) -> bool {
        self.lock().fresh.bytes < WRITE_BUFFER_BYTES
    }

    /// Blocks until the buffer has capacity, or the writer has stopped.
    pub(super) fn wait_for_capacity(&self) {
        let mut inner = self.lock();
        while inner.fresh.bytes >= WRITE_BUFFER_BYTES && !inner.ended {
            self.done.wait(&mut inner);
        }
    }

    /// Adds the rows that bring the state to `checkpoint`. For equal keys the last row wins. Does
    /// nothing if `checkpoint` is not above the current checkpoint.
    ///
    /// # Errors
    /// The error of an earlier write, or the store is closed.
    pub(super) fn push(
        &self,
        checkpoint: Checkpoint,
        rows: impl IntoIterator<Item = (Key, Bytes)>,
    ) -> Result<(), StoreError> {
        let mut inner = self.lock();
        inner.check()?;
        if checkpoint.applied <= inner.checkpoint.applied {
            return Ok(());
        }
        let first = inner.fresh.rows.is_empty();
        for (key, value) in rows {
            inner.fresh.put(key, value);
        }
        inner.fresh.checkpoint = checkpoint.clone();
        inner.checkpoint = checkpoint;
        // The writer wakes by itself after its interval, so it is only notified of the first row
        // and when [`WRITE_BUFFER_STEP`] is reached.
        if first || inner.fresh.bytes >= WRITE_BUFFER_STEP {
            self.more.notify_one();
        }
        Ok(())
    }

    /// Sets the checkpoint after the state was replaced on disk. The buffer must be empty.
    pub(super) fn replaced(&self, checkpoint: Checkpoint) {
        let mut inner = self.lock();
        inner.written = checkpoint.applied;
        inner.checkpoint = checkpoint;
    }

    /// Blocks until everything buffered now is written.
    ///
    /// # Errors
    /// The error of the failed write.
    pub(super) fn flush(&self) -> Result<(), StoreError> {
        let mut inner = self.lock();
        inner.flush_waiters += 1;
        self.more.notify_one();
        let upto = inner.checkpoint.applied;
        while inner.written < upto && !inner.ended {
            self.done.wait(&mut inner);
        }
        inner.flush_waiters -= 1;
        if inner.written < upto { inner.check() } else { Ok(()) }
    }

    /// Stops the writer: nothing more is written.
    pub(super) fn end(&self) {
        self.lock().ended = true;
        self.more.notify_all();
        self.done.notify_all();
    }

    /// For the writer: blocks until there is a layer to write; `None` if the buffer was stopped.
    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    pub(super) fn next(&self) -> Option<Arc<Layer>> {
        let mut inner = self.lock();
        loop {
            if inner.ended {
                return None;
            }
            let since = inner.began.map_or(WRITE_BUFFER_INTERVAL, |began| began.elapsed());
            let due = inner.flush_waiters > 0 || inner.fresh.bytes >= WRITE_BUFFER_STEP;
            if inner.fresh.rows.is_empty() {
                self.more.wait(&mut inner);
            } else if due || since >= WRITE_BUFFER_INTERVAL {
                let layer = Arc::new(std::mem::take(&mut inner.fresh));
                inner.began = Some(Instant::now());
                inner.writing = Some(Arc::clone(&layer));
                return Some(layer);
            } else {
                self.more.wait_for(&mut inner, WRITE_BUFFER_INTERVAL.saturating_sub(since));
            }
        }
    }

    /// For the writer: reports the result of writing the layer from [`WriteBuffer::next`]. After an
    /// error nothing more is written.
    pub(super) fn written(&self, result: Result<(), StoreError>) {
        let mut inner = self.lock();
        match result {
            Ok(()) => {
                let layer = inner.writing.take();
                inner.written = layer.map_or(inner.written, |layer| layer.checkpoint.applied);
            }
            Err(error) => {
                inner.error = Some(error);
                inner.ended = true;
            }
        }
        drop(inner);
        self.done.notify_all();
    }

    /// The buffered value at `key`.
    pub(super) fn get(&self, table: u8, key: &[u8]) -> Option<Bytes> {
        let key = (table, Bytes::copy_from_slice(key));
        self.lock().layers().find_map(|layer| layer.rows.get(&key).cloned())
    }

    /// The buffered rows of a table in a range.
    pub(super) fn range(
        &self,
        table: u8,
        (from, to): (Bound<Bytes>, Bound<Bytes>),
    ) -> BTreeMap<Bytes, Bytes> {
        let from = match from {
            Bound::Unbounded => Bound::Included((table, Bytes::new())),
            other => other.map(|key| (table, key)),
        };
        let to = match to {
            Bound::Unbounded => Bound::Excluded((table + 1, Bytes::new())),
            other => other.map(|key| (table, key)),
        };
        let mut found = BTreeMap::new();
        if is_empty(&from, &to) {
            return found;
        }
        let inner = self.lock();
        for layer in inner.layers().rev() {
            let rows = layer.rows.range((from.clone(), to.clone()));
            found.extend(rows.map(|((_, key), value)| (key.clone(), value.clone())));
        }
        found
    }

    /// The last buffered row of a table in `from..=to`.
    pub(super) fn last(&self, table: u8, from: Bytes, to: Bytes) -> Option<(Bytes, Bytes)> {
        if from > to {
            return None;
        }
        let range = (table, from)..=(table, to);
        let inner = self.lock();
        let lasts = inner.layers().rev().filter_map(|layer| {
            let ((_, key), value) = layer.rows.range(range.clone()).next_back()?;
            Some((key.clone(), value.clone()))
        });
        // For equal keys `max_by` returns the last one, which is from the newer layer.
        lasts.max_by(|(a, _), (b, _)| a.cmp(b))
    }
}

/// Whether the range is empty or inverted; `BTreeMap::range` panics on some of these.
fn is_empty(from: &Bound<Key>, to: &Bound<Key>) -> bool {
    match (from, to) {
        (Bound::Excluded(from), Bound::Excluded(to)) => from >= to,
        (
            Bound::Included(from) | Bound::Excluded(from),
            Bound::Included(to) | Bound::Excluded(to),
        ) => from > to,
        _ => false,
    }
}

/// The table's number, the first byte of its rows' keys.
pub(super) const fn number(table: Table) -> u8 {
    table as u32 as u8
}

/// Converts a row to its key and value in this buffer.
pub(super) fn buffer_key(row: Row) -> (Key, Bytes) {
    ((number(row.table), row.key), row.value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::LogIndex;

    fn mark(index: u64) -> Checkpoint {
        Checkpoint {
            applied: Some(LogId { term: 1, index: LogIndex(index) }),
            ..Checkpoint::default()
        }
    }

    fn row(table: u8, key: &'static str, value: &'static str) -> (Key, Bytes) {
        ((table, Bytes::from_static(key.as_bytes())), Bytes::from_static(value.as_bytes()))
    }

    fn value(buffer: &WriteBuffer, key: &'static str) -> Option<Bytes> {
        buffer.get(1, key.as_bytes())
    }

    #[test]
    fn committed_rows_are_readable_before_they_are_written() {
        let buffer = WriteBuffer::new(mark(1));
        buffer.push(mark(2), [row(1, "a", "old"), row(1, "a", "one"), row(2, "a", "x")]).unwrap();
        let first = buffer.next().unwrap();
        assert_eq!((first.checkpoint.clone(), first.rows.len()), (mark(2), 2), "each key once");
        buffer.push(mark(3), [row(1, "a", "two"), row(1, "b", "three")]).unwrap();
        assert_eq!(value(&buffer, "a").unwrap(), "two", "the newer layer counts");
        let all = buffer.range(1, (Bound::Unbounded, Bound::Unbounded));
        assert_eq!(all.into_values().collect::<Vec<_>>(), ["two", "three"]);
        let last =
            |to: &'static str| buffer.last(1, Bytes::new(), Bytes::from_static(to.as_bytes()));
        assert_eq!(last("a"), Some(("a".into(), "two".into())));
        buffer.written(Ok(()));
        assert_eq!(value(&buffer, "a").unwrap(), "two", "that is not written yet");
        buffer.next().unwrap();
        buffer.written(Ok(()));
        assert_eq!((value(&buffer, "a"), last("z")), (None, None), "it is on disk by now");
        assert_eq!(buffer.checkpoint(), mark(3));
    }

    #[test]
    fn an_old_checkpoint_changes_nothing_and_inverted_ranges_are_empty() {
        let buffer = WriteBuffer::new(mark(5));
        buffer.push(mark(5), [row(1, "a", "late")]).unwrap();
        assert_eq!((value(&buffer, "a"), buffer.checkpoint()), (None, mark(5)));
        buffer.push(mark(6), [row(1, "b", "x")]).unwrap();
        let b = Bytes::from_static(b"b");
        let c = Bytes::from_static(b"c");
        let wrong = (Bound::Included(c.clone()), Bound::Included(b.clone()));
        assert!(buffer.range(1, wrong).is_empty());
        let none = (Bound::Excluded(b.clone()), Bound::Excluded(b.clone()));
        assert!(buffer.range(1, none).is_empty());
        assert_eq!(buffer.last(1, c, b), None);
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "it tests real threads")]
    fn waiters_wake_after_the_write_or_when_writing_ends() {
        let buffer = WriteBuffer::new(mark(0));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while let Some(layer) = buffer.next() {
                    let bad = layer.checkpoint == mark(1000);
                    buffer.written(if bad { Err(io::Error::other("full").into()) } else { Ok(()) });
                }
            });
            for index in 1..100 {
                buffer.push(mark(index), [row(1, "a", "x")]).unwrap();
                if index % 10 == 0 {
                    buffer.flush().unwrap();
                    assert_eq!(value(&buffer, "a"), None, "all is written");
                }
            }
            buffer.flush().unwrap();
            buffer.push(mark(1000), [row(1, "a", "x")]).unwrap();
            let error = buffer.flush().unwrap_err();
            assert!(error.to_string().ends_with("full"), "{error}");
            let error = buffer.push(mark(1001), []).unwrap_err();
            assert!(error.to_string().ends_with("full"), "{error}");
            buffer.wait_for_capacity();
        });
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "it tests real threads")]
    fn there_is_no_capacity_while_too_much_waits() {
        let buffer = WriteBuffer::new(mark(0));
        let large = Bytes::from(vec![0; WRITE_BUFFER_BYTES]);
        buffer.push(mark(1), [((1, Bytes::from_static(b"k")), large)]).unwrap();
        assert!(!buffer.has_capacity());
        std::thread::scope(|scope| {
            let waits = scope.spawn(|| buffer.wait_for_capacity());
            let layer = buffer.next().unwrap();
            assert!(buffer.has_capacity(), "what is being written does not count");
            drop(layer);
            buffer.written(Ok(()));
            waits.join().unwrap();
        });
        buffer.end();
        assert!(buffer.next().is_none());
        assert!(buffer.push(mark(2), []).is_err(), "it is closed");
    }
}
