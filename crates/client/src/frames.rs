//! The frames of version 0.2.0 between clients and servers.

mod login;
mod parts;

pub use login::*;
pub use parts::*;

use crate::conversations::{ConversationInfo, MarkEntry, Member};
use crate::convert::{Convert, convert};
use crate::messages::Run;
use crate::refusal::Refusal;
use crate::rooms::RoomAction;
use crate::servers::{ClusterState, ServerAddress};
use crate::shared::{ConversationId, DeviceId, MessageId, UserId};
use crate::status::Status;
use crate::users::DeviceInfo;
use bytes::Bytes;
use rustchat_wire as wire;

/// A message from a client to a server. The answer to a request has the same `request` number,
/// which is not 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientMsg {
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
        /// See [`rustchat_wire::proof`]; empty if the device has no key.
        signature: Bytes,
    },
    /// Starts the delivery of messages.
    Resume {
        /// The client's position in the log. The server waits until it has applied that, too.
        cursor: Cursor,
        /// Highest seq that the device has in each conversation.
        have: Vec<(ConversationId, u64)>,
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
    /// Requests one message by its ID. Answered with `History`. Only for servers with
    /// [`HAS_EDITS`].
    FetchMessage {
        request: u32,
        conversation: ConversationId,
        message: MessageId,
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
    },
    ChangePassword(ChangePassword),
    /// Answered with `Done`. This and the next one are only for servers with [`HAS_TOKENS`].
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
        /// By the device's key, see [`rustchat_wire::proof::visit`].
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
        /// Send [`ServerMsg::Presence`].
        others: bool,
    },
    /// The user is writing a message in this conversation.
    Writing(ConversationId),
    /// Requests a `Pong` with the same token.
    Ping(u64),
}

convert!(partial ClientMsg = wire::message::Request {
    Hello(value),
    Register(value),
    Login(value),
    Token { name, token, signature },
    Resume { cursor, have },
    Send { runs, confirmed },
    Mark(value),
    Fetch(value),
    Lookup { request, name },
    Devices { request },
    ChangePassword(value),
    NewToken { request, token },
    IrcAccess { request },
    Certify { request },
    Visit { certificate, signature },
    Rooms { request, search, after },
    Members { request, room, after },
    Search(value),
    StopSearch { request },
    SetPresence { visible, others },
    Writing(value),
    Ping(value),
} from {
    Self::FetchMessage { request, conversation, message, .. } => {
        ClientMsg::FetchMessage { request, conversation, message }
    },
    Self::ChangeRoom { request, room, action, .. } => {
        ClientMsg::ChangeRoom { request, room, action: action.convert()? }
    },
    Self::Revoke { request, device, .. } => ClientMsg::Revoke { request, device },
    _ => return None,
} into {
    Self::Revoke { request, device } => Inner::Revoke { request, device, with_descendants: false },
    Self::FetchMessage { request, conversation, message } => {
        Inner::FetchMessage { request, conversation, message, with_changes: false }
    },
    Self::ChangeRoom { request, room, action } => {
        Inner::ChangeRoom { request, room, action: action.convert() }
    },
});

/// A message from a server to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerMsg {
    /// Accepts the client.
    Welcome(Welcome),
    /// Tells the client to connect to this server instead.
    Redirect(ServerAddress),
    /// Answer to [`Purpose::Where`].
    Where(Where),
    /// Answer to [`Purpose::Status`].
    Status(Box<Status>),
    /// Refuses a request, or the hello or login.
    Refused {
        /// The number of the request; 0 for the hello or login.
        request: u32,
        refusal: Refusal,
        /// An explanation for people; may be empty.
        text: String,
    },
    /// The login or registration succeeded.
    Authenticated {
        user: UserId,
        name: String,
        /// The device's token; empty after a login with a token.
        token: Bytes,
    },
    /// From now on the client may send and receives new messages.
    Ready(Ready),
    /// The user's conversations: all at login, new ones later.
    Conversations(Vec<ConversationInfo>),
    /// Messages of one entry in one conversation.
    Push {
        /// In order of seq.
        runs: Vec<Run>,
        /// The log index of the entry, for the client's cursor.
        index: u64,
    },
    /// Outcomes of the client's sends.
    Ack(Ack),
    /// Markers that moved.
    Marked(Vec<MarkEntry>),
    /// Answer to `Fetch` and `FetchMessage`: a page of history.
    History {
        request: u32,
        conversation: ConversationId,
        /// First seq that the page covers.
        from: u64,
        /// Last seq that the page covers; smaller than requested if the page is full.
        to: u64,
        runs: Vec<Run>,
    },
    /// Answer to `Lookup`.
    Found {
        request: u32,
        user: UserId,
        name: String,
        /// The direct conversation with them, if there is one.
        conversation: Option<ConversationId>,
    },
    /// Answer to `Devices`.
    Devices {
        request: u32,
        /// Active devices first, then revoked ones; within each group, the latest login first.
        devices: Vec<DeviceInfo>,
    },
    /// Answer to `IrcAccess`.
    IrcAccess { request: u32, access: IrcAccess },
    /// Answer to `Certify`.
    Certified { request: u32, certificate: DeviceCertificate },
    /// Answer to `Rooms`. The conversations have no members.
    RoomList {
        request: u32,
        rooms: Vec<ConversationInfo>,
        /// More pages follow.
        more: bool,
    },
    /// Answer to `Members`.
    MemberList {
        request: u32,
        room: ConversationId,
        members: Vec<Member>,
        /// More pages follow.
        more: bool,
    },
    /// Part of the answer to `Search`.
    Matches(Matches),
    /// End of the answer to `Search`.
    Searched {
        request: u32,
        /// Number of messages that were searched.
        searched: u64,
        /// Older messages match, too, or may do so.
        more: bool,
    },
    /// Who is online and who is writing, at most every `limits::PRESENCE_INTERVAL`.
    Presence(PresenceNews),
    /// Answer to `Visit`: all further bytes go to and from the device's own cluster.
    Visiting,
    /// The requested change is committed.
    Done {
        /// The number of the `Revoke`, `ChangePassword` or `ChangeRoom`.
        request: u32,
    },
    /// The server is too busy; retry later.
    Busy { retry_after_ms: u32 },
    /// The server closes the connection.
    GoAway {
        retry_after_ms: u32,
        /// An explanation for people.
        text: String,
    },
    /// Answer to `Ping`.
    Pong(u64),
    /// The server's view of the cluster; sent again when it changes.
    Cluster(ClusterState),
    /// Replaces the feature bits of the welcome, once all servers are upgraded.
    Features(u64),
}

convert!(partial ServerMsg = wire::message::Reply {
    Welcome(value),
    Redirect(value),
    Where(value),
    Status(value),
    Authenticated { user, name, token },
    Ready(value),
    Conversations(value),
    Push { runs, index },
    Ack(value),
    Marked(value),
    History { request, conversation, from, to, runs },
    Found { request, user, name, conversation },
    Devices { request, devices },
    IrcAccess { request, access },
    Certified { request, certificate },
    RoomList { request, rooms, more },
    Matches(value),
    Searched { request, searched, more },
    Presence(value),
    Visiting,
    Busy { retry_after_ms },
    GoAway { retry_after_ms, text },
    Pong(value),
    Cluster(value),
    Features(value),
} from {
    Self::SessionRefused { refusal, text, .. } => {
        ServerMsg::Refused { request: 0, refusal: refusal.convert(), text }
    },
    Self::Warning { cause, text, .. } => {
        ServerMsg::Refused { request: WARNING, refusal: cause.convert(), text }
    },
    Self::RequestRefused { request, refusal, text, .. } => {
        ServerMsg::Refused { request, refusal: refusal.convert(), text }
    },
    Self::MemberList { request, room, members, more, .. } => {
        ServerMsg::MemberList { request, room, members: members.convert(), more }
    },
    Self::AdminAccepted => ServerMsg::Done { request: 0 },
    Self::Done { request, .. } => ServerMsg::Done { request },
    _ => return None,
} into {
    Self::Refused { request, refusal, text } => match request {
        0 => Inner::SessionRefused { refusal: refusal.convert(), text },
        WARNING => Inner::Warning { cause: refusal.convert(), text },
        _ => Inner::RequestRefused { request, refusal: refusal.convert(), text },
    },
    Self::MemberList { request, room, members, more } => {
        let members = members.convert();
        Inner::MemberList { request, room, members, more, open_topic: None, voiced: Vec::new() }
    },
    Self::Done { request: 0 } => Inner::AdminAccepted,
    Self::Done { request } => Inner::Done { request },
});
