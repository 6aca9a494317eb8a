//! The codes with which programs colour their output. They are left out wherever a text is read or
//! searched. All other sequences stay, and [`printable`](super::printable) shows them as symbols.

use std::borrow::Cow;
use std::ops::Range;

const ESCAPE: u8 = 0x1b;

/// The byte ranges of the codes in a text, in order.
pub fn find(text: &str) -> impl Iterator<Item = Range<usize>> {
    let bytes = text.as_bytes();
    memchr::memchr_iter(ESCAPE, bytes)
        .filter_map(|start| Some(start..start + code_length(bytes.get(start..)?)?))
}

/// The text without its codes.
pub fn strip(text: &str) -> Cow<'_, str> {
    let mut out = String::new();
    let mut copied = 0;
    for code in find(text) {
        out.push_str(&text[copied..code.start]);
        copied = code.end;
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(out + &text[copied..]) }
}

/// `ESC [ … m` sets a style. grep and gcc add `ESC [ K` to each, and `tput sgr0` adds `ESC ( B` or,
/// in tmux and on the console, a shift-in.
fn code_length(bytes: &[u8]) -> Option<usize> {
    if bytes.starts_with(b"\x1b(B") {
        return Some(3);
    }
    let rest = bytes.strip_prefix(b"\x1b[")?;
    let parameters = rest.iter().position(|byte| !matches!(byte, b'0'..=b'9' | b':' | b';'))?;
    match rest.get(parameters..)? {
        [b'm', 0x0f, ..] => Some(parameters + 4),
        [b'm' | b'K', ..] => Some(parameters + 3),
        _ => None,
    }
}
