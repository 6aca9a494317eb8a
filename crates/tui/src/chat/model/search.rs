//! The last search and its results.

use crate::editor::Editor;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::push::Urgency;
use rustchat_chat::search::Pattern;
use rustchat_client_core::SearchQuery;
use rustchat_wire::message::FoundRoom;
use std::collections::BTreeMap;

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

/// A condition that the user turns on or off instead of typing it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Toggle {
    WholeWords,
    HideBots,
}

impl Toggle {
    pub(crate) const ALL: [Self; 2] = [Self::WholeWords, Self::HideBots];

    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::WholeWords => "whole words",
            Self::HideBots => "hide bots",
        }
    }

    /// Reads an option of `/search`, such as `--hide-bots` or `--no-hide-bots`. Returns the toggle
    /// and whether to turn it on.
    pub(crate) fn parse_option(word: &str) -> Option<(Self, bool)> {
        match word {
            "--whole-words" => Some((Self::WholeWords, true)),
            "--no-whole-words" => Some((Self::WholeWords, false)),
            "--hide-bots" => Some((Self::HideBots, true)),
            "--no-hide-bots" => Some((Self::HideBots, false)),
            _ => None,
        }
    }
}

/// Which toggles are on. They apply to every search until the client exits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Toggles {
    whole_words: bool,
    hide_bots: bool,
}

impl Toggles {
    pub(crate) const fn is_on(self, toggle: Toggle) -> bool {
        match toggle {
            Toggle::WholeWords => self.whole_words,
            Toggle::HideBots => self.hide_bots,
        }
    }

    pub(crate) const fn set(&mut self, toggle: Toggle, on: bool) {
        match toggle {
            Toggle::WholeWords => self.whole_words = on,
            Toggle::HideBots => self.hide_bots = on,
        }
    }

    pub(crate) fn apply_to(self, query: SearchQuery) -> SearchQuery {
        let query = if self.whole_words { query.with_whole_words() } else { query };
        SearchQuery { hide_bots: self.hide_bots, ..query }
    }
}

/// A way in which the results differ from what the user expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caveat {
    /// The server cannot search rooms that the user has not joined.
    OnlyJoinedRooms,
    /// Only the directory says who is a bot, and no server has sent it yet.
    BotsUnknown,
}

impl Caveat {
    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::OnlyJoinedRooms => "Old server: unjoined rooms were not searched",
            Self::BotsUnknown => "Bots cannot be hidden until a server answers",
        }
    }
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
    pub toggles: Toggles,
    /// The query to run instead if the server cannot search unjoined rooms. `None` if the user has
    /// asked for something else that such a server lacks.
    pub fallback: Option<SearchQuery>,
    pub caveat: Option<Caveat>,
    pub hits: Vec<Hit>,
    /// The rooms of the hits that the user has not joined.
    pub rooms: BTreeMap<ConversationId, FoundRoom>,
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
            self.rooms.clear();
            self.selected = 0;
        }
    }

    pub(crate) fn remove_hits_in(&mut self, conversation: ConversationId) {
        self.hits.retain(|hit| hit.conversation != conversation);
        self.selected = self.selected.min(self.hits.len().saturating_sub(1));
    }
}
