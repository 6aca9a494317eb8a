//! Reads and searches of the history.

use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::messages::Run;

/// Requests history; both seqs are included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fetch {
    pub request: u32,
    pub conversation: ConversationId,
    pub from: Seq,
    pub to: Seq,
    /// True for a quorum read, false for a local read.
    pub current: bool,
    /// Also asks for the messages' edits and reactions that come after the page.
    pub with_changes: bool,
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
