//! Chooses files. Enter sends one only after `/upload` or the key that attaches it, so a pasted path
//! stays a text until the user decides otherwise.

use super::{Outcome, tray};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{Attach, Examine, Named};
use crate::chat::model::conversation::tray::{AttachedFiles, Blob, LocalFile, Upload, label};
use crate::chat::model::overlay::Layer;
use crate::chat::model::{ChatKey, Model, commands};
use crate::chat::text::{long, paths};
use crate::keymap::Action;

/// Runs `/upload PATH… [CAPTION]`.
pub(super) fn command(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    if paths::first(rest).0.is_empty() {
        return Err("/upload PATH [CAPTION]: the path is missing".to_owned());
    }
    tray::send(model, Upload { command: Some(rest.to_owned()), ..Upload::default() }, effects)
}

/// Sends the attached files with this caption. Returns false if the input is only a text.
pub(super) fn enter(model: &mut Model, caption: &str, effects: &mut Vec<Effect>) -> bool {
    let Some(chat) = model.chats.current_mut() else { return false };
    if chat.draft.tray.examined.as_deref() == Some(chat.draft.editor.text()) {
        model.show_info("Not sent yet: the file is still being attached");
        return true;
    }
    chat.draft.tray.refused = None;
    if chat.draft.attached().is_empty() {
        return false;
    }
    match send_attached(model, caption, false, effects) {
        Ok(()) => {
            model.flash = None;
            drop(model.editor_mut().take());
        }
        Err(why) => model.show_error(why),
    }
    true
}

pub(super) fn send_attached(
    model: &mut Model,
    caption: &str,
    must_page: bool,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let files = model.chats.current().map(|chat| chat.draft.attached()).unwrap_or_default();
    let upload =
        Upload { files, caption: caption.trim_end().to_owned(), must_page, ..Upload::default() };
    tray::send(model, upload, effects)?;
    model.chats.current_mut().into_iter().for_each(|chat| chat.draft.tray.attached.clear());
    Ok(())
}

/// The open conversation, if its input is on a screen and is no edit or command. A path that a
/// terminal types instead of pasting it only looks like one.
fn receiver(model: &Model) -> Option<ChatKey> {
    let chat = model.chats.current()?;
    let is_busy = model.terminal.is_plain
        || model.overlays.has(Layer::Search)
        || model.overlays.has(Layer::FullScreen)
        || chat.draft.is_changing()
        || commands::parse(&chat.draft.editor.as_typed()).is_some();
    (!is_busy).then_some(chat.key)
}

/// The key that attaches a file, if it would do so now.
pub(super) fn offered_key(model: &Model) -> Option<&str> {
    receiver(model)?;
    model.settings.keymap.first_key(Action::Attach)
}

/// Attaches the input if it is too long or names files, and else the image in the clipboard.
pub(super) fn attach(model: &mut Model, effects: &mut Vec<Effect>) {
    let Some(chat) = receiver(model) else {
        return model.show_info("A file is attached to a message in an open conversation");
    };
    let mut text = model.editor().text().to_owned();
    if !long::fits(&text) {
        let attachment = of_text(model, &text);
        return add(model, chat, AttachedFiles { replaced: text, ..attachment });
    }
    let Some(tray) = model.chats.by_key_mut(chat).map(|chat| &mut chat.draft.tray) else { return };
    if tray.examined.as_ref() == Some(&text) {
        return;
    }
    tray.examined = Some(text.clone());
    if tray.refused.take().as_ref() == Some(&text) {
        text.clear();
    }
    let image_name = new_name(model, "image", "png");
    effects.push(Effect::request(Attach { text, image_name }, move |model, result, _| {
        on_attachment(model, chat, result)
    }));
}

/// Attaches a paste that is too large for the input. Returns false if nothing can be attached.
pub(super) fn attach_paste(model: &mut Model, text: &str) -> bool {
    let Some(chat) = receiver(model) else { return false };
    // Terminals paste line feeds as carriage returns.
    let attachment = of_text(model, &text.replace("\r\n", "\n").replace('\r', "\n"));
    add(model, chat, attachment);
    true
}

fn of_text(model: &Model, text: &str) -> AttachedFiles {
    let blob = Blob::new(new_name(model, "paste", "txt"), text.to_owned().into());
    AttachedFiles::of(LocalFile::Paste(blob))
}

fn new_name(model: &Model, kind: &str, extension: &str) -> String {
    format!("{kind}-{}.{extension}", model.local(model.now_ms).strftime("%Y%m%d-%H%M%S"))
}

/// Handles the answer to [`Attach`].
fn on_attachment(model: &mut Model, key: ChatKey, result: Result<Named, String>) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let examined = chat.draft.tray.examined.take();
    let Named { attachment, problem } = match result {
        Ok(named) => named,
        Err(why) => return model.show_error(why),
    };
    let mut next = String::new();
    if attachment.files.is_empty() {
        chat.draft.tray.refused = examined;
        if let Some(key) = offered_key(model) {
            next = format!(". {key} again attaches the clipboard's image instead");
        }
    } else {
        add(model, key, attachment);
    }
    if let Some(why) = problem {
        model.show_error(format!("Not attached: {why}{next}"));
    }
}

/// Paths that the user has meanwhile sent or changed are not attached.
fn add(model: &mut Model, key: ChatKey, attachment: AttachedFiles) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    if !attachment.replaced.is_empty() {
        let Some(typed) = chat.draft.editor.text().strip_prefix(&attachment.replaced) else {
            return model.show_error("Not attached: the input has changed");
        };
        let text = format!("{}{typed}", attachment.caption);
        chat.draft.editor.set_pasted(&text);
    }
    chat.viewport.selection = None;
    chat.draft.tray.attached.push(attachment);
    model.flash = None;
    model.mark_unsaved();
}

/// Asks whether the input, which was just pasted, names files.
pub(super) fn examine_paste(model: &Model) -> Option<Effect> {
    offered_key(model)?;
    let text = model.editor().text();
    let may_be_paths = long::fits(text) && paths::next_candidate(text, 0).is_some();
    may_be_paths
        .then(|| Effect::request(Examine(text.to_owned()), |model, files, _| offer(model, &files)))
}

/// Handles the answer to [`Examine`].
fn offer(model: &mut Model, attachment: &AttachedFiles) {
    if let Some(key) = offered_key(model)
        && !attachment.files.is_empty()
        && model.editor().text() == attachment.replaced
    {
        let label = label(&attachment.files);
        model.show_info(format!("{key} attaches {label}; Enter sends only the path"));
    }
}
