//! Finds the common rows, which every server stores: those with edits or deletions, and those with
//! exported messages. Every server has all exports, and a deletion or retention finds an export
//! only through the row of its message.

use crate::history_row::HistoryRow;
use crate::{HistoryStore, Lookup, StoreError, unreadable};
use rustchat_chat::ids::{DeviceId, Group, LogIndex, MessageId};
use rustchat_chat::links::{Export, Link};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rows::Write;
use rustchat_wire::stored;
use std::collections::BTreeSet;

/// Whether there is a deletion, or an edit that is not deleted.
pub(crate) fn has_changes(runs: &[Run]) -> bool {
    let mut bodies = runs.iter().flat_map(|run| &run.bodies);
    let is_edit_or_deletion = |kind| matches!(kind, BodyKind::Edit | BodyKind::Deletion);
    bodies.any(|body| body.is_change() && is_edit_or_deletion(body.kind))
}

/// Runs that are in exports, by the device, group and number of their first message.
#[derive(Default)]
pub(super) struct ExportedRuns(BTreeSet<(DeviceId, Group, u64)>);

const fn start(run: &Run) -> (DeviceId, Group, u64) {
    (run.device, run.group, run.first_number)
}

impl ExportedRuns {
    pub(super) fn of_entry(writes: &[Write]) -> Self {
        let mut exported = Self::default();
        for write in writes {
            match write {
                Write::Exports { items, .. } => exported.add(items),
                Write::Link(link) => exported.add_copied(link, writes),
                _ => {}
            }
        }
        exported
    }

    /// Looks up which runs of these stored rows are exported.
    pub(super) async fn of_stored(
        store: &dyn HistoryStore,
        rows: &[HistoryRow],
    ) -> Result<Self, StoreError> {
        let mut exported = Self::default();
        if rows.is_empty() {
            return Ok(exported);
        }
        let mut entries: Vec<LogIndex> = rows.iter().map(|row| row.index).collect();
        entries.dedup();
        for row in store.exports_of(&entries).await? {
            exported.add(&stored::decode_exports(row.value).map_err(unreadable)?.1);
        }
        let runs = rows.iter().flat_map(|row| &row.runs);
        let in_rooms = runs.filter(|run| run.is_from_device() && run.is_in_room());
        let ids: Vec<MessageId> = in_rooms.map(|run| run.id(0)).collect();
        for export in store.look_up(Lookup::Written(ids)).await? {
            let MessageId { device, group, number, .. } = export.message;
            exported.0.insert((device, group, number));
        }
        Ok(exported)
    }

    fn add(&mut self, items: &[Export]) {
        self.0.extend(items.iter().filter_map(|item| match item {
            Export::Messages(messages) | Export::Deleted { messages, .. } => {
                Some((messages.device, 0, messages.first_number))
            }
            Export::Room(room) | Export::DeletedInRoom { room, .. } => room.run().map(start),
            Export::Marks(_) => None,
        }));
    }

    /// Adds the messages of local users that this entry appends to copies of another cluster's
    /// rooms. Earlier entries have exported them.
    fn add_copied(&mut self, owner: &Link, writes: &[Write]) {
        let copies = writes.iter().filter_map(|write| match write {
            Write::Room(room) if room.original?.link == owner.number => Some(room.id),
            _ => None,
        });
        let copies: BTreeSet<_> = copies.collect();
        let Some(Write::Meta(meta)) = writes.first() else { return };
        for write in writes {
            if let Write::History { conversation, runs } = write
                && copies.contains(conversation)
            {
                let own = runs
                    .iter()
                    .filter(|run| run.is_from_device() && meta.is_own_cluster(run.sender.cluster));
                self.0.extend(own.map(start));
            }
        }
    }

    /// Whether a server keeps the row with these runs outside its slots. That includes deleted
    /// edits, whose tombstones hide the reactions to them.
    pub(super) fn is_common(&self, runs: &[Run]) -> bool {
        let mut bodies = runs.iter().flat_map(|run| &run.bodies);
        self.is_on_every_server(runs) || bodies.any(|body| body.is_deleted() && body.is_change())
    }

    /// Whether no server may lack the row. Some may lack that of a deleted change: version 0.2.0
    /// drops it, and it may have been a reaction, which only its holders get.
    pub(super) fn is_on_every_server(&self, runs: &[Run]) -> bool {
        has_changes(runs) || runs.iter().any(|run| self.0.contains(&start(run)))
    }
}
