//! Keys in the list of completion candidates.

use crate::chat::model::Model;
use crate::chat::model::overlay::{Choice, Layer, Overlay, Word};
use crate::keymap::Action;
use crossterm::event::{KeyCode, KeyEvent};

/// Opens the list for the word in the `length` bytes before the cursor.
pub(super) fn open(model: &mut Model, length: usize, words: Vec<Word>) {
    let text = model.editor().before_cursor();
    let typed = text[text.len() - length..].to_owned();
    model.overlays.open(Overlay::Choice(Choice { typed, words, selected: None }));
}

/// Moves in the open list, or closes it. Returns false if the key has its usual meaning.
pub(super) fn press(model: &mut Model, key: KeyEvent, action: Option<Action>) -> bool {
    let Some(Overlay::Choice(mut choice)) = model.overlays.close(Layer::Choice) else {
        return false;
    };
    let length = choice.in_input().len();
    let last = choice.words.len().saturating_sub(1);
    choice.selected = match (action, choice.selected) {
        (Some(Action::Send), Some(_)) => {
            // The path may go on in a directory.
            if !choice.in_input().ends_with('/') {
                model.editor_mut().end_word();
            }
            return true;
        }
        (Some(Action::Escape), _) => {
            model.editor_mut().replace_before(length, &choice.typed);
            return true;
        }
        // There is nothing to choose from.
        (Some(Action::Complete), None) if last == 0 => return false,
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
    model.editor_mut().replace_before(length, choice.in_input());
    model.overlays.open(Overlay::Choice(choice));
    true
}
