//! Optional mouse support: the wheel scrolls, and a click opens a conversation.

use super::layout::Layout;
use super::model::Model;
use super::view::chat_at;
use super::{help, keys};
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
    if let Some(first) = &mut model.help {
        let step = i16::try_from(lines).unwrap_or(0);
        *first = first
            .saturating_add_signed(step)
            .min(help::last_page(&model.settings.keymap, model.size.1));
    } else if let Some(list) = &mut model.list {
        let last = list.entries.as_ref().map_or(0, |entries| entries.len().saturating_sub(1));
        let step = isize::try_from(lines.signum()).unwrap_or(0);
        list.selected = list.selected.saturating_add_signed(step).min(last);
    } else {
        keys::scroll(model, lines);
    }
}

fn click(model: &mut Model, event: MouseEvent) {
    if model.help.is_some() || model.list.is_some() {
        return;
    }
    let area = Layout::of(model).and_then(|layout| layout.sidebar);
    let inside =
        |area: &ratatui::layout::Rect| area.contains(Position::new(event.column, event.row));
    if let Some(key) = area.filter(inside).and_then(|area| chat_at(model, area, event.row)) {
        keys::open(model, key);
    }
}
