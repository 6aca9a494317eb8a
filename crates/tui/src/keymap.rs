//! The keymap. One table serves to look up keys and to generate the help, so that the help is
//! always right. Users change it with the table `[keys]` of their settings.

use super::editor::Edit;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Send,
    Edit(Edit),
    /// One row up, then the previous text of the history.
    Up,
    /// One row down, then the next text of the history.
    Down,
    /// Completes a word. If the input is empty, opens the next unread conversation.
    Complete,
    /// The next conversation in the list.
    Next,
    /// The previous conversation in the list.
    Previous,
    /// The n-th conversation, from 1.
    Nth(u8),
    /// The conversation that was open before.
    Last,
    /// The conversation with the oldest unread message.
    NextUnread,
    /// The first unread message.
    FirstUnread,
    PageUp,
    PageDown,
    LineUp,
    LineDown,
    /// The first message.
    Top,
    /// The last message.
    Bottom,
    /// The end of the line; if the cursor is already there, the last message.
    End,
    /// Deletes a character. If the input is empty, asks to quit.
    DeleteOrQuit,
    /// Clears the input. If it is empty, asks to quit.
    Interrupt,
    /// Closes the help or another overlay, then goes to the last message.
    Escape,
    /// Shows or hides the help.
    Help,
    /// Shows the list of rooms.
    Rooms,
    /// Shows or hides the search.
    Search,
    /// Turns the search's "whole words" on or off.
    WholeWords,
    /// Turns the search's "hide bots" on or off.
    HideBots,
    /// Finds a conversation by a part of its name.
    Switcher,
    /// Lists the user's mentions.
    Mentions,
    /// Selects a message. If one is selected or a file is shown, opens the action menu.
    Select,
    /// Attaches the files that the input names, a long text, or the clipboard's image.
    Attach,
    /// Shows the selected file, or else the last one.
    View,
    /// Opens the input in the user's editor.
    Compose,
    /// Toggles the bare view, which shows only the messages, for selecting with the mouse.
    Bare,
    /// Shows or hides the list of conversations.
    Sidebar,
    /// Shows or hides the members.
    Members,
    /// Scrolls blocks of code sideways.
    CodeLeft,
    CodeRight,
    Redraw,
    /// Returns to the shell until `fg`.
    Suspend,
}

impl Action {
    /// Whether it only closes what is open.
    pub(crate) const fn cancels(self) -> bool {
        matches!(self, Self::Escape | Self::Interrupt | Self::DeleteOrQuit)
    }
}

/// An action with its keys: one line of the help.
pub(crate) struct Binding {
    pub action: Action,
    /// The keys, as [`chord`] reads them.
    pub keys: &'static [&'static str],
    pub help: &'static str,
}

const fn bind(action: Action, keys: &'static [&'static str], help: &'static str) -> Binding {
    Binding { action, keys, help }
}

/// All keys except typed characters and `alt+2` to `alt+9`.
pub(crate) const BINDINGS: &[Binding] = &[
    bind(Action::Send, &["enter"], "send"),
    bind(
        Action::Edit(Edit::Newline),
        &["alt+enter", "ctrl+j", "shift+enter"],
        "new line (shift+enter: not in every terminal)",
    ),
    bind(Action::Complete, &["tab"], "complete; if the input is empty: next unread"),
    bind(Action::Next, &["ctrl+n", "alt+down"], "next conversation"),
    bind(Action::Previous, &["ctrl+p", "alt+up"], "previous conversation"),
    bind(Action::Nth(1), &["alt+1"], "the first conversation of the list (up to alt+9)"),
    bind(Action::Last, &["alt+/"], "back to the last conversation"),
    bind(Action::NextUnread, &["alt+a", "f4"], "next unread conversation"),
    bind(Action::FirstUnread, &["alt+u", "f6"], "first unread message"),
    bind(Action::Switcher, &["ctrl+g", "alt+g"], "find a conversation by a part of its name"),
    bind(Action::Mentions, &["f9", "alt+m"], "list your mentions and replies to you"),
    bind(Action::Rooms, &["f2", "ctrl+r"], "list rooms, to join or read them"),
    bind(Action::Search, &["ctrl+s", "f3"], "search all messages; again: close"),
    bind(Action::WholeWords, &["alt+w", "ctrl+t"], "search for whole words only, or not"),
    bind(Action::HideBots, &["alt+h", "f10"], "hide bots in the search, or show them"),
    bind(Action::Select, &["ctrl+o", "alt+k", "alt+j"], "select a message; again: its actions"),
    bind(
        Action::Attach,
        &["ctrl+v", "alt+v"],
        "attach a copied image, a pasted path or a long text",
    ),
    bind(Action::View, &["alt+o", "f12"], "show the last file: a text or an image"),
    bind(Action::Bare, &["f5", "alt+l"], "toggle: only messages, to select with the mouse"),
    bind(Action::Sidebar, &["f7"], "hide or show the list of conversations"),
    bind(Action::Members, &["f8"], "show or hide the members"),
    bind(Action::PageUp, &["pgup"], "page up; loads older messages"),
    bind(Action::PageDown, &["pgdn"], "page down"),
    bind(Action::LineUp, &["shift+up"], "previous line"),
    bind(Action::LineDown, &["shift+down"], "next line"),
    bind(Action::CodeLeft, &["shift+left"], "scroll code to the left"),
    bind(Action::CodeRight, &["shift+right"], "scroll code to the right"),
    bind(Action::Top, &["ctrl+home"], "first message"),
    bind(Action::Bottom, &["ctrl+end"], "last message"),
    bind(Action::End, &["end"], "end of the line; again: last message"),
    bind(Action::Compose, &["ctrl+x"], "write in your editor (VISUAL or EDITOR)"),
    bind(Action::Up, &["up"], "line up; in the first line: previous input"),
    bind(Action::Down, &["down"], "line down; in the last line: next input"),
    bind(Action::Edit(Edit::LineStart), &["ctrl+a", "home"], "start of the line"),
    bind(Action::Edit(Edit::LineEnd), &["ctrl+e"], "end of the line"),
    bind(Action::Edit(Edit::Left), &["ctrl+b", "left"], "previous character"),
    bind(Action::Edit(Edit::Right), &["ctrl+f", "right"], "next character"),
    bind(Action::Edit(Edit::WordLeft), &["alt+b", "ctrl+left", "alt+left"], "previous word"),
    bind(Action::Edit(Edit::WordRight), &["alt+f", "ctrl+right", "alt+right"], "next word"),
    bind(Action::Edit(Edit::DeleteBack), &["backspace", "ctrl+h"], "delete previous character"),
    bind(Action::Edit(Edit::DeleteForward), &["delete"], "delete next character"),
    bind(Action::DeleteOrQuit, &["ctrl+d"], "delete next character; if the input is empty: quit"),
    bind(Action::Edit(Edit::CutWordBack), &["ctrl+w", "alt+backspace"], "cut previous word"),
    bind(Action::Edit(Edit::CutWordForward), &["alt+d"], "cut next word"),
    bind(Action::Edit(Edit::CutToStart), &["ctrl+u"], "cut to the start of the line"),
    bind(Action::Edit(Edit::CutToEnd), &["ctrl+k"], "cut to the end of the line"),
    bind(Action::Edit(Edit::Paste), &["ctrl+y"], "paste the cut text"),
    // Terminals send Ctrl+_ as the byte 0x1f, which crossterm reads as Ctrl+7.
    bind(Action::Edit(Edit::Undo), &["ctrl+_", "ctrl+7", "ctrl+/"], "undo"),
    bind(Action::Escape, &["esc"], "close the help; last message"),
    bind(Action::Help, &["f1"], "this help"),
    bind(Action::Redraw, &["ctrl+l"], "redraw"),
    bind(Action::Suspend, &["ctrl+z"], "back to the shell; fg returns here"),
    bind(Action::Interrupt, &["ctrl+c"], "clear the input (Up restores it); if empty: quit"),
];

/// The names of the actions in the settings.
const NAMES: &[(&str, Action)] = &[
    ("send", Action::Send),
    ("newline", Action::Edit(Edit::Newline)),
    ("complete", Action::Complete),
    ("next", Action::Next),
    ("previous", Action::Previous),
    ("last", Action::Last),
    ("next-unread", Action::NextUnread),
    ("first-unread", Action::FirstUnread),
    ("switcher", Action::Switcher),
    ("mentions", Action::Mentions),
    ("rooms", Action::Rooms),
    ("search", Action::Search),
    ("whole-words", Action::WholeWords),
    ("hide-bots", Action::HideBots),
    ("select", Action::Select),
    ("attach", Action::Attach),
    ("view", Action::View),
    ("bare", Action::Bare),
    ("sidebar", Action::Sidebar),
    ("members", Action::Members),
    ("code-left", Action::CodeLeft),
    ("code-right", Action::CodeRight),
    ("page-up", Action::PageUp),
    ("page-down", Action::PageDown),
    ("line-up", Action::LineUp),
    ("line-down", Action::LineDown),
    ("top", Action::Top),
    ("bottom", Action::Bottom),
    ("end", Action::End),
    ("compose", Action::Compose),
    ("up", Action::Up),
    ("down", Action::Down),
    ("line-start", Action::Edit(Edit::LineStart)),
    ("line-end", Action::Edit(Edit::LineEnd)),
    ("left", Action::Edit(Edit::Left)),
    ("right", Action::Edit(Edit::Right)),
    ("word-left", Action::Edit(Edit::WordLeft)),
    ("word-right", Action::Edit(Edit::WordRight)),
    ("delete-back", Action::Edit(Edit::DeleteBack)),
    ("delete-forward", Action::Edit(Edit::DeleteForward)),
    ("delete-or-quit", Action::DeleteOrQuit),
    ("cut-word-back", Action::Edit(Edit::CutWordBack)),
    ("cut-word-forward", Action::Edit(Edit::CutWordForward)),
    ("cut-to-start", Action::Edit(Edit::CutToStart)),
    ("cut-to-end", Action::Edit(Edit::CutToEnd)),
    ("paste", Action::Edit(Edit::Paste)),
    ("undo", Action::Edit(Edit::Undo)),
    ("escape", Action::Escape),
    ("help", Action::Help),
    ("redraw", Action::Redraw),
    ("suspend", Action::Suspend),
    ("interrupt", Action::Interrupt),
];

/// A key with its modifiers.
type Chord = (KeyCode, KeyModifiers);

/// A key that the user has set.
#[derive(Clone, Debug)]
struct CustomKey {
    /// Spelled as in [`BINDINGS`], for the help.
    name: String,
    chord: Chord,
    /// `None` if the key does nothing.
    action: Option<Action>,
}

/// The keys in use: those of the table, changed by the user's settings.
#[derive(Clone, Debug, Default)]
pub struct Keymap {
    own: Vec<CustomKey>,
}

impl Keymap {
    /// Sets what a key does. An empty action turns it off.
    ///
    /// # Errors
    /// The key or the action does not exist, or the key is set already.
    pub fn set(&mut self, key: &str, action: &str) -> Result<(), String> {
        let name = ["ctrl", "alt", "shift"].iter().fold(key.to_lowercase(), |name, modifier| {
            name.replace(&format!("{modifier}-"), &format!("{modifier}+"))
        });
        let Some((code, modifiers)) = chord(&name) else {
            return Err(format!(
                "{key:?} is not a key; write it like \"ctrl+g\", \"alt+a\" or \"f5\""
            ));
        };
        if typed(KeyEvent::new(code, modifiers)).is_some() {
            return Err(format!("{key:?} types a character; add ctrl+ or alt+"));
        }
        let chord = fold(code, modifiers);
        if let Some(own) = self.own.iter().find(|own| own.chord == chord) {
            return Err(format!("{key:?} is the same key as {:?} above; leave one out", own.name));
        }
        let named = NAMES.iter().find(|(name, _)| *name == action).map(|(_, action)| *action);
        if named.is_none() && !action.is_empty() {
            let names: Vec<_> = NAMES.iter().map(|(name, _)| *name).collect();
            return Err(format!("no action {action:?}; there are {}", names.join(", ")));
        }
        self.own.push(CustomKey { name, chord, action: named });
        Ok(())
    }

    /// The action of a key; `None` if the key types a character or does nothing.
    pub(crate) fn action(&self, key: KeyEvent) -> Option<Action> {
        let pressed = fold(key.code, key.modifiers);
        match self.own.iter().find(|own| own.chord == pressed) {
            Some(own) => own.action,
            None => action(key),
        }
    }

    /// The character of a key that may run an action on a message or a file: Alt with that
    /// character, unless the user has set the key.
    pub(crate) fn shortcut(&self, key: KeyEvent) -> Option<char> {
        match fold(key.code, key.modifiers) {
            pressed if self.own.iter().any(|own| own.chord == pressed) => None,
            // On many layouts, `+` is `=` with Shift.
            (KeyCode::Char('='), KeyModifiers::ALT) => Some('+'),
            (KeyCode::Char(c), KeyModifiers::ALT) => Some(c),
            _ => None,
        }
    }

    /// The name of the key for which [`Keymap::shortcut`] returns this character.
    pub(crate) fn shortcut_name(&self, c: char) -> Option<String> {
        self.shortcut(KeyEvent::new(KeyCode::Char(c), KeyModifiers::ALT))
            .map(|_| format!("alt+{c}"))
    }

    /// The keys of an action, for the help.
    pub(crate) fn keys(&self, binding: &Binding) -> String {
        let all = self.names(binding);
        if all.is_empty() { "(no key)".to_owned() } else { all.join("  ") }
    }

    /// A key of an action, for a hint.
    pub(crate) fn first_key(&self, action: Action) -> Option<&str> {
        let binding = BINDINGS.iter().find(|binding| binding.action == action)?;
        self.names(binding).first().copied()
    }

    /// A key that opens the action menu, for a hint. Some keys of its action move the selection.
    pub(crate) fn menu_key(&self) -> Option<&str> {
        let binding = BINDINGS.iter().find(|binding| binding.action == Action::Select)?;
        let moves = |(code, modifiers)| selection_step(KeyEvent::new(code, modifiers)).is_some();
        self.names(binding).into_iter().find(|name| !chord(name).is_some_and(moves))
    }

    fn names(&self, binding: &Binding) -> Vec<&str> {
        let is_own = |name: &str| {
            let chord = chord(name).map(|(code, modifiers)| fold(code, modifiers));
            self.own.iter().any(|own| Some(own.chord) == chord)
        };
        let usual = binding.keys.iter().copied().filter(|name| !is_own(name));
        let own = self.own.iter().filter(|own| own.action == Some(binding.action));
        usual.chain(own.map(|own| own.name.as_str())).collect()
    }
}

/// The action of a key in the table; `None` if the key types a character or does nothing.
pub(crate) fn action(key: KeyEvent) -> Option<Action> {
    if let (KeyCode::Char(digit @ '1'..='9'), KeyModifiers::ALT) = (key.code, key.modifiers) {
        return digit.to_digit(10).and_then(|n| u8::try_from(n).ok()).map(Action::Nth);
    }
    let pressed = fold(key.code, key.modifiers);
    BINDINGS
        .iter()
        .find(|binding| binding.keys.iter().any(|name| chord(name) == Some(pressed)))
        .map(|binding| binding.action)
}

/// The direction in which a key of [`Action::Select`] moves an existing selection.
pub(crate) const fn selection_step(key: KeyEvent) -> Option<i64> {
    match key.code {
        KeyCode::Char('k') => Some(-1),
        KeyCode::Char('j') => Some(1),
        _ => None,
    }
}

/// The character that a key types.
pub(crate) fn typed(key: KeyEvent) -> Option<char> {
    match key.code {
        KeyCode::Char(c)
            if !key.modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT) =>
        {
            Some(c)
        }
        _ => None,
    }
}

/// Normalizes a key. Terminals differ in whether a capital letter comes with Shift, and in whether
/// Ctrl+I, Ctrl+M and Ctrl+[ differ from Tab, Enter and Esc.
fn fold(code: KeyCode, modifiers: KeyModifiers) -> Chord {
    let same = match code {
        KeyCode::Char('i') => Some(KeyCode::Tab),
        KeyCode::Char('m') => Some(KeyCode::Enter),
        KeyCode::Char('[') => Some(KeyCode::Esc),
        _ => None,
    };
    match (code, same) {
        (KeyCode::BackTab, _) => (KeyCode::Tab, KeyModifiers::SHIFT),
        (_, Some(same)) if modifiers == KeyModifiers::CONTROL => (same, KeyModifiers::NONE),
        (KeyCode::Char(c), _) => {
            (KeyCode::Char(c.to_ascii_lowercase()), modifiers - KeyModifiers::SHIFT)
        }
        (code, _) => (code, modifiers),
    }
}

/// Reads a key's name: `ctrl+`, `alt+` and `shift+`, then a character or the name of a key.
pub(crate) fn chord(name: &str) -> Option<Chord> {
    let (prefix, key) = name.rsplit_once('+').unwrap_or(("", name));
    let mut modifiers = KeyModifiers::NONE;
    for word in prefix.split('+').filter(|word| !word.is_empty()) {
        modifiers |= match word {
            "ctrl" => KeyModifiers::CONTROL,
            "alt" => KeyModifiers::ALT,
            "shift" => KeyModifiers::SHIFT,
            _ => return None,
        };
    }
    let code = match key {
        "enter" => KeyCode::Enter,
        "tab" => KeyCode::Tab,
        "esc" => KeyCode::Esc,
        "backspace" => KeyCode::Backspace,
        "delete" => KeyCode::Delete,
        "up" => KeyCode::Up,
        "down" => KeyCode::Down,
        "left" => KeyCode::Left,
        "right" => KeyCode::Right,
        "home" => KeyCode::Home,
        "end" => KeyCode::End,
        "pgup" => KeyCode::PageUp,
        "pgdn" => KeyCode::PageDown,
        key => match (key.strip_prefix('f').and_then(|n| n.parse().ok()), key.chars().next()) {
            (Some(n), _) => KeyCode::F(n),
            (None, Some(c)) if key.chars().count() == 1 => KeyCode::Char(c),
            _ => return None,
        },
    };
    Some((code, modifiers))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_key_of_the_table_is_readable_and_does_one_thing() {
        let mut seen = BTreeSet::new();
        for binding in BINDINGS {
            for name in binding.keys {
                let (code, modifiers) = chord(name).unwrap_or_else(|| panic!("{name}"));
                assert!(seen.insert(format!("{code:?} {modifiers:?}")), "{name} is bound twice");
                assert_eq!(action(KeyEvent::new(code, modifiers)), Some(binding.action), "{name}");
            }
        }
    }

    #[test]
    fn every_binding_has_one_name_for_the_settings() {
        let numbered = |action| matches!(action, Action::Nth(_));
        for binding in BINDINGS.iter().filter(|binding| !numbered(binding.action)) {
            let names = NAMES.iter().filter(|(_, action)| *action == binding.action);
            assert_eq!(names.count(), 1, "{:?}", binding.action);
        }
        let names: BTreeSet<_> = NAMES.iter().map(|(name, _)| *name).collect();
        assert_eq!(names.len(), NAMES.len());
        let page: BTreeSet<_> =
            include_str!("../../../docs/reference/chat-settings.md").split_whitespace().collect();
        let missing: Vec<_> = names.difference(&page).collect();
        assert!(missing.is_empty(), "not in docs/reference/chat-settings.md: {missing:?}");
    }

    #[test]
    fn keys_can_be_set_moved_and_turned_off() {
        let pressed = |keymap: &Keymap, name| {
            let (code, modifiers) = chord(name).unwrap();
            keymap.action(KeyEvent::new(code, modifiers))
        };
        let usual = Keymap::default();
        for (key, action, name, does) in [
            ("ctrl+t", "switcher", "ctrl+t", Some(Action::Switcher)),
            ("Ctrl-T", "switcher", "ctrl+t", Some(Action::Switcher)),
            ("alt-enter", "send", "alt+enter", Some(Action::Send)),
            ("f12", "next-unread", "f12", Some(Action::NextUnread)),
            ("shift+tab", "previous", "shift+tab", Some(Action::Previous)),
            ("ctrl+g", "", "ctrl+g", None),
            ("alt+3", "redraw", "alt+3", Some(Action::Redraw)),
            ("ctrl+i", "send", "tab", Some(Action::Send)),
        ] {
            let mut keymap = Keymap::default();
            keymap.set(key, action).unwrap();
            assert_ne!(pressed(&usual, name), does, "{key}");
            assert_eq!(pressed(&keymap, name), does, "{key}");
            assert_eq!(pressed(&keymap, "ctrl+n"), Some(Action::Next), "the others stay");
        }
    }

    #[test]
    fn the_hint_for_the_menu_names_no_key_that_moves_the_selection() {
        let mut keymap = Keymap::default();
        keymap.set("ctrl+o", "").unwrap();
        assert_eq!(keymap.menu_key(), None);
        keymap.set("f12", "select").unwrap();
        assert_eq!(keymap.menu_key(), Some("f12"));
    }

    #[test]
    fn the_help_names_the_keys_in_use() {
        let mut keymap = Keymap::default();
        let switcher = BINDINGS.iter().find(|b| b.action == Action::Switcher).unwrap();
        assert_eq!(keymap.keys(switcher), "ctrl+g  alt+g");
        keymap.set("ctrl-g", "").unwrap();
        keymap.set("ctrl-t", "switcher").unwrap();
        assert_eq!(keymap.keys(switcher), "alt+g  ctrl+t");
        keymap.set("alt+g", "redraw").unwrap();
        keymap.set("ctrl+l", "").unwrap();
        let redraw = BINDINGS.iter().find(|b| b.action == Action::Redraw).unwrap();
        assert_eq!(
            (keymap.keys(switcher).as_str(), keymap.keys(redraw).as_str()),
            ("ctrl+t", "alt+g")
        );
        keymap.set("ctrl+z", "").unwrap();
        let suspend = BINDINGS.iter().find(|b| b.action == Action::Suspend).unwrap();
        assert_eq!(keymap.keys(suspend), "(no key)");
    }

    #[test]
    fn a_key_that_cannot_be_set_is_refused_with_the_reason() {
        let mut keymap = Keymap::default();
        keymap.set("ctrl-g", "help").unwrap();
        for (key, action, why) in [
            ("ctrl+G", "send", "the same key as \"ctrl+g\" above"),
            ("hyper+g", "send", "is not a key"),
            ("g", "send", "types a character"),
            ("shift+g", "send", "types a character"),
            ("f5", "swicher", "no action \"swicher\"; there are send, newline"),
        ] {
            let error = keymap.set(key, action).unwrap_err();
            assert!(error.contains(why), "{key}: {error}");
        }
    }

    #[test]
    fn keys_without_alt_exist_for_everything() {
        for binding in BINDINGS {
            let plain = binding.keys.iter().any(|name| !name.contains("alt+"));
            let word = matches!(
                binding.action,
                Action::Nth(_) | Action::Last | Action::Edit(Edit::CutWordForward)
            );
            assert!(plain || word, "{:?}", binding.action);
        }
    }

    #[test]
    fn capitals_and_characters_of_other_layouts_are_typed() {
        let key = |c, m| KeyEvent::new(KeyCode::Char(c), m);
        assert_eq!(typed(key('A', KeyModifiers::SHIFT)), Some('A'));
        assert_eq!(typed(key('ß', KeyModifiers::NONE)), Some('ß'));
        assert_eq!(typed(key('a', KeyModifiers::CONTROL)), None);
        assert_eq!(action(key('N', KeyModifiers::CONTROL)), Some(Action::Next));
        assert_eq!(action(key('7', KeyModifiers::ALT)), Some(Action::Nth(7)));
        assert_eq!(action(key('a', KeyModifiers::NONE)), None);
    }
}
