//! The feeds that a client has subscribed to, and how far it has got them.

use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_wire::message::{Details, Security};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;
use tokio::time::Instant;

#[derive(Debug, Default)]
pub(super) struct Feeds {
    /// The conversations whose last sent details were not empty; `None` if the client wants none.
    pub detailed: Option<BTreeSet<ConversationId>>,
    /// Those of them with urgent messages.
    pub urgent: BTreeMap<ConversationId, UrgentFeed>,
    pub directory: Option<DirectoryFeed>,
    pub has_suggested_name: bool,
    /// The security state that the client was last told of.
    pub security: Security,
    /// The client has not pinged since its last security warning.
    pub has_unconfirmed_warning: bool,
}

#[derive(Debug)]
pub(super) struct UrgentFeed {
    /// The last sent details, without other recipients than the user.
    pub own_part: Details,
    /// How long the progress of the others is collected.
    pub delay: Duration,
    pub due: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct DirectoryFeed {
    /// The client has all changes up to this log time.
    pub since_ms: u64,
    pub scan: Option<Scan>,
}

/// A pass over the users, a frame at a time. Changes during it arrive as events.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scan {
    pub after: Bound<UserId>,
    /// Log time at its start; 0 in a format that does not record when entries change.
    pub began_ms: u64,
}
