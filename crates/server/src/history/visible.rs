//! Reads the history as one reader may see it: looks up the subjects of edits and reactions, which
//! [`Visibility::redact`] needs.

use super::locator::Locator;
use super::values::Values;
use super::{History, HistoryError, PARALLEL_READS, seq_in};
use crate::recent_sends::RecentSends;
use futures::{StreamExt, stream};
use rustchat_chat::ids::{ConversationId, MessageId, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::{LONGEST_CHAIN, Subject, Subjects, Visibility};
use rustchat_chat::messages::{Body, Run};
use rustchat_store::Store;
use rustchat_wire::{history_filter, stored};
use std::collections::BTreeSet;

/// Apply waits while the subjects of a push are looked up. With more of them, the sessions read the
/// messages from the store instead.
const PUSH_SUBJECTS: usize = 8;

impl History {
    /// Like [`History::page`], with tombstones in place of what the reader may not see.
    pub(crate) async fn visible_page(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> Result<Values, HistoryError> {
        let values = self.page(conversation, seqs, limits::PAGE_BYTES).await?;
        let is_plain = values.iter().all(|(first_seq, value)| {
            visibility.reaches(Subject::At(*first_seq)) && !history_filter::may_have_subjects(value)
        });
        if is_plain {
            return Ok(values);
        }
        // Boxed, because it would enlarge every query of every session.
        Box::pin(self.redact_values(visibility, conversation, values)).await
    }

    async fn redact_values(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        mut values: Values,
    ) -> Result<Values, HistoryError> {
        let rows = values.iter().map(|(_, value)| stored::decode_runs(value.clone()));
        let rows = rows.collect::<Result<Vec<_>, _>>()?;
        let all: Vec<Run> = rows.iter().flat_map(|(runs, _)| runs).cloned().collect();
        let subjects = self.subjects(visibility, conversation, all).await?;
        for ((_, value), (mut runs, index)) in values.iter_mut().zip(rows) {
            if visibility.redact(&mut runs, &subjects) {
                *value = stored::encode_runs(&runs, index);
            }
        }
        Ok(values)
    }

    /// The subjects of the changes in stored runs. Other servers are asked only if the reader's
    /// visibility depends on it.
    pub async fn subjects(
        &self,
        visibility: Visibility,
        conversation: ConversationId,
        runs: Vec<Run>,
    ) -> Result<Subjects, HistoryError> {
        let ids = subject_ids(&runs);
        let mut locator = Locator::default();
        locator.add(runs);
        let mut subjects =
            stored_subjects(&*self.store, Some(self), locator, conversation, ids).await?;
        if self.is_sharded() && !visibility.reaches(Subject::Unknown) {
            let find = |id| async move {
                (id, self.seq_of(conversation, visibility.first_seq(), id).await)
            };
            let mut found = stream::iter(unknown(&subjects)).map(find).buffered(PARALLEL_READS);
            while let Some((id, seq)) = found.next().await {
                subjects.extend(seq?.map(|seq| (id, Subject::At(seq))));
            }
        }
        // Only some servers still know of a message that retention has removed.
        let removed = self.state.read(|r| r.state.removed_upto(conversation));
        for subject in subjects.values_mut() {
            if matches!(*subject, Subject::At(seq) if seq <= removed) {
                *subject = Subject::Unknown;
            }
        }
        Ok(subjects)
    }
}

/// The subjects of the changes in runs that were just committed, as far as this server knows them.
/// `None` if there are too many, or the store cannot be read.
pub(crate) async fn push_subjects(
    store: &dyn Store,
    recent: &RecentSends,
    conversation: ConversationId,
    runs: &[Run],
) -> Option<Subjects> {
    let ids = Some(subject_ids(runs)).filter(|ids| ids.len() <= PUSH_SUBJECTS)?;
    // Unlike these runs, the store has carried out the deletions of the same entry.
    let mut subjects =
        stored_subjects(store, None, Locator::default(), conversation, ids).await.ok()?;
    for id in unknown(&subjects) {
        let sent = recent.find(id.device, id.group, id.number);
        let sent = sent.filter(|sent| sent.conversation == conversation);
        subjects.extend(sent.map(|sent| (id, Subject::At(seq_in(sent, id)))));
    }
    Some(subjects)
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
