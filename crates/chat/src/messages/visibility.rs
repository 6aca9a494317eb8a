//! Decides what a reader may see of a message. Whatever hands messages to a client or to another
//! cluster follows [`Visibility::redact`].
//!
//! An edit or a reaction has a seq of its own, but is shown only with its *subject*: the message
//! that it changes. The state holds no messages, so a server looks the subjects up.

use crate::ids::{ConversationId, MessageId, Seq, UserId};
use crate::messages::{Body, Run};
use crate::refusal::Refusal;
use crate::rooms::{RoomState, Switch};
use crate::rows::RoomRole;
use crate::state::{Listed, State};
use std::collections::BTreeMap;

/// How far a change of a change is followed, such as a reaction to an edit. Longer chains are
/// hidden.
pub const LONGEST_CHAIN: usize = 4;

/// The message that an edit or a reaction changes. A smaller value is visible to fewer readers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// Not found in the conversation.
    Unknown,
    /// A message with this seq.
    At(Seq),
    /// Itself an edit of this message, or a reaction to it.
    ChangeOf(MessageId),
    Deleted,
}

pub type Subjects = BTreeMap<MessageId, Subject>;

impl Subject {
    pub fn of(seq: Seq, body: &Body) -> Self {
        if body.is_deleted() {
            return Self::Deleted;
        }
        body.subject().map_or(Self::At(seq), Self::ChangeOf)
    }
}

/// The part of a conversation that a reader may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Visibility {
    All,
    /// The messages from this seq on. A subject that is not found may be an earlier one.
    From(Seq),
}

impl Visibility {
    /// Seq of the first message that the reader may see.
    pub const fn first_seq(self) -> Seq {
        match self {
            Self::All => Seq::FIRST,
            Self::From(seq) => seq,
        }
    }

    /// False if the subject is, or may be, older than what the reader may see.
    pub fn reaches(self, subject: Subject) -> bool {
        match subject {
            Subject::Unknown => self == Self::All,
            Subject::At(seq) => seq >= self.first_seq(),
            Subject::ChangeOf(_) | Subject::Deleted => true,
        }
    }

    /// Replaces what the reader may not see with tombstones, since clients wait for every seq.
    /// Returns whether there was any.
    pub fn redact(self, runs: &mut [Run], subjects: &Subjects) -> bool {
        let mut is_changed = false;
        for run in runs {
            for (seq, body) in run.seqs().iter().zip(&mut run.bodies) {
                let is_shown = self.reaches(Subject::At(seq))
                    && body.subject().is_none_or(|id| self.shows_changes_of(id, subjects));
                if !is_shown {
                    *body = body.hidden();
                    is_changed = true;
                }
            }
        }
        is_changed
    }

    fn shows_changes_of(self, mut id: MessageId, subjects: &Subjects) -> bool {
        for _ in 0..LONGEST_CHAIN {
            match subjects.get(&id).copied().unwrap_or(Subject::Unknown) {
                Subject::ChangeOf(next) => id = next,
                Subject::Deleted => return false,
                subject => return self.reaches(subject),
            }
        }
        false
    }
}

impl Listed<'_> {
    /// The part that the user sees while they are a member or invited.
    pub fn visibility(&self) -> Visibility {
        match self {
            // A copy lacks what was written before the room was shared.
            Self::Room(own)
                if own.member.visible_from > Seq::FIRST || own.room.row.original.is_some() =>
            {
                Visibility::From(own.member.visible_from.max(Seq::FIRST))
            }
            Self::Room(_) | Self::Direct(_) => Visibility::All,
        }
    }
}

/// A user who requests messages, and whether their client reads public rooms without joining them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadAccess {
    pub user: UserId,
    pub public_rooms: bool,
}

impl ReadAccess {
    /// Access to the user's own conversations only.
    pub const fn joined(user: UserId) -> Self {
        Self { user, public_rooms: false }
    }

    /// The part of a conversation that the request may return.
    pub fn visibility(self, state: &State, id: ConversationId) -> Result<Visibility, Refusal> {
        let Self { user, public_rooms } = self;
        if public_rooms { state.readable(user, id) } else { state.visibility(user, id) }
    }
}

impl State {
    /// The part of a conversation that a user may see.
    pub fn visibility(&self, user: UserId, id: ConversationId) -> Result<Visibility, Refusal> {
        let Some(listed) = self.listed(user, id) else {
            let is_public = self.room(id).is_some_and(|room| !room.row.is(Switch::Private));
            return Err(if is_public { Refusal::NotMember } else { Refusal::NoSuchConversation });
        };
        let is_member = match listed {
            Listed::Direct(direct) => direct.row.members.binary_search(&user).is_ok(),
            Listed::Room(own) => own.member.is_reader(),
        };
        if is_member { Ok(listed.visibility()) } else { Err(Refusal::NotMember) }
    }

    /// The part of a conversation that a user may read and search on request. Unlike
    /// [`State::visibility`], it includes what joining a public room would show, even if the room
    /// is archived.
    pub fn readable(&self, user: UserId, id: ConversationId) -> Result<Visibility, Refusal> {
        let refusal = match self.visibility(user, id) {
            Ok(visibility) => return Ok(visibility),
            Err(refusal) => refusal,
        };
        // Only its own cluster decides who joins a room of another cluster.
        let is_open = |room: &&RoomState| {
            let row = &room.row;
            !row.is(Switch::Private) && row.name.is_some() && row.original.is_none()
        };
        let room = self.room(id).filter(is_open).ok_or(refusal)?;
        if room.role(user) == RoomRole::Banned {
            return Err(Refusal::Banned);
        }
        match room.row.shared_from {
            Some(from) if from > Seq::FIRST => Ok(Visibility::From(from)),
            Some(_) => Ok(Visibility::All),
            None => Err(refusal),
        }
    }
}
