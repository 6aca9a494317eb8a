//! The text of messages as lines of the timeline. Laying out a long text is slow, so the lines are
//! cached until the width or the display options change.

use super::markdown::{self, Line, Mark, MarkedMention, Part};
use super::{bundle, emoji};
use crate::cells;
use crate::chat::settings::Reading;
use rustchat_chat::text::alert_state::{self, StateLabel};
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

/// Printable text in one style.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Span {
    pub text: String,
    pub mark: Mark,
    /// The address that a click on it opens, as it was written.
    pub link: Option<Arc<str>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum LineKind {
    #[default]
    Prose,
    /// A part of a link that is wider than the text. It has no indentation, so that terminals and
    /// people can join the parts.
    Link,
    /// A line of a block of code, which is never wrapped.
    Code {
        /// Width of the block's widest line, in cells.
        widest: usize,
        /// The language, on the block's first line; else empty.
        language: String,
    },
}

/// One line. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MarkedLine {
    pub kind: LineKind,
    spans: Arc<[Span]>,
    width: usize,
}

impl MarkedLine {
    fn new(kind: LineKind, spans: Vec<Span>) -> Self {
        let width = spans.iter().map(|span| cells::width(&span.text)).sum();
        Self { kind, spans: spans.into(), width }
    }

    /// A line that quotes something, clipped to `width` cells.
    pub(crate) fn quote(text: &str, width: usize) -> Self {
        let span = Span { text: cells::clip(text, width), mark: Mark::QUOTE, link: None };
        Self::new(LineKind::Prose, vec![span])
    }

    pub(crate) fn spans(&self) -> &[Span] {
        &self.spans
    }

    /// Width in cells.
    pub(crate) const fn width(&self) -> usize {
        self.width
    }

    /// The part of the line in these columns. Half of a wide character becomes a space.
    pub(crate) fn slice(&self, columns: Range<usize>) -> Self {
        let mut spans = Vec::new();
        let mut column = 0;
        for span in self.spans.iter() {
            let mut text = String::new();
            for (grapheme, width) in cells::graphemes(&span.text) {
                if column >= columns.end {
                    break;
                }
                let inside =
                    (column + width).min(columns.end).checked_sub(column.max(columns.start));
                match inside {
                    Some(inside) if inside == width => text.push_str(grapheme),
                    inside => text.extend(std::iter::repeat_n(' ', inside.unwrap_or(0))),
                }
                column += width;
            }
            if !text.is_empty() {
                spans.push(Span { text, mark: span.mark, link: span.link.clone() });
            }
        }
        Self::new(self.kind.clone(), spans)
    }

    /// The address to which the text in this column leads.
    pub(crate) fn link_at(&self, column: usize) -> Option<Arc<str>> {
        self.slice(column..column + 1).spans.first()?.link.clone()
    }
}

/// Everything that the lines of a text depend on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Format {
    /// Cells of a line of prose.
    pub width: usize,
    /// Cells of a [`LineKind::Link`]; not less than `width`.
    pub link_width: usize,
    pub reading: Reading,
}

/// How many of its lines a folded message shows.
pub(crate) fn folded(text: &str, lines: usize) -> usize {
    match lines {
        // The text begins in an earlier message.
        2.. if bundle::part(text).is_some_and(|(number, _)| number > 1) => 1,
        0..=LONG => lines,
        _ => FOLDED,
    }
}

/// The lines of a text with these labels and mentions.
#[derive(Clone, Debug)]
struct LaidOut {
    labels: Option<Vec<StateLabel>>,
    mentions: Vec<MarkedMention>,
    lines: Arc<[MarkedLine]>,
}

#[derive(Clone, Debug, Default)]
struct CachedLines {
    /// How the cached lines were laid out.
    by: Option<Format>,
    lines: BTreeMap<Box<str>, Vec<LaidOut>>,
    /// Bytes of the texts.
    bytes: usize,
}

/// The lines of recently shown texts.
#[derive(Clone, Debug, Default)]
pub(crate) struct LineCache(RefCell<CachedLines>);

impl LineCache {
    /// The lines of a text. Without `labels`, alert states are guessed from its words. Without
    /// `mentions`, those of `reader` are guessed. It has the names of the user and their teams; the
    /// cache must be replaced when they change.
    pub(crate) fn lines(
        &self,
        text: &str,
        labels: Option<&[StateLabel]>,
        mentions: &[MarkedMention],
        format: Format,
        reader: &[&str],
    ) -> Arc<[MarkedLine]> {
        let mut cached = self.0.borrow_mut();
        let by = Some(format);
        if cached.by != by || cached.bytes + text.len() > BYTES {
            *cached = CachedLines { by, ..CachedLines::default() };
        }
        let known = cached
            .lines
            .get(text)
            .into_iter()
            .flatten()
            .find(|it| it.labels.as_deref() == labels && it.mentions == mentions);
        if let Some(known) = known {
            return Arc::clone(&known.lines);
        }
        let lines: Arc<[MarkedLine]> = lay_out(text, labels, mentions, format, reader).into();
        cached.bytes += text.len();
        let laid_out = LaidOut {
            labels: labels.map(<[_]>::to_vec),
            mentions: mentions.to_vec(),
            lines: Arc::clone(&lines),
        };
        cached.lines.entry(text.into()).or_default().push(laid_out);
        lines
    }
}

/// Replaces emoji by their names, and moves the labels with their text.
fn spell_emoji(text: &str, labels: &mut [StateLabel]) -> String {
    let mut spelled = String::new();
    let mut done = 0;
    for edge in labels.iter_mut().flat_map(|label| [&mut label.range.start, &mut label.range.end]) {
        spelled += &emoji::spelled(&text[done..*edge]);
        done = std::mem::replace(edge, spelled.len());
    }
    spelled.push_str(&emoji::spelled(&text[done..]));
    spelled
}

/// The labels that are in order, and cover whole characters of the text.
fn valid_labels(text: &str, labels: &[StateLabel]) -> Vec<StateLabel> {
    let mut valid: Vec<StateLabel> = Vec::new();
    for label in labels.iter().filter(|label| text.get(label.range.clone()).is_some()) {
        if valid.last().is_none_or(|last| last.range.end <= label.range.start) {
            valid.push(label.clone());
        }
    }
    valid
}

fn lay_out(
    text: &str,
    labels: Option<&[StateLabel]>,
    mentions: &[MarkedMention],
    format: Format,
    reader: &[&str],
) -> Vec<MarkedLine> {
    let reading = format.reading;
    let mut states = labels.map_or_else(|| alert_state::find(text), |it| valid_labels(text, it));
    let mut mentions = mentions.to_vec();
    // Another cluster may have sent any range.
    mentions.retain(|mention| text.get(mention.range.clone()).is_some());
    let text = if reading.emoji_names {
        let moved = |at: usize| emoji::spelled(&text[..at]).len();
        mentions.iter_mut().for_each(|it| it.range = moved(it.range.start)..moved(it.range.end));
        spell_emoji(text, &mut states).into()
    } else {
        Cow::Borrowed(text)
    };
    if mentions.is_empty() {
        mentions = markdown::guess_mentions(&text, reader);
    }
    let lines = if reading.markdown {
        markdown::parse(&text, &mentions, &states)
    } else {
        markdown::plain(&text, &mentions)
    };
    let is_same_block =
        |a: &Line<'_>, b: &Line<'_>| !matches!(a, Line::Prose(_)) && matches!(b, Line::Code(_));
    let mut out = Vec::new();
    for lines in lines.chunk_by(is_same_block) {
        match lines {
            [Line::Prose(parts)] => push_prose(&mut out, &spans(parts), format),
            block => push_block(&mut out, block, format.width),
        }
    }
    out
}

fn spans(parts: &[Part<'_>]) -> Vec<Span> {
    let mut column = 0;
    let mut last_link: Option<Arc<str>> = None;
    let span = |part: &Part<'_>| {
        // A label can have many parts, which share their address.
        let same_link = last_link.take().filter(|same_link| Some(&**same_link) == part.link);
        last_link = same_link.or_else(|| part.link.map(Arc::from));
        let text = cells::expand(part.text, &mut column);
        Span { text, mark: part.mark, link: last_link.clone() }
    };
    parts.iter().map(span).collect()
}

/// The language is shown beside the first line, or above it if there is no room.
fn push_block(out: &mut Vec<MarkedLine>, block: &[Line<'_>], width: usize) {
    let mut language = String::new();
    let mut lines = Vec::new();
    for line in block {
        match line {
            Line::Language(name) => (*name).clone_into(&mut language),
            Line::Prose(parts) | Line::Code(parts) => {
                lines.push(MarkedLine::new(LineKind::Prose, spans(parts)));
            }
        }
    }
    let needed = lines.first().map_or(0, MarkedLine::width) + language.len() + 2;
    if !language.is_empty() && needed > width {
        lines.insert(0, MarkedLine::default());
    }
    let widest = lines.iter().map(MarkedLine::width).max().unwrap_or(0);
    for line in lines {
        let kind = LineKind::Code { widest, language: std::mem::take(&mut language) };
        out.push(MarkedLine { kind, ..line });
    }
}

/// Links that are wider than the text get lines of their own.
fn push_prose(out: &mut Vec<MarkedLine>, spans: &[Span], format: Format) {
    let is_long_link = |span: &Span| {
        span.link.is_some() && !span.text.contains(' ') && cells::width(&span.text) > format.width
    };
    if !spans.iter().any(is_long_link) {
        return out.extend(wrap(spans, &LineKind::Prose, format.width));
    }
    // Punctuation stays with the link that it follows.
    let is_attached = |span: &Span| span.link.is_none() && !span.text.contains(' ');
    let mut rest = spans;
    while let Some(first) = rest.first() {
        let length = if is_long_link(first) {
            let length = 1 + rest[1..].iter().take_while(|span| is_attached(span)).count();
            out.extend(wrap(&rest[..length], &LineKind::Link, format.link_width));
            length
        } else {
            let length = rest.iter().position(is_long_link).unwrap_or(rest.len());
            let mut words = rest[..length].to_vec();
            if rest.len() < spans.len() {
                words[0].text = first.text.trim_start().to_owned();
            }
            if words.iter().any(|span| !span.text.trim().is_empty()) {
                out.extend(wrap(&words, &LineKind::Prose, format.width));
            }
            length
        };
        rest = &rest[length..];
    }
}

/// Breaks a line as [`cells::wrap`] does.
fn wrap(spans: &[Span], kind: &LineKind, width: usize) -> Vec<MarkedLine> {
    let width = width.max(1);
    let mut line = String::new();
    let mut ends = Vec::with_capacity(spans.len());
    for span in spans {
        line.push_str(&span.text);
        ends.push(line.len());
    }
    let plain = |text: &str| {
        MarkedLine::new(kind.clone(), vec![Span { text: text.to_owned(), ..Span::default() }])
    };
    let row = |row: Range<usize>| {
        let whole = &line[row.clone()];
        let fitting = cells::fit(whole, width);
        if fitting != whole {
            return plain(fitting);
        }
        let first = ends.partition_point(|end| *end <= row.start);
        let mut start = row.start;
        let mut parts = Vec::new();
        for (span, end) in spans.iter().zip(&ends).skip(first) {
            if start >= row.end {
                break;
            }
            let end = (*end).min(row.end);
            let text = line[start..end].to_owned();
            parts.push(Span { text, mark: span.mark, link: span.link.clone() });
            start = end;
        }
        let marked = MarkedLine::new(kind.clone(), parts);
        // A grapheme that is split across parts can become wider.
        if marked.width() > width { plain(whole) } else { marked }
    };
    cells::rows(&line, width).into_iter().map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustchat_testing::hostile;

    const PLAIN: Reading = Reading { markdown: false, folds: false, emoji_names: false };

    fn lines(text: &str, width: usize, reading: Reading) -> Vec<MarkedLine> {
        lay_out(text, None, &[], Format { width, link_width: width + 3, reading }, &["alice"])
    }

    fn text(lines: &[MarkedLine]) -> Vec<String> {
        let line = |line: &MarkedLine| line.spans().iter().map(|span| span.text.as_str()).collect();
        lines.iter().map(line).collect()
    }

    #[test]
    fn lines_keep_their_marks_when_they_break() {
        let broken = lines("see **big news** today", 12, Reading::default());
        assert_eq!(text(&broken), ["see **big", "news** today"]);
        let bold = |line: &MarkedLine| {
            let bold = line.spans().iter().filter(|span| span.mark == Mark::BOLD);
            bold.map(|span| span.text.clone()).collect::<Vec<_>>()
        };
        assert_eq!(broken.iter().map(bold).collect::<Vec<_>>(), [["big"], ["news"]]);
        let named = Reading { emoji_names: true, ..PLAIN };
        assert_eq!(text(&lines("up 🚀", 12, named)), ["up :rocket:"]);
    }

    #[test]
    fn a_long_link_has_lines_of_its_own_that_all_lead_to_it() {
        let link = "https://example.org/news";
        let broken = lines(&format!("[see]({link}) now"), 12, Reading::default());
        assert_eq!(text(&broken), ["[see](", "https://example", ".org/news)", "now"]);
        let links = broken.iter().map(|line| line.link_at(1)).collect::<Vec<_>>();
        assert_eq!(links, [Some(link.into()), Some(link.into()), Some(link.into()), None]);
    }

    #[test]
    fn code_keeps_its_lines_and_columns() {
        let block = lines("```sh\nNAME\tUP SINCE\n日本\tyes\n```", 12, Reading::default());
        assert_eq!(text(&block), ["", "NAME    UP SINCE", "日本    yes"]);
        assert_eq!(block[0].kind, LineKind::Code { widest: 16, language: "sh".into() });
        assert_eq!(text(&[block[2].slice(1..9), block[2].slice(0..3)]), [" 本    y", "日 "]);
    }

    #[test]
    fn a_text_is_laid_out_once() {
        let cache = LineCache::default();
        let lines = |width| {
            cache.lines(
                "hello",
                None,
                &[],
                Format { width, link_width: 9, reading: PLAIN },
                &["alice"],
            )
        };
        let first = lines(9);
        assert!(Arc::ptr_eq(&first, &lines(9)));
        assert!(!Arc::ptr_eq(&first, &lines(8)));
    }

    #[track_caller]
    fn fits(written: &str, width: usize) {
        if !written.contains("://") {
            let plain = lines(written, width, PLAIN);
            assert_eq!(text(&plain), cells::wrap(written, width), "{written:?} in {width}");
        }
        for markdown in [false, true] {
            for line in lines(written, width, Reading { markdown, ..PLAIN }) {
                let (line, most) = match line.kind {
                    LineKind::Prose => (line, width),
                    LineKind::Link => (line, width + 3),
                    LineKind::Code { .. } => (line.slice(1..width + 1), width),
                };
                assert!(line.width() <= most, "{line:?} in {width}");
                for span in line.spans() {
                    assert_eq!(span.text.chars().find(|c| hostile::acts(*c)), None, "{span:?}");
                }
            }
        }
    }

    #[test]
    fn hostile_texts_fit() {
        for (_, text) in hostile::texts() {
            for width in [2, 16, 57] {
                fits(&text, width);
                fits(&format!("```\n{text}\n```"), width);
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
