//! Events tell the sessions on this server what an applied entry means for them. Apply computes
//! them in log order, identically on every server.

use crate::ids::{ChangeId, ConversationId, DeviceId, Group, LoginId, Seq, UserId};
use crate::links::LinkNumber;
use crate::messages::{Run, Unnotified};
use crate::push::{PagingWarning, Unpaged};
use crate::refusal::Refusal;

/// A change of a user's name. The names have the form of [`crate::state::State::name_of`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rename {
    pub user: UserId,
    pub from: String,
    pub to: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The cluster has received its ID.
    Founded,
    /// A registration or login succeeded: its session replaces the device's earlier ones.
    Attached {
        device: DeviceId,
        user: UserId,
        /// The login's ID, by which a session recognizes its own login.
        session: LoginId,
        /// Sessions of the device with a smaller epoch must end.
        epoch: u64,
    },
    /// A registration or login was refused.
    DeviceRefused {
        device: DeviceId,
        /// The refused login.
        session: LoginId,
        refusal: Refusal,
    },
    /// A device was revoked: its sessions must end.
    Revoked {
        device: DeviceId,
        /// The device's new epoch, which no session has.
        epoch: u64,
    },
    /// A user's second factor, or the list of their new devices, changed. Goes only to that user.
    SecurityChanged {
        user: UserId,
    },
    /// The result of an account change that a session requested.
    Changed {
        /// The device of the requesting session.
        device: DeviceId,
        change: ChangeId,
        result: Result<(), Refusal>,
    },
    /// The outcome of consecutive messages of a device.
    Outcome {
        device: DeviceId,
        /// The Raft group to which the send numbers belong.
        group: Group,
        first_number: u64,
        count: u64,
        outcome: Outcome,
    },
    /// A device resent these numbers, which already have an outcome.
    Repeated {
        device: DeviceId,
        /// The Raft group to which the send numbers belong.
        group: Group,
        first_number: u64,
        count: u64,
    },
    /// The cluster that owns a room has refused accepted messages, or has placed those of a user
    /// who has left. A member gets placed ones as [`Self::Posted`].
    Answered {
        device: DeviceId,
        first_number: u64,
        count: u64,
        outcome: Outcome,
    },
    /// The device must resend from `next`: it has skipped numbers, or it has to confirm refusals
    /// first.
    Expected {
        device: DeviceId,
        /// The Raft group to which the send numbers belong.
        group: Group,
        next: u64,
    },
    /// A conversation was created.
    Opened {
        conversation: ConversationId,
    },
    /// Retention has removed messages of a direct conversation. A room reports that with
    /// [`Self::RoomChanged`].
    Truncated {
        conversation: ConversationId,
    },
    /// A user was renamed or deleted. Goes to those who have a direct conversation with them.
    Renamed(Box<Rename>),
    /// A local user's entry in the directory was added or changed.
    PersonChanged {
        user: UserId,
    },
    /// Accompanies [`Self::PersonChanged`] if a text of the user's profile is another one now.
    ProfileChanged {
        user: UserId,
        text: ProfileText,
    },
    /// The mentions, pins or unread mark in a conversation changed: for this user, or for all
    /// members.
    DetailsChanged {
        conversation: ConversationId,
        user: Option<UserId>,
    },
    /// A message of this device has an `@all` that its sender may not use.
    AllIgnored {
        device: DeviceId,
    },
    /// A message of this device has the urgent marker, but is posted as an ordinary message.
    UrgentIgnored {
        device: DeviceId,
        why: Unpaged,
    },
    /// Messages of this device have mentions that notified nobody.
    Unnotified {
        device: DeviceId,
        conversation: ConversationId,
        names: Vec<Unnotified>,
    },
    PagingWarning {
        device: DeviceId,
        warning: PagingWarning,
    },
    /// A room was created or changed: its members need the new settings and counts.
    RoomChanged {
        room: ConversationId,
    },
    /// A user's role or notification level in a room changed. Goes to that user, and in small rooms
    /// to all members.
    RoleChanged {
        room: ConversationId,
        user: UserId,
    },
    /// New messages in a conversation: all those of one entry, in order.
    Posted {
        conversation: ConversationId,
        /// There is always at least one.
        runs: Vec<Run>,
    },
    /// Another cluster's row changed, or there are new exports to it.
    Linked {
        number: LinkNumber,
    },
    /// A user's read time has advanced. Goes only to that user.
    ReadTime {
        conversation: ConversationId,
        user: UserId,
        at_ms: u64,
    },
    /// A member's delivered or read marker moved.
    Marked {
        conversation: ConversationId,
        user: UserId,
        /// Highest seq that one of the user's devices has stored.
        delivered: Seq,
        /// Highest seq that the user has read.
        read: Seq,
    },
}

/// The final result of sending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Committed {
        conversation: ConversationId,
        /// Seq of the first message.
        first_seq: Seq,
        /// Commit time, in milliseconds of UNIX time.
        at_ms: u64,
    },
    /// Accepted for a room of another cluster, which gives the messages their seqs.
    Accepted {
        /// This cluster's copy of the room.
        conversation: ConversationId,
        /// Commit time, in milliseconds of UNIX time.
        at_ms: u64,
    },
    /// The message is not posted.
    Refused(Refusal),
}

impl Outcome {
    pub const fn committed(conversation: ConversationId, first_seq: Seq, at_ms: u64) -> Self {
        Self::Committed { conversation, first_seq, at_ms }
    }

    /// Seq of the first message, if the messages were committed.
    pub const fn first_seq(self) -> Option<Seq> {
        match self {
            Self::Committed { first_seq, .. } => Some(first_seq),
            Self::Accepted { .. } | Self::Refused(_) => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProfileText {
    FullName,
    Away,
}
