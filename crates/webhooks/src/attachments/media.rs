//! Tells from the first bytes of a content whether it is text, and else what kind of file.

use crate::charset;
use encoding_rs::Encoding;
use rustchat_photos::SNIFFED_BYTES;

/// The extension of a kind of file, and the offset and bytes of its signature.
const SIGNATURES: [(&str, usize, &[u8]); 10] = [
    ("png", 0, b"\x89PNG"),
    ("jpg", 0, b"\xff\xd8\xff"),
    ("gif", 0, b"GIF87a"),
    ("gif", 0, b"GIF89a"),
    ("webp", 8, b"WEBPVP8"),
    ("pdf", 0, b"%PDF-"),
    ("zip", 0, b"PK\x03\x04"),
    ("gz", 0, b"\x1f\x8b\x08"),
    ("zst", 0, b"\x28\xb5\x2f\xfd"),
    ("tar", 257, b"ustar\0"),
];

fn extension(content: &[u8]) -> Option<&'static str> {
    SIGNATURES.iter().find_map(|(extension, offset, signature)| {
        content.get(*offset..)?.starts_with(signature).then_some(*extension)
    })
}

/// A stray control character, or an undeclared charset, does not make a text binary.
pub fn is_binary(content: &[u8], content_type: &str) -> bool {
    if extension(content).is_some() {
        return true;
    }
    let is_wide = charset::declared(content_type).is_some_and(|it| !it.is_ascii_compatible());
    if is_wide || Encoding::for_bom(content).is_some() {
        return false;
    }
    let beginning = &content[..content.len().min(SNIFFED_BYTES)];
    let controls = beginning.iter().filter(|byte| matches!(byte, 0..=6 | 14..=26 | 28..=31));
    let is_utf8 = str::from_utf8(beginning).err().is_none_or(|error| error.error_len().is_none());
    let has_padding = beginning.windows(4).any(|bytes| bytes == [0; 4]);
    let is_declared = content_type.contains("octet-stream");
    controls.count() > beginning.len() / 50 && (!is_utf8 || has_padding || is_declared)
}

/// The file's name in a `Content-Disposition`; empty if it has none.
pub fn declared_name(header: &str) -> &str {
    let quoted = header.split_once("filename=\"").and_then(|(_, rest)| rest.split_once('"'));
    quoted.map(|(name, _)| name).or_else(|| charset::parameter(header, "filename")).unwrap_or("")
}

pub(super) fn file_name(declared: &str, content: &[u8]) -> String {
    match declared {
        "" => format!("file.{}", extension(content).unwrap_or("bin")),
        name => name.to_owned(),
    }
}

/// The width and height of a picture, in pixels.
pub fn dimensions(beginning: &[u8]) -> Option<(u32, u32)> {
    let size = imagesize::blob_size(beginning).ok()?;
    Some((size.width.try_into().ok()?, size.height.try_into().ok()?))
}
