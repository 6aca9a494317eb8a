//! Other clusters in a server's status.

use crate::code::{Code, LinkConnection, LinkTrust};
use rustchat_chat::ids::ClusterId;

/// Another cluster as one server sees it. Most of this is in the log, but only the leader has a
/// connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkView {
    /// The name after the `@` in user names here; empty until the cluster is trusted.
    pub name: String,
    /// The name that the cluster gives itself.
    pub announced: String,
    pub cluster: ClusterId,
    /// Fingerprint of its certificate authority's key, `SHA256:…`.
    pub key: String,
    /// `host:port` of its server that answered last.
    pub address: String,
    /// Time of that answer, in milliseconds of UNIX time.
    pub heard_at_ms: u64,
    pub trust: Code<LinkTrust>,
    pub line: Code<LinkConnection>,
    /// Why the link is stopped or the connection is down; else empty.
    pub why: String,
    /// Duration of the last request to it, in microseconds.
    pub round_trip_us: Option<u64>,
    /// Position of its last imported export.
    pub imported: u64,
    /// Position of its last export, as it last reported.
    pub theirs: Option<u64>,
    /// Position of the last export to it.
    pub exported: u64,
    /// Position of the last export that it has imported, as it last reported to this server.
    pub taken: Option<u64>,
    /// Milliseconds since that report.
    pub taken_ms: Option<u64>,
    /// Number of its exports that broke a rule.
    pub turned_down: u64,
    /// Number of its unreadable answers since this server started.
    pub broken: u64,
    /// `None` from versions that do not report it.
    pub undelivered: Option<Undelivered>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Undelivered {
    /// Number of messages from here that the other cluster has turned down.
    pub refused: u64,
    /// When either cluster last turned down a direct message, in milliseconds of UNIX time; 0: never.
    pub last_ms: u64,
}
