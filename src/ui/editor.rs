//! The multi-line input: a cursor, the editing commands known from readline, undo, and the history
//! of sent texts.

use super::cells;
use crate::chat::text::printable;
use std::borrow::Cow;
use std::ops::Range;
use unicode_segmentation::{GraphemeCursor, UnicodeSegmentation};

/// Maximum number of steps that can be undone.
const UNDO: usize = 200;
/// Maximum number of texts in the history.
const HISTORY: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edit {
    Left,
    Right,
    /// To the start of this word or the one before.
    WordLeft,
    /// To the end of this word or the next.
    WordRight,
    LineStart,
    LineEnd,
    /// Deletes the character before the cursor.
    DeleteBack,
    /// Deletes the character at the cursor.
    DeleteForward,
    /// Cuts back to the last space.
    CutWordBack,
    /// Cuts to the end of the word.
    CutWordForward,
    /// Cuts to the start of the line.
    CutToStart,
    /// Cuts to the end of the line.
    CutToEnd,
    /// Inserts the text that was cut last.
    Paste,
    Undo,
    Newline,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Typing,
    Other,
}

/// The input of one conversation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Editor {
    text: String,
    /// Byte offset, always at a grapheme boundary.
    cursor: usize,
    undo: Vec<(String, usize)>,
    last: Option<Change>,
    history: Vec<String>,
    /// Index of the history text that is shown, and the draft that it replaced.
    recalled: Option<(usize, String)>,
}

impl Editor {
    #[must_use]
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    #[must_use]
    pub(crate) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Byte offset of the cursor.
    #[must_use]
    pub(crate) const fn cursor(&self) -> usize {
        self.cursor
    }

    #[must_use]
    pub(crate) fn at_line_end(&self) -> bool {
        self.cursor == self.line_end()
    }

    /// Replaces the text. Undo brings it back.
    pub(crate) fn set(&mut self, text: &str) {
        self.remember(Change::Other);
        text.clone_into(&mut self.text);
        self.cursor = self.text.len();
    }

    /// Takes the text out, to send it, and adds it to the history.
    pub(crate) fn take(&mut self) -> String {
        self.undo.clear();
        self.last = None;
        self.recalled = None;
        self.cursor = 0;
        let text = std::mem::take(&mut self.text);
        self.remember_text(&text);
        text
    }

    /// Clears the text and adds it to the history, together with the draft that a history text
    /// replaced. Up brings both back.
    pub(crate) fn clear(&mut self) {
        let draft = self.draft().to_owned();
        let text = self.text.clone();
        if self.recalled.take().is_none_or(|(at, _)| self.history.get(at) != Some(&text)) {
            self.remember_text(&text);
        }
        self.remember_text(&draft);
        self.set("");
    }

    fn remember_text(&mut self, text: &str) {
        if text.trim().is_empty() || self.history.last().is_some_and(|last| last == text) {
            return;
        }
        self.history.push(text.to_owned());
        if self.history.len() > HISTORY {
            self.history.remove(0);
        }
    }

    /// Newest last.
    #[must_use]
    pub(crate) fn history(&self) -> &[String] {
        &self.history
    }

    /// The text being written, even while a text of the history is shown instead.
    #[must_use]
    pub(crate) fn draft(&self) -> &str {
        match &self.recalled {
            Some((at, draft)) if self.history.get(*at) == Some(&self.text) => draft,
            _ => &self.text,
        }
    }

    /// An editor with a saved draft and history. Trailing line breaks are dropped: otherwise the
    /// next line typed in plain mode would continue the draft and send it.
    #[must_use]
    pub(crate) fn restored(draft: &str, history: Vec<String>) -> Self {
        let draft = draft.trim_end_matches('\n');
        Self { text: draft.to_owned(), cursor: draft.len(), history, ..Self::default() }
    }

    pub(crate) fn insert(&mut self, c: char) {
        // Undo removes a word together with the space before it.
        if c.is_whitespace() {
            self.last = None;
        }
        self.remember(Change::Typing);
        self.text.insert(self.cursor, c);
        self.cursor += c.len_utf8();
        self.settle();
    }

    /// Replaces the `length` bytes before the cursor. Undo brings them back.
    pub(crate) fn replace_before(&mut self, length: usize, text: &str) {
        let start = self.cursor.saturating_sub(length);
        if !self.text.is_char_boundary(start) {
            return;
        }
        self.remember(Change::Other);
        self.text.replace_range(start..self.cursor, text);
        self.cursor = start + text.len();
        self.settle();
    }

    /// Inserts pasted text. Line ends are normalized, and control characters except tabs are
    /// dropped. A paste never sends.
    pub(crate) fn paste(&mut self, text: &str) {
        self.remember(Change::Other);
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let text: String =
            text.chars().filter(|c| !c.is_control() || matches!(c, '\n' | '\t')).collect();
        self.text.insert_str(self.cursor, &text);
        self.cursor += text.len();
        self.settle();
    }

    /// Runs an editing command. `cut` is the text that was cut last, in any conversation.
    pub(crate) fn edit(&mut self, edit: Edit, cut: &mut String) {
        match edit {
            Edit::Left => self.go(self.left()),
            Edit::Right => self.go(self.right()),
            Edit::WordLeft => self.go(self.word_left()),
            Edit::WordRight => self.go(self.word_right()),
            Edit::LineStart => self.go(self.line_start()),
            Edit::LineEnd => self.go(self.line_end()),
            Edit::DeleteBack => drop(self.remove(self.left(), self.cursor)),
            Edit::DeleteForward => drop(self.remove(self.cursor, self.right())),
            Edit::CutWordBack => self.cut(self.blank_left(), self.cursor, cut),
            Edit::CutWordForward => self.cut(self.cursor, self.word_right(), cut),
            Edit::CutToStart => self.cut(self.line_start(), self.cursor, cut),
            Edit::CutToEnd => {
                // At the end of a line, cut the line break, as other editors with readline keys do.
                let end = self.line_end();
                let end = if end == self.cursor { self.right() } else { end };
                self.cut(self.cursor, end, cut);
            }
            Edit::Paste => self.paste(&cut.clone()),
            Edit::Newline => self.insert('\n'),
            Edit::Undo => {
                if let Some((text, cursor)) = self.undo.pop() {
                    self.text = text;
                    self.cursor = cursor;
                }
                self.last = None;
            }
        }
    }

    /// Moves one row up, as shown by [`Editor::rows`]; in the first row, shows the previous text of
    /// the history. Returns false if there is none.
    pub(crate) fn up(&mut self, width: usize) -> bool {
        let (spans, (row, column)) = self.wrapped(width);
        if let Some(above) = row.checked_sub(1).and_then(|above| spans.get(above)) {
            self.go_to_column(above.clone(), column);
            return true;
        }
        let at = self.recalled.as_ref().map_or(self.history.len(), |(at, _)| *at);
        let Some(text) = at.checked_sub(1).and_then(|at| self.history.get(at)).cloned() else {
            return false;
        };
        let written = match self.recalled.take() {
            Some((_, written)) => written,
            None => self.text.clone(),
        };
        self.set(&text);
        self.recalled = Some((at - 1, written));
        true
    }

    /// Moves one row down; in the last row, shows the next text of the history, then the draft.
    /// Returns false if there is none.
    pub(crate) fn down(&mut self, width: usize) -> bool {
        let (spans, (row, column)) = self.wrapped(width);
        if let Some(below) = spans.get(row + 1) {
            self.go_to_column(below.clone(), column);
            return true;
        }
        let Some((at, written)) = self.recalled.take() else { return false };
        if let Some(text) = self.history.get(at + 1).cloned() {
            self.set(&text);
            self.recalled = Some((at + 1, written));
        } else {
            self.set(&written);
        }
        true
    }

    /// The text as rows of at most `width` cells, and the row and column of the cursor. Rows break
    /// after spaces, and within words that are longer than a row.
    #[must_use]
    pub(crate) fn rows(&self, width: usize) -> (Vec<String>, (usize, usize)) {
        let (spans, at) = self.wrapped(width);
        let width = width.max(2);
        let row = |span: &Range<usize>| {
            let (mut row, mut used) = (String::new(), 0);
            for grapheme in self.text.get(span.clone()).unwrap_or_default().graphemes(true) {
                let (shown, w) = shown(grapheme, width);
                // Spaces that do not fit belong to the row, but are not shown.
                if used + w <= width {
                    row.push_str(&shown);
                    used += w;
                }
            }
            row
        };
        (spans.iter().map(row).collect(), at)
    }

    /// The byte range of each row, and the row and column of the cursor.
    fn wrapped(&self, width: usize) -> (Vec<Range<usize>>, (usize, usize)) {
        let width = width.max(2);
        let (mut rows, mut start, mut used) = (Vec::new(), 0, 0);
        // Start of the last word in the row, and the cells before it.
        let mut word = (0, 0);
        for (offset, grapheme) in self.text.grapheme_indices(true) {
            if grapheme == "\n" {
                rows.push(start..offset);
                start = offset + 1;
                (used, word) = (0, (start, 0));
                continue;
            }
            let blank = matches!(grapheme, " " | "\t");
            let w = shown(grapheme, width).1;
            while used + w > width && !blank {
                let (next, before) = if word.0 > start { word } else { (offset, used) };
                rows.push(start..next);
                (start, used) = (next, used.saturating_sub(before));
            }
            used += w;
            if blank {
                word = (offset + grapheme.len(), used);
            }
        }
        rows.push(start..self.text.len());
        if used >= width {
            // After a full row, the cursor needs a row of its own.
            rows.push(self.text.len()..self.text.len());
        }
        let row = rows.iter().rposition(|row| row.start <= self.cursor).unwrap_or(0);
        let from = rows.get(row).map_or(0, |row| row.start);
        let before = self.text.get(from..self.cursor).unwrap_or_default().graphemes(true);
        let column = before.map(|grapheme| shown(grapheme, width).1).sum::<usize>().min(width);
        (rows, (row, column))
    }

    fn go(&mut self, to: usize) {
        self.cursor = to;
        self.last = None;
    }

    fn cut(&mut self, from: usize, to: usize, cut: &mut String) {
        let removed = self.remove(from, to);
        if !removed.is_empty() {
            *cut = removed;
        }
    }

    fn remove(&mut self, from: usize, to: usize) -> String {
        if from >= to {
            return String::new();
        }
        self.remember(Change::Other);
        let removed = self.text[from..to].to_owned();
        self.text.replace_range(from..to, "");
        self.cursor = from;
        self.settle();
        removed
    }

    fn remember(&mut self, change: Change) {
        if change == Change::Other || self.last != Some(Change::Typing) {
            self.undo.push((self.text.clone(), self.cursor));
            if self.undo.len() > UNDO {
                self.undo.remove(0);
            }
        }
        self.last = Some(change);
    }

    /// Moves the cursor past inserted text, which may have joined its neighbours into one grapheme.
    fn settle(&mut self) {
        self.cursor = self.ceil(self.cursor);
    }

    /// The first cursor position at or after a byte offset.
    fn ceil(&self, offset: usize) -> usize {
        let mut place = GraphemeCursor::new(offset, self.text.len(), true);
        match place.is_boundary(&self.text, 0) {
            Ok(true) => offset,
            _ => place.next_boundary(&self.text, 0).ok().flatten().unwrap_or(self.text.len()),
        }
    }

    /// The last cursor position at or before a byte offset.
    fn floor(&self, offset: usize) -> usize {
        let mut place = GraphemeCursor::new(offset, self.text.len(), true);
        match place.is_boundary(&self.text, 0) {
            Ok(true) => offset,
            _ => place.prev_boundary(&self.text, 0).ok().flatten().unwrap_or(0),
        }
    }

    fn left(&self) -> usize {
        self.text[..self.cursor].grapheme_indices(true).next_back().map_or(0, |(at, _)| at)
    }

    fn right(&self) -> usize {
        self.cursor + self.text[self.cursor..].graphemes(true).next().map_or(0, str::len)
    }

    fn line_start(&self) -> usize {
        self.text[..self.cursor].rfind('\n').map_or(0, |at| at + 1)
    }

    fn line_end(&self) -> usize {
        self.text[self.cursor..].find('\n').map_or(self.text.len(), |at| self.cursor + at)
    }

    fn go_to_column(&mut self, row: Range<usize>, column: usize) {
        let (start, end) = (row.start, row.end);
        self.cursor = start;
        let mut used = 0;
        for grapheme in self.text.get(row).unwrap_or_default().graphemes(true) {
            used += shown(grapheme, usize::MAX).1;
            if used > column {
                break;
            }
            self.cursor += grapheme.len();
        }
        // The end of a wrapped row is the start of the next one: stay before it.
        if self.cursor == end && end > start && !self.text[end..].starts_with('\n') {
            self.cursor = if end < self.text.len() { self.left() } else { end };
        }
        self.last = None;
    }

    fn word_left(&self) -> usize {
        let before = &self.text[..self.cursor];
        let end = before.trim_end_matches(|c: char| !c.is_alphanumeric());
        self.floor(end.trim_end_matches(char::is_alphanumeric).len())
    }

    fn word_right(&self) -> usize {
        let after = &self.text[self.cursor..];
        let word = after.trim_start_matches(|c: char| !c.is_alphanumeric());
        self.ceil(self.text.len() - word.trim_start_matches(char::is_alphanumeric).len())
    }

    fn blank_left(&self) -> usize {
        let before = self.text[..self.cursor].trim_end();
        self.floor(before.trim_end_matches(|c: char| !c.is_whitespace()).len())
    }
}

/// How a grapheme is shown in a row of `width` cells, and its width.
fn shown(grapheme: &str, width: usize) -> (Cow<'_, str>, usize) {
    let shown = if grapheme == "\t" { "    ".into() } else { printable(grapheme) };
    match cells::width(&shown) {
        // Many joined characters, or a wide character in a very narrow row.
        w if w > width => (char::REPLACEMENT_CHARACTER.to_string().into(), 1),
        w => (shown, w),
    }
}

#[cfg(test)]
mod tests;
