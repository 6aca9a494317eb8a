//! Texts that are too long for one message: their size, and how they are split.

use rustchat_chat::limits;
use unicode_segmentation::GraphemeCursor;

/// From this length in bytes on, the screen shows the size.
pub(crate) const WARNING: usize = limits::BODY_BYTES / 4 * 3;

/// Whether the text fits into one message.
pub(crate) const fn fits(text: &str) -> bool {
    text.len() <= limits::BODY_BYTES
}

/// Splits the text into messages: at line ends, else after spaces, else between characters. Only
/// the line ends at the cuts and blank parts are dropped.
pub(crate) fn split(text: &str) -> Vec<String> {
    let mut parts = Vec::new();
    let mut rest = text;
    while !fits(rest) {
        let (part, next) = cut(rest);
        parts.push(part.to_owned());
        rest = next;
    }
    parts.push(rest.to_owned());
    parts.retain(|part| !part.trim().is_empty());
    parts
}

fn cut(text: &str) -> (&str, &str) {
    let most = limits::BODY_BYTES;
    // The line end at a cut is dropped, so it may directly follow a full message.
    let line = text.as_bytes()[..=most].iter().rposition(|byte| *byte == b'\n');
    if let Some(at) = line.filter(|at| *at > 0) {
        return (&text[..at], &text[at + 1..]);
    }
    let blank = text.as_bytes()[..most].iter().rposition(|byte| *byte == b' ');
    let at = blank.map_or_else(|| boundary(text, most), |at| at + 1);
    text.split_at(at)
}

/// The last grapheme boundary at or before `most`.
pub(super) fn boundary(text: &str, most: usize) -> usize {
    let whole = (0..=most).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    let mut cursor = GraphemeCursor::new(whole, text.len(), true);
    let before = match cursor.is_boundary(text, 0) {
        Ok(true) => whole,
        _ => cursor.prev_boundary(text, 0).ok().flatten().unwrap_or(0),
    };
    // A single grapheme may be longer than a message.
    if before == 0 { whole } else { before }
}

/// Formats a size in bytes, such as `1.5 KB`.
pub(crate) fn size(bytes: usize) -> String {
    match bytes {
        0..1024 => format!("{bytes} bytes"),
        _ => {
            let tenths = (bytes * 10).div_ceil(1024);
            let whole = tenths / 10;
            let tenth = tenths % 10;
            if tenth == 0 { format!("{whole} KB") } else { format!("{whole}.{tenth} KB") }
        }
    }
}

/// Formats a text's size next to the limit of a message.
pub(crate) fn counter(bytes: usize) -> String {
    format!("{} / {}", size(bytes), size(limits::BODY_BYTES))
}

/// Says that the text is too long, and how to send it anyway.
pub(crate) fn too_long(text: &str) -> String {
    let most = size(limits::BODY_BYTES);
    let size = size(text.len());
    let parts = split(text).len();
    format!("Too long: {size}, the limit is {most}. Enter again sends {parts} messages")
}

/// The beginning of a text in one line, more than any row has room for.
pub(crate) fn one_line(text: &str) -> String {
    const WORDS: usize = 160;
    text.split_whitespace().take(WORDS).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn cuts_are_at_ends_of_lines_where_there_are_any() {
        let line = format!("{}\n", "x".repeat(999));
        let parts = split(&line.repeat(40));
        assert_eq!(parts.len(), 3);
        assert_eq!(parts[0], line.repeat(16).trim_end());
        assert_eq!(split("short\n"), ["short\n"]);
        let words = split(&"word ".repeat(4_000));
        assert!(words.iter().all(|part| part.starts_with("word") && part.ends_with("word ")));
    }

    #[test]
    fn sizes_are_rounded_up_so_that_too_long_never_looks_like_the_limit() {
        assert_eq!(size(7), "7 bytes");
        assert_eq!(size(limits::BODY_BYTES), "16 KB");
        assert_eq!(size(limits::BODY_BYTES + 1), "16.1 KB");
        assert_eq!(counter(20_852), "20.4 KB / 16 KB");
    }

    proptest! {
        #[test]
        #[ignore = "slow: tests/all"]
        fn every_part_fits_and_nothing_is_lost(
            text in "([a-zé日👩\u{200d}\u{301}]{1,9}[ \n]?){1,40}",
            times in 1usize..700,
        ) {
            let text = text.repeat(times);
            let parts = split(&text);
            for part in &parts {
                prop_assert!(fits(part) && !part.is_empty());
            }
            let bare = |text: &str| text.replace(['\n', ' '], "");
            prop_assert_eq!(bare(&parts.concat()), bare(&text));
        }
    }
}
