//! Describes changes of a room in words.

use rustchat_chat::note::{Note, role_word};

/// A change of a room as a sentence. `by` is empty for an administrator, and `message` describes
/// the message that the note refers to. A note that this version does not know is `None`.
pub(crate) fn sentence(by: &str, note: Option<Note>, message: &str) -> String {
    let by = if by.is_empty() { "an administrator" } else { by };
    match note {
        None => format!("{by} changed the room"),
        Some(Note::Created) => format!("{by} created the room"),
        Some(Note::Role(user, role)) => format!("{by} made {user} {}", role_word(role)),
        Some(Note::Voice(user, true)) => format!("{by} gave voice to {user}"),
        Some(Note::Voice(user, false)) => format!("{by} took voice from {user}"),
        Some(Note::Topic(topic)) if topic.is_empty() => format!("{by} removed the topic"),
        Some(Note::Topic(topic)) => format!("{by} set the topic: {topic}"),
        Some(Note::Renamed(name)) => format!("{by} renamed the room to #{name}"),
        Some(Note::Set(setting, on)) => format!("{by} {}", setting_text(&setting, on)),
        Some(Note::Pinned(_)) => format!("{by} pinned {message}"),
        Some(Note::Unpinned) => format!("{by} unpinned {message}"),
        Some(note) => format!("{by} {note}"),
    }
}

/// What somebody did by turning a setting on or off.
#[must_use]
pub fn setting_text(setting: &str, on: bool) -> String {
    let text = match (setting, on) {
        ("mention-all", true) => "allowed every member to use @all",
        ("mention-all", false) => "limited @all to moderators, if there are more than 20 members",
        ("private", true) => "made the room private",
        ("private", false) => "made the room public",
        ("moderated", true) => "allowed only moderators to write",
        ("moderated", false) => "allowed everybody to write",
        ("shared-history", true) => "let new members read the history from here on",
        ("shared-history", false) => "hid earlier messages from new members",
        ("default", true) => "made this a default room for new users",
        ("default", false) => "stopped adding new users to this room",
        ("archived", true) => "archived the room",
        ("archived", false) => "reopened the room",
        ("deleted", true) => "deleted the room",
        (_, true) => return format!("turned {setting} on"),
        (_, false) => return format!("turned {setting} off"),
    };
    text.to_owned()
}
