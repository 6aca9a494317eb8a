//! The text of the help, generated from the tables of keys and commands.

use super::layout::text_width;
use crate::cells;
use crate::chat::model::Model;
use crate::chat::model::commands::{COMMANDS, Command};
use crate::chat::model::overlay::{Help, Overlay};
use crate::editor::Edit;
use crate::keymap::{Action, BINDINGS, Binding};

/// The keys with which the help begins.
const MAIN_KEYS: [Action; 10] = [
    Action::Send,
    Action::Edit(Edit::Newline),
    Action::Switcher,
    Action::Complete,
    Action::Next,
    Action::PageUp,
    Action::Select,
    Action::Search,
    Action::Rooms,
    Action::Interrupt,
];

/// A line of the help.
#[derive(Default)]
pub(super) struct HelpLine {
    /// Keys, a command, or a heading.
    pub keys: String,
    pub text: String,
    pub is_heading: bool,
}

/// The first line of the last page of the help.
pub(crate) fn last_page(model: &Model) -> u16 {
    let Some(Overlay::Help(help)) = model.overlays.front() else { return 0 };
    let lines = cells::coordinate(lines(model, help).len());
    lines.saturating_sub(model.terminal.size.1.saturating_sub(4).max(1))
}

/// Width of the column of keys, in an overlay of this width.
pub(super) fn key_width(width: u16) -> usize {
    usize::from(width / 3).max(14)
}

/// The lines of the help, wrapped for the terminal.
pub(super) fn lines(model: &Model, help: &Help) -> Vec<HelpLine> {
    let binding = |binding: &Binding| (model.settings.keymap.keys(binding), binding.help);
    let main = MAIN_KEYS.iter().filter_map(|main| BINDINGS.iter().find(|it| it.action == *main));
    let others = BINDINGS.iter().filter(|it| !MAIN_KEYS.contains(&it.action));
    let own = |all: &[(&str, &'static str)]| -> Vec<_> {
        all.iter().map(|(sign, help)| ((*sign).to_owned(), *help)).collect()
    };
    let menu = model.settings.keymap.menu_key().unwrap_or("(no key)");
    let with_actions = |keys, actions: &[(String, &'static str)]| {
        let menu = (menu.to_owned(), "menu of the following actions, for terminals without Alt");
        [own(keys), vec![menu], actions.to_vec()].concat()
    };
    let parts = [
        ("Main keys", main.map(binding).collect()),
        ("Selected message (Ctrl+O)", with_actions(SELECTING, &help.message_actions)),
        ("Commands", commands()),
        ("A file that is shown", with_actions(VIEWING, &help.file_actions)),
        ("More keys", others.map(binding).collect()),
        ("Your last message", own(SIGNS)),
        ("Other marks", own(MARKS)),
    ];
    let width = text_width(model.terminal.size.0);
    let mut out = Vec::new();
    for (heading, mut entries) in parts {
        entries.retain(|(keys, text)| help.filter.matches([keys, text]));
        if entries.is_empty() {
            continue;
        }
        out.extend((!out.is_empty()).then(HelpLine::default));
        out.push(HelpLine { keys: heading.to_owned(), text: String::new(), is_heading: true });
        for (keys, text) in entries {
            push_entry(&mut out, keys.trim_end(), text, width);
        }
    }
    if out.is_empty() {
        out.push(HelpLine { text: "No match".to_owned(), ..HelpLine::default() });
    }
    out
}

/// Keys that are wider than their column get lines of their own.
fn push_entry(out: &mut Vec<HelpLine>, keys: &str, text: &str, width: u16) {
    let column = key_width(width);
    let width = usize::from(width);
    let mut beside = keys.to_owned();
    if cells::width(keys) + 2 > column {
        let line = |keys| HelpLine { keys, ..HelpLine::default() };
        out.extend(cells::wrap(&std::mem::take(&mut beside), width).into_iter().map(line));
    }
    for text in cells::wrap(text, width.saturating_sub(column)) {
        out.push(HelpLine { keys: std::mem::take(&mut beside), text, is_heading: false });
    }
}

/// The usage of each command, and what it does.
pub(crate) fn commands() -> Vec<(String, &'static str)> {
    let command = |c: &Command| (c.usage(), c.help);
    let slash = ("//text".to_owned(), "send a text that begins with a slash");
    COMMANDS.iter().map(command).chain([slash]).collect()
}

const SELECTING: &[(&str, &str)] = &[
    ("up  down", "another message (also alt+k and alt+j)"),
    ("left  right", "scroll code sideways"),
    ("enter", "show a long message and its reactions in full, or fold them"),
    ("esc", "back to writing"),
];
const VIEWING: &[(&str, &str)] = &[
    ("up  down  pgup  pgdn", "scroll"),
    ("home  end", "start and end"),
    ("left  right", "scroll sideways"),
    ("typing", "search the text; Enter finds it"),
    ("esc", "close"),
];
const SIGNS: &[(&str, &str)] = &[
    (".", "waits on this machine"),
    ("✓   c", "saved by most servers"),
    ("✓✓  d", "delivered; in a room, to everybody"),
    ("✓✓  r", "read (green); in a room, by everybody"),
    ("!", "refused; /retry or /discard"),
];
const MARKS: &[(&str, &str)] = &[
    ("#ops 3 @1", "3 unread messages, 1 mentions you"),
    ("@", "a message that mentions you or answers you"),
    ("*", "a change of the room, never unread"),
    ("read by 5 of 14", "only in rooms of up to 20 members"),
    ("●  z  ○", "online; away; offline, or does not show it"),
    ("‹  ›", "the code continues beyond the edge"),
];
