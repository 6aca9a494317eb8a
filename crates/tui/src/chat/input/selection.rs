//! Selects a message and brings it into view.

use crate::chat::model::selection::END;
use crate::chat::model::{At, Model, Scroll, Selection};
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;

/// Selects the last message in view.
pub(super) fn start(model: &mut Model) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.chats.current() else {
        return model.show_info("No conversation is open");
    };
    let newest = || chat.above(END);
    let last = match chat.viewport.scroll {
        Scroll::Bottom => newest(),
        Scroll::At { .. } => {
            let last = Frame::new(model, layout.timeline).window(chat).last;
            chat.above(At::Committed(last.saturating_add(1))).or_else(newest)
        }
    };
    match last {
        Some(at) => select(model, at),
        None => model.show_info("No messages here"),
    }
}

/// Selects a message of the open conversation and brings it into view.
pub(super) fn select(model: &mut Model, at: At) {
    set(model, at, true);
}

fn set(model: &mut Model, at: At, has_focus: bool) {
    if let Some(chat) = model.chats.current_mut() {
        chat.viewport.selection = Some(Selection { at, link: 0, details: Vec::new(), has_focus });
    }
    show(model);
}

/// Marks a message that was found, and shows what was said before and after it.
pub(super) fn select_in_context(model: &mut Model, at: At) {
    let height = Layout::of(model).map_or(0, |layout| layout.timeline.height);
    if let (Some(chat), At::Committed(seq)) = (model.chats.current_mut(), at) {
        chat.viewport.scroll = Scroll::At { seq, line: -i64::from(height / 3) };
    }
    point_out(model, at);
}

/// Marks a message for a command or a search. The input keeps the focus.
pub(super) fn point_out(model: &mut Model, at: At) {
    set(model, at, false);
}

/// Brings the selected message into view.
pub(super) fn show(model: &mut Model) {
    let Some(layout) = Layout::of(model) else { return };
    let Some(chat) = model.chats.current() else { return };
    let scroll = Frame::new(model, layout.timeline).showing_selected(chat);
    if let Some(chat) = model.chats.current_mut() {
        chat.viewport.scroll = scroll;
    }
}
