//! The messages from a client to a server.

use super::accounts::{ChangePassword, Credentials};
use super::conversations::MarkEntry;
use super::features::ServerFeatures;
use super::history::{Fetch, Search};
use super::security::ChangeFactor;
use super::sends::SendRun;
use super::session::{Cursor, Hello};
use super::threads::{CountReplies, FetchThread};
use crate::certificate::DeviceCertificate;
use crate::files::{FileRange, UploadPart};
use crate::irc_access::NewToken;
use crate::web::Pairing;
use bytes::Bytes;
use rustchat_chat::command::{Attribute, RoomAction, RoomSetting};
use rustchat_chat::feature::Feature;
use rustchat_chat::files::UploadId;
use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use rustchat_chat::rooms::Switch;
use rustchat_chat::secret::Secret;

/// The request number in an answer to the hello or the login.
pub(crate) const NO_REQUEST: u32 = 0;
/// The request number in a refusal that encodes a warning.
pub(crate) const WARNING: u32 = u32::MAX;

/// Whether a server accepts a request with this number.
pub const fn is_request_number(number: u32) -> bool {
    number != NO_REQUEST
}

/// Wraps around, and skips the reserved numbers.
pub const fn next_request_number(last: u32) -> u32 {
    last % (WARNING - 1) + 1
}

/// An answer repeats the `request` number, which comes from [`next_request_number`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// The first message of every connection.
    Hello(Hello),
    /// Registers a user and this device.
    Register(Credentials),
    /// Logs in with the password.
    Login(Credentials),
    /// Logs in with the token of an earlier registration or login.
    Token {
        /// The name from `Authenticated`.
        name: String,
        /// The token from `Authenticated`.
        token: Bytes,
        /// See [`crate::proof`]; empty if the device has no key.
        signature: Bytes,
    },
    /// Starts the delivery of messages.
    Resume {
        /// The part of the log that the client has seen. The server first applies that, too.
        cursor: Cursor,
        /// Highest seq that the device has in each conversation.
        have: Vec<(ConversationId, Seq)>,
    },
    Send {
        /// In order of their numbers.
        runs: Vec<SendRun>,
        /// The client knows every outcome up to this number.
        confirmed: u64,
    },
    /// Moves the user's own markers; `user` is ignored.
    Mark(Vec<MarkEntry>),
    Fetch(Fetch),
    /// Requests one message by its ID. Answered with `History`.
    FetchMessage {
        request: u32,
        conversation: ConversationId,
        message: MessageId,
        /// As in [`Fetch`].
        with_changes: bool,
    },
    /// Looks up a user by name.
    Lookup {
        request: u32,
        /// `name` or `name@cluster`, in any case.
        name: String,
    },
    /// Requests the list of the user's devices.
    Devices {
        request: u32,
    },
    /// Revokes a device of the user.
    Revoke {
        request: u32,
        device: DeviceId,
        /// Also revokes what `Descendants` lists.
        with_descendants: bool,
    },
    ChangePassword(ChangePassword),
    /// Answered with `Done`.
    NewToken {
        request: u32,
        token: NewToken,
    },
    IrcAccess {
        request: u32,
    },
    /// Requests a certificate for this device.
    Certify {
        request: u32,
    },
    /// A device of another cluster asks to be connected to that cluster.
    Visit {
        /// Issued by the device's own cluster.
        certificate: DeviceCertificate,
        /// By the device's key, see [`crate::proof::visit`].
        signature: Bytes,
    },
    /// Creates a room, or changes it. Answered with `Done`.
    ChangeRoom {
        request: u32,
        /// Ignored for a new room.
        room: ConversationId,
        action: RoomAction,
    },
    /// Requests the rooms that the user may join or is in, in order of their names.
    Rooms {
        request: u32,
        /// Part of the names.
        search: String,
        /// The last name that the client has; empty for the first page.
        after: String,
    },
    /// Requests the members of a room, in order of their IDs.
    Members {
        request: u32,
        room: ConversationId,
        /// The last member that the client has.
        after: Option<UserId>,
    },
    /// Looks for messages. Answered with `Matches`, any number of times, and `Searched`. Cancels
    /// the previous search.
    Search(Search),
    /// Ends a search without a further answer.
    StopSearch {
        request: u32,
    },
    /// Sets whether the user shares their presence, and receives that of others.
    SetPresence {
        /// Others may see that the user is online, and where they are writing.
        visible: bool,
        /// Send `Presence`.
        others: bool,
    },
    /// The user is writing a message in this conversation.
    Writing(ConversationId),
    /// Requests a `Pong` with the same token.
    Ping(u64),
    /// Answered with `Done`.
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
    /// Answered with `Uploaded` or `UploadRefused`.
    Upload(UploadPart),
    /// Has no answer.
    CancelUpload(UploadId),
    /// Answered with `File`.
    File {
        request: u32,
        range: FileRange,
    },
    /// Answered with `WebUrls`.
    WebUrls {
        request: u32,
    },
    /// Takes the place of a login.
    Pair(Pairing),
    /// Answered with `DeviceLink`.
    NewDeviceLink {
        request: u32,
        /// The new device reaches the page here.
        url: String,
        /// A code of the second factor; empty if the user has none.
        code: Secret<String>,
    },
    PushInfo {
        request: u32,
    },
    FetchThread(FetchThread),
    CountReplies(CountReplies),
    /// Answered with `RoomPreview`.
    PreviewRoom {
        request: u32,
        room: ConversationId,
    },
    Security {
        request: u32,
    },
    /// Answered with `FactorOffer`.
    NewFactor {
        request: u32,
    },
    /// Answered with `Done`.
    ChangeFactor(ChangeFactor),
    Descendants {
        request: u32,
        device: DeviceId,
    },
}

impl Request {
    /// A server without these features cannot answer the request.
    pub const fn required_features(&self) -> ServerFeatures {
        match self {
            Self::Security { .. }
            | Self::NewFactor { .. }
            | Self::ChangeFactor(_)
            | Self::Descendants { .. }
            | Self::Revoke { with_descendants: true, .. }
            | Self::SetAttribute { attribute: Attribute::DevicesSeen { .. }, .. } => {
                ServerFeatures::SECOND_FACTOR
            }
            Self::PushInfo { .. } => ServerFeatures::PUSH,
            Self::FetchThread(_)
            | Self::CountReplies(_)
            | Self::ChangeRoom { action: RoomAction::CreateGroup(_), .. }
            | Self::SetAttribute {
                attribute: Attribute::SeeMentions { .. } | Attribute::FollowThread { .. },
                ..
            } => ServerFeatures::THREADS,
            Self::SetAttribute { attribute, .. }
                if matches!(attribute.feature(), Feature::Push) =>
            {
                ServerFeatures::PUSH
            }
            Self::SetAttribute { attribute, .. }
                if matches!(attribute.feature(), Feature::Paging) =>
            {
                ServerFeatures::PAGING
            }
            Self::SetAttribute { attribute: Attribute::Favourite { .. }, .. }
            | Self::NewDeviceLink { .. } => ServerFeatures::FAVOURITES,
            Self::ChangeRoom {
                action: RoomAction::Set { setting: RoomSetting::Switch(Switch::MentionAll, _), .. },
                ..
            }
            | Self::SetAttribute { .. }
            | Self::WatchPeople { .. }
            | Self::DeviceNames { .. }
            | Self::SuggestDeviceName(_)
            | Self::IrcServers { .. } => ServerFeatures::ATTRIBUTES,
            Self::ChangeRoom { .. } | Self::Rooms { .. } | Self::Members { .. } => {
                ServerFeatures::ROOMS
            }
            Self::Certify { .. } => ServerFeatures::CERTIFIES,
            Self::FetchMessage { .. } => ServerFeatures::EDITS,
            Self::Search(search) if search.needs_full_search() => ServerFeatures::FULL_SEARCH,
            Self::PreviewRoom { .. } => ServerFeatures::FULL_SEARCH,
            Self::Search(_) | Self::StopSearch { .. } => ServerFeatures::SEARCH,
            Self::SetPresence { .. } | Self::Writing(_) => ServerFeatures::PRESENCE,
            Self::NewToken { .. } | Self::IrcAccess { .. } => ServerFeatures::TOKENS,
            Self::Upload(_) | Self::CancelUpload(_) | Self::File { .. } => ServerFeatures::FILES,
            Self::WebUrls { .. } | Self::Pair(_) => ServerFeatures::WEB,
            _ => ServerFeatures::empty(),
        }
    }
}
