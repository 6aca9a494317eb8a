//! How far and how quickly a server applies the log, which it tells the others with every ping.

use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use rustchat_chat::ids::LogIndex;
use std::time::Duration;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PeerPosition {
    pub applied: LogIndex,
    /// Its log has at least this many bytes that the receiver has not applied.
    pub bytes_ahead: u64,
    pub standing: Standing,
    /// It is up to date, has a leader and is not drained, so it can take over clients.
    pub serves: bool,
    /// It has the setting `preferred_leader`, reaches a majority and commits quickly.
    pub preferred: bool,
    /// How long a write to its disk currently takes.
    pub write_time: Duration,
    /// On the leader: the age of its oldest entry that is not applied.
    pub entry_wait: Duration,
    /// On the leader: the size of the entries that are not applied.
    pub waiting_bytes: u64,
    /// On a follower: by how much the leader's messages are delayed.
    pub leader_delay: Duration,
    /// On a follower: the longest recent round trip to the leader.
    pub leader_peak: Duration,
    /// All servers should ignore this term's leader, because it commits too slowly.
    pub ends_term: Option<u64>,
    /// Changes when it drops commands, which others may have forwarded to it.
    pub dropped_batches: u32,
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
    write_time: _,
    entry_wait: _,
    waiting_bytes,
    leader_delay: _,
    leader_peak: _,
    ends_term,
    dropped_batches,
});

/// In milliseconds.
impl Convert<u32> for Duration {
    fn to_pb(&self) -> u32 {
        u32::try_from(self.as_millis()).unwrap_or(u32::MAX)
    }

    fn from_pb(ms: u32) -> Result<Self, WireError> {
        Ok(Self::from_millis(ms.into()))
    }
}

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
