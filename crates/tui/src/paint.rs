//! Draws text on the screen. All text goes through here: it is made printable, and stays inside its
//! area.

use super::cells;
use ratatui::buffer::{Buffer, Cell, CellDiffOption};
use ratatui::layout::Rect;
use ratatui::style::Style;
use rustchat_chat::text::printable;

/// Draws text on one line from (`x`, `y`), never outside of `area`. The cells keep nothing of their
/// former style. Returns the column after the last cell drawn.
pub(crate) fn put(
    buf: &mut Buffer,
    area: Rect,
    (x, y): (u16, u16),
    text: &str,
    style: Style,
) -> u16 {
    let area = area.intersection(buf.area);
    if x < area.left() || x >= area.right() || y < area.top() || y >= area.bottom() {
        return x;
    }
    let available = usize::from(area.right() - x);
    buf.set_stringn(x, y, printable(text), available, Style::reset().patch(style)).0
}

/// Draws text aligned to the right edge of `area`. Returns its first column.
pub(crate) fn put_right(buf: &mut Buffer, area: Rect, y: u16, text: &str, style: Style) -> u16 {
    let text = cells::clip(text, usize::from(area.width));
    let x = area.right() - u16::try_from(cells::width(&text)).unwrap_or(area.width).min(area.width);
    put(buf, area, (x, y), &text, style);
    x
}

/// Draws a horizontal line across `area`, with text in its middle: `── text ──`.
pub(crate) fn rule(buf: &mut Buffer, area: Rect, y: u16, text: &str, line: Style, label: Style) {
    put(buf, area, (area.x, y), &"─".repeat(usize::from(area.width)), line);
    if text.is_empty() {
        return;
    }
    let text = format!(" {} ", cells::clip(text, usize::from(area.width.saturating_sub(4))));
    let left = (usize::from(area.width).saturating_sub(cells::width(&text))) / 2;
    put(buf, area, (area.x + u16::try_from(left).unwrap_or(0), y), &text, label);
}

/// Fills `area` with spaces.
pub(crate) fn fill(buf: &mut Buffer, area: Rect, style: Style) {
    let area = area.intersection(buf.area);
    for y in area.top()..area.bottom() {
        put(buf, area, (area.x, y), &" ".repeat(usize::from(area.width)), style);
    }
}

/// Draws a vertical line along the left edge of `area`.
pub(crate) fn side(buf: &mut Buffer, area: Rect, style: Style) {
    for y in area.top()..area.bottom() {
        put(buf, area, (area.x, y), "│", style);
    }
}

/// Keeps graphemes of several characters from corrupting the screen. Terminals disagree about their
/// width, for example for emoji families, skin tones and the vowel signs of Hindi. A row that has
/// some, or had some in the frame `before`, is redrawn as a whole when it changes. At the end of a
/// row, where the parts could run into the next row, only the first part is drawn.
pub(crate) fn fix_joined_graphemes(buf: &mut Buffer, before: &Buffer) {
    let width = usize::from(buf.area.width);
    if width == 0 {
        return;
    }
    // After a resize, the screen is empty.
    let before = if before.area == buf.area { before.content.as_slice() } else { &[] };
    let mut old = before.chunks(width);
    for row in buf.content.chunks_mut(width) {
        let old = old.next().unwrap_or_default();
        let joined = |row: &[Cell]| row.iter().any(is_joined);
        let doubtful = joined(row) || joined(old);
        if !doubtful {
            continue;
        }
        let changed = *row != *old;
        for (x, cell) in row.iter_mut().enumerate() {
            if is_joined(cell)
                && cells::width_apart(cell.symbol()) > width - x
                && let Some(first) = cell.symbol().chars().next()
            {
                cell.set_char(first);
            }
            if changed {
                cell.set_diff_option(CellDiffOption::AlwaysUpdate);
            }
        }
    }
}

/// The cells of an image have a forced width.
fn is_joined(cell: &Cell) -> bool {
    cell.symbol().chars().nth(1).is_some()
        && !matches!(cell.diff_option, CellDiffOption::ForcedWidth(_))
}

/// Replaces the program's own lines and symbols with ASCII characters. Text of users stays as it
/// is.
pub(crate) fn ascii(buf: &mut Buffer) {
    for cell in &mut buf.content {
        let plain = match cell.symbol() {
            "─" => "-",
            "│" | "▎" => "|",
            "┴" | "├" | "┤" => "+",
            "‹" => "<",
            "›" => ">",
            "▸" => ">",
            "↓" => "v",
            "↑" => "^",
            "…" => ".",
            "·" => ";",
            "×" => "x",
            "✓" => "c",
            "←" => "<",
            "→" => ">",
            "▁" => "_",
            "▂" | "░" => ".",
            "▃" => "-",
            "▄" | "▀" => "=",
            "▅" => "+",
            "▆" => "*",
            "▇" => "%",
            "█" => "#",
            "●" => "+",
            "○" => "-",
            _ => continue,
        };
        cell.set_symbol(plain);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_widths_do_not_damage_any_row() {
        // Each takes two cells. At the end of the row, there is room for the first part only.
        for joined in ["👩\u{200d}🚀", "👩🏽", "🏳\u{fe0f}\u{200d}🌈"] {
            let mut before = Buffer::empty(Rect::new(0, 0, 7, 2));
            let area = before.area;
            put(&mut before, area, (0, 1), "日本 ab", Style::default());
            let mut buf = before.clone();
            let row = format!("日{joined}é{joined}");
            put(&mut buf, area, (0, 0), &row, Style::default());
            let raw = buf.clone();
            fix_joined_graphemes(&mut buf, &before);
            let first = joined.chars().next().unwrap().to_string();
            assert_eq!((buf[(2, 0)].symbol(), buf[(5, 0)].symbol()), (joined, first.as_str()));
            let drawn = |buf: &Buffer, y| {
                (0..7).filter(|x| buf[(*x, y)].diff_option == CellDiffOption::AlwaysUpdate).count()
            };
            assert_eq!((drawn(&buf, 0), drawn(&buf, 1)), (7, 0), "{joined}: its row alone");
            let mut again = raw.clone();
            fix_joined_graphemes(&mut again, &raw);
            assert_eq!(drawn(&again, 0), 0, "{joined}: nothing changed");
            let mut gone = before.clone();
            fix_joined_graphemes(&mut gone, &raw);
            assert_eq!(drawn(&gone, 0), 7, "{joined}: what stood there may have been wider");
        }
    }
}
