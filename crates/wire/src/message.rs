//! The messages between clients and servers. `proto/client.proto` describes them for other
//! languages.

use bytes::Bytes;
use rustchat_chat::command::{RoomAction, Target};
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Group, LogIndex, MessageId, NodeId, Position, Seq, UserId,
};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Kind, Notify, RoomRole};

pub use super::address::{ServerAddress, host_port};
pub use super::certificate::{CERTIFIES, COPIES, DeviceCertificate, PublicKey, SUCCEEDS};
pub use super::irc_access::{IrcAccess, NewToken};
pub use super::presence::PresenceNews;
pub use super::status::Status;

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
        /// See [`super::proof`]; empty if the device has no key.
        signature: Bytes,
    },
    /// Starts the delivery of messages.
    Resume {
        /// What the client has seen of the log. The server waits until it has applied that, too.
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
        /// By the device's key, see [`super::proof::visit`].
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

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Chat,
    /// Ask who leads.
    Where,
    /// Ask for the server's status.
    Status,
    /// Exchange messages as another cluster.
    Link,
    /// Connect a device of another cluster to its own cluster.
    Visit,
    /// Run admin commands: after the login, the connection carries HTTP.
    Admin,
}

/// Feature bit of a hello: the client supports rooms.
pub const ROOMS: u64 = 2;
/// Feature bit of a hello: the client supports edits, deletions and reactions. Other clients get
/// them as texts.
pub const EDITS: u64 = 4;
/// Feature bit of a welcome: the server supports rooms. It refuses requests about them until all
/// servers are upgraded.
pub const HAS_ROOMS: u64 = 8;
/// Feature bit of a welcome: the cluster accepts edits, deletions and reactions, because all
/// servers are upgraded.
pub const HAS_EDITS: u64 = 16;
/// Feature bit of a welcome: the server supports `Search`.
pub const HAS_SEARCH: u64 = 32;
/// Feature bit of a hello: the client wants presence updates.
pub const PRESENCE: u64 = 8;
/// Feature bit of a welcome: the server supports [`ClientMsg::SetPresence`] and
/// [`ClientMsg::Writing`].
pub const HAS_PRESENCE: u64 = 64;
/// Feature bit of a hello: the client knows the refusals about disabled accounts and quotas.
pub const ACCOUNTS: u64 = 16;
/// Feature bit of a welcome: the server supports the requests about tokens for IRC.
pub const HAS_TOKENS: u64 = 128;
/// Feature bit of a hello: the client shows warnings, see [`WARNING`].
pub const WARNINGS: u64 = 32;
/// Feature bit of a hello: the client asks for a read-only session if the server has no leader.
pub const READ_ONLY: u64 = 64;
/// Feature bit of a welcome: this session is read-only, and the server's state may be behind.
pub const IS_READ_ONLY: u64 = 256;

/// The request number of a [`ServerMsg::Refused`] that refuses nothing: it warns of a message that
/// the next [`ServerMsg::Ack`] reports as committed. No request has this number.
pub const WARNING: u32 = u32::MAX;

/// The first message of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    /// Lowest protocol version that the client speaks.
    pub min: u32,
    /// Highest protocol version that the client speaks.
    pub max: u32,
    /// Bits: [`ROOMS`], [`EDITS`], [`PRESENCE`], [`ACCOUNTS`], [`WARNINGS`], [`READ_ONLY`].
    pub features: u64,
    pub purpose: Purpose,
    /// Required for [`Purpose::Chat`].
    pub device: Option<DeviceId>,
    /// True after a redirect: the server keeps the client, unless it is being drained.
    pub placed: bool,
    /// The cluster that the client expects; for [`Purpose::Visit`], the device's own cluster.
    pub cluster: Option<ClusterId>,
    /// For [`Purpose::Status`]: request the events after this one; `None` requests none.
    pub events_after: Option<u64>,
}

/// Random bytes that a server wants signed; different on each connection.
pub type Challenge = [u8; 32];

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    /// As typed; the server folds it to lower case.
    pub name: String,
    /// Never logged.
    pub password: String,
    /// The device's public key, if it has one. From then on, a login with the token needs a
    /// signature, too.
    pub key: Option<PublicKey>,
    /// For a registration: the code of an invitation; empty if there is none.
    pub invite: String,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Credentials({:?})", self.name)
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct ChangePassword {
    pub request: u32,
    /// Never logged.
    pub old: String,
    /// Never logged.
    pub new: String,
    /// If false, every other device of the user is revoked.
    pub keep_devices: bool,
}

impl std::fmt::Debug for ChangePassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChangePassword({}, keep {})", self.request, self.keep_devices)
    }
}

/// A device as its user sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeviceInfo {
    pub id: DeviceId,
    /// Its first login, in milliseconds of UNIX time.
    pub added_at_ms: u64,
    /// Its latest login, in milliseconds of UNIX time; 0 if unknown.
    pub seen_at_ms: u64,
    /// The device cannot log in with its token.
    pub revoked: bool,
    /// This is the requesting device.
    pub own: bool,
}

/// How much of a cluster's logs a client has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// All zero if it has seen nothing.
    pub cluster: ClusterId,
    /// Raised by each recovery of the cluster.
    pub generation: u64,
    /// One per group.
    pub positions: Vec<Position>,
}

/// Accepts a client's hello.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Welcome {
    /// The protocol version to use.
    pub version: u32,
    /// Bits: [`CERTIFIES`], [`SUCCEEDS`], [`COPIES`], [`HAS_ROOMS`], [`HAS_EDITS`], [`HAS_SEARCH`],
    /// [`HAS_PRESENCE`], [`HAS_TOKENS`], [`IS_READ_ONLY`].
    pub features: u64,
    pub cluster: ClusterId,
    pub cluster_name: String,
    pub generation: u64,
    /// Node ID of the answering server.
    pub seat: u32,
    /// All servers, for the client to remember.
    pub servers: Vec<ServerAddress>,
    pub state: ClusterState,
    /// When this generation began, in milliseconds of UNIX time; 0 for the first one. Messages with
    /// an earlier time come from the data that it began with. Later ones may have the seqs of
    /// messages that were lost.
    pub began_ms: u64,
    /// IDs that the cluster had before it was restored from a backup.
    pub former: Vec<ClusterId>,
    /// To be signed for a login with a token.
    pub challenge: Challenge,
}

impl Welcome {
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}

/// Who leads, and how many voters are up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterState {
    /// Node ID of the leader, if known.
    pub leader: Option<u32>,
    pub term: u64,
    /// Voters that the server can reach, itself included.
    pub live: u32,
    pub voters: u32,
}

impl ClusterState {
    pub fn leader_id(&self) -> Option<NodeId> {
        self.leader.map(NodeId)
    }
}

/// Answer to [`Purpose::Where`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Where {
    pub cluster: ClusterId,
    pub cluster_name: String,
    /// The leader, if known.
    pub leader: Option<ServerAddress>,
    pub servers: Vec<ServerAddress>,
    pub term: u64,
    /// 0 if unknown.
    pub generation: u64,
}

/// Answer to `Resume`: from now on the client may send.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ready {
    /// For each group, the number up to which every message has an outcome.
    pub sends: Vec<(Group, u64)>,
    /// Messages that the client may have in flight.
    pub window: u32,
    /// Bytes of message bodies that the client may have in flight.
    pub window_bytes: u32,
    /// How much of the log the server has applied.
    pub cursor: Cursor,
}

/// Messages of one device with consecutive numbers, all to one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendRun {
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Number of the first body.
    pub first_number: u64,
    pub to: Target,
    pub bodies: Vec<Body>,
}

/// Consecutive numbers with the same outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutcomeRun {
    pub first_number: u64,
    pub count: u32,
    pub outcome: rustchat_chat::event::Outcome,
}

/// Acknowledges sent messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ack {
    pub group: Group,
    /// Every number up to this one has an outcome.
    pub upto: u64,
    /// The latest outcomes.
    pub outcomes: Vec<OutcomeRun>,
    /// The client must send again from this number.
    pub expected: Option<u64>,
    /// The log index that decided the outcomes.
    pub index: u64,
}

impl Ack {
    pub const fn log_index(&self) -> LogIndex {
        LogIndex(self.index)
    }
}

/// A member's markers in a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkEntry {
    pub conversation: ConversationId,
    /// `None` from a client, which can move only its own user's markers.
    pub user: Option<UserId>,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: u64,
    /// Highest seq that the user has read.
    pub read: u64,
}

impl MarkEntry {
    pub const fn delivered_seq(&self) -> Seq {
        Seq(self.delivered)
    }

    pub const fn read_seq(&self) -> Seq {
        Seq(self.read)
    }
}

/// Requests history; both seqs are included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fetch {
    pub request: u32,
    pub conversation: ConversationId,
    pub from: u64,
    pub to: u64,
    /// True for a quorum read, false for a local read.
    pub current: bool,
}

impl Fetch {
    pub const fn first_seq(&self) -> Seq {
        Seq(self.from)
    }

    pub const fn last_seq(&self) -> Seq {
        Seq(self.to)
    }
}

/// What to look for. Empty texts and zeros set no condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Search {
    pub request: u32,
    /// The text contains all of them, see [`rustchat_chat::search::Pattern`].
    pub words: Vec<String>,
    /// `name` or `name@cluster`.
    pub author: String,
    /// `#room`, or the name of the other user of a direct conversation.
    pub place: String,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of messages to return.
    pub limit: u32,
}

/// Messages that a search has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matches {
    pub request: u32,
    /// The newest first, each as a run of its own. May be empty.
    pub runs: Vec<Run>,
    /// All later messages have been searched, in milliseconds of UNIX time; 0 if unknown.
    pub back_to_ms: u64,
    /// Number of messages that have been searched.
    pub searched: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub user: UserId,
    /// `name`, or `name@cluster` for a user of another cluster.
    pub name: String,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: u64,
    /// Highest seq that the user has read.
    pub read: u64,
    /// In rooms.
    pub role: RoomRole,
}

impl Member {
    pub const fn delivered_seq(&self) -> Seq {
        Seq(self.delivered)
    }

    pub const fn read_seq(&self) -> Seq {
        Seq(self.read)
    }
}

/// A conversation as a member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConversationInfo {
    pub id: ConversationId,
    pub kind: Kind,
    /// Empty for a room with more than `limits::ROOM_SHARED_MARKERS` members.
    pub members: Vec<Member>,
    /// Seq of the last message.
    pub last_seq: u64,
    /// Rooms only: the name without the `#`.
    pub title: String,
    /// Commit time of the last message, in milliseconds of UNIX time; 0 if unknown.
    pub last_at_ms: u64,
    /// Rooms only.
    pub room: Option<RoomInfo>,
}

impl ConversationInfo {
    pub const fn newest_seq(&self) -> Seq {
        Seq(self.last_seq)
    }
}

/// A room as one user sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomInfo {
    pub topic: String,
    /// Only invited users may join.
    pub private: bool,
    /// Only moderators and owners may write.
    pub moderated: bool,
    /// Nobody may write.
    pub archived: bool,
    /// New users join automatically.
    pub default: bool,
    /// New members see earlier messages, too.
    pub shared_history: bool,
    /// Number of members.
    pub members: u32,
    /// Version of these settings, on which a change is based.
    pub version: u64,
    /// The user's role.
    pub role: RoomRole,
    /// The user's notification setting.
    pub notify: Notify,
    /// Seq of the first message that the user may see.
    pub visible_from: u64,
    /// The server pushes messages from this seq on. Earlier ones can be fetched.
    pub pushed_from: u64,
    /// Highest seq that the user has read.
    pub read: u64,
    /// Number of messages after `read`, without notes.
    pub unread: u64,
    /// How many of them mention the user, at most `limits::ROOM_MENTIONS`.
    pub mentions: u32,
    /// Seq at which the user joined.
    pub since: u64,
}
