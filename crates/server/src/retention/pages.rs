//! Reads the cluster's messages for cuts and counts.

use crate::history::{History, HistoryError};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_os::background;
use rustchat_store::StoreError;
use rustchat_wire::{client, stored};

#[async_trait]
pub(crate) trait Pages: Sync {
    /// See [`History::page`].
    async fn values(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, HistoryError>;
}

#[async_trait]
impl Pages for History {
    async fn values(
        &self,
        id: ConversationId,
        SeqRange { from, to }: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, HistoryError> {
        self.page(id, from, to, max_bytes).await
    }
}

/// The first messages of `from..=to`, about `max_bytes` of them.
pub(super) async fn read(
    history: &dyn Pages,
    id: ConversationId,
    SeqRange { from, to }: SeqRange,
    max_bytes: usize,
) -> Result<Vec<Run>, HistoryError> {
    let mut all = Vec::new();
    let values = history.values(id, SeqRange::new(from, to), max_bytes);
    for (_, value) in background::step(values).await? {
        let unreadable = |error| StoreError::Corrupt(format!("a value of history is {error}"));
        let (runs, _) = stored::decode_runs(value).map_err(unreadable)?;
        all.extend(runs.into_iter().filter_map(|run| client::cut(run, from, to)));
    }
    Ok(all)
}

/// Visits every message of `from..=to`, or fails.
pub(super) async fn visit(
    history: &dyn Pages,
    id: ConversationId,
    SeqRange { mut from, to }: SeqRange,
    mut on_run: impl FnMut(&Run) + Send,
) -> Result<(), HistoryError> {
    while from <= to {
        let runs = read(history, id, SeqRange::new(from, to), limits::PAGE_BYTES).await?;
        from = runs.last().ok_or(HistoryError::NoHolder)?.last() + 1;
        runs.iter().for_each(&mut on_run);
    }
    Ok(())
}
