//! The toggles above the search results: where they are, and how they are drawn.

use super::Painter;
use super::layout::Layout;
use crate::chat::model::Model;
use crate::chat::model::overlay::Layer;
use crate::chat::model::search::Toggle;
use crate::keymap::Action;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

/// Cells of the header that the search's title takes.
const TITLE: u16 = 7;

impl Painter<'_> {
    pub(super) fn search_toggles(&self, buf: &mut Buffer) {
        for (toggle, area, text) in placed(self.model, &self.layout) {
            let role =
                if self.model.search.toggles.is_on(toggle) { Role::Title } else { Role::Dim };
            paint::put(buf, area, (area.x, area.y), &text, self.style(role));
        }
    }
}

/// The toggle at this position of the screen, if the search is open.
pub(crate) fn toggle_at(model: &Model, at: Position) -> Option<Toggle> {
    let layout = Layout::of(model).filter(|_| model.overlays.has(Layer::Search))?;
    let found = placed(model, &layout).into_iter().find(|(_, area, _)| area.contains(at));
    found.map(|(toggle, ..)| toggle)
}

/// Each toggle with its area and text. The keys are left out if they do not fit.
fn placed(model: &Model, layout: &Layout) -> [(Toggle, Rect, String); 2] {
    let header = layout.header;
    let beside_title = Rect { x: header.x + TITLE, width: header.width - TITLE, ..header };
    let row = layout.header_rule.unwrap_or(beside_title);
    let needed: usize = Toggle::ALL.iter().map(|it| cells::width(&text(model, *it, true))).sum();
    let has_keys = needed < usize::from(row.width);
    let mut x = row.x + 1;
    Toggle::ALL.map(|toggle| {
        let text = text(model, toggle, has_keys);
        let area = Rect { x, width: cells::coordinate(cells::width(&text)), ..row };
        x = area.right();
        (toggle, area.intersection(row), text)
    })
}

fn text(model: &Model, toggle: Toggle, has_key: bool) -> String {
    let action = match toggle {
        Toggle::WholeWords => Action::WholeWords,
        Toggle::HideBots => Action::HideBots,
    };
    let key = model.settings.keymap.first_key(action).filter(|_| has_key);
    let key = key.map(|key| format!(" ({key})")).unwrap_or_default();
    let mark = if model.search.toggles.is_on(toggle) { 'x' } else { ' ' };
    format!(" [{mark}] {}{key} ", toggle.label())
}
