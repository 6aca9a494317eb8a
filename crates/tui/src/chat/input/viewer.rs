//! Opens the full-screen view of a file, handles its keys, and requests what it lacks.

use super::shortcut::Shortcut;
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
use crate::keymap::Action;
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

/// In the order of the menu and the help.
pub(super) const ACTIONS: &[Shortcut<()>] = &[
    Shortcut::new('n', "next match", |model, (), _| find_again(model, true)).only_if(is_text),
    Shortcut::new('p', "previous match", |model, (), _| find_again(model, false)).only_if(is_text),
    Shortcut::new('w', "wrap long lines, or not", toggle_wrapping).only_if(is_text),
    Shortcut::new('+', "zoom in", |model, (), _| zoom(model, true)).only_if(is_image),
    Shortcut::new('-', "zoom out", |model, (), _| zoom(model, false)).only_if(is_image),
    Shortcut::new('s', "save it in Downloads", save),
    Shortcut::new('e', "open it in an external application", open_externally),
];

fn is_text(model: &Model, (): ()) -> bool {
    model.overlays.viewer().is_some_and(|viewer| matches!(viewer.content, Viewed::Text(_)))
}

fn is_image(model: &Model, (): ()) -> bool {
    model.overlays.viewer().is_some_and(|viewer| matches!(viewer.content, Viewed::Image(_)))
}

/// The text in the viewer, and the size of its page.
fn pager(model: &mut Model) -> Result<(&mut Pager, Size), String> {
    let page = viewer_area(model).as_size();
    match model.overlays.viewer_mut() {
        Some(Viewer { content: Viewed::Text(pager), .. }) => Ok((pager, page)),
        _ => Err("No text is shown".to_owned()),
    }
}

/// Finds the query that is being typed, or else the previous one.
fn find_again(model: &mut Model, is_forward: bool) -> Outcome {
    let (pager, page) = pager(model)?;
    if let Some(query) = pager.typed.take().filter(|query| !query.is_empty()) {
        pager.search_for(query);
    }
    find(pager, is_forward, page)
}

fn toggle_wrapping(model: &mut Model, (): (), _: &mut Vec<Effect>) -> Outcome {
    pager(model).map(|(pager, page)| pager.toggle_wrapping(page))
}

fn zoom(model: &mut Model, is_in: bool) -> Outcome {
    let page = viewer_area(model).as_size();
    match model.overlays.viewer_mut() {
        Some(Viewer { content: Viewed::Image(image), .. }) if is_in => image.zoom_in(page),
        Some(Viewer { content: Viewed::Image(image), .. }) => image.zoom_out(),
        _ => return Err("No image is shown".to_owned()),
    }
    Ok(())
}

fn save(model: &mut Model, (): (), effects: &mut Vec<Effect>) -> Outcome {
    download(model, Destination::Downloads, effects)
}

fn open_externally(model: &mut Model, (): (), effects: &mut Vec<Effect>) -> Outcome {
    download(model, Destination::Desktop, effects)
}

fn download(model: &mut Model, to: Destination, effects: &mut Vec<Effect>) -> Outcome {
    let file = model.overlays.viewer().ok_or("No file is shown")?.file.clone();
    downloads::save(model, file, to, effects)
}

/// Handles a key that types nothing. Returns true if it has its usual meaning.
pub(super) fn press(model: &mut Model, action: Action, effects: &mut Vec<Effect>) -> bool {
    if matches!(action, Action::Redraw | Action::Suspend) {
        return true;
    }
    model.flash = None;
    let page = viewer_area(model).as_size();
    let Some(viewer) = model.overlays.viewer_mut() else { return true };
    let message = viewer.file.message;
    match (&mut viewer.content, action) {
        (Viewed::Text(Pager { typed: Some(_), .. }), Action::Send) => {
            find_again(model, true).unwrap_or_else(|why| model.show_info(why));
        }
        (Viewed::Text(Pager { typed: typed @ Some(_), .. }), _) => edit_query(typed, action),
        (_, Action::Escape | Action::Interrupt | Action::View) => {
            model.overlays.close(Layer::FullScreen);
        }
        (Viewed::Text(pager), _) => move_in(pager, action, page),
        (Viewed::Image(image), _) => move_in_image(image, action),
        (content @ (Viewed::Binary | Viewed::Nothing(_)), Action::Send) => {
            *content = Viewed::Loading(Progress::default());
            model.transfers.load_for_viewer(Some(message));
            effects.push(Effect::File(FileEffect::ViewAsText(message)));
        }
        _ => {}
    }
    false
}

fn move_in(pager: &mut Pager, action: Action, page: Size) {
    let rows = usize::from(page.height).cast_signed();
    match action {
        Action::Up | Action::LineUp => pager.scroll(-1, page),
        Action::Down | Action::LineDown | Action::Send => pager.scroll(1, page),
        Action::PageUp => pager.scroll(-rows, page),
        Action::PageDown => pager.scroll(rows, page),
        Action::Top | Action::Edit(Edit::LineStart) => pager.go_to_start(page),
        Action::Bottom | Action::End => pager.go_to_end(page),
        Action::CodeLeft | Action::Edit(Edit::Left) => pager.shift(-1, page),
        Action::CodeRight | Action::Edit(Edit::Right) => pager.shift(1, page),
        Action::Search => pager.typed = Some(String::new()),
        _ => {}
    }
}

fn move_in_image(image: &mut Image, action: Action) {
    match action {
        Action::Up => image.zoom.pan(0, -1),
        Action::Down => image.zoom.pan(0, 1),
        Action::Edit(Edit::Left) => image.zoom.pan(-1, 0),
        Action::Edit(Edit::Right) => image.zoom.pan(1, 0),
        _ => {}
    }
}

fn edit_query(typed: &mut Option<String>, action: Action) {
    match (action, &mut *typed) {
        (Action::Escape | Action::Interrupt, _) => *typed = None,
        (Action::Edit(Edit::DeleteBack), Some(query)) => drop(query.pop()),
        (Action::Edit(Edit::CutToStart), Some(query)) => query.clear(),
        _ => {}
    }
}

fn find(pager: &mut Pager, is_forward: bool, page: Size) -> Outcome {
    if pager.find(is_forward, page) {
        return Ok(());
    }
    let side = if is_forward { "below" } else { "above" };
    Err(match pager.query.as_str() {
        "" => "Type what you want to find".to_owned(),
        query => format!("No \"{query}\" {side}"),
    })
}

/// Adds text to the search in a file. Returns false if no text is shown.
pub(super) fn type_text(model: &mut Model, text: &str) -> bool {
    let Some(Viewer { content: Viewed::Text(pager), .. }) = model.overlays.viewer_mut() else {
        return false;
    };
    // As in other pagers, a slash may begin the search.
    let text = if pager.typed.is_none() && text == "/" { "" } else { text };
    let query = pager.typed.get_or_insert_default();
    if query.len() + text.len() > limits::BODY_BYTES {
        model.show_error("Not pasted: that is too long to search for");
    } else {
        query.push_str(&clipboard::clean(text).replace('\n', " "));
        model.flash = None;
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
