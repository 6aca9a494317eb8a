//! The files of a conversation that are not in the outbox yet. They are shown above the input, and
//! saved with the draft.

use bytes::Bytes;
use rustchat_chat::text::units::size_in_words;
use serde::{Deserialize, Serialize};
use std::hash::{DefaultHasher, Hasher};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tray {
    /// The next Enter sends these, with the input as the caption of the first file.
    pub attached: Vec<AttachedFiles>,
    pub uploads: Vec<Upload>,
    /// The input for which the key that attaches has no answer yet.
    #[serde(skip)]
    pub examined: Option<String>,
    /// The input for which that key has failed. Pressed again, it takes the clipboard.
    #[serde(skip)]
    pub refused: Option<String>,
}

/// The files that one action has attached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AttachedFiles {
    pub files: Vec<LocalFile>,
    /// The input that was made into them. Esc brings it back.
    pub replaced: String,
    /// The part of that input that stayed.
    pub caption: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LocalFile {
    /// Read when it is sent. The path is absolute.
    Path {
        path: String,
        size: u64,
    },
    Clipboard(Blob),
    Paste(Blob),
}

/// Content that has no file of the user's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Blob {
    pub name: String,
    /// Names the file in which `data` is saved.
    pub hash: u64,
    /// Empty if that file is lost.
    #[serde(skip)]
    pub data: Bytes,
}

/// Files that the user has sent, until the outbox has a copy of each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Upload {
    /// Empty until the paths in `command` are known.
    pub files: Vec<LocalFile>,
    pub caption: String,
    /// The files were sent with `/urgent`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub must_page: bool,
    /// ID of the message that they answer; empty if there is none.
    pub answers: String,
    /// `answers` is the root of a thread, and is not quoted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unquoted: bool,
    /// The text after `/upload`, until a file of it is stored.
    pub command: Option<String>,
    /// `None` while the files are read.
    pub failure: Option<String>,
    /// Identifies one attempt of this process; 0 before the first.
    #[serde(skip)]
    pub id: u64,
    /// Unix time in milliseconds.
    #[serde(skip)]
    pub entered_ms: u64,
}

impl Tray {
    pub(crate) const fn is_empty(&self) -> bool {
        self.attached.is_empty() && self.uploads.is_empty()
    }

    pub(crate) fn append(&mut self, other: Self) {
        self.attached.extend(other.attached);
        self.uploads.extend(other.uploads);
    }

    /// The tray as the next process finds it. That reads no file unasked: it may have changed.
    pub(crate) fn saved(&self) -> Self {
        let mut saved = Self { examined: None, refused: None, ..self.clone() };
        for upload in &mut saved.uploads {
            upload.failure.get_or_insert_with(|| "the chat ended first".to_owned());
        }
        saved
    }

    pub(crate) fn blobs(&mut self) -> impl Iterator<Item = &mut Blob> {
        let attached = self.attached.iter_mut().flat_map(|it| &mut it.files);
        let files = attached.chain(self.uploads.iter_mut().flat_map(|it| &mut it.files));
        files.filter_map(|file| match file {
            LocalFile::Path { .. } => None,
            LocalFile::Clipboard(blob) | LocalFile::Paste(blob) => Some(blob),
        })
    }
}

impl AttachedFiles {
    pub(crate) fn of(file: LocalFile) -> Self {
        Self { files: vec![file], ..Self::default() }
    }
}

impl Blob {
    pub(crate) fn new(name: String, data: Bytes) -> Self {
        let mut hasher = DefaultHasher::new();
        hasher.write(&data);
        Self { name, hash: hasher.finish(), data }
    }
}

impl LocalFile {
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Path { path, .. } => path.rsplit('/').next().unwrap_or(path),
            Self::Clipboard(blob) | Self::Paste(blob) => &blob.name,
        }
    }

    pub(crate) const fn size(&self) -> u64 {
        match self {
            Self::Path { size, .. } => *size,
            Self::Clipboard(blob) | Self::Paste(blob) => blob.data.len() as u64,
        }
    }

    /// The words after "from".
    pub(crate) fn origin(&self) -> &str {
        match self {
            Self::Path { path, .. } => &path[..path.len() - self.name().len()],
            Self::Clipboard(_) => "the clipboard",
            Self::Paste(_) => "your text",
        }
    }
}

impl Upload {
    pub(crate) fn names(&self) -> String {
        match self.files.as_slice() {
            [] => self.command.clone().unwrap_or_default(),
            [file] => file.name().to_owned(),
            [first, more @ ..] => format!("{} and {} more", first.name(), more.len()),
        }
    }
}

/// Such as `a.log (3 B)`, or `2 files (1 KiB)`.
pub(crate) fn label(files: &[LocalFile]) -> String {
    let size = size_in_words(files.iter().map(LocalFile::size).fold(0, u64::saturating_add));
    match files {
        [file] => format!("{} ({size})", file.name()),
        all => format!("{} files ({size})", all.len()),
    }
}
