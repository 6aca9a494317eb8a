//! Send numbers of devices that keep no record of them: IRC clients, hooks and erasers. After a
//! restore or a recovery they would use numbers again that linked clusters already have, which
//! would drop the new messages as repeats. Other clients notice the loss and become new devices.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::DeviceId;
use crate::rows::{Sent, User};
use crate::state::State;

/// Number of devices that a user's password logins over IRC rotate through. With a single one, two
/// clients would keep disconnecting each other; a new one for each connection would grow the state.
const PASSWORD_DEVICES: u8 = 8;

/// The devices of a user's password logins over IRC. The IDs are derived from the salted password
/// hash, so no other user can claim them first.
pub fn password_devices(user: &User) -> impl Iterator<Item = DeviceId> {
    (0..PASSWORD_DEVICES).map(|slot| {
        let mut hasher = blake3::Hasher::new_derive_key("rustchat 2026 IRC password device v1");
        hasher.update(&[slot]).update(&user.id.number.to_be_bytes());
        let mut id = [0; 16];
        hasher.update(user.password_hash.as_bytes()).finalize_xof().fill(&mut id);
        DeviceId(id)
    })
}

impl State {
    /// Like [`Self::skip_lost_numbers`], for a device that has logged in, if it is an IRC client.
    pub(crate) fn skip_lost_numbers_of_irc(&mut self, changes: &mut Changes, device: DeviceId) {
        if self.meta.began_ms == 0 {
            return;
        }
        let Some(device_state) = self.device(device) else { return };
        let is_of_password = |user| password_devices(user).any(|id| id == device);
        if device_state.row.token.is_some()
            || self.user(device_state.row.user).is_some_and(is_of_password)
        {
            self.skip_lost_numbers(changes, device);
        }
    }

    /// Lets a device continue at the time at which this generation began, in milliseconds. That is
    /// above its lost numbers, unless it has sent 1,000 messages a second since the previous one.
    pub(crate) fn skip_lost_numbers(&mut self, changes: &mut Changes, device: DeviceId) {
        let least = self.meta.began_ms;
        let group = 0;
        let last = self.sent(device, group).map_or(0, |sent| sent.last_number);
        if !self.supports(Feature::SkippedSendNumbers) || last >= least {
            return;
        }
        let Some(device_state) = self.devices.get_mut(&device) else { return };
        device_state.sent.entry(group).or_insert(Sent { device, ..Sent::default() }).last_number =
            least;
        changes.sent.insert((device, group));
    }
}
