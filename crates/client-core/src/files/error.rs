//! The errors of files.

use crate::ClientError;
use rustchat_chat::files::FileRefusal;
use std::io;
use std::path::{Path, PathBuf};

/// Why a file cannot be sent, fetched or saved.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// As for a text, or for any other request.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The cluster does not accept the file.
    #[error(transparent)]
    Refused(#[from] FileRefusal),
    #[error("the file is empty, so there is nothing to send")]
    Empty,
    #[error("the caption is too long: with the name of the file it may have 16 KiB")]
    CaptionTooLong,
    /// The file to send cannot be read.
    #[error("cannot read {}: {why}", .path.display())]
    Read { path: PathBuf, kind: io::ErrorKind, why: String },
    /// A fetched file, or the copy of one to send, cannot be written.
    #[error("cannot write to {}: {why}", .path.display())]
    Write { path: PathBuf, kind: io::ErrorKind, why: String },
    #[error("{} exists: remove it, or choose another name", .0.display())]
    Exists(PathBuf),
    #[error("this machine has lost its copy of the file: send the file again")]
    CopyLost,
    #[error("you can read no message with this ID; it may have been deleted")]
    NoMessage,
    #[error("this message has no file, or its file was removed")]
    NoFile,
    #[error("the servers that held this file have lost it: ask its sender for it")]
    Lost,
    #[error("the file does not match its size or its SHA-256: ask its sender to send it again")]
    Damaged,
}

impl FileError {
    pub(crate) fn reading(path: &Path, why: &io::Error) -> Self {
        let kind = why.kind();
        let why = match kind {
            io::ErrorKind::IsADirectory => "it is a directory: send an archive of it".to_owned(),
            _ => why.to_string(),
        };
        Self::Read { path: path.to_owned(), kind, why }
    }

    pub(crate) fn writing(path: &Path, why: &io::Error) -> Self {
        Self::Write { path: path.to_owned(), kind: why.kind(), why: why.to_string() }
    }
}
