//! Removes the messages that retention has cut off. Each server does this in the background, so a
//! store may still have some of them. Only the state says which messages exist.

use super::damage::unless_damaged;
use super::history_row::HistoryRow;
use super::pages::readable_page;
use super::record::{Row, Table};
use super::{
    Cleared, Extent, Remains, Removal, StoreError, UpkeepStore, deletions, shards, unreadable,
};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};

/// Messages and bytes that are removed at a time: edits and deletions wait meanwhile.
const STEP_MESSAGES: u64 = 1024;
const STEP_BYTES: usize = 512 << 10;
/// Messages per step if they may be exported: fewer, because each entry's exports are looked up.
const STEP_EXPORTED: u64 = 128;

#[derive(Clone, Copy, Debug)]
struct Cut {
    upto: Seq,
    /// The conversation has no later message.
    is_total: bool,
    /// Exports to other clusters may have the messages, too.
    is_exported: bool,
}

/// The messages and the chunks of files that a state has removed.
#[derive(Debug, Default)]
pub struct Removals {
    cuts: BTreeMap<ConversationId, Cut>,
    /// Not all cuts are of shelves.
    has_messages: bool,
    /// Version 0.2.0 hashes a conversation with a cut without the texts of its edits.
    hides_edits: bool,
}

impl Removals {
    pub fn of(state: &State) -> Self {
        let has_exports = state.links().any(|link| link.exported.position > 0);
        let cut = state.histories().filter(|(.., space)| space.removed_upto > Seq::ZERO);
        let cuts = cut.map(|(id, last, space)| {
            let members = || state.conversation(id).map(|direct| &direct.row.members);
            let is_local = id.is_shelf()
                || members().is_some_and(|all| all.iter().all(|one| state.is_local(*one)));
            let upto = space.removed_upto;
            (id, Cut { upto, is_total: upto == last, is_exported: has_exports && !is_local })
        });
        let cuts: BTreeMap<_, _> = cuts.collect();
        Self {
            has_messages: cuts.keys().any(|id| !id.is_shelf()),
            cuts,
            hides_edits: !state.supports(Feature::StrictChanges),
        }
    }

    /// Adds the removed files of the shelves among these rows. Returns whether any is new.
    ///
    /// # Errors
    /// `Corrupt` if a row cannot be read.
    pub fn add_shelves(&mut self, rows: &[Row]) -> Result<bool, StoreError> {
        let mut state = State::default();
        for row in rows.iter().filter(|row| row.table == Table::Shelves) {
            state.load(stored::write_of(row).map_err(unreadable)?);
        }
        let mut is_new = false;
        for (id, cut) in Self::of(&state).cuts {
            is_new |= self.cuts.insert(id, cut).is_none_or(|earlier| earlier.upto < cut.upto);
        }
        Ok(is_new)
    }

    /// A page of [`crate::SnapshotStore::export`] as it is after a sweep, except for its exports.
    ///
    /// # Errors
    /// `Corrupt` if a row cannot be read.
    pub fn swept(&self, mut rows: Vec<Row>) -> Result<Vec<Row>, StoreError> {
        let mut dropped = Vec::new();
        for row in rows.iter_mut().filter(|row| row.table == Table::History) {
            let Some(cut) = self.cut_of(row) else { continue };
            let mut history = HistoryRow::decode(row.value.clone())?;
            if history.last <= cut.upto {
                dropped.push(history);
            } else if !clear_upto(&mut history.runs, cut.upto).is_empty() {
                row.value = stored::encode_runs(&history.runs, history.index);
            }
        }
        Ok(shards::without(&dropped, rows))
    }

    fn cut_of(&self, row: &Row) -> Option<&Cut> {
        self.cuts.get(&shards::conversation_of(row)?)
    }

    /// Strips a row of everything that depends on the progress of the removal. Once a message was
    /// removed, indexes and exports are left out: the hash chain of exports is checked instead.
    ///
    /// # Errors
    /// `Corrupt` if the row cannot be read.
    pub fn comparable(&self, row: Row) -> Result<Option<Row>, StoreError> {
        if row.table != Table::History {
            return Ok((!self.has_messages && self.cut_of(&row).is_none()).then_some(row));
        }
        let Some(cut) = self.cut_of(&row) else { return Ok(Some(row)) };
        let (mut runs, index) = stored::decode_runs(row.value).map_err(unreadable)?;
        if runs.last().is_none_or(|run| run.last_seq() <= cut.upto) {
            return Ok(None);
        }
        clear_upto(&mut runs, cut.upto);
        if self.hides_edits {
            let bodies = runs.iter_mut().flat_map(|run| &mut run.bodies);
            for edit in bodies.filter(|body| body.kind == BodyKind::Edit) {
                *edit = edit.deleted();
            }
        }
        Ok(Some(Row { value: stored::encode_runs(&runs, index), ..row }))
    }
}

/// Removes the content of the messages up to a seq. Returns the seqs of those that had any.
fn clear_upto(runs: &mut [Run], upto: Seq) -> BTreeSet<u64> {
    let mut seqs = BTreeSet::new();
    for run in runs {
        let removed = run.first_seq.through(upto);
        for (body, seq) in run.bodies.iter_mut().zip(removed) {
            if body.has_content() {
                *body = body.deleted();
                seqs.insert(seq.0);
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
    swept: BTreeMap<ConversationId, Seq>,
    installs: u64,
    /// The last log entry from which a message was removed. The caller resets it.
    pub last_entry: Option<LogIndex>,
}

impl Sweeper {
    /// Whether a snapshot was installed or rows were copied since the last sweep.
    pub fn is_outdated(&self, store: &dyn UpkeepStore) -> bool {
        self.installs != store.upkeep().installs() || !store.upkeep().adopted().is_empty()
    }

    /// Makes the next sweep look at every conversation again.
    pub fn restart(&mut self) {
        self.swept.clear();
    }

    /// Removes the messages in `removals`, which must come from a state that is committed to the
    /// store; only files may go earlier. Returns false if some are left, because the history is
    /// pinned or damaged.
    ///
    /// # Errors
    /// The store failed.
    pub async fn sweep(
        &mut self,
        store: &dyn UpkeepStore,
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
        let mut is_complete = true;
        for (id, cut) in &removals.cuts {
            while self.swept.get(id).is_none_or(|swept| *swept < cut.upto) {
                store.reclaim_if_due().await?;
                let step = async {
                    let _removing = upkeep.remove().await?;
                    Some(self.step(store, *id, *cut).await)
                };
                let Some(swept) = background::step(step).await else { return Ok(false) };
                let Some(swept) = unless_damaged(swept)? else {
                    is_complete = false;
                    break;
                };
                self.swept.insert(*id, swept);
            }
        }
        Ok(is_complete)
    }

    /// Removes the next messages of a conversation. Returns the seq up to which it is swept.
    async fn step(
        &mut self,
        store: &dyn UpkeepStore,
        id: ConversationId,
        cut: Cut,
    ) -> Result<Seq, StoreError> {
        let count = if cut.is_exported { STEP_EXPORTED } else { STEP_MESSAGES };
        let (seqs, bytes) = match self.swept.get(&id) {
            Some(&swept) => (SeqRange::new(swept + 1, cut.upto.min(swept + count)), STEP_BYTES),
            None => (SeqRange::new(Seq::FIRST, cut.upto), 1),
        };
        let mut swept = seqs.to;
        let mut dropped_upto = seqs.to;
        let mut keys = Vec::new();
        let mut cleared = Vec::new();
        let mut exported = Vec::new();
        let mut page = readable_page(store, id, seqs, bytes).await;
        if matches!(page, Err(StoreError::Damaged(_))) {
            self.remove_unreadable(store, id, cut).await?;
            page = readable_page(store, id, seqs, bytes).await;
        }
        for mut row in HistoryRow::decode_all(page?)? {
            let HistoryRow { index, first, last, .. } = row;
            swept = last.min(cut.upto);
            if cut.is_exported {
                exported.push((index, ids_upto(&row.runs, cut.upto)));
            }
            if last <= cut.upto {
                dropped_upto = last;
                keys.extend(row.keys());
            } else {
                // The row also has later messages, so it stays and only loses content.
                dropped_upto = first.previous();
                let positions = clear_upto(&mut row.runs, cut.upto);
                if positions.is_empty() {
                    continue;
                }
                cleared.push(Cleared { row: row.to_row(), positions });
            }
            self.last_entry = self.last_entry.max(Some(index));
        }
        cleared.extend(deletions::cleared_exports(store, &exported).await?);
        store.remove(Removal { extent: Extent::Upto(id, dropped_upto), keys, cleared }).await?;
        Ok(swept)
    }

    /// No repair can replace rows that are cut off, since the other servers remove theirs.
    async fn remove_unreadable(
        &mut self,
        store: &dyn UpkeepStore,
        id: ConversationId,
        cut: Cut,
    ) -> Result<(), StoreError> {
        let next = cut.upto.next();
        let mut dropped_upto = cut.upto;
        if !cut.is_total
            && let Some((first, _)) = store.history(id, SeqRange::new(next, next), 1).await?.pop()
        {
            dropped_upto = first.previous();
        }
        let Remains { keys, mut messages } = store.remains(id, dropped_upto).await?;
        self.last_entry = self.last_entry.max(messages.iter().map(|(index, _)| *index).max());
        if !cut.is_exported {
            messages.clear();
        }
        let cleared = deletions::cleared_exports(store, &messages).await?;
        store.remove(Removal { extent: Extent::Upto(id, dropped_upto), keys, cleared }).await
    }
}

fn ids_upto(runs: &[Run], upto: Seq) -> Vec<MessageId> {
    let ids = runs.iter().flat_map(|run| {
        run.first_seq.through(run.last_seq().min(upto)).map(|seq| run.id(seq.since(run.first_seq)))
    });
    ids.collect()
}
