//! Optional mouse support: the wheel scrolls, and a click opens a conversation, a link or a thread,
//! or switches a toggle of the search.

use super::{message_actions, navigation, search, threads};
use crate::chat::effect::Effect;
use crate::chat::model::overlay::{Help, Layer, Overlay};
use crate::chat::model::selection::end_selection;
use crate::chat::model::viewer::Viewed;
use crate::chat::model::{At, Model};
use crate::chat::view::frame::Frame;
use crate::chat::view::help;
use crate::chat::view::layout::{Layout, viewer_area};
use crate::chat::view::search_toggles::toggle_at;
use crate::chat::view::sidebar::Sidebar;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::{Position, Rect};

/// Rows for each step of the wheel.
const STEP: i16 = 3;

pub(super) fn on_mouse(model: &mut Model, event: MouseEvent, effects: &mut Vec<Effect>) {
    // The end of a click on a link must not cancel it.
    if !matches!(
        event.kind,
        MouseEventKind::Up(_) | MouseEventKind::Drag(_) | MouseEventKind::Moved
    ) {
        model.navigation.cancel_jump();
    }
    let at = Position::new(event.column, event.row);
    if matches!(event.kind, MouseEventKind::Down(_)) {
        if model.overlays.close(Layer::Menu).is_some() {
            return;
        }
        end_selection(model);
    }
    match event.kind {
        MouseEventKind::ScrollUp => wheel(model, at, -STEP),
        MouseEventKind::ScrollDown => wheel(model, at, STEP),
        MouseEventKind::ScrollLeft => navigation::scroll_code(model, -1),
        MouseEventKind::ScrollRight => navigation::scroll_code(model, 1),
        MouseEventKind::Down(MouseButton::Left) => click(model, at, effects),
        _ => {}
    }
}

/// The area of the list of conversations, if the pointer is there.
fn sidebar_at(model: &Model, at: Position) -> Option<Rect> {
    Layout::of(model)?.sidebar.filter(|area| area.contains(at))
}

fn wheel(model: &mut Model, at: Position, lines: i16) {
    let last_page = help::last_page(model);
    let is_in_sidebar = sidebar_at(model, at).is_some();
    let page = viewer_area(model).as_size();
    match model.overlays.front_mut() {
        Some(Overlay::Viewer(viewer)) => {
            if let Viewed::Text(pager) = &mut viewer.content {
                pager.scroll(lines.into(), page);
            }
        }
        Some(Overlay::Help(Help { first_line, .. })) => {
            *first_line = first_line.saturating_add_signed(lines).min(last_page);
        }
        Some(Overlay::List(list)) => {
            list.select(list.selected.saturating_add_signed(lines.signum().into()));
        }
        Some(Overlay::Menu(_)) => {}
        _ if is_in_sidebar => {
            model.navigation.sidebar.top =
                model.navigation.sidebar.top.saturating_add_signed(lines.into());
            model.navigation.sidebar.scrolled_in = model.chats.open_key();
        }
        _ => navigation::scroll(model, lines.into()),
    }
}

fn click(model: &mut Model, at: Position, effects: &mut Vec<Effect>) {
    if model.overlays.has(Layer::FullScreen) {
        return;
    }
    if let Some(area) = sidebar_at(model, at) {
        if let Some(key) = Sidebar::new(model, area).chat_at(model, at.y) {
            model.overlays.close(Layer::Search);
            navigation::open(model, key);
        }
        return;
    }
    if let Some(toggle) = toggle_at(model, at) {
        return search::toggle(model, toggle, effects);
    }
    let Some((layout, chat)) = Layout::of(model).zip(model.chats.current()) else { return };
    let is_covered = model.overlays.has(Layer::Search) || model.overlays.has(Layer::Choice);
    if is_covered || !layout.timeline.contains(at) {
        return;
    }
    let frame = Frame::new(model, layout.timeline);
    if let Some(link) = frame.link_at(chat, layout.timeline, at) {
        message_actions::open(model, (*link).to_owned(), effects);
    } else if let Some(seq) = frame.thread_at(chat, layout.timeline, at) {
        threads::open(model, At::Committed(seq), effects)
            .unwrap_or_else(|why| model.show_info(why));
    }
}
