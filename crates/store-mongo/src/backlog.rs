//! The applied state: the database, plus a backlog in memory of entries that are not flushed yet. A
//! commit returns once it is readable; the flush follows later. Entries lost from memory in a crash
//! are restored from the log.

use super::lease::FatalError;
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::limits::{STORE_BACKLOG, STORE_BACKLOG_BYTES};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::rows::{SentIndex, Write};
use rustchat_store::changes::{Change, ChangeKind, changes_in, of_kind};
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::{ChangePosition, StoreError};
use rustchat_wire::stored;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use tokio::sync::{Notify, watch};

/// The effects of one log entry.
pub(super) struct StateChange {
    /// The checkpoint after this entry.
    pub(super) checkpoint: Checkpoint,
    pub(super) writes: Vec<Write>,
    /// The encoded `writes`.
    pub(super) rows: Vec<Row>,
    bytes: usize,
}

impl StateChange {
    pub(super) fn index(&self) -> LogIndex {
        self.checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index)
    }
}

struct StateInner {
    /// The checkpoint including the backlog.
    checkpoint: Checkpoint,
    /// The checkpoint of the database.
    flushed: Checkpoint,
    backlog: VecDeque<Arc<StateChange>>,
    bytes: usize,
}

/// The state, shared by the store and the flush.
pub(super) struct StateWriter {
    inner: Mutex<StateInner>,
    fatal: FatalError,
    /// Wakes the flush.
    pub(super) more: Notify,
    /// Signals that a caller waits for the flush.
    pub(super) flush_now: Notify,
    /// Log index of the last flushed entry. Watchers are notified of every flush.
    done: watch::Sender<Option<LogIndex>>,
}

impl StateWriter {
    /// The state in the database, with an empty backlog.
    pub(super) fn new(checkpoint: Checkpoint, fatal: FatalError) -> Self {
        let done = watch::Sender::new(checkpoint.applied.map(|id| id.index));
        let inner = StateInner {
            flushed: checkpoint.clone(),
            checkpoint,
            backlog: VecDeque::new(),
            bytes: 0,
        };
        Self {
            inner: Mutex::new(inner),
            fatal,
            more: Notify::new(),
            flush_now: Notify::new(),
            done,
        }
    }

    fn lock(&self) -> MutexGuard<'_, StateInner> {
        self.inner.lock()
    }

    pub(super) fn checkpoint(&self) -> Checkpoint {
        self.lock().checkpoint.clone()
    }

    /// Log index up to which history in the database is valid; `None` if nothing is flushed.
    pub(super) fn flushed(&self) -> Option<LogIndex> {
        self.lock().flushed.applied.map(|id| id.index)
    }

    /// See [`rustchat_store::StateStore::commit`].
    pub(super) async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        self.wait(|inner| inner.backlog.len() < STORE_BACKLOG && inner.bytes < STORE_BACKLOG_BYTES)
            .await?;
        let mut inner = self.lock();
        if checkpoint.applied <= inner.checkpoint.applied {
            return Ok(());
        }
        let bytes = rows.iter().map(|row| row.key.len() + row.value.len()).sum();
        inner.checkpoint = checkpoint.clone();
        inner.bytes += bytes;
        inner.backlog.push_back(Arc::new(StateChange { checkpoint, writes, rows, bytes }));
        drop(inner);
        self.more.notify_one();
        Ok(())
    }

    /// Waits until everything committed so far is flushed.
    pub(super) async fn persist(&self) -> Result<(), StoreError> {
        let applied = self.checkpoint().applied;
        self.wait(|inner| inner.flushed.applied >= applied).await
    }

    async fn wait(&self, enough: impl Fn(&StateInner) -> bool + Send) -> Result<(), StoreError> {
        let mut done = self.done.subscribe();
        loop {
            done.mark_unchanged();
            if enough(&self.lock()) {
                return self.fatal.check();
            }
            self.flush_now.notify_one();
            tokio::select! {
                _ = done.changed() => {}
                error = self.fatal.wait() => return Err(error),
            }
        }
    }

    /// The oldest entries that are not flushed, of at most `bytes` (at least one entry).
    pub(super) fn next(&self, bytes: usize) -> Vec<Arc<StateChange>> {
        let inner = self.lock();
        let mut taken = 0;
        let fits = |step: &&Arc<StateChange>| {
            let fits = taken == 0 || taken + step.bytes <= bytes;
            taken += step.bytes.max(1);
            fits
        };
        inner.backlog.iter().take_while(fits).cloned().collect()
    }

    /// Removes the oldest `count` entries from the backlog after they were flushed.
    pub(super) fn flushed_first(&self, count: usize) {
        let mut inner = self.lock();
        for _ in 0..count {
            let Some(step) = inner.backlog.pop_front() else { break };
            inner.bytes -= step.bytes;
            inner.flushed = step.checkpoint.clone();
        }
        let index = inner.flushed.applied.map(|id| id.index);
        drop(inner);
        self.done.send_replace(index);
    }

    /// Resets the state after a snapshot has replaced it.
    pub(super) fn replaced(&self, checkpoint: Checkpoint) {
        let mut inner = self.lock();
        let index = checkpoint.applied.map(|id| id.index);
        *inner = StateInner {
            flushed: checkpoint.clone(),
            checkpoint,
            backlog: VecDeque::new(),
            bytes: 0,
        };
        drop(inner);
        self.done.send_replace(index);
    }

    /// Returns the log index up to which the database is valid, and the backlog's values of a
    /// conversation's history that contain some of `seqs`, each with its first seq.
    pub(super) fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> (Option<LogIndex>, Vec<(Seq, Bytes)>) {
        let inner = self.lock();
        let mut values = Vec::new();
        for step in &inner.backlog {
            for (write, row) in histories(step) {
                let Write::History { conversation: of, runs } = write else { continue };
                let (Some(first), Some(last)) = (runs.first(), runs.last()) else { continue };
                if *of == conversation && last.last_seq() >= seqs.from && first.first_seq <= seqs.to
                {
                    values.push((first.first_seq, row.value.clone()));
                }
            }
        }
        (inner.flushed.applied.map(|id| id.index), values)
    }

    /// Returns the backlog's exports to a cluster from position `from` on, each with its first
    /// position. Also returns the log index up to which the database must be read for earlier ones;
    /// `None` if the backlog has them all.
    pub(super) fn exports(
        &self,
        link: LinkNumber,
        from: u64,
    ) -> (Option<LogIndex>, Vec<(u64, Bytes)>) {
        let inner = self.lock();
        let rows = inner.backlog.iter().flat_map(|step| &step.rows);
        let rows = rows.filter(|row| row.table == Table::Exports).filter_map(|row| {
            let (of, first) = stored::parse_exports_key(&row.key).ok()?;
            (of == link).then(|| (first, row.value.clone()))
        });
        let mut values: Vec<(u64, Bytes)> = rows.collect();
        match values.iter().rposition(|(first, _)| *first <= from) {
            Some(at) => (None, values.split_off(at)),
            None => (inner.flushed.applied.map(|id| id.index), values),
        }
    }

    /// A row of the send index in the backlog.
    pub(super) fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Option<SentIndex> {
        let inner = self.lock();
        let writes = inner.backlog.iter().flat_map(|step| &step.writes);
        let mut rows = writes.filter_map(|write| match write {
            Write::SentIndex(row) => Some(*row),
            _ => None,
        });
        rows.find(|row| {
            (row.device, row.group) == (device, group)
                && (row.first_number..=row.last_number).contains(&number)
        })
    }

    /// Returns the log index up to which the database is valid, and the backlog's deletions of
    /// these messages.
    pub(super) fn deletions(
        &self,
        messages: &[MessageId],
    ) -> (Option<LogIndex>, Vec<ChangePosition>) {
        let messages: BTreeSet<&MessageId> = messages.iter().collect();
        let inner = self.lock();
        let changes: Vec<_> =
            inner.backlog.iter().flat_map(|step| changes_in(&step.writes)).collect();
        let found = of_kind(&changes, ChangeKind::Deletion)
            .filter(|deletion| messages.contains(&deletion.message))
            .map(|&Change { message, conversation, seq, .. }| ChangePosition {
                message,
                conversation,
                seq,
            });
        (inner.flushed.applied.map(|id| id.index), found.collect())
    }

    /// The hash after an entry of the backlog.
    pub(super) fn hash_at(&self, index: LogIndex) -> Option<[u8; 32]> {
        let inner = self.lock();
        inner.backlog.iter().find(|step| step.index() == index).map(|step| step.checkpoint.hash)
    }
}

/// The history values that an entry wrote, each with its encoded row.
fn histories(step: &StateChange) -> impl Iterator<Item = (&Write, &Row)> {
    step.writes.iter().filter_map(|write| {
        let Write::History { conversation, runs } = write else { return None };
        let key = stored::history_key(*conversation, runs.first()?.first_seq);
        let row = step.rows.iter().find(|row| row.table == Table::History && row.key == key)?;
        Some((write, row))
    })
}
