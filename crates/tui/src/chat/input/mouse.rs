//! Optional mouse support: the wheel scrolls, and a click opens a conversation.

use super::navigation;
use crate::chat::model::Model;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::view::help;
use crate::chat::view::layout::Layout;
use crate::chat::view::side::chat_at;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::Position;

/// Rows for each step of the wheel.
const STEP: i64 = 3;

pub(super) fn on_mouse(model: &mut Model, event: MouseEvent) {
    model.jump = None;
    let lines = match event.kind {
        MouseEventKind::ScrollUp => -STEP,
        MouseEventKind::ScrollDown => STEP,
        MouseEventKind::Down(MouseButton::Left) => return click(model, event),
        _ => return,
    };
    match model.overlays.front_mut() {
        Some(Overlay::Help { first_line }) => {
            let step = i16::try_from(lines).unwrap_or(0);
            *first_line = first_line
                .saturating_add_signed(step)
                .min(help::last_page(&model.settings.keymap, model.size.1));
        }
        Some(Overlay::List(list)) => {
            let last = list.entries.as_ref().map_or(0, |entries| entries.len().saturating_sub(1));
            let step = isize::try_from(lines.signum()).unwrap_or(0);
            list.selected = list.selected.saturating_add_signed(step).min(last);
        }
        _ => navigation::scroll(model, lines),
    }
}

fn click(model: &mut Model, event: MouseEvent) {
    if model.overlays.has(Layer::FullScreen) {
        return;
    }
    let area = Layout::of(model).and_then(|layout| layout.sidebar);
    let inside =
        |area: &ratatui::layout::Rect| area.contains(Position::new(event.column, event.row));
    if let Some(key) = area.filter(inside).and_then(|area| chat_at(model, area, event.row)) {
        navigation::open(model, key);
    }
}
