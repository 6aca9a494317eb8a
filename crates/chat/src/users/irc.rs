//! The state of IRC clients: how they present their user, and where their replay begins.

use crate::changes::Changes;
use crate::ids::{ConversationId, DeviceId, LogIndex, Seq};
use crate::name::UserName;
use crate::refusal::Refusal;
use crate::state::{SAFEGUARDS_FORMAT, State};
use crate::users::tokens::check_label;

/// Maximum number of gaps of one device, which bounds its row. With more, its position stays.
pub const REPLAY_GAPS: usize = 64;

/// How a user appears on IRC, according to their last client. Empty texts stand for the name of
/// the account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IrcProfile {
    /// The user's name in the letter case of `NICK`. Has no effect after a rename.
    pub nick: String,
    /// The first parameter of `USER`.
    pub username: String,
    /// The last parameter of `USER`. A full name takes its place.
    pub real_name: String,
    /// The user mode `+B`.
    pub is_bot: bool,
}

impl IrcProfile {
    /// Whether a nick or a username has only characters without a meaning in IRC's sources.
    pub fn is_word(text: &str) -> bool {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
        text.len() <= UserName::MAX && text.chars().all(is_allowed)
    }

    pub(crate) fn check(&self) -> Result<(), Refusal> {
        if !Self::is_word(&self.nick) || !Self::is_word(&self.username) {
            return Err(Refusal::NameInvalid);
        }
        check_label(&self.real_name)
    }
}

/// A conversation that a device has not received from `first` on, despite its replay position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplayGap {
    pub conversation: ConversationId,
    pub first: Seq,
}

/// The part of a device's row that is default before [`SAFEGUARDS_FORMAT`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IrcDevice {
    /// The exceptions from [`crate::rows::Device::replayed`].
    pub gaps: Vec<ReplayGap>,
    /// The last epoch whose connection is known to have ended. Recorded for password logins.
    pub ended_epoch: u64,
}

impl State {
    /// Moves a device's replay position forward, and replaces its gaps.
    pub(crate) fn set_replayed(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        index: LogIndex,
        gaps: &[ReplayGap],
    ) {
        let most = if self.meta.format < SAFEGUARDS_FORMAT { 0 } else { REPLAY_GAPS };
        let Some(known) = self.devices.get_mut(&device) else { return };
        if !known.row.revoked && known.row.replayed < index && gaps.len() <= most {
            known.row.replayed = index;
            known.row.irc.gaps = gaps.to_vec();
            changes.devices.insert(device);
        }
    }

    pub(crate) fn set_disconnected(&mut self, changes: &mut Changes, device: DeviceId, epoch: u64) {
        let Some(known) = self.devices.get_mut(&device) else { return };
        if self.meta.format >= SAFEGUARDS_FORMAT && known.row.epoch == epoch {
            known.row.irc.ended_epoch = epoch;
            changes.devices.insert(device);
        }
    }

    /// Whether no end of the device's last IRC connection is recorded.
    pub fn may_be_connected(&self, device: DeviceId) -> bool {
        self.device(device)
            .is_some_and(|known| !known.row.revoked && known.row.irc.ended_epoch != known.row.epoch)
    }
}
