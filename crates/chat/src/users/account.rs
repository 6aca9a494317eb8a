//! Account changes that users make themselves: revoking a device and changing the password. Only
//! the current session of one of the user's devices may request them. A repeated command gets the
//! same answer as the first.

use crate::changes::Changes;
use crate::command::{RemoveDevice, SessionRef, SetPassword};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ChangeId, DeviceId, LoginId, UserId};
use crate::push::PagingWarning;
use crate::refusal::Refusal;
use crate::state::State;

impl State {
    pub(crate) fn remove_device(&mut self, changes: &mut Changes, remove: &RemoveDevice) {
        let RemoveDevice { user, device, by, change, with_descendants } = *remove;
        if self.is_superseded(by) {
            return;
        }
        // Only administrators revoke hooks.
        let owner = self
            .devices
            .get(&device)
            .filter(|device| device.row.hook().is_none())
            .map(|device| device.row.user);
        let result = match self.check_device(by, user) {
            Ok(()) if owner != Some(user) => Err(Refusal::NoSuchDevice),
            result => result,
        };
        emit_change_result(changes, by, change, result);
        if result.is_err() {
            return;
        }
        let mut devices = vec![device];
        let current = self.current_id(device);
        if self.supports(Feature::SecondFactor) && current != device && current != by.device {
            devices.push(current);
        }
        if with_descendants {
            devices.extend(self.descendants_for(by.device, device).iter().map(|row| row.id));
        } else if device == by.device {
            // A logout cancels nothing: the user may have made a token here for use elsewhere.
            return self.revoke(changes, device);
        }
        self.revoke_own(changes, user, by, &devices);
    }

    /// Tells a user who logs out other devices if that ends a push subscription. They may not know
    /// which device holds it.
    fn revoke_own(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        by: SessionRef,
        devices: &[DeviceId],
    ) {
        if devices.iter().any(|id| *id != by.device && self.subscription(*id).is_some()) {
            changes.warn(by.device, PagingWarning::SubscriptionEnded);
        }
        self.revoke_with_unused(changes, user, devices);
    }

    pub(crate) fn set_password(&mut self, changes: &mut Changes, set: &SetPassword) {
        if self.is_superseded(set.by) {
            return;
        }
        let result = self.try_set_password(changes, set);
        emit_change_result(changes, set.by, set.change, result.map(drop));
        // A repeated command must not revoke devices that were added since it was first applied.
        if result == Ok(true) && !set.keep_devices {
            let owned = self.valid_devices(set.user).filter(|row| row.hook().is_none());
            let others: Vec<_> =
                owned.map(|row| row.id).filter(|id| *id != set.by.device).collect();
            self.revoke_own(changes, set.user, set.by, &others);
        }
    }

    /// Returns true if the password has changed, false if the command is a repeat.
    fn try_set_password(
        &mut self,
        changes: &mut Changes,
        set: &SetPassword,
    ) -> Result<bool, Refusal> {
        self.check_device(set.by, set.user)?;
        let at_ms = self.access_time();
        let user = self.users.get_mut(&set.user).ok_or(Refusal::NoSuchUser)?;
        if user.password_hash == set.password_hash {
            // Hashes are salted, so the same hash means the same command.
            return Ok(false);
        }
        if user.passwords != set.passwords {
            return Err(Refusal::BadCredentials);
        }
        user.password_hash.clone_from(&set.password_hash);
        user.count_new_password(at_ms);
        changes.users.insert(set.user);
        Ok(true)
    }

    /// The time to record for a change of access; `None` while the format has no such fields.
    pub(crate) fn access_time(&self) -> Option<u64> {
        self.supports(Feature::SecondFactor).then_some(self.meta.last_at_ms)
    }

    /// True if a later login of the device has replaced the session. Its commands get no answer.
    pub(crate) fn is_superseded(&self, by: SessionRef) -> bool {
        let device = self.devices.get(&by.device);
        device.is_some_and(|device| !device.row.revoked && device.row.epoch != by.epoch)
    }

    /// Checks that the session's device is not revoked and belongs to this user.
    pub(crate) fn check_device(&self, by: SessionRef, user: UserId) -> Result<(), Refusal> {
        let device = self.devices.get(&by.device).filter(|device| !device.row.revoked);
        let own = device.is_some_and(|device| device.row.user == user);
        own.then_some(()).ok_or(Refusal::UnknownDevice)
    }

    /// Invalidates the device's token and its sessions.
    pub(crate) fn revoke(&mut self, changes: &mut Changes, device: DeviceId) {
        self.end_session(changes, device);
        self.erase_terms(changes, device, |_| true);
        if self.subscription(device).is_some() {
            self.set_subscription(changes, device, None);
        }
        self.edit_device(device, |row| {
            row.revoked = true;
            row.token_hash = [0; 32];
            row.access.code = None;
        });
    }

    /// Ends the device's session, and fences its commands.
    pub(crate) fn end_session(&mut self, changes: &mut Changes, device: DeviceId) {
        let Some(device_state) = self.devices.get_mut(&device).filter(|device| !device.row.revoked)
        else {
            return;
        };
        device_state.row.session = LoginId::default();
        device_state.row.epoch += 1;
        changes.devices.insert(device);
        changes.events.push(Event::Revoked { device, epoch: device_state.row.epoch });
    }
}

pub(crate) fn emit_change_result(
    changes: &mut Changes,
    by: SessionRef,
    change: ChangeId,
    result: Result<(), Refusal>,
) {
    changes.events.push(Event::Changed { device: by.device, change, result });
}
