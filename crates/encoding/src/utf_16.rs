//! Recognizes UTF-16 without a byte order mark.

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};

/// Bytes of text by which an encoding is guessed.
pub(crate) const SAMPLE: usize = 64 * 1024;

/// In UTF-16, each character of ASCII has one zero byte, always on the same side. Pairs of zeros
/// prove nothing: a crash leaves them in any file.
pub(crate) fn utf_16(bytes: &[u8]) -> Option<&'static Encoding> {
    let units = bytes.as_chunks().0.iter().filter(|unit| **unit != [0, 0]).take(SAMPLE / 2);
    let count = units.clone().count();
    let fits = |read: fn([u8; 2]) -> u16| {
        let mut units = units.clone().map(|unit| read(*unit));
        let narrow = units.clone().filter(|unit| *unit < 0x100).count();
        let swapped = units.clone().filter(|unit| unit.is_multiple_of(0x100)).count();
        // Other scripts have little of ASCII but spaces and line feeds.
        let is_other_script =
            narrow > (count / 32).max(2) && units.any(|unit| matches!(unit, 0x0a | 0x20));
        narrow > 3 * swapped && (narrow > count / 2 || is_other_script)
    };
    if fits(u16::from_le_bytes) {
        return Some(UTF_16LE);
    }
    fits(u16::from_be_bytes).then_some(UTF_16BE)
}
