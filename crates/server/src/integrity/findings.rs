//! The results of the checks of this server's data.

use super::verdict::VerdictFile;
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::shards::Slot;
use rustchat_report::reason::Reason;
use rustchat_store::StoreError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The name of the part that is the rolling hash of all writes.
pub const WRITES: &str = "applied writes";

/// The findings about this server's data.
#[derive(Debug, Default)]
pub(crate) struct Integrity {
    pub(super) findings: Mutex<Findings>,
    pub(super) verdict: VerdictFile,
    /// Why the last attempt to repair the history has failed, and what to do.
    pub repair_obstacle: Mutex<Option<String>>,
}

#[derive(Debug, Default)]
pub(super) struct Findings {
    /// Why an entry cannot be applied.
    pub poison: Option<String>,
    /// How the data differs, by the check that found it.
    pub diverged: BTreeMap<Check, String>,
    /// The state at the last marked log entries, by their index.
    pub digests: BTreeMap<LogIndex, Result<Digests, String>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Check {
    Verify,
    RollingHash,
}

impl Integrity {
    /// Notes that an entry cannot be applied, and returns the error that stops the node.
    pub(crate) fn poisoned(&self, error: StoreError) -> StoreError {
        self.findings.lock().poison = Some(error.to_string());
        error
    }

    /// Runs the apply of the entry at `index`. A panic makes it a poison entry.
    pub(crate) fn guard<T>(
        &self,
        index: LogIndex,
        apply: impl FnOnce() -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        // A panic may leave the state half changed. None of that is stored.
        catch_unwind(AssertUnwindSafe(apply)).unwrap_or_else(|_| {
            let why = format!("entry {index} of the log hits a bug in this program");
            Err(self.poisoned(StoreError::corrupt(why)))
        })
    }

    /// Notes that the entry was quarantined, so that apply continues.
    pub(crate) fn clear_poison(&self) {
        self.findings.lock().poison = None;
    }

    pub(crate) fn poison(&self) -> Option<String> {
        self.findings.lock().poison.clone()
    }

    /// The problem, if any, for the server's status.
    pub(crate) fn reason(&self) -> Option<(Reason, String)> {
        let found = self.findings.lock();
        let diverged = found.diverged.values().next().map(|how| (Reason::Diverged, how.clone()));
        found.poison.clone().map(|why| (Reason::PoisonEntry, why)).or(diverged)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Digests {
    /// Hashes in hexadecimal, by the name of the part. Empty if rows are missing or unreadable.
    pub parts: BTreeMap<String, String>,
    /// Stored rows that were read.
    pub rows: u64,
    /// Of a sharded history: a hash for each slot that the server held throughout the read.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub slots: BTreeMap<Slot, String>,
    /// Some row has text that the server's own history deletes, in whichever slot.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_deleted_text: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_in_apply_makes_a_poison_entry() {
        let integrity = Integrity::default();
        assert_eq!(
            (integrity.guard(LogIndex(6), || Ok(1)).unwrap(), integrity.reason()),
            (1, None)
        );
        let stopped = integrity.guard::<()>(LogIndex(7), || panic!("a bug"));
        assert!(matches!(stopped, Err(StoreError::Corrupt(_))));
        let (reason, why) = integrity.reason().unwrap();
        assert!(reason == Reason::PoisonEntry && why.contains("entry 7"), "{why}");
    }
}
