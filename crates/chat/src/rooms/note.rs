//! Notes record changes of a room in its history, such as a join. A note is a body of kind
//! [`BodyKind::Note`] with a text of a few words, such as `joined` or `role bob moderator`.

use crate::messages::{Body, BodyKind};
use crate::rooms::Switch;
use crate::rooms::role::RoomRole;
use std::fmt;

/// The action of the note's sender. Users and rooms have the name that they had then.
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
    Switch(Switch, bool),
    /// A switch of a newer version, by its word.
    UnknownSwitch(String, bool),
    /// An administrator deleted the room.
    Deleted,
    /// The message that the body refers to was pinned. It is this many seqs before the note, in a
    /// copy of the room, too.
    Pinned(u64),
    /// The message that the body refers to was unpinned.
    Unpinned,
    /// The users, separated by spaces, who have not acknowledged the urgent message that the body
    /// refers to.
    Unanswered(String),
    /// The users who have acknowledged that message. The metadata says when.
    Acknowledged(String),
    /// The user who has taken that message.
    Taken(String),
    /// The sender has stopped that message from paging.
    Cancelled,
}

/// The word for a role in notes, in the program's output and on the command line.
pub const fn role_word(role: RoomRole) -> &'static str {
    match role {
        RoomRole::Banned => "banned",
        RoomRole::None => "none",
        RoomRole::Invited => "invited",
        RoomRole::Member => "member",
        RoomRole::Moderator => "moderator",
        RoomRole::Owner => "owner",
    }
}

/// The role for a word; `None` for any other word.
pub fn role_of_word(word: &str) -> Option<RoomRole> {
    use RoomRole::{Banned, Invited, Member, Moderator, None, Owner};
    [Banned, None, Invited, Member, Moderator, Owner]
        .into_iter()
        .find(|role| role_word(*role) == word)
}

pub(super) const fn on_off(on: bool) -> &'static str {
    if on { "on" } else { "off" }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Created => f.write_str("created"),
            Self::Joined => f.write_str("joined"),
            Self::Left => f.write_str("left"),
            Self::Invited(user) => write!(f, "invited {user}"),
            Self::Removed(user) => write!(f, "removed {user}"),
            Self::Banned(user) => write!(f, "banned {user}"),
            Self::Unbanned(user) => write!(f, "unbanned {user}"),
            Self::Role(user, role) => write!(f, "role {user} {}", role_word(*role)),
            Self::Voice(user, on) => write!(f, "voice {user} {}", on_off(*on)),
            Self::Topic(text) => write!(f, "topic {text}"),
            Self::Renamed(name) => write!(f, "renamed {name}"),
            Self::Switch(switch, on) => write!(f, "set {} {}", switch.word(), on_off(*on)),
            Self::UnknownSwitch(word, on) => write!(f, "set {word} {}", on_off(*on)),
            Self::Deleted => f.write_str("set deleted on"),
            Self::Pinned(distance) => write!(f, "pinned {distance}"),
            Self::Unpinned => f.write_str("unpinned"),
            Self::Unanswered(users) => write!(f, "unanswered {users}"),
            Self::Acknowledged(users) => write!(f, "acknowledged {users}"),
            Self::Taken(user) => write!(f, "taken {user}"),
            Self::Cancelled => f.write_str("cancelled"),
        }
    }
}

impl Note {
    pub fn body(&self) -> Body {
        Body::new(BodyKind::Note, self.to_string(), None)
    }

    /// The body with the sender's reason in a second line, if there is one.
    pub fn body_with(&self, reason: &str) -> Body {
        if reason.is_empty() {
            return self.body();
        }
        Body::new(BodyKind::Note, format!("{self}\n{reason}"), None)
    }

    /// Why somebody left or was removed, if the note says so.
    pub fn reason(body: &Body) -> Option<&str> {
        let text = note_text(body)?;
        text.split_once('\n').map(|(_, reason)| reason)
    }

    /// Whether the body is a note with words that a user has chosen: a topic, a room's name or a
    /// reason. Only such notes can be deleted.
    pub fn has_free_text(body: &Body) -> bool {
        match Self::of(body) {
            Some(Self::Topic(text) | Self::Renamed(text)) => !text.is_empty(),
            _ => Self::reason(body).is_some(),
        }
    }

    /// Reads a note; `None` for a body of another kind, and for notes of newer versions.
    pub fn of(body: &Body) -> Option<Self> {
        if body.kind != BodyKind::Note {
            return None;
        }
        let end = body.data().iter().position(|byte| *byte == b'\n').unwrap_or(body.data().len());
        Self::of_whole(&body.with_data(body.data().slice(..end)))
    }

    /// Reads a note that has no reason.
    pub(crate) fn of_whole(body: &Body) -> Option<Self> {
        let text = note_text(body)?;
        let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
        let name = rest.to_owned();
        Some(match word {
            "created" => Self::Created,
            "joined" => Self::Joined,
            "left" => Self::Left,
            "invited" => Self::Invited(name),
            "removed" => Self::Removed(name),
            "banned" => Self::Banned(name),
            "unbanned" => Self::Unbanned(name),
            "role" => {
                let (user, role) = rest.split_once(' ')?;
                Self::Role(user.to_owned(), role_of_word(role)?)
            }
            "voice" => {
                let (user, value) = rest.split_once(' ')?;
                Self::Voice(user.to_owned(), value == "on")
            }
            "topic" => Self::Topic(name),
            "renamed" => Self::Renamed(name),
            "set" if rest == "deleted on" => Self::Deleted,
            "set" => {
                let (setting, value) = rest.split_once(' ')?;
                match Switch::from_word(setting) {
                    Some(switch) => Self::Switch(switch, value == "on"),
                    None => Self::UnknownSwitch(setting.to_owned(), value == "on"),
                }
            }
            "pinned" => Self::Pinned(rest.parse().ok()?),
            "unpinned" => Self::Unpinned,
            "unanswered" => Self::Unanswered(name),
            "acknowledged" => Self::Acknowledged(name),
            "taken" => Self::Taken(name),
            "cancelled" => Self::Cancelled,
            _ => return None,
        })
    }
}

fn note_text(body: &Body) -> Option<&str> {
    if body.kind == BodyKind::Note { std::str::from_utf8(body.data()).ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_round_trip() {
        let bob = || "bob".to_owned();
        let notes = [
            Note::Created,
            Note::Joined,
            Note::Left,
            Note::Invited(bob()),
            Note::Removed(bob()),
            Note::Banned(bob()),
            Note::Unbanned(bob()),
            Note::Voice(bob(), true),
            Note::Role(bob(), RoomRole::Moderator),
            Note::Topic("the database is  down".to_owned()),
            Note::Topic(String::new()),
            Note::Renamed("ops".to_owned()),
            Note::Switch(Switch::Private, true),
            Note::UnknownSwitch("painted".to_owned(), false),
            Note::Deleted,
            Note::Pinned(12),
            Note::Unpinned,
            Note::Unanswered("bob carol".to_owned()),
        ];
        for note in notes {
            let body = note.body_with("no spam");
            assert_eq!(
                (Note::of(&body), Note::reason(&body)),
                (Some(note.clone()), Some("no spam"))
            );
            assert_eq!(Note::of(&note.body()), Some(note));
        }
        assert_eq!(Note::of(&Body::text("joined")), None, "only a text");
        let newer = Body::new(BodyKind::Note, "painted the wall", None);
        assert_eq!(Note::of(&newer), None);
    }
}
