//! Damage in the history. A read that meets it fails with [`StoreError::Damaged`], until the row is
//! overwritten or removed. Everything else goes on, and the store remembers that it needs a repair.

use crate::StoreError;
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
pub struct KnownDamage(watch::Sender<DamageFindings>);

#[derive(Debug, Default)]
struct DamageFindings {
    worst: Option<Damage>,
    count: u64,
}

impl KnownDamage {
    pub fn new(saved: Option<Damage>) -> Self {
        Self(watch::Sender::new(DamageFindings { worst: saved, count: 0 }))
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
        self.0.send_modify(|findings| {
            findings.worst = findings.worst.max(Some(damage));
            findings.count += 1;
        });
    }

    /// Returns false, and forgets nothing, if the count has risen.
    pub(crate) fn forget(&self, count: u64) -> bool {
        self.0.send_if_modified(|findings| {
            let is_sound = findings.count == count;
            if is_sound {
                findings.worst = None;
            }
            is_sound
        })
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
        drop(self.0.subscribe().wait_for(|findings| findings.worst.is_some()).await);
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
