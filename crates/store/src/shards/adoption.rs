//! Stores history that was copied from another server or from a backup.

use crate::damage::unless_damaged;
use crate::deletions::or_postpone;
use crate::history_row::HistoryRow;
use crate::{StoreError, UpkeepStore, deletions};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use std::collections::BTreeMap;

/// Bytes of the store's own rows that are read at a time.
const PAGE_BYTES: usize = 1 << 20;

pub struct Adoption<'a> {
    store: &'a dyn UpkeepStore,
    installs: u64,
}

impl<'a> Adoption<'a> {
    /// Must be called before the rows are requested.
    pub async fn begin(store: &'a dyn UpkeepStore) -> Self {
        let _rewriting = store.upkeep().rewrite().await;
        Self { store, installs: store.upkeep().installs() }
    }

    /// Stores values of [`crate::HistoryStore::history`], without content that the store knows to
    /// be deleted. Rows that it already has keep their content. Returns false and stores nothing if
    /// a snapshot was installed since [`Adoption::begin`], or if a row's entry is not committed
    /// yet. Retention has cut the conversation off at `removed_upto`, in a state that has these
    /// rows.
    ///
    /// # Errors
    /// The store failed, or a value cannot be read.
    pub async fn write(
        &self,
        conversation: ConversationId,
        values: Vec<(Seq, Bytes)>,
        removed_upto: Seq,
    ) -> Result<bool, StoreError> {
        let store = self.store;
        let upkeep = self.store.upkeep();
        let rows = HistoryRow::decode_all(values)?.into_iter();
        let mut rows: BTreeMap<Seq, HistoryRow> = rows.map(|row| (row.first, row)).collect();
        let _rewriting = upkeep.rewrite().await;
        let applied = store.checkpoint().applied.map(|id| id.index);
        if upkeep.installs() != self.installs || rows.values().any(|row| Some(row.index) > applied)
        {
            return Ok(false);
        }
        if rows.is_empty() {
            return Ok(true);
        }
        self.prefer_own(conversation, &mut rows).await?;
        let mut rows: Vec<HistoryRow> = rows.into_values().collect();
        let cleared = deletions::clear_copies(store, &mut rows, removed_upto).await;
        or_postpone(store, cleared).await?;
        store.adopt(rows.into_iter().flat_map(HistoryRow::encode).collect()).await?;
        upkeep.adopted().insert(conversation);
        Ok(true)
    }

    /// Replaces copies by the store's own rows, if these are complete. They are written again, so
    /// that a removal that is still on its way to a database has no effect.
    async fn prefer_own(
        &self,
        conversation: ConversationId,
        rows: &mut BTreeMap<Seq, HistoryRow>,
    ) -> Result<(), StoreError> {
        let mut next = Seq::ZERO;
        let mut max_bytes = PAGE_BYTES;
        let to = rows.last_key_value().map_or(Seq::ZERO, |(first, _)| *first);
        while let Some((&from, _)) = rows.range(next..).next() {
            let page = self.store.history(conversation, SeqRange::new(from, to), max_bytes);
            let Some(page) = unless_damaged(page.await)? else {
                // Row by row from here on, so that only the damaged ones are replaced.
                if max_bytes == 1 {
                    next = from.next();
                }
                max_bytes = 1;
                continue;
            };
            let page = HistoryRow::decode_all(page)?;
            let Some(last) = page.last() else { break };
            next = last.last + 1;
            for own in page {
                if let Some(copy) = rows.get_mut(&own.first).filter(|copy| own.last >= copy.last) {
                    *copy = own;
                }
            }
        }
        Ok(())
    }
}
