//! Describes changes of a room in words, and folds consecutive ones: "alice and 12 others joined".
//! Cases: `tests/shared/notes.json`.

use crate::name::EVERYBODY;
use crate::rooms::note::{Note, on_off};
use crate::rows::RoomRole;
use std::collections::BTreeSet;
use std::fmt;

/// A line has at most this many sentences, the newest.
const MOST_SENTENCES: usize = 6;

/// One note, or several that differ only in whom they are about. Its `Display` names everybody.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sentence {
    before: String,
    /// The first person whom it is about; empty if it is about the room.
    name: String,
    others: BTreeSet<String>,
    after: &'static str,
    /// Replaces `after` if there are others.
    plural: &'static str,
    /// In brackets, or empty.
    reason: String,
}

impl Sentence {
    /// `by` is empty for an administrator, and `message` describes the message that the note refers
    /// to. A note that this version does not know is `None`.
    pub fn new(by: &str, note: Option<&Note>, reason: Option<&str>, message: &str) -> Self {
        let by = if by.is_empty() { "an administrator" } else { by };
        Self::about(by, note, reason, message)
    }

    fn about(by: &str, note: Option<&Note>, reason: Option<&str>, message: &str) -> Self {
        let fact = |before| Self { before, ..Self::default() };
        let did = |action: &str| fact(format!("{by} {action}"));
        let did_to = |action: &str, name: &str| Self { name: guest(name), ..did(action) };
        let made = |name: &str, after, plural| Self { after, plural, ..did_to("made ", name) };
        let moved = |after| Self { name: by.to_owned(), after, plural: after, ..Self::default() };
        let sentence = match note {
            Some(Note::Created) => did("created the room"),
            Some(Note::Joined) => moved(" joined"),
            Some(Note::Left) => moved(" left"),
            Some(Note::Invited(name)) => did_to("invited ", name),
            Some(Note::Removed(name)) => did_to("removed ", name),
            Some(Note::Banned(name)) => did_to("banned ", name),
            Some(Note::Unbanned(name)) => did_to("unbanned ", name),
            Some(Note::Role(name, RoomRole::Member)) => made(name, " a member", " members"),
            Some(Note::Role(name, RoomRole::Moderator)) => {
                made(name, " a moderator", " moderators")
            }
            Some(Note::Role(name, RoomRole::Owner)) => made(name, " an owner", " owners"),
            Some(Note::Voice(name, true)) => did_to("gave voice to ", name),
            Some(Note::Voice(name, false)) => did_to("took voice from ", name),
            Some(Note::Topic(topic)) if topic.is_empty() => did("removed the topic"),
            Some(Note::Topic(topic)) => did(&format!("set the topic: {topic}")),
            Some(Note::Renamed(name)) => did(&format!("renamed the room to #{name}")),
            Some(Note::Switch(switch, on)) => did(switch.sentence(*on)),
            Some(Note::UnknownSwitch(word, on)) => did(&format!("turned {word} {}", on_off(*on))),
            Some(Note::Deleted) => did("deleted the room"),
            Some(Note::Pinned(_)) => did(&format!("pinned {message}")),
            Some(Note::Unpinned) => did(&format!("unpinned {message}")),
            Some(Note::Unanswered(names)) => {
                did(&format!("got no answer from {} to {message}", names.replace(' ', ", ")))
            }
            Some(Note::Acknowledged(names)) => {
                fact(format!("{} acknowledged {message}", names.replace(' ', ", ")))
            }
            Some(Note::Taken(name)) => fact(format!("{name} took {message}")),
            Some(Note::Cancelled) => did(&format!("cancelled paging for {message}")),
            Some(Note::Role(..)) | None => did("changed the room"),
        };
        Self { reason: reason.map(|reason| format!(" ({reason})")).unwrap_or_default(), ..sentence }
    }

    /// Adds the person of a single later note, if it says the same. Returns whether it does.
    pub fn absorb(&mut self, next: &Self) -> bool {
        let is_alike = self.is_alike(next);
        if is_alike && next.name != self.name {
            self.others.insert(next.name.clone());
        }
        is_alike
    }

    fn is_alike(&self, other: &Self) -> bool {
        self.before == other.before && self.after == other.after && self.reason == other.reason
    }

    fn is_about(&self, name: &str) -> bool {
        self.name == name || self.others.contains(name)
    }

    /// Names two people at most.
    fn short(&self) -> String {
        let Self { before, name, plural, reason, .. } = self;
        match self.others.len() {
            0 | 1 => self.to_string(),
            count => format!("{before}{name} and {count} others{plural}{reason}"),
        }
    }
}

impl fmt::Display for Sentence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.before, self.name)?;
        for (index, name) in self.others.iter().enumerate() {
            let separator = if index + 1 == self.others.len() { " and" } else { "," };
            write!(f, "{separator} {name}")?;
        }
        let after = if self.others.is_empty() { self.after } else { self.plural };
        write!(f, "{after}{}", self.reason)
    }
}

/// The sentence without its subject, for output that names the sender elsewhere.
pub fn action(note: &Note) -> String {
    Sentence::about("", Some(note), None, "a message").to_string().trim_start().to_owned()
}

/// The line for consecutive notes. People who did the same share a sentence, unless that would
/// reorder what happened to one of them.
pub fn line(notes: impl IntoIterator<Item = Sentence>) -> String {
    let mut sentences: Vec<Sentence> = Vec::new();
    for next in notes {
        let last = sentences
            .iter_mut()
            .rfind(|one| next.name.is_empty() || one.is_about(&next.name) || one.is_alike(&next));
        if !last.is_some_and(|last| last.absorb(&next)) {
            sentences.push(next);
        }
    }
    let hidden = sentences.len().saturating_sub(MOST_SENTENCES);
    let cut = (hidden > 0).then(|| "…".to_owned());
    let shown = sentences.iter().skip(hidden).map(Sentence::short);
    cut.into_iter().chain(shown).collect::<Vec<_>>().join(" · ")
}

/// Describes a user, or all users of another cluster.
fn guest(name: &str) -> String {
    match name.split_once('@') {
        Some((EVERYBODY, cluster)) => format!("everybody in {cluster}"),
        _ => name.to_owned(),
    }
}
