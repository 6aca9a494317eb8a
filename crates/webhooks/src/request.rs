//! A webhook request, and what is read from it.

use super::reading::{ReadAlert, Warning};
use rustchat_chat::push::{Alert, AlertFields, AlertReport};
use rustchat_chat::text::alert_state::StateLabel;
use rustchat_chat::text::units::size_in_words;
use rustchat_photos::location_warning;
use std::fmt::Display;

pub use rustchat_chat::rows::HookLayout as Layout;

/// A longer body is shown as it is. Enough for a group of several thousand alerts.
pub const PARSED_BYTES: usize = 4 * 1024 * 1024;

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
    /// The value of that header, or of a similar one. Only headlines use it, and no key.
    pub topic: String,
    /// The secret part of the URL.
    pub token: String,
    /// The summary of a known sender's event is followed by its other fields.
    pub shows_all_fields: bool,
    pub as_json: Option<AsJson>,
    pub layout: Layout,
    /// The hook calls people, so its post needs [`Post::alert`].
    pub calls_people: bool,
    pub fields: AlertFields,
    /// The post needs [`Post::explanation`].
    pub is_dry_run: bool,
    /// Bytes of the largest attachment; 0: the cluster takes no files.
    pub largest_file: u64,
    /// Makes the body a file of this name; empty if the sender gives none.
    pub file_name: String,
    /// The files that were separated from the body.
    pub attachments: Vec<Attachment>,
}

impl Request {
    pub(super) fn takes_files(&self) -> bool {
        self.largest_file > 0 && self.layout == Layout::Headline && self.as_json.is_none()
    }
}

/// A file that came with a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment {
    pub name: String,
    /// Its offset in the contents of all files of the request.
    pub start: u64,
    pub size: u64,
    pub(super) is_whole: bool,
    /// Up to [`rustchat_photos::SNIFFED_BYTES`].
    pub(super) beginning: Vec<u8>,
}

impl Attachment {
    /// The line that is posted in place of the file.
    pub fn note(&self, why: impl Display) -> String {
        format!("({}, {}, was left out: {why})", self.name, size_in_words(self.size))
    }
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
    /// Each fits into a message, and all fit into one log entry. Only a post with files has none.
    pub texts: Vec<String>,
    /// Set if the text does not fit into `texts`, and should be posted instead of them.
    pub long_text: Option<LongText>,
    pub attachments: Vec<Attachment>,
    /// The bytes of the attachments, unless they were separated before the request was read.
    pub contents: Vec<u8>,
    pub key: Key,
    /// The coloured states of each of `texts`.
    pub labels: Vec<Vec<StateLabel>>,
    pub report: AlertReport,
    /// The report's alerts in readable form.
    pub explanation: Vec<ReadAlert>,
    /// The whole request as one alert, for data format 7.
    pub alert: Option<Alert>,
    pub warnings: Vec<Warning>,
}

impl Post {
    /// The warnings for the sender, including those about the attachments.
    pub fn warning_texts(&self) -> Vec<String> {
        let locations = self
            .attachments
            .iter()
            .filter_map(|file| location_warning(&file.name, &file.beginning));
        self.warnings.iter().map(ToString::to_string).chain(locations).collect()
    }
}

/// A text as a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LongText {
    /// Its beginning, and a note if even the file lacks its end.
    pub caption: String,
    /// The coloured states of the caption.
    pub labels: Vec<StateLabel>,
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
