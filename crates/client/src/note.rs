//! Reads and writes notes: the bodies of kind [`KIND_NOTE`], which record changes of a room.

use crate::convert::{Convert, convert};
use crate::messages::{Body, KIND_NOTE};
use crate::rooms::RoomRole;
use rustchat_chat::rooms::note as inner;
use std::fmt;

/// An action of the note's sender. Users and rooms have the name that they had then.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    Created,
    Joined,
    Left,
    Invited(String),
    Removed(String),
    Banned(String),
    Unbanned(String),
    Role(String, RoomRole),
    /// A user was given or lost voice: the right to write in a moderated room.
    Voice(String, bool),
    /// The new topic; empty if it was removed.
    Topic(String),
    /// The new name, without the `#`.
    Renamed(String),
    /// A setting was changed: its name and its new value.
    Set(String, bool),
    /// The message that the body refers to was pinned. It is this many seqs before the note.
    Pinned(u64),
    /// The message that the body refers to was unpinned.
    Unpinned,
}

convert!(partial Note = inner::Note {
    Created, Joined, Left, Invited(value), Removed(value), Banned(value), Unbanned(value),
    Topic(value), Renamed(value), Pinned(value), Unpinned,
} from {
    Self::Role(user, role) => Note::Role(user, role.convert()),
    Self::Voice(user, on) => Note::Voice(user, on),
    Self::Switch(switch, on) => Note::Set(switch.word().to_owned(), on),
    Self::UnknownSwitch(word, on) => Note::Set(word, on),
    Self::Deleted => Note::Set("deleted".to_owned(), true),
    _ => return None,
} into {
    Self::Role(user, role) => Inner::Role(user, role.convert()),
    Self::Voice(user, on) => Inner::Voice(user, on),
    // The result is only written, and its text is the same for a known switch.
    Self::Set(word, on) => Inner::UnknownSwitch(word, on),
});

impl Note {
    /// Reads a note; `None` for a body of another kind, and for notes of newer versions.
    #[must_use]
    pub fn of(body: &Body) -> Option<Self> {
        inner::Note::of(&body.to_inner())?.convert()
    }

    /// Why somebody left or was removed, if the note says so.
    #[must_use]
    pub fn reason(body: &Body) -> Option<&str> {
        if body.kind != KIND_NOTE {
            return None;
        }
        let (_, reason) = std::str::from_utf8(&body.data).ok()?.split_once('\n')?;
        Some(reason)
    }

    /// Whether the body is a note with a topic, a room's name or a reason.
    #[must_use]
    pub fn has_free_text(body: &Body) -> bool {
        inner::Note::has_free_text(&body.to_inner())
    }

    #[must_use]
    pub fn body(&self) -> Body {
        self.body_with("")
    }

    /// The body with the sender's reason in a second line, if there is one.
    #[must_use]
    pub fn body_with(&self, reason: &str) -> Body {
        self.clone().convert().body_with(reason).convert()
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.clone().convert().fmt(f)
    }
}

/// The word for a role in notes.
#[must_use]
pub const fn role_word(role: RoomRole) -> &'static str {
    // A constant function cannot convert.
    match role {
        RoomRole::Banned => "banned",
        RoomRole::None => "none",
        RoomRole::Invited => "invited",
        RoomRole::Member => "member",
        RoomRole::Moderator => "moderator",
        RoomRole::Owner => "owner",
    }
}

#[must_use]
pub fn role_of_word(word: &str) -> Option<RoomRole> {
    inner::role_of_word(word).convert()
}
