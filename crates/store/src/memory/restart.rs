//! The store in memory, as the next process finds it.

use super::Memory;
use crate::damage::KnownDamage;
use crate::embedded::LogAndState;
use rand::RngExt;

impl Memory {
    /// The store after a power loss: everything that was synced, and of the log and of the state
    /// each a random prefix of what was not. Shares nothing with `self`, and has no faults.
    pub fn crash(&self, rng: &mut impl RngExt) -> Self {
        // All and nothing are the likeliest on real disks.
        self.restart(|unsynced| match rng.random_range(0..4) {
            0 => 0,
            1 => unsynced,
            _ => rng.random_range(0..=unsynced),
        })
    }

    /// Like [`Memory::crash`], but nothing is lost: the store after a clean stop, or a copy.
    pub fn reopen(&self) -> Self {
        self.restart(|_| 0)
    }

    /// `lost` says how many of the unsynced changes of a file are lost.
    fn restart(&self, mut lost: impl FnMut(usize) -> usize) -> Self {
        let inner = self.lock();
        let mut log = inner.log.recovered(&mut lost);
        let state = inner.state.recovered(&mut lost);
        let applied = state.checkpoint.applied;
        let both = LogAndState {
            purged: log.bounds().purged,
            last: log.bounds().last,
            applied,
            there: applied.and_then(|applied| log.id_at(applied.index)),
            installed: state.installed,
        };
        match (both.check(), applied) {
            (Ok(true), Some(applied)) => log.purge(applied),
            (Ok(_), _) => {}
            (Err(why), _) => {
                tracing::error!(target: "invariant", why, "an embedded store would not open");
            }
        }
        log.synced(log.changes());
        let mut store = Self::with(inner.identity, log, state, inner.space.restarted());
        store.damage = KnownDamage::new(inner.saved_damage);
        store.lock().saved_damage = inner.saved_damage;
        store
    }
}
