//! Records what an IRC client has received, and when its connection has ended.

use super::irc::{REPLAY_GAPS, ReplayGap};
use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{DeviceId, LogIndex};
use crate::state::State;

impl State {
    /// Moves a device's replay position forward, and replaces its gaps.
    pub(crate) fn set_replayed(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        index: LogIndex,
        gaps: &[ReplayGap],
    ) {
        let most = if self.supports(Feature::IrcState) { REPLAY_GAPS } else { 0 };
        let Some(device_state) = self.devices.get_mut(&device) else { return };
        if !device_state.row.revoked && device_state.row.replayed < index && gaps.len() <= most {
            device_state.row.replayed = index;
            device_state.row.irc.gaps = gaps.to_vec();
            changes.devices.insert(device);
        }
    }

    pub(crate) fn set_disconnected(&mut self, changes: &mut Changes, device: DeviceId, epoch: u64) {
        let Some(device_state) = self.devices.get_mut(&device) else { return };
        if self.meta.format.supports(Feature::IrcState) && device_state.row.epoch == epoch {
            device_state.row.irc.ended_epoch = epoch;
            changes.devices.insert(device);
        }
    }

    /// Whether no end of the device's last IRC connection is recorded.
    pub fn may_be_connected(&self, device: DeviceId) -> bool {
        self.device(device).is_some_and(|device| {
            !device.row.revoked && device.row.irc.ended_epoch != device.row.epoch
        })
    }
}
