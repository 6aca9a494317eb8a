//! The client library of version 0.3.0, without the items that it hid for the other crates. `_`
//! stands for types that a program could not name, and for those of other crates.

#![expect(deprecated, reason = "the names of version 0.1.0")]

use rustchat::chat::event::Outcome;
use rustchat::chat::ids::Position;
use rustchat::client::device::{Device, Found, Known as DeviceKnown, Used};
use rustchat::client::dial::{Conn, Patience};
use rustchat::client::key::DeviceKey;
use rustchat::client::names::NoAddress;
use rustchat::client::outbox::Outbox;
use rustchat::client::security::{Pin as KeyPin, Pins};
use rustchat::client::session::{
    Identity, Known as SessionKnown, Output, Session, UnplacedMessages,
};
use rustchat::client::status::{
    Cause, Code, ConnError, Elections, Event, EventKind, FailureCause, HolderView, LastLeader,
    LinkConnection, LinkTrust, LinkView, Load, MemberView, PeerView, Role, Row, ShardStatus, Slot,
    Slots, SpaceStatus, StatusError, WireError,
};
use rustchat::client::{
    Account, Body, Bytes, Client, ClientConfig, ClientError, ClientEvent, ClusterId, ClusterState,
    Connection, ConversationId, ConversationInfo, Details, DeviceId, DeviceInfo, Download,
    FileError, FileInfo, FileLine, FileRefusal, Finding, Fingerprint, FoundUser, Group,
    KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Kind, LocalId,
    LogIndex, MarkEntry, Member, MessageId, NameError, NewFile, NewPassword, NodeId, Notify,
    Outgoing, Person, Pin, Presence, PresenceSettings, QueryError, Recipient, Refusal, RoomAction,
    RoomInfo, RoomRole, RoomSetting, Run, Search as ClientSearch, SearchError, SearchPart,
    SearchQuery, Security, Seq, SeqRange, ServerAddress, StartOptions, Status, Target, TimeZone,
    UnreadMark, UserId, UserName, Via, WaitingFile, WaitingMessage, WaitingState, Withdrawal,
    WrittenFile, dial, names, printable, safe_name, status,
};
use rustchat::tls::{Proof, ReadHalf, Stream, WriteHalf};
use rustchat::wire::code::KnownCode;
use rustchat::wire::connection::{Reader, Writer as ConnectionWriter};
use rustchat::wire::message::{
    Ack, Challenge, ChangePassword, ClientMsg, Credentials, Cursor, DeviceCertificate, Fetch,
    Hello, IrcAccess, Matches, NewToken, OutcomeRun, PresenceNews, PublicKey, Purpose, Ready,
    Search as MessageSearch, SendRun, ServerMsg, Welcome, Where,
};
use rustchat::wire::presence::Writer as PresenceWriter;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Pending;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::sync::{mpsc, watch};

#[expect(unused_imports, reason = "the paths are the test")]
mod own_crate {
    use rustchat_client::security::{Pin as _, Pins, Security as _};
    use rustchat_client::status::{
        Cause, Code, ConnError, Elections, Event, EventKind, FailureCause, HolderView, LastLeader,
        LinkConnection, LinkTrust, LinkView, Load, MemberView, PeerView, Role, Row, ShardStatus,
        Slot, Slots, SpaceStatus, Status as _, StatusError, WireError, ask, ask_all, discover,
        status, status_and_events,
    };
    use rustchat_client::{
        Account, Body, Bytes, Client, ClientConfig, ClientError, ClientEvent, ClusterId,
        ClusterState, Connection, ConversationId, ConversationInfo, Details, DeviceId, DeviceInfo,
        Download, FileError, FileInfo, FileLine, FileRefusal, Finding, Fingerprint, FoundUser,
        Group, KIND_DELETED, KIND_DELETION, KIND_EDIT, KIND_NOTE, KIND_REACTION, KIND_TEXT, Kind,
        LocalId, LogIndex, MarkEntry, Member, MessageId, NameError, NewFile, NewPassword, NodeId,
        Notify, Outgoing, Person, Pin, Presence, PresenceSettings, QueryError, Recipient, Refusal,
        RoomAction, RoomInfo, RoomRole, RoomSetting, Run, Search, SearchError, SearchPart,
        SearchQuery, Security, Seq, SeqRange, ServerAddress, StartOptions, Status, Target,
        TimeZone, UnreadMark, UserId, UserName, Via, WaitingFile, WaitingMessage, WaitingState,
        Withdrawal, WrittenFile, device, dial, key, names, outbox, printable, safe_name, session,
    };
}

type RoleCode = Code<Role>;

structs! {
    Account { name: String, password: Option<String>, register: bool, invite: Option<String> }
    Ack { group: Group, upto: u64, outcomes: Vec<OutcomeRun>, expected: Option<u64>, index: u64 }
    Body { kind: u32, data: Bytes, refers_to: Option<MessageId> }
    ChangePassword { request: u32, old: String, new: String, keep_devices: bool }
    ClientConfig {
        finding: Finding, account: Account, state_dir: Option<PathBuf>, device: Option<DeviceId>,
    }
    ClusterState { leader: Option<u32>, term: u64, live: u32, voters: u32 }
    Conn { reader: Reader, writer: ConnectionWriter, authority: Option<Fingerprint> }
    ConversationInfo {
        id: ConversationId, kind: Kind, members: Vec<Member>, last_seq: u64, title: String,
        last_at_ms: u64, room: Option<RoomInfo>,
    }
    Credentials { name: String, password: String, key: Option<PublicKey>, invite: String }
    Cursor { cluster: ClusterId, generation: u64, positions: Vec<Position> }
    DeviceCertificate {
        cluster: ClusterId, user: UserId, device: DeviceId, key: PublicKey, until_ms: u64,
        seat: u32, signature: Bytes,
    }
    DeviceInfo { id: DeviceId, added_at_ms: u64, seen_at_ms: u64, revoked: bool, own: bool }
    DeviceKnown { cluster: String, name: String, servers: Vec<String> }
    Elections {
        started: u64, won: u64, changes: u64, changes_15m: u64, leaderless_ms: Option<u64>,
        leaderless_total_ms: u64, last_leader: Option<LastLeader>,
    }
    Event {
        id: u64, at_ms: u64, seat: u32, term: u64, kind: Code<EventKind>, peer: Option<u32>,
        granted: Option<bool>, cause: Code<Cause>, took_ms: Option<u64>, text: String,
        same_leader: bool,
    }
    Fetch { request: u32, conversation: ConversationId, from: u64, to: u64, current: bool }
    Finding {
        servers: Vec<String>, cluster: Option<String>, home: Option<String>, discovery_port: u16,
        ask: Vec<SocketAddr>, security: Security, from: Option<IpAddr>,
    }
    Found { dir: PathBuf, held: bool, known: bool, unsent: u64 }
    FoundUser { user: UserId, name: String, conversation: Option<ConversationId> }
    Hello {
        min: u32, max: u32, features: u64, purpose: Purpose, device: Option<DeviceId>, placed: bool,
        cluster: Option<ClusterId>, events_after: Option<u64>,
    }
    HolderView {
        raft_id: u64, node_id: u32, capacity: u32, is_up: bool, is_away: bool, is_leaving: bool,
        held: Slots, wanted: Slots, held_bytes: u64, wanted_bytes: u64, missing_bytes: u64,
        surplus_bytes: u64,
    }
    Identity {
        account: Account, device: DeviceId, token: Option<Bytes>, key: Option<DeviceKey>,
        cluster: Option<ClusterId>, generation: Option<u64>, done: u64,
        had: BTreeMap<ConversationId, u64>,
    }
    IrcAccess {
        hosts: Vec<String>, port: u16, tls: bool, fingerprint: Vec<u8>,
        tokens: Vec<(DeviceId, String)>,
    }
    KeyPin { cluster: String, name: String, key: Fingerprint }
    LastLeader { seat: u32, term: u64, lost_at_ms: u64, cause: Code<Cause> }
    LinkView {
        name: String, announced: String, cluster: ClusterId, key: String, address: String,
        heard_at_ms: u64, trust: Code<LinkTrust>, line: Code<LinkConnection>, why: String,
        round_trip_us: Option<u64>, imported: u64, theirs: Option<u64>, exported: u64,
        taken: Option<u64>, taken_ms: Option<u64>, turned_down: u64, broken: u64,
    }
    Load {
        cpu_ms: u64, disk_free: u64, disk_total: u64, fsync_p99_us: Option<u64>,
        fsync_pending_ms: Option<u64>, commit_p99_us: Option<u64>, log_bytes: u64,
        snapshot_at_ms: Option<u64>, accepted: u64, delivered: u64,
    }
    MarkEntry { conversation: ConversationId, user: Option<UserId>, delivered: u64, read: u64 }
    Matches { request: u32, runs: Vec<Run>, back_to_ms: u64, searched: u64 }
    Member { user: UserId, name: String, delivered: u64, read: u64, role: RoomRole }
    MemberView { raft_id: u64, server: ServerAddress, voter: bool, held: bool }
    MessageId { origin: ClusterId, device: DeviceId, group: Group, number: u64 }
    MessageSearch {
        request: u32, words: Vec<String>, author: String, place: String, after_ms: u64,
        before_ms: u64, limit: u32,
    }
    NewPassword { old: String, new: String, keep_devices: bool }
    NewToken { device: DeviceId, token_hash: [u8; 32], label: String, no_replay: bool }
    OutcomeRun { first_number: u64, count: u32, outcome: Outcome }
    Outgoing { number: u64, to: Target, body: Body }
    PeerView {
        seat: u32, live: bool, heard_ms: Option<u64>, round_trip_us: Option<u64>,
        matched: Option<u64>, refusal: String,
    }
    Pin { message: MessageId, seq: Seq }
    Position { group: Group, index: u64 }
    PresenceNews {
        users: BTreeMap<UserId, bool>, rooms: BTreeMap<ConversationId, u32>,
        writing: BTreeSet<PresenceWriter>,
    }
    PresenceSettings { visible: bool, others: bool }
    Ready { sends: Vec<(Group, u64)>, window: u32, window_bytes: u32, cursor: Cursor }
    RoomInfo {
        topic: String, private: bool, moderated: bool, archived: bool, default: bool,
        shared_history: bool, members: u32, version: u64, role: RoomRole, notify: Notify,
        visible_from: u64, pushed_from: u64, read: u64, unread: u64, mentions: u32, since: u64,
    }
    Row {
        addr: String, seat: Option<u32>, status: Option<Box<Status>>, seen: Duration,
        round_trip: Option<Duration>, skew_ms: Option<i64>, error: Option<(FailureCause, String)>,
    }
    Run {
        conversation: ConversationId, first_seq: u64, at_ms: u64, sender: UserId,
        sender_name: String, origin: ClusterId, device: DeviceId, group: Group, first_number: u64,
        bodies: Vec<Body>,
    }
    SearchQuery {
        words: Vec<String>, author: String, place: String, after_ms: u64, before_ms: u64,
        limit: u32,
    }
    Security { plain: bool, expected: Option<Fingerprint>, trust_new: bool }
    SendRun { group: Group, first_number: u64, to: Target, bodies: Vec<Body> }
    SeqRange { from: Seq, to: Seq }
    ServerAddress { seat: u32, host: String, client: u16, peer: u16 }
    SessionKnown { cluster: ClusterId, name: String, generation: u64, servers: Vec<ServerAddress> }
    ShardStatus {
        capacity: u32, copies: u32, version: u64, planned_copies: u32, needed_copies: u32,
        servers: Vec<HolderView>, incomplete: Slots, copied_bytes: u64, log_held_for: Option<u32>,
    }
    SpaceStatus {
        bytes: u64, max_bytes: u64, max_age_s: u64, rooms_with_retention: u64, removed: u64,
        quota: u64, users_near_quota: u64, removal_lag_s: u64,
    }
    Status {
        seat: u32, role: Code<Role>, term: u64, vote: Option<u32>, last_term: u64, last_index: u64,
        commit: u64, applied: u64, leader: Option<u32>, sessions: u32, cluster: ClusterId,
        cluster_name: String, generation: u64, servers: Vec<ServerAddress>, voters: u32, live: u32,
        store: String, version: String, snapshot_index: u64, hash: Bytes,
        heartbeat_age_ms: Option<u64>, quorum_ack_age_ms: Option<u64>, raft_id: u64,
        links: Vec<u32>, fsyncs: u64, resident_bytes: u64, ready: Option<bool>,
        reasons: Vec<String>, why: String, now_ms: u64, uptime_ms: u64, draining: bool,
        peers: Vec<PeerView>, members: Vec<MemberView>, elections: Elections, load: Load,
        events: Vec<Event>, build: String, certificate_until_ms: Option<u64>,
        clusters: Vec<LinkView>, format: u32, known_format: u32, format_since_ms: u64,
        space: Option<SpaceStatus>, registration: String, backup_at_ms: Option<u64>, is_copy: bool,
        shards: Option<ShardStatus>,
    }
    UnplacedMessages { outcomes: Vec<OutcomeRun>, is_complete: bool }
    UnreadMark { conversation: ConversationId, first: Seq, count: u64 }
    UserId { cluster: ClusterId, number: u64 }
    Via { cluster: String, seat: u32 }
    Welcome {
        version: u32, features: u64, cluster: ClusterId, cluster_name: String, generation: u64,
        seat: u32, servers: Vec<ServerAddress>, state: ClusterState, began_ms: u64,
        former: Vec<ClusterId>, challenge: Challenge,
    }
    Where {
        cluster: ClusterId, cluster_name: String, leader: Option<ServerAddress>,
        servers: Vec<ServerAddress>, term: u64, generation: u64,
    }
}

open_structs! {
    Details {
        conversation: ConversationId, mentions: Vec<Seq>, pins: Vec<Pin>,
        unread_mark: Option<UnreadMark>, open_mentions: bool,
    }
    Device {
        id: DeviceId, cluster: Option<ClusterId>, generation: Option<u64>, token: Option<Bytes>,
        key: Option<DeviceKey>, certificate: Option<DeviceCertificate>,
        have: BTreeMap<ConversationId, u64>,
    }
    FileInfo { name: String, size: u64, sha256: [u8; 32], width: u32, height: u32 }
    FileLine { caption: &str, line: &str, name: &str, size: &str }
    Person {
        user: UserId, name: String, full_name: String, away: String, is_bot: bool,
        is_disabled: bool,
    }
    Presence {
        known: bool, online: BTreeSet<UserId>, rooms: BTreeMap<ConversationId, u32>,
        writing: BTreeSet<(ConversationId, UserId)>,
    }
    Used { cluster: ClusterId, name: String, servers: Vec<String> }
    WaitingFile {
        id: LocalId, to: Recipient, info: FileInfo, stored: u64, failure: Option<FileError>,
    }
    WaitingMessage { id: LocalId, to: Recipient, body: Body, written_ms: u64, state: WaitingState }
    WrittenFile { id: LocalId, info: FileInfo }
}

enums! {
    Cause {
        NoLeader, Timeout, ConnectionLost, Transfer, Operator, LeaderStopped, QuorumAckLost,
        NewerTerm, LogBehind, TermBehind, LeaderAlive, AlreadyVoted, Refused, NotAnswered,
    }
    ClientError {
        Refused(Refusal), PasswordNeeded, ChooseCluster(Vec<String>),
        ChooseKey { name: String, keys: Vec<(Fingerprint, String)> },
        NewCluster { server: String, key: Fingerprint },
        KeyChanged { server: String, expected: Fingerprint, found: Fingerprint },
        NoKey { name: String, expected: Fingerprint }, NoCertificate { user: String, home: String },
        NoGuest { via: String, home: String, why: String }, GoHome { home: String }, State(String),
        Closed, Timeout,
    }
    ClientEvent {
        Connection(Connection), Cluster(ClusterState), Conversation(ConversationInfo),
        Messages(Run), Queued(Outgoing),
        Committed {
            first_number: u64, count: u64, id: MessageId, conversation: ConversationId,
            first_seq: u64, at_ms: u64,
        },
        Refused { number: u64, refusal: Refusal }, Marked(MarkEntry),
        Restored { backup: bool, began_ms: u64, had: BTreeMap<ConversationId, u64> },
        Renumbered(Vec<Outgoing>),
    }
    ClientMsg {
        Hello(Hello), Register(Credentials), Login(Credentials),
        Token { name: String, token: Bytes, signature: Bytes },
        Resume { cursor: Cursor, have: Vec<(ConversationId, u64)> },
        Send { runs: Vec<SendRun>, confirmed: u64 }, Mark(Vec<MarkEntry>), Fetch(Fetch),
        FetchMessage { request: u32, conversation: ConversationId, message: MessageId },
        Lookup { request: u32, name: String }, Devices { request: u32 },
        Revoke { request: u32, device: DeviceId }, ChangePassword(ChangePassword),
        NewToken { request: u32, token: NewToken }, IrcAccess { request: u32 },
        Certify { request: u32 }, Visit { certificate: DeviceCertificate, signature: Bytes },
        ChangeRoom { request: u32, room: ConversationId, action: RoomAction },
        Rooms { request: u32, search: String, after: String },
        Members { request: u32, room: ConversationId, after: Option<UserId> },
        Search(MessageSearch), StopSearch { request: u32 },
        SetPresence { visible: bool, others: bool }, Writing(ConversationId), Ping(u64),
    }
    ConnError { Io(io::Error), Truncated, Early, Encrypted, Wire(WireError) }
    Connection {
        Discovering, Connecting { to: String },
        Ready { server: String, seat: u32, cluster: String, user: UserId, via: Option<Via> },
        Away { home: String, via: String, retry_ms: u64 }, Waiting { retry_ms: u64, why: String },
        Failed(ClientError),
    }
    EventKind {
        Timeout, PreVoteRequested, PreVoteAnswered, PreVoted, VoteRequested, VoteAnswered, Voted,
        Elected, SteppedDown, NewLeader, LostLeader, Transfer, Member, Drain, Started, Stopping,
        Admin, Login, Refused, Disk, Storage, Link,
    }
    FailureCause { Refused, Timeout, Closed, NoRoute, Busy, Protocol, Other }
    Kind { Direct, Room }
    LinkConnection { Idle, Connecting, Up, Down }
    LinkTrust { Seen, Trusted, Distrusted, Stopped }
    NameError { Empty, TooLong, Start, RoomStart, Character(char) }
    NoAddress { Unknown, Unavailable, Slow }
    Notify { All, Mentions, Nothing }
    Outcome {
        Committed { conversation: ConversationId, first_seq: u64, at_ms: u64 },
        Accepted { conversation: ConversationId, at_ms: u64 }, Refused(Refusal),
    }
    Output {
        Send(ClientMsg), Event(ClientEvent), Confirmed(u64), Refused(u64, Refusal),
        Accepted(u64, u64), Unplaced(UnplacedMessages), Settle(u64), Token(Option<Bytes>),
        Certificate(DeviceCertificate), Met { cluster: ClusterId, name: String },
        Known(SessionKnown), Renew, Began { restored: bool, began_ms: u64 }, ForgetHad,
        Begins(BTreeMap<ConversationId, u64>), RenewKeeping, Reply(u64, Result<_, ClientError>),
        Redirect(ServerAddress), Close { retry_ms: Option<u64>, why: String }, Crowded,
        Failed(ClientError),
    }
    Patience { Short, Long }
    Proof { NoneNeeded, Certificate(Option<_>) }
    Purpose { Chat, Where, Status, Link, Visit, Admin }
    QueryError { Empty, Author, Place, Time(&str), Twice(&str), Order, Long, Nothing(String) }
    ReadHalf { Plain(_), Tls(_), Within(_) }
    Recipient { Known(Target), Named(String) }
    Refusal {
        NameTaken, NameInvalid, NoSuchUser, NoSuchConversation, NotMember, BodySize, UnknownDevice,
        BadCredentials, DeviceTaken, Overloaded, Version, WrongCluster, Protocol, Overtaken,
        NoSuchDevice, InvitationNeeded, InvitationInvalid, RegistrationClosed, NotLinked,
        Unreachable, RoomNameTaken, RoomNameInvalid, NotAllowed, Banned, RoomFull, TopicInvalid,
        Archived, RoomChanged, LocalOnly, NotUpgraded, NoSuchMessage, NotAuthor, NoEditsYet,
        NoEditsThere, NotShared, OldCluster, SearchBusy, ThirdCluster, OldServers, Disabled,
        UserChanged, NoRenamesThere, NotBot, LabelInvalid, TooManyTokens, OverQuota,
        HistoryUnavailable, MessageLost,
    }
    Role { Follower, PreCandidate, Candidate, Leader, Learner, Down }
    RoleCode { Known(Role), Unknown(String) }
    RoomAction {
        Create { name: String, topic: String, private: bool },
        Set { setting: RoomSetting, version: u64 }, SetRole { user: UserId, role: RoomRole },
        SetNotify(Notify), Remove { user: UserId, reason: String },
        SetVoice { user: UserId, on: bool },
    }
    RoomRole { Banned, None, Invited, Member, Moderator, Owner }
    RoomSetting {
        Name(String), Topic(String), Private(bool), Moderated(bool), SharedHistory(bool),
        Default(bool), Archived(bool), OpenTopic(bool),
    }
    SearchError { Older, Client(ClientError) }
    SearchPart {
        Found { runs: Vec<Run>, back_to_ms: u64, searched: u64 }, End { searched: u64, more: bool },
    }
    ServerMsg {
        Welcome(Welcome), Redirect(ServerAddress), Where(Where), Status(Box<Status>),
        Refused { request: u32, refusal: Refusal, text: String },
        Authenticated { user: UserId, name: String, token: Bytes }, Ready(Ready),
        Conversations(Vec<ConversationInfo>), Push { runs: Vec<Run>, index: u64 }, Ack(Ack),
        Marked(Vec<MarkEntry>),
        History { request: u32, conversation: ConversationId, from: u64, to: u64, runs: Vec<Run> },
        Found { request: u32, user: UserId, name: String, conversation: Option<ConversationId> },
        Devices { request: u32, devices: Vec<DeviceInfo> },
        IrcAccess { request: u32, access: IrcAccess },
        Certified { request: u32, certificate: DeviceCertificate },
        RoomList { request: u32, rooms: Vec<ConversationInfo>, more: bool },
        MemberList { request: u32, room: ConversationId, members: Vec<Member>, more: bool },
        Matches(Matches), Searched { request: u32, searched: u64, more: bool },
        Presence(PresenceNews), Visiting, Done { request: u32 }, Busy { retry_after_ms: u32 },
        GoAway { retry_after_ms: u32, text: String }, Pong(u64), Cluster(ClusterState),
        Features(u64),
    }
    StatusError { Unreachable(ConnError), Busy, NoStatus(String) }
    Stream { Plain(_), Tls(Box<_>), Within(Box<_>) }
    Target { Conversation(ConversationId), User(UserId) }
    WireError {
        TooLong { length: usize, limit: usize }, Malformed(String), Field(&str), Unknown(&str),
    }
    Withdrawal { Withdrawn(WaitingMessage), TooLate }
    WriteHalf { Plain(_), Tls(_), Within(_) }
}

open_enums! {
    FileError {
        Client(ClientError), Refused(FileRefusal), Empty, CaptionTooLong,
        Read { path: PathBuf, kind: io::ErrorKind, why: String },
        Write { path: PathBuf, kind: io::ErrorKind, why: String }, Exists(PathBuf), CopyLost,
        NoMessage, NoFile, Lost, Damaged,
    }
    FileRefusal {
        Invalid, TooLarge { limit: u64 }, ClusterFull { limit: u64 }, TooMany,
        OverQuota { limit: u64 }, NoDiskSpace, Other(Refusal),
    }
    WaitingState { Held, Sent { number: u64 }, Accepted { number: u64 }, Failed(Refusal) }
}

constants! {
    Cause::ALL: [Cause; 14];
    EventKind::ALL: [EventKind; 22];
    FailureCause::ALL: [FailureCause; 7];
    KIND_DELETED: u32;
    KIND_DELETION: u32;
    KIND_EDIT: u32;
    KIND_NOTE: u32;
    KIND_REACTION: u32;
    KIND_TEXT: u32;
    LinkConnection::ALL: [LinkConnection; 4];
    LinkTrust::ALL: [LinkTrust; 4];
    LogIndex::ZERO: LogIndex;
    LogIndex::MAX: LogIndex;
    NodeId::ZERO: NodeId;
    NodeId::MAX: NodeId;
    Role::ALL: [Role; 6];
    Security::PLAIN: Security;
    Seq::ZERO: Seq;
    Seq::MAX: Seq;
    Seq::FIRST: Seq;
    Slots::ALL: Slots;
    UserName::MAX: usize;
}

functions! {
    Ack::log_index(&Ack) -> LogIndex;
    Body::text(String) -> Body;
    Body::reply(String, MessageId) -> Body;
    Body::edit(String, MessageId) -> Body;
    Body::deletion(MessageId) -> Body;
    Body::reaction(String, MessageId) -> Body;
    Body::is_change(&Body) -> bool;
    Body::deleted(&Body) -> Body;
    Body::is_deleted(&Body) -> bool;
    Body::has_content(&Body) -> bool;
    Body::in_words(&Body) -> Option<String>;
    Cause::code(Cause) -> &str;
    Client::presence(&Client) -> watch::Receiver<Presence>;
    Client::set_presence(&Client, PresenceSettings) -> ();
    Client::writing(&Client, ConversationId) -> ();
    Client::waiting(&Client) -> Vec<WaitingMessage>;
    Client::waiting_for(&Client) -> Vec<(Recipient, u64)>;
    Client::changes(&Client) -> watch::Receiver<u64>;
    Client::local_id(&Client, u64) -> LocalId;
    Client::start(ClientConfig) -> Result<(Client, mpsc::Receiver<ClientEvent>), ClientError>;
    Client::start_with(
        ClientConfig, &StartOptions,
    ) -> Result<(Client, mpsc::Receiver<ClientEvent>), ClientError>;
    Client::mark(&Client, ConversationId, u64, u64) -> ();
    Client::mark_by_hand(&Client) -> ();
    Client::device(&Client) -> DeviceId;
    Client::keep_have(&Client, &BTreeMap<ConversationId, u64>) -> Result<(), ClientError>;
    Client::forget_have(&Client) -> Result<(), ClientError>;
    Client::last_number(&Client) -> u64;
    Client::unfinished(&Client) -> u64;
    Client::is_read_only(&Client) -> bool;
    Client::save_positions(&Client, &BTreeMap<ConversationId, u64>) -> Result<(), ClientError>;
    Client::reset_positions(&Client) -> Result<(), ClientError>;
    Client::details(&Client) -> watch::Receiver<Option<BTreeMap<ConversationId, Details>>>;
    Client::people(&Client) -> watch::Receiver<BTreeMap<UserId, Person>>;
    Client::uploads(&Client) -> Vec<WaitingFile>;
    Client::take_warnings(&Client) -> Vec<String>;
    ClusterId([u8; 16]) -> ClusterId;
    ClusterId::parse(&str) -> Option<ClusterId>;
    ClusterState::leader_id(&ClusterState) -> Option<NodeId>;
    Code::as_str(&RoleCode) -> &str;
    Code::known(&RoleCode) -> Option<Role>;
    Code::is_empty(&RoleCode) -> bool;
    Code::from(Role) -> RoleCode;
    Code::from(&str) -> RoleCode;
    Code::from(String) -> RoleCode;
    ConnectionWriter::push(&mut ConnectionWriter, &[u8]) -> ();
    ConnectionWriter::push_shared(&mut ConnectionWriter, Bytes) -> ();
    ConnectionWriter::pending(&ConnectionWriter) -> usize;
    ConnectionWriter::new(WriteHalf) -> ConnectionWriter;
    ConversationId(u64) -> ConversationId;
    ConversationId::new(Group, u64) -> ConversationId;
    ConversationId::of_link(u64) -> ConversationId;
    ConversationId::link(ConversationId) -> Option<u64>;
    ConversationId::group(ConversationId) -> Group;
    ConversationId::parse(&str) -> Option<ConversationId>;
    ConversationInfo::newest_seq(&ConversationInfo) -> Seq;
    Details::is_empty(&Details) -> bool;
    Device::keep_servers(&mut Device, &[String]) -> io::Result<()>;
    Device::follow(&mut Device, ClusterId) -> ();
    Device::is_aside(&Device) -> bool;
    Device::leave(&Path, &str, ClusterId) -> io::Result<()>;
    Device::users(&Path) -> io::Result<Vec<String>>;
    Device::memory(Option<DeviceId>) -> (Device, Outbox);
    Device::take(&Path, &str, Option<&str>) -> Result<(Device, Outbox), ClientError>;
    Device::take_for(
        &Path, &str, Option<&str>, Option<&str>,
    ) -> Result<(Device, Outbox), ClientError>;
    Device::bind(&mut Device, ClusterId, u64, &str) -> io::Result<()>;
    Device::renew(&mut Device) -> io::Result<()>;
    Device::set_token(&mut Device, Option<Bytes>) -> io::Result<()>;
    Device::valid_certificate(&Device) -> Option<&DeviceCertificate>;
    Device::unsent_file(&Device) -> Option<PathBuf>;
    Device::open_recent(&mut Device, String) -> Option<_>;
    Device::remove_recent(&Device) -> io::Result<()>;
    Device::keep_up(&mut Device) -> ();
    Device::is_kept(&Device) -> bool;
    Device::set_certificate(&mut Device, DeviceCertificate) -> io::Result<()>;
    Device::save_have(&mut Device, BTreeMap<ConversationId, u64>) -> io::Result<()>;
    Device::begin_at(&mut Device, BTreeMap<ConversationId, u64>) -> ();
    Device::forget_printed(&mut Device) -> io::Result<()>;
    Device::see(&mut Device, ConversationId, u64) -> ();
    Device::keep_seen(&mut Device) -> io::Result<()>;
    Device::places(&Device) -> _;
    Device::read_here(&Device) -> BTreeMap<ConversationId, u64>;
    Device::release(&mut Device) -> ();
    Device::set_delete_on_release(&mut Device, bool) -> ();
    Device::doom(&mut Device, bool) -> ();
    Device::left(&Device) -> Option<&io::Error>;
    Device::remove(&Path) -> Result<(), ClientError>;
    Device::look(&Path, &str) -> Result<Vec<Found>, ClientError>;
    DeviceCertificate::node_id(&DeviceCertificate) -> NodeId;
    DeviceId([u8; 16]) -> DeviceId;
    DeviceId::parse(&str) -> Option<DeviceId>;
    DeviceKey::generate() -> io::Result<DeviceKey>;
    DeviceKey::read(&[u8]) -> Option<DeviceKey>;
    DeviceKey::kept(&DeviceKey) -> &Bytes;
    DeviceKey::public(&DeviceKey) -> PublicKey;
    DeviceKey::sign(&DeviceKey, ClusterId, DeviceId, &Challenge) -> Bytes;
    DeviceKey::sign_visit(&DeviceKey, ClusterId, &Challenge, ClusterId) -> Bytes;
    DeviceKnown::load(&Path, &str) -> Option<DeviceKnown>;
    DeviceKnown::save(&DeviceKnown, &Path, &str) -> io::Result<()>;
    DeviceKnown::keep(&DeviceKnown, &Path, &str) -> ();
    Download::info(&Download) -> &FileInfo;
    Event::node_id(&Event) -> NodeId;
    Event::peer_id(&Event) -> Option<NodeId>;
    EventKind::code(EventKind) -> &str;
    EventKind::is_detail(EventKind) -> bool;
    FailureCause::of(&str) -> FailureCause;
    FailureCause::code(FailureCause) -> &str;
    Fetch::first_seq(&Fetch) -> Seq;
    Fetch::last_seq(&Fetch) -> Seq;
    FileError::from(ClientError) -> FileError;
    FileError::from(FileRefusal) -> FileError;
    FileInfo::new(&str, u64, [u8; 32]) -> FileInfo;
    FileInfo::text_with(&FileInfo, &str) -> String;
    FileLine::of(&str) -> Option<FileLine>;
    FileRefusal::from(Refusal) -> FileRefusal;
    Fingerprint::of_key(&[u8; 32]) -> Fingerprint;
    HolderView::node_id(&HolderView) -> NodeId;
    KnownCode::text(Role) -> &str;
    KnownCode::parse(&str) -> Option<Role>;
    LastLeader::node_id(&LastLeader) -> NodeId;
    LinkConnection::code(LinkConnection) -> &str;
    LinkTrust::code(LinkTrust) -> &str;
    LocalId(u64) -> LocalId;
    LogIndex(u64) -> LogIndex;
    LogIndex::next(LogIndex) -> LogIndex;
    LogIndex::previous(LogIndex) -> LogIndex;
    LogIndex::saturating_add(LogIndex, u64) -> LogIndex;
    LogIndex::saturating_sub(LogIndex, u64) -> LogIndex;
    LogIndex::since(LogIndex, LogIndex) -> u64;
    LogIndex::through(LogIndex, LogIndex) -> _;
    MarkEntry::delivered_seq(&MarkEntry) -> Seq;
    MarkEntry::read_seq(&MarkEntry) -> Seq;
    Member::delivered_seq(&Member) -> Seq;
    Member::read_seq(&Member) -> Seq;
    MessageId::parse(&str) -> Option<MessageId>;
    NewFile::from_path(&Path) -> NewFile;
    NewFile::from_bytes(&str, Vec<u8>) -> NewFile;
    NewFile::from_reader(&str, io::Stdin) -> NewFile;
    NewFile::named(NewFile, &str) -> NewFile;
    NewFile::caption(NewFile, &str) -> NewFile;
    NewFile::reply_to(NewFile, MessageId) -> NewFile;
    NoAddress::of(&io::Error) -> Option<NoAddress>;
    NodeId(u32) -> NodeId;
    Outbox::memory(bool) -> Outbox;
    Outbox::open(&Path) -> io::Result<Outbox>;
    Outbox::is_settled(&Outbox) -> bool;
    Outbox::bytes(&Outbox) -> usize;
    Outbox::messages(&Outbox) -> _;
    Outbox::last(&Outbox) -> u64;
    Outbox::done(&Outbox) -> u64;
    Outbox::pending(&Outbox) -> u64;
    Outbox::has_room(&Outbox) -> bool;
    Outbox::append(&mut Outbox, Target, Vec<Body>) -> io::Result<u64>;
    Outbox::take(&mut Outbox) -> Vec<Outgoing>;
    Outbox::confirm(&mut Outbox, u64) -> io::Result<()>;
    Outbox::settle(&mut Outbox, u64) -> Result<(), ClientError>;
    Outbox::to_sync(&mut Outbox) -> Option<_>;
    Outbox::close(&mut Outbox) -> io::Result<()>;
    Outbox::renumber(&mut Outbox, u64) -> io::Result<()>;
    Outbox::restart(&mut Outbox) -> io::Result<()>;
    Outcome::committed(ConversationId, Seq, u64) -> Outcome;
    Outcome::first_seq(Outcome) -> Option<Seq>;
    PeerView::node_id(&PeerView) -> NodeId;
    Pins::load(Option<&Path>) -> Result<Pins, ClientError>;
    Pins::all(&Pins) -> &[KeyPin];
    Pins::of(&Pins, ClusterId) -> Option<Fingerprint>;
    Pins::instead_of(&Pins, ClusterId, &str, Option<Fingerprint>) -> Option<Fingerprint>;
    Pins::named(&Pins, &str) -> _;
    Pins::has(&Pins, Fingerprint) -> bool;
    Pins::add(&mut Pins, ClusterId, &str, Fingerprint) -> io::Result<()>;
    Pins::forget(&mut Pins, &str) -> io::Result<usize>;
    Position::new(Group, LogIndex) -> Position;
    Position::log_index(Position) -> LogIndex;
    PresenceNews::merge(&mut PresenceNews, PresenceNews) -> ();
    PresenceNews::take(&mut PresenceNews, usize) -> PresenceNews;
    PresenceNews::is_empty(&PresenceNews) -> bool;
    Proof::is_node(&Proof, u32) -> bool;
    Reader::require_minimum_rate(&mut Reader) -> ();
    Reader::extend_deadline(&mut Reader, Duration) -> ();
    Reader::set_limit(&mut Reader, usize) -> ();
    Reader::buffered(&mut Reader) -> Result<Option<Bytes>, ConnError>;
    Reader::new(ReadHalf, usize) -> Reader;
    Reader::hurry(&mut Reader) -> ();
    Reader::excuse(&mut Reader, Duration) -> ();
    Recipient::from(Target) -> Recipient;
    Recipient::from(String) -> Recipient;
    Recipient::from(&str) -> Recipient;
    Refusal::code(Refusal) -> u32;
    Refusal::from_code(u32) -> Option<Refusal>;
    Role::code(Role) -> &str;
    RoomAction::needs_admin_format(&RoomAction) -> bool;
    Row::fresh(&Row) -> Option<&Status>;
    Row::name(&Row) -> String;
    Run::count(&Run) -> u64;
    Run::last_seq(&Run) -> u64;
    Run::part(&Run, usize, usize) -> Run;
    Run::id(&Run, u64) -> MessageId;
    Run::is_placeholder(&Run) -> bool;
    Run::first(&Run) -> Seq;
    Run::last(&Run) -> Seq;
    Run::seqs(&Run) -> SeqRange;
    Run::messages(&Run) -> _;
    Run::body_at(&Run, Seq) -> Option<&Body>;
    SearchQuery::parse(&str, u64, &TimeZone) -> Result<SearchQuery, QueryError>;
    Security::of(Option<Fingerprint>) -> Security;
    Security::expecting(Security, Option<Fingerprint>) -> Security;
    Seq(u64) -> Seq;
    Seq::next(Seq) -> Seq;
    Seq::previous(Seq) -> Seq;
    Seq::saturating_add(Seq, u64) -> Seq;
    Seq::saturating_sub(Seq, u64) -> Seq;
    Seq::since(Seq, Seq) -> u64;
    Seq::through(Seq, Seq) -> _;
    SeqRange::new(Seq, Seq) -> SeqRange;
    SeqRange::is_empty(SeqRange) -> bool;
    SeqRange::count(SeqRange) -> u64;
    SeqRange::contains(SeqRange, Seq) -> bool;
    SeqRange::iter(SeqRange) -> _;
    ServerAddress::for_clients(&ServerAddress) -> String;
    ServerAddress::node_id(&ServerAddress) -> NodeId;
    Session::new(Identity) -> Session;
    Session::starting_at(Session, Option<_>) -> Session;
    Session::pop(&mut Session) -> Option<Output>;
    Session::is_live(&Session) -> bool;
    Session::takes_messages(&Session) -> bool;
    Session::has_edits(&Session) -> bool;
    Session::hold(&mut Session, bool) -> ();
    Session::has_been_live(&Session) -> bool;
    Session::user_name(&Session) -> &str;
    Session::server(&Session) -> &str;
    Session::is_up(&Session) -> bool;
    Session::is_greeting(&Session) -> bool;
    Session::on_fatal_error(&mut Session, ClientError) -> ();
    Session::held_bytes(&Session) -> usize;
    Session::set_relay(&mut Session, Option<Via>) -> ();
    Session::certify(&mut Session, u64) -> ();
    Session::on_connected(&mut Session, u64, String, bool) -> ();
    Session::on_lost(&mut Session) -> ();
    Session::queue(&mut Session, u64, Vec<Outgoing>) -> ();
    Session::ask(&mut Session, u64, u64, _) -> ();
    Session::forget(&mut Session, u64) -> ();
    Session::mark(&mut Session, u64, ConversationId, u64, u64) -> ();
    Session::device(&Session) -> DeviceId;
    Session::is_own(&Session, &Run) -> bool;
    Session::on_reading_paused(&mut Session, u64) -> ();
    Session::on_end(&mut Session) -> ();
    Session::on_tick(&mut Session, u64) -> ();
    Session::wake(&Session) -> Option<u64>;
    Session::on_msg(&mut Session, u64, ServerMsg) -> ();
    Session::renewed(&mut Session, DeviceId, Option<DeviceKey>) -> ();
    Session::renewed_keeping(&mut Session, DeviceId, Option<DeviceKey>) -> ();
    Session::on_hopeless(&mut Session, ClientError) -> ();
    Session::comes_by(&mut Session, Option<Via>) -> ();
    Session::on_deaf(&mut Session, u64) -> ();
    Session::set_presence(&mut Session, PresenceSettings) -> ();
    Session::on_writing(&mut Session, u64, ConversationId) -> ();
    Session::take_presence(&mut Session) -> Option<Presence>;
    ShardStatus::is_sharded(&ShardStatus) -> bool;
    ShardStatus::server(&ShardStatus, u32) -> Option<&HolderView>;
    ShardStatus::up(&ShardStatus) -> _;
    ShardStatus::live(&ShardStatus) -> _;
    ShardStatus::missing_copies(&ShardStatus) -> u32;
    ShardStatus::surplus_copies(&ShardStatus) -> u32;
    ShardStatus::unreachable(&ShardStatus) -> Slots;
    ShardStatus::last_copies(&ShardStatus, u32) -> Slots;
    ShardStatus::is_moving(&ShardStatus) -> bool;
    ShardStatus::slots_to_copy(&ShardStatus) -> u32;
    ShardStatus::bytes_to_copy(&ShardStatus) -> u64;
    ShardStatus::progress(&ShardStatus) -> f64;
    Slots([u8; 32]) -> Slots;
    Slots::contains(Slots, Slot) -> bool;
    Slots::set(&mut Slots, Slot, bool) -> ();
    Slots::len(Slots) -> u32;
    Slots::is_empty(Slots) -> bool;
    Slots::iter(Slots) -> _;
    Slots::touches(Slots, ConversationId, (u64, u64)) -> bool;
    Slots::overlaps(Slots, ConversationId, SeqRange) -> bool;
    StartOptions::new() -> StartOptions;
    StartOptions::own_position(StartOptions, String) -> StartOptions;
    StartOptions::recent(StartOptions, bool) -> StartOptions;
    StartOptions::presence(StartOptions, PresenceSettings) -> StartOptions;
    StartOptions::device_name(StartOptions, &str) -> StartOptions;
    StartOptions::read_in_outage(StartOptions, bool) -> StartOptions;
    Status::node_id(&Status) -> NodeId;
    Status::leader_id(&Status) -> Option<NodeId>;
    Status::last_log_index(&Status) -> LogIndex;
    Status::commit_index(&Status) -> LogIndex;
    Status::applied_index(&Status) -> LogIndex;
    StatusError::cause(&StatusError) -> FailureCause;
    Stream::socket(&Stream) -> &_;
    Stream::authority(&Stream) -> Option<Fingerprint>;
    Stream::proof(&Stream) -> Proof;
    Stream::split(Stream) -> (ReadHalf, WriteHalf);
    Stream::join(ReadHalf, WriteHalf) -> Option<Stream>;
    Used::all(&Path, &str) -> Vec<Used>;
    Used::home(&[Used]) -> Option<&Used>;
    Used::is(&Used, &str) -> bool;
    UserId::parse(&str) -> Option<UserId>;
    UserName::fold(&str) -> Result<UserName, NameError>;
    UserName::exact(&str) -> Result<UserName, NameError>;
    UserName::is_reserved(&UserName) -> bool;
    UserName::as_str(&UserName) -> &str;
    Via::node_id(&Via) -> NodeId;
    Welcome::node_id(&Welcome) -> NodeId;
    dial::hello() -> Hello;
    names::check(&str, Duration) -> Result<(), NoAddress>;
    names::split(&str) -> Option<(&str, u16)>;
    names::host_name() -> String;
    printable(&str) -> Cow<str>;
    rustchat_client::Client::start(
        ClientConfig,
    ) -> Result<(Client, mpsc::Receiver<ClientEvent>), ClientError>;
    safe_name(&str) -> String;
}

async_functions! {
    Client::reply(&Client, Target, MessageId, &str) -> Result<LocalId, ClientError>;
    Client::edit(&Client, Target, MessageId, &str) -> Result<LocalId, ClientError>;
    Client::delete(&Client, Target, MessageId) -> Result<LocalId, ClientError>;
    Client::react(&Client, Target, MessageId, &str) -> Result<LocalId, ClientError>;
    Client::message(&Client, ConversationId, MessageId) -> Result<Run, ClientError>;
    Client::rooms(&Client, &str) -> Result<Vec<ConversationInfo>, ClientError>;
    Client::room_members(&Client, ConversationId) -> Result<Vec<Member>, ClientError>;
    Client::create_room(&Client, &str, &str, bool) -> Result<(), ClientError>;
    Client::join_room(&Client, &str) -> Result<ConversationId, ClientError>;
    Client::change_room(&Client, ConversationId, RoomAction) -> Result<(), ClientError>;
    Client::search(&Client, SearchQuery) -> Result<ClientSearch, ClientError>;
    Client::write(&Client, Target, Body) -> Result<LocalId, ClientError>;
    Client::write_many(&Client, Target, Vec<Body>) -> Result<Vec<LocalId>, ClientError>;
    Client::room(&Client) -> ();
    Client::withdraw(&Client, LocalId) -> Result<Withdrawal, ClientError>;
    Client::retry(&Client, LocalId) -> Result<bool, ClientError>;
    Client::send(&Client, Target, Body) -> Result<u64, ClientError>;
    Client::send_many(&Client, Target, Vec<Body>) -> Result<u64, ClientError>;
    Client::lookup(&Client, &str) -> Result<FoundUser, ClientError>;
    Client::devices(&Client) -> Result<Vec<DeviceInfo>, ClientError>;
    Client::revoke(&Client, DeviceId) -> Result<(), ClientError>;
    Client::change_password(&Client, NewPassword) -> Result<(), ClientError>;
    Client::history(&Client, ConversationId, u64, u64, bool) -> Result<Vec<Run>, ClientError>;
    Client::flushed(&Client) -> ();
    Client::reconnect(&Client) -> ();
    Client::log_out(Client) -> Result<(), ClientError>;
    Client::close(Client) -> ();
    Client::set_full_name(&Client, &str) -> Result<(), ClientError>;
    Client::set_away(&Client, &str) -> Result<(), ClientError>;
    Client::mark_unread(&Client, UnreadMark) -> Result<(), ClientError>;
    Client::set_pinned(&Client, ConversationId, Pin, bool) -> Result<(), ClientError>;
    Client::set_open_mentions(&Client, ConversationId, bool, u64) -> Result<(), ClientError>;
    Client::name_device(&Client, DeviceId, &str) -> Result<(), ClientError>;
    Client::device_names(&Client) -> Result<BTreeMap<DeviceId, String>, ClientError>;
    Client::mentions(&Client, usize) -> Result<Vec<Run>, ClientError>;
    Client::pins(&Client, ConversationId) -> Result<Vec<Run>, ClientError>;
    Client::thread(&Client, ConversationId, MessageId) -> Result<Vec<Run>, ClientError>;
    Client::file_info(&Client, MessageId) -> Result<Option<FileInfo>, FileError>;
    Client::download(&Client, MessageId) -> Result<Download, FileError>;
    Client::save_file(&Client, MessageId, &Path) -> Result<PathBuf, FileError>;
    Client::history_with_changes(
        &Client, ConversationId, u64, u64, bool,
    ) -> Result<Vec<Run>, ClientError>;
    Client::message_with_changes(
        &Client, ConversationId, MessageId,
    ) -> Result<Vec<Run>, ClientError>;
    Client::write_file(&Client, &str, NewFile) -> Result<WrittenFile, FileError>;
    Client::save_waiting_file(&Client, LocalId, &Path) -> Result<PathBuf, FileError>;
    Client::wait_for_capacity(&Client) -> ();
    ClientSearch::next(&mut ClientSearch) -> Option<Result<SearchPart, SearchError>>;
    ConnectionWriter::flush_some(&mut ConnectionWriter) -> io::Result<usize>;
    ConnectionWriter::flush_all(&mut ConnectionWriter) -> io::Result<()>;
    ConnectionWriter::finish(&mut ConnectionWriter) -> io::Result<()>;
    Download::next(&mut Download) -> Result<Option<Bytes>, FileError>;
    Download::save(Download, &Path) -> Result<PathBuf, FileError>;
    Download::save_with_progress(Download, &Path, fn(u64)) -> Result<PathBuf, FileError>;
    Reader::next(&mut Reader) -> Result<Option<Bytes>, ConnError>;
    dial::ask(
        &str, Purpose, Duration, Option<u64>, Security,
    ) -> Result<(ServerMsg, Option<Fingerprint>), ConnError>;
    dial::dial(&str, Duration, Security) -> io::Result<Conn>;
    dial::dial_from(Option<IpAddr>, &str, Duration, Security) -> io::Result<Conn>;
    dial::dial_with_timeouts(
        Option<IpAddr>, &str, Duration, Duration, Security,
    ) -> io::Result<Conn>;
    dial::dial_with(
        Patience, Option<IpAddr>, &str, Duration, Duration, Security,
    ) -> io::Result<Conn>;
    dial::ask_over(
        Pending<io::Result<Conn>>, Purpose, Duration, Option<u64>,
    ) -> Result<(ServerMsg, Option<Fingerprint>), ConnError>;
    dial::identify(
        Pending<io::Result<Conn>>, Duration,
    ) -> Result<(Welcome, Option<Fingerprint>), ConnError>;
    names::addresses(&str, Duration) -> io::Result<Vec<SocketAddr>>;
    status::ask(String, Duration, Option<u64>, Security) -> Row;
    status::ask_all(Vec<String>, Duration, Option<u64>, Security) -> Vec<Row>;
    status::discover(u16, Option<&str>, Security) -> Result<Vec<String>, ClientError>;
    status::status(&str, Duration, Security) -> Result<Status, StatusError>;
    status::status_and_events(&str, Duration, Option<u64>, Security) -> Result<Status, StatusError>;
}
