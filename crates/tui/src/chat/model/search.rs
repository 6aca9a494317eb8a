//! The last search and its results.

use super::Model;
use crate::editor::Editor;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::search::Pattern;
use rustchat_client_core::SearchQuery;
use std::cmp::Reverse;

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
    pub progress: Progress,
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

impl Model {
    /// Searches the loaded messages. Returns the newest first.
    pub(crate) fn loaded_hits(&self, query: &SearchQuery) -> Vec<Hit> {
        let pattern = Pattern::new(&query.words).unwrap_or_default();
        let most = if query.limit == 0 { limits::SEARCH_RESULTS } else { query.limit as usize };
        let mut scratch = String::new();
        let mut hits = Vec::new();
        for chat in &self.chats {
            let Some(conversation) = chat.id else { continue };
            let place = chat.peer.map_or_else(|| chat.title.clone(), |peer| chat.name_of(peer));
            let found = chat.messages.range(..).rev().filter_map(|(seq, message)| {
                if chat.is_deleted(message) {
                    return None;
                }
                let text = chat.text_of(message)?;
                let text = pattern.matches(text.as_bytes(), &mut scratch).then_some(text)?;
                let sender = message.sender;
                let is_own = Some(sender) == self.me;
                let sender_name = if is_own { self.name.clone() } else { chat.name_of(sender) };
                let at_ms = message.at_ms;
                query.selects(&sender_name, &place, at_ms).then(|| {
                    let text = text.to_owned();
                    Hit { conversation, seq: *seq, at_ms, sender, sender_name, text }
                })
            });
            hits.extend(found.take(most));
        }
        hits.sort_by_key(|hit| Reverse((hit.at_ms, hit.conversation, hit.seq)));
        hits.truncate(most);
        hits
    }
}
