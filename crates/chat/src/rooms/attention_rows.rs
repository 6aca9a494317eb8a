//! The parts of the rows of rooms and members that record invitations, mentions and followed threads.

use crate::ids::{MessageId, Seq, UserId};
use crate::limits;

/// The part of a member's row that most members leave empty. It exists from format 8 on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attention {
    /// Stays after the invitee has joined, and ends when they leave.
    pub invitation: Option<RoomInvitation>,
    /// Seqs of the last replies to the member and in followed threads. They are kept apart from the
    /// mentions, so that a busy thread cannot displace one.
    pub replies: Vec<Seq>,
    /// Mentions and replies after the read marker that the member has seen, in order.
    pub seen: Vec<Seq>,
    /// The threads that the member follows as a writer, the most recently active last. Older ones
    /// are found in the history.
    pub followed: Vec<MessageKey>,
    /// The threads that the member has chosen to follow, the most recently active last. Only this
    /// list records that choice, so other threads must not displace it.
    pub subscribed: Vec<MessageKey>,
    /// The threads that the member has unfollowed, the most recent last.
    pub unfollowed: Vec<MessageKey>,
}

/// An invitation that lets its invitee read the room.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomInvitation {
    /// The inviter's name at that time; empty for an administrator.
    pub by: String,
    /// Seq of the system message about the invitation.
    pub seq: Seq,
    /// The invitee's first message: `seq`, or the mention that prompted the invitation.
    pub from: Seq,
}

/// A hash of a message's ID, usually that of a thread's root. Every read marker rewrites the
/// member's row, so the row does not list whole IDs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageKey(pub u64);

impl MessageKey {
    /// The origin is left out, since device, group and number identify a message within a cluster.
    pub fn of(root: MessageId) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("rustchat 2027 thread key v1");
        hasher.update(&root.device.0);
        hasher.update(&root.group.to_be_bytes());
        hasher.update(&root.number.to_be_bytes());
        let mut key = [0; 8];
        hasher.finalize_xof().fill(&mut key);
        Self(u64::from_be_bytes(key))
    }
}

/// A recent mention of a local user who was outside the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MissedMention {
    pub user: UserId,
    pub sender: UserId,
    /// Lets an edit find the mention.
    pub message: MessageKey,
    pub seq: Seq,
    /// Number of system messages before `seq`.
    pub notes: u64,
    /// Log time, in milliseconds of UNIX time.
    pub at_ms: u64,
}

impl MissedMention {
    pub(crate) const fn is_recent(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.at_ms) < limits::INVITATION_PROMPT_MS
    }
}
