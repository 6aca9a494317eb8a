//! Upkeep of the embedded store.

use super::failure::failed;
use super::history_tables::{History, key_of};
use super::state_tables::StateTables;
use super::store::Embedded;
use super::write_buffer::number;
use super::{reclaim, scrub};
use crate::record::Row;
use crate::{Extent, Lifecycle as _, Remains, Removal, StoreError, Upkeep, UpkeepStore, tables};
use async_trait::async_trait;
use fjall::{OwnedWriteBatch, PersistMode};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_os::background;
use std::sync::atomic::Ordering;

#[async_trait]
impl UpkeepStore for Embedded {
    fn upkeep(&self) -> &Upkeep {
        &self.inner.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        self.blocking(move |inner| {
            inner.state.adopt(&rows).inspect(|()| inner.gauge.refresh(&inner.dir))
        })
        .await
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        let (Extent::Upto(id, _) | Extent::Spans { conversation: id, .. }) = removal.extent;
        if id.is_shelf() && !removal.keys.is_empty() {
            self.inner.chunk_removals.fetch_add(1, Ordering::Relaxed);
        }
        self.blocking(move |inner| inner.state.remove(&removal)).await
    }

    async fn remains(
        &self,
        conversation: ConversationId,
        upto: Seq,
    ) -> Result<Remains, StoreError> {
        self.query_history(move |tables| tables::remains(tables, conversation, upto)).await
    }

    async fn salvage(&self, drops_files: bool) -> Result<(), StoreError> {
        self.in_background(move |inner| inner.state.shared.salvage(drops_files)).await
    }

    async fn reclaim(&self) -> Result<bool, StoreError> {
        self.inner.chunk_removals.store(0, Ordering::Relaxed);
        self.in_background(|inner| {
            inner.spare.lend(|free| inner.state.reclaim(free)).unwrap_or(Ok(false))
        })
        .await
    }

    async fn reclaim_if_due(&self) -> Result<(), StoreError> {
        let removals = self.inner.chunk_removals.load(Ordering::Relaxed);
        let free = self.free_bytes();
        let shared = &self.inner.state.shared;
        if shared.with(|open| Ok(reclaim::is_due(&open.history.chunks, removals, free)))? {
            self.reclaim().await?;
        }
        Ok(())
    }

    async fn scrub(&self) -> Result<bool, StoreError> {
        let free = self.free_bytes();
        if !self.in_background(move |inner| inner.state.scrub(free)).await? {
            return Ok(false);
        }
        // Not at a low priority, because appends wait meanwhile.
        while !background::step(self.on_pool(|inner| inner.log.fill())).await? {}
        Ok(true)
    }
}

impl Embedded {
    fn free_bytes(&self) -> u64 {
        self.disk().map_or(u64::MAX, |(disk, _)| disk.free)
    }
}

impl StateTables {
    fn remove(&self, removal: &Removal) -> Result<(), StoreError> {
        if removal.keys.is_empty() && removal.cleared.is_empty() {
            return Ok(());
        }
        self.change_history(|history, batch| {
            removal.cleared.iter().for_each(|cleared| history.put(batch, &cleared.row));
            for (table, key) in &removal.keys {
                let key = key_of(number(*table), key);
                batch.remove(history.keyspace(&key), key);
            }
        })
    }

    fn adopt(&self, rows: &[Row]) -> Result<(), StoreError> {
        self.change_history(|history, batch| rows.iter().for_each(|row| history.put(batch, row)))
    }

    /// Adds or removes rows of applied entries. Syncs, because the log could not repair a change
    /// that a power loss has left in only one keyspace.
    fn change_history(
        &self,
        fill: impl Fn(&History, &mut OwnedWriteBatch),
    ) -> Result<(), StoreError> {
        // The buffer may have one of the rows, or rows of earlier entries.
        self.shared.buffer.flush()?;
        self.shared.change(|open| {
            let mut batch = open.db.batch();
            fill(&open.history, &mut batch);
            batch.durability(Some(PersistMode::SyncData)).commit().map_err(failed)
        })
    }

    /// The disk has `free` bytes.
    pub(super) fn reclaim(&self, free: u64) -> Result<bool, StoreError> {
        let shared = &self.shared;
        let _compacting = shared.compacting.lock();
        let (state, history) =
            shared.with(|open| Ok((open.state.clone(), open.history.clone())))?;
        match shared.compact(|| reclaim::compact(&state, &history, free)) {
            Err(error) if error.is_temporary() => Ok(false),
            compacted => compacted,
        }
    }

    /// The disk has `free` bytes.
    fn scrub(&self, free: u64) -> Result<bool, StoreError> {
        let shared = &self.shared;
        shared.buffer.flush()?;
        let _compacting = shared.compacting.lock();
        let (db, state, history) =
            shared.with(|open| Ok((open.db.clone(), open.state.clone(), open.history.clone())))?;
        shared.compact(|| scrub::state(&shared.dir, &db, &state, &history, free))
    }
}
