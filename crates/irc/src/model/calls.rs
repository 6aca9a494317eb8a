//! The unanswered urgent messages that the user has sent or received.

use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::push::Cause;
use std::collections::{BTreeMap, BTreeSet};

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
    /// The last known round of each call. A different one causes a reminder.
    pub rounds: BTreeMap<Call, u32>,
    /// The user's own calls whose recipient is known to be unreachable, each with the cause.
    pub unreached: BTreeSet<(Call, Cause)>,
    /// The last mention that the user was told of, in each room to which they are only invited.
    pub mentions_of_invitee: BTreeMap<ConversationId, Seq>,
    /// Nothing has happened since `rounds` was compared with the state.
    pub is_current: bool,
}
