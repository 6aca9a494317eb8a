//! Reads the history as runs of messages.

use super::values::{first_run, runs_in};
use super::{History, HistoryError};
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::messages::visibility::Visibility;

impl History {
    /// The first messages of these seqs, about `max_bytes` of them: continue after the last.
    /// Nothing is hidden, so they are not for readers.
    pub async fn runs(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        if seqs.is_empty() {
            return Ok(Vec::new());
        }
        Ok(runs_in(self.page(id, seqs, max_bytes).await?, seqs)?)
    }

    /// The first page of these seqs, with tombstones in place of what the reader may not see.
    pub(crate) async fn visible_runs(
        &self,
        visibility: Visibility,
        id: ConversationId,
        seqs: SeqRange,
    ) -> Result<Vec<Run>, HistoryError> {
        Ok(runs_in(self.visible_page(visibility, id, seqs).await?.values, seqs)?)
    }

    /// The message at a seq, as a run of its own.
    pub(crate) async fn message(
        &self,
        id: ConversationId,
        seq: Seq,
    ) -> Result<Option<Run>, HistoryError> {
        Ok(self.message_with_index(id, seq).await?.map(|(run, _)| run))
    }

    /// The same, with the index of its log entry.
    pub(crate) async fn message_with_index(
        &self,
        id: ConversationId,
        seq: Seq,
    ) -> Result<Option<(Run, LogIndex)>, HistoryError> {
        let seqs = SeqRange::new(seq, seq);
        Ok(first_run(&self.page(id, seqs, 1).await?, seqs)?)
    }
}
