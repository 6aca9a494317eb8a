//! A webhook request, and what is read from it.

/// Bytes of a body that are kept: a group of several thousand alerts. The rest is only hashed.
pub const KEPT_BYTES: usize = 4 * 1024 * 1024;

/// What matters of an HTTP request.
#[derive(Default)]
pub struct Request {
    /// The beginning of the body.
    pub body: Vec<u8>,
    /// Bytes of the body that were dropped.
    pub dropped: usize,
    /// The body is the beginning of a compressed one, whose length is unknown.
    pub is_partly_unpacked: bool,
    /// A hash of the query and of the body's missing part, which are not shown.
    pub unshown: u64,
    pub content_type: String,
    /// The header that names the kind of event, as `name: value`; empty if there is none.
    pub event: String,
    /// The secret part of the URL.
    pub token: String,
    /// The summary of a known sender's event is followed by its other fields.
    pub shows_all_fields: bool,
}

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Post {
    /// At least one. Each fits into a message, and all fit into one log entry.
    pub texts: Vec<String>,
    pub key: Key,
}

/// The deduplication key, which is the same for all copies of a request. It is computed from the
/// request, because different requests can have the same text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// Identifies an event: if the same thing happens again, it has another key.
    Event(u64),
    /// The state of the alerts that `subject` names. They may fire again with their old start, so
    /// only a repeat of their last state is a copy.
    Alerts { subject: u64, key: u64 },
    /// A hash of the content, which a later event may have again.
    Content(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    NoText,
    UnknownCharset,
    InvalidGzip,
}
