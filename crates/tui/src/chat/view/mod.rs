//! Draws the chat screen, and only reads the model. All text goes through [`crate::paint`], which
//! makes it printable.

mod blocks;
mod files;
mod footer;
pub(super) mod frame;
mod header;
pub(super) mod help;
pub(super) mod hints;
pub(super) mod layout;
mod members;
mod menu;
mod message;
mod names;
mod overlay;
pub(super) mod presence;
pub(super) mod row;
pub(super) mod search;
pub(super) mod search_toggles;
mod security;
pub(super) mod sidebar;
pub(super) mod status;
pub(super) mod timeline;
pub(super) mod tray;
pub(super) mod urgent;
mod viewer;
mod welcome;

use super::model::Model;
use crate::chat::model::overlay::{Layer, Overlay};
use crate::paint;
use crate::theme::{Role, Theme};
use layout::{Layout, SMALLEST};
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

pub(super) fn draw(model: &Model, theme: &Theme, frame: &mut Frame<'_>) {
    let area = frame.area();
    let buf = frame.buffer_mut();
    let Some(layout) = Layout::of(model) else {
        too_small(buf, area, theme);
        return;
    };
    let painter = Painter { model, theme, layout };
    painter.sidebar(buf);
    painter.members(buf);
    let mut window = None;
    if model.overlays.has(Layer::Search) {
        painter.header_rule(buf);
        painter.search(buf);
    } else if let Some(chat) = model.chats.current() {
        let window = window.insert(painter.frame().window(chat));
        painter.header(buf, chat, window);
        painter.timeline(buf, chat, window);
    } else {
        painter.welcome(buf, layout.timeline);
    }
    painter.choice(buf);
    painter.rule(buf, window.as_ref());
    painter.banner(buf);
    painter.security_banner(buf);
    let cursor = painter.input_and_status(buf);
    match model.overlays.full_screen() {
        Some(Overlay::Help(help)) => painter.help(buf, area, help),
        Some(Overlay::List(list)) => painter.list(buf, area, list),
        Some(Overlay::Viewer(viewer)) => painter.viewer(buf, area, viewer),
        _ => {}
    }
    if let Some(menu) = model.overlays.menu() {
        painter.menu(buf, area, menu);
    }
    if theme.ascii {
        paint::ascii(buf);
    }
    if !model.overlays.has(Layer::FullScreen) && !model.is_selecting() && area.contains(cursor) {
        frame.set_cursor_position(cursor);
    }
}

fn too_small(buf: &mut Buffer, area: Rect, theme: &Theme) {
    let (w, h) = SMALLEST;
    paint::put(buf, area, (0, 0), "Terminal too small", theme.style(Role::Warning));
    let hint = format!("needs {w}×{h}");
    paint::put(buf, area, (0, 1), &hint, theme.style(Role::Dim));
}

struct Painter<'a> {
    model: &'a Model,
    theme: &'a Theme,
    layout: Layout,
}

impl Painter<'_> {
    fn style(&self, role: Role) -> Style {
        self.theme.style(role)
    }

    fn frame(&self) -> frame::Frame<'_> {
        frame::Frame::new(self.model, self.layout.timeline)
    }
}
