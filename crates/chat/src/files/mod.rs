//! Files. Each one is a history of its own, whose messages are its chunks. So whatever stores,
//! copies, checks and removes messages does the same for files.
//!
//! ```text
//! Begin, Chunks …   uploads  an upload gets a shelf: a row, and the history with the row's ID
//! Send              posts    a body of the kind File becomes a text with an attachment
//! deletion, Expire  posts    the shelf's history is cut to its end; the next upload continues it
//! ```

mod attachment;
mod description;
mod posts;
mod shelves;
mod uploads;

pub use attachment::Attachment;
pub use description::{FileInfo, UploadId, safe_name};
pub(crate) use shelves::Shelves;
pub use shelves::{Shelf, StoredFile};

use crate::ids::ConversationId;
use crate::limits;
use crate::refusal::Refusal;
use crate::requester::{SessionRef, Target};
use crate::text::units::size_in_words;
use bytes::Bytes;
use std::fmt;

/// The cluster's settings for files. 0: the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FileLimits {
    pub file_bytes: u64,
    pub total_bytes: u64,
    /// By default, a file stays as long as its message.
    pub max_age_s: u64,
}

impl FileLimits {
    /// Bytes of one file.
    pub fn largest(self) -> u64 {
        if self.file_bytes == 0 { limits::FILE_BYTES } else { self.file_bytes }
            .min(limits::LARGEST_FILE)
    }

    /// Bytes of all files.
    pub const fn total(self) -> u64 {
        if self.total_bytes == 0 { limits::ALL_FILES_BYTES } else { self.total_bytes }
    }
}

/// No effect before [`crate::feature::Feature::Files`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileCommand {
    /// Reserves the space for a file. No effect if the upload is open already.
    Begin(Upload),
    /// No effect unless these are the upload's next bytes: [`limits::FILE_CHUNK`] of them, or its
    /// last ones.
    Chunk { by: SessionRef, upload: UploadId, offset: u64, data: Bytes },
    /// Removes an upload that has no message.
    Cancel { by: SessionRef, upload: UploadId },
    /// Removes those of these shelves' files that have expired.
    Expire(Vec<ConversationId>),
}

/// A file that a device wants to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upload {
    /// A webhook has the epoch 0.
    pub by: SessionRef,
    pub id: UploadId,
    /// Only checked, so that no byte is sent for a message that would be refused.
    pub to: Target,
    pub info: FileInfo,
}

/// Why a file is not accepted. Limits are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    /// The cluster has [`limits::FILES`] files.
    TooMany,
    OverQuota {
        limit: u64,
    },
    /// The space that the servers' disks have left is kept for texts.
    NoDiskSpace,
    /// A text would be refused, too.
    Other(Refusal),
}

impl From<Refusal> for FileRefusal {
    fn from(refusal: Refusal) -> Self {
        Self::Other(refusal)
    }
}

impl fmt::Display for FileRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const FREE: &str = "delete messages with files, or ask an administrator";
        match *self {
            Self::Invalid => f.write_str(
                "a file is not empty, and its name has 1 to 255 bytes without slashes and control \
                 characters",
            ),
            // A client refuses such a file without knowing its cluster's limit.
            Self::TooLarge { limit: limits::LARGEST_FILE } => write!(
                f,
                "no cluster takes a file of more than {}, and the default limit is {}: compress or \
                 split it",
                size_in_words(limits::LARGEST_FILE),
                size_in_words(limits::FILE_BYTES)
            ),
            Self::TooLarge { limit } => write!(
                f,
                "a file may have at most {} here: compress it, or ask an administrator",
                size_in_words(limit)
            ),
            Self::ClusterFull { limit } => {
                write!(f, "all files together may have {} here: {FREE}", size_in_words(limit))
            }
            Self::TooMany => write!(f, "a cluster keeps at most {} files: {FREE}", limits::FILES),
            Self::OverQuota { limit } => {
                write!(f, "the file exceeds your quota of {}: {FREE}", size_in_words(limit))
            }
            Self::NoDiskSpace => {
                write!(f, "the servers keep the rest of their disks for texts: {FREE}")
            }
            Self::Other(refusal) => refusal.fmt(f),
        }
    }
}

impl std::error::Error for FileRefusal {}
