//! Records a session's changes in the audit trail when their results are known. A client that hangs
//! up before the answer cannot avoid the record.

use crate::audit::{Audit, Entry};
use rustchat_chat::ids::ChangeId;
use rustchat_chat::refusal::Refusal;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) struct ChangeRecords {
    audit: Arc<Audit>,
    /// The changes without a result, each with its description. The session bounds their number.
    open: BTreeMap<ChangeId, (Entry, String)>,
}

impl ChangeRecords {
    pub(super) const fn new(audit: Arc<Audit>) -> Self {
        Self { audit, open: BTreeMap::new() }
    }

    pub(super) fn begin(&mut self, id: ChangeId, entry: Entry, what: String) {
        self.open.insert(id, (entry, what));
    }

    pub(super) fn end(&mut self, id: ChangeId, result: Result<(), Refusal>) {
        let Some((entry, what)) = self.open.remove(&id) else { return };
        self.audit.record(match result {
            Ok(()) => entry.with_text(format!("asked to {what}: done")),
            Err(Refusal::NoMajority) => unanswered(entry, &what),
            Err(refusal) => entry.failed().with_text(format!("tried to {what}: {refusal}")),
        });
    }
}

fn unanswered(entry: Entry, what: &str) -> Entry {
    entry.failed().with_text(format!("asked to {what}: no answer, but it may have taken effect"))
}

impl Drop for ChangeRecords {
    fn drop(&mut self) {
        for (entry, what) in std::mem::take(&mut self.open).into_values() {
            self.audit.record(unanswered(entry, &what));
        }
    }
}
