//! The history of the embedded store.

use super::store::Embedded;
use crate::damage::KnownDamage;
use crate::record::Row;
use crate::tables::{self, Tables};
use crate::{
    ChangePosition, HistoryPosition, HistoryStore, Lookup, Matches, StoreError, change_index,
};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::rows::SentIndex;
use rustchat_wire::history_filter::HistoryFilter;

#[async_trait]
impl HistoryStore for Embedded {
    async fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, StoreError> {
        self.query_history(move |tables| tables::history(tables, conversation, seqs, max_bytes))
            .await
    }

    async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        let find =
            |tables: &dyn Tables| tables::find(tables, conversation, seqs, filter, max_bytes);
        self.on_this_thread(|inner| inner.state.query_history(find))
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        self.query_history(move |tables| tables::exports(tables, link, from, max_bytes)).await
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        self.query_history(move |tables| tables::sent_index(tables, device, group, number)).await
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        let ids = messages.to_vec();
        self.query_history(move |tables| change_index::edits(tables, &ids)).await
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        let ids = messages.to_vec();
        self.query_history(move |tables| change_index::deletions(tables, &ids)).await
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<ChangePosition>, StoreError> {
        self.query_history(move |tables| change_index::look_up(tables, &lookup)).await
    }

    async fn outlines(&self, positions: &[HistoryPosition]) -> Result<Vec<Bytes>, StoreError> {
        let all = positions.to_vec();
        self.query_history(move |tables| change_index::outlines(tables, &all)).await
    }

    async fn exports_of(&self, entries: &[LogIndex]) -> Result<Vec<Row>, StoreError> {
        let entries = entries.to_vec();
        self.query_history(move |tables| tables::exports_of(tables, &entries)).await
    }

    fn damage(&self) -> &KnownDamage {
        &self.inner.state.shared.damage
    }

    async fn save_damage(&self) -> Result<(), StoreError> {
        self.blocking(|inner| inner.state.save_damage()).await
    }
}
