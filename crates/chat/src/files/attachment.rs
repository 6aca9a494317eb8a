//! The file of a message. It is stored and sent as the text's last line, such as
//! `[file: trace.txt, 1.2 MiB]`, which search, exports, IRC and older clients take as it is.

use crate::text::units;
use std::fmt;

const LINE_START: &str = "[file: ";

/// Anybody can type such a line: only a server knows whether the file exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment {
    pub name: String,
    /// Rounded, such as `1.2 MiB`.
    pub size: String,
}

impl Attachment {
    /// The caption and the file, if the text names one.
    pub fn split(text: &str) -> Option<(&str, Self)> {
        let (caption, line) = text.rsplit_once('\n').unwrap_or(("", text));
        let (name, size) = line.strip_prefix(LINE_START)?.strip_suffix(']')?.rsplit_once(", ")?;
        units::size(size).ok()?;
        Some((caption, Self { name: name.to_owned(), size: size.to_owned() }))
    }

    /// Every decoded body passes here, so most are told apart by their last byte.
    pub(crate) fn in_data(data: &[u8]) -> Option<Self> {
        if !data.ends_with(b"]") {
            return None;
        }
        Self::split(std::str::from_utf8(data).ok()?).map(|(_, file)| file)
    }

    /// The caption and then the line, unless the caption ends with it.
    pub fn text_with(&self, caption: &str) -> String {
        let line = self.to_string();
        match caption.rsplit('\n').next() {
            Some(last) if last == line => caption.to_owned(),
            _ if caption.is_empty() => line,
            _ => format!("{caption}\n{line}"),
        }
    }
}

impl fmt::Display for Attachment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{LINE_START}{}, {}]", self.name, self.size)
    }
}
