//! The record of an urgent message, and the marker by which a text asks to be one.

use crate::ids::{ConversationId, MessageId, Seq, UserId};

/// The marker is part of the text, so older clients, IRC and exports show it, and can send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urgency {
    Urgent,
    /// Only [`crate::push::Drill`] rings with this marker.
    Drill,
}

impl Urgency {
    pub const fn marker(self) -> &'static str {
        match self {
            Self::Urgent => "[!urgent] ",
            Self::Drill => "[!drill] ",
        }
    }

    /// The text with this marker at its start, in place of any other.
    pub fn mark(self, text: &str) -> String {
        format!("{}{}", self.marker(), Self::split(text).1)
    }

    /// A text's marker, and the rest.
    pub fn split(text: &str) -> (Option<Self>, &str) {
        let urgency = Self::of(text.as_bytes());
        (urgency, urgency.and_then(|it| text.strip_prefix(it.marker())).unwrap_or(text))
    }

    pub fn of(text: &[u8]) -> Option<Self> {
        [Self::Urgent, Self::Drill].into_iter().find(|it| text.starts_with(it.marker().as_bytes()))
    }
}

/// The effect of a user's message with the urgent marker.
pub(crate) enum Paging {
    Urgent(Urgent),
    Ordinary(Unpaged),
}

/// Why a message with the urgent marker would page nobody.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unpaged {
    NoRecipient,
    /// The message is for a user or room of another cluster.
    OtherCluster,
    /// Not all servers support urgent messages yet.
    OldServers,
}

/// It is kept in its sender's row, also for a time after its end. Times are log times, and 0 means
/// not yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Urgent {
    pub conversation: ConversationId,
    pub seq: Seq,
    pub message: MessageId,
    pub is_drill: bool,
    /// The ID of the drill, or of a hook's alert; else 0.
    pub cause: u64,
    pub at_ms: u64,
    /// From 1 to `rounds`.
    pub round: u32,
    pub rounds: u32,
    /// When the present round began.
    pub round_ms: u64,
    pub ended_ms: u64,
    /// A deleted message is shown to nobody, but counts against its sender's limits.
    pub is_deleted: bool,
    /// Sorted by user.
    pub recipients: Vec<Recipient>,
}

impl Urgent {
    pub const fn is_open(&self) -> bool {
        self.ended_ms == 0
    }

    pub fn recipient(&self, user: UserId) -> Option<&Recipient> {
        self.recipients.iter().find(|recipient| recipient.user == user)
    }

    pub(crate) fn recipient_mut(&mut self, user: UserId) -> Option<&mut Recipient> {
        self.recipients.iter_mut().find(|recipient| recipient.user == user)
    }
}

/// Each time is that of the first such event on any of the user's devices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Recipient {
    pub user: UserId,
    /// Their devices ring whenever this rises.
    pub round: u32,
    pub accepted_ms: u64,
    pub shown_ms: u64,
    pub acknowledged_ms: u64,
}

/// How far an urgent message has got with one person.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    #[default]
    NoSubscription,
    /// No service has accepted a push.
    NotAccepted,
    Accepted,
    Shown,
    Acknowledged,
}

/// A person's last drill, as it stood at its end. `at_ms` is 0 if they have had none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DrillResult {
    pub at_ms: u64,
    pub reach: Reach,
    /// False for somebody who has acknowledged in an open client, but whom no push has reached.
    pub was_pushed: bool,
}

/// The people whom a hook calls while its alert fires.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HookCalls {
    pub people: Vec<UserId>,
    pub all: bool,
    pub urgent: bool,
}
