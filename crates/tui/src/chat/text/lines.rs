//! The text of messages as lines of the timeline. Laying out a long text is slow, so the lines are
//! cached until the width or the display options change.

use super::markdown::{self, Mark, Part};
use super::{bundle, emoji};
use crate::cells;
use crate::chat::settings::Reading;
use rustchat_chat::text::printable;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

/// Maximum bytes of text in the cache: several times what a large screen shows.
const BYTES: usize = 2 * 1024 * 1024;
/// Messages with more lines than this are folded.
const LONG: usize = 20;
/// Lines of a folded message that stay visible.
const FOLDED: usize = 12;

/// One line: printable parts with their marks. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MarkedLine(Arc<[(String, Mark)]>);

impl MarkedLine {
    /// A line that quotes something, clipped to `width` cells.
    #[must_use]
    pub(crate) fn quote(text: &str, width: usize) -> Self {
        Self([(cells::clip(text, width), Mark::QUOTE)].into())
    }

    pub(crate) fn parts(&self) -> impl Iterator<Item = (&str, Mark)> {
        self.0.iter().map(|(text, mark)| (text.as_str(), *mark))
    }

    #[must_use]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Width in cells.
    #[must_use]
    pub(crate) fn width(&self) -> usize {
        self.parts().map(|(text, _)| cells::width(text)).sum()
    }
}

/// How many of its lines a folded message shows.
#[must_use]
pub(crate) fn folded(text: &str, lines: usize) -> usize {
    match lines {
        // The text begins in an earlier message.
        2.. if bundle::part(text).is_some_and(|(number, _)| number > 1) => 1,
        0..=LONG => lines,
        _ => FOLDED,
    }
}

#[derive(Clone, Debug, Default)]
struct CachedLines {
    /// The width and the options with which the cached lines were laid out.
    by: Option<(usize, Reading)>,
    lines: BTreeMap<Box<str>, Arc<[MarkedLine]>>,
    /// Bytes of the texts.
    bytes: usize,
}

/// The lines of recently shown texts.
#[derive(Clone, Debug, Default)]
pub(crate) struct LineCache(RefCell<CachedLines>);

impl LineCache {
    /// The lines of a text, with at most `width` cells each.
    #[must_use]
    pub(crate) fn lines(&self, text: &str, width: usize, reading: Reading) -> Arc<[MarkedLine]> {
        let mut cached = self.0.borrow_mut();
        let by = Some((width, reading));
        if cached.by != by || cached.bytes + text.len() > BYTES {
            *cached = CachedLines { by, ..CachedLines::default() };
        }
        if let Some(lines) = cached.lines.get(text) {
            return Arc::clone(lines);
        }
        let lines: Arc<[MarkedLine]> = lay_out(text, width, reading).into();
        cached.bytes += text.len();
        cached.lines.insert(text.into(), Arc::clone(&lines));
        lines
    }
}

fn lay_out(text: &str, width: usize, reading: Reading) -> Vec<MarkedLine> {
    let text = if reading.emoji_names { emoji::spelled(text) } else { Cow::Borrowed(text) };
    let lines = if reading.markdown { markdown::parse(&text) } else { markdown::plain(&text) };
    lines.iter().flat_map(|parts| wrap(parts, width.max(1))).collect()
}

/// Breaks a line as [`cells::wrap`] does.
fn wrap(parts: &[Part<'_>], width: usize) -> Vec<MarkedLine> {
    let mut line = String::new();
    // Where each part ends in the printable line.
    let mut ends = Vec::with_capacity(parts.len());
    for (part, mark) in parts {
        line.push_str(&printable(&part.replace('\t', cells::TAB)));
        ends.push((line.len(), *mark));
    }
    cells::rows(&line, width).into_iter().map(|row| row_of(&line, &ends, row, width)).collect()
}

fn row_of(line: &str, ends: &[(usize, Mark)], row: Range<usize>, width: usize) -> MarkedLine {
    let whole = &line[row.clone()];
    let plain = |text: &str| MarkedLine([(text.to_owned(), Mark::default())].into());
    let fitting = cells::fit(whole, width);
    if fitting != whole {
        return plain(fitting);
    }
    let first = ends.partition_point(|(end, _)| *end <= row.start);
    let mut start = row.start;
    let mut parts = Vec::new();
    for (end, mark) in ends.iter().skip(first) {
        if start >= row.end {
            break;
        }
        let end = (*end).min(row.end);
        parts.push((line[start..end].to_owned(), *mark));
        start = end;
    }
    let marked = MarkedLine(parts.into());
    // A grapheme that is split across parts can become wider.
    if marked.width() > width { plain(whole) } else { marked }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustchat_testing::hostile;

    const PLAIN: Reading = Reading { markdown: false, folds: false, emoji_names: false };

    fn text(lines: &[MarkedLine]) -> Vec<String> {
        lines.iter().map(|line| line.parts().map(|(text, _)| text).collect()).collect()
    }

    #[test]
    fn lines_keep_their_marks_when_they_break() {
        let cache = LineCache::default();
        let lines = cache.lines("see **big news** at\thttps://example.org/news", 12, PLAIN);
        assert_eq!(text(&lines), ["see **big", "news** at", "https://exam", "ple.org/news"]);
        let lines = cache.lines("see **big news** today", 12, Reading::default());
        assert_eq!(text(&lines), ["see **big", "news** today"]);
        let bold = |line: &MarkedLine| {
            let bold = line.parts().filter(|(_, mark)| *mark == Mark::BOLD);
            bold.map(|(text, _)| text.to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(lines.iter().map(bold).collect::<Vec<_>>(), [["big"], ["news"]]);
        let named = Reading { emoji_names: true, ..PLAIN };
        assert_eq!(text(&cache.lines("up 🚀", 12, named)), ["up :rocket:"]);
    }

    #[test]
    fn a_text_is_laid_out_once() {
        let cache = LineCache::default();
        let lines = |text: &str, width| cache.lines(text, width, PLAIN);
        let first = lines("hello", 9);
        assert!(Arc::ptr_eq(&first, &lines("hello", 9)));
        assert!(!Arc::ptr_eq(&first, &lines("hello", 8)));
    }

    #[track_caller]
    fn fits(written: &str, width: usize) {
        let cache = LineCache::default();
        let plain = cache.lines(written, width, PLAIN);
        assert_eq!(text(&plain), cells::wrap(written, width), "{written:?} in {width}");
        for markdown in [false, true] {
            for line in cache.lines(written, width, Reading { markdown, ..PLAIN }).iter() {
                assert!(line.width() <= width, "{line:?} in {width}");
                for (part, _) in line.parts() {
                    assert_eq!(part.chars().find(|c| hostile::acts(*c)), None, "{part:?}");
                }
            }
        }
    }

    #[test]
    fn hostile_texts_fit() {
        for (_, text) in hostile::texts() {
            for width in [2, 16, 57] {
                fits(&text, width);
            }
        }
    }

    proptest! {
        #[test]
        fn any_text_fits(text in "[a-c日é👩🇨\u{200d}\u{301}*_`> \\n\\t]{0,60}", width in 2usize..20) {
            fits(&text, width);
        }
    }
}
