//! A webhook request, and what is read from it.

/// A longer body is shown as it is. Enough for a group of several thousand alerts.
pub(super) const PARSED_BYTES: usize = 4 * 1024 * 1024;

/// Bytes of a body that are kept; see [`Request::file_bytes`]. The rest is only hashed.
pub fn kept_bytes(file_bytes: usize) -> usize {
    PARSED_BYTES.max(file_bytes)
}

/// The relevant parts of an HTTP request.
#[derive(Default)]
pub struct Request {
    /// The beginning of the body.
    pub body: Vec<u8>,
    /// Bytes of the body that were dropped.
    pub dropped: usize,
    /// The largest file that a text may become; 0: none.
    pub file_bytes: usize,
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
    pub as_json: Option<AsJson>,
}

/// Which documents are posted as JSON, for programs that read the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AsJson {
    /// Those of no known sender or format.
    Unknown,
    All,
}

impl AsJson {
    /// `None` for any other parameter of a query: senders add their own.
    pub fn of_parameter(pair: &str) -> Option<Self> {
        match pair {
            "json=unknown" => Some(Self::Unknown),
            "json=all" => Some(Self::All),
            _ => None,
        }
    }
}

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Post {
    /// At least one. Each fits into a message, and all fit into one log entry.
    pub texts: Vec<String>,
    /// Set if the text does not fit into `texts`, and should be posted instead of them.
    pub long_text: Option<LongText>,
    pub key: Key,
}

/// A text as a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LongText {
    /// Its beginning, and a note if even the file lacks its end.
    pub caption: String,
    pub content: String,
}

/// The deduplication key, which is the same for all copies of a request. It is computed from the
/// request, because different requests can have the same text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// Identifies an event: if the same thing happens again, it has another key.
    Event(u64),
    /// The state of the alerts that `subject` names. They may fire again with their old start, so
    /// only a repeat of their last state is a copy.
    Alerts { subject: u64, key: u64, group: AlertGroup },
    /// A hash of the content, which a later event may have again.
    Content(u64),
}

/// The sender's group, whose members differ from one request to the next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AlertGroup {
    pub hash: u16,
    /// A hash of the only alert that fires, or [`Self::SEVERAL`].
    pub firing: Option<u16>,
    /// The same for the resolved ones.
    pub resolved: Option<u16>,
}

impl AlertGroup {
    pub(super) const SEVERAL: u16 = 0;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    NoText,
    UnknownCharset,
    InvalidGzip,
}
