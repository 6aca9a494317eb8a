//! Converts between IRC's texts and stored ones. Actions and notices are stored as ordinary texts
//! with a prefix, so that every client shows them and searches find them.

use rustchat_chat::text::markup::ACTION;
use rustchat_chat::text::{colours, printable};
use std::borrow::Cow;

const NOTICE: &str = "[notice] ";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    Plain,
    Action,
    Notice,
}

impl Style {
    /// The prefix and the suffix that mark this style in an IRC line.
    pub(super) const fn delimiters(self) -> (&'static str, &'static str) {
        match self {
            Self::Action => ("\x01ACTION ", "\x01"),
            Self::Plain | Self::Notice => ("", ""),
        }
    }
}

/// The style of a stored text, and the text without its prefix.
pub(super) fn styled(text: &str) -> (Style, &str) {
    let after = |prefix: &str| text.strip_prefix(prefix).filter(|rest| !rest.is_empty());
    let action = after(ACTION).map(|rest| (Style::Action, rest));
    action.or_else(|| Some((Style::Notice, after(NOTICE)?))).unwrap_or((Style::Plain, text))
}

/// The text to store, which may be empty; `None` for CTCP other than an action.
pub(super) fn stored(text: &str, is_notice: bool) -> Option<String> {
    let (prefix, text) = match text.strip_prefix('\x01') {
        Some(_) if is_notice => return None,
        Some(ctcp) => (ACTION, ctcp.strip_prefix("ACTION ")?),
        None => (if is_notice { NOTICE } else { "" }, text),
    };
    let text = unformatted(text);
    Some(if text.bytes().all(|byte| byte == b'\n') {
        String::new()
    } else {
        [prefix, &text].concat()
    })
}

/// Removes the codes for colors, bold and the like.
pub(super) fn unformatted(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match c {
            '\x03' => chars = after_colors(chars.as_str(), 10, 2).chars(),
            '\x04' => chars = after_colors(chars.as_str(), 16, 6).chars(),
            '\x01' | '\x02' | '\x0f' | '\x11' | '\x16' | '\x1d'..='\x1f' => {}
            _ => plain.push(c),
        }
    }
    plain
}

/// A text as clients get it: on one line, without colours, and with symbols for control characters.
pub(super) fn relayed(text: &str) -> Cow<'_, str> {
    match colours::strip(text) {
        Cow::Borrowed(text) => escaped(text),
        Cow::Owned(text) => Cow::Owned(escaped(&text).into_owned()),
    }
}

/// The invisible characters that ordinary texts need are passed on. Those that reorder or hide text
/// are dropped.
fn escaped(text: &str) -> Cow<'_, str> {
    let shown = printable(text);
    if !shown.contains(char::REPLACEMENT_CHARACTER) {
        return shown;
    }
    let mut out = String::with_capacity(text.len());
    for piece in text.split_inclusive(|c| is_harmless(c) || is_tag(c)) {
        let plain = piece.trim_end_matches(|c| is_harmless(c) || is_tag(c));
        out.extend(printable(plain).chars().filter(|c| *c != char::REPLACEMENT_CHARACTER));
        let last = &piece[plain.len()..];
        if !last.starts_with(is_tag) || is_open_flag(&out) {
            out.push_str(last);
        }
    }
    Cow::Owned(out)
}

/// The soft hyphen, direction marks, the zero-width space, the word joiner, and U+FFFD itself.
const fn is_harmless(c: char) -> bool {
    matches!(
        c,
        '\u{ad}' | '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2060}' | '\u{fffd}'
    )
}

const fn is_tag(c: char) -> bool {
    matches!(c, '\u{e0020}'..='\u{e007f}')
}

/// Whether the text ends within the flag of a region: a black flag and at most eight tags.
fn is_open_flag(text: &str) -> bool {
    text.chars().rev().take(8).find(|c| !is_tag(*c)) == Some('🏴')
}

pub(super) fn relayed_lines(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    text.split('\n').map(|line| relayed(line.strip_suffix('\r').unwrap_or(line)))
}

/// A topic, reason or name as it can be stored. IRC servers cut long ones.
pub(super) fn one_line(text: &str, max_bytes: usize) -> String {
    let mut line = relayed(&unformatted(text)).into_owned();
    line.truncate(line.floor_char_boundary(max_bytes));
    line
}

/// Skips `foreground` or `foreground,background`, each of at most `width` digits.
fn after_colors(text: &str, radix: u32, width: usize) -> &str {
    let digits = |text: &str| text.chars().take(width).take_while(|c| c.is_digit(radix)).count();
    let rest = &text[digits(text)..];
    match rest.strip_prefix(',') {
        Some(second) if digits(text) > 0 && digits(second) > 0 => &second[digits(second)..],
        _ => rest,
    }
}

/// Cuts a line into at least one piece of at most `max_bytes` bytes, after a space where one is near.
pub(super) fn pieces(line: &str, max_bytes: usize) -> impl Iterator<Item = &str> {
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        if text.len() <= max_bytes {
            return Some(text);
        }
        let end = text.floor_char_boundary(max_bytes).max(text.ceil_char_boundary(1));
        let space = text[..end].rfind(' ').filter(|at| *at > max_bytes / 2);
        let (piece, later) = text.split_at(space.map_or(end, |at| at + 1));
        rest = Some(later);
        Some(piece)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn formatting_is_removed_and_styles_come_back() {
        assert_eq!(unformatted("\x02a\x0304,123\x03,5 \x034, \x04ff00aab\x0f"), "a3,5 , b");
        let action = stored("\x01ACTION waves\x01", false).unwrap();
        assert_eq!(styled(&action), (Style::Action, "waves"));
        assert_eq!(styled(&stored("done", true).unwrap()), (Style::Notice, "done"));
        assert_eq!(stored("\x01VERSION\x01", false), None);
    }

    #[test]
    fn a_terminals_colours_are_left_out_and_its_other_sequences_are_shown() {
        assert_eq!(relayed("\x1b[31mERROR\x1b[0m db1\x1b[2J"), "ERROR db1␛[2J");
    }

    #[test]
    fn harmless_invisible_characters_pass_and_others_are_dropped() {
        let scotland = "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
        for text in ["<a\u{200b}lice>", "\u{200f}שלום", "co\u{ad}op", "\u{fffd}", scotland] {
            assert_eq!(relayed(text), text);
        }
        assert_eq!(relayed("a\u{202e}b\u{e0067}\u{200d}c\u{9b}\u{200b}\x1b"), "abc\u{200b}␛");
        let smuggled = format!("🏴{}", "\u{e0067}".repeat(100));
        assert_eq!(relayed(&smuggled).chars().count(), 9);
    }

    proptest! {
        #[test]
        fn no_relayed_text_has_a_control_character(text in "(?s).{0,40}") {
            prop_assert!(!relayed(&text).contains(char::is_control));
        }

        #[test]
        fn pieces_fit_and_lose_nothing(line in "[ab é😃]{0,200}", max_bytes in 4..50_usize) {
            prop_assert!(pieces(&line, max_bytes).all(|piece| piece.len() <= max_bytes));
            prop_assert_eq!(pieces(&line, max_bytes).collect::<String>(), line.as_str());
        }
    }
}
