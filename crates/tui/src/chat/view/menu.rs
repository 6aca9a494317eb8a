//! Draws the action menu in the lower right corner, above the status line.

use super::Painter;
use crate::chat::model::menu::Menu;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

const WIDTH: u16 = 54;
/// Cells before the text of an entry: the pointer and the key.
const KEY_WIDTH: u16 = 10;

impl Painter<'_> {
    pub(super) fn menu(&self, buf: &mut Buffer, screen: Rect, menu: &Menu) {
        let width = WIDTH.min(screen.width);
        let bottom = self.layout.rule.y;
        let height = (cells::coordinate(menu.entries.len()) + 2).min(bottom);
        let area = Rect::new(screen.right() - width, bottom - height, width, height);
        if height < 3 {
            return;
        }
        let foot = match menu.selected {
            Some(_) => "↑ ↓ choose, Enter runs, Esc closes",
            None => "Typing is ignored. ↑ ↓ choose, Esc closes",
        };
        let line = self.style(Role::Rule);
        paint::fill(buf, area, self.style(Role::Text));
        paint::rule(buf, area, area.y, "actions", line, self.style(Role::Title));
        paint::rule(buf, area, area.bottom() - 1, foot, line, self.style(Role::Text));
        let rows = usize::from(height - 2);
        let first = menu.selected.map_or(0, |at| (at + 1).saturating_sub(rows));
        let shown = menu.entries.iter().enumerate().skip(first).take(rows);
        for (y, (at, entry)) in (area.y + 1..).zip(shown) {
            let is_selected = Some(at) == menu.selected;
            let style = |role| self.style(if is_selected { Role::Selected } else { role });
            let row = Rect { y, height: 1, ..area };
            let pointer = if is_selected { ">" } else { " " };
            paint::fill(buf, row, style(Role::Text));
            paint::put(buf, row, (row.x, y), "│", line);
            let key = format!("{pointer} {}", entry.key);
            paint::put(buf, row, (row.x + 1, y), &key, style(Role::Title));
            paint::put(buf, row, (row.x + KEY_WIDTH, y), entry.text, style(Role::Text));
        }
    }
}
