//! The codes in statuses and events, each with its text on the wire, in files and in output. The
//! texts never change.

use std::fmt;

/// A code as it was sent. Codes of newer versions keep their text, so that they are shown as sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Code<T> {
    Known(T),
    /// Empty if none was sent.
    Unknown(String),
}

/// The codes of one field that this version knows.
pub trait KnownCode: Copy + PartialEq + 'static {
    fn text(self) -> &'static str;

    /// `None` for codes of newer versions.
    fn parse(text: &str) -> Option<Self>;
}

impl<T: KnownCode> Code<T> {
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(code) => code.text(),
            Self::Unknown(text) => text,
        }
    }

    pub fn known(&self) -> Option<T> {
        match self {
            Self::Known(code) => Some(*code),
            Self::Unknown(_) => None,
        }
    }

    /// Whether none was sent.
    pub fn is_empty(&self) -> bool {
        self.as_str().is_empty()
    }
}

impl<T> Default for Code<T> {
    fn default() -> Self {
        Self::Unknown(String::new())
    }
}

impl<T: KnownCode> PartialEq<T> for Code<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: KnownCode> From<T> for Code<T> {
    fn from(code: T) -> Self {
        Self::Known(code)
    }
}

impl<T: KnownCode> From<String> for Code<T> {
    fn from(text: String) -> Self {
        T::parse(&text).map_or(Self::Unknown(text), Self::Known)
    }
}

impl<T: KnownCode> From<&str> for Code<T> {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl<T: KnownCode> fmt::Display for Code<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

/// Defines an enum whose variants each have a text.
macro_rules! codes {
    ($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $variant:ident = $text:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name {
            $($(#[$doc])* $variant,)*
        }

        impl $name {
            pub const ALL: [Self; [$($text),*].len()] = [$(Self::$variant),*];

            pub const fn code(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)*
                }
            }
        }

        impl KnownCode for $name {
            fn text(self) -> &'static str {
                self.code()
            }

            fn parse(text: &str) -> Option<Self> {
                Self::ALL.into_iter().find(|code| code.code() == text)
            }
        }
    };
}

codes! {
    /// A server's part in its cluster.
    #[derive(Default)]
    Role {
        Follower = "follower",
        PreCandidate = "precandidate",
        Candidate = "candidate",
        Leader = "leader",
        #[default]
        Learner = "learner",
        /// The server waits for its database and does not take part in Raft.
        Down = "down",
    }
}

codes! {
    /// A port for programs other than rustchat. Its code is the name of its setting.
    GatewayKind {
        Web = "web",
        Hooks = "hooks",
        Irc = "irc",
    }
}

codes! {
    GatewayState {
        On = "on",
        /// It listens, but clients cannot use it under one of its addresses, or under any.
        Unusable = "unusable",
        /// Its setting is `off`.
        Off = "off",
        /// It is off because no setting names it.
        Unset = "unset",
    }
}

codes! {
    GatewayFault {
        /// No certificate could be loaded, or the one in use is not valid now.
        CertificateUnusable = "certificate_unusable",
        /// The certificate lacks a host of the server's URLs.
        NameMissing = "name_missing",
        /// The certificate in use is valid, but its files could not be loaded again.
        RenewalFailed = "renewal_failed",
        /// A page from an unknown address has asked for a WebSocket. Anybody can cause this.
        OriginRefused = "origin_refused",
        /// The server has not received its first certificate by ACME yet.
        CertificatePending = "certificate_pending",
        /// Its last order by ACME has failed. An earlier certificate may still be valid.
        OrderFailed = "order_failed",
    }
}

codes! {
    /// The subject of an event. "This node" is the one that reports it.
    EventKind {
        /// This node campaigns: no leader was heard within the election timeout, or a majority
        /// connected without having one.
        Timeout = "timeout",
        /// This node asked a peer for a pre-vote.
        PreVoteRequested = "prevote_asked",
        /// A peer answered this node's request for a pre-vote.
        PreVoteAnswered = "prevote",
        /// This node answered a peer's request for a pre-vote.
        PreVoted = "prevoted",
        /// This node asked a peer for its vote.
        VoteRequested = "vote_asked",
        /// A peer answered this node's request for a vote.
        VoteAnswered = "vote",
        /// This node gave its vote to a peer, or refused it.
        Voted = "voted",
        /// This node became leader.
        Elected = "elected",
        /// This node stopped leading.
        SteppedDown = "stepped_down",
        /// This node follows a new leader, or hears from the previous one again.
        NewLeader = "new_leader",
        /// This node no longer knows a leader.
        LostLeader = "lost_leader",
        /// Leadership is being transferred.
        Transfer = "transfer",
        /// The membership changed.
        Member = "member",
        /// This node was drained, or its drain was ended.
        Drain = "drain",
        Started = "started",
        Stopping = "stopping",
        /// Audit trail only: an administrator ran a command on this node.
        Admin = "admin",
        /// Audit trail only: a user logged in here.
        Login = "login",
        /// Audit trail only: a login or an admin command was not allowed.
        Refused = "refused",
        /// The data disk is nearly full, full or slow, or has recovered.
        Disk = "disk",
        /// This node's data differs from that of the others.
        Storage = "storage",
        /// Reserved for links to other clusters.
        Link = "link",
    }
}

impl EventKind {
    /// Whether the event is a single request or answer of an election.
    pub const fn is_detail(self) -> bool {
        matches!(
            self,
            Self::PreVoteRequested
                | Self::PreVoteAnswered
                | Self::PreVoted
                | Self::VoteRequested
                | Self::VoteAnswered
                | Self::Voted
        )
    }
}

codes! {
    /// Why something happened.
    Cause {
        /// There has been no leader yet, as far as this process knows.
        NoLeader = "no_leader",
        /// The leader was silent, although it is connected.
        Timeout = "timeout",
        /// The connection with the leader was lost.
        ConnectionLost = "connection_lost",
        /// Leadership was transferred.
        Transfer = "transfer",
        /// An administrator requested it.
        Operator = "operator",
        /// The leader was shut down.
        LeaderStopped = "leader_stopped",
        /// No majority answered the leader any more.
        QuorumAckLost = "quorum_ack_lost",
        /// Another server leads in a newer term.
        NewerTerm = "newer_term",
        /// The other servers could commit much more quickly than the leader.
        SlowLeader = "slow_leader",
        /// Refused: the candidate's log is behind.
        LogBehind = "log_behind",
        /// Refused: the candidate's term is behind.
        TermBehind = "term_behind",
        /// Refused: a leader is alive.
        LeaderAlive = "leader_alive",
        /// Refused: the vote of this term went to another candidate.
        AlreadyVoted = "already_voted",
        /// Refused for another reason.
        Refused = "refused",
        NotAnswered = "not_answered",
    }
}

codes! {
    /// The decision of this cluster's administrators about another one.
    LinkTrust {
        Seen = "seen",
        Trusted = "trusted",
        Distrusted = "distrusted",
        /// Nothing is imported until an administrator resumes the link.
        Stopped = "stopped",
    }
}

codes! {
    /// The connection on which a server pulls from another cluster.
    LinkConnection {
        Idle = "idle",
        Connecting = "connecting",
        Up = "up",
        Down = "down",
    }
}
