//! The list of completion candidates, shown above the input.

use super::model::Model;
use crate::keymap::Action;
use crossterm::event::{KeyCode, KeyEvent};

/// A completion candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Word {
    /// The text to insert.
    pub text: String,
    /// The label in the list.
    pub shown: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    /// The text before the word.
    before: String,
    /// The beginning of the word, as it was typed.
    typed: String,
    pub words: Vec<Word>,
    /// Index of the candidate that is in the input; `None` while the input is still as typed.
    pub selected: Option<usize>,
}

/// Opens the list for the word that follows `before` in the input.
pub(super) fn open(model: &mut Model, before: &str, words: Vec<Word>) {
    let typed = model.editor().text().get(before.len()..).unwrap_or_default().to_owned();
    model.choice = Some(Choice { before: before.to_owned(), typed, words, selected: None });
}

/// Moves in the open list, or closes it. Returns false if the key has its usual meaning.
pub(super) fn press(model: &mut Model, key: KeyEvent, action: Option<Action>) -> bool {
    let Some(mut choice) = model.choice.take() else { return false };
    let last = choice.words.len().saturating_sub(1);
    choice.selected = match (action, choice.selected) {
        (Some(Action::Send), Some(_)) => {
            model.editor_mut().0.insert(' ');
            return true;
        }
        (Some(Action::Escape), _) => {
            model.editor_mut().0.complete(&format!("{}{}", choice.before, choice.typed));
            return true;
        }
        (Some(Action::Complete | Action::Down | Action::Next), Some(at)) if at < last => {
            Some(at + 1)
        }
        (Some(Action::Complete | Action::Down | Action::Next), _) => Some(0),
        (Some(Action::Up | Action::Previous), Some(at)) if at > 0 => Some(at - 1),
        (Some(Action::Up | Action::Previous), _) => Some(last),
        (None, Some(at)) if key.code == KeyCode::BackTab && at > 0 => Some(at - 1),
        (None, _) if key.code == KeyCode::BackTab => Some(last),
        _ => return false,
    };
    if let Some(word) = choice.selected.and_then(|at| choice.words.get(at)) {
        model.editor_mut().0.complete(&format!("{}{}", choice.before, word.text));
    }
    model.choice = Some(choice);
    true
}
