//! Passes typed and pasted text to the field in front. No typed character is ever a command.

use super::{completion, help, list, menu, uploads, viewer};
use crate::chat::effect::Effect;
use crate::chat::model::Model;
use crate::chat::model::overlay::Layer;
use crate::chat::model::selection::end_selection;
use crate::chat::text::{emoji, long};
use rustchat_chat::limits;

/// Maximum size of the text in the input, in bytes.
pub(crate) const PASTE_BYTES: usize = 8 * limits::BODY_BYTES;

pub(super) fn character(model: &mut Model, c: char) {
    if !put_in_overlay(model, c.encode_utf8(&mut [0; 4])) {
        insert(model, c);
    }
}

/// Adds text to the field of what covers the screen. Without such a field, uncovers the input and
/// returns false.
fn put_in_overlay(model: &mut Model, text: &str) -> bool {
    let is_taken = menu::ignore_text(model)
        || list::type_text(model, text)
        || help::type_text(model, text)
        || viewer::type_text(model, text);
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
