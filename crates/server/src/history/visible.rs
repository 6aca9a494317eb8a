//! Reads the history as one reader may see it: looks up the subjects of edits and reactions, which
//! [`Visibility::redact`] needs.

use super::locator::Locator;
use super::values::Values;
use super::{History, HistoryError, PARALLEL_READS, seq_in};
use crate::state_reader::StateReader;
use futures::{StreamExt, stream};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::{LONGEST_CHAIN, Subject, Subjects, Visibility};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::state::State;
use rustchat_store::Store;
use rustchat_wire::{history_filter, stored};
use std::collections::BTreeSet;

/// Apply waits while the subjects of a push are looked up. With more of them, the sessions read the
/// messages from the store instead.
const PUSH_SUBJECTS: usize = 8;

/// A page with tombstones in place of what its reader may not see.
pub(crate) struct VisiblePage {
    pub values: Values,
    /// An edit is hidden whose message may be among the lost ones that the reader could see.
    pub hides_edit_of_lost: bool,
}

struct FoundSubjects {
    subjects: Subjects,
    /// Those that no server has, although the reader's visibility depends on them.
    missing: BTreeSet<MessageId>,
}

impl History {
    /// Like [`History::page`], with tombstones in place of what the reader may not see.
    pub(crate) async fn visible_page(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> Result<VisiblePage, HistoryError> {
        let values = self.page(conversation, seqs, limits::PAGE_BYTES).await?;
        let is_plain = values.iter().all(|(first_seq, value)| {
            visibility.reaches(Subject::At(*first_seq)) && !history_filter::may_have_subjects(value)
        });
        if is_plain {
            return Ok(VisiblePage { values, hides_edit_of_lost: false });
        }
        // Boxed, because it would enlarge every query of every session.
        Box::pin(self.redact_values(visibility, conversation, values)).await
    }

    async fn redact_values(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        mut values: Values,
    ) -> Result<VisiblePage, HistoryError> {
        let rows = values.iter().map(|(_, value)| stored::decode_runs(value.clone()));
        let rows = rows.collect::<Result<Vec<_>, _>>()?;
        let all: Vec<Run> = rows.iter().flat_map(|(runs, _)| runs).cloned().collect();
        let bodies = all.iter().flat_map(|run| &run.bodies);
        let edits = bodies.filter(|body| body.kind == BodyKind::Edit);
        let edited: BTreeSet<MessageId> = edits.filter_map(Body::subject).collect();
        let FoundSubjects { subjects, missing } =
            self.find_subjects(visibility, conversation, all).await?;
        for ((_, value), (mut runs, index)) in values.iter_mut().zip(rows) {
            if visibility.redact(&mut runs, &subjects) {
                *value = stored::encode_runs(&runs, index);
            }
        }
        let hides_edit_of_lost = !edited.is_disjoint(&missing)
            && self.state.read(|r| may_have_lost(&r.state, conversation, visibility));
        Ok(VisiblePage { values, hides_edit_of_lost })
    }

    /// The subjects of the changes in stored runs. Other servers are asked only if the reader's
    /// visibility depends on it. A subject that retention has removed counts as deleted.
    pub async fn subjects(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        runs: Vec<Run>,
    ) -> Result<Subjects, HistoryError> {
        Ok(self.find_subjects(visibility, conversation, runs).await?.subjects)
    }

    async fn find_subjects(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        runs: Vec<Run>,
    ) -> Result<FoundSubjects, HistoryError> {
        let mut subjects = self.subjects_here(conversation, runs).await?;
        let mut missing = BTreeSet::from_iter(unknown(&subjects));
        let has_losses = self.state.read(|r| {
            if visibility.reaches(Subject::Unknown) {
                missing.retain(|id| may_have_expired(&r.state, conversation, *id));
            }
            may_have_lost(&r.state, conversation, visibility)
        });
        if self.is_sharded() {
            // Only a search of the hidden part tells a hidden message from a lost one.
            let from = if has_losses { Seq::FIRST } else { visibility.first_seq() };
            let find = |id| async move { (id, self.seq_of(conversation, from, id).await) };
            let mut found = stream::iter(missing.clone()).map(find).buffered(PARALLEL_READS);
            while let Some((id, seq)) = found.next().await {
                if let Some(seq) = seq? {
                    subjects.insert(id, Subject::At(seq));
                    missing.remove(&id);
                }
            }
        }
        subjects.extend(missing.iter().map(|id| (*id, Subject::Deleted)));
        self.state.read(|r| mark_removed(&r.state, conversation, &mut subjects));
        Ok(FoundSubjects { subjects, missing })
    }

    /// Like [`History::subjects`], but those that only other servers store stay unknown.
    pub(super) async fn subjects_here(
        &self,
        conversation: ConversationId,
        runs: Vec<Run>,
    ) -> Result<Subjects, HistoryError> {
        let ids = subject_ids(&runs);
        let mut locator = Locator::default();
        locator.add(runs);
        let mut subjects =
            stored_subjects(&*self.store, Some(self), locator, conversation, ids).await?;
        self.state.read(|r| mark_removed(&r.state, conversation, &mut subjects));
        Ok(subjects)
    }
}

/// Marks the subjects as deleted that retention has removed, but that a store still has.
fn mark_removed(state: &State, conversation: ConversationId, subjects: &mut Subjects) {
    let removed = state.removed_upto(conversation);
    for subject in subjects.values_mut() {
        if matches!(*subject, Subject::At(seq) if seq <= removed) {
            *subject = Subject::Deleted;
        }
    }
}

/// Whether retention may have removed a message that this server does not store. Ruling that out
/// from the state saves each reader of a reaction a request to the other servers.
fn may_have_expired(state: &State, conversation: ConversationId, message: MessageId) -> bool {
    let removed = SeqRange::new(Seq::FIRST, state.removed_upto(conversation));
    let is_later_than_removed = message.is_from_device()
        && state
            .sent(message.device, message.group)
            .is_some_and(|sent| message.number > sent.space.last_removed.number);
    let shards = state.shards();
    // The device of a lost message is unknown, so its removal is not recorded. A merge records it
    // before it completes the slot.
    let is_kept = shards.is_sharded()
        && is_later_than_removed
        && !shards.incomplete.overlaps(conversation, removed);
    !removed.is_empty() && !is_kept
}

/// Whether the part of a conversation that a reader may see can have lost messages.
fn may_have_lost(state: &State, conversation: ConversationId, visibility: Visibility) -> bool {
    let first = visibility.first_seq().max(state.removed_upto(conversation).next());
    let seqs = SeqRange::new(first, state.last_seq(conversation).unwrap_or_default());
    let incomplete = state.shards().incomplete;
    !incomplete.is_empty() && incomplete.overlaps(conversation, seqs)
}

/// The subjects of the changes in runs that were just committed, as far as this server knows them.
/// `None` if there are too many, if one may have expired, or if the store cannot be read.
pub(crate) async fn push_subjects(
    store: &dyn Store,
    state: &StateReader,
    conversation: ConversationId,
    runs: &[Run],
) -> Option<Subjects> {
    let ids = Some(subject_ids(runs)).filter(|ids| ids.len() <= PUSH_SUBJECTS)?;
    // Unlike these runs, the store has carried out the deletions of the same entry.
    let mut subjects =
        stored_subjects(store, None, Locator::default(), conversation, ids).await.ok()?;
    for id in unknown(&subjects) {
        let sent = state.recent_sends.find(id.device, id.group, id.number);
        let sent = sent.filter(|sent| sent.conversation == conversation);
        subjects.extend(sent.map(|sent| (id, Subject::At(seq_in(sent, id)))));
    }
    let is_undecided = state.read(|r| {
        mark_removed(&r.state, conversation, &mut subjects);
        unknown(&subjects).into_iter().any(|id| may_have_expired(&r.state, conversation, id))
    });
    (!is_undecided).then_some(subjects)
}

fn subject_ids(runs: &[Run]) -> BTreeSet<MessageId> {
    runs.iter().flat_map(|run| &run.bodies).filter_map(Body::subject).collect()
}

fn unknown(subjects: &Subjects) -> Vec<MessageId> {
    let unknown = subjects.iter().filter(|(_, subject)| **subject == Subject::Unknown);
    unknown.map(|(id, _)| *id).collect()
}

/// Looks up these messages, and those that they change, in this server's store. It has all
/// edits and deletions, even of messages that only other servers hold. Damaged rows are read
/// through `history`.
async fn stored_subjects(
    store: &dyn Store,
    history: Option<&History>,
    mut locator: Locator,
    conversation: ConversationId,
    mut ids: BTreeSet<MessageId>,
) -> Result<Subjects, HistoryError> {
    let mut subjects = Subjects::new();
    for _ in 0..LONGEST_CHAIN {
        for id in std::mem::take(&mut ids) {
            let found = match (locator.find_here(store, id).await, history) {
                // Waiting would block the later messages for good.
                (Err(HistoryError::NoHolder), Some(history)) if history.is_alone() => None,
                (Err(HistoryError::NoHolder), Some(history)) => {
                    Box::pin(locator.find(history, id)).await?
                }
                (found, _) => found?,
            };
            let found = found.filter(|found| found.conversation == conversation);
            let subject = found.map_or(Subject::Unknown, |it| Subject::of(it.seq, &it.body));
            if let Subject::ChangeOf(next) = subject {
                ids.insert(next);
            }
            subjects.insert(id, subject);
        }
        ids.retain(|id| !subjects.contains_key(id));
    }
    let elsewhere = unknown(&subjects);
    if !elsewhere.is_empty() {
        let deletions = store.deletions(&elsewhere).await?.into_iter();
        let deletions = deletions.filter(|deletion| deletion.conversation == conversation);
        subjects.extend(deletions.map(|deletion| (deletion.message, Subject::Deleted)));
    }
    Ok(subjects)
}
