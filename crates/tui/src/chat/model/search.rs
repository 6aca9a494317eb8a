//! The last search and its results.

use crate::editor::Editor;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::push::Urgency;
use rustchat_chat::search::Pattern;

/// A message that was found. All texts are untrusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hit {
    pub conversation: ConversationId,
    pub seq: Seq,
    /// Unix time in milliseconds.
    pub at_ms: u64,
    pub sender: UserId,
    /// May be empty outside rooms.
    pub sender_name: String,
    pub text: String,
    pub urgency: Option<Urgency>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum SearchProgress {
    /// No search has run yet.
    #[default]
    Nothing,
    /// All messages after this time were searched; 0 if unknown. Unix time in milliseconds.
    Looking(u64),
    /// `more`: older messages match, too, or may do so.
    Done {
        more: bool,
    },
    /// No server answers, so only the messages on this machine were searched.
    Offline,
    Failed(String),
}

/// The last search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Search {
    /// The query being typed.
    pub query: Editor,
    /// The query that was searched for last.
    pub asked: String,
    /// The words of the results that are shown.
    pub pattern: Pattern,
    /// The words of a search that has not answered yet. Until it does, the previous results stay.
    pub next_pattern: Option<Pattern>,
    pub hits: Vec<Hit>,
    pub selected: usize,
    pub progress: SearchProgress,
    /// Grows with each search.
    pub number: u32,
}

impl Search {
    /// Removes the previous results, if the search that replaces them has not done so yet.
    pub(crate) fn begin_results(&mut self) {
        if let Some(pattern) = self.next_pattern.take() {
            self.pattern = pattern;
            self.hits.clear();
            self.selected = 0;
        }
    }
}
