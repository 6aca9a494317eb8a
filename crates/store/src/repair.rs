//! The store's part in the repair of [damage](crate::damage).

use crate::damage::unless_damaged;
use crate::deletions::set_unreliable;
use crate::record::{Row, Table};
use crate::{StoreError, UpkeepStore, change_index, transfer, unreadable};

/// Makes the known damage outlast a restart. Returns how often it was met, at a time when the
/// store has all deletions that were postponed.
pub async fn remember_damage(store: &dyn UpkeepStore) -> Result<u64, StoreError> {
    let _rewriting = store.upkeep().rewrite().await;
    store.save_damage().await?;
    Ok(store.damage().count())
}

/// Forgets the damage after a check of the whole history that began at this count of findings.
/// Returns false if damage was met since.
pub async fn forget_damage(store: &dyn UpkeepStore, count: u64) -> Result<bool, StoreError> {
    let _rewriting = store.upkeep().rewrite().await;
    let is_sound = store.damage().forget(count);
    store.save_damage().await?;
    Ok(is_sound)
}

/// Stores those exports in another server's page of [`crate::SnapshotStore::export`] that the store
/// lacks or cannot read. Their entries must be committed.
pub async fn adopt_exports(store: &dyn UpkeepStore, page: &[Row]) -> Result<(), StoreError> {
    for (key, rows) in transfer::by_key(page).map_err(unreadable)? {
        let Some(copy) = rows.iter().find(|row| row.table == Table::Exports) else { continue };
        let _rewriting = store.upkeep().rewrite().await;
        let own = unless_damaged(store.exports_of(&[key.index]).await)?.unwrap_or_default();
        if own.iter().all(|row| row.key != copy.key) {
            // A deletion may have been applied here since the copy was read.
            set_unreliable(store).await?;
            store.adopt([rows, &change_index::written_in_rows(rows)?].concat()).await?;
        }
    }
    Ok(())
}
