//! Finds out from the log which messages are deleted. The history must not have their content.

use crate::changes::{self, Change, ChangeKind, of_kind};
use crate::record::{Row, Table};
use crate::{StoreError, deletions, unreadable};
use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::Write;
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};

/// Device, group and number of a message.
type MessageKey = (DeviceId, Group, u64);

const fn key(id: MessageId) -> MessageKey {
    (id.device, id.group, id.number)
}

struct LoggedMessage {
    id: MessageId,
    conversation: ConversationId,
    author: UserId,
}

/// The messages of a log, and which of them are deleted.
#[derive(Default)]
pub(super) struct Deletions {
    messages: BTreeMap<MessageKey, LoggedMessage>,
    /// By the message that they edit.
    edits: BTreeMap<MessageKey, Vec<Change>>,
    /// By the message that they delete.
    deletions: BTreeMap<MessageKey, Vec<Change>>,
    deleted: BTreeSet<MessageKey>,
}

impl Deletions {
    /// Adds what the next log entry writes.
    pub(super) fn take(&mut self, writes: &[Write]) {
        for write in writes {
            if let Write::History { runs, .. } = write {
                runs.iter().for_each(|run| self.add(run));
            }
        }
        let changes = changes::changes_in(writes);
        of_kind(&changes, ChangeKind::Deletion).for_each(|one| self.delete(one));
        self.deleted.extend(of_kind(&changes, ChangeKind::Deleted).map(|one| key(one.id)));
        for edit in of_kind(&changes, ChangeKind::Edit) {
            self.edits.entry(key(edit.message)).or_default().push(*edit);
            let mut deletions = self.deletions.get(&key(edit.message)).into_iter().flatten();
            if deletions.any(|deletion| deletion.covers(edit)) {
                self.deleted.insert(key(edit.id));
            }
        }
    }

    fn add(&mut self, run: &Run) {
        for id in (0..run.count()).map(|offset| run.id(offset)) {
            let message = LoggedMessage { id, conversation: run.conversation, author: run.sender };
            self.messages.insert(key(id), message);
        }
    }

    fn delete(&mut self, deletion: &Change) {
        let message = key(deletion.message);
        self.deletions.entry(message).or_default().push(*deletion);
        let is_meant = |posted: &LoggedMessage| {
            posted.id == deletion.message && deletion.may_delete(posted.conversation, posted.author)
        };
        if self.messages.get(&message).is_some_and(is_meant) {
            self.deleted.insert(message);
        }
        let edits = self.edits.get(&message).into_iter().flatten();
        self.deleted.extend(edits.filter(|edit| deletion.covers(edit)).map(|edit| key(edit.id)));
    }

    /// A row of history or exports as it must be after all deletions.
    ///
    /// # Errors
    /// `Corrupt` if the row cannot be read.
    pub(super) fn carried_out(&self, row: Row) -> Result<Row, StoreError> {
        if self.deleted.is_empty() {
            return Ok(row);
        }
        let value = if row.table == Table::Exports {
            let (before, mut items) = stored::decode_exports(row.value).map_err(unreadable)?;
            let is_deleted =
                |device, group, number| self.deleted.contains(&(device, group, number));
            deletions::exports::clear_exported(before, &mut items, is_deleted);
            stored::encode_exports(&before, &items)
        } else {
            let (mut runs, index) = stored::decode_runs(row.value).map_err(unreadable)?;
            deletions::clear_runs(&mut runs, |id| self.deleted.contains(&key(id)));
            stored::encode_runs(&runs, index)
        };
        Ok(Row { table: row.table, key: row.key, value })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Memory;
    use crate::prelude::*;
    use crate::record::{Checkpoint, LogId};
    use rustchat_chat::ids::{LogIndex, NodeId};
    use rustchat_chat::scripts::{log, seeds};
    use rustchat_chat::state::State;

    /// The store deletes with each entry; the check deletes only after reading the whole log.
    #[test]
    fn a_store_has_the_history_that_a_replay_of_the_log_gives() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let is_history = |row: &Row| matches!(row.table, Table::History | Table::Exports);
        let sorted = |mut rows: Vec<Row>| {
            rows.sort_by_key(|row| (row.table, row.key.clone()));
            rows
        };
        seeds(200, |rng| {
            let store = Memory::new(NodeId(1));
            let mut state = State::default();
            let mut deletions = Deletions::default();
            let mut written = Vec::new();
            for (index, (at_ms, commands)) in (1..).map(LogIndex).zip(log(rng, 60)) {
                let writes = state.apply(at_ms, &commands).writes;
                deletions.take(&writes);
                let rows = writes.iter().flat_map(|write| stored::rows(index, write));
                let rows: Vec<Row> = rows.collect();
                written.extend(rows.iter().filter(|row| is_history(row)).cloned());
                let applied = Some(LogId { term: 1, index });
                let checkpoint = Checkpoint { applied, ..Checkpoint::default() };
                runtime.block_on(store.commit(checkpoint, writes, rows)).unwrap();
            }
            let written =
                written.into_iter().map(|row| deletions.carried_out(row).unwrap()).collect();
            let found = runtime.block_on(store.export(None, LogIndex::MAX, usize::MAX)).unwrap();
            let found = found.into_iter().flat_map(|page| page.rows).filter(is_history).collect();
            assert_eq!(sorted(found), sorted(written));
        });
    }
}
