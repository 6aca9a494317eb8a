//! Finds out from the log which messages are deleted. The history must not have their content.

use crate::chat::ids::{ConversationId, DeviceId, Group, MessageId, UserId};
use crate::chat::message::{KIND_DELETION, Run};
use crate::chat::write::Write;
use crate::store::StoreError;
use crate::store::deletions::{self, Change};
use crate::store::record::{Row, Table};
use crate::store::tables::unreadable;
use crate::wire::stored;
use std::collections::{BTreeMap, BTreeSet};

/// Device, group and number of a message.
type MessageKey = (DeviceId, Group, u64);

const fn key(id: MessageId) -> MessageKey {
    (id.device, id.group, id.number)
}

struct Posted {
    id: MessageId,
    conversation: ConversationId,
    author: UserId,
    is_deleted: bool,
    /// A deletion cannot be deleted itself.
    is_deletion: bool,
}

/// The messages of a log, and which of them are deleted.
#[derive(Default)]
pub(super) struct Deletions {
    messages: BTreeMap<MessageKey, Posted>,
    /// By the message that they edit.
    edits: BTreeMap<MessageKey, Vec<Change>>,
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
        let changes = deletions::changes_in(writes);
        changes.iter().filter(|change| change.is_deletion).for_each(|one| self.delete(one));
        for edit in changes.iter().filter(|change| !change.is_deletion) {
            self.edits.entry(key(edit.message)).or_default().push(*edit);
            let message = self.messages.get(&key(edit.message));
            if message.is_some_and(|message| message.is_deleted && is_edited_by(message, edit)) {
                self.clear(edit.id);
            }
        }
    }

    fn add(&mut self, run: &Run) {
        for (offset, body) in (0..).zip(&run.bodies) {
            let id = run.id(offset);
            let posted = Posted {
                id,
                conversation: run.conversation,
                author: run.sender,
                is_deleted: body.is_deleted(),
                is_deletion: body.kind == KIND_DELETION && body.refers_to.is_some(),
            };
            self.messages.insert(key(id), posted);
        }
    }

    fn delete(&mut self, deletion: &Change) {
        let is_meant = |message: &&Posted| {
            let may_delete = deletion.may_delete(message.conversation, message.author);
            message.id == deletion.message && may_delete
        };
        let message = self.messages.get(&key(deletion.message)).filter(is_meant);
        let author = message.map(|message| message.author);
        let author = author.filter(|_| self.clear(deletion.message));
        for edit in self.edits.get(&key(deletion.message)).cloned().unwrap_or_default() {
            let is_by_author = author.is_none_or(|author| edit.sender == author);
            let may_delete = deletion.may_delete(edit.conversation, edit.sender);
            if edit.message == deletion.message && is_by_author && may_delete {
                self.clear(edit.id);
            }
        }
    }

    /// Notes that a message has lost its content. Returns false if it had none.
    fn clear(&mut self, id: MessageId) -> bool {
        let has_content = |message: &&mut Posted| !message.is_deleted && !message.is_deletion;
        let Some(message) = self.messages.get_mut(&key(id)).filter(has_content) else {
            return false;
        };
        message.is_deleted = true;
        self.deleted.insert(key(id))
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
            let is_deleted = |device, number| self.deleted.contains(&(device, 0, number));
            deletions::clear_exported(before, &mut items, is_deleted);
            stored::encode_exports(&before, &items)
        } else {
            let (mut runs, index) = stored::decode_runs(row.value).map_err(unreadable)?;
            deletions::clear_runs(&mut runs, |id| self.deleted.contains(&key(id)));
            stored::encode_runs(&runs, index)
        };
        Ok(Row { table: row.table, key: row.key, value })
    }
}

/// Whether the author has edited the message, and not somebody else in its name.
fn is_edited_by(message: &Posted, edit: &Change) -> bool {
    let is_there = message.id == edit.message && message.conversation == edit.conversation;
    is_there && message.author == edit.sender
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::scripts::{log, seeds};
    use crate::chat::state::State;
    use crate::store::Store;
    use crate::store::memory::Memory;
    use crate::store::record::{Checkpoint, LogId};

    /// The store deletes with each entry, the check once it knows the whole log.
    #[test]
    fn a_store_has_the_history_that_the_log_tells() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let is_told = |row: &Row| matches!(row.table, Table::History | Table::Exports);
        let sorted = |mut rows: Vec<Row>| {
            rows.sort_by_key(|row| (row.table, row.key.clone()));
            rows
        };
        seeds(200, |rng| {
            let (store, mut state) = (Memory::new(1), State::default());
            let (mut deletions, mut told) = (Deletions::default(), Vec::new());
            for (index, (at_ms, commands)) in (1..).zip(log(rng, 60)) {
                let writes = state.apply(at_ms, &commands).writes;
                deletions.take(&writes);
                let rows = writes.iter().flat_map(|write| stored::rows(index, write));
                let rows: Vec<Row> = rows.collect();
                told.extend(rows.iter().filter(|row| is_told(row)).cloned());
                let applied = Some(LogId { term: 1, index });
                let checkpoint = Checkpoint { applied, ..Checkpoint::default() };
                runtime.block_on(store.commit(checkpoint, writes, rows)).unwrap();
            }
            let told = told.into_iter().map(|row| deletions.carried_out(row).unwrap()).collect();
            let found = runtime.block_on(store.export(None, u64::MAX, usize::MAX)).unwrap();
            let found = found.into_iter().flat_map(|(rows, _)| rows).filter(is_told).collect();
            assert_eq!(sorted(found), sorted(told));
        });
    }
}
