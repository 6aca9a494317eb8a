//! The limit that a client can set on the replay of missed messages.

use rustchat_chat::ids::{ConversationId, SeqRange};
use std::collections::BTreeMap;

/// Follows the username in `USER`, as in `alice/replay=50`. Every client has a setting for the
/// username, and the choice needs no stored state.
const OPTION: &str = "/replay=";

#[derive(Debug, Default)]
pub(crate) struct Replay {
    /// The most messages that the client wants replayed in each conversation.
    pub limit: Option<u64>,
    /// The device has no replay position yet.
    pub is_first_login: bool,
    /// What this login's replay has left out.
    pub omitted: BTreeMap<ConversationId, SeqRange>,
    /// Conversations in which the client's position is unknown, because their replicas are down.
    pub unavailable: Vec<ConversationId>,
    /// The client has been told of `omitted` and `unavailable`.
    pub is_reported: bool,
}

/// Splits a username into the name and the value of the replay option.
pub(crate) fn split_username(username: &str) -> (&str, Option<&str>) {
    username.split_once(OPTION).map_or((username, None), |(name, limit)| (name, Some(limit)))
}
