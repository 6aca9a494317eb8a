//! The subset of Markdown that chats use: bold, italic, code, links, quotes and lists. It only adds
//! style: every character but the fences of a block stays, because `*` and backticks also occur in
//! commands that people run. Takes linear time and accepts any text, because one message must not
//! stop the screens of all its readers.

use super::links;
use rustchat_chat::text::alert_state::{AlertState, StateLabel};
use rustchat_chat::text::{markup, mentions};
use std::ops::Range;

/// How a part of a message is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mark(u16);

impl Mark {
    pub(crate) const BOLD: Self = Self(1);

    pub(crate) const ITALIC: Self = Self(2);

    pub(crate) const CODE: Self = Self(4);

    pub(crate) const QUOTE: Self = Self(8);

    pub(crate) const LINK: Self = Self(16);

    /// Characters such as `**`, which cause a style.
    pub(crate) const DELIMITER: Self = Self(32);

    /// The reader's name or team, or a word for everybody.
    pub(crate) const MENTION: Self = Self(64);

    /// A mention that the servers have resolved, of anybody.
    pub(crate) const RESOLVED: Self = Self(1024);

    /// A mention that has notified nobody.
    pub(crate) const FAILED: Self = Self(2048);

    pub(crate) const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(crate) const fn of_alert(state: AlertState) -> Self {
        Self(128 << state as u16)
    }

    pub(crate) const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

/// The bytes of a mention, and how it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MarkedMention {
    pub range: Range<usize>,
    pub mark: Mark,
}

/// A part of a line.
pub(super) struct Part<'a> {
    pub text: &'a str,
    pub mark: Mark,
    /// The address that a click on it opens.
    pub link: Option<&'a str>,
}

pub(super) enum Line<'a> {
    Prose(Vec<Part<'a>>),
    /// The language of the block that follows.
    Language(&'a str),
    /// A line of a block of code.
    Code(Vec<Part<'a>>),
}

/// A part of a line that leads to an address. Both are ranges of bytes.
struct Link {
    text: Range<usize>,
    address: Range<usize>,
}

/// Longest name of a language, in bytes.
const LANGUAGE: usize = 16;
/// Marks of emphasis, with the length of the mark and what it means.
const EMPHASIS: [(char, usize, u16); 4] = [
    ('*', 1, Mark::ITALIC.0),
    ('*', 2, Mark::BOLD.0),
    ('*', 3, Mark::BOLD.0 | Mark::ITALIC.0),
    ('_', 1, Mark::ITALIC.0),
];
/// Characters that may precede emphasis, besides spaces.
const BEFORE: &str = "([{\"'*_~>";
/// Characters that may follow emphasis, besides spaces.
const AFTER: &str = ")]}\"'*_~.,;:!?";

/// The lines of a text, as ranges of bytes. A carriage return before a line break is dropped.
fn lines(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.split('\n').scan(0, move |next, line| {
        let start = std::mem::replace(next, *next + line.len() + 1);
        let end = start + line.len();
        Some(start..end - usize::from(end < text.len() && line.ends_with('\r')))
    })
}

/// The lines of a text as it was written, in which only links and mentions are marked.
pub(super) fn plain<'a>(text: &'a str, mentions: &[MarkedMention]) -> Vec<Line<'a>> {
    let mut marks = mention_marks(text, mentions);
    let line = |range: Range<usize>| Line::Prose(unstyled(&text[range.clone()], &mut marks[range]));
    lines(text).map(line).collect()
}

/// The lines of a text with their marks applied.
pub(super) fn parse<'a>(
    text: &'a str,
    mentions: &[MarkedMention],
    states: &[StateLabel],
) -> Vec<Line<'a>> {
    let mut marks = mention_marks(text, mentions);
    let (blocks, spans): (Vec<_>, Vec<_>) =
        markup::code(text).into_iter().partition(|code| code.info.is_some());
    for span in spans {
        set(&mut marks, span.whole.start..span.content.start, Mark::DELIMITER.0);
        set(&mut marks, span.content.clone(), Mark::CODE.0);
        set(&mut marks, span.content.end..span.whole.end, Mark::DELIMITER.0);
    }
    for label in states {
        set(&mut marks, label.range.clone(), Mark::of_alert(label.state).0 | Mark::BOLD.0);
    }
    let mut blocks = blocks.iter().peekable();
    let mut out = Vec::new();
    for range in lines(text) {
        while blocks.next_if(|block| block.whole.end < range.start).is_some() {}
        let line = &text[range.clone()];
        let marks = &mut marks[range.clone()];
        match blocks.peek().filter(|block| block.whole.start <= range.start) {
            None => out.push(Line::Prose(styled(line, marks))),
            Some(block) if block.content.contains(&range.start) => {
                out.push(Line::Code(unstyled(line, marks)));
            }
            Some(block) if block.whole.start == range.start => {
                let info = &text[block.info.clone().unwrap_or_default()];
                let has_content = !block.content.is_empty();
                if has_content && is_language(info) {
                    out.push(Line::Language(info));
                } else if !has_content || !info.is_empty() {
                    // People also begin their code directly after the fence.
                    out.push(Line::Code(unstyled(info, &mut vec![0; info.len()])));
                }
            }
            Some(_) => {}
        }
    }
    out
}

fn is_language(info: &str) -> bool {
    let is_part = |byte: u8| byte.is_ascii_alphanumeric() || b"+#-".contains(&byte);
    (1..=LANGUAGE).contains(&info.len()) && info.bytes().all(is_part)
}

/// The mentions that may be for `reader`, in a text whose mentions no server has resolved.
pub(super) fn guess_mentions(text: &str, reader: &[&str]) -> Vec<MarkedMention> {
    let names = || reader.iter().filter_map(|name| name.split('@').next());
    let is_reader = |name: &str| names().any(|own| name.eq_ignore_ascii_case(own));
    let own = mentions::find(text).into_iter().filter(|mention| {
        let written = text[mention.range.clone()].trim_start_matches('@');
        mention.is_for_all() || is_reader(mention.word) || is_reader(written)
    });
    own.map(|mention| MarkedMention { range: mention.range, mark: Mark::MENTION }).collect()
}

/// Marks for every byte of a text, of which those of the mentions are set.
fn mention_marks(text: &str, mentions: &[MarkedMention]) -> Vec<u16> {
    let mut marks = vec![0; text.len()];
    mentions.iter().for_each(|mention| set(&mut marks, mention.range.clone(), mention.mark.0));
    marks
}

/// Groups the bytes of a line by their marks.
fn parts<'a>(line: &'a str, marks: &[u16], links: &[Link]) -> Vec<Part<'a>> {
    let mut out = Vec::new();
    let mut end = 0;
    for group in marks.chunk_by(|a, b| a == b) {
        let start = end;
        end += group.len();
        let mark = Mark(group.first().copied().unwrap_or_default());
        let link = links.get(links.partition_point(|link| link.text.end <= start));
        let link = link.filter(|link| link.text.start <= start);
        let link = link.and_then(|link| line.get(link.address.clone()));
        out.extend(line.get(start..end).map(|text| Part { text, mark, link }));
    }
    out
}

fn set(marks: &mut [u16], range: Range<usize>, mark: u16) {
    marks.get_mut(range).into_iter().flatten().for_each(|byte| *byte |= mark);
}

/// Marks the addresses in a line, and returns them.
fn mark_addresses(line: &str, marks: &mut [u16]) -> Vec<Link> {
    let link = |address: Range<usize>| {
        set(marks, address.clone(), Mark::LINK.0);
        Link { text: address.clone(), address }
    };
    links::find(line).into_iter().map(link).collect()
}

/// Marks the labels of `[label](address)`, and adds them to the links. The address stays visible,
/// so that no label can hide where it leads.
fn mark_labels(line: &str, marks: &mut [u16], addresses: Vec<Link>) -> Vec<Link> {
    let mut links: Vec<Link> = Vec::new();
    for link in addresses {
        let Range { start, end } = link.address;
        let from = links.last().map_or(0, |last| last.text.end);
        if !Mark(marks[start]).has(Mark::CODE)
            && line[end..].starts_with(')')
            && let Some(before) = line[from..start].strip_suffix("](")
            && let Some((_, label)) = before.rsplit_once('[')
            && !label.is_empty()
        {
            let text = start - 2 - label.len()..start - 2;
            set(marks, text.start - 1..text.start, Mark::DELIMITER.0);
            set(marks, text.clone(), Mark::LINK.0);
            set(marks, text.end..end + 1, Mark::DELIMITER.0);
            links.push(Link { text, address: start..end });
        }
        links.push(link);
    }
    links
}

fn unstyled<'a>(line: &'a str, marks: &mut [u16]) -> Vec<Part<'a>> {
    let links = mark_addresses(line, marks);
    parts(line, marks, &links)
}

fn styled<'a>(line: &'a str, marks: &mut [u16]) -> Vec<Part<'a>> {
    let addresses = mark_addresses(line, marks);
    let links = mark_labels(line, marks, addresses);
    mark_emphasis(line, marks);
    let text = line.trim_start();
    let start = line.len() - text.len();
    if text == ">" || text.starts_with("> ") || text.starts_with(">>") {
        set(marks, 0..line.len(), Mark::QUOTE.0);
    }
    set(marks, start..start + bullet(text), Mark::BOLD.0);
    parts(line, marks, &links)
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

/// Marks bold and italic text. Both delimiters must be at word boundaries, so that `2*3*4`, `*.rs`
/// and `snake_case` stay as they are.
fn mark_emphasis(line: &str, marks: &mut [u16]) {
    // The start of the open emphasis of each kind.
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
    use rustchat_chat::text::alert_state;
    use rustchat_testing::hostile;

    #[track_caller]
    fn loses_nothing(text: &str) {
        let line = |line: &Line<'_>| match line {
            Line::Prose(parts) | Line::Code(parts) => parts.iter().map(|part| part.text).collect(),
            Line::Language(name) => (*name).to_owned(),
        };
        let joined = |lines: Vec<Line<'_>>| lines.iter().map(line).collect::<Vec<_>>().join("\n");
        let written = text.replace("\r\n", "\n");
        assert_eq!(joined(plain(text, &guess_mentions(text, &["a"]))), written);
        if markup::code(text).iter().all(|code| code.info.is_none()) {
            assert_eq!(
                joined(parse(text, &guess_mentions(text, &["a"]), &alert_state::find(text))),
                written
            );
        }
        let bare = |text: &str| text.replace(|c: char| c == '`' || c.is_whitespace(), "");
        assert_eq!(
            bare(&joined(parse(text, &guess_mentions(text, &["a"]), &alert_state::find(text)))),
            bare(text)
        );
    }

    #[test]
    fn hostile_texts_lose_nothing() {
        hostile::texts().iter().for_each(|(_, text)| loses_nothing(text));
        for mark in
            ["*a ", "**a", "*a*", "_", "`a``b", "```\n", "> ", "***", "a*", "[a](http://a.bc)*"]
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
