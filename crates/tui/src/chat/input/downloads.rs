//! Saves files, and hands them to the desktop.

use crate::chat::effect::{Destination, Effect, FileEffect};
use crate::chat::model::files::{Download, NamedFile, Progress};
use crate::chat::model::notices::answer;
use crate::chat::model::overlay::Layer;
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Model, Scroll, targets};
use crate::chat::text::paths;
use rustchat_chat::ids::MessageId;

/// Files that are saved at the same time.
const DOWNLOADS: usize = 4;

/// Runs `/save [N] [PATH]`.
pub(super) fn command(
    model: &mut Model,
    number: &str,
    path: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let to =
        if path.is_empty() { Destination::Downloads } else { Destination::Path(paths::only(path)) };
    match model.current().and_then(|chat| chat.selected_before) {
        Some(at) if number.is_empty() && model.has_file(at) => save_at(model, at, to, effects),
        _ => save(model, targets::file(model, number)?, to, effects),
    }
}

/// Saves the file of a message in the open conversation, also one that was refused.
pub(super) fn save_at(
    model: &mut Model,
    at: At,
    to: Destination,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    if let At::Unsent(id) = at {
        end_selection(model);
        effects.push(Effect::File(FileEffect::SaveUnsent { id, to }));
        return Ok(());
    }
    let file = model.current().and_then(|chat| chat.file_at(at));
    save(model, file.ok_or("That message has no file")?, to, effects)
}

pub(super) fn save(
    model: &mut Model,
    NamedFile { message, name }: NamedFile,
    to: Destination,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    if model.downloads.contains_key(&message) {
        return Err(format!("{name} is being saved already"));
    }
    if model.downloads.len() >= DOWNLOADS {
        return Err(format!("{DOWNLOADS} files are being saved: wait for one of them"));
    }
    if !model.ready() {
        return Err(format!("No server answers now, so {name} cannot be saved"));
    }
    end_selection(model);
    model.downloads.insert(message, Download { name, progress: Progress::default() });
    effects.push(Effect::File(FileEffect::Save { message, to }));
    Ok(())
}

/// Says where a file went: in the conversation if its end is in view, since a hint is soon gone.
pub(super) fn on_saved(model: &mut Model, message: MessageId, result: Result<String, String>) {
    let Some(download) = model.downloads.remove(&message) else { return };
    let is_in_view = !model.overlays.has(Layer::FullScreen)
        && !model.overlays.has(Layer::Search)
        && model.current().is_some_and(|chat| chat.scroll == Scroll::Bottom);
    match result {
        Ok(done) if is_in_view => answer(model, done),
        Ok(done) => model.show_info(done),
        Err(why) => model.show_error(format!("{} was not saved: {why}", download.name)),
    }
}
