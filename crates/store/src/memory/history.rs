//! The history of the store in memory.

use super::Memory;
use crate::damage::KnownDamage;
use crate::record::Row;
use crate::{
    ChangePosition, HistoryPosition, HistoryStore, Lookup, Matches, StoreError, change_index,
    tables,
};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::links::LinkNumber;
use rustchat_chat::rows::SentIndex;
use rustchat_wire::history_filter::HistoryFilter;

#[async_trait]
impl HistoryStore for Memory {
    async fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<(Seq, Bytes)>, StoreError> {
        self.damage.check(tables::history(&*self.lock(), conversation, seqs, max_bytes))
    }

    async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        self.damage.check(tables::find(&*self.lock(), conversation, seqs, filter, max_bytes))
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        self.damage.check(tables::exports(&*self.lock(), link, from, max_bytes))
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        self.damage.check(tables::sent_index(&*self.lock(), device, group, number))
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        self.damage.check(change_index::edits(&*self.lock(), messages))
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
        self.damage.check(change_index::deletions(&*self.lock(), messages))
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<ChangePosition>, StoreError> {
        self.damage.check(change_index::look_up(&*self.lock(), &lookup))
    }

    async fn outlines(&self, positions: &[HistoryPosition]) -> Result<Vec<Bytes>, StoreError> {
        self.damage.check(change_index::outlines(&*self.lock(), positions))
    }

    async fn exports_of(&self, entries: &[LogIndex]) -> Result<Vec<Row>, StoreError> {
        self.damage.check(tables::exports_of(&*self.lock(), entries))
    }

    fn damage(&self) -> &KnownDamage {
        &self.damage
    }

    async fn save_damage(&self) -> Result<(), StoreError> {
        self.sync_file().await?.saved_damage = self.damage.get();
        Ok(())
    }
}
