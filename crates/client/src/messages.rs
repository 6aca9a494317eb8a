//! Messages: bodies, grouped into runs.

use crate::convert::{Convert, convert};
use crate::shared::{ClusterId, ConversationId, DeviceId, Group, MessageId, Seq, SeqRange, UserId};
use bytes::Bytes;
use rustchat_chat as chat;

/// Kind of a UTF-8 text body.
pub const KIND_TEXT: u32 = 1;
/// Kind of a note: a change of a room, recorded in its history.
pub const KIND_NOTE: u32 = 2;
/// Kind of an edit: the new text of another message.
pub const KIND_EDIT: u32 = 3;
/// Kind of a deletion of another message.
pub const KIND_DELETION: u32 = 4;
/// Kind of a reaction to another message: a short text, such as 👍.
pub const KIND_REACTION: u32 = 5;
/// Kind of the tombstone of a deleted message.
pub const KIND_DELETED: u32 = 6;

/// The destination of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// An existing conversation.
    Conversation(ConversationId),
    /// The direct conversation with a user; the first message creates it.
    User(UserId),
}

convert!(enum Target = chat::command::Target { Conversation(value), User(value) });

/// A message's content. Servers do not interpret unknown kinds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body {
    pub kind: u32,
    /// At most `limits::BODY_BYTES`.
    pub data: Bytes,
    /// The message that this one replies to or changes.
    pub refers_to: Option<MessageId>,
}

impl Convert<Body> for chat::messages::Body {
    fn convert(self) -> Body {
        Body { kind: self.kind.code(), data: self.data().clone(), refers_to: self.refers_to }
    }
}

impl Convert<chat::messages::Body> for Body {
    fn convert(self) -> chat::messages::Body {
        chat::messages::Body::new(
            chat::messages::BodyKind::from_code(self.kind),
            self.data,
            self.refers_to,
        )
    }
}

impl Body {
    #[must_use]
    pub fn text(text: impl Into<String>) -> Self {
        Self { kind: KIND_TEXT, data: Bytes::from(text.into()), refers_to: None }
    }

    /// A reply to another message.
    #[must_use]
    pub fn reply(text: impl Into<String>, to: MessageId) -> Self {
        Self { refers_to: Some(to), ..Self::text(text) }
    }

    /// The new text of a message.
    #[must_use]
    pub fn edit(text: impl Into<String>, of: MessageId) -> Self {
        Self { kind: KIND_EDIT, ..Self::reply(text, of) }
    }

    #[must_use]
    pub const fn deletion(of: MessageId) -> Self {
        Self { kind: KIND_DELETION, data: Bytes::from_static(b"deleted"), refers_to: Some(of) }
    }

    /// A reaction, which has at most `limits::REACTION_BYTES`.
    #[must_use]
    pub fn reaction(text: impl Into<String>, to: MessageId) -> Self {
        Self { kind: KIND_REACTION, ..Self::reply(text, to) }
    }

    /// Whether the body changes another message: an edit, a deletion, a reaction, or the tombstone
    /// of one. Such a body never counts as unread.
    #[must_use]
    pub const fn is_change(&self) -> bool {
        let kinds = matches!(self.kind, KIND_EDIT | KIND_DELETION | KIND_REACTION | KIND_DELETED);
        kinds && self.refers_to.is_some()
    }

    /// The tombstone of this body. The tombstone of a change keeps `refers_to`, so that it is not
    /// shown as a deleted message.
    #[must_use]
    pub fn deleted(&self) -> Self {
        self.to_inner().deleted().convert()
    }

    #[must_use]
    pub fn is_deleted(&self) -> bool {
        self.to_inner().is_deleted()
    }

    /// Whether the body has content that can be deleted.
    #[must_use]
    pub fn has_content(&self) -> bool {
        self.to_inner().has_content()
    }

    /// A change or a deleted message as plain text, for clients and output that support only texts.
    /// `None` for any other body.
    #[must_use]
    pub fn in_words(&self) -> Option<String> {
        self.to_inner().in_words()
    }

    /// Gives this text the content that it has after an edit. The line that names a file stays.
    pub fn apply_edit(&mut self, edit: &Self) {
        let mut body = self.to_inner();
        body.apply_edit(&edit.to_inner());
        *self = body.convert();
    }

    /// The message that this body changes.
    #[doc(hidden)]
    #[must_use]
    pub fn changed(&self) -> Option<MessageId> {
        self.to_inner().changed()
    }

    /// The message that an edit or a reaction is shown with.
    #[doc(hidden)]
    #[must_use]
    pub fn subject(&self) -> Option<MessageId> {
        self.to_inner().subject()
    }

    pub(crate) fn to_inner(&self) -> chat::messages::Body {
        self.clone().convert()
    }
}

/// Consecutive messages of one device in one conversation: body `k` has seq `first_seq + k` and
/// send number `first_number + k`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    pub conversation: ConversationId,
    /// Seq of the first body. A conversation's seqs have no gaps and start at 1.
    pub first_seq: u64,
    /// Commit time, in milliseconds of UNIX time.
    pub at_ms: u64,
    pub sender: UserId,
    /// The sender's name at that time; only in rooms, whose members do not all know each other.
    pub sender_name: String,
    /// The cluster that committed them first.
    pub origin: ClusterId,
    pub device: DeviceId,
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Send number of the first body.
    pub first_number: u64,
    /// There is always at least one.
    pub bodies: Vec<Body>,
}

convert!(struct Run = chat::messages::Run {
    conversation, first_seq, at_ms, sender, sender_name, origin, device, group, first_number,
    bodies,
});

impl Run {
    #[must_use]
    pub fn count(&self) -> u64 {
        self.bodies.len() as u64
    }

    #[must_use]
    pub fn last_seq(&self) -> u64 {
        (self.first_seq + self.count()).saturating_sub(1)
    }

    /// [`Self::first_seq`] as a [`Seq`].
    #[must_use]
    pub const fn first(&self) -> Seq {
        Seq(self.first_seq)
    }

    /// [`Self::last_seq`] as a [`Seq`].
    #[must_use]
    pub fn last(&self) -> Seq {
        Seq(self.last_seq())
    }

    #[must_use]
    pub fn seqs(&self) -> SeqRange {
        SeqRange::new(self.first(), self.last())
    }

    /// The bodies, each with its seq.
    pub fn messages(&self) -> impl DoubleEndedIterator<Item = (Seq, &Body)> {
        self.bodies.iter().enumerate().map(|(offset, body)| (self.first() + offset as u64, body))
    }

    /// The body with this seq, if it is in the run.
    #[must_use]
    pub fn body_at(&self, seq: Seq) -> Option<&Body> {
        self.bodies.get(usize::try_from(seq.0.checked_sub(self.first_seq)?).ok()?)
    }

    /// At most `count` bodies from `offset` on, as a run of their own.
    #[must_use]
    pub fn part(&self, offset: usize, count: usize) -> Self {
        let passed = offset as u64;
        Self {
            first_seq: self.first_seq.saturating_add(passed),
            first_number: self.first_number.saturating_add(passed),
            sender_name: self.sender_name.clone(),
            bodies: self.bodies.iter().skip(offset).take(count).cloned().collect(),
            ..*self
        }
    }

    /// The ID of the body at `offset` (from 0).
    #[must_use]
    pub fn id(&self, offset: u64) -> MessageId {
        MessageId {
            origin: self.origin,
            device: self.device,
            group: self.group,
            number: self.first_number + offset,
        }
    }

    /// Whether this run is a placeholder for messages that retention has removed. All earlier ones
    /// are removed, too.
    #[must_use]
    pub fn is_placeholder(&self) -> bool {
        self.head().is_placeholder()
    }

    /// Whether this body of the run is a note, or the tombstone of one.
    #[doc(hidden)]
    #[must_use]
    pub fn is_note(&self, body: &Body) -> bool {
        self.head().is_note(&body.to_inner())
    }

    /// Whether there is an edit or a reaction.
    #[doc(hidden)]
    #[must_use]
    pub fn has_subjects(&self) -> bool {
        self.bodies.iter().any(|body| body.subject().is_some())
    }

    fn head(&self) -> chat::messages::Run {
        self.part(0, 1).convert()
    }
}
