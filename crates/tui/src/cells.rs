//! Text measured in terminal cells: width, clipping and wrapping by grapheme, with the same widths
//! that ratatui uses.

use ratatui::buffer::CellWidth;
use rustchat_chat::text::printable;
use std::ops::Range;
use unicode_segmentation::UnicodeSegmentation;
use unicode_width::UnicodeWidthChar;

/// Cells between two tab stops, as in the terminals whose output people paste.
const TAB_STOP: usize = 8;
/// Marks clipped text.
const CUT: &str = "…";

/// Width of one grapheme in cells. The text must be printable.
fn grapheme_width(grapheme: &str) -> usize {
    if grapheme.contains(char::is_control) { 0 } else { usize::from(grapheme.cell_width()) }
}

/// Graphemes of printable text, each with its width in cells.
pub(crate) fn graphemes(text: &str) -> impl Iterator<Item = (&str, usize)> {
    text.graphemes(true).map(|g| (g, grapheme_width(g)))
}

/// Width of printable text on one line, in cells.
pub(crate) fn width(text: &str) -> usize {
    graphemes(text).map(|(_, w)| w).sum()
}

/// Width in cells on a terminal that does not join characters.
pub(crate) fn width_apart(text: &str) -> usize {
    text.chars().filter_map(UnicodeWidthChar::width).sum()
}

/// Makes the text printable and clips it to `max` cells; `…` replaces what does not fit.
pub(crate) fn clip(text: &str, max: usize) -> String {
    let text = printable(text);
    if width(&text) <= max {
        return text.into_owned();
    }
    let mut out = String::new();
    let mut used = 0;
    for (grapheme, w) in graphemes(&text) {
        if used + w + 1 > max {
            break;
        }
        out.push_str(grapheme);
        used += w;
    }
    if max > 0 {
        out.push_str(CUT);
    }
    out
}

/// Printable text without its first `columns` cells. Half of a wide character becomes a space.
pub(crate) fn skip(text: &str, columns: usize) -> String {
    let mut rest = graphemes(text);
    let mut skipped = 0;
    while skipped < columns
        && let Some((_, width)) = rest.next()
    {
        skipped += width;
    }
    " ".repeat(skipped.saturating_sub(columns)) + &rest.map(|(it, _)| it).collect::<String>()
}

/// Aligns the text to the right in `max` cells; longer text is clipped.
pub(crate) fn right(text: &str, max: usize) -> String {
    let text = clip(text, max);
    format!("{}{text}", " ".repeat(max - width(&text).min(max)))
}

/// Wraps the text into printable lines of at most `max` cells (at least 1). Lines break at spaces.
/// A word longer than a line, such as a URL, breaks at the edge, so that the pieces can be joined
/// again.
pub(crate) fn wrap(text: &str, max: usize) -> Vec<String> {
    let max = max.max(1);
    let mut out = Vec::new();
    for line in text.replace("\r\n", "\n").split('\n') {
        wrap_line(&mut out, &expand(line, &mut 0), max);
    }
    out
}

/// Makes a part of a line printable, with spaces up to the next tab stop for each tab. It begins in
/// `column`, which is advanced to its end.
pub(crate) fn expand(text: &str, column: &mut usize) -> String {
    let mut out = String::with_capacity(text.len());
    for (at, field) in text.split('\t').enumerate() {
        let spaces = if at == 0 { 0 } else { TAB_STOP - *column % TAB_STOP };
        let field = printable(field);
        out.extend(std::iter::repeat_n(' ', spaces));
        out.push_str(&field);
        *column += spaces + width(&field);
    }
    out
}

/// Converts a number of cells to a coordinate of the screen.
pub(crate) fn coordinate(cells: usize) -> u16 {
    u16::try_from(cells).unwrap_or(u16::MAX)
}

fn wrap_line(out: &mut Vec<String>, line: &str, max: usize) {
    out.extend(rows(line, max).into_iter().map(|row| fit(&line[row], max).to_owned()));
}

/// Returns a row of [`rows`], or `?` if its only character is too wide for it.
pub(crate) fn fit(row: &str, max: usize) -> &str {
    if graphemes(row).any(|(_, w)| w > max) { "?" } else { row }
}

/// The rows into which [`wrap`] breaks a printable line, as byte ranges of the line.
pub(crate) fn rows(line: &str, max: usize) -> Vec<Range<usize>> {
    let trimmed = |row: Range<usize>| row.start..row.start + line[row].trim_end().len();
    let mut out = Vec::new();
    // Start of the current row, cells used in it, and the end of the last word.
    let mut start = 0;
    let mut used = 0;
    let mut end = 0;
    for word in line.split_word_bounds_at_spaces() {
        let from = end;
        let w = width(word);
        end += word.len();
        if used + w <= max {
            used += w;
            continue;
        }
        if word.starts_with(' ') {
            // Spaces at the edge are dropped: the line break replaces them.
            out.push(start..from);
            start = end;
            used = 0;
            continue;
        }
        if used > 0 && (w <= max || used * 2 > max) {
            out.push(trimmed(start..from));
            start = from;
            used = 0;
        }
        if w <= max {
            used = w;
            continue;
        }
        let mut at = from;
        for (grapheme, w) in graphemes(word) {
            if used + w > max && used > 0 {
                out.push(start..at);
                start = at;
                used = 0;
            }
            at += grapheme.len();
            used += w.min(max);
        }
    }
    out.push(start..line.len());
    out
}

trait Words {
    /// Alternating runs of spaces and of other characters.
    fn split_word_bounds_at_spaces(&self) -> impl Iterator<Item = &str>;
}

impl Words for str {
    fn split_word_bounds_at_spaces(&self) -> impl Iterator<Item = &str> {
        let mut rest = self;
        std::iter::from_fn(move || {
            let blank = rest.starts_with(' ');
            let end = rest.find(|c| (c == ' ') != blank).unwrap_or(rest.len());
            let (word, tail) = rest.split_at(end);
            rest = tail;
            (!word.is_empty()).then_some(word)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn clipping_counts_cells_not_characters() {
        assert_eq!(clip("日本語", 6), "日本語");
        assert_eq!(clip("日本語", 5), "日本…");
        assert_eq!(clip("日本語", 4), "日…");
        assert_eq!(clip("ab", 0), "");
        assert_eq!(right("bob", 5), "  bob");
        assert_eq!(right("alexandra", 5), "alex…");
    }

    #[test]
    fn lines_break_at_spaces_and_addresses_at_the_edge() {
        assert_eq!(wrap("one two three", 8), ["one two", "three"]);
        assert_eq!(wrap("a\n\nb", 8), ["a", "", "b"]);
        assert_eq!(wrap("https://example.org/x", 8), ["https://", "example.", "org/x"]);
        assert_eq!(wrap("see https://example.org", 8), ["see http", "s://exam", "ple.org"]);
        assert_eq!(wrap("日本語", 4), ["日本", "語"]);
        assert_eq!(wrap("日", 1), ["?"]);
        assert_eq!(wrap("", 5), [""]);
        assert_eq!(wrap("\tx\n日本\ty", 9), ["        x", "日本    y"]);
    }

    proptest! {
        #[test]
        fn no_line_is_wider_than_asked_and_no_word_is_lost(text in "[a-z日é👩 \n]{0,60}", max in 2usize..20) {
            let lines = wrap(&text, max);
            for line in &lines {
                prop_assert!(width(line) <= max, "{:?} in {}", line, max);
            }
            let bare = |s: &str| s.chars().filter(|c| !c.is_whitespace()).collect::<String>();
            prop_assert_eq!(bare(&lines.concat()), bare(&text));
        }

        #[test]
        fn clipping_never_exceeds(text in "\\PC{0,40}", max in 0usize..30) {
            prop_assert!(width(&clip(&text, max)) <= max);
            prop_assert_eq!(width(&right(&text, max)), max);
        }
    }
}
