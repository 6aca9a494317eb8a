//! The frames between clients and servers that are newer than version 0.2.0. Programs may match
//! [`ClientMsg`] and [`ServerMsg`] exhaustively, so those cannot grow.

use crate::files::{FilePart, FileRange, UploadPart};
use crate::message::{ClientMsg, ServerMsg};
use crate::web::Pairing;
use rustchat_chat::command::Attribute;
use rustchat_chat::files::{FileRefusal, UploadId};
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, UserId};
use rustchat_chat::rows::{Pin, UnreadMark, User, UserStatus};
use rustchat_chat::state::{Listed, State};

/// Feature bit of a hello: the client wants [`Notice::Details`].
pub const DETAILS: u64 = 128;
/// Feature bit of a welcome: the server supports every [`Request`] but those for files and
/// browsers, and sends details.
pub const HAS_ADDITIONS: u64 = 512;

/// Any frame from a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientFrame {
    Released {
        message: ClientMsg,
        /// A fetch also asks for later changes.
        with_changes: bool,
    },
    Added(Request),
}

/// Any frame from a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerFrame {
    Released(ServerMsg),
    Added(Notice),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Answered with [`ServerMsg::Done`].
    SetAttribute {
        request: u32,
        attribute: Attribute,
    },
    /// Subscribes to the directory, from the changes after this time on.
    WatchPeople {
        since_ms: u64,
    },
    DeviceNames {
        request: u32,
    },
    /// Names this device, unless it has a name. Has no answer.
    SuggestDeviceName(String),
    IrcServers {
        request: u32,
    },
    /// Answered with [`Notice::Uploaded`] or [`Notice::UploadRefused`].
    Upload(UploadPart),
    /// Has no answer.
    CancelUpload(UploadId),
    /// Answered with [`Notice::File`].
    File {
        request: u32,
        range: FileRange,
    },
    /// Answered with [`Notice::WebUrls`].
    WebUrls {
        request: u32,
    },
    /// Takes the place of a login.
    Pair(Pairing),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    Details(Details),
    /// New and changed entries of the directory.
    People {
        people: Vec<Person>,
        /// If set, the client now has all changes up to this log time.
        complete_ms: Option<u64>,
    },
    /// Answer to [`Request::DeviceNames`].
    DeviceNames {
        request: u32,
        devices: Vec<(DeviceId, String)>,
    },
    /// Answer to [`Request::IrcServers`].
    IrcServers {
        request: u32,
        /// The members that offer IRC, the answering one first.
        servers: Vec<IrcServer>,
        /// The hosts of the members that are down, or too old to say.
        unknown: Vec<String>,
    },
    Uploaded {
        request: u32,
        /// Bytes of the file that a majority has on disk.
        stored: u64,
    },
    UploadRefused {
        request: u32,
        refusal: FileRefusal,
    },
    File {
        request: u32,
        part: FilePart,
    },
    WebUrls {
        request: u32,
        /// The members' URLs of the page, those of the answering server first.
        urls: Vec<String>,
        /// The URLs of all members are known.
        complete: bool,
    },
}

/// How IRC clients connect to one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IrcServer {
    pub host: String,
    pub port: u16,
    pub tls: bool,
    /// SHA-256 of the server's certificate if clients must pin it, else empty.
    pub fingerprint: Vec<u8>,
}

/// What concerns one user in a conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Details {
    pub conversation: ConversationId,
    /// Seqs of the last messages that mention the user or answer them, in order, also read ones.
    pub mentions: Vec<Seq>,
    /// The newest last.
    pub pins: Vec<Pin>,
    /// Messages that the user has marked as unread.
    pub unread_mark: Option<UnreadMark>,
    /// All members may use `@all`, however many they are.
    pub open_mentions: bool,
}

impl Details {
    #[doc(hidden)]
    pub fn of(state: &State, user: UserId, conversation: ConversationId) -> Self {
        let unread_mark = state.unread_mark(user, conversation);
        let mut details = Self { conversation, unread_mark, ..Self::default() };
        if let Some(Listed::Room(own)) = state.listed(user, conversation)
            && own.member.role.is_present()
        {
            details.mentions = own.room.mentioned(own.member);
            details.pins = own.room.pins(own.member).collect();
            details.open_mentions = own.room.row.open_mentions;
        }
        details
    }

    /// Whether nothing concerns the user.
    pub fn is_empty(&self) -> bool {
        *self == Self { conversation: self.conversation, ..Self::default() }
    }
}

/// A user of the cluster. All texts come from other people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Person {
    pub user: UserId,
    /// Empty only on the wire, for a user who was deleted.
    pub name: String,
    /// Chosen by the user, and not unique; may be empty.
    pub full_name: String,
    /// Why the user is away; empty while they are not.
    pub away: String,
    pub is_bot: bool,
    pub is_disabled: bool,
}

impl Person {
    #[doc(hidden)]
    pub fn of(user: &User) -> Self {
        Self {
            user: user.id,
            name: if user.has_name() { user.name.to_string() } else { String::new() },
            full_name: user.profile.full_name.clone(),
            away: user.profile.away.clone(),
            is_bot: user.account.bot,
            is_disabled: user.account.status == UserStatus::Disabled,
        }
    }
}
