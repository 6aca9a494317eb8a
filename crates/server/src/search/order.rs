//! The terms of a search, and whom it is for.

use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::search::Pattern;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::message::ClientFeatures;
use std::collections::BTreeSet;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SearchOrder {
    /// The client's request number.
    pub request: u32,
    /// Only conversations that this user may read are searched.
    pub user: UserId,
    /// The client supports rooms; otherwise rooms are not searched.
    pub rooms: bool,
    /// They decide which refusals the client can decode.
    pub features: ClientFeatures,
    /// Public rooms that the user has not joined are searched, too.
    pub public_rooms: bool,
    pub words: Vec<String>,
    /// Further words, which must not be parts of longer ones.
    pub whole_words: Vec<String>,
    pub author: Option<UserId>,
    pub excluded_authors: BTreeSet<UserId>,
    /// The only conversation to search.
    pub conversation: Option<ConversationId>,
    pub excluded_conversations: BTreeSet<ConversationId>,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of messages to return.
    pub limit: usize,
}

impl SearchOrder {
    /// The conditions on a message's text and sender.
    pub(crate) fn filter(&self) -> HistoryFilter {
        let pattern = Pattern::with_whole_words(&self.words, &self.whole_words).unwrap_or_default();
        HistoryFilter::new(pattern, self.author).excluding(self.excluded_authors.clone())
    }
}
