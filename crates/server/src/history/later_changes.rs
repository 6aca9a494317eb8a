//! Finds the edits and reactions that follow a page, so that a client can show its messages as they
//! are now. Deletions need no such search: the page has their tombstones.

use super::{History, HistoryError};
use futures::StreamExt;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::messages::visibility::{Subject, Subjects, Visibility};
use rustchat_chat::shards::{Slots, ranges, slot_of};
use rustchat_store::damage::unless_damaged;
use rustchat_store::{is_edit_of, last_edit, reactions};
use rustchat_wire::client::cut;
use rustchat_wire::peer::history::{Read, Span};
use std::collections::BTreeMap;

impl History {
    /// Appends to the runs of a visible page the last edit and the reactions of each message, if
    /// they follow the page and have a seq up to `last`. So that long edits fit, the page may
    /// end earlier. Returns the seq at which it ends now; `None` if it is empty.
    pub(crate) async fn add_later_changes(
        &self,
        visibility: Visibility,
        page: &mut Vec<Run>,
        last: Seq,
    ) -> Result<Option<Seq>, HistoryError> {
        let each = page.iter().flat_map(|run| (0..run.bodies.len()).map(|at| run.part(at, 1)));
        let mut messages: Vec<Run> = each.take(limits::FETCH_MESSAGES as usize).collect();
        let changes = self.changes_after(<[Run]>::last, visibility, &mut messages, last).await?;
        let Some(to) = messages.last().map(Run::last_seq) else { return Ok(None) };
        *page = page.drain(..).filter_map(|run| cut(run, Seq::ZERO, to)).chain(changes).collect();
        Ok(Some(to))
    }

    /// The last edit and the reactions of each of these messages, which are runs of one message in
    /// order. Drops the messages that then do not fit into a page.
    pub(crate) async fn changes_of(
        &self,
        visibility: Visibility,
        messages: &mut Vec<Run>,
        last: Seq,
    ) -> Result<Vec<Run>, HistoryError> {
        self.changes_after(<[Run]>::first, visibility, messages, last).await
    }

    /// The same, but only the changes that follow the message which `start` selects.
    async fn changes_after(
        &self,
        start: fn(&[Run]) -> Option<&Run>,
        visibility: Visibility,
        messages: &mut Vec<Run>,
        last: Seq,
    ) -> Result<Vec<Run>, HistoryError> {
        let Some(conversation) = messages.first().map(|run| run.conversation) else {
            return Ok(Vec::new());
        };
        let mut changes = self.last_edits(conversation, messages, last).await?;
        let to = start(messages).map_or(Seq::ZERO, Run::last_seq);
        changes.retain(|edit| edit.first_seq > to);

        let changeable = messages.iter().filter(|message| is_changeable(message));
        let subjects: Subjects =
            changeable.map(|message| (message.id(0), Subject::At(message.first_seq))).collect();
        if to < last && !subjects.is_empty() {
            let span = Span { conversation, from: to + 1, to: last, max_bytes: 0 };
            changes.extend(self.reactions(span, subjects.keys().copied().collect()).await?);
        }
        visibility.redact(&mut changes, &subjects);
        changes.sort_by_key(|run| run.first_seq);
        Ok(changes)
    }

    /// A message that was read earlier, with the text of its last edit; `None` if it has been
    /// deleted. It needs no holder.
    pub(crate) async fn as_it_is_now(&self, mut message: Run) -> Result<Option<Run>, HistoryError> {
        let id = message.conversation;
        let edits = self.last_edits(id, &mut vec![message.clone()], Seq::MAX).await?;
        for (body, edit) in message.bodies.iter_mut().zip(edits.iter().flat_map(|it| &it.bodies)) {
            body.apply_edit(edit);
        }
        let deletions = self.store.deletions(&[message.id(0)]).await?;
        Ok(deletions.iter().all(|deletion| deletion.conversation != id).then_some(message))
    }

    /// The last edit of each message. Drops the messages that then do not fit into a page. Every
    /// server stores all edits.
    async fn last_edits(
        &self,
        conversation: ConversationId,
        messages: &mut Vec<Run>,
        last: Seq,
    ) -> Result<Vec<Run>, HistoryError> {
        let changeable = messages.iter().filter(|message| is_changeable(message));
        let mut ids: Vec<MessageId> = changeable.map(|message| message.id(0)).collect();
        // The stores look consecutive IDs up together.
        ids.sort_unstable();
        let mut seqs: BTreeMap<MessageId, Vec<Seq>> = BTreeMap::new();
        for position in self.store.edits(&ids).await? {
            if position.conversation == conversation && position.seq <= last {
                seqs.entry(position.message).or_default().push(position.seq);
            }
        }
        let mut edits = Vec::new();
        let mut bytes = 0;
        let mut count = 0;
        for message in messages.iter() {
            if bytes >= limits::PAGE_BYTES {
                break;
            }
            let seqs = seqs.remove(&message.id(0)).unwrap_or_default();
            let edit = self.last_edit(message, seqs).await?;
            let bodies = edit.iter().chain([message]).flat_map(|run| &run.bodies);
            bytes += bodies.map(|body| body.size()).sum::<usize>();
            count += 1;
            edits.extend(edit);
        }
        messages.truncate(count);
        Ok(edits)
    }

    async fn last_edit(
        &self,
        message: &Run,
        mut seqs: Vec<Seq>,
    ) -> Result<Option<Run>, HistoryError> {
        if let Some(own) = unless_damaged(last_edit(&*self.store, message, seqs.clone()).await)? {
            return Ok(own);
        }
        seqs.sort_unstable();
        for seq in seqs.into_iter().rev() {
            let edit = Box::pin(self.message(message.conversation, seq)).await?;
            if edit.as_ref().is_some_and(|edit| is_edit_of(edit, message)) {
                return Ok(edit);
            }
        }
        Ok(None)
    }

    /// The reactions to these messages within a span. Only the holders of their slots store them.
    /// Those of holders that do not answer are left out, so that the page can still be read.
    async fn reactions(&self, span: Span, ids: Vec<MessageId>) -> Result<Vec<Run>, HistoryError> {
        let Span { conversation, from, to, .. } = span;
        let slots: Slots =
            ranges(SeqRange::new(from, to)).map(|seqs| slot_of(conversation, seqs.from)).collect();
        let held = self.holding().held;
        let own = reactions(&*self.store, conversation, SeqRange::new(from, to), &ids).await;
        let own = unless_damaged(own)?;
        let mut missing = if own.is_some() { slots - held } else { slots };
        let mut found = own.unwrap_or_default();
        // Older servers would not answer.
        if missing.is_empty() || !self.state.supports(Feature::StrictChanges) {
            return Ok(found);
        }
        let request = self.request(Read::Reactions(span, ids));
        let mut answers = self.holders()?.ask_all(&request);
        while !missing.is_empty()
            && let Some(answer) = answers.next().await
        {
            if let Some(answer) = answer {
                missing = missing - answer.held_slots;
                found.extend(answer.matches);
            }
        }
        found.sort_by_key(|reaction| reaction.first_seq);
        found.dedup_by_key(|reaction| reaction.first_seq);
        Ok(found.split_off(found.len().saturating_sub(limits::PAGE_REACTIONS)))
    }
}

/// Whether edits and reactions are shown with this message, which is a run of its own.
fn is_changeable(message: &Run) -> bool {
    message.bodies.iter().all(|body| body.has_content() && !body.is_change())
}
