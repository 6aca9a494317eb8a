//! The messages from a server to a client.

use super::accounts::{DeviceInfo, Person};
use super::conversations::{ConversationInfo, Details, MarkEntry, Member};
use super::features::ServerFeatures;
use super::history::{Matches, RoomPreview};
use super::push::PushInfo;
use super::security::{DeviceSummary, FactorOffer, Security};
use super::sends::{Ack, Unplaced};
use super::session::{ClusterState, Ready, Welcome, Where};
use super::threads::{ReplyCounts, Thread};
use crate::address::ServerAddress;
use crate::certificate::DeviceCertificate;
use crate::files::FilePart;
use crate::irc_access::{IrcAccess, IrcServer};
use crate::presence::PresenceNews;
use crate::status::Status;
use crate::web::DeviceLink;
use bytes::Bytes;
use rustchat_chat::files::FileRefusal;
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;

/// The answer to a request, or an update that the server sends by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// Accepts the client.
    Welcome(Welcome),
    /// Tells the client to connect to this server instead.
    Redirect(ServerAddress),
    /// Answer to a hello that asks who leads.
    Where(Where),
    /// Answer to a hello that asks for it.
    Status(Box<Status>),
    /// Refuses the hello or the login, or ends the session.
    SessionRefused {
        refusal: Refusal,
        /// An explanation for people; may be empty.
        text: String,
    },
    /// Takes the place of a request's answer.
    RequestRefused { request: u32, refusal: Refusal, text: String },
    /// Concerns a message that the next `Ack` reports as committed.
    Warning { cause: Refusal, text: String },
    /// The login for admin commands succeeded: all further bytes are HTTP.
    AdminAccepted,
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
        index: LogIndex,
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
        from: Seq,
        /// Last seq that the page covers; smaller than requested if the page is full.
        to: Seq,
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
        /// `None` from servers up to version 0.3.0.
        open_topic: Option<bool>,
        /// Those of `members` who may write although the room is moderated.
        voiced: Vec<UserId>,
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
    Done { request: u32 },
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
    Features(ServerFeatures),
    /// Comes before the conversation, and before the messages that change it.
    Details(Details),
    /// New and changed entries of the directory.
    People {
        people: Vec<Person>,
        /// If set, the client now has all changes up to this log time.
        complete_ms: Option<u64>,
    },
    /// Answer to `DeviceNames`.
    DeviceNames { request: u32, devices: Vec<(DeviceId, String)> },
    /// Answer to `IrcServers`.
    IrcServers {
        request: u32,
        /// The members that offer IRC, the answering one first.
        servers: Vec<IrcServer>,
        /// The hosts of the members that are down, or too old to say.
        unknown: Vec<String>,
    },
    /// Answer to `Upload`.
    Uploaded {
        request: u32,
        /// Bytes of the file that a majority has on disk.
        stored: u64,
    },
    /// Takes the place of `Uploaded`.
    UploadRefused { request: u32, refusal: FileRefusal },
    /// Answer to `File`.
    File { request: u32, part: FilePart },
    /// Answer to `WebUrls`.
    WebUrls {
        request: u32,
        /// The members' URLs of the page, those of the answering server first.
        urls: Vec<String>,
        /// The URLs of all members are known.
        complete: bool,
    },
    /// Answer to `NewDeviceLink`.
    DeviceLink(DeviceLink),
    /// Answer to `PushInfo`.
    PushInfo(PushInfo),
    /// Answer to `FetchThread`.
    Thread(Thread),
    /// Answer to `CountReplies`.
    ReplyCounts(ReplyCounts),
    /// Answer to `PreviewRoom`.
    RoomPreview(RoomPreview),
    /// Answer to `Security`; also sent when it changes.
    Security(Security),
    /// Answer to `NewFactor`; also precedes the refusal of a login that must enrol.
    FactorOffer(Box<FactorOffer>),
    /// Answer to `Descendants`.
    Descendants { request: u32, devices: Vec<DeviceSummary> },
    /// Mentions in messages of this device have notified nobody.
    Unnotified {
        conversation: ConversationId,
        /// For people.
        text: String,
        /// The users whom the sender could invite.
        invitees: Vec<String>,
    },
    /// The server will not push the messages `from..=to`, and continues after them.
    Skipped {
        conversation: ConversationId,
        from: Seq,
        to: Seq,
        /// Set in a room of another cluster, where the device's own messages may be among them.
        unplaced: Option<Unplaced>,
    },
}
