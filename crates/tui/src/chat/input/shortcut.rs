//! An action that runs by Alt with a character, or from the action menu.

use super::Outcome;
use crate::chat::effect::Effect;
use crate::chat::model::Model;

type Handler<T> = fn(&mut Model, T, &mut Vec<Effect>) -> Outcome;

/// An entry in a table of actions. `T` identifies the message or file that it acts on.
pub(super) struct Shortcut<T> {
    /// Pressed with Alt. If several actions share it, the first one that applies runs.
    pub key: Option<char>,
    pub help: &'static str,
    /// Whether the menu lists it. If not, its key still runs it, so that it can say why it fails.
    pub applies: fn(&Model, T) -> bool,
    pub run: Handler<T>,
}

impl<T> Shortcut<T> {
    pub(super) const fn new(key: char, help: &'static str, run: Handler<T>) -> Self {
        Self { key: Some(key), help, applies: |_, _| true, run }
    }

    pub(super) const fn without_key(help: &'static str, run: Handler<T>) -> Self {
        Self { key: None, help, applies: |_, _| true, run }
    }

    pub(super) const fn only_if(self, applies: fn(&Model, T) -> bool) -> Self {
        Self { applies, ..self }
    }

    /// The name of its key; empty if it has none, or the user has bound that key to something else.
    pub(super) fn key_name(&self, model: &Model) -> String {
        self.key.and_then(|key| model.settings.keymap.shortcut_name(key)).unwrap_or_default()
    }
}
