//! Reads the history for a search.

use crate::history::{History, HistoryError, PARALLEL_READS};
use futures::{StreamExt, stream};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_os::background;
use rustchat_store::{Matches, StoreError, with_last_texts};
use rustchat_wire::history_filter::HistoryFilter;
use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) struct Reader {
    history: History,
    has_skipped: AtomicBool,
}

impl Reader {
    pub(crate) const fn new(history: History) -> Self {
        Self { history, has_skipped: AtomicBool::new(false) }
    }

    /// Whether messages were left out, because their holders did not answer.
    pub(super) fn has_skipped(&self) -> bool {
        self.has_skipped.load(Ordering::Relaxed)
    }

    /// See [`History::is_far`].
    pub(super) fn is_far(&self, conversation: ConversationId, seq: Seq) -> bool {
        self.history.is_far(conversation, seq)
    }

    /// See [`History::rules_out`].
    pub(super) fn rules_out(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
    ) -> bool {
        self.history.rules_out(conversation, seqs, filter)
    }

    fn unless_skipped<T>(&self, read: Result<T, HistoryError>) -> Result<Option<T>, StoreError> {
        match read {
            Ok(read) => Ok(Some(read)),
            Err(HistoryError::Store(error)) => Err(error),
            Err(HistoryError::NoHolder) => {
                self.has_skipped.store(true, Ordering::Relaxed);
                Ok(None)
            }
        }
    }

    /// Searches the messages with seqs of `from..=to`, or only a newer part of them. Edited
    /// messages are found by their last text, and may have an earlier seq.
    pub(super) async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
    ) -> Result<Matches, StoreError> {
        let seqs = self.history.searchable(conversation, seqs);
        // The holder charges the work to its own budget, and the way there is no work.
        let find = self.history.find(conversation, seqs, filter, limits::SEARCH_STEP_BYTES);
        let is_far = self.is_far(conversation, seqs.to);
        let found = if is_far { find.await } else { background::step(find).await };
        let Some(found) = self.unless_skipped(found)? else {
            return Ok(Matches { runs: Vec::new(), from: seqs.from, at_ms: u64::MAX });
        };
        // An edit's message is a result, although it is no edit itself.
        let filter = filter.clone().for_edits(false);
        let runs = self.with_last_texts(found.runs, &filter).await.map_err(HistoryError::from);
        let runs = self.unless_skipped(runs)?.unwrap_or_default();
        Ok(Matches { runs, ..found })
    }

    /// The local store has all edits, but the messages that they change may be elsewhere.
    async fn with_last_texts(
        &self,
        found: Vec<Run>,
        filter: &HistoryFilter,
    ) -> Result<Vec<Run>, StoreError> {
        let store = self.history.own_store();
        if !self.history.is_sharded() {
            return with_last_texts(store, found, filter).await;
        }
        let mut messages = Vec::new();
        let mut space = String::new();
        let message_of = |run: Run| async move {
            let edit = run.bodies.first().filter(|body| body.kind == BodyKind::Edit);
            match edit.and_then(|edit| edit.refers_to) {
                Some(id) => self.text(run.conversation, id).await,
                None => Ok(Some(run)),
            }
        };
        let mut reads = stream::iter(found).map(message_of).buffered(PARALLEL_READS);
        while let Some(read) = reads.next().await {
            messages.extend(self.unless_skipped(read)?.flatten());
        }
        let messages = with_last_texts(store, messages, filter).await?.into_iter();
        Ok(messages.flat_map(|run| filter.matches(run, &mut space)).collect())
    }

    /// The message with this ID, if it is a text of the conversation.
    async fn text(
        &self,
        conversation: ConversationId,
        id: MessageId,
    ) -> Result<Option<Run>, HistoryError> {
        let Some(seq) = self.history.seq_of(conversation, Seq::FIRST, id).await? else {
            return Ok(None);
        };
        let is_text =
            |run: &Run| run.id(0) == id && run.bodies.iter().all(|b| b.kind == BodyKind::Text);
        Ok(self.history.message(conversation, seq).await?.filter(is_text))
    }

    /// The commit time of a message, in milliseconds of UNIX time; `None` if it is not stored.
    pub(super) async fn time_of(
        &self,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<Option<u64>, HistoryError> {
        let run = self.history.message(conversation, seq).await?;
        Ok(run.map(|run| run.at_ms))
    }
}
