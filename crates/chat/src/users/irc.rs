//! The state of IRC clients: how they present their user, and where their replay begins.

use crate::ids::{ConversationId, Seq};
use crate::name::UserName;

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
}

/// A conversation that a device has not received from `first` on, despite its replay position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplayGap {
    pub conversation: ConversationId,
    pub first: Seq,
}

/// The part of a device's row that is default before [`crate::feature::Feature::IrcState`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IrcDevice {
    /// The exceptions from [`crate::rows::Device::replayed`].
    pub gaps: Vec<ReplayGap>,
    /// The last epoch whose connection is known to have ended. Recorded for password logins.
    pub ended_epoch: u64,
}
