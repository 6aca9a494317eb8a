//! The subset of Markdown that chats use: bold, italic, code, quotes and lists. It only adds style:
//! every character stays, because `*` and backticks also occur in commands that people run. Takes
//! linear time and accepts any text, because one message must not stop the screens of all its readers.

use super::links;
use std::ops::Range;

/// How a part of a message is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mark(u8);

impl Mark {
    pub(crate) const BOLD: Self = Self(1);

    pub(crate) const ITALIC: Self = Self(2);

    pub(crate) const CODE: Self = Self(4);

    pub(crate) const QUOTE: Self = Self(8);

    pub(crate) const LINK: Self = Self(16);

    /// Characters such as `**`, which cause a style.
    pub(crate) const DELIMITER: Self = Self(32);

    #[must_use]
    pub(crate) const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

/// A part of a line.
pub(crate) type Part<'a> = (&'a str, Mark);

/// Marks of emphasis, with the length of the mark and what it means.
const EMPHASIS: [(char, usize, u8); 4] = [
    ('*', 1, Mark::ITALIC.0),
    ('*', 2, Mark::BOLD.0),
    ('*', 3, Mark::BOLD.0 | Mark::ITALIC.0),
    ('_', 1, Mark::ITALIC.0),
];
/// Characters that may precede emphasis, besides spaces.
const BEFORE: &str = "([{\"'*_~>";
/// Characters that may follow emphasis, besides spaces.
const AFTER: &str = ")]}\"'*_~.,;:!?";

/// The lines of a text. A carriage return at the end of a line is dropped.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    let (above, last) = match text.rsplit_once('\n') {
        Some((above, last)) => (Some(above), last),
        None => (None, text),
    };
    let above = above.into_iter().flat_map(|above| above.split('\n'));
    above.map(|line| line.strip_suffix('\r').unwrap_or(line)).chain([last])
}

/// The lines of a text as it was written, in which only links are marked.
#[must_use]
pub(super) fn plain(text: &str) -> Vec<Vec<Part<'_>>> {
    lines(text).map(|line| parts(line, &link_marks(line))).collect()
}

/// The lines of a text with their marks applied.
#[must_use]
pub(super) fn parse(text: &str) -> Vec<Vec<Part<'_>>> {
    let lines: Vec<&str> = lines(text).collect();
    // A fence that is never closed is ordinary text.
    let last_end = lines.iter().rposition(|line| is_fence_end(line));
    let mut out = Vec::with_capacity(lines.len());
    let mut is_code = false;
    for (at, &line) in lines.iter().enumerate() {
        let begins = !is_code && last_end.is_some_and(|end| at < end) && is_fence(line);
        if begins || is_code && is_fence_end(line) {
            is_code = begins;
            let word = line.trim_start().trim_start_matches('`');
            let mut marks = vec![Mark::CODE.0; line.len()];
            set(&mut marks, 0..line.len() - word.len(), Mark::DELIMITER.0);
            out.push(parts(line, &marks));
        } else if is_code {
            out.push(vec![(line, Mark::CODE)]);
        } else {
            out.push(parts(line, &marks(line)));
        }
    }
    out
}

/// Whether a line can begin a block of code.
fn is_fence(line: &str) -> bool {
    let rest = line.trim_start().strip_prefix("```");
    rest.is_some_and(|rest| !rest.trim_start_matches('`').contains('`'))
}

fn is_fence_end(line: &str) -> bool {
    let line = line.trim();
    line.len() >= 3 && line.bytes().all(|byte| byte == b'`')
}

/// Groups the bytes of a line by their marks.
fn parts<'a>(line: &'a str, marks: &[u8]) -> Vec<Part<'a>> {
    let mut out = Vec::new();
    let mut end = 0;
    for group in marks.chunk_by(|a, b| a == b) {
        let start = end;
        end += group.len();
        let mark = Mark(group.first().copied().unwrap_or_default());
        out.extend(line.get(start..end).map(|part| (part, mark)));
    }
    out
}

fn set(marks: &mut [u8], range: Range<usize>, mark: u8) {
    marks.get_mut(range).into_iter().flatten().for_each(|byte| *byte |= mark);
}

fn link_marks(line: &str) -> Vec<u8> {
    let mut marks = vec![0; line.len()];
    for link in links::find(line) {
        set(&mut marks, link, Mark::LINK.0);
    }
    marks
}

/// The marks of every byte of a line.
fn marks(line: &str) -> Vec<u8> {
    let mut marks = link_marks(line);
    mark_code(line, &mut marks);
    mark_emphasis(line, &mut marks);
    let text = line.trim_start();
    let start = line.len() - text.len();
    if text == ">" || text.starts_with("> ") || text.starts_with(">>") {
        set(&mut marks, 0..line.len(), Mark::QUOTE.0);
    }
    set(&mut marks, start..start + bullet(text), Mark::BOLD.0);
    marks
}

/// Length of the bullet or number with which a line of a list begins; else 0.
fn bullet(text: &str) -> usize {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let mark = text.get(digits..digits + 2).unwrap_or_default();
    match (digits, mark) {
        (0, "- " | "* " | "+ ") | (1..=9, ". " | ") ") => digits + 1,
        _ => 0,
    }
}

/// Marks code between backticks. Both ends have the same number of them.
fn mark_code(line: &str, marks: &mut [u8]) {
    let mut ticks: Vec<Range<usize>> = Vec::new();
    for (at, _) in line.match_indices('`') {
        match ticks.last_mut() {
            Some(last) if last.end == at => last.end += 1,
            _ => ticks.push(at..at + 1),
        }
    }
    let mut rest = ticks.as_slice();
    while let Some((open, after)) = rest.split_first() {
        rest = after;
        // This is not quadratic: a search fails at most once for each run length.
        let Some(at) = after.iter().position(|close| close.len() == open.len()) else { continue };
        let Some(close) = after.get(at) else { continue };
        if line.get(open.end..close.start).is_some_and(|code| !code.trim().is_empty()) {
            set(marks, open.end..close.start, Mark::CODE.0);
            set(marks, open.clone(), Mark::DELIMITER.0);
            set(marks, close.clone(), Mark::DELIMITER.0);
        }
        rest = after.get(at + 1..).unwrap_or_default();
    }
}

/// Marks bold and italic text. Both delimiters must be at word boundaries, so that `2*3*4`, `*.rs`
/// and `snake_case` stay as they are.
fn mark_emphasis(line: &str, marks: &mut [u8]) {
    // Where emphasis of each kind has begun.
    let mut open: [Option<usize>; EMPHASIS.len()] = [None; EMPHASIS.len()];
    let mut before = None;
    let mut at = 0;
    while let Some(c) = line.get(at..).and_then(|rest| rest.chars().next()) {
        let start = at;
        let left = before.replace(c);
        if !matches!(c, '*' | '_') || marks.get(start) != Some(&0) {
            at += c.len_utf8();
            continue;
        }
        let length = line[start..].bytes().take_while(|byte| char::from(*byte) == c).count();
        at += length;
        let after = line.get(at..).and_then(|rest| rest.chars().next());
        let kind = EMPHASIS.iter().position(|(mark, long, _)| (*mark, *long) == (c, length));
        let Some(kind) = kind else { continue };
        let is_text = |c: Option<char>| c.is_some_and(|c| !c.is_whitespace());
        let is_edge = |c: Option<char>, others: &str| {
            c.is_none_or(|c| c.is_whitespace() || others.contains(c))
        };
        if is_text(left)
            && is_edge(after, AFTER)
            && let Some(from) = open[kind]
        {
            set(marks, from..from + length, Mark::DELIMITER.0);
            set(marks, start..at, Mark::DELIMITER.0);
            set(marks, from..at, EMPHASIS[kind].2);
            // Emphasis that was opened inside this span stays unclosed.
            open.iter_mut().for_each(|begun| *begun = begun.filter(|begun| *begun < from));
        } else if is_text(after) && is_edge(left, BEFORE) {
            open[kind] = Some(start);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustchat_testing::hostile;

    /// The lines of a text. Marked parts are in braces, after the first letters of their marks.
    /// Delimiters are in angle brackets.
    fn shown(lines: &[Vec<Part<'_>>]) -> String {
        let part = |(text, mark): &Part<'_>| {
            let marks = [
                (Mark::BOLD, 'b'),
                (Mark::ITALIC, 'i'),
                (Mark::CODE, 'c'),
                (Mark::QUOTE, 'q'),
                (Mark::LINK, 'l'),
            ];
            let letters = marks.iter().filter(|(one, _)| mark.has(*one)).map(|(_, letter)| letter);
            match letters.collect::<String>() {
                _ if mark.has(Mark::DELIMITER) => format!("<{text}>"),
                letters if letters.is_empty() => (*text).to_owned(),
                letters => format!("{{{letters}:{text}}}"),
            }
        };
        let line = |line: &Vec<Part<'_>>| line.iter().map(part).collect::<String>();
        lines.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn marks_apply_and_stay() {
        for (text, expected) in [
            (
                "**bold** and *italic*, _too_.",
                "<**>{b:bold}<**> and <*>{i:italic}<*>, <_>{i:too}<_>.",
            ),
            ("***both*** (**a *b* c**)", "<***>{bi:both}<***> (<**>{b:a }<*>{bi:b}<*>{b: c}<**>)"),
            ("`a*b*c` ``x`y``", "<`>{c:a*b*c}<`> <``>{c:x`y}<``>"),
            ("> *so* it is", "{q:> }<*>{iq:so}<*>{q: it is}"),
            ("- one\n* two\n12. three", "{b:-} one\n{b:*} two\n{b:12.} three"),
            ("a\n```rust\nlet *x* = 1;\n```\nb", "a\n<```>{c:rust}\n{c:let *x* = 1;}\n<```>\nb"),
            ("*see https://x.example/_a_/b*", "<*>{i:see }{il:https://x.example/_a_/b}<*>"),
        ] {
            assert_eq!(shown(&parse(text)), expected, "{text}");
        }
    }

    #[test]
    fn text_without_markdown_is_unchanged() {
        for text in [
            "2*3*4 = 24, snake_case_name",
            "rm *.rs *.toml /*x*/ **",
            "__init__ ~~~ ****",
            "** a ** and * b *",
            "a `tick",
            "```\nno end",
            "1.5 -x 2026-12-18",
            "a > b, >_<",
            "",
            "\n\n",
        ] {
            assert_eq!(shown(&parse(text)), text);
        }
    }

    #[track_caller]
    fn loses_nothing(text: &str) {
        let line = |line: &Vec<Part<'_>>| line.iter().map(|(part, _)| *part).collect::<String>();
        for lines in [parse(text), plain(text)] {
            let written: Vec<String> = lines.iter().map(line).collect();
            assert_eq!(written.join("\n"), text.replace("\r\n", "\n"));
        }
    }

    #[test]
    fn hostile_texts_lose_nothing() {
        hostile::texts().iter().for_each(|(_, text)| loses_nothing(text));
        for mark in ["*a ", "**a", "*a*", "_", "`a``b", "```\n", "> ", "***", "a*", "http://a.bc*"]
        {
            loses_nothing(&mark.repeat(4_000));
        }
    }

    proptest! {
        #[test]
        fn no_character_is_lost(text in "[-a-c*_`> \\n\\r1.日é:/\u{301}]{0,80}") {
            loses_nothing(&text);
        }
    }
}
