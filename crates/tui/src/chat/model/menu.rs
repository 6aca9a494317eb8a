//! The action menu. Only keys that type nothing choose an entry.

use super::conversation::message::At;

/// The message or file to which the actions apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Message(At),
    /// The file in the viewer.
    File,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MenuEntry {
    /// Its position in the subject's table of actions.
    pub index: usize,
    /// The name of its shortcut; empty if it has none.
    pub key: String,
    pub text: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Menu {
    pub subject: Subject,
    pub entries: Vec<MenuEntry>,
    /// A position in `entries`; `None` after the user has typed text.
    pub selected: Option<usize>,
}

impl Menu {
    /// The index of the selected action.
    pub(crate) fn chosen(&self) -> Option<usize> {
        self.entries.get(self.selected?).map(|entry| entry.index)
    }
}
