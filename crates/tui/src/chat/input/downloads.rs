//! Saves files, and hands them to the desktop.

use super::Outcome;
use crate::chat::effect::{Destination, Effect, FileEffect};
use crate::chat::effects::requests::SaveUnsent;
use crate::chat::model::notices::answer;
use crate::chat::model::overlay::Layer;
use crate::chat::model::selection::end_selection;
use crate::chat::model::transfers::NamedFile;
use crate::chat::model::{At, Model, Scroll, targets};
use crate::chat::text::paths;
use rustchat_chat::ids::MessageId;

/// Runs `/save [N] [PATH]`.
pub(super) fn command(
    model: &mut Model,
    number: &str,
    path: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let to =
        if path.is_empty() { Destination::Downloads } else { Destination::Path(paths::only(path)) };
    match model.chats.current().and_then(|chat| chat.draft.selected_before) {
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
) -> Outcome {
    if let At::Unsent(id) = at {
        end_selection(model);
        effects.push(Effect::request(SaveUnsent { id, to }, |model, outcome, _| {
            model.show_outcome(outcome)
        }));
        return Ok(());
    }
    let file = model.chats.current().and_then(|chat| chat.file_at(at));
    save(model, file.ok_or("That message has no file")?, to, effects)
}

pub(super) fn save(
    model: &mut Model,
    file: NamedFile,
    to: Destination,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let message = file.message;
    model.transfers.begin_download(file, model.ready())?;
    end_selection(model);
    effects.push(Effect::File(FileEffect::Save { message, to }));
    Ok(())
}

/// Says where a file went: in the conversation if its end is in view, since a hint is soon gone.
pub(super) fn on_saved(model: &mut Model, message: MessageId, result: Result<String, String>) {
    let Some(download) = model.transfers.end_download(message) else { return };
    let is_in_view = !model.overlays.has(Layer::FullScreen)
        && !model.overlays.has(Layer::Search)
        && model.chats.current().is_some_and(|chat| chat.viewport.scroll == Scroll::Bottom);
    match result {
        Ok(done) if is_in_view => answer(model, done),
        Ok(done) => model.show_info(done),
        Err(why) => model.show_error(format!("{} was not saved: {why}", download.name)),
    }
}
