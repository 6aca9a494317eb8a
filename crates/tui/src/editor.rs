//! The multi-line input: a cursor, the editing commands known from readline, undo, and the history
//! of sent texts.

use super::cells;
use rustchat_chat::text::{colours, printable};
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
enum ChangeKind {
    Typing,
    Other,
}

/// Whether a typed text is a command. Two slashes begin a message.
pub(crate) fn is_command(typed: &str) -> bool {
    typed.starts_with('/') && !typed.starts_with("//")
}

/// Reverses [`escaped`].
pub(crate) fn unescaped(typed: &str) -> &str {
    typed.strip_prefix('/').filter(|rest| rest.starts_with('/')).unwrap_or(typed)
}

/// A text as it must be typed: a leading slash is doubled, so that it is not a command.
pub(crate) fn escaped(text: &str) -> String {
    if text.starts_with('/') { format!("/{text}") } else { text.to_owned() }
}

/// The input of one conversation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Editor {
    text: String,
    /// Byte offset, always at a grapheme boundary.
    cursor: usize,
    /// The bytes of the first pasted part that is still in the text; empty if there is none.
    pasted: Range<usize>,
    /// Earlier values of the three fields above.
    undo: Vec<(String, usize, Range<usize>)>,
    last: Option<ChangeKind>,
    history: Vec<String>,
    /// Index of the history text that is shown, and the draft that it replaced.
    recalled: Option<(usize, String)>,
}

impl Editor {
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Whether the text begins with a pasted character, which has no special meaning.
    pub(crate) fn begins_pasted(&self) -> bool {
        self.pasted.contains(&0)
    }

    /// The text as it would have been typed; see [`escaped`]. Drafts and the history have this form.
    pub(crate) fn as_typed(&self) -> String {
        if self.begins_pasted() { escaped(&self.text) } else { self.text.clone() }
    }

    /// Whether the text is a command: it begins with a single slash that was typed.
    pub(crate) fn is_command(&self) -> bool {
        !self.begins_pasted() && is_command(&self.text)
    }

    pub(crate) fn before_cursor(&self) -> &str {
        &self.text[..self.cursor]
    }

    pub(crate) fn at_line_end(&self) -> bool {
        self.cursor == self.line_end()
    }

    /// Replaces the text. Undo brings it back.
    pub(crate) fn set(&mut self, text: &str) {
        self.remember(ChangeKind::Other);
        text.clone_into(&mut self.text);
        self.cursor = self.text.len();
        self.pasted = 0..0;
    }

    /// Like [`Editor::set`], for a text that counts as pasted.
    pub(crate) fn set_pasted(&mut self, text: &str) {
        self.set(text);
        self.pasted = 0..text.len();
    }

    /// Takes the text out as it would have been typed, and adds it to the history.
    pub(crate) fn take(&mut self) -> String {
        self.undo.clear();
        self.last = None;
        self.recalled = None;
        self.cursor = 0;
        let text = self.as_typed();
        self.text.clear();
        self.pasted = 0..0;
        self.remember_text(&text);
        text
    }

    /// Clears the text and adds it to the history, together with the draft that a history text
    /// replaced. Up brings both back.
    pub(crate) fn clear(&mut self) {
        let draft = self.draft();
        let text = self.as_typed();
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

    /// Removes texts from the history and from what undo brings back.
    pub(crate) fn forget(&mut self, is_meant: impl Fn(&str) -> bool) {
        if let Some((at, draft)) = self.recalled.take() {
            if self.history.get(at) == Some(&self.text) && is_meant(&self.text) {
                self.set(&draft);
            } else {
                let remaining = self.history.iter().take(at).filter(|text| !is_meant(text));
                self.recalled = Some((remaining.count(), draft));
            }
        }
        self.history.retain(|text| !is_meant(text));
        self.undo.retain(|(text, ..)| !is_meant(text));
    }

    /// Newest last.
    pub(crate) fn history(&self) -> &[String] {
        &self.history
    }

    /// The text being written, even while a text of the history is shown instead.
    pub(crate) fn draft(&self) -> String {
        match &self.recalled {
            Some((at, draft)) if self.history.get(*at) == Some(&self.text) => draft.clone(),
            _ => self.as_typed(),
        }
    }

    /// An editor with a saved draft and history. Trailing line breaks are dropped: otherwise the
    /// next line typed in plain mode would continue the draft and send it.
    pub(crate) fn restored(draft: &str, history: Vec<String>) -> Self {
        let draft = draft.trim_end_matches('\n');
        Self { text: draft.to_owned(), cursor: draft.len(), history, ..Self::default() }
    }

    pub(crate) fn insert(&mut self, c: char) {
        // Undo removes a word together with the space before it.
        if c.is_whitespace() {
            self.last = None;
        }
        self.remember(ChangeKind::Typing);
        self.splice(self.cursor..self.cursor, c.encode_utf8(&mut [0; 4]));
    }

    /// Replaces the `length` bytes before the cursor. Undo brings them back.
    pub(crate) fn replace_before(&mut self, length: usize, text: &str) {
        let start = self.cursor.saturating_sub(length);
        if !self.text.is_char_boundary(start) {
            return;
        }
        self.remember(ChangeKind::Other);
        self.splice(start..self.cursor, text);
    }

    /// Adds a space after a completed word, unless a space or punctuation follows.
    pub(crate) fn end_word(&mut self) {
        let next = self.text[self.cursor..].chars().next();
        if next.is_none_or(|c| c == '\n' || c.is_alphanumeric()) {
            self.splice(self.cursor..self.cursor, " ");
        }
    }

    /// Inserts pasted text, as [`Editor::insert_text`] does. A paste never sends, and never begins a
    /// command.
    pub(crate) fn paste(&mut self, text: &str) {
        let start = self.cursor;
        let before = self.text.len();
        self.insert_text(text);
        let pasted = start..start + (self.text.len() - before);
        if !pasted.is_empty() && (self.pasted.is_empty() || start < self.pasted.start) {
            self.pasted = pasted;
        }
    }

    /// Inserts text that counts as typed. Line ends are normalized, and control characters except
    /// tabs are dropped.
    pub(crate) fn insert_text(&mut self, text: &str) {
        self.remember(ChangeKind::Other);
        let text = colours::strip(text).replace("\r\n", "\n").replace('\r', "\n");
        let text: String =
            text.chars().filter(|c| !c.is_control() || matches!(c, '\n' | '\t')).collect();
        self.splice(self.cursor..self.cursor, &text);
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
            Edit::Paste => self.insert_text(cut),
            Edit::Newline => self.insert('\n'),
            Edit::Undo => {
                if let Some(earlier) = self.undo.pop() {
                    (self.text, self.cursor, self.pasted) = earlier;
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
            None => self.as_typed(),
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
    pub(crate) fn rows(&self, width: usize) -> (Vec<String>, (usize, usize)) {
        let (spans, at) = self.wrapped(width);
        let width = width.max(2);
        let row = |span: &Range<usize>| {
            let mut row = String::new();
            let mut used = 0;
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
        let mut rows = Vec::new();
        let mut start = 0;
        let mut used = 0;
        // Start of the last word in the row, and the cells before it.
        let mut word = (0, 0);
        for (offset, grapheme) in self.text.grapheme_indices(true) {
            if grapheme == "\n" {
                rows.push(start..offset);
                start = offset + 1;
                used = 0;
                word = (start, 0);
                continue;
            }
            let blank = matches!(grapheme, " " | "\t");
            let w = shown(grapheme, width).1;
            while used + w > width && !blank {
                let (next, before) = if word.0 > start { word } else { (offset, used) };
                rows.push(start..next);
                start = next;
                used = used.saturating_sub(before);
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
        self.remember(ChangeKind::Other);
        let removed = self.text[from..to].to_owned();
        self.splice(from..to, "");
        removed
    }

    fn remember(&mut self, change: ChangeKind) {
        if change == ChangeKind::Other || self.last != Some(ChangeKind::Typing) {
            self.undo.push((self.text.clone(), self.cursor, self.pasted.clone()));
            if self.undo.len() > UNDO {
                self.undo.remove(0);
            }
        }
        self.last = Some(change);
    }

    /// Replaces a part of the text, and moves the cursor past the new part.
    fn splice(&mut self, old: Range<usize>, new: &str) {
        let new_end = old.start + new.len();
        let shifted = |at: usize| at.saturating_sub(old.end) + new_end;
        let Range { start, end } = self.pasted;
        let start = if start < old.start { start } else { shifted(start) };
        let end = if end <= old.end { end.min(old.start) } else { shifted(end) };
        self.pasted = if start < end { start..end } else { 0..0 };
        self.text.replace_range(old, new);
        // The new part may have joined its neighbours into one grapheme.
        self.cursor = self.ceil(new_end);
    }

    /// The first cursor position at or after a byte offset.
    fn ceil(&self, offset: usize) -> usize {
        let mut cursor = GraphemeCursor::new(offset, self.text.len(), true);
        match cursor.is_boundary(&self.text, 0) {
            Ok(true) => offset,
            _ => cursor.next_boundary(&self.text, 0).ok().flatten().unwrap_or(self.text.len()),
        }
    }

    /// The last cursor position at or before a byte offset.
    fn floor(&self, offset: usize) -> usize {
        let mut cursor = GraphemeCursor::new(offset, self.text.len(), true);
        match cursor.is_boundary(&self.text, 0) {
            Ok(true) => offset,
            _ => cursor.prev_boundary(&self.text, 0).ok().flatten().unwrap_or(0),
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
        let start = row.start;
        let end = row.end;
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
