//! The drawing backend: writes to the terminal only what changed, the cursor included, so that an
//! idle screen writes nothing.

use crossterm::terminal;
use ratatui::backend::{Backend, ClearType, CrosstermBackend, WindowSize};
use ratatui::buffer::{Cell, CellWidth};
use ratatui::layout::{Position, Size};
use std::io::{self, Write};

/// Terminal size as columns and rows. Serial lines and fresh containers report 0; assume 80x24
/// there.
pub(crate) const fn usable((columns, rows): (u16, u16)) -> (u16, u16) {
    if columns == 0 || rows == 0 { (80, 24) } else { (columns, rows) }
}

/// A [`CrosstermBackend`] that tracks the cursor, so that it writes only what changes.
pub(crate) struct QuietBackend<W: Write> {
    inner: CrosstermBackend<W>,
    /// `None` while unknown.
    cursor: Option<Position>,
    /// Whether the cursor is shown; `None` while unknown.
    visible: Option<bool>,
}

impl<W: Write> QuietBackend<W> {
    pub(crate) const fn new(writer: W) -> Self {
        Self { inner: CrosstermBackend::new(writer), cursor: None, visible: None }
    }
}

/// ratatui clears the second column of an emoji such as `❤️` by writing a space after it. Where the
/// terminal has already advanced two columns, that shifts the rest of the row. With the space first,
/// the cursor is positioned explicitly for the emoji and for what follows it.
fn clear_before_drawing(cells: &mut [(u16, u16, &Cell)]) {
    for at in 1..cells.len() {
        let ((x, y, cell), (next_x, next_y, _)) = (cells[at - 1], cells[at]);
        if next_y == y && (x..x.saturating_add(cell.cell_width())).contains(&next_x) {
            cells.swap(at - 1, at);
        }
    }
}

impl<W: Write> Backend for QuietBackend<W> {
    type Error = io::Error;

    fn draw<'a, I>(&mut self, content: I) -> io::Result<()>
    where
        I: Iterator<Item = (u16, u16, &'a Cell)>,
    {
        let mut cells: Vec<_> = content.collect();
        if cells.is_empty() {
            return Ok(());
        }
        clear_before_drawing(&mut cells);
        self.cursor = None;
        self.inner.draw(cells.into_iter())
    }

    fn hide_cursor(&mut self) -> io::Result<()> {
        if self.visible != Some(false) {
            self.inner.hide_cursor()?;
            self.visible = Some(false);
        }
        Ok(())
    }

    fn show_cursor(&mut self) -> io::Result<()> {
        if self.visible != Some(true) {
            self.inner.show_cursor()?;
            self.visible = Some(true);
        }
        Ok(())
    }

    /// Never queries the terminal: its answer would arrive on the same input as the keys.
    fn get_cursor_position(&mut self) -> io::Result<Position> {
        Ok(self.cursor.unwrap_or(Position::ORIGIN))
    }

    fn set_cursor_position<P: Into<Position>>(&mut self, position: P) -> io::Result<()> {
        let position = position.into();
        if self.cursor != Some(position) {
            self.inner.set_cursor_position(position)?;
            self.cursor = Some(position);
        }
        Ok(())
    }

    fn clear(&mut self) -> io::Result<()> {
        self.clear_region(ClearType::All)
    }

    fn clear_region(&mut self, clear_type: ClearType) -> io::Result<()> {
        self.cursor = None;
        self.visible = None;
        self.inner.clear_region(clear_type)
    }

    fn size(&self) -> io::Result<Size> {
        let (width, height) = usable(terminal::size()?);
        Ok(Size { width, height })
    }

    fn window_size(&mut self) -> io::Result<WindowSize> {
        self.inner.window_size()
    }

    fn flush(&mut self) -> io::Result<()> {
        Backend::flush(&mut self.inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paint;
    use ratatui::layout::Rect;
    use ratatui::style::Style;
    use ratatui::{Terminal, TerminalOptions, Viewport};

    /// Draws the rows one after another and returns what each writes to the terminal.
    fn written(rows: &[&str]) -> Vec<String> {
        let area = Rect::new(0, 0, 12, 1);
        let options = TerminalOptions { viewport: Viewport::Fixed(area) };
        let bytes = std::rc::Rc::new(std::cell::RefCell::new(Vec::new()));
        let backend = QuietBackend::new(Sink(bytes.clone()));
        let mut terminal = Terminal::with_options(backend, options).unwrap();
        let mut shown = ratatui::buffer::Buffer::empty(area);
        let each = rows.iter().map(|row| {
            bytes.borrow_mut().clear();
            let view = |frame: &mut ratatui::Frame<'_>| {
                let buf = frame.buffer_mut();
                paint::put(buf, area, (0, 0), row, Style::default());
                let now = buf.clone();
                paint::fix_joined_graphemes(buf, &std::mem::replace(&mut shown, now));
                frame.set_cursor_position((3, 0));
            };
            terminal.draw(view).unwrap();
            String::from_utf8(bytes.borrow().clone()).unwrap()
        });
        each.collect()
    }

    struct Sink(std::rc::Rc<std::cell::RefCell<Vec<u8>>>);

    impl Write for Sink {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.borrow_mut().write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_frame_that_changes_nothing_writes_nothing() {
        for row in ["plain", "नमस्ते दुनि", "👩\u{200d}🚀 up"] {
            // A row with joined characters is drawn twice, for terminals that draw them wider.
            let written = written(&[row, row, row, row]);
            assert!(!written[0].is_empty());
            assert_eq!(written[2..], ["", ""], "{row}");
        }
    }

    #[test]
    fn an_emoji_with_a_variation_selector_does_not_shift_its_row() {
        let mut terminal = vt100::Parser::default();
        terminal.process(written(&["abcdefgh", "a❤\u{fe0f}bcdef"]).concat().as_bytes());
        assert_eq!(terminal.screen().contents().trim_end(), "a❤\u{fe0f}bcdef");
        assert_eq!(terminal.screen().cell(0, 3).unwrap().contents(), "b");
    }

    /// Some terminals draw the vowel signs of `दुनिया` in extra cells, which the next frame must
    /// overwrite.
    #[test]
    fn a_row_after_joined_characters_is_written_to_its_end() {
        let written = written(&["judy दुनिया", "judy ok"]);
        assert!(written[1].contains("judy ok     "), "{:?}", written[1]);
    }
}
