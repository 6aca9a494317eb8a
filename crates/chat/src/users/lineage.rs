//! Tracks which device added which, so that a revocation can end the access that a device created,
//! and tells users of their new devices.

use crate::changes::Changes;
use crate::event::Event;
use crate::ids::{DeviceId, UserId};
use crate::rows::Device;
use crate::state::State;
use std::collections::{BTreeMap, BTreeSet};

impl State {
    /// These devices, and all devices, tokens and links of any user that descend from them, revoked
    /// or not. Visits all devices, so apply does not call it.
    pub fn lineage(&self, roots: &BTreeSet<DeviceId>) -> BTreeSet<DeviceId> {
        let found = descendants_among(self.devices.values().map(|device| &device.row), roots);
        found.iter().map(|row| row.id).chain(roots.iter().copied()).collect()
    }

    /// Whether those of the user's devices that `is_root` selects have added webhooks, links or
    /// devices of other users that are still valid. Visits all devices, like [`Self::lineage`].
    pub fn has_added_to_others(
        &self,
        user: UserId,
        is_root: impl Fn(&Device) -> bool,
        now_ms: u64,
    ) -> bool {
        let roots = self.devices_of(user).map(|device| &device.row).filter(|row| is_root(row));
        let lineage = self.lineage(&roots.map(|row| row.id).collect());
        let mut rows = lineage.iter().filter_map(|id| self.device(*id)).map(|device| &device.row);
        let others = self.local_users().filter(|other| other.id != user);
        let mut links = others.filter_map(|other| self.password_link(other, now_ms)?.origin?.by);
        rows.any(|row| row.user != user && !row.revoked) || links.any(|by| lineage.contains(&by))
    }

    /// The valid descendants of a device among those of the user who owns `asking`. That device and
    /// its own descendants are left out: a phone revokes the lost laptop that once linked it.
    pub fn descendants_for(&self, asking: DeviceId, device: DeviceId) -> Vec<&Device> {
        let Some(user) = self.owner(asking) else { return Vec::new() };
        let rows = self.devices_of(user).map(|device| &device.row);
        let rows = rows.filter(|row| row.id != asking && row.hook().is_none());
        let mut found = descendants_among(rows, &BTreeSet::from([device]));
        found.retain(|row| !row.revoked);
        found
    }

    /// The user's tokens and links that these devices made, and that were never used.
    pub fn unused_tokens_from(&self, user: UserId, devices: &[DeviceId]) -> Vec<DeviceId> {
        let parents: BTreeSet<_> = devices.iter().collect();
        let is_child = |row: &&Device| row.access.added_by.is_some_and(|id| parents.contains(&id));
        let unused = self.valid_devices(user).filter(|row| row.is_unused_token());
        unused.filter(is_child).map(|row| row.id).collect()
    }

    /// Revokes devices of a user, and cancels the unused tokens and links that they made.
    pub(crate) fn revoke_with_unused(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        devices: &[DeviceId],
    ) {
        let cancelled = self.unused_tokens_from(user, devices);
        devices.iter().chain(&cancelled).for_each(|id| self.revoke(changes, *id));
    }

    /// The other devices of its user that this device has not shown yet, oldest first. Revoked ones
    /// count too, because an intruder may have read everything and logged out.
    pub fn unseen_devices(&self, own: &Device) -> Vec<&Device> {
        let is_unseen = |row: &&Device| {
            let is_own_token = row.token.is_some() && row.access.added_by == Some(own.id);
            let announced_at_ms = row.access.announced_at_ms;
            // The key alone proves nothing, because a later login can claim any public key.
            let is_former_id = !own.key.is_empty()
                && row.key == own.key
                && announced_at_ms < own.access.announced_at_ms;
            row.id != own.id
                && !is_former_id
                && !is_own_token
                && announced_at_ms > own.access.told_upto_ms
        };
        let rows = self.devices_of(own.user).map(|device| &device.row);
        let mut unseen: Vec<_> = rows.filter(is_unseen).collect();
        unseen.sort_by_key(|row| row.access.announced_at_ms);
        unseen
    }

    pub(crate) fn see_devices(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        device: DeviceId,
        upto_ms: u64,
    ) {
        // A client cannot have seen what this entry or a later one adds.
        let upto_ms = upto_ms.min(self.meta.last_at_ms.saturating_sub(1));
        self.edit_device(device, |row| {
            row.access.told_upto_ms = row.access.told_upto_ms.max(Some(upto_ms));
        });
        changes.devices.insert(device);
        changes.events.push(Event::SecurityChanged { user });
    }
}

/// The rows that descend from these devices, parents first. Includes revoked ones.
fn descendants_among<'a>(
    rows: impl Iterator<Item = &'a Device>,
    roots: &BTreeSet<DeviceId>,
) -> Vec<&'a Device> {
    let mut children: BTreeMap<DeviceId, Vec<&Device>> = BTreeMap::new();
    for row in rows.filter(|row| !roots.contains(&row.id)) {
        if let Some(parent) = row.access.added_by {
            children.entry(parent).or_default().push(row);
        }
    }
    let mut found: Vec<_> = roots.iter().filter_map(|id| children.remove(id)).flatten().collect();
    let mut next = 0;
    while let Some(parent) = found.get(next).map(|row| row.id) {
        found.extend(children.remove(&parent).unwrap_or_default());
        next += 1;
    }
    found
}
