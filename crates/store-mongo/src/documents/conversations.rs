//! Documents of direct conversations, and of their members' cursors.

use super::forms::{Date, Optional, Sparse};
use super::layout::document;
use crate::directory::Directory;
use rustchat_chat::links::UnseenRun;
use rustchat_chat::rows::{Conversation, Mark};

/// The kind of every conversation that is not a room.
pub(super) const DIRECT: &str = "direct";

// Version 0.1.0 needs kind and title.
document!(Conversation, names: Directory {
    id as "_id",
    +kind = DIRECT,
    members,
    +member_names = members.iter().map(|user| names.name(*user)).collect::<Vec<_>>(),
    last_seq,
    +title = "",
    trail: Optional,
    last_at_ms as "last_at": Sparse<Date>,
    space: Sparse,
});

document!(UnseenRun { first_seq, count, device, first_number });

document!(Mark, names: Directory {
    +_id = format!("{conversation}:{user}"),
    conversation,
    user,
    +user_name = names.name(*user),
    delivered,
    read,
});
