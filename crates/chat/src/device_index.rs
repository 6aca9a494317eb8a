//! Indexes and counts that are derived from the rows of devices. Rows of revoked devices stay for
//! ever, so frequent commands must not visit all devices of a user.

use super::ids::{ConversationId, DeviceId, UserId};
use super::room_index::Step;
use super::state::{Device, State};
use super::write::{self, Sent};
use std::collections::{BTreeMap, BTreeSet};

/// The devices of one user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Owned {
    pub all: BTreeSet<DeviceId>,
    /// Those that are not revoked.
    pub valid: BTreeSet<DeviceId>,
    /// Those that are revoked and have never logged in.
    pub unused: BTreeSet<DeviceId>,
    /// Tokens and hooks that are not revoked.
    pub tokens: usize,
    /// Tokens and hooks, also revoked ones.
    pub tokens_ever: usize,
    /// Bytes of the devices' messages. Wide enough for the sum to be exact.
    pub bytes: u128,
}

impl Owned {
    /// Follows a change of one device's bytes.
    fn recount(&mut self, before: u64, after: u64) {
        self.bytes = self.bytes.saturating_sub(before.into()).saturating_add(after.into());
    }
}

impl State {
    /// Adds a device, or replaces its row.
    pub(super) fn add_device_row(&mut self, row: write::Device) {
        let id = row.id;
        self.index_device(id, Step::Remove);
        match self.devices.get_mut(&id) {
            Some(known) => known.row = row,
            None => drop(self.devices.insert(id, Device { row, sent: BTreeMap::new() })),
        }
        self.index_device(id, Step::Add);
    }

    /// Changes a device's row, and keeps the indexes up to date.
    pub(super) fn edit_device(&mut self, id: DeviceId, edit: impl FnOnce(&mut write::Device)) {
        self.index_device(id, Step::Remove);
        if let Some(known) = self.devices.get_mut(&id) {
            edit(&mut known.row);
        }
        self.index_device(id, Step::Add);
    }

    fn index_device(&mut self, id: DeviceId, step: Step) {
        let Some(Device { row, .. }) = self.devices.get(&id) else { return };
        let owned = self.owned.entry(row.user).or_default();
        let tokens = usize::from(row.token.is_some());
        step.set(&mut owned.all, id);
        owned.tokens_ever = step.count(owned.tokens_ever, tokens);
        if !row.revoked {
            step.set(&mut owned.valid, id);
            owned.tokens = step.count(owned.tokens, tokens);
            if let Some(room) = row.hook() {
                step.set(&mut self.room_hooks, (room, id));
            }
        } else if row.epoch == 0 {
            step.set(&mut owned.unused, id);
        }
    }

    /// Adds the send progress of a device, or replaces it.
    pub(super) fn add_sent(&mut self, sent: Sent) {
        let Some(known) = self.devices.get_mut(&sent.device) else { return };
        let bytes = |known: &Device| known.sent.get(&0).map_or(0, |sent| sent.space.bytes);
        let before = bytes(known);
        known.sent.insert(sent.group, sent);
        self.owned.entry(known.row.user).or_default().recount(before, bytes(known));
    }

    /// Changes the bytes of a device's messages. Returns its progress; `None` if it has never sent.
    pub(super) fn count_device_bytes(&mut self, id: DeviceId, by: i64) -> Option<&mut Sent> {
        let known = self.devices.get_mut(&id)?;
        let sent = known.sent.get_mut(&0)?;
        let before = sent.space.bytes;
        sent.space.bytes = before.saturating_add_signed(by);
        self.owned.entry(known.row.user).or_default().recount(before, sent.space.bytes);
        Some(sent)
    }

    /// The devices of a user that are not revoked, in order of their IDs.
    pub(super) fn valid_devices(&self, user: UserId) -> impl Iterator<Item = &write::Device> {
        let ids = self.owned.get(&user).into_iter().flat_map(|owned| &owned.valid);
        ids.filter_map(|id| Some(&self.devices.get(id)?.row))
    }

    /// Whether a hook that is not revoked posts into this room.
    pub(super) fn has_hook(&self, room: ConversationId) -> bool {
        let mut later = self.room_hooks.range((room, DeviceId([0; 16]))..);
        later.next().is_some_and(|(other, _)| *other == room)
    }
}
