//! A message and its file.

use super::names::{Person, Token};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id {
    pub origin: [u8; 16],
    pub device: [u8; 16],
    pub group: u16,
    pub number: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Note,
    Edit,
    Deletion,
    Reaction,
    Tombstone,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Message {
    pub conversation: u64,
    pub seq: u64,
    pub index: u64,
    pub at_ms: u64,
    pub id: Id,
    /// `None` for an administrator or a bot.
    pub sender: Option<Person>,
    pub kind: Kind,
    pub text: String,
    pub refers_to: Option<Id>,
    pub metadata: Metadata,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Metadata {
    /// Also true for a drill.
    pub is_urgent: bool,
    pub is_unanswered: bool,
    pub acknowledgements: Vec<Acknowledgement>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Acknowledgement {
    pub seq: u64,
    pub person: Option<Person>,
    pub is_taken: bool,
}

impl std::fmt::Debug for Message {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { conversation, seq, index, kind, text, .. } = self;
        let sender = self.sender.map_or("nobody".to_owned(), |person| person.to_string());
        let text: String = text.chars().take(60).collect();
        write!(f, "c{conversation}#{seq} (entry {index}) {kind:?} of {sender} {text:?}")
    }
}

impl Message {
    pub(crate) const fn place(&self) -> (u64, u64) {
        (self.conversation, self.seq)
    }

    pub(super) const fn is_from_system(&self) -> bool {
        self.id.group == u16::MAX
    }

    /// Also true for the tombstone of a note.
    pub(super) fn is_note(&self) -> bool {
        self.kind == Kind::Note || (self.kind == Kind::Tombstone && self.is_from_system())
    }

    /// The user whom this system message invites.
    pub(super) fn invitee(&self) -> Option<Person> {
        let name = self.text.strip_prefix("invited ")?;
        if self.kind == Kind::Note { Person::named(name) } else { None }
    }

    /// The message that this text replies to.
    pub(super) fn answered(&self) -> Option<Id> {
        if self.kind == Kind::Text { self.refers_to } else { None }
    }

    /// Whether it changes another message.
    pub(crate) const fn is_change(&self) -> bool {
        !matches!(self.kind, Kind::Text | Kind::Note) && self.refers_to.is_some()
    }
}

/// A file that somebody has sent. Its name or its caption has the token.
#[derive(Clone, Debug)]
pub(crate) struct File {
    pub token: Token,
    pub name: String,
    pub size: usize,
}

impl File {
    /// Each eight bytes name the file and their place in it, so a wrong chunk shows.
    pub(crate) fn bytes(&self) -> Vec<u8> {
        let words = (0..self.size.div_ceil(8)).map(|at| ((at << 32) | self.token.0) as u64);
        let mut bytes: Vec<u8> = words.flat_map(u64::to_le_bytes).collect();
        bytes.truncate(self.size);
        bytes
    }
}
