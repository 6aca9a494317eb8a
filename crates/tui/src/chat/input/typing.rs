//! Decides where typed and pasted text goes. A letter is a command only for a selected message and
//! in the view of a file, and only if it stands alone. All other text goes whole to the field in
//! front.

use super::{completion, help, list, message_actions, message_keys, uploads, viewer};
use crate::chat::effect::Effect;
use crate::chat::model::Model;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::selection::end_selection;
use crate::chat::text::{emoji, long};
use crate::keymap::Action;
use crossterm::event::KeyCode;
use rustchat_chat::limits;

/// Maximum size of the text in the input, in bytes.
pub(crate) const PASTE_BYTES: usize = 8 * limits::BODY_BYTES;
/// The letters that do more than move in the view of a file.
const VIEWER_ACTIONS: &str = "qso";

enum Meaning {
    Text,
    /// It is harmless if it turns out to begin a word.
    Move,
    Action,
}

fn meaning(model: &Model, c: char) -> Meaning {
    match model.overlays.front() {
        Some(Overlay::Viewer(_)) if viewer::letters(model).contains(c) => {
            if VIEWER_ACTIONS.contains(c) { Meaning::Action } else { Meaning::Move }
        }
        None if model.is_selecting() && matches!(c, 'j' | 'k') => Meaning::Move,
        None if message_actions::find(model, c).is_some() => Meaning::Action,
        _ => Meaning::Text,
    }
}

pub(super) fn character(model: &mut Model, c: char, effects: &mut Vec<Effect>) {
    model.input.letters.on_character(model.now_ms);
    let follows_letter = model.input.letters.held_until_ms().is_some();
    if c == '/' && !follows_letter {
        // It begins a command or a search, whatever moved the view before.
        model.input.letters.take_word();
    }
    match meaning(model, c) {
        Meaning::Move if !follows_letter => {
            if c != '/' {
                model.input.letters.push(c);
            }
            run(model, c, effects);
        }
        Meaning::Action if !follows_letter => model.input.letters.hold(c),
        _ => {
            let mut word = model.input.letters.take_word();
            if model.is_selecting() && model.overlays.has(Layer::Confirmation) {
                // The letter that asked has had no effect, and began this word.
                word.extend(model.input.letters.take_before_pause());
            }
            word.push(c);
            if !put_in_overlay(model, &word) {
                word.chars().for_each(|c| insert(model, c));
            }
        }
    }
}

/// Runs a letter as a command.
pub(super) fn run(model: &mut Model, letter: char, effects: &mut Vec<Effect>) {
    if model.overlays.viewer().is_some() {
        viewer::press(model, KeyCode::Char(letter).into(), None, effects);
    } else {
        message_keys::letter(model, letter, effects);
    }
}

/// Call it for each key that types nothing. Returns false if the key is Enter, and must be repeated
/// because a slow typist's first letter may have acted as a command.
pub(super) fn may_pass(model: &mut Model, action: Option<Action>) -> bool {
    model.input.letters.take_word();
    let is_message = !model.editor().is_empty()
        && !model.editor().is_command()
        && !model.overlays.has(Layer::FullScreen)
        && !model.overlays.has(Layer::Search);
    if !is_message {
        model.input.letters.take_before_pause();
    }
    if action == Some(Action::Send)
        && let Some(letter) = model.input.letters.take_doubtful(model.now_ms)
    {
        model.show_error(format!(
            "Your \"{letter}\" was a command and is not in this text. Enter again sends it"
        ));
        return false;
    }
    true
}

/// Adds text to the field of what covers the screen. Without such a field, uncovers the input and
/// returns false.
fn put_in_overlay(model: &mut Model, text: &str) -> bool {
    let is_taken =
        list::type_text(model, text) || help::type_text(model, text) || viewer::paste(model, text);
    if !is_taken {
        model.overlays.close(Layer::FullScreen);
        model.overlays.close(Layer::Choice);
        end_selection(model);
    }
    is_taken
}

/// Types a character. The colon after the name of an emoji inserts the emoji; undo restores the
/// name.
fn insert(model: &mut Model, c: char) {
    let editor = model.editor_mut();
    editor.insert(c);
    if c == ':'
        && let Some((length, emoji)) = emoji::ending(editor.before_cursor())
    {
        editor.replace_before(length, emoji);
    }
    completion::offer(model);
}

/// Text that is far too long is attached as a file or rejected: editing it would be slow.
pub(super) fn paste(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    model.input.letters.take_word();
    if put_in_overlay(model, text) {
        return;
    }
    let bytes = text.len().saturating_add(model.editor().text().len());
    if bytes > PASTE_BYTES {
        if !long::fits(text) && uploads::attach_paste(model, text) {
            return;
        }
        let size = long::size(bytes);
        let most = long::size(PASTE_BYTES);
        model.show_error(format!("Not pasted: the message would have {size}, the limit is {most}"));
        return;
    }
    model.editor_mut().paste(text);
    effects.extend(uploads::examine_paste(model));
    let text = model.editor().text();
    if !long::fits(text) {
        let size = long::size(text.len());
        let most = long::size(limits::BODY_BYTES);
        let parts = long::split(text).len();
        let file =
            uploads::offered_key(model).map(|key| format!(", or {key} attaches it as a file"));
        let file = file.unwrap_or_default();
        model.show_error(format!(
            "Too long: {size}, the limit is {most}. It can be sent as {parts} messages{file}"
        ));
    }
}
