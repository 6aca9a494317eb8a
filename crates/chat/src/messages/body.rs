//! Messages as the chat domain sees them: opaque bodies, grouped into runs.

use crate::ids::{ClusterId, ConversationId, DeviceId, Group, MessageId, Seq, SeqRange, UserId};
use bytes::Bytes;

/// Kind of a UTF-8 text body.
pub const KIND_TEXT: u32 = 1;
/// Kind of a [`crate::rooms::note::Note`]: a change of a room, recorded in its history.
pub const KIND_NOTE: u32 = 2;
/// Kind of an edit: the new text of another message.
pub const KIND_EDIT: u32 = 3;
/// Kind of a deletion of another message.
pub const KIND_DELETION: u32 = 4;
/// Kind of a reaction to another message: a short text, such as 👍.
pub const KIND_REACTION: u32 = 5;
/// Kind of the tombstone of a deleted message.
pub const KIND_DELETED: u32 = 6;

/// The data of deletions and of deleted messages, because no body is empty.
const DELETED: &[u8] = b"deleted";

/// A message's content. Servers do not interpret unknown kinds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body {
    pub kind: u32,
    /// At most `limits::BODY_BYTES`.
    pub data: Bytes,
    /// The message that this one replies to or changes.
    pub refers_to: Option<MessageId>,
}

impl Body {
    pub fn text(text: impl Into<String>) -> Self {
        Self { kind: KIND_TEXT, data: Bytes::from(text.into()), refers_to: None }
    }

    /// A reply to another message.
    pub fn reply(text: impl Into<String>, to: MessageId) -> Self {
        Self { refers_to: Some(to), ..Self::text(text) }
    }

    /// The new text of a message.
    pub fn edit(text: impl Into<String>, of: MessageId) -> Self {
        Self { kind: KIND_EDIT, ..Self::reply(text, of) }
    }

    pub const fn deletion(of: MessageId) -> Self {
        let data = Bytes::from_static(DELETED);
        Self { kind: KIND_DELETION, data, refers_to: Some(of) }
    }

    /// A reaction, which has at most `limits::REACTION_BYTES`.
    pub fn reaction(text: impl Into<String>, to: MessageId) -> Self {
        Self { kind: KIND_REACTION, ..Self::reply(text, to) }
    }

    /// Whether the body changes another message: an edit, a deletion, a reaction, or the tombstone
    /// of one. Such a body never counts as unread.
    pub const fn is_change(&self) -> bool {
        let kinds = matches!(self.kind, KIND_EDIT | KIND_DELETION | KIND_REACTION | KIND_DELETED);
        kinds && self.refers_to.is_some()
    }

    /// The message that this body changes.
    #[doc(hidden)]
    pub fn changed(&self) -> Option<MessageId> {
        if self.is_change() { self.refers_to } else { None }
    }

    /// The message that an edit or a reaction is shown with.
    #[doc(hidden)]
    pub fn subject(&self) -> Option<MessageId> {
        if matches!(self.kind, KIND_EDIT | KIND_REACTION) { self.refers_to } else { None }
    }

    /// The tombstone of this body. The tombstone of a change keeps `refers_to`, so that it is not
    /// shown as a deleted message.
    pub fn deleted(&self) -> Self {
        Self { kind: KIND_DELETED, data: Bytes::from_static(DELETED), refers_to: self.changed() }
    }

    pub fn is_deleted(&self) -> bool {
        self.kind == KIND_DELETED && self.data.as_ref() == DELETED
    }

    /// Whether the body has content that can be deleted.
    pub fn has_content(&self) -> bool {
        let is_deletion = self.kind == KIND_DELETION && self.refers_to.is_some();
        !is_deletion && !self.is_deleted()
    }

    /// Whether this is a deletion with a text of its sender.
    #[doc(hidden)]
    pub fn has_reason(&self) -> bool {
        self.kind == KIND_DELETION && self.is_change() && self.data.as_ref() != DELETED
    }

    /// Carries out a deletion of this body, and returns whether it has changed. A deletion loses
    /// its reason, but stays in force.
    #[doc(hidden)]
    pub fn clear(&mut self) -> bool {
        if self.has_content() {
            *self = self.deleted();
        } else if self.has_reason() {
            self.data = Bytes::from_static(DELETED);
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
            KIND_DELETED => Some("(deleted)".to_owned()),
            _ if !self.is_change() => None,
            KIND_EDIT => Some(format!("* {}", text())),
            KIND_DELETION => Some("deleted a message".to_owned()),
            _ => Some(format!("reacted {}", text())),
        }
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
    /// Never empty.
    pub bodies: Vec<Body>,
}

impl Run {
    pub fn count(&self) -> u64 {
        self.bodies.len() as u64
    }

    pub fn last_seq(&self) -> u64 {
        (self.first_seq + self.count()).saturating_sub(1)
    }

    /// [`Self::first_seq`] as a [`Seq`].
    #[inline]
    pub const fn first(&self) -> Seq {
        Seq(self.first_seq)
    }

    /// [`Self::last_seq`] as a [`Seq`].
    #[inline]
    pub fn last(&self) -> Seq {
        Seq(self.last_seq())
    }

    #[inline]
    pub fn seqs(&self) -> SeqRange {
        SeqRange::new(self.first(), self.last())
    }

    /// The bodies, each with its seq.
    #[inline]
    pub fn messages(&self) -> impl DoubleEndedIterator<Item = (Seq, &Body)> {
        self.bodies.iter().enumerate().map(|(offset, body)| (self.first() + offset as u64, body))
    }

    /// The body with this seq, if it is in the run.
    pub fn body_at(&self, seq: Seq) -> Option<&Body> {
        self.bodies.get(usize::try_from(seq.0.checked_sub(self.first_seq)?).ok()?)
    }

    /// Whether this body of the run is a note, or the tombstone of one.
    #[doc(hidden)]
    pub fn is_note(&self, body: &Body) -> bool {
        body.kind == KIND_NOTE || (self.group == Group::MAX && body.is_deleted())
    }

    /// Whether there is an edit or a reaction.
    #[doc(hidden)]
    pub fn has_subjects(&self) -> bool {
        self.bodies.iter().any(|body| body.subject().is_some())
    }

    /// At most `count` bodies from `offset` on, as a run of their own.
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
    pub fn id(&self, offset: u64) -> MessageId {
        MessageId {
            origin: self.origin,
            device: self.device,
            group: self.group,
            number: self.first_number + offset,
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
