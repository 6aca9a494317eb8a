//! Reads the cluster's messages for cuts and counts.

use crate::history::{History, HistoryError};
use async_trait::async_trait;
use rustchat_chat::ids::{ConversationId, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_os::background;

#[async_trait]
pub(super) trait Pages: Sync {
    /// [`History::runs`], as a step of background work.
    async fn read(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError>;
}

#[async_trait]
impl Pages for History {
    async fn read(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        background::step(self.runs(id, seqs, max_bytes)).await
    }
}

/// Visits every message of `from..=to`, or fails.
pub(super) async fn visit(
    history: &dyn Pages,
    id: ConversationId,
    SeqRange { mut from, to }: SeqRange,
    mut on_run: impl FnMut(&Run) + Send,
) -> Result<(), HistoryError> {
    while from <= to {
        let runs = history.read(id, SeqRange::new(from, to), limits::PAGE_BYTES).await?;
        from = runs.last().ok_or(HistoryError::NoHolder)?.last_seq() + 1;
        runs.iter().for_each(&mut on_run);
    }
    Ok(())
}
