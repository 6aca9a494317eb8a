//! Carries out deletions on copies of rows. Each row is read, decoded and encoded once, however
//! many of its messages are deleted.

use super::exports::{clear_exported, topic_note};
use super::set::{DeletionSet, PORTION, change_positions, positions};
use crate::changes::{Change, ChangeKind, of_kind};
use crate::history_row::HistoryRow;
use crate::record::{Row, Table};
use crate::{Cleared, HistoryStore, Lookup, StoreError, unreadable};
use bytes::Bytes;
use rustchat_chat::ids::{DeviceId, Group, LogIndex, MessageId, Seq};
use rustchat_chat::links::LinkNumber;
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};

/// Copies of new and stored rows, on which deletions are carried out.
pub(super) struct DraftRows<'a> {
    store: &'a dyn HistoryStore,
    deletions: DeletionSet,
    /// The keys of the rows of history that are done, and the rows that have changed.
    done: BTreeSet<Bytes>,
    cleared: Vec<Cleared>,
    /// Values of exports by key.
    exports: BTreeMap<Bytes, Bytes>,
    /// Deleted messages, and the log entries whose exports may have them.
    deleted: BTreeSet<(DeviceId, Group, u64)>,
    entries: BTreeSet<LogIndex>,
    /// Deleted messages that may have been written for rooms of other clusters. They were exported
    /// by an earlier entry than the one that added them to the room.
    written: BTreeSet<MessageId>,
    /// Notes that retention has removed. Only those with a topic leave the exports: the other
    /// cluster may still need to learn who has joined or left.
    removed_notes: BTreeSet<MessageId>,
}

impl<'a> DraftRows<'a> {
    /// `earlier` are deletions that the store has carried out.
    pub(super) fn new(store: &'a dyn HistoryStore, earlier: DeletionSet) -> Self {
        Self {
            store,
            deletions: earlier,
            done: BTreeSet::new(),
            cleared: Vec::new(),
            exports: BTreeMap::new(),
            deleted: BTreeSet::new(),
            entries: BTreeSet::new(),
            written: BTreeSet::new(),
            removed_notes: BTreeSet::new(),
        }
    }

    /// Deletes messages and their edits, in the `new` rows and in the store. The store may have the
    /// edits without the message.
    pub(super) async fn delete(
        &mut self,
        changes: &[Change],
        new: &[Row],
    ) -> Result<(), StoreError> {
        self.written.extend(of_kind(changes, ChangeKind::Deleted).map(|one| one.id));
        // The edits before an earlier deletion have no text any more.
        let mut cleared_upto = BTreeMap::new();
        for one in of_kind(changes, ChangeKind::Deletion) {
            let earlier = self.deletions.last(one.message, one.conversation, one.sender);
            let upto = cleared_upto.entry((one.message, one.conversation)).or_insert(earlier);
            *upto = earlier.min(*upto);
        }
        self.deletions.add(changes);
        let cuts: BTreeMap<_, _> =
            changes.iter().map(|one| (one.conversation, one.removed_upto)).collect();
        for row in new {
            if row.table == Table::Exports {
                self.exports.insert(row.key.clone(), row.value.clone());
            } else if row.table == Table::History {
                let (conversation, _) = stored::parse_history_key(&row.key).map_err(unreadable)?;
                if let Some(removed_upto) = cuts.get(&conversation) {
                    self.clear(row.value.clone(), *removed_upto)?;
                }
            }
        }
        if cleared_upto.is_empty() {
            return Ok(());
        }
        let messages = cleared_upto.keys().map(|(message, _)| *message).collect();
        let mut found = self.store.look_up(Lookup::Messages(messages)).await?;
        found
            .extend(self.store.look_up(Lookup::EditsAfter(change_positions(&cleared_upto))).await?);
        for portion in positions(found).chunks(PORTION) {
            for value in self.store.outlines(portion).await? {
                self.clear(value, Seq::MAX)?;
            }
        }
        Ok(())
    }

    fn clear(&mut self, value: Bytes, removed_upto: Seq) -> Result<(), StoreError> {
        let mut row = HistoryRow::decode(value)?;
        if !self.done.insert(row.key()) {
            return Ok(());
        }
        let index = row.index;
        // The exports are cleared even if the message had no content: a snapshot may have read its
        // export before the deletion.
        let note = |id: MessageId, in_room: bool| {
            self.entries.insert(index);
            self.deleted.insert((id.device, id.group, id.number));
            self.written.extend(in_room.then_some(id));
        };
        self.cleared.extend(self.deletions.clear(&mut row, removed_upto, note));
        Ok(())
    }

    /// Removes the content of messages from the exports of their log entry.
    pub(super) fn clear_exports(&mut self, index: LogIndex, ids: &[MessageId]) {
        self.entries.insert(index);
        self.removed_notes.extend(ids.iter().filter(|id| !id.is_from_device()));
        let sent = ids.iter().filter(|id| id.is_from_device());
        self.deleted.extend(sent.map(|id| (id.device, id.group, id.number)));
    }

    /// Removes the content of messages for rooms of other clusters from the exports to those
    /// clusters.
    pub(super) fn clear_written(&mut self, ids: &[MessageId]) {
        self.written.extend(ids);
    }

    /// Loads the stored exports that may have deleted messages.
    async fn load_exports(&mut self) -> Result<(), StoreError> {
        let entries: Vec<LogIndex> =
            self.entries.range(..=self.store.checkpoint_index()).copied().collect();
        if !entries.is_empty() {
            for row in self.store.exports_of(&entries).await? {
                self.exports.entry(row.key).or_insert(row.value);
            }
        }
        if self.written.is_empty() {
            return Ok(());
        }
        let ids: Vec<MessageId> = self.written.iter().copied().collect();
        let sent = ids.iter().filter(|id| id.is_from_device());
        self.deleted.extend(sent.map(|id| (id.device, id.group, id.number)));
        let found = self.store.look_up(Lookup::Written(ids)).await?.into_iter();
        let exports: BTreeSet<_> = found
            .filter_map(|export| {
                Some((LinkNumber::of_conversation(export.conversation)?, export.seq.0))
            })
            .collect();
        for (link, position) in exports {
            for (first, value) in self.store.exports(link, position, 1).await? {
                self.exports.entry(stored::exports_key(link, first)).or_insert(value);
            }
        }
        Ok(())
    }

    /// The rows that change, new and stored ones.
    pub(super) async fn finish(mut self) -> Result<Vec<Cleared>, StoreError> {
        self.load_exports().await?;
        let mut all = self.cleared;
        for (key, value) in self.exports {
            let (_, first) = stored::parse_exports_key(&key).map_err(unreadable)?;
            let (before, mut items) = stored::decode_exports(value).map_err(unreadable)?;
            let topics = items.iter().filter_map(topic_note).map(|(_, id, _)| id);
            let removed = topics.filter(|id| self.removed_notes.contains(id));
            self.deleted.extend(removed.map(|id| (id.device, id.group, id.number)));
            let is_deleted =
                |device, group, number| self.deleted.contains(&(device, group, number));
            let changed = clear_exported(before, &mut items, is_deleted);
            if !changed.is_empty() {
                let value = stored::encode_exports(&before, &items);
                let positions = changed.into_iter().map(|offset| first + offset).collect();
                all.push(Cleared { row: Row { table: Table::Exports, key, value }, positions });
            }
        }
        Ok(all)
    }
}
