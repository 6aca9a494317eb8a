//! The commands of servers and administrators. Those of users are attributes.

use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::push::occasion::Occasion;
use crate::push::subscription::{PushKey, Secret};
use crate::push::team::ChangeTeam;

/// Each may be repeated or delayed without harm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushCommand {
    /// Sets the first key. No effect if there is one.
    SetKey(Secret<Vec<u8>>),
    Pause {
        on: bool,
        /// [`crate::push::ClusterPush::since_ms`] when this was proposed. No effect if it has
        /// changed since.
        since_ms: u64,
    },
    Reports(Vec<Report>),
    /// Begins the round after this one of an urgent message. It ends the message if that was the
    /// last round, or if nobody is awaited.
    NextRound {
        conversation: ConversationId,
        seq: Seq,
        round: u32,
    },
    End {
        conversation: ConversationId,
        seq: Seq,
    },
    Drill(Drill),
    /// Proposed from [`crate::feature::Feature::Paging`] on.
    Team(ChangeTeam),
    /// Replaces the key, if this one has the next number. This command and the next are proposed
    /// from [`crate::feature::Feature::PushKeyRotation`] on.
    RotateKey(PushKey),
    /// Deletes the keys with a lower number, and ends the subscriptions that are bound to them.
    EndKeys {
        before: u32,
    },
}

/// The result of one push.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Report {
    pub device: DeviceId,
    /// See [`crate::push::Subscription::since_ms`].
    pub since_ms: u64,
    pub occasion: Occasion,
    pub status: Status,
}

/// After any status but `Delayed`, the push is not sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// There was nothing to show, or it was too old.
    Skipped,
    Accepted,
    /// The device has sent a receipt.
    Shown,
    /// The service has answered with this HTTP status, and would do so again.
    Rejected(u32),
    /// The service does not know the subscription, which ends it.
    Gone,
    /// The push is overdue, and is still being tried. This status and the next are proposed from
    /// [`crate::feature::Feature::Paging`] on.
    Delayed,
    /// The user has followed the link in the push, which acknowledges its message.
    Confirmed,
}

/// An administrator's urgent message, which tests whom a real one would reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drill {
    /// A random number by which apply recognises a repeated command. It becomes
    /// [`crate::push::Urgent::cause`].
    pub id: u64,
    /// The sender, who need not be in the room.
    pub bot: UserId,
    /// A new ID, for the case that the bot has no device without a login yet.
    pub device: DeviceId,
    pub room: ConversationId,
    /// If it is empty, the drill calls all people of this cluster in the room.
    pub people: Vec<UserId>,
    /// Apply limits it to [`crate::limits::URGENT_ROUNDS`].
    pub rounds: u32,
}
