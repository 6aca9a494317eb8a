//! Files in the protocols for clients and other clusters.

use crate::convert::with::{fixed, required};
use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::files::{FileInfo, FileRefusal, UploadId};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::refusal::Refusal;

/// The next bytes of an upload; none, to begin it or to learn how far it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UploadPart {
    pub request: u32,
    pub id: UploadId,
    pub to: Target,
    pub info: FileInfo,
    pub offset: u64,
    /// At most `limits::FILE_PART`. Unless pipelined, whole chunks or the rest of the file.
    pub data: Bytes,
    /// The part follows the previous one, and only the file's last one waits for its commit.
    pub pipelined: bool,
}

/// Requested bytes of a message's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileRange {
    pub message: MessageId,
    /// A multiple of `limits::FILE_CHUNK`, unless the server has `FILE_PIECES`.
    pub offset: u64,
    /// 0: only the description. At most `limits::FILE_PART` are returned.
    pub length: u32,
}

/// Asks a room's owner for bytes of a file that a guest from a third cluster has sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuestFileRange {
    /// The owner's ID of the room.
    pub room: ConversationId,
    /// The seq of the file's message there.
    pub seq: Seq,
    /// Of the message's text, since a restored owner may have another one at this seq.
    pub sha256: [u8; 32],
    /// As in [`FileRange`].
    pub offset: u64,
    pub length: u32,
}

/// The answer to a [`FileRange`] or a [`GuestFileRange`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FilePart {
    /// `None` if the message has no file, or no longer.
    pub info: Option<FileInfo>,
    /// May be fewer bytes than requested.
    pub data: Bytes,
}

conversion!(newtype UploadId = Bytes: fixed("upload id"));
conversion!(enum Target = pb::upload::To {
    Conversation(id: _) = Conversation,
    User(id: _) = User,
});
conversion!(struct UploadPart = pb::Upload {
    request,
    id: _,
    to: required("target"),
    info: required("file"),
    offset,
    data,
    pipelined,
});
conversion!(struct FileRange = pb::FileRange { message: required("message id"), offset, length });
conversion!(struct GuestFileRange = pb::GuestFileRange {
    room: _,
    seq: _,
    sha256: fixed("hash"),
    offset,
    length,
});
conversion!(struct FilePart = pb::FilePart { info: _, data });
conversion!(struct FileInfo = pb::FileInfo { name, size, sha256: fixed("hash"), width, height });

impl Convert<pb::UploadRefused> for FileRefusal {
    fn to_pb(&self) -> pb::UploadRefused {
        let (code, limit) = match *self {
            Self::Other(refusal) => (refusal.code(), 0),
            Self::Invalid => (101, 0),
            Self::TooLarge { limit } => (102, limit),
            Self::ClusterFull { limit } => (103, limit),
            Self::TooMany => (104, 0),
            Self::OverQuota { limit } => (105, limit),
            Self::NoDiskSpace => (106, 0),
        };
        // Refusals that share a code also share its text.
        let text = Refusal::from_code(code).map_or(*self, Self::Other).to_string();
        pb::UploadRefused { request: 0, code, limit, text }
    }

    fn from_pb(refused: pb::UploadRefused) -> Result<Self, WireError> {
        let limit = refused.limit;
        Ok(match refused.code {
            101 => Self::Invalid,
            102 => Self::TooLarge { limit },
            103 => Self::ClusterFull { limit },
            104 => Self::TooMany,
            105 => Self::OverQuota { limit },
            106 => Self::NoDiskSpace,
            code => Self::Other(Refusal::from_pb(code)?),
        })
    }
}
