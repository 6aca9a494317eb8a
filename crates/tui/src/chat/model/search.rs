//! The last search and its results.

use crate::editor::Editor;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::search::Pattern;

/// A message that was found. All texts are untrusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hit {
    pub conversation: ConversationId,
    pub seq: Seq,
    /// Unix time in milliseconds.
    pub at_ms: u64,
    pub sender: UserId,
    /// Only in rooms.
    pub sender_name: String,
    pub text: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Progress {
    /// No search has run yet.
    #[default]
    Nothing,
    /// All messages after this time were searched; 0 if unknown. Unix time in milliseconds.
    Looking(u64),
    /// `more`: older messages match, too, or may do so.
    Done {
        more: bool,
    },
    Failed(String),
}

/// The last search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Search {
    /// The query being typed.
    pub query: Editor,
    /// The query of the results.
    pub asked: String,
    pub pattern: Pattern,
    pub hits: Vec<Hit>,
    pub selected: usize,
    pub progress: Progress,
    /// Grows with each search.
    pub number: u32,
}
