//! A position in a text file. Only the lines in view are laid out.

use crate::cells;
use ratatui::layout::Size;
use rustchat_chat::search::Pattern;
use rustchat_chat::text::colours;
use std::iter::successors;
use std::sync::Arc;

/// Longer lines are broken, so that no step reads much of the text. In bytes.
const LONGEST_LINE: usize = 4096;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    /// The offset of the line's first byte.
    line: usize,
    row: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pager {
    /// Untrusted text.
    text: Arc<String>,
    /// The file continues beyond the text.
    pub is_cut: bool,
    /// How the file is packed and encoded, unless it is plain UTF-8.
    pub formats: Vec<&'static str>,
    top: Position,
    /// The first column in view; `None` while lines are wrapped.
    column: Option<usize>,
    /// The last query.
    pub query: String,
    /// The query that is being typed.
    pub typed: Option<String>,
    /// The line of the last match, until the user scrolls.
    found: Option<usize>,
}

impl Pager {
    /// A progress bar overwrites its line after a carriage return. Here each state gets a line, so
    /// that no text is hidden.
    pub(crate) fn new(whole: &str, is_cut: bool) -> Self {
        let mut text = String::with_capacity(whole.len() + 1);
        let whole = colours::strip(whole);
        for mut line in whole.lines().flat_map(|line| line.trim_matches('\r').split('\r')) {
            loop {
                let (part, rest) = line.split_at(line.floor_char_boundary(LONGEST_LINE));
                text.extend([part, "\n"]);
                line = rest;
                if line.is_empty() {
                    break;
                }
            }
        }
        Self { text: Arc::new(text), is_cut, ..Self::default() }
    }

    /// The printable rows in view.
    pub(crate) fn rows(&self, page: Size) -> Vec<String> {
        let rows = self.rows_from(self.top, page).take(page.height.into());
        rows.map(|(_, row)| cells::skip(&row, self.column.unwrap_or(0))).collect()
    }

    /// How much of the text is in view or above it.
    pub(crate) fn percent(&self, page: Size) -> usize {
        let below = self.rows_from(self.top, page).nth(page.height.into());
        below.map_or(100, |(at, _)| at.line / self.text.len().div_ceil(100).max(1))
    }

    pub(crate) fn pattern(&self) -> Option<Pattern> {
        Pattern::new(std::slice::from_ref(&self.query)).filter(|pattern| !pattern.is_empty())
    }

    /// Scrolls down by this many rows, or up.
    pub(crate) fn scroll(&mut self, rows: isize, page: Size) {
        let count = rows.unsigned_abs();
        let to = if rows < 0 {
            self.above(self.top, page).take(count).last()
        } else {
            self.rows_from(self.top, page).take(count + 1).last().map(|(at, _)| at)
        };
        self.go(to.unwrap_or(self.top), page);
    }

    pub(crate) fn go_to_start(&mut self, page: Size) {
        self.go(Position::default(), page);
    }

    pub(crate) fn go_to_end(&mut self, page: Size) {
        self.go(self.end(), page);
    }

    /// Scrolls sideways by half a page. Wrapped lines are unwrapped first.
    pub(crate) fn shift(&mut self, direction: isize, page: Size) {
        if self.column.is_none() && direction > 0 {
            self.toggle_wrapping(page);
        }
        let Some(column) = self.column else { return };
        let width = usize::from(page.width);
        let rows = self.rows_from(self.top, page).take(page.height.into());
        let widest = rows.map(|(_, row)| cells::width(&row)).max().unwrap_or(0);
        let column = column.saturating_add_signed(direction * (width / 2).cast_signed());
        self.column = Some(column.min(widest.saturating_sub(width)));
    }

    pub(crate) fn toggle_wrapping(&mut self, page: Size) {
        self.column = self.column.is_none().then_some(0);
        self.go(Position { row: 0, ..self.top }, page);
    }

    /// The next [`Pager::find`] begins at the top of the page.
    pub(crate) fn search_for(&mut self, query: String) {
        self.query = query;
        self.found = None;
    }

    /// Goes to the next line that has the query, or to the one before. Returns false without one.
    pub(crate) fn find(&mut self, is_forward: bool, page: Size) -> bool {
        let Some(pattern) = self.pattern() else { return false };
        let mut scratch = String::new();
        let matches = |line: &usize| pattern.matches(self.line(*line).as_bytes(), &mut scratch);
        let from = self.found.unwrap_or(self.top.line);
        let found = if is_forward {
            self.lines_from(from).skip(usize::from(self.found.is_some())).find(matches)
        } else {
            self.lines_above(from).find(matches)
        };
        let Some(line) = found else { return false };
        let rows = self.rows_of(line, page);
        let hit = rows.iter().enumerate().find_map(|(row, text)| {
            let range = pattern.find(text)?;
            Some((row, cells::width(&text[..range.end])))
        });
        let (row, end) = hit.unwrap_or_default();
        let width = usize::from(page.width);
        self.column = self.column.map(|_| if end > width { end - width / 2 } else { 0 });
        self.go(Position { line, row }, page);
        self.found = Some(line);
        true
    }

    /// Never scrolls beyond the last page.
    fn go(&mut self, to: Position, page: Size) {
        let last_page = self.above(self.end(), page).take(page.height.into()).last();
        self.top = to.min(last_page.unwrap_or_default());
        self.found = None;
    }

    fn end(&self) -> Position {
        Position { line: self.text.len(), row: 0 }
    }

    fn line(&self, start: usize) -> &str {
        self.text[start..].split('\n').next().unwrap_or_default()
    }

    fn lines_from(&self, first: usize) -> impl Iterator<Item = usize> {
        let next = |start: &usize| Some(start + self.line(*start).len() + 1);
        let within = |start: &usize| *start < self.text.len();
        successors(Some(first).filter(within), move |start| next(start).filter(within))
    }

    fn lines_above(&self, line: usize) -> impl Iterator<Item = usize> {
        let previous = |start: &usize| {
            let end = start.checked_sub(1)?;
            Some(self.text[..end].rfind('\n').map_or(0, |at| at + 1))
        };
        successors(previous(&line), previous)
    }

    fn rows_of(&self, line: usize, page: Size) -> Vec<String> {
        match self.column {
            Some(_) => vec![cells::expand(self.line(line), &mut 0)],
            None => cells::wrap(self.line(line), page.width.into()),
        }
    }

    fn rows_from(&self, first: Position, page: Size) -> impl Iterator<Item = (Position, String)> {
        let rows = self.lines_from(first.line).flat_map(move |line| {
            let rows = self.rows_of(line, page).into_iter().enumerate();
            rows.map(move |(row, text)| (Position { line, row }, text))
        });
        rows.skip_while(move |(at, _)| *at < first)
    }

    /// The rows above a position, the nearest first.
    fn above(&self, at: Position, page: Size) -> impl Iterator<Item = Position> {
        let whole =
            self.lines_above(at.line).map(move |line| (line, self.rows_of(line, page).len()));
        let lines = std::iter::once((at.line, at.row)).chain(whole);
        lines.flat_map(|(line, rows)| (0..rows).rev().map(move |row| Position { line, row }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustchat_testing::hostile;

    const PAGE: Size = Size { width: 10, height: 3 };

    #[test]
    fn lines_wrap_or_scroll_sideways() {
        let mut pager = Pager::new("one\r\n0123456789abcdefghij\n\tend", false);
        assert_eq!(pager.rows(PAGE), ["one", "0123456789", "abcdefghij"]);
        pager.scroll(100, PAGE);
        assert_eq!(pager.rows(PAGE), ["abcdefghij", "", "end"]);
        assert_eq!(pager.percent(PAGE), 100);
        pager.shift(1, PAGE);
        assert_eq!(pager.rows(PAGE), ["", "56789abcdefghij", "   end"]);
        (0..5).for_each(|_| pager.shift(1, PAGE));
        assert_eq!(pager.rows(PAGE)[1], "abcdefghij", "no further than the widest line");
    }

    #[test]
    fn a_search_visits_each_line_that_matches_also_on_the_last_page() {
        let mut pager = Pager::new("a\nError 1\nb\nc\nd\nerror 2\nERROR 3", false);
        pager.query = "error".into();
        let mut visit = |is_forward| {
            pager.find(is_forward, PAGE).then(|| pager.line(pager.found.unwrap()).to_owned())
        };
        let visited = [true, true, true, true, false].map(&mut visit);
        let expected = [Some("Error 1"), Some("error 2"), Some("ERROR 3"), None, Some("error 2")];
        assert_eq!(visited.each_ref().map(Option::as_deref), expected);
    }

    #[test]
    fn a_match_far_into_one_long_line_comes_into_view() {
        let text = format!("{}needle{}", "é ".repeat(10_000), " x".repeat(10_000));
        for is_wrapped in [true, false] {
            let mut pager = Pager::new(&text, false);
            pager.column = (!is_wrapped).then_some(0);
            pager.query = "needle".into();
            assert!(pager.find(true, Size { width: 20, ..PAGE }));
            let row = pager.rows(Size { width: 20, ..PAGE }).remove(0);
            assert!(cells::clip(&row, 21).contains("needle"), "{row}");
        }
    }

    #[test]
    fn colours_are_left_out_and_overwritten_text_stays() {
        let log = "\r\x1b[K10%\r\x1b[K99%\r\r\n\n\x1b[3mhost\x1b[0m=db1\n\x1b[2J";
        let mut pager = Pager::new(log, false);
        assert_eq!(pager.rows(Size { height: 9, ..PAGE }), ["10%", "99%", "", "host=db1", "␛[2J"]);
        pager.search_for("host=db1".into());
        assert!(pager.find(true, PAGE));
    }

    #[test]
    fn no_row_acts_on_the_terminal() {
        for (name, text) in hostile::texts() {
            let mut pager = Pager::new(&text, false);
            for _ in 0..2 {
                let rows = pager.rows(Size { width: 40, height: 100 }).concat();
                assert_eq!(rows.chars().find(|c| hostile::acts(*c)), None, "{name}");
                pager.shift(1, PAGE);
            }
        }
    }

    proptest! {
        #[test]
        fn scrolling_shows_the_wrapped_text(
            text in "[a日 \n]{0,80}x",
            steps in proptest::collection::vec(-5isize..5, 0..12),
        ) {
            let all = cells::wrap(&text, PAGE.width.into());
            let mut pager = Pager::new(&text, false);
            let mut top = 0_usize;
            for step in steps {
                pager.scroll(step, PAGE);
                top = top.saturating_add_signed(step).min(all.len().saturating_sub(3));
                prop_assert_eq!(pager.rows(PAGE), &all[top..all.len().min(top + 3)]);
            }
        }
    }
}
