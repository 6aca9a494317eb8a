//! The requester of a change, and its target conversation.

use crate::ids::{ConversationId, DeviceId, UserId};

/// The session that requests a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionRef {
    pub device: DeviceId,
    /// The epoch of the session's login.
    pub epoch: u64,
}

/// The requester of a room change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requester {
    User {
        user: UserId,
        /// The requesting session, which must belong to this user.
        by: SessionRef,
    },
    /// An administrator. Roles in the room do not restrict them.
    Operator,
}

/// The destination of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// An existing conversation.
    Conversation(ConversationId),
    /// The direct conversation with a user; the first message creates it.
    User(UserId),
}
