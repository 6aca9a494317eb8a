//! Recognizes a known device by its key. A client whose sent messages were lost in a restore must
//! take a new device ID, because linked clusters may know its send numbers. It keeps its key, so
//! that the new ID can take the place of the old one without a code.

use crate::changes::Changes;
use crate::ids::{DeviceId, UserId};
use crate::rows::Device;
use crate::state::State;
use crate::users::device_access::DeviceAccess;

impl State {
    /// The IDs under which this device is known, revoked or not, including its own. A revocation
    /// covers them all, so that a stolen device cannot evade it by changing its ID.
    pub fn ids_with_key_of(&self, row: &Device) -> impl Iterator<Item = &Device> {
        let rows = self.devices_of(row.user).map(|device| &device.row);
        rows.filter(|other| other.id == row.id || !row.key.is_empty() && other.key == row.key)
    }

    /// The ID that this device has now, which is `id` unless it has changed it.
    pub(super) fn current_id(&self, id: DeviceId) -> DeviceId {
        let replaced = self.device(id).map(|device| &device.row).filter(|row| row.revoked);
        let mut rows = replaced.into_iter().flat_map(|row| self.ids_with_key_of(row));
        rows.find(|row| !row.revoked).map_or(id, |row| row.id)
    }

    /// The valid device that a login as `device` with this key continues.
    pub fn key_holder(&self, user: UserId, device: DeviceId, key: &[u8]) -> Option<&Device> {
        let has_key = |row: &&Device| !key.is_empty() && row.key == key && row.token.is_none();
        // With an existing ID, a stolen device could pose as another of the user's devices.
        let may_change_id = self.meta.began_ms > 0 && self.device(device).is_none();
        let mut holders = self.valid_devices(user).filter(has_key);
        holders.find(|row| row.id == device || may_change_id)
    }

    /// The ID that this device had before a restore, if any.
    pub fn former_id(&self, row: &Device) -> Option<DeviceId> {
        let parent = &self.device(row.access.added_by?)?.row;
        (!row.key.is_empty() && parent.key == row.key).then_some(parent.id)
    }

    /// The access of the device that replaces `old`.
    pub(super) fn inherited_access(&self, old: &Device) -> DeviceAccess {
        DeviceAccess {
            told_upto_ms: old.access.told_upto_ms,
            code: old.access.code.clone(),
            ..DeviceAccess::new(Some(old.id), self.meta.last_at_ms)
        }
    }

    /// Moves the push subscription and the descendants of `old` to `new`, and revokes `old`. If it
    /// stayed valid, its key would outlive a revocation of `new`.
    pub(super) fn retire_device(&mut self, changes: &mut Changes, old: &Device, new: DeviceId) {
        let rows = self.devices_of(old.user).map(|device| &device.row);
        let children = rows.filter(|row| row.access.added_by == Some(old.id) && row.id != new);
        for child in children.map(|row| row.id).collect::<Vec<_>>() {
            self.edit_device(child, |row| row.access.added_by = Some(new));
            changes.devices.insert(child);
        }
        if let Some(subscription) = old.push.as_deref() {
            self.set_subscription(changes, new, Some(subscription.clone()));
        }
        self.revoke(changes, old.id);
    }
}
