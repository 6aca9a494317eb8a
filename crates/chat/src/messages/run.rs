//! Runs: consecutive messages, which share all but their bodies.

use super::body::{Body, BodyKind};
use crate::ids::{
    ClusterId, ConversationId, DeviceId, Group, MessageId, ONLY_GROUP, SYSTEM_GROUP, Seq, SeqRange,
    UserId,
};

/// Consecutive messages of one device in one conversation: body `k` has seq `first_seq + k` and
/// send number `first_number + k`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    pub conversation: ConversationId,
    /// Seq of the first body. A conversation's seqs have no gaps and start at 1.
    pub first_seq: Seq,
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

impl Run {
    /// See [`MessageId::is_from_device`].
    pub const fn is_from_device(&self) -> bool {
        self.group == ONLY_GROUP
    }

    pub fn count(&self) -> u64 {
        self.bodies.len() as u64
    }

    #[inline]
    pub fn last_seq(&self) -> Seq {
        (self.first_seq + self.count()).previous()
    }

    /// Whether a user wrote them in a room. An administrator's notes do not tell.
    pub fn is_in_room(&self) -> bool {
        !self.sender_name.is_empty()
    }

    #[inline]
    pub fn seqs(&self) -> SeqRange {
        SeqRange::new(self.first_seq, self.last_seq())
    }

    /// The bodies, each with its seq.
    #[inline]
    pub fn messages(&self) -> impl DoubleEndedIterator<Item = (Seq, &Body)> {
        self.bodies.iter().enumerate().map(|(offset, body)| (self.first_seq + offset as u64, body))
    }

    /// The body with this seq, if it is in the run.
    pub fn body_at(&self, seq: Seq) -> Option<&Body> {
        self.bodies.get(usize::try_from(seq.0.checked_sub(self.first_seq.0)?).ok()?)
    }

    /// Whether this body of the run is a note, or the tombstone of one.
    pub fn is_note(&self, body: &Body) -> bool {
        body.kind == BodyKind::Note || (self.group == SYSTEM_GROUP && body.is_deleted())
    }

    /// Whether there is an edit or a reaction.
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
