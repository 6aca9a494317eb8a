//! The content of a message.

use crate::files::Attachment;
use crate::ids::MessageId;
use crate::messages::mention_spans::with_logins;
use crate::messages::metadata::Metadata;
use bytes::Bytes;
use std::borrow::Cow;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BodyKind {
    /// UTF-8, which servers do not check.
    Text,
    /// A [`crate::rooms::note::Note`]: a change of a room, recorded in its history.
    Note,
    /// The new text of another message.
    Edit,
    /// Deletes another message.
    Deletion,
    /// A short text about another message, such as 👍.
    Reaction,
    /// The tombstone of a deleted message.
    Deleted,
    /// Sends a complete upload: its ID, then a caption. Apply stores a text with the file in its
    /// place. The chunks of a file have this kind, too.
    File,
    /// A code that no other kind has, from a program or a newer version. Servers pass it on.
    Unknown(u32),
}

impl BodyKind {
    /// The stable code. It is defined here because the hash of the exports covers it.
    pub const fn code(self) -> u32 {
        match self {
            Self::Text => 1,
            Self::Note => 2,
            Self::Edit => 3,
            Self::Deletion => 4,
            Self::Reaction => 5,
            Self::Deleted => 6,
            // Programs may use small codes for bodies of their own.
            Self::File => u32::from_be_bytes(*b"file"),
            Self::Unknown(code) => code,
        }
    }

    #[inline]
    pub fn from_code(code: u32) -> Self {
        use BodyKind::*;
        let kinds = [Text, Note, Edit, Deletion, Reaction, Deleted, File];
        kinds.into_iter().find(|kind| kind.code() == code).unwrap_or(Unknown(code))
    }
}

/// The data of deletions and of deleted messages, because no body is empty.
const DELETED: &[u8] = b"deleted";

static NO_METADATA: Metadata = Metadata {
    urgency: None,
    response: None,
    acknowledgements: Vec::new(),
    is_unanswered: false,
    is_cancelled: false,
    alerts: Vec::new(),
    labels: Vec::new(),
    thread: None,
    is_unquoted: false,
    thread_writers: Vec::new(),
    has_unknown_writers: false,
    waited_ms: None,
    written_at_ms: None,
    mentions: Vec::new(),
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body {
    pub kind: BodyKind,
    /// Private, so that it always agrees with `file`.
    data: Bytes,
    file: Option<Arc<Attachment>>,
    /// The message that this one replies to or changes.
    pub refers_to: Option<MessageId>,
    /// The sender explicitly asked for an urgent message, so it is rejected if it would page nobody.
    /// Has no effect without the urgent marker. It travels with a send, and is not part of the history.
    pub must_page: bool,
    /// `None` in place of the default, which most messages have.
    metadata: Option<Arc<Metadata>>,
}

impl Body {
    pub fn new(kind: BodyKind, data: impl Into<Bytes>, refers_to: Option<MessageId>) -> Self {
        let data = data.into();
        Self {
            kind,
            file: Attachment::in_data(&data).map(Arc::new),
            data,
            refers_to,
            must_page: false,
            metadata: None,
        }
    }

    pub fn with_data(&self, data: impl Into<Bytes>) -> Self {
        self.with_content(self.kind, data)
    }

    pub(crate) fn with_content(&self, kind: BodyKind, data: impl Into<Bytes>) -> Self {
        Self {
            must_page: self.must_page,
            metadata: self.metadata.clone(),
            ..Self::new(kind, data, self.refers_to)
        }
    }

    /// Empty for messages from before format 8.
    pub fn metadata(&self) -> &Metadata {
        self.metadata.as_deref().unwrap_or(&NO_METADATA)
    }

    pub const fn has_metadata(&self) -> bool {
        self.metadata.is_some()
    }

    pub fn with_metadata(self, metadata: Metadata) -> Self {
        Self { metadata: (metadata != NO_METADATA).then(|| Arc::new(metadata)), ..self }
    }

    /// Changes the metadata, and shortens its lists to what the size of the text allows.
    pub fn edit_metadata(&mut self, edit: impl FnOnce(&mut Metadata)) {
        let mut metadata = self.metadata.take().map(Arc::unwrap_or_clone).unwrap_or_default();
        edit(&mut metadata);
        metadata.fit_to(self.data.len());
        self.metadata = (metadata != NO_METADATA).then(|| Arc::new(metadata));
    }

    pub fn remove_metadata(&mut self) {
        self.metadata = None;
    }

    /// Replaces the metadata with what the text says, except for the fields that a client sets. A
    /// server calls this where a message enters, so a client cannot forge metadata.
    pub fn interpret(&mut self, is_from_bot: bool) {
        let found = match self.kind {
            BodyKind::Text => Metadata::of_text(&self.data, is_from_bot),
            BodyKind::Edit => Metadata::of_edit(&self.data, is_from_bot),
            _ => self
                .upload()
                .map(|(_, text)| Metadata::of_text(text.data(), is_from_bot))
                .unwrap_or_default(),
        };
        let is_unquoted = self.metadata().is_unquoted && self.is_reply();
        let waited_ms = self.metadata().waited_ms;
        self.edit_metadata(|metadata| *metadata = Metadata { is_unquoted, waited_ms, ..found });
    }

    pub fn with_must_page(self, must_page: bool) -> Self {
        Self { must_page, ..self }
    }

    pub fn referring_to(self, refers_to: Option<MessageId>) -> Self {
        Self { refers_to, ..self }
    }

    /// All bytes that are stored, sent and charged; at most `limits::BODY_BYTES`.
    #[inline]
    pub const fn data(&self) -> &Bytes {
        &self.data
    }

    /// About the bytes that the data and the metadata of format 8 take when they are encoded.
    pub fn size(&self) -> usize {
        self.data.len() + self.metadata().portable_bytes()
    }

    pub fn file(&self) -> Option<&Attachment> {
        match self.kind {
            BodyKind::Text | BodyKind::Edit => self.file.as_deref(),
            _ => None,
        }
    }

    /// The data without the line for its file.
    pub fn caption(&self) -> &[u8] {
        match self.file() {
            Some(_) => &self.data[..memchr::memrchr(b'\n', &self.data).unwrap_or(0)],
            None => &self.data,
        }
    }

    /// Replaces the caption. The file stays, whether or not the edit repeats it.
    pub fn apply_edit(&mut self, edit: &Self) {
        *self = match (&self.file, std::str::from_utf8(&edit.data)) {
            (Some(file), Ok(caption)) => self.with_data(file.text_with(caption)),
            _ => self.with_data(edit.data.clone()),
        };
        self.edit_metadata(|metadata| {
            metadata.labels.clone_from(&edit.metadata().labels);
            metadata.mentions.clone_from(&edit.metadata().mentions);
        });
    }

    pub fn text(text: impl Into<String>) -> Self {
        Self::new(BodyKind::Text, text.into(), None)
    }

    /// A reply to another message.
    pub fn reply(text: impl Into<String>, to: MessageId) -> Self {
        Self { refers_to: Some(to), ..Self::text(text) }
    }

    /// Turns this into a message in the thread of `root` that quotes nothing.
    pub fn in_thread(mut self, root: MessageId) -> Self {
        self.refers_to = Some(root);
        self.edit_metadata(|metadata| metadata.is_unquoted = true);
        self
    }

    /// Whether this is a text or an upload that refers to another message.
    pub const fn is_reply(&self) -> bool {
        matches!(self.kind, BodyKind::Text | BodyKind::File) && self.refers_to.is_some()
    }

    /// The message that this reply quotes.
    pub fn quoted(&self) -> Option<MessageId> {
        if self.is_reply() && !self.metadata().is_unquoted { self.refers_to } else { None }
    }

    /// The message under which the stores index this one: the root of its thread. A reply that
    /// stores no root, such as one from before format 8, is indexed under the message it answers.
    pub fn thread_parent(&self) -> Option<MessageId> {
        match self.kind {
            BodyKind::Text => self.metadata().thread.or(self.refers_to),
            _ => self.metadata().thread,
        }
    }

    /// Like [`Self::thread_parent`], but `None` for tombstones and deletions.
    pub fn thread_of_text(&self) -> Option<MessageId> {
        if self.kind == BodyKind::Text { self.thread_parent() } else { None }
    }

    /// The text in which mentions are found: displayed names are replaced with logins.
    pub(crate) fn text_with_logins(&self) -> Option<Cow<'_, str>> {
        Some(with_logins(str::from_utf8(&self.data).ok()?, &self.metadata().mentions))
    }

    /// The new text of a message.
    pub fn edit(text: impl Into<String>, of: MessageId) -> Self {
        Self { kind: BodyKind::Edit, ..Self::reply(text, of) }
    }

    pub fn deletion(of: MessageId) -> Self {
        Self::new(BodyKind::Deletion, DELETED, Some(of))
    }

    /// A reaction, which has at most `limits::REACTION_BYTES`.
    pub fn reaction(text: impl Into<String>, to: MessageId) -> Self {
        Self { kind: BodyKind::Reaction, ..Self::reply(text, to) }
    }

    /// Whether the body changes another message: an edit, a deletion, a reaction, or the tombstone
    /// of one. Such a body never counts as unread.
    pub const fn is_change(&self) -> bool {
        use BodyKind::{Deleted, Deletion, Edit, Reaction};
        matches!(self.kind, Edit | Deletion | Reaction | Deleted) && self.refers_to.is_some()
    }

    /// The message that this body changes.
    pub fn changed(&self) -> Option<MessageId> {
        if self.is_change() { self.refers_to } else { None }
    }

    /// The message that an edit or a reaction is shown with.
    pub fn subject(&self) -> Option<MessageId> {
        if matches!(self.kind, BodyKind::Edit | BodyKind::Reaction) { self.refers_to } else { None }
    }

    /// The tombstone of this body. The tombstone of a change keeps `refers_to`, so that it is not
    /// shown as a deleted message. That of a reply keeps its place in the thread.
    pub fn deleted(&self) -> Self {
        let thread = self.metadata().thread;
        self.hidden().with_metadata(Metadata { thread, ..Metadata::default() })
    }

    /// The tombstone for a reader who may not see this body.
    pub fn hidden(&self) -> Self {
        Self::new(BodyKind::Deleted, DELETED, self.changed())
    }

    pub fn is_deleted(&self) -> bool {
        self.kind == BodyKind::Deleted && self.data.as_ref() == DELETED
    }

    /// Whether the body has content that can be deleted.
    pub fn has_content(&self) -> bool {
        let is_deletion = self.kind == BodyKind::Deletion && self.refers_to.is_some();
        !is_deletion && !self.is_deleted()
    }

    /// Whether this is a deletion with a text of its sender.
    pub fn has_reason(&self) -> bool {
        self.kind == BodyKind::Deletion && self.is_change() && self.data.as_ref() != DELETED
    }

    /// Carries out a deletion of this body, and returns whether it has changed. A deletion loses
    /// its reason, but stays in force.
    pub fn clear(&mut self) -> bool {
        if self.has_content() {
            *self = self.deleted();
        } else if self.has_reason() {
            *self = self.with_data(DELETED);
        } else {
            return false;
        }
        true
    }

    /// A change or a deleted message as plain text, for clients and output that support only texts.
    /// `None` for any other body.
    pub fn in_words(&self) -> Option<String> {
        let text = || String::from_utf8_lossy(&self.data);
        match self.kind {
            BodyKind::Deleted => Some("(deleted)".to_owned()),
            _ if !self.is_change() => None,
            BodyKind::Edit => Some(format!("* {}", text())),
            BodyKind::Deletion => Some("deleted a message".to_owned()),
            _ => Some(format!("reacted {}", text())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_stays_one_when_it_is_deleted() {
        let id = MessageId { number: 7, ..MessageId::default() };
        let text = Body::text("hello");
        let changes = [Body::edit("hallo", id), Body::deletion(id), Body::reaction("👍", id)];
        for body in &changes {
            assert!(body.is_change() && body.deleted().is_change());
            assert!(!body.is_deleted() && body.deleted().is_deleted());
        }
        for body in [text, Body::reply("hello", id)] {
            assert!(!body.is_change() && !body.deleted().is_change());
            assert_eq!((body.in_words(), body.deleted().refers_to), (None, None));
        }
        let words = changes.map(|body| body.in_words().unwrap_or_default());
        assert_eq!(words, ["* hallo", "deleted a message", "reacted 👍"]);
    }
}
