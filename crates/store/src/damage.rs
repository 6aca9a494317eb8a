//! Damage in the history. A read that meets it fails with [`StoreError::Damaged`], until the row is
//! overwritten or removed. Everything else goes on, and the store remembers that it needs a repair.

use crate::record::{Row, Table};
use crate::tables::unreadable;
use crate::{HistoryStore, StoreError, UpkeepStore, change_index, clear_deleted, transfer};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::shards::Slots;
use tokio::sync::watch;

/// The value of a row whose bytes are lost. It is not a valid value of any table.
pub(crate) const LOST_VALUE: &[u8] = b"\xffdamaged row";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Damage {
    /// Some rows cannot be read. The others are right.
    Unreadable,
    /// Rows may also be missing, or have content that was deleted.
    Unreliable,
}

impl Damage {
    /// The stored form.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Unreadable => "unreadable",
            Self::Unreliable => "unreliable",
        }
    }

    /// An unknown word counts as the worst damage.
    pub fn of_word(word: &str) -> Self {
        if word == Self::Unreadable.word() { Self::Unreadable } else { Self::Unreliable }
    }
}

/// The damage that a store has met since its last repair. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct KnownDamage(watch::Sender<Findings>);

#[derive(Debug, Default)]
struct Findings {
    worst: Option<Damage>,
    count: u64,
}

impl KnownDamage {
    pub fn new(saved: Option<Damage>) -> Self {
        Self(watch::Sender::new(Findings { worst: saved, count: 0 }))
    }

    pub fn get(&self) -> Option<Damage> {
        self.0.borrow().worst
    }

    pub fn is_unreliable(&self) -> bool {
        self.get() == Some(Damage::Unreliable)
    }

    /// For those who need every row as it should be.
    pub fn check_reliable(&self) -> Result<(), StoreError> {
        if self.is_unreliable() {
            return Err(StoreError::Damaged("its repair is not finished".into()));
        }
        Ok(())
    }

    /// How often damage was met since the store was opened.
    pub fn count(&self) -> u64 {
        self.0.borrow().count
    }

    pub fn note(&self, damage: Damage) {
        self.0.send_modify(|found| {
            found.worst = found.worst.max(Some(damage));
            found.count += 1;
        });
    }

    /// Classifies the result of a read of the history, and notes damage.
    pub fn check<T>(&self, read: Result<T, StoreError>) -> Result<T, StoreError> {
        let read = read.map_err(StoreError::in_history);
        if let Err(StoreError::Damaged(why)) = &read {
            if self.get().is_none() {
                tracing::error!(why, "a part of the history cannot be read");
            }
            self.note(Damage::Unreadable);
        }
        read
    }

    /// Resolves once there is any.
    pub async fn wait(&self) {
        drop(self.0.subscribe().wait_for(|found| found.worst.is_some()).await);
    }
}

/// Fails for a [`LOST_VALUE`].
pub(crate) fn check_value(value: &[u8]) -> Result<(), StoreError> {
    if value == LOST_VALUE {
        return Err(StoreError::Damaged("a row has a wrong checksum".into()));
    }
    Ok(())
}

/// `None` if the read has met damage.
pub fn unless_damaged<T>(read: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
    match read {
        Err(StoreError::Damaged(_)) => Ok(None),
        read => read.map(Some),
    }
}

/// Leaves deletions that have met damage to the repair, and returns `None` then. The caller holds
/// the lock on old rows.
pub(crate) async fn or_postpone<T>(
    store: &dyn HistoryStore,
    cleared: Result<T, StoreError>,
) -> Result<Option<T>, StoreError> {
    let cleared = unless_damaged(cleared)?;
    if cleared.is_none() {
        set_unreliable(store).await?;
    }
    Ok(cleared)
}

async fn set_unreliable(store: &dyn HistoryStore) -> Result<(), StoreError> {
    store.damage().note(Damage::Unreliable);
    store.save_damage().await
}

/// Makes the known damage outlast a restart. Returns its [`KnownDamage::count`], at a time when the
/// store has all deletions that were postponed.
pub async fn remember(store: &dyn UpkeepStore) -> Result<u64, StoreError> {
    let _rewriting = store.upkeep().rewrite().await;
    store.save_damage().await?;
    Ok(store.damage().count())
}

/// Forgets the damage after a check of the whole history that began at this [`KnownDamage::count`].
/// Returns false if damage was met since.
pub async fn forget(store: &dyn UpkeepStore, count: u64) -> Result<bool, StoreError> {
    let _rewriting = store.upkeep().rewrite().await;
    let is_sound = store.damage().0.send_if_modified(|found| {
        let is_sound = found.count == count;
        if is_sound {
            found.worst = None;
        }
        is_sound
    });
    store.save_damage().await?;
    Ok(is_sound)
}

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
