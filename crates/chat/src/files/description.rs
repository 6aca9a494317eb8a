//! The description of a file, and the body that sends it.

use super::Attachment;
use crate::ids::MessageId;
use crate::limits;
use crate::messages::{Body, BodyKind};
use crate::text::printable;
use crate::text::units::size_in_words;

/// One upload of a device: 16 random bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UploadId(pub [u8; 16]);

/// A file as its sender describes it. Servers check only the size.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileInfo {
    /// Comes from other people: see [`safe_name`].
    pub name: String,
    /// The size in bytes.
    pub size: u64,
    pub sha256: [u8; 32],
    /// In pixels; 0 unless it is an image.
    pub width: u32,
    pub height: u32,
}

impl FileInfo {
    /// Describes a file that is not an image. The name is made safe.
    pub fn new(name: &str, size: u64, sha256: [u8; 32]) -> Self {
        Self { name: safe_name(name), size, sha256, width: 0, height: 0 }
    }

    /// Unlike [`safe_name`], this depends on no Unicode table, so all servers agree.
    pub(super) fn is_valid(&self) -> bool {
        self.size > 0
            && (1..=limits::FILE_NAME_BYTES).contains(&self.name.len())
            && !self.name.contains(|c: char| c.is_control() || is_separator(c))
    }

    /// The text of the file's message: the caption, and then a line that names the file, unless the
    /// caption ends with it.
    pub fn text_with(&self, caption: &str) -> String {
        Attachment { name: self.name.clone(), size: size_in_words(self.size) }.text_with(caption)
    }
}

impl Body {
    /// The body that sends a complete upload, with a text from [`FileInfo::text_with`].
    pub fn of_upload(upload: UploadId, text: &str, refers_to: Option<MessageId>) -> Self {
        Self::new(BodyKind::File, [&upload.0, text.as_bytes()].concat(), refers_to)
    }

    /// The upload that this body sends, and the rest as a text.
    pub fn upload(&self) -> Option<(UploadId, Self)> {
        if self.kind != BodyKind::File {
            return None;
        }
        let id = *self.data().first_chunk()?;
        Some((UploadId(id), self.with_content(BodyKind::Text, self.data().slice(id.len()..))))
    }
}

const fn is_separator(c: char) -> bool {
    matches!(c, '/' | '\\')
}

/// A name under which a file can be shown, and saved in a directory without leaving it, hiding in
/// it or looking like an option. A long name keeps its extension.
pub fn safe_name(name: &str) -> String {
    const EXTENSION_BYTES: usize = 16;
    let last = name.rsplit(is_separator).find(|part| !part.is_empty()).unwrap_or_default();
    let shown = printable(&last.replace(char::is_control, "_")).replace('\u{fffd}', "_");
    let name = shown.trim_start_matches(|c: char| c.is_whitespace() || ".-".contains(c)).trim_end();
    if name.len() <= limits::FILE_NAME_BYTES {
        return if name.is_empty() { "file" } else { name }.to_owned();
    }
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= EXTENSION_BYTES);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let (kept, _) =
        stem.split_at(stem.floor_char_boundary(limits::FILE_NAME_BYTES - extension.len()));
    format!("{kept}{extension}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_accept_a_name_that_was_made_safe() {
        for name in ["", "..\\a/b", "a\u{1b}[2Jb\n", &"ä".repeat(150)] {
            assert!(FileInfo::new(name, 1, [0; 32]).is_valid(), "{name:?}");
        }
    }

    #[test]
    fn the_line_follows_the_caption_once_and_reads_back() {
        let info = FileInfo::new("a, b].txt", 1_258_291, [0; 32]);
        let line = "[file: a, b].txt, 1.2 MiB]";
        for caption in ["", "see\nthis"] {
            let text = info.text_with(caption);
            assert_eq!(info.text_with(&text), text);
            let mut body = Body::text(text);
            assert_eq!(body.caption(), caption.as_bytes());
            body.apply_edit(&Body::text("later"));
            assert_eq!(body.caption(), b"later");
            assert_eq!(body.file().unwrap().name, info.name);
            assert_eq!(body.file().unwrap().to_string(), line);
        }
    }
}
