//! The text of the help, generated from the tables of keys and commands.

use crate::chat::model::commands::{self, COMMANDS, Command};
use crate::keymap::{BINDINGS, Keymap};

/// The first line of the last page of the help, on a terminal with this many rows.
#[must_use]
pub(crate) fn last_page(keymap: &Keymap, rows: u16) -> u16 {
    let count = u16::try_from(lines(keymap).len()).unwrap_or(u16::MAX);
    count.saturating_sub(rows.saturating_sub(4).max(1))
}

/// Lines of the help: a key or command, and what it does. A heading has no second part.
#[must_use]
pub(super) fn lines(keymap: &Keymap) -> Vec<(String, &'static str)> {
    let mut out = Vec::new();
    let mut part = |heading: &str, lines: Vec<(String, &'static str)>| {
        if !out.is_empty() {
            out.push((String::new(), ""));
        }
        out.push((heading.to_owned(), ""));
        out.extend(lines);
    };
    let own = |all: &[(&str, &'static str)]| {
        all.iter().map(|(sign, help)| ((*sign).to_owned(), *help)).collect()
    };
    part("Your messages", own(SIGNS));
    part("Rooms", own(ROOMS));
    part("People", own(PEOPLE));
    part("Status line", own(STATUS));
    let keys = commands::MESSAGE_KEYS.iter().map(|known| (known.key.to_string(), known.help));
    part(
        SELECTION,
        SELECTING.iter().map(|(key, help)| ((*key).to_owned(), *help)).chain(keys).collect(),
    );
    part("Keys", BINDINGS.iter().map(|b| (keymap.keys(b), b.help)).collect());
    part("Commands", commands());
    out
}

/// The usage of each command, and what it does.
#[must_use]
pub(crate) fn commands() -> Vec<(String, &'static str)> {
    let command = |c: &Command| (format!("/{} {}", c.name, c.usage), c.help);
    let slash = ("//text".to_owned(), "send a text that begins with a slash");
    COMMANDS.iter().map(command).chain([slash]).collect()
}

/// Index of the help line at which the keys for a selected message begin.
#[must_use]
pub(crate) fn of_selection(keymap: &Keymap) -> u16 {
    let heading = lines(keymap).iter().position(|(text, _)| text == SELECTION);
    heading.and_then(|at| u16::try_from(at).ok()).unwrap_or(0)
}

const SELECTION: &str = "Selected message (Ctrl+O)";
const SELECTING: &[(&str, &str)] = &[
    ("up  down", "another message (also k and j)"),
    ("enter", "show a long message in full, or fold it"),
    ("esc", "back to writing"),
];
const SIGNS: &[(&str, &str)] = &[
    (".", "waits on this machine"),
    ("✓   c", "saved by most servers"),
    ("✓✓  d", "delivered; in a room, to everybody"),
    ("✓✓  r", "read (green); in a room, by everybody"),
    ("!", "refused; /retry or /discard"),
];
const ROOMS: &[(&str, &str)] = &[
    ("#ops 3 @1", "3 unread messages, 1 mentions you"),
    ("@", "a message that mentions you"),
    ("*", "a change of the room, never unread"),
    ("read by 5 of 14", "only in rooms of up to 20 members"),
];
const PEOPLE: &[(&str, &str)] = &[("●", "online"), ("○", "offline, or does not show it")];
const STATUS: &[(&str, &str)] =
    &[("alice@n2", "you are connected to server 2"), ("▸ n1 t7", "server 1 leads, in term 7")];
