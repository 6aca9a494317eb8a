//! The typed metadata of a message. The server that receives a text interprets it once, and apply
//! and the clients read the fields. Metadata is stored from [`Feature::Paging`] on. Only
//! [`Metadata::portable`] fields reach other clusters.
//!
//! [`Feature::Paging`]: crate::feature::Feature::Paging

use crate::ids::{MessageId, Seq, UserId};
use crate::limits;
use crate::messages::mention_spans::MentionSpan;
use crate::push::alert::Alert;
use crate::push::urgency::Urgency;
use crate::text::alert_state::{self, StateLabel};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// In a send, the message asks to page people. In the history, it did.
    pub urgency: Option<Urgency>,
    /// Only in a send. Apply replaces it with `acknowledgements`.
    pub response: Option<Response>,
    /// The acknowledgements that this message made, or that this system message records.
    pub acknowledgements: Vec<Acknowledgement>,
    /// This system message says that nobody acknowledged the urgent message that it refers to.
    pub is_unanswered: bool,
    /// This system message says that its sender cancelled the urgent message that it refers to.
    pub is_cancelled: bool,
    /// The alerts of the webhook request. The list of a large group may be incomplete.
    pub alerts: Vec<Alert>,
    /// The parts of a bot's text that name the state of an alert, in order.
    pub labels: Vec<StateLabel>,
    /// The root of the thread of a reply, of its tombstone, or of the reply that a deletion removes.
    pub thread: Option<MessageId>,
    /// The reply quotes nothing. It refers to the root only for readers that know no threads.
    pub is_unquoted: bool,
    /// Only in the log: those who wrote in the thread before.
    pub thread_writers: Vec<UserId>,
    /// Only in the log: the earlier writers could not be listed, so any reader may be one.
    pub has_unknown_writers: bool,
    /// Only from a client: how long ago the message was written.
    pub waited_ms: Option<u64>,
    /// When a delayed message was written, in milliseconds of UNIX time.
    pub written_at_ms: Option<u64>,
    /// The mentions in a person's text, in order.
    pub mentions: Vec<MentionSpan>,
}

/// A text that responds to a page. `to` is the name before it, or empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    /// `ack`
    Acknowledge { to: String },
    /// `ack all`
    AcknowledgeAll { to: String },
    /// `take`
    Take { to: String },
    /// `ack 123456`
    DrillCode(u32),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Acknowledgement {
    /// The urgent message, in the same conversation.
    pub seq: Seq,
    /// The recipient's name at that time.
    pub name: String,
    pub at_ms: u64,
    /// The recipient took the message, which stopped paging the others.
    pub is_taken: bool,
}

impl Metadata {
    pub(super) fn of_text(text: &[u8], is_from_bot: bool) -> Self {
        // Only an administrator's command starts a drill.
        let urgency = Urgency::of(text).filter(|urgency| *urgency == Urgency::Urgent);
        Self { urgency, response: Response::of(text), ..Self::of_edit(text, is_from_bot) }
    }

    pub(super) fn of_edit(text: &[u8], is_from_bot: bool) -> Self {
        let text = if is_from_bot { str::from_utf8(text).ok() } else { None };
        Self { labels: text.map(alert_state::find).unwrap_or_default(), ..Self::default() }
    }

    /// The fields that mean the same in every cluster.
    pub(crate) fn portable(&self) -> Self {
        Self {
            thread: self.thread,
            is_unquoted: self.is_unquoted,
            written_at_ms: self.written_at_ms,
            mentions: self.mentions.iter().take(limits::MENTION_SPANS).cloned().collect(),
            ..Self::default()
        }
    }

    /// Whether [`Self::forget_writers`] would change anything.
    pub(crate) const fn has_writers(&self) -> bool {
        self.has_unknown_writers || !self.thread_writers.is_empty()
    }

    /// Removes what a server has added only to tell apply who wrote in the thread.
    pub fn forget_writers(&mut self) {
        self.thread_writers.clear();
        self.has_unknown_writers = false;
    }

    /// An upper bound of the encoded size of the root and the mentions.
    pub(super) fn portable_bytes(&self) -> usize {
        const ID_BYTES: usize = 56;
        const SPAN_BYTES: usize = 14;
        let names = self.mentions.iter().filter_map(|span| span.name.as_ref());
        self.thread.map_or(0, |_| ID_BYTES)
            + self.mentions.len() * SPAN_BYTES
            + names.map(|name| name.as_str().len()).sum::<usize>()
    }

    /// Whether the sender's client lacks something that the servers have added.
    pub const fn is_news_to_sender(&self) -> bool {
        self.thread.is_some() || self.written_at_ms.is_some() || !self.mentions.is_empty()
    }

    /// Frames and pages of history are filled by the size of their texts, so metadata must stay in
    /// proportion to its text.
    pub(super) fn fit_to(&mut self, text_bytes: usize) {
        let most = limits::METADATA_ITEMS + text_bytes / limits::BYTES_PER_METADATA_ITEM;
        self.alerts.truncate(most);
        self.labels.truncate(most);
    }
}

impl Response {
    /// IRC users put a name before the word, and phones add a full stop.
    pub fn of(text: &[u8]) -> Option<Self> {
        // Every message passes through here, so most are ruled out by their size.
        const LONGEST: usize = 96;
        let text = Some(text.trim_ascii()).filter(|text| text.len() <= LONGEST)?;
        let text = str::from_utf8(text).ok()?.trim().trim_end_matches(['.', '!']);
        let mut words = text.split_whitespace().peekable();
        let name = words.next_if(|word| word.starts_with('@') || word.ends_with([':', ',']));
        let to = || name.unwrap_or_default().trim_matches(['@', ':', ',']).to_owned();
        let verb = words.next()?;
        let is_ack = verb.eq_ignore_ascii_case("ack");
        let response = match words.next() {
            None if verb.eq_ignore_ascii_case("take") => Self::Take { to: to() },
            _ if !is_ack => return None,
            None => Self::Acknowledge { to: to() },
            Some(all) if all.eq_ignore_ascii_case("all") => Self::AcknowledgeAll { to: to() },
            Some(code) => Self::DrillCode(code.parse().ok()?),
        };
        words.next().is_none().then_some(response)
    }
}
