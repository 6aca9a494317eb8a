//! The description of a file, and the line of a message that names it.

use crate::ids::MessageId;
use crate::limits;
use crate::messages::{Body, KIND_TEXT};
use crate::text::printable;
use crate::text::units::size_in_words;
use std::borrow::Cow;

/// Kind of the body that sends a complete upload: its [`UploadId`], then a caption. It is stored as
/// a text. Chunks have this kind, too. The number spells `file`, since programs may use small ones
/// for bodies of their own.
pub const KIND_FILE: u32 = u32::from_be_bytes(*b"file");

const LINE_START: &str = "[file: ";

/// One upload of a device: 16 random bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UploadId(pub [u8; 16]);

/// A file as its sender describes it. Servers check only the size.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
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
        let line = format!("{LINE_START}{}, {}]", self.name, size_in_words(self.size));
        ending_with(caption, &line).into_owned()
    }
}

fn ending_with<'a>(caption: &'a str, line: &'a str) -> Cow<'a, str> {
    match caption.rsplit('\n').next() {
        Some(last) if last == line => caption.into(),
        _ if caption.is_empty() => line.into(),
        _ => format!("{caption}\n{line}").into(),
    }
}

/// The text of a message after an edit. An edit replaces only the caption of a file, whether or not
/// it repeats the line that names the file.
pub fn edited_text<'a>(original: &'a str, edit: &'a str) -> Cow<'a, str> {
    FileLine::of(original).map_or(Cow::Borrowed(edit), |file| ending_with(edit, file.line))
}

/// The text of a message that names a file. Anybody can type such a text: only the server knows
/// whether a message has a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileLine<'a> {
    /// The lines before it; may be empty.
    pub caption: &'a str,
    /// The whole last line.
    pub line: &'a str,
    pub name: &'a str,
    /// Such as `1.2 MiB`.
    pub size: &'a str,
}

impl<'a> FileLine<'a> {
    pub fn of(text: &'a str) -> Option<Self> {
        let inner = text.strip_suffix(']')?;
        let start = inner.rfind('\n').map_or(0, |at| at + 1);
        let (name, size) = inner.get(start..)?.strip_prefix(LINE_START)?.rsplit_once(", ")?;
        let caption = text.get(..start.saturating_sub(1))?;
        let line = text.get(start..)?;
        crate::text::units::size(size).is_ok().then_some(Self { caption, line, name, size })
    }
}

impl Body {
    /// Gives this text the content that it has after an edit. The line that names a file stays.
    pub fn apply_edit(&mut self, edit: &Self) {
        self.data = match (std::str::from_utf8(&self.data), std::str::from_utf8(&edit.data)) {
            (Ok(original), Ok(edit)) => edited_text(original, edit).into_owned().into(),
            _ => edit.data.clone(),
        };
    }

    /// The body that sends a complete upload, with a text from [`FileInfo::text_with`].
    #[doc(hidden)]
    pub fn of_upload(upload: UploadId, text: &str, refers_to: Option<MessageId>) -> Self {
        Self { kind: KIND_FILE, data: [&upload.0, text.as_bytes()].concat().into(), refers_to }
    }

    /// The upload that this body sends, and the rest as a text.
    #[doc(hidden)]
    pub fn upload(&self) -> Option<(UploadId, Self)> {
        if self.kind != KIND_FILE {
            return None;
        }
        let id = *self.data.first_chunk()?;
        let text = Self { kind: KIND_TEXT, data: self.data.slice(id.len()..), ..*self };
        Some((UploadId(id), text))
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
            let expected = FileLine { caption, line, name: &info.name, size: "1.2 MiB" };
            assert_eq!(FileLine::of(&text), Some(expected));
        }
    }
}
