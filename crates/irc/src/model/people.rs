//! The presence of a client's user, and the other users that the client follows.

use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct People {
    /// This connection does not make its user online.
    pub is_hidden: bool,
    /// The list of `MONITOR`, by account.
    pub monitored: BTreeMap<String, Monitored>,
    /// The client has all changes of profiles before this log time.
    pub known_ms: u64,
}

pub(crate) struct Monitored {
    /// As the client wrote it.
    pub nick: String,
    /// The last answer to the client; `None` if an answer is due.
    pub is_online: Option<bool>,
}
