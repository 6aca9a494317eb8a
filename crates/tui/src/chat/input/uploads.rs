//! Sends files. Enter sends one only after `/upload` or the key that attaches it, so a pasted path
//! stays a text until the user decides otherwise.

use super::{intent, rooms};
use crate::chat::effect::{Effect, FileEffect};
use crate::chat::model::commands;
use crate::chat::model::files::Upload;
use crate::chat::model::overlay::Layer;
use crate::chat::model::{Attachment, ChatKey, IntentKind, Model, Scroll, Source};
use crate::chat::text::{long, paths};
use crate::keymap::Action;
use rustchat_chat::limits;

/// Runs `/upload PATH [CAPTION]`.
pub(super) fn command(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (path, caption) = paths::first(rest);
    if path.is_empty() {
        return Err("/upload PATH [CAPTION]: the path is missing".to_owned());
    }
    let files = vec![Source::Path(path.clone())];
    let attachment = Attachment { files, label: path, replaced: String::new() };
    send(model, attachment, caption.trim_start(), Some(format!("/upload {rest}")), effects)
}

/// Sends the attachment with this caption. Returns false if there is none.
pub(super) fn enter(model: &mut Model, caption: &str, effects: &mut Vec<Effect>) -> bool {
    let Some(attachment) = model.current().and_then(|chat| chat.attached().cloned()) else {
        return false;
    };
    match send(model, attachment, caption, None, effects) {
        Ok(()) => {
            model.flash = None;
            drop(model.editor_mut().take());
            model.current_mut().into_iter().for_each(|chat| chat.attachment = None);
        }
        Err(why) => model.show_error(why),
    }
    true
}

fn send(
    model: &mut Model,
    attachment: Attachment,
    caption: &str,
    command: Option<String>,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let chat = model.current_mut().ok_or("No conversation is open. /msg NAME starts one")?;
    if let Some(why) = rooms::why_closed(chat) {
        return Err(why);
    }
    if !long::fits(caption) {
        let most = long::size(limits::BODY_BYTES);
        return Err(format!("Too long: a caption must fit into one message of {most}"));
    }
    let to = chat.recipient().ok_or("This conversation is gone")?;
    chat.scroll = Scroll::Bottom;
    let reply_to = intent::take_answered(chat);
    let upload = Upload { attachment, caption: caption.to_owned(), reply_to, command };
    effects.push(Effect::File(FileEffect::Upload { chat: chat.key, to, upload }));
    Ok(())
}

/// Gives the user back what could not be stored.
pub(super) fn not_stored(model: &mut Model, key: ChatKey, upload: Upload, why: &str) {
    let Upload { attachment, caption, reply_to, command } = upload;
    let is_plain = model.is_plain;
    if let Some(chat) = model.chat_mut(key) {
        match command {
            // An empty line would send it again.
            Some(_) if is_plain => {}
            Some(command) if chat.editor.is_empty() => chat.editor.set(&command),
            // Up brings it back.
            Some(_) => {}
            None => {
                chat.detach();
                chat.attachment = Some(attachment);
                if !caption.is_empty() {
                    chat.prepend_to_draft(&caption);
                }
            }
        }
        if let (Some(message), None) = (reply_to, &chat.intent) {
            chat.intend(IntentKind::Reply, message, "");
        }
    }
    model.show_error(format!("Not sent: {why}"));
}

/// The open conversation, if its input is on a screen and is no edit or command. A path that a
/// terminal types instead of pasting it only looks like one.
fn receiver(model: &Model) -> Option<ChatKey> {
    let chat = model.current()?;
    let is_busy = model.is_plain
        || model.overlays.has(Layer::Search)
        || model.overlays.has(Layer::FullScreen)
        || chat.is_changing()
        || commands::parse(&chat.editor.as_typed()).is_some();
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
    let text = model.editor().text().to_owned();
    if !long::fits(&text) {
        let attachment = of_text(model, &text);
        return on_attachment(model, chat, Ok(Attachment { replaced: text, ..attachment }));
    }
    let image_name = new_name(model, "image", "png");
    effects.push(Effect::File(FileEffect::Attach { chat, text, image_name }));
}

/// Attaches a paste that is too large for the input. Returns false if nothing can be attached.
pub(super) fn attach_paste(model: &mut Model, text: &str) -> bool {
    let Some(chat) = receiver(model) else { return false };
    // Terminals paste line feeds as carriage returns.
    let attachment = of_text(model, &text.replace("\r\n", "\n").replace('\r', "\n"));
    on_attachment(model, chat, Ok(attachment));
    true
}

fn of_text(model: &Model, text: &str) -> Attachment {
    Attachment::of(new_name(model, "paste", "txt"), text.to_owned().into())
}

fn new_name(model: &Model, kind: &str, extension: &str) -> String {
    format!("{kind}-{}.{extension}", model.local(model.now_ms).strftime("%Y%m%d-%H%M%S"))
}

/// Handles the answer to [`FileEffect::Attach`]. Paths that the user has meanwhile sent or changed
/// are not attached.
pub(super) fn on_attachment(model: &mut Model, key: ChatKey, result: Result<Attachment, String>) {
    let attachment = match result {
        Ok(attachment) => attachment,
        Err(why) => return model.show_error(why),
    };
    let Some(chat) = model.chat_mut(key) else { return };
    if chat.attachment.is_some() {
        return model.show_error("A file is attached already: Enter sends it, Esc removes it");
    }
    if !attachment.replaced.is_empty() {
        if chat.editor.text() != attachment.replaced {
            return;
        }
        chat.editor.clear();
    }
    chat.selection = None;
    chat.attachment = Some(attachment);
    model.flash = None;
}

/// Asks whether the input, which was just pasted, names files.
pub(super) fn examine_paste(model: &Model) -> Option<Effect> {
    offered_key(model)?;
    let text = model.editor().text();
    let may_be_paths = !paths::dropped(text).is_empty();
    may_be_paths.then(|| Effect::File(FileEffect::Examine(text.to_owned())))
}

/// Handles the answer to [`FileEffect::Examine`].
pub(super) fn offer(model: &mut Model, attachment: &Attachment) {
    if let Some(key) = offered_key(model)
        && model.editor().text() == attachment.replaced
    {
        model.show_info(format!("{key} attaches {}; Enter sends only the path", attachment.label));
    }
}
