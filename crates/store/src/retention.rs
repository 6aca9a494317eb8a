//! Removes the messages that retention has cut off. Each server does this in the background, so a
//! store may still have some of them. Only the state says which messages exist.

use super::deletions::{self, Cleared};
use super::history_row::HistoryRow;
use super::record::{Row, Table};
use super::tables::unreadable;
use super::{Store, StoreError};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::message::{KIND_EDIT, Run};
use rustchat_chat::state::{SAFEGUARDS_FORMAT, State};
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError};
use tokio::sync::{Mutex, MutexGuard, OwnedRwLockReadGuard, RwLock, RwLockWriteGuard};

/// Messages and bytes that are removed at a time: edits and deletions wait meanwhile.
const STEP_MESSAGES: u64 = 1024;
const STEP_BYTES: usize = 512 << 10;
/// Messages per step if they may be exported: fewer, because each entry's exports are looked up.
const STEP_EXPORTED: u64 = 128;

/// While this is held, no message is removed from the store.
pub type HistoryPin = OwnedRwLockReadGuard<()>;

/// Locks that keep the removal of messages from overlapping with other uses of old rows.
#[derive(Debug, Default)]
pub struct Upkeep {
    pins: Arc<RwLock<()>>,
    /// Held from reading old rows until they are written again.
    rewriting: Mutex<()>,
    installs: AtomicU64,
    /// Conversations that got copied rows since the last sweep.
    adopted: std::sync::Mutex<BTreeSet<ConversationId>>,
    /// Since when messages have been waiting for their removal, in milliseconds of UNIX time; 0 if
    /// none are.
    pub behind_since_ms: AtomicU64,
}

impl Upkeep {
    /// Stops removals, so that the history stays complete for a state that is read after this call.
    pub async fn pin(&self) -> HistoryPin {
        Arc::clone(&self.pins).read_owned().await
    }

    /// Locks old rows for a commit, if it has edits or deletions.
    pub async fn commit(&self, changes: &[deletions::Change]) -> Option<MutexGuard<'_, ()>> {
        if changes.is_empty() { None } else { Some(self.rewriting.lock().await) }
    }

    /// Locks old rows for a snapshot, which may bring back messages that were removed here.
    pub async fn install(&self) -> MutexGuard<'_, ()> {
        let guard = self.rewriting.lock().await;
        self.installs.fetch_add(1, Ordering::Relaxed);
        guard
    }

    /// The number of snapshots that were installed.
    pub(super) fn installs(&self) -> u64 {
        self.installs.load(Ordering::Relaxed)
    }

    pub(super) async fn rewrite(&self) -> MutexGuard<'_, ()> {
        self.rewriting.lock().await
    }

    /// Locks old rows for their removal. `None` if the history is pinned: waiting for a slow backup
    /// here would make snapshots wait for it, too.
    pub(super) async fn remove(&self) -> Option<(RwLockWriteGuard<'_, ()>, MutexGuard<'_, ()>)> {
        let unpinned = self.pins.try_write().ok()?;
        Some((unpinned, self.rewrite().await))
    }

    pub(super) fn adopted(&self) -> std::sync::MutexGuard<'_, BTreeSet<ConversationId>> {
        self.adopted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The seqs that a removal covers. In a database they may include incomplete rows.
#[derive(Debug)]
pub enum Extent {
    /// All up to this seq.
    Upto(ConversationId, u64),
    /// Those between each first and last seq, in the log entries up to `applied`.
    Spans { conversation: ConversationId, spans: Vec<(u64, u64)>, applied: u64 },
}

/// The messages of a conversation that [`Store::remove`] removes.
#[derive(Debug)]
pub struct Removal {
    pub extent: Extent,
    /// The keys of these rows, and of those that refer to them.
    pub(super) keys: Vec<(Table, Bytes)>,
    /// Rows that only lose content: exports, and a value that also has later messages.
    pub cleared: Vec<Cleared>,
}

#[derive(Clone, Copy, Debug)]
struct Cut {
    upto: u64,
    /// Exports to other clusters may have the messages, too.
    is_exported: bool,
}

/// The messages that a state has removed.
#[derive(Debug, Default)]
pub struct Removals {
    cuts: BTreeMap<ConversationId, Cut>,
    /// Version 0.2.0 hashes a conversation with a cut without the texts of its edits.
    hides_edits: bool,
}

impl Removals {
    pub fn of(state: &State) -> Self {
        let has_exports = state.links().any(|link| link.exported.position > 0);
        let cut = state.histories().filter(|(.., space)| space.removed_upto > 0);
        let cuts = cut.map(|(id, _, space)| {
            let members = state.conversation(id).map(|direct| &direct.row.members);
            let is_local = members.is_some_and(|all| all.iter().all(|one| state.is_local(*one)));
            (id, Cut { upto: space.removed_upto, is_exported: has_exports && !is_local })
        });
        Self { cuts: cuts.collect(), hides_edits: state.meta().format < SAFEGUARDS_FORMAT }
    }

    /// Strips a row of everything that depends on the progress of the removal. Once anything was
    /// removed, exports are left out: their hash chain is checked instead.
    ///
    /// # Errors
    /// `Corrupt` if the row cannot be read.
    pub fn comparable(&self, row: Row) -> Result<Option<Row>, StoreError> {
        if self.cuts.is_empty() || row.table != Table::History {
            return Ok(self.cuts.is_empty().then_some(row));
        }
        let (conversation, _) = stored::parse_history_key(&row.key).map_err(unreadable)?;
        let Some(cut) = self.cuts.get(&conversation) else { return Ok(Some(row)) };
        let (mut runs, index) = stored::decode_runs(row.value).map_err(unreadable)?;
        if runs.last().is_none_or(|run| run.last_seq() <= cut.upto) {
            return Ok(None);
        }
        clear_upto(&mut runs, cut.upto);
        if self.hides_edits {
            let bodies = runs.iter_mut().flat_map(|run| &mut run.bodies);
            bodies.filter(|body| body.kind == KIND_EDIT).for_each(|body| *body = body.deleted());
        }
        Ok(Some(Row { value: stored::encode_runs(&runs, index), ..row }))
    }
}

/// Removes the content of the messages up to a seq. Returns the seqs of those that had any.
fn clear_upto(runs: &mut [Run], upto: u64) -> BTreeSet<u64> {
    let mut seqs = BTreeSet::new();
    for run in runs {
        for (body, seq) in run.bodies.iter_mut().zip(run.first_seq..=upto) {
            if body.has_content() {
                *body = body.deleted();
                seqs.insert(seq);
            }
        }
    }
    seqs
}

/// Removes from a store what its state has cut off. It stores no progress: after a restart it finds
/// the first remaining row of each conversation.
#[derive(Debug, Default)]
pub struct Sweeper {
    /// The seq up to which each conversation is swept.
    swept: BTreeMap<ConversationId, u64>,
    installs: u64,
    /// The last log entry from which a message was removed. The caller resets it.
    pub last_entry: Option<u64>,
}

impl Sweeper {
    /// Whether a snapshot was installed or rows were copied since the last sweep.
    pub fn is_outdated(&self, store: &dyn Store) -> bool {
        self.installs != store.upkeep().installs() || !store.upkeep().adopted().is_empty()
    }

    /// Makes the next sweep look at every conversation again.
    pub fn restart(&mut self) {
        self.swept.clear();
    }

    /// Removes the messages in `removals`, which must come from a state that is committed to the
    /// store. Returns false if it stopped early because the history is pinned.
    ///
    /// # Errors
    /// The store failed.
    pub async fn sweep(
        &mut self,
        store: &dyn Store,
        removals: &Removals,
    ) -> Result<bool, StoreError> {
        let upkeep = store.upkeep();
        let installs = upkeep.installs();
        if std::mem::replace(&mut self.installs, installs) != installs {
            self.swept.clear();
        }
        let adopted = std::mem::take(&mut *upkeep.adopted());
        self.swept.retain(|id, _| !adopted.contains(id));
        // Without this, a crash could leave a state that still has these messages.
        store.persist().await?;
        for (id, cut) in &removals.cuts {
            while self.swept.get(id).is_none_or(|swept| *swept < cut.upto) {
                let Some(_removing) = upkeep.remove().await else { return Ok(false) };
                let swept = self.step(store, *id, *cut).await?;
                self.swept.insert(*id, swept);
            }
        }
        Ok(true)
    }

    /// Removes the next messages of a conversation. Returns the seq up to which it is swept.
    async fn step(
        &mut self,
        store: &dyn Store,
        id: ConversationId,
        cut: Cut,
    ) -> Result<u64, StoreError> {
        let count = if cut.is_exported { STEP_EXPORTED } else { STEP_MESSAGES };
        let (from, to, bytes) = match self.swept.get(&id) {
            Some(swept) => (swept + 1, cut.upto.min(swept + count), STEP_BYTES),
            None => (1, cut.upto, 1),
        };
        let mut swept = to;
        let mut whole = to;
        let mut keys = Vec::new();
        let mut cleared = Vec::new();
        let mut exported = Vec::new();
        for mut row in HistoryRow::decode_all(store.history(id, from, to, bytes).await?)? {
            let HistoryRow { index, first, last, .. } = row;
            swept = last.min(cut.upto);
            if cut.is_exported {
                exported.push((index, ids_upto(&row.runs, cut.upto)));
            }
            if last <= cut.upto {
                whole = last;
                keys.extend(row.keys());
            } else {
                whole = first.saturating_sub(1);
                let places = clear_upto(&mut row.runs, cut.upto);
                if places.is_empty() {
                    continue;
                }
                let key = stored::history_key(id, first);
                let value = stored::encode_runs(&row.runs, index);
                cleared.push(Cleared { row: Row { table: Table::History, key, value }, places });
            }
            self.last_entry = self.last_entry.max(Some(index));
        }
        cleared.extend(deletions::cleared_exports(store, &exported).await?);
        store.remove(Removal { extent: Extent::Upto(id, whole), keys, cleared }).await?;
        Ok(swept)
    }
}

fn ids_upto(runs: &[Run], upto: u64) -> Vec<MessageId> {
    let ids = runs.iter().flat_map(|run| {
        (run.first_seq..=run.last_seq().min(upto)).map(|seq| run.id(seq - run.first_seq))
    });
    ids.collect()
}
