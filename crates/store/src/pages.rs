//! Reads pages of a history that may have [damage](crate::damage).

use crate::{HistoryStore, StoreError, clear_deleted};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::shards::Slots;

/// Like [`HistoryStore::history`], but damage behind the first row only shortens the page.
pub async fn readable_page(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    seqs: SeqRange,
    max_bytes: usize,
) -> Result<Vec<(Seq, Bytes)>, StoreError> {
    match store.history(conversation, seqs, max_bytes).await {
        Err(StoreError::Damaged(_)) => store.history(conversation, seqs, 1).await,
        page => page,
    }
}

/// Like [`readable_page`], without the content whose deletion is postponed.
pub async fn reliable_page(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    seqs: SeqRange,
    max_bytes: usize,
) -> Result<Vec<(Seq, Bytes)>, StoreError> {
    let is_unreliable = store.damage().is_unreliable();
    let mut page = readable_page(store, conversation, seqs, max_bytes).await?;
    if is_unreliable {
        let values = page.iter_mut().map(|(_, value)| value).collect();
        Box::pin(clear_deleted(store, Slots::NONE, values)).await?;
    }
    Ok(page)
}
