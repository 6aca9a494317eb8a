//! Reads and searches of the history.

use super::conversations::ConversationInfo;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::Pin;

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
    /// Further words, which must not be parts of longer ones.
    pub whole_words: Vec<String>,
    pub excluded_authors: Vec<String>,
    pub excluded_places: Vec<String>,
    pub hide_bots: bool,
    /// Also searches the public rooms that the user has not joined.
    pub public_rooms: bool,
}

impl Search {
    /// Whether version 0.4.0 would ignore some of the conditions.
    pub const fn needs_full_search(&self) -> bool {
        let has_exclusions = !self.excluded_authors.is_empty() || !self.excluded_places.is_empty();
        has_exclusions || !self.whole_words.is_empty() || self.hide_bots || self.public_rooms
    }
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
    /// The rooms of `runs` that the user has not joined.
    pub rooms: Vec<FoundRoom>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundRoom {
    pub id: ConversationId,
    /// Without the `#`.
    pub name: String,
    pub is_archived: bool,
}

/// A room that the user may read, whether or not they have joined it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoomPreview {
    pub request: u32,
    pub room: ConversationInfo,
    /// The newest last.
    pub pins: Vec<Pin>,
}
