//! Decodes the bytes of a body with the charset that its sender declares.

use encoding_rs::{DecoderResult, Encoding, UTF_8, WINDOWS_1252};

/// The value of a parameter in a header such as `text/plain; charset="utf-8"`.
pub(super) fn parameter<'a>(header: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = header.split(';').filter_map(|parameter| parameter.split_once('='));
    let (_, value) = pairs.find(|(own, _)| own.trim().eq_ignore_ascii_case(name))?;
    Some(value.trim().trim_matches(['"', '\'']))
}

/// The charset of a content type, by default UTF-8. `None` if it is unknown.
pub(super) fn declared(content_type: &str) -> Option<&'static Encoding> {
    let label = parameter(content_type, "charset").unwrap_or_default().to_ascii_lowercase();
    // Senders that declare ASCII and send more usually send UTF-8.
    if matches!(label.as_str(), "" | "ascii" | "us-ascii") {
        return Some(UTF_8);
    }
    // Programming languages have spellings of their own, such as `latin-1` and `euc_jp`.
    let spellings = [label.replace('_', "-"), label.replace(['-', '_'], ""), label];
    spellings.iter().find_map(|label| Encoding::for_label_no_replacement(label.as_bytes()))
}

/// UTF-8, if the bytes are text in it. An unknown label, such as `binary`, must not cost an alert.
pub(super) fn evident(bytes: &[u8]) -> Option<&'static Encoding> {
    std::str::from_utf8(bytes).is_ok_and(|text| !text.contains('\0')).then_some(UTF_8)
}

/// A byte order mark overrides `charset`. Invalid bytes are read as Windows-1252, which is often
/// right, and keeps different bytes different.
pub(super) fn decode(bytes: &[u8], charset: &'static Encoding) -> String {
    let mut decoder = charset.new_decoder();
    let mut text = String::with_capacity(bytes.len());
    let mut buffer = [0; 1024];
    let mut at = 0;
    loop {
        let (result, read, written) =
            decoder.decode_to_utf8_without_replacement(&bytes[at..], &mut buffer, true);
        text.push_str(&String::from_utf8_lossy(&buffer[..written]));
        at += read;
        match result {
            DecoderResult::InputEmpty => return text,
            DecoderResult::OutputFull => {}
            DecoderResult::Malformed(length, read_after) => {
                let end = at.saturating_sub(read_after.into());
                let invalid = &bytes[end.saturating_sub(length.into())..end];
                text.push_str(&WINDOWS_1252.decode_without_bom_handling(invalid).0);
            }
        }
    }
}

/// The byte that the digits of an escape stand for.
pub(super) fn escaped_byte(digits: &[u8], radix: u32) -> Option<u8> {
    let digits = str::from_utf8(digits).ok().filter(|digits| !digits.starts_with('+'))?;
    u8::from_str_radix(digits, radix).ok()
}
