//! The urgent messages that wait for an answer from the user, or to the user.

use rustchat_chat::ids::{ConversationId, Seq, UserId};
use std::collections::BTreeMap;

/// An urgent message and one of its recipients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Call {
    pub conversation: ConversationId,
    pub seq: Seq,
    pub sender: UserId,
    pub recipient: UserId,
}

#[derive(Default)]
pub(crate) struct Calls {
    pub rounds: BTreeMap<Call, u32>,
    /// Nothing has happened since `rounds` was compared with the state.
    pub is_current: bool,
}
