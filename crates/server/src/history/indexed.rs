//! Connects the history to this server's search index.

use super::History;
use super::values::runs_in;
use rustchat_chat::ids::{ConversationId, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::shards::{Slots, ranges, slot_of};
use rustchat_store::search_index::SearchIndex;
use rustchat_store::{StoreError, clear_deleted, reliable_page};
use rustchat_wire::history_filter::HistoryFilter;
use std::sync::Arc;

impl History {
    /// Replaces the search index, which is empty and has no directory at first.
    #[must_use]
    pub(crate) fn with_search_index(self, search_index: SearchIndex) -> Self {
        Self { search_index: Arc::new(search_index), ..self }
    }

    pub(crate) const fn search_index(&self) -> &Arc<SearchIndex> {
        &self.search_index
    }

    /// Whether the index shows that none of these messages matches. May block the calling thread.
    pub(crate) fn rules_out(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
    ) -> bool {
        !self.store.damage().is_unreliable()
            && self.search_index.look_up(filter).within(id, seqs).is_empty()
    }

    /// The parts of `seqs` that are in this server's shards.
    pub(crate) fn held_parts(&self, id: ConversationId, seqs: SeqRange) -> Vec<SeqRange> {
        let held = self.holding().held;
        ranges(seqs).filter(|part| held.contains(slot_of(id, part.from))).collect()
    }

    /// The first of these messages in this server's store, without deleted text. There may be gaps.
    pub(crate) async fn stored_runs(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, StoreError> {
        let store = &*self.store;
        let mut page = reliable_page(store, id, seqs, max_bytes).await?;
        // A write that was given up may have arrived late, with text that has been deleted since.
        if store.abandoned_write().is_some() {
            let values = page.iter_mut().map(|(_, value)| value).collect();
            Box::pin(clear_deleted(store, Slots::NONE, values)).await?;
        }
        runs_in(page, seqs).map_err(|error| StoreError::Damaged(error.to_string()))
    }
}
