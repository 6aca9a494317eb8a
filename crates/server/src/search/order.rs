//! The terms of a search, and whom it is for.

use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_wire::message::ClientFeatures;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SearchOrder {
    /// The client's request number.
    pub request: u32,
    /// Only conversations of this user are searched.
    pub user: UserId,
    /// The client supports rooms; otherwise rooms are not searched.
    pub rooms: bool,
    /// They decide which refusals the client can decode.
    pub features: ClientFeatures,
    pub words: Vec<String>,
    pub author: Option<UserId>,
    /// The only conversation to search.
    pub conversation: Option<ConversationId>,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of messages to return.
    pub limit: usize,
}
