//! Opens the full-screen view of a file, handles its keys, and requests what it lacks.

use super::{Outcome, downloads};
use crate::chat::effect::{Destination, Effect, FileEffect};
use crate::chat::effects::requests::Draw;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::pager::Pager;
use crate::chat::model::transfers::{NamedFile, Progress};
use crate::chat::model::viewer::{Canvas, Image, Picture, Viewed, Viewer};
use crate::chat::model::{Chat, Model, targets};
use crate::chat::text::clipboard;
use crate::chat::view::layout::viewer_area;
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::KeyEvent;
use ratatui::layout::Size;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use std::sync::Arc;

/// Runs `/view [N]`.
pub(super) fn command(model: &mut Model, number: &str) -> Outcome {
    if model.terminal.is_plain {
        return Err("/view needs a screen; /save saves the file".to_owned());
    }
    open(model, targets::file(model, number)?);
    Ok(())
}

pub(super) fn open(model: &mut Model, file: NamedFile) {
    let content = Viewed::Loading(Progress::default());
    model.flash = None;
    model.overlays.open(Overlay::Viewer(Viewer { file, content }));
}

/// The characters that are keys in the open viewer.
pub(super) fn letters(model: &Model) -> &'static str {
    match model.overlays.viewer().map(|viewer| &viewer.content) {
        None | Some(Viewed::Text(Pager { typed: Some(_), .. })) => "",
        Some(Viewed::Text(_)) => "qsojkb gGw/nN",
        Some(Viewed::Image(_)) => "qso+=-",
        Some(Viewed::Loading(_) | Viewed::Binary | Viewed::Nothing(_)) => "qso",
    }
}

/// Handles a key. Returns true if it has its usual meaning.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Option<Action>,
    effects: &mut Vec<Effect>,
) -> bool {
    if matches!(action, Some(Action::Redraw | Action::Suspend)) {
        return true;
    }
    model.flash = None;
    let page = viewer_area(model).as_size();
    let typed = keymap::typed(key);
    let Some(viewer) = model.overlays.viewer_mut() else { return true };
    let file = viewer.file.clone();
    let done = match (&mut viewer.content, action, typed) {
        (Viewed::Text(pager), ..) if pager.typed.is_some() => {
            type_query(pager, action, typed, page)
        }
        (_, Some(Action::Escape | Action::Interrupt | Action::View), _) | (_, _, Some('q')) => {
            model.overlays.close(Layer::FullScreen);
            Ok(())
        }
        (_, _, Some('s')) => downloads::save(model, file, Destination::Downloads, effects),
        (_, _, Some('o')) => downloads::save(model, file, Destination::Desktop, effects),
        (Viewed::Text(pager), ..) => move_in(pager, action, typed, page),
        (Viewed::Image(image), ..) => {
            move_in_image(image, action, typed, page);
            Ok(())
        }
        (content @ (Viewed::Binary | Viewed::Nothing(_)), Some(Action::Send), _) => {
            *content = Viewed::Loading(Progress::default());
            model.transfers.load_for_viewer(Some(file.message));
            effects.push(Effect::File(FileEffect::ViewAsText(file.message)));
            Ok(())
        }
        _ => Ok(()),
    };
    if let Err(why) = done {
        model.show_info(why);
    }
    false
}

fn move_in(pager: &mut Pager, action: Option<Action>, typed: Option<char>, page: Size) -> Outcome {
    let rows = usize::from(page.height).cast_signed();
    match (action, typed) {
        (Some(Action::Up | Action::LineUp), _) | (_, Some('k')) => pager.scroll(-1, page),
        (Some(Action::Down | Action::LineDown | Action::Send), _) | (_, Some('j')) => {
            pager.scroll(1, page);
        }
        (Some(Action::PageUp), _) | (_, Some('b')) => pager.scroll(-rows, page),
        (Some(Action::PageDown), _) | (_, Some(' ')) => pager.scroll(rows, page),
        (Some(Action::Top | Action::Edit(Edit::LineStart)), _) | (_, Some('g')) => {
            pager.go_to_start(page);
        }
        (Some(Action::Bottom | Action::End), _) | (_, Some('G')) => pager.go_to_end(page),
        (Some(Action::CodeLeft | Action::Edit(Edit::Left)), _) => pager.shift(-1, page),
        (Some(Action::CodeRight | Action::Edit(Edit::Right)), _) => pager.shift(1, page),
        (_, Some('w')) => pager.toggle_wrapping(page),
        (Some(Action::Search), _) | (_, Some('/')) => pager.typed = Some(String::new()),
        (_, Some(c @ ('n' | 'N'))) => return find(pager, c == 'n', page),
        _ => {}
    }
    Ok(())
}

fn move_in_image(image: &mut Image, action: Option<Action>, typed: Option<char>, page: Size) {
    match (action, typed) {
        (_, Some('+' | '=')) => image.zoom_in(page),
        (_, Some('-')) => image.zoom_out(),
        (Some(Action::Up), _) => image.zoom.pan(0, -1),
        (Some(Action::Down), _) => image.zoom.pan(0, 1),
        (Some(Action::Edit(Edit::Left)), _) => image.zoom.pan(-1, 0),
        (Some(Action::Edit(Edit::Right)), _) => image.zoom.pan(1, 0),
        _ => {}
    }
}

fn type_query(
    pager: &mut Pager,
    action: Option<Action>,
    typed: Option<char>,
    page: Size,
) -> Outcome {
    let Some(mut query) = pager.typed.take() else { return Ok(()) };
    match action {
        Some(Action::Escape | Action::Interrupt) => return Ok(()),
        Some(Action::Send) => {
            if !query.is_empty() {
                pager.search_for(query);
            }
            return find(pager, true, page);
        }
        Some(Action::Edit(Edit::DeleteBack)) => {
            query.truncate(query.floor_char_boundary(query.len().saturating_sub(1)))
        }
        Some(Action::Edit(Edit::CutToStart)) => query.clear(),
        _ => query.extend(typed),
    }
    pager.typed = Some(query);
    Ok(())
}

fn find(pager: &mut Pager, is_forward: bool, page: Size) -> Outcome {
    if pager.find(is_forward, page) {
        return Ok(());
    }
    let side = if is_forward { "below" } else { "above" };
    Err(match pager.query.as_str() {
        "" => "/ searches".to_owned(),
        query => format!("No \"{query}\" {side}"),
    })
}

/// Adds text to the search in a file. Returns false if no text is shown.
pub(super) fn paste(model: &mut Model, text: &str) -> bool {
    let Some(Viewer { content: Viewed::Text(pager), .. }) = model.overlays.viewer_mut() else {
        return false;
    };
    let query = pager.typed.get_or_insert_default();
    if query.len() + text.len() > limits::BODY_BYTES {
        model.show_error("Not pasted: that is too long to search for");
    } else {
        query.push_str(&clipboard::clean(text).replace('\n', " "));
    }
    true
}

/// Handles the answers to [`FileEffect::View`].
pub(super) fn on_content(model: &mut Model, message: MessageId, content: Viewed) {
    if let Some(viewer) = model.overlays.viewer_mut()
        && viewer.file.message == message
        && matches!(viewer.content, Viewed::Loading(_))
    {
        viewer.content = content;
    }
}

/// Handles the answer to [`Draw`].
fn on_picture(model: &mut Model, message: MessageId, result: Result<Arc<Picture>, String>) {
    let Some(viewer) = model.overlays.viewer_mut().filter(|it| it.file.message == message) else {
        return;
    };
    match (&mut viewer.content, result) {
        (Viewed::Image(image), Ok(picture)) => {
            image.picture = Some(picture);
            image.is_requested = false;
        }
        (Viewed::Image(_), Err(why)) => viewer.content = Viewed::Nothing(why),
        _ => {}
    }
}

/// Closes the view of a deleted file, starts and stops its download, and fits an image to the
/// screen.
pub(super) fn settle(model: &mut Model, effects: &mut Vec<Effect>) {
    if let Some(viewer) = model.overlays.viewer()
        && model.chats.current().is_none_or(|chat| is_deleted(chat, viewer.file.message))
    {
        close_deleted(model);
        model.show_info("The message with that file was deleted");
    }
    let loading = model.overlays.viewer().filter(|it| matches!(it.content, Viewed::Loading(_)));
    let loading = loading.map(|viewer| viewer.file.message);
    if model.transfers.load_for_viewer(loading) {
        effects.push(Effect::File(FileEffect::View(loading)));
    }
    let graphics = model.settings.images.unwrap_or(model.terminal.graphics);
    let area = viewer_area(model);
    let Some(Viewer { file, content: Viewed::Image(image) }) = model.overlays.viewer_mut() else {
        return;
    };
    let canvas = Canvas { area, graphics, zoom: image.zoom };
    image.picture.take_if(|picture| picture.canvas != canvas);
    if image.picture.is_none() && !image.is_requested && !canvas.area.is_empty() {
        image.is_requested = true;
        let pixels = Arc::clone(&image.pixels);
        let message = file.message;
        effects.push(Effect::request(Draw { pixels, canvas }, move |model, result, _| {
            on_picture(model, message, result)
        }));
    }
}

/// While a search is typed, only the text goes: the rest of the search would land in the input.
fn close_deleted(model: &mut Model) {
    if let Some(Viewer { content: Viewed::Text(pager), .. }) = model.overlays.viewer_mut()
        && let Some(query) = pager.typed.take()
    {
        *pager = Pager::new("", false);
        pager.typed = Some(query);
    } else {
        model.overlays.close(Layer::FullScreen);
    }
}

/// Retention removes a message without a trace.
fn is_deleted(chat: &Chat, id: MessageId) -> bool {
    chat.messages.by_id(id).is_none_or(|message| chat.is_deleted(message))
}
