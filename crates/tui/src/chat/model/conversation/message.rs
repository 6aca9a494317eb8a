//! One message of a conversation, committed or unsent.

use rustchat_chat::files::Attachment;
use rustchat_chat::ids::{MessageId, Seq, UserId};
use rustchat_chat::messages::{Body, BodyKind, Metadata};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::text::colours;
use rustchat_client_core::LocalId;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

/// A committed message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub id: MessageId,
    /// Unix time in milliseconds.
    pub at_ms: u64,
    pub sender: UserId,
    /// The message that this one answers or changes.
    pub about: Option<MessageId>,
    pub content: Content,
    /// Its ranges refer to the text without colour codes.
    pub metadata: Option<Box<Metadata>>,
}

/// The content of a message. All of it is untrusted: make it printable before it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    Text(MessageText),
    /// A change of the room; `None` if this version does not know it.
    Note {
        note: Option<Note>,
        reason: Option<Box<str>>,
    },
    /// A message that was deleted before it was loaded.
    Deleted,
    /// A change of another message, displayed with that message.
    Change(Change),
}

/// A text as it is shown. As a `str` it also names its file, for quotes, searches and line mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MessageText {
    whole: Box<str>,
    caption_bytes: usize,
    file: Option<Attachment>,
}

impl MessageText {
    pub(crate) fn new(whole: Box<str>) -> Self {
        let (caption, file) = Attachment::split(&whole).unzip();
        let caption_bytes = caption.map_or(whole.len(), str::len);
        Self { whole, caption_bytes, file }
    }

    pub(crate) fn caption(&self) -> &str {
        &self.whole[..self.caption_bytes]
    }

    pub(crate) const fn file(&self) -> Option<&Attachment> {
        self.file.as_ref()
    }
}

impl Deref for MessageText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.whole
    }
}

impl Message {
    pub(crate) const fn is_note(&self) -> bool {
        matches!(self.content, Content::Note { .. })
    }

    pub(crate) const fn is_change(&self) -> bool {
        matches!(self.content, Content::Change(_))
    }

    /// Whether a server has removed its content.
    pub(super) const fn is_tombstone(&self) -> bool {
        matches!(self.content, Content::Deleted | Content::Change(Change::Nothing))
    }

    /// The root of this reply's thread. If the servers have stored none, the message that it answers.
    pub(crate) fn thread_parent(&self) -> Option<MessageId> {
        if self.is_quiet() {
            return None;
        }
        self.metadata.as_ref().and_then(|metadata| metadata.thread).or(self.about)
    }

    /// Whether it is a reply in a thread that quotes nothing.
    pub(crate) fn is_unquoted(&self) -> bool {
        self.metadata.as_ref().is_some_and(|metadata| metadata.is_unquoted)
    }

    /// The message that is quoted with this one.
    pub(crate) fn quoted(&self) -> Option<MessageId> {
        if self.is_unquoted() { None } else { self.about }
    }

    /// The topic that this note has set, unless it is empty.
    pub(crate) fn topic(&self) -> Option<&str> {
        match &self.content {
            Content::Note { note: Some(Note::Topic(topic)), .. } if !topic.is_empty() => {
                Some(topic)
            }
            _ => None,
        }
    }

    /// Whether the message never counts as unread, regardless of its sender.
    pub(crate) const fn is_quiet(&self) -> bool {
        self.is_note() || self.is_change()
    }

    /// The ID under which it is displayed: its target's for a change, else its own.
    pub(crate) fn displayed_id(&self) -> MessageId {
        if self.is_change() { self.about.unwrap_or(self.id) } else { self.id }
    }
}

/// Delivery state of an own message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MessageState {
    /// Refused; it will not be delivered.
    Failed,
    /// In the outbox, on the local disk.
    Queued,
    /// On disk at a majority of servers.
    Committed,
    /// On a device of every other member.
    Delivered,
    /// Read by every other member.
    Read,
}

/// How many of the other members have a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reach {
    pub delivered: usize,
    pub read: usize,
    /// Number of the other members.
    pub others: usize,
}

impl Reach {
    /// The counts as text; `None` if only the servers have the message.
    pub(crate) fn words(self) -> Option<String> {
        let Self { delivered, read, others } = self;
        match (read, delivered) {
            (0, 0) => None,
            (0, _) => Some(format!("delivered to {delivered} of {others}")),
            _ if read == others => Some("read by all".to_owned()),
            _ => Some(format!("read by {read} of {others}")),
        }
    }
}

/// A change of another message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Its new text.
    Edit(MessageText),
    Deletion,
    Reaction(Box<str>),
    /// The change was itself deleted.
    Nothing,
}

impl Change {
    /// `None` if the body is a message.
    pub(crate) fn of(body: &Body) -> Option<Self> {
        let text = || String::from_utf8_lossy(body.data());
        body.is_change().then(|| match body.kind {
            BodyKind::Edit => Self::Edit(MessageText::new(colours::strip(&text()).into())),
            BodyKind::Deletion => Self::Deletion,
            BodyKind::Reaction => Self::Reaction(text().into()),
            _ => Self::Nothing,
        })
    }
}

/// A message of a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum At {
    /// By its sequence number.
    Committed(Seq),
    /// An own message that is queued or has failed.
    Unsent(LocalId),
}

/// One reaction to a message, of any number of people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reaction {
    /// As the first of them has written it.
    pub text: Box<str>,
    /// The people, each with the messages that carry their reaction.
    pub by: BTreeMap<UserId, Vec<MessageId>>,
}

impl Reaction {
    /// The text for `[text count]`, which must not be able to fake the end of that.
    pub(crate) fn label(&self) -> String {
        self.text.replace(['[', ']'], "")
    }
}

/// The outcome of all changes of a message.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    pub is_deleted: bool,
    pub last_edit: Option<Seq>,
    /// The most frequent first.
    pub reactions: Arc<[Reaction]>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reach_reads_as_part_of_a_sentence() {
        let words = |delivered, read| Reach { delivered, read, others: 3 }.words();
        assert_eq!(words(0, 0), None);
        assert_eq!(words(3, 0).as_deref(), Some("delivered to 3 of 3"));
        assert_eq!(words(3, 2).as_deref(), Some("read by 2 of 3"));
        assert_eq!(words(3, 3).as_deref(), Some("read by all"));
    }
}
