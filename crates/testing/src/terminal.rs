//! Checks the bytes that a program sends to a terminal. Only the sequences that the program's own
//! screens need are allowed.

use super::hostile::acts;

/// Modes that a screen sets and restores: the alternate screen, bracketed paste, focus events, the
/// cursor, line wrap, and the mouse wheel as arrow keys.
const MODES: [&str; 6] = ["?1049", "?2004", "?1004", "?25", "?7", "?1007"];

/// Checks lines of plain text. They may contain no control characters except line ends, and nothing
/// that hides or reverses text.
pub fn lines(bytes: &[u8]) -> Result<(), String> {
    let text = std::str::from_utf8(bytes).map_err(|why| format!("no UTF-8: {why}"))?;
    let text = text.replace("\r\n", "\n");
    match text.char_indices().find(|(_, c)| *c != '\n' && acts(*c)) {
        None => Ok(()),
        Some((at, c)) => Err(format!("{c:?} in {:?}", around(&text, at))),
    }
}

/// Checks the output of a screen. Between the sequences for the cursor, for colours and for the
/// modes above, there may only be harmless text.
pub fn screen(bytes: &[u8]) -> Result<(), String> {
    let mut text = std::str::from_utf8(bytes).map_err(|why| format!("no UTF-8: {why}"))?;
    let whole = text;
    while let Some(c) = text.chars().next() {
        let rest = &text[c.len_utf8()..];
        let subnet = || around(whole, whole.len() - text.len()).to_owned();
        text = match c {
            '\x1b' => sequence(rest).ok_or_else(|| format!("a sequence in {:?}", subnet()))?,
            // Line ends are written when the screen closes, and after that.
            '\r' | '\n' => rest,
            c if acts(c) => return Err(format!("{c:?} in {:?}", subnet())),
            _ => rest,
        };
    }
    Ok(())
}

/// The text after a sequence; `None` if the sequence is not allowed.
fn sequence(text: &str) -> Option<&str> {
    let text = text.strip_prefix('[')?;
    let end = text.find(|c: char| ('\x40'..='\x7e').contains(&c))?;
    let parameters = &text[..end];
    let last = &text[end..=end];
    let rest = &text[end + 1..];
    let numbers = parameters.chars().all(|c| c.is_ascii_digit() || c == ';');
    let own = match last {
        "H" | "m" => numbers,
        "J" => ["", "0", "2"].contains(&parameters),
        "h" | "l" => MODES.contains(&parameters),
        // Saves and restores a mode, and sets the keyboard protocol.
        "s" | "r" => parameters == "?1007",
        "u" => [">5", "<1"].contains(&parameters),
        _ => false,
    };
    own.then_some(rest)
}

/// The output of a screen without the program's own control strings: its title, notifications
/// with harmless text, and the query for the background colour.
pub fn without_own(bytes: &[u8]) -> Vec<u8> {
    let Ok(mut text) = std::str::from_utf8(bytes) else { return bytes.to_vec() };
    let mut out = String::new();
    while let Some(at) = text.find(['\x07', '\x1b']) {
        let length = own(&text[at..]);
        out.push_str(&text[..at + usize::from(length == 0)]);
        text = &text[at + length.max(1)..];
    }
    out.push_str(text);
    out.into_bytes()
}

/// Length of the program's own announcement at the beginning of the text; 0 if there is none.
fn own(text: &str) -> usize {
    let fixed = ["\x1b]11;?\x1b\\", "\x1b[22;2t", "\x1b[23;2t"];
    if let Some(sequence) = fixed.into_iter().find(|sequence| text.starts_with(*sequence)) {
        return sequence.len();
    }
    let is_count = |c: char| c.is_ascii_digit() || "(@ )".contains(c);
    for (begin, is_title) in [("\x1b]2;", true), ("\x07\x1b]9;", false)] {
        let is_own = |content: &str| match is_title {
            true => content.trim_start_matches(is_count) == "rustchat",
            false => !content.contains(acts),
        };
        let content = text.strip_prefix(begin).and_then(|rest| rest.split_once('\x07'));
        if let Some((content, _)) = content.filter(|(content, _)| is_own(content)) {
            return begin.len() + content.len() + 1;
        }
    }
    0
}

#[test]
fn only_own_announcements_are_left_out() {
    let own = "a\x1b[22;2t\x1b]2;(3 @1) rustchat\x07b\x1b]11;?\x1b\\c\x07\x1b]9;bob: hi\x07d";
    assert_eq!(without_own(own.as_bytes()), b"abcd");
    for other in [
        "\x07",
        "\x1b]2;owned\x07",
        "\x1b]9;pay\x07",
        "\x07\x1b]9;a\x1b[2J\x07",
        "\x1b]11;#000\x07",
    ] {
        assert_eq!(without_own(other.as_bytes()), other.as_bytes(), "{other:?}");
    }
}

fn around(text: &str, at: usize) -> &str {
    let from = text.floor_char_boundary(at.saturating_sub(60));
    &text[from..text.ceil_char_boundary((at + 60).min(text.len()))]
}

#[test]
fn only_own_sequences_pass() {
    let own = "\x1b[?1049h\x1b[2J\x1b[3;7H\x1b[38;5;1mtext 日本\x1b[0m\x1b[?25l\x1b[?1049l\r\n";
    assert_eq!(screen(own.as_bytes()), Ok(()));
    for (name, text) in super::hostile::texts() {
        let steers = text.replace("\r\n", "\n").chars().any(|c| c != '\n' && acts(c));
        assert_eq!(lines(text.as_bytes()).is_err(), steers, "{name}");
        let own = ["colours", "returns"].contains(&name);
        assert!(screen(text.as_bytes()).is_err() || !steers || own, "{name}");
    }
    for text in ["\x1b]0;t\x07", "\x1b[1", "\x1b[?1000h", "\x1b[6n", "\u{9b}2J", "\x07", "\x1b"] {
        assert!(screen(text.as_bytes()).is_err(), "{text:?}");
    }
}
