//! Changes the rows of devices and keeps their indexes up to date. Rows of revoked devices stay for
//! ever, so frequent commands must not visit all devices of a user.

use crate::ids::{ConversationId, DeviceId, ONLY_GROUP, UserId};
use crate::indexes::Step;
use crate::rows::{self, Sent};
use crate::state::{Device, State};
use std::collections::BTreeMap;

impl State {
    /// Adds a device, or replaces its row.
    pub(crate) fn add_device_row(&mut self, row: rows::Device) {
        let id = row.id;
        self.index_device(id, Step::Remove);
        match self.devices.get_mut(&id) {
            Some(device) => device.row = row,
            None => drop(self.devices.insert(id, Device { row, sent: BTreeMap::new() })),
        }
        self.index_device(id, Step::Add);
    }

    /// Changes a device's row, and keeps the indexes up to date.
    pub(crate) fn edit_device(&mut self, id: DeviceId, edit: impl FnOnce(&mut rows::Device)) {
        self.index_device(id, Step::Remove);
        if let Some(device) = self.devices.get_mut(&id) {
            edit(&mut device.row);
        }
        self.index_device(id, Step::Add);
    }

    fn index_device(&mut self, id: DeviceId, step: Step) {
        let Some(Device { row, .. }) = self.devices.get(&id) else { return };
        let owned = self.user_devices.entry(row.user).or_default();
        let tokens = usize::from(row.token.is_some());
        step.set(&mut owned.all, id);
        owned.tokens_ever = step.count(owned.tokens_ever, tokens);
        if row.push.is_some() {
            step.set(&mut self.push_index.subscribed, (row.user, id));
        }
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
    pub(crate) fn add_sent(&mut self, sent: Sent) {
        let Some(device) = self.devices.get_mut(&sent.device) else { return };
        let bytes =
            |device: &Device| device.sent.get(&ONLY_GROUP).map_or(0, |sent| sent.space.bytes);
        let before = bytes(device);
        device.sent.insert(sent.group, sent);
        self.user_devices.entry(device.row.user).or_default().recount(before, bytes(device));
    }

    /// Changes the bytes of a device's messages. Returns its progress; `None` if it has never sent.
    pub(crate) fn count_device_bytes(&mut self, id: DeviceId, by: i64) -> Option<&mut Sent> {
        let device = self.devices.get_mut(&id)?;
        let sent = device.sent.get_mut(&ONLY_GROUP)?;
        let before = sent.space.bytes;
        sent.space.bytes = before.saturating_add_signed(by);
        self.user_devices.entry(device.row.user).or_default().recount(before, sent.space.bytes);
        Some(sent)
    }

    /// The devices of a user that are not revoked, in order of their IDs.
    pub fn valid_devices(&self, user: UserId) -> impl Iterator<Item = &rows::Device> {
        let ids = self.user_devices.get(&user).into_iter().flat_map(|owned| &owned.valid);
        ids.filter_map(|id| Some(&self.devices.get(id)?.row))
    }

    /// Whether a hook that is not revoked posts into this room.
    pub(crate) fn has_hook(&self, room: ConversationId) -> bool {
        let mut later = self.room_hooks.range((room, DeviceId([0; 16]))..);
        later.next().is_some_and(|(other, _)| *other == room)
    }
}
