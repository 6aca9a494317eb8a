//! The parts of the frames after the login.

use crate::convert::{Convert, convert};
use crate::messages::{Body, Run, Target};
use crate::refusal::Refusal;
use crate::shared::{ConversationId, DeviceId, Group, LogIndex, Seq, UserId};
use rustchat_chat as chat;
use rustchat_wire as wire;
use std::collections::{BTreeMap, BTreeSet};

/// The final result of sending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Committed {
        conversation: ConversationId,
        /// Seq of the first message.
        first_seq: u64,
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

convert!(enum Outcome = chat::event::Outcome {
    Committed { conversation, first_seq, at_ms },
    Accepted { conversation, at_ms },
    Refused(value),
});

impl Outcome {
    #[must_use]
    pub const fn committed(conversation: ConversationId, first: Seq, at_ms: u64) -> Self {
        Self::Committed { conversation, first_seq: first.0, at_ms }
    }

    /// Seq of the first message, if the messages were committed.
    #[must_use]
    pub const fn first_seq(self) -> Option<Seq> {
        match self {
            Self::Committed { first_seq, .. } => Some(Seq(first_seq)),
            Self::Accepted { .. } | Self::Refused(_) => None,
        }
    }
}

/// Messages of one device with consecutive numbers, all to one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendRun {
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Number of the first body.
    pub first_number: u64,
    pub to: Target,
    pub bodies: Vec<Body>,
}

convert!(struct SendRun = wire::message::SendRun { group, first_number, to, bodies });

/// Consecutive numbers with the same outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutcomeRun {
    pub first_number: u64,
    pub count: u32,
    pub outcome: Outcome,
}

convert!(struct OutcomeRun = wire::message::OutcomeRun { first_number, count, outcome });

/// Acknowledges sent messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ack {
    pub group: Group,
    /// Every number up to this one has an outcome.
    pub upto: u64,
    /// The latest outcomes.
    pub outcomes: Vec<OutcomeRun>,
    /// The client must send again from this number.
    pub expected: Option<u64>,
    /// The log index that decided the outcomes.
    pub index: u64,
}

convert!(struct Ack = wire::message::Ack {
    group, upto, outcomes, expected, index,
} and { ..Default::default() });

impl Ack {
    #[must_use]
    pub const fn log_index(&self) -> LogIndex {
        LogIndex(self.index)
    }
}

/// The conditions of a search. Empty texts and zeros set no condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Search {
    pub request: u32,
    /// The text contains all of them, see [`rustchat_chat::search::Pattern`].
    pub words: Vec<String>,
    /// `name` or `name@cluster`.
    pub author: String,
    /// `#room`, or the name of the other user of a direct conversation.
    pub place: String,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of messages to return.
    pub limit: u32,
}

convert!(struct Search = wire::message::Search {
    request, words, author, place, after_ms, before_ms, limit,
} and { ..Default::default() });

/// Messages that a search has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matches {
    pub request: u32,
    /// The newest first, each as a run of its own. May be empty.
    pub runs: Vec<Run>,
    /// All later messages have been searched, in milliseconds of UNIX time; 0 if unknown.
    pub back_to_ms: u64,
    /// Number of messages that have been searched.
    pub searched: u64,
}

convert!(struct Matches = wire::message::Matches {
    request, runs, back_to_ms, searched,
} and { ..Default::default() });

#[derive(Clone, PartialEq, Eq)]
pub struct ChangePassword {
    pub request: u32,
    /// `Debug` leaves this out.
    pub old: String,
    /// `Debug` leaves this out.
    pub new: String,
    /// If false, every other device of the user is revoked.
    pub keep_devices: bool,
}

convert!(struct ChangePassword = wire::message::ChangePassword { request, old, new, keep_devices });

impl std::fmt::Debug for ChangePassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChangePassword({}, keep {})", self.request, self.keep_devices)
    }
}

/// Requests history; both seqs are included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fetch {
    pub request: u32,
    pub conversation: ConversationId,
    pub from: u64,
    pub to: u64,
    /// True for a quorum read, false for a local read.
    pub current: bool,
}

convert!(struct Fetch = wire::message::Fetch {
    request, conversation, from, to, current,
} and { with_changes: false });

impl Fetch {
    #[must_use]
    pub const fn first_seq(&self) -> Seq {
        Seq(self.from)
    }

    #[must_use]
    pub const fn last_seq(&self) -> Seq {
        Seq(self.to)
    }
}

/// A device of the user that logs in with a token alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewToken {
    pub device: DeviceId,
    /// BLAKE3 hash of the token.
    pub token_hash: [u8; 32],
    pub label: String,
    /// An IRC client with this token gets no replay of missed messages.
    pub no_replay: bool,
}

convert!(struct NewToken = wire::message::NewToken { device, token_hash, label, no_replay } and { code: Default::default() });

/// How a user's IRC clients connect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IrcAccess {
    /// The answering server first; empty if it has IRC turned off.
    pub hosts: Vec<String>,
    pub port: u16,
    pub tls: bool,
    /// SHA-256 of the server's certificate if clients must pin it, else empty.
    pub fingerprint: Vec<u8>,
    /// The user's valid tokens, each with its label.
    pub tokens: Vec<(DeviceId, String)>,
}

convert!(struct IrcAccess = wire::message::IrcAccess {
    hosts, port, tls, fingerprint, tokens,
} and { ..Default::default() });

/// A presence update for a client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PresenceNews {
    /// Whether these users are online now.
    pub users: BTreeMap<UserId, bool>,
    /// In larger rooms: how many members are online.
    pub rooms: BTreeMap<ConversationId, u32>,
    pub writing: BTreeSet<(ConversationId, UserId)>,
}

convert!(struct PresenceNews = wire::message::PresenceNews {
    users, rooms, writing,
} and { ..Default::default() });

impl PresenceNews {
    /// Merges a later update into this one.
    pub fn merge(&mut self, later: Self) {
        self.users.extend(later.users);
        self.rooms.extend(later.rooms);
        self.writing.extend(later.writing);
    }

    /// Removes and returns the part for one frame: at most `users` users, and everything else.
    #[must_use]
    pub fn take(&mut self, users: usize) -> Self {
        let next = self.users.keys().nth(users).copied();
        let rest = next.map(|next| self.users.split_off(&next)).unwrap_or_default();
        std::mem::replace(self, Self { users: rest, ..Self::default() })
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.users.is_empty() && self.rooms.is_empty() && self.writing.is_empty()
    }
}
