//! Splits a log into its parts in UTF-16LE ("wide") and in other encodings ("narrow"). In Windows
//! PowerShell, `>>` appends UTF-16LE to any file, and other programs append UTF-8 to that.
//!
//! A wide line ends with the bytes `0A 00`. Narrow text has no zero bytes, so the bytes up to such
//! a pair are any number of narrow lines, and then one wide line.

use crate::utf_16::utf_16;
use encoding_rs::UTF_16LE;
use std::ops::Range;

/// Text without a line feed needs this many bytes to count as narrow. Shorter runs of Chinese
/// characters in UTF-16 often look like ASCII.
const PLAIN_BYTES: usize = 8;

/// The ranges of the wide parts, in order. `is_mainly_wide` decides the doubtful lines.
pub(crate) fn wide_parts(bytes: &[u8], is_mainly_wide: bool) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = Vec::new();
    let mut at = 0;
    while at < bytes.len() {
        let line_feed = bytes[at..].windows(2).position(|pair| pair == b"\n\0");
        let end = line_feed.map_or(bytes.len(), |offset| at + offset + 2);
        let start = at + narrow_length(&bytes[at..end]);
        if !is_wide(&bytes[start..end], is_mainly_wide) {
            // The zero after a narrow line belongs to whatever follows.
            at = end - usize::from(line_feed.is_some());
            continue;
        }
        match parts.last_mut() {
            Some(last) if last.end == start => last.end = end,
            _ => parts.push(start..end),
        }
        at = end;
    }
    parts
}

/// The length of the narrow text before a wide line, which must keep an even number of bytes.
fn narrow_length(chunk: &[u8]) -> usize {
    let mut ends = (1..=chunk.len()).rev().step_by(2);
    ends.find(|end| ends_with_narrow_line(&chunk[..*end])).unwrap_or_else(|| {
        // The narrow text may lack its last line feed.
        let end = chunk.iter().position(|byte| *byte == 0).unwrap_or(0).saturating_sub(1);
        let text = &chunk[..end];
        let is_narrow =
            (chunk.len() - end).is_multiple_of(2) && is_plain(text) && text.contains(&b' ');
        if is_narrow { end } else { 0 }
    })
}

/// In UTF-16LE, the letters of Gurmukhi and Gujarati end with `0A` too. The bytes before them
/// belong to another such letter, to ASCII, to punctuation or to the byte order mark.
fn ends_with_narrow_line(bytes: &[u8]) -> bool {
    let Some(line) = bytes.strip_suffix(b"\n") else { return false };
    let last = &line[line.len().saturating_sub(4)..];
    match last {
        [] | [.., b'\r'] | [.., b'\n'] => true,
        [_] => false,
        _ => !last.iter().any(|byte| is_unusual(*byte) || matches!(byte, b'\n' | 0xff)),
    }
}

fn is_wide(line: &[u8], is_mainly_wide: bool) -> bool {
    let is_complete = line.ends_with(b"\n\0");
    if line.is_empty() || (is_complete && !line.len().is_multiple_of(2)) {
        return false;
    }
    if is_mainly_wide {
        return is_complete || !is_plain(line);
    }
    line.ends_with(b"\r\0\n\0") || (line.len() >= 4 && utf_16(line) == Some(UTF_16LE))
}

fn is_plain(bytes: &[u8]) -> bool {
    bytes.len() >= PLAIN_BYTES
        && !bytes.iter().copied().any(is_unusual)
        && str::from_utf8(bytes).is_ok()
}

const fn is_unusual(byte: u8) -> bool {
    byte < b' ' && !matches!(byte, b'\t' | b'\n' | b'\r' | 0x1b)
}
