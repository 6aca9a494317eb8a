//! Files: their descriptions and errors, and the handles to send and fetch them.

use crate::convert::{Convert, convert, error_like};
use crate::error::ClientError;
use crate::refusal::Refusal;
use crate::shared::MessageId;
use bytes::Bytes;
use rustchat_chat as chat;
use rustchat_client_core as inner;
use std::io::{self, Read};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};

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

convert!(struct FileInfo = chat::files::FileInfo {
    name, size, sha256, width, height,
} and { ..Default::default() });

impl FileInfo {
    /// Describes a file that is not an image. The name is made safe.
    #[must_use]
    pub fn new(name: &str, size: u64, sha256: [u8; 32]) -> Self {
        chat::files::FileInfo::new(name, size, sha256).convert()
    }

    /// The text of the file's message: the caption, and then a line that names the file, unless the
    /// caption ends with it.
    #[must_use]
    pub fn text_with(&self, caption: &str) -> String {
        let info: chat::files::FileInfo = self.clone().convert();
        info.text_with(caption)
    }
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
    #[must_use]
    pub fn of(text: &'a str) -> Option<Self> {
        let (caption, file) = chat::files::Attachment::split(text)?;
        let line = text.rsplit('\n').next()?;
        let (start, size) = line.strip_suffix(']')?.rsplit_once(", ")?;
        let name = start.get(start.len().checked_sub(file.name.len())?..)?;
        Some(Self { caption, line, name, size })
    }
}

/// A name under which a file can be shown, and saved in a directory without leaving it, hiding in
/// it or looking like an option. A long name keeps its extension.
#[must_use]
pub fn safe_name(name: &str) -> String {
    chat::files::safe_name(name)
}

/// Why a file is not accepted. Limits are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileRefusal {
    /// Its name is not allowed, or it is empty.
    Invalid,
    TooLarge {
        limit: u64,
    },
    /// All files together would exceed the cluster's limit.
    ClusterFull {
        limit: u64,
    },
    /// The cluster has as many files as it can keep.
    TooMany,
    OverQuota {
        limit: u64,
    },
    /// The space that the servers' disks have left is kept for texts.
    NoDiskSpace,
    /// A text would be refused, too.
    Other(Refusal),
}

convert!(enum FileRefusal = chat::files::FileRefusal {
    Invalid,
    TooLarge { limit },
    ClusterFull { limit },
    TooMany,
    OverQuota { limit },
    NoDiskSpace,
    Other(value),
} from {
    _ => FileRefusal::Invalid,
});

error_like!(FileRefusal, chat::files::FileRefusal);

impl From<Refusal> for FileRefusal {
    fn from(refusal: Refusal) -> Self {
        Self::Other(refusal)
    }
}

/// Why a file cannot be sent, fetched or saved.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileError {
    /// As for a text, or for any other request.
    Client(ClientError),
    /// The cluster does not accept the file.
    Refused(FileRefusal),
    Empty,
    CaptionTooLong,
    /// The file to send cannot be read.
    Read {
        path: PathBuf,
        kind: io::ErrorKind,
        why: String,
    },
    /// A fetched file, or the copy of one to send, cannot be written.
    Write {
        path: PathBuf,
        kind: io::ErrorKind,
        why: String,
    },
    Exists(PathBuf),
    CopyLost,
    NoMessage,
    NoFile,
    Lost,
    Damaged,
}

convert!(enum FileError = inner::FileError {
    Client(value),
    Refused(value),
    Empty,
    CaptionTooLong,
    Read { path, kind, why },
    Write { path, kind, why },
    Exists(value),
    CopyLost,
    NoMessage,
    NoFile,
    Lost,
    Damaged,
} from {
    other => ClientError::State(other.to_string()).into(),
});

error_like!(FileError, inner::FileError);

impl From<ClientError> for FileError {
    fn from(error: ClientError) -> Self {
        Self::Client(error)
    }
}

impl From<FileRefusal> for FileError {
    fn from(refusal: FileRefusal) -> Self {
        Self::Refused(refusal)
    }
}

/// A file for [`Client::write_file`](crate::Client::write_file), which reads it.
#[must_use]
pub struct NewFile {
    inner: inner::NewFile,
}

convert!(handle NewFile = inner::NewFile);

impl NewFile {
    /// The file at this path, under the path's last name.
    pub fn from_path(path: impl Into<PathBuf>) -> Self {
        inner::NewFile::from_path(path).convert()
    }

    pub fn from_bytes(name: &str, bytes: impl Into<Bytes>) -> Self {
        inner::NewFile::from_bytes(name, bytes).convert()
    }

    /// All that `reader` returns. It may block.
    pub fn from_reader(name: &str, reader: impl Read + Send + 'static) -> Self {
        inner::NewFile::from_reader(name, reader).convert()
    }

    /// Sends the file under this name, as [`safe_name`](crate::safe_name) returns it.
    pub fn named(self, name: &str) -> Self {
        self.inner.named(name).convert()
    }

    /// The message has this text before the line that names the file.
    pub fn caption(self, caption: &str) -> Self {
        self.inner.caption(caption).convert()
    }

    pub fn reply_to(self, message: MessageId) -> Self {
        self.inner.reply_to(message).convert()
    }
}

/// A file that is being fetched. It continues on whichever server the client connects to.
pub struct Download {
    inner: inner::Download,
    info: FileInfo,
}

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Download {}
impl RefUnwindSafe for Download {}

impl Convert<Download> for inner::Download {
    fn convert(self) -> Download {
        Download { info: self.info().clone().convert(), inner: self }
    }
}

impl Download {
    #[must_use]
    pub const fn info(&self) -> &FileInfo {
        &self.info
    }

    /// The next bytes; `None` after the last. Those are returned only if the file has its size and
    /// its SHA-256.
    ///
    /// # Errors
    /// The file is damaged or was removed meanwhile, or as for [`crate::Client::file_info`]. A
    /// further call asks for the same bytes again.
    pub async fn next(&mut self) -> Result<Option<Bytes>, FileError> {
        self.inner.next().await.convert()
    }

    /// An unchanged copy of the file that was saved in this directory before.
    pub async fn find_saved(&self, directory: &Path) -> Option<PathBuf> {
        self.inner.find_saved(directory).await
    }

    /// Saves the bytes that [`Download::next`] has not returned, like [`crate::Client::save_file`].
    ///
    /// # Errors
    /// The file cannot be written, or as for [`Download::next`].
    pub async fn save(self, path: &Path) -> Result<PathBuf, FileError> {
        self.inner.save(path).await.convert()
    }

    /// Like [`Download::save`], and reports after each part how many bytes have arrived.
    ///
    /// # Errors
    /// As for [`Download::save`].
    pub async fn save_with_progress(
        self,
        path: &Path,
        progress: impl FnMut(u64),
    ) -> Result<PathBuf, FileError> {
        self.inner.save_with_progress(path, progress).await.convert()
    }
}
