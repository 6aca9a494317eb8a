//! Why a page does not reach somebody, and the warnings that tell a sender.

use crate::text::time::rfc3339;
use std::fmt;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// With this cause and the next three, the user is still paged in an open client.
    #[default]
    NoSubscription,
    PushRejected,
    PushDelayed,
    PushPaused,
    Away,
    NotInRoom,
    Disabled,
    NoSuchUser,
    Bot,
    OtherCluster,
    EmptyTeam,
    /// The name is a count of further people.
    TooMany,
    /// An edit added the name after the message had stopped paging.
    Ended,
}

impl Cause {
    const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::NoSubscription => ("no_subscription", "no push"),
            Self::PushRejected => ("push_rejected", "push rejected"),
            Self::PushDelayed => ("push_delayed", "push not getting through"),
            Self::PushPaused => ("push_paused", "push paused"),
            Self::Away => ("away", "away"),
            Self::NotInRoom => ("not_in_room", "not in the room"),
            Self::Disabled => ("disabled", "disabled"),
            Self::NoSuchUser => ("no_such_user", "no such user or team"),
            Self::Bot => ("bot", "a bot"),
            Self::OtherCluster => ("other_cluster", "in another cluster"),
            Self::EmptyTeam => ("empty_team", "team without members"),
            Self::TooMany => ("too_many", "too many people"),
            Self::Ended => ("ended", "paging had already ended"),
        }
    }

    /// The stable name, for programs.
    pub const fn code(self) -> &'static str {
        self.words().0
    }

    /// Whether only the user's phone is out of reach, so that an open client still pages them.
    pub const fn is_about_push(self) -> bool {
        matches!(
            self,
            Self::NoSubscription | Self::PushRejected | Self::PushDelayed | Self::PushPaused
        )
    }
}

/// Somebody whom a message addresses, but who cannot be paged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unreached {
    pub name: String,
    pub cause: Cause,
    /// Set with [`Cause::Away`].
    pub until_ms: Option<u64>,
}

impl Unreached {
    pub(crate) fn new(name: impl Into<String>, cause: Cause) -> Self {
        Self { name: name.into(), cause, until_ms: None }
    }

    /// The cause in a few words, for people.
    pub fn reason(&self) -> String {
        let (_, words) = self.cause.words();
        self.until_ms
            .map_or_else(|| words.to_owned(), |ms| format!("{words} until {}", rfc3339(ms)))
    }
}

impl fmt::Display for Unreached {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name, self.reason())
    }
}

/// Tells a user that their action has an effect on paging that they may not expect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PagingWarning {
    NotPaged(Vec<Unreached>),
    /// An ordinary message mentions a team, but not all its members are notified.
    NotNotified(Vec<Unreached>),
    /// After an `ack`, this many urgent messages of the conversation still page its author.
    StillPaged(u64),
    /// A response also covered this many messages that were merged into its own.
    AlsoAcknowledged(u64),
    /// A response that names no message applied to one from this sender that had only just arrived.
    AcknowledgedUnread(String),
    /// The author has edited an urgent message that somebody had acknowledged.
    EditedAfterAcknowledgement,
    /// The user acknowledged a drill without proving that its push arrived.
    DrillNeedsCode,
    WrongDrillCode,
    /// The user has logged out another device, which had a push subscription.
    SubscriptionEnded,
    /// See [`crate::rows::Profile::has_lost_push`].
    PushLost,
    /// The push services reject all of the user's subscriptions.
    PushRejected,
    /// The name for which a team's new members were rejected.
    InvalidMember(String),
    /// The user has chosen to follow more threads in a room than their row can list.
    OldestThreadUnfollowed,
}

impl fmt::Display for PagingWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |people: &[Unreached]| {
            people.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        };
        match self {
            Self::NotPaged(people) => {
                write!(f, "cannot page {}: reach them another way", list(people))
            }
            Self::NotNotified(people) => write!(f, "your mention does not notify {}", list(people)),
            Self::StillPaged(1) => {
                f.write_str("1 urgent message here still pages you: read it, then send `ack`")
            }
            Self::StillPaged(count) => write!(
                f,
                "{count} urgent messages here still page you: read them, then send `ack` for the \
                 oldest, or `ack all`"
            ),
            Self::AlsoAcknowledged(count) => write!(
                f,
                "too many alerts are open to page for each: your response also covers {count} \
                 earlier messages of this webhook, so read them in the room"
            ),
            Self::AcknowledgedUnread(sender) => write!(
                f,
                "you have acknowledged an urgent message from {sender} that had only just arrived: \
                 make sure that you have read it"
            ),
            Self::EditedAfterAcknowledgement => f.write_str(
                "those who have acknowledged this message are not paged for your edit: if they \
                 must see it, send a new urgent message",
            ),
            Self::DrillNeedsCode => f.write_str(
                "to pass the drill, tap its push notification, or send `ack` and the code from it",
            ),
            Self::WrongDrillCode => f.write_str(
                "this is not the code in the drill's push notification: check it and send it again",
            ),
            Self::InvalidMember(name) => {
                write!(f, "{name} is unknown, disabled or a bot, so the team is unchanged")
            }
            Self::OldestThreadUnfollowed => write!(
                f,
                "you can follow {} threads in a room without writing in them, so you no longer \
                 follow the least recently active one",
                crate::limits::FOLLOWED_THREADS
            ),
            Self::PushLost => f.write_str(
                "your push subscription has ended, so pages do not reach your phone: turn push on \
                 again, in a browser or with ntfy",
            ),
            Self::PushRejected => f.write_str(
                "your push service rejects notifications, so pages do not reach your phone: \
                 subscribe again, and send a test",
            ),
            Self::SubscriptionEnded => f.write_str(
                "a device that you logged out received your push notifications: to be paged, turn \
                 push or `rustchat ntfy` on again",
            ),
        }
    }
}
