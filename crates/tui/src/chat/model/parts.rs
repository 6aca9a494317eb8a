//! The small values of which a conversation's state consists.

use super::message::At;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_client_core::LocalId;

/// How the text in the input is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IntentKind {
    Reply,
    Edit,
    React,
}

/// A reply, an edit or a reaction that is being written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Intent {
    pub kind: IntentKind,
    pub message: MessageId,
    /// The draft that an edit or a reaction has replaced in the input.
    pub draft: String,
}

/// A page that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PageRequest {
    /// Its last sequence number. Later messages in the answer are changes.
    pub to: Seq,
    /// The conversation's last sequence number at that time. The answer has all changes up to it.
    pub as_of: Seq,
}

/// Servers do not report what retention removes, so the oldest loaded messages are requested again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetentionCheck {
    /// Nothing is loaded yet.
    Unplanned,
    /// Due at this Unix time in milliseconds.
    At(u64),
    /// The last answer has removed messages, so the next ones may be gone, too.
    Again,
}

/// The request for a quoted message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuoteRequest {
    /// Waits for its answer; the conversation's last sequence number at the time of the request.
    Open(Seq),
    /// It has failed, and is not repeated before this Unix time in milliseconds.
    Failed(u64),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Selection {
    pub at: At,
    /// Which of its links was copied last, from 1; 0 before the first.
    pub link: usize,
    /// The message's details, once the user has asked for them.
    pub details: Vec<String>,
    /// Letters are commands for it. Otherwise it is only marked, and they go to the input.
    pub has_keys: bool,
}

/// Identifies a conversation on this screen, even before it has a conversation ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ChatKey(pub u32);

/// A user or room known only by name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnresolvedName {
    /// In lower case; a room's begins with `#`.
    pub name: String,
    /// A lookup of the name is in progress.
    pub asked: bool,
    /// No user or room has this name.
    pub missing: bool,
}

/// A line from the program in a conversation, such as a failover or the answer to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notice {
    /// Sequence number of the message it follows.
    pub after: Seq,
    /// The newest unsent own message at that time; the notice stays below it, too.
    pub below: Option<LocalId>,
    /// When the last part was added. Unix time in milliseconds.
    pub at_ms: u64,
    /// Later related events are appended here.
    pub parts: Vec<String>,
    /// Whether later events may be appended.
    pub folds: bool,
}

/// The line `── n new ──`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnreadLine {
    /// The message below it.
    pub first: Seq,
    pub count: u64,
}

/// The state of a conversation when the user was last notified of it, or saw it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Notified {
    pub alerts: u64,
    pub last_seq: Seq,
}

/// Counts of own messages that are not committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnsentCounts {
    pub waiting: usize,
    pub failed: usize,
}

/// Scroll position of the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scroll {
    /// Follows the last message.
    Bottom,
    /// The first visible line is `line` lines below the first line of message `seq`; negative means
    /// above.
    At {
        /// Sequence number of a message, or `Seq::MAX` for the rows after the last one.
        seq: Seq,
        line: i64,
    },
}
