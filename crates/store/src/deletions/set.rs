//! A set of deletions, and the rule by which they remove content from a row.

use crate::changes::{Change, ChangeKind, changes, of_kind};
use crate::history_row::HistoryRow;
use crate::{ChangePosition, Cleared, HistoryPosition, HistoryStore, Lookup, StoreError};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::{Body, BodyKind};
use std::collections::{BTreeMap, BTreeSet};

/// Messages whose rows are in memory at a time.
pub(super) const PORTION: usize = 256;

/// The message that a body is an edit of.
pub(super) fn edited(body: &Body) -> Option<MessageId> {
    if body.kind == BodyKind::Edit { body.refers_to } else { None }
}

/// The positions of these changes, ascending.
pub(super) fn positions(found: Vec<ChangePosition>) -> Vec<HistoryPosition> {
    let all = found.iter().map(ChangePosition::position);
    all.collect::<BTreeSet<_>>().into_iter().collect()
}

/// By message, the last deletion by each sender in each conversation.
#[derive(Default)]
pub(super) struct DeletionSet(BTreeMap<MessageId, Vec<Change>>);

impl DeletionSet {
    /// For each change of a new entry, the last stored deletion that applies to it.
    pub(super) async fn before(
        store: &dyn HistoryStore,
        new: &[Change],
    ) -> Result<Self, StoreError> {
        let mut first_seqs = BTreeMap::new();
        let mut search_below = BTreeMap::new();
        for change in new.iter().filter(|change| change.kind != ChangeKind::Deleted) {
            let first_seq = *first_seqs.entry(change.conversation).or_insert(change.seq);
            search_below.insert((change.message, change.conversation), first_seq);
        }
        let mut deletions = Self::default();
        while !search_below.is_empty() {
            let mut found =
                store.look_up(Lookup::DeletionBefore(change_positions(&search_below))).await?;
            found.retain(|one| Some(&one.seq) < search_below.get(&(one.message, one.conversation)));
            found.sort_unstable_by_key(|one| one.seq);
            let last = found.iter().map(|one| ((one.message, one.conversation), one.seq));
            let last: BTreeMap<_, _> = last.collect();
            deletions.read(store, change_positions(&last)).await?;
            // Version 0.1.0 accepted deletions from anybody, so one may hide an earlier valid one.
            search_below.clear();
            for change in new {
                let key = (change.message, change.conversation);
                if deletions.last(change.message, change.conversation, change.sender) == Seq::ZERO {
                    search_below.extend(last.get(&key).map(|seq| (key, *seq)));
                }
            }
        }
        Ok(deletions)
    }

    /// Adds the stored deletions at these positions. Those of a snapshot count once it is
    /// installed.
    pub(super) async fn read(
        &mut self,
        store: &dyn HistoryStore,
        deletions: Vec<ChangePosition>,
    ) -> Result<(), StoreError> {
        for portion in positions(deletions).chunks(PORTION) {
            let values = store.outlines(portion).await?;
            let applied = store.checkpoint_index();
            for value in values {
                let row = HistoryRow::decode(value)?;
                if row.index <= applied {
                    let mut found = changes(&row.runs);
                    found.retain(|&Change { conversation, seq, .. }| {
                        portion.binary_search(&HistoryPosition { conversation, seq }).is_ok()
                    });
                    self.add(&found);
                }
            }
        }
        Ok(())
    }

    pub(super) fn add(&mut self, changes: &[Change]) {
        for new in of_kind(changes, ChangeKind::Deletion) {
            let deletions = self.0.entry(new.message).or_default();
            let mut all = deletions.iter_mut();
            match all.find(|one| one.conversation == new.conversation && one.sender == new.sender) {
                Some(one) if one.seq < new.seq => *one = *new,
                Some(_) => {}
                None => deletions.push(*new),
            }
        }
    }

    /// The seq of the last deletion of a message that applies to what `author` wrote in this
    /// conversation; 0 if there is none.
    pub(super) fn last(
        &self,
        message: MessageId,
        conversation: ConversationId,
        author: UserId,
    ) -> Seq {
        let all = self.0.get(&message).into_iter().flatten();
        all.filter(|one| one.may_delete(conversation, author))
            .map(|one| one.seq)
            .max()
            .unwrap_or_default()
    }

    /// Removes the content of a row's deleted messages, and returns the row if it changes. `note`
    /// gets each of them, with content or not, and whether it is in a room.
    ///
    /// A deletion applies to its own entry and to earlier ones. It also applies to later edits,
    /// unless retention has cut it off, at `removed_upto`: only some servers still have it then.
    /// The commit of an edit decides that once, so `Seq::MAX` is right for rows that a store has
    /// written.
    pub(super) fn clear(
        &self,
        row: &mut HistoryRow,
        removed_upto: Seq,
        mut note: impl FnMut(MessageId, bool),
    ) -> Option<Cleared> {
        let mut positions = BTreeSet::new();
        for run in &mut row.runs {
            let first = run.id(0);
            let author = run.sender;
            let in_room = run.is_in_room();
            let last_deletion = |message| self.last(message, row.conversation, author);
            for (body, offset) in run.bodies.iter_mut().zip(0..) {
                let id = MessageId { number: first.number + offset, ..first };
                let deletion_of_edited = edited(body).map_or(Seq::ZERO, last_deletion);
                let is_deleted_later = last_deletion(id).max(deletion_of_edited) >= row.first;
                let edits_deleted_message = deletion_of_edited > removed_upto;
                if !is_deleted_later && !edits_deleted_message {
                    continue;
                }
                note(id, in_room);
                if body.clear() {
                    positions.insert(run.first_seq.0 + offset);
                }
            }
        }
        (!positions.is_empty()).then(|| Cleared { row: row.to_row(), positions })
    }
}

pub(super) fn change_positions(
    seqs: &BTreeMap<(MessageId, ConversationId), Seq>,
) -> Vec<ChangePosition> {
    let all = seqs.iter();
    all.map(|(&(message, conversation), &seq)| ChangePosition { message, conversation, seq })
        .collect()
}
