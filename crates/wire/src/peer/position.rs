//! How far a server has applied the log, which it tells the others with every ping.

use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use rustchat_chat::ids::LogIndex;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PeerPosition {
    pub applied: LogIndex,
    /// Its log has at least this many bytes that the receiver has not applied.
    pub bytes_ahead: u64,
    pub standing: Standing,
    /// It is up to date, has a leader and is not drained, so it can take over clients.
    pub serves: bool,
    /// It has the setting `preferred_leader`, and is connected with a majority.
    pub preferred: bool,
}

/// Whether a server keeps up with the log. The numbers are part of the protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Standing {
    #[default]
    Current = 0,
    /// The majority must not depend on it, but its clients may wait.
    CatchingUp = 1,
    /// It has been catching up for seconds: its clients are better off elsewhere.
    Behind = 2,
}

conversion!(struct PeerPosition = pb::PeerPosition {
    applied: _, bytes_ahead, standing: _, serves, preferred,
});

impl Convert<u32> for Standing {
    fn to_pb(&self) -> u32 {
        *self as u32
    }

    fn from_pb(number: u32) -> Result<Self, WireError> {
        Ok(match number {
            0 => Self::Current,
            1 => Self::CatchingUp,
            _ => Self::Behind,
        })
    }
}
