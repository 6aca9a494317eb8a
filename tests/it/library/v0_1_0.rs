//! The client library of version 0.1.0. The open types gained variants or fields in 0.2.0. `_`
//! stands for types of other crates, and for the codes that were of type `String`.

#![expect(deprecated, reason = "the names of version 0.1.0")]

use bytes::Bytes;
use rustchat::chat::command::Target;
use rustchat::chat::event::Outcome;
use rustchat::chat::ids::{
    ClusterId, ConversationId, DeviceId, Group, MessageId, Position, UserId,
};
use rustchat::chat::message::{Body, Run};
use rustchat::chat::refusal::Refusal;
use rustchat::chat::write::Kind;
use rustchat::client::device::{Device, Found, Known as DeviceKnown};
use rustchat::client::dial::Conn;
use rustchat::client::key::DeviceKey;
use rustchat::client::outbox::Outbox;
use rustchat::client::security::{Pin, Pins, Security};
use rustchat::client::session::{Identity, Known as SessionKnown, Output, Session};
use rustchat::client::status::StatusError;
use rustchat::client::{
    Account, Client, ClientConfig, ClientError, ClientEvent, ClusterState, Connection,
    ConversationInfo, DeviceInfo, Finding, FoundUser, MarkEntry, Member, NewPassword, Outgoing,
    ServerAddress, Status, Via, dial, status,
};
use rustchat::report::{Cause, Row};
use rustchat::tls::{Fingerprint, Proof, ReadHalf, Stream, WriteHalf};
use rustchat::wire::WireError;
use rustchat::wire::conn::{ConnError, Reader, Writer};
use rustchat::wire::message::{
    Ack, Challenge, ChangePassword, ClientMsg, Credentials, Cursor, DeviceCertificate, Fetch,
    Hello, OutcomeRun, PublicKey, Purpose, Ready, SendRun, ServerMsg, Welcome, Where,
};
use rustchat::wire::statement::{
    Elections, Event, LastLeader, LinkView, Load, MemberView, PeerView,
};
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::sync::mpsc;

structs! {
    Account { name: String, password: Option<String>, register: bool, invite: Option<String> }
    Ack { group: Group, upto: u64, outcomes: Vec<OutcomeRun>, expected: Option<u64>, index: u64 }
    Body { kind: u32, data: Bytes, refers_to: Option<MessageId> }
    ChangePassword { request: u32, old: String, new: String, keep_devices: bool }
    ClientConfig {
        finding: Finding, account: Account, state_dir: Option<PathBuf>, device: Option<DeviceId>,
    }
    ClusterState { leader: Option<u32>, term: u64, live: u32, voters: u32 }
    Conn { reader: Reader, writer: Writer, authority: Option<Fingerprint> }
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
    Identity {
        account: Account, device: DeviceId, token: Option<Bytes>, key: Option<DeviceKey>,
        cluster: Option<ClusterId>, generation: Option<u64>, done: u64,
        had: BTreeMap<ConversationId, u64>,
    }
    LastLeader { seat: u32, term: u64, lost_at_ms: u64, cause: _ }
    LinkView {
        name: String, announced: String, cluster: ClusterId, key: String, address: String,
        heard_at_ms: u64, trust: _, line: _, why: String, round_trip_us: Option<u64>, imported: u64,
        theirs: Option<u64>, exported: u64, taken: Option<u64>, taken_ms: Option<u64>,
        turned_down: u64, broken: u64,
    }
    Load {
        cpu_ms: u64, disk_free: u64, disk_total: u64, fsync_p99_us: Option<u64>,
        fsync_pending_ms: Option<u64>, commit_p99_us: Option<u64>, log_bytes: u64,
        snapshot_at_ms: Option<u64>, accepted: u64, delivered: u64,
    }
    MarkEntry { conversation: ConversationId, user: Option<UserId>, delivered: u64, read: u64 }
    MemberView { raft_id: u64, server: ServerAddress, voter: bool, held: bool }
    MessageId { origin: ClusterId, device: DeviceId, group: Group, number: u64 }
    NewPassword { old: String, new: String, keep_devices: bool }
    OutcomeRun { first_number: u64, count: u32, outcome: Outcome }
    Outgoing { number: u64, to: Target, body: Body }
    PeerView {
        seat: u32, live: bool, heard_ms: Option<u64>, round_trip_us: Option<u64>,
        matched: Option<u64>, refusal: String,
    }
    Pin { cluster: String, name: String, key: Fingerprint }
    Position { group: Group, index: u64 }
    Ready { sends: Vec<(Group, u64)>, window: u32, window_bytes: u32, cursor: Cursor }
    Row {
        addr: String, seat: Option<u32>, status: Option<Box<Status>>, seen: Duration,
        round_trip: Option<Duration>, skew_ms: Option<i64>, error: Option<(Cause, String)>,
    }
    Security { plain: bool, expected: Option<Fingerprint>, trust_new: bool }
    SendRun { group: Group, first_number: u64, to: Target, bodies: Vec<Body> }
    ServerAddress { seat: u32, host: String, client: u16, peer: u16 }
    SessionKnown { cluster: ClusterId, name: String, generation: u64, servers: Vec<ServerAddress> }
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
    ConversationInfo {
        id: ConversationId, kind: Kind, members: Vec<Member>, last_seq: u64, title: String,
    }
    Device {
        id: DeviceId, cluster: Option<ClusterId>, generation: Option<u64>, token: Option<Bytes>,
        key: Option<DeviceKey>, certificate: Option<DeviceCertificate>,
        have: BTreeMap<ConversationId, u64>,
    }
    Event {
        id: u64, at_ms: u64, seat: u32, term: u64, kind: _, peer: Option<u32>,
        granted: Option<bool>, cause: _, took_ms: Option<u64>, text: String,
    }
    Member { user: UserId, name: String, delivered: u64, read: u64 }
    Run {
        conversation: ConversationId, first_seq: u64, at_ms: u64, sender: UserId, origin: ClusterId,
        device: DeviceId, group: Group, first_number: u64, bodies: Vec<Body>,
    }
    Status {
        seat: u32, role: _, term: u64, vote: Option<u32>, last_term: u64, last_index: u64,
        commit: u64, applied: u64, leader: Option<u32>, sessions: u32, cluster: ClusterId,
        cluster_name: String, generation: u64, servers: Vec<ServerAddress>, voters: u32, live: u32,
        store: String, version: String, snapshot_index: u64, hash: Bytes,
        heartbeat_age_ms: Option<u64>, quorum_ack_age_ms: Option<u64>, raft_id: u64,
        links: Vec<u32>, fsyncs: u64, resident_bytes: u64, ready: Option<bool>,
        reasons: Vec<String>, why: String, now_ms: u64, uptime_ms: u64, draining: bool,
        peers: Vec<PeerView>, members: Vec<MemberView>, elections: Elections, load: Load,
        events: Vec<Event>, build: String, certificate_until_ms: Option<u64>,
        clusters: Vec<LinkView>,
    }
}

enums! {
    Cause { Refused, Timeout, Closed, NoRoute, Busy, Protocol, Other }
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
    ConnError { Io(io::Error), Truncated, Early, Encrypted, Wire(WireError) }
    Connection {
        Discovering, Connecting { to: String },
        Ready { server: String, seat: u32, cluster: String, user: UserId, via: Option<Via> },
        Away { home: String, via: String, retry_ms: u64 }, Waiting { retry_ms: u64, why: String },
        Failed(ClientError),
    }
    Kind { Direct, Room }
    Proof { NoneNeeded, Certificate(Option<_>) }
    ReadHalf { Plain(_), Tls(_), Within(_) }
    StatusError { Unreachable(ConnError), Busy, NoStatus(String) }
    Stream { Plain(_), Tls(Box<_>), Within(Box<_>) }
    Target { Conversation(ConversationId), User(UserId) }
    WireError {
        TooLong { length: usize, limit: usize }, Malformed(String), Field(&str), Unknown(&str),
    }
    WriteHalf { Plain(_), Tls(_), Within(_) }
}

open_enums! {
    ClientMsg {
        Hello(Hello), Register(Credentials), Login(Credentials),
        Token { name: String, token: Bytes, signature: Bytes },
        Resume { cursor: Cursor, have: Vec<(ConversationId, u64)> },
        Send { runs: Vec<SendRun>, confirmed: u64 }, Mark(Vec<MarkEntry>), Fetch(Fetch),
        Lookup { request: u32, name: String }, Devices { request: u32 },
        Revoke { request: u32, device: DeviceId }, ChangePassword(ChangePassword),
        Certify { request: u32 }, Visit { certificate: DeviceCertificate, signature: Bytes },
        Ping(u64),
    }
    Outcome {
        Committed { conversation: ConversationId, first_seq: u64, at_ms: u64 }, Refused(Refusal),
    }
    Output {
        Send(ClientMsg), Event(ClientEvent), Confirmed(u64), Settle(u64), Token(Option<Bytes>),
        Certificate(DeviceCertificate), Met { cluster: ClusterId, name: String },
        Known(SessionKnown), Renew, Began { restored: bool, began_ms: u64 }, ForgetHad,
        RenewKeeping, Reply(u64, Result<_, ClientError>), Redirect(ServerAddress),
        Close { retry_ms: Option<u64>, why: String }, Crowded, Failed(ClientError),
    }
    Purpose { Chat, Where, Status, Link, Visit }
    Refusal {
        NameTaken, NameInvalid, NoSuchUser, NoSuchConversation, NotMember, BodySize, UnknownDevice,
        BadCredentials, DeviceTaken, Overloaded, Version, WrongCluster, Protocol, Overtaken,
        NoSuchDevice, InvitationNeeded, InvitationInvalid, RegistrationClosed, NotLinked,
        Unreachable,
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
        Certified { request: u32, certificate: DeviceCertificate }, Visiting, Done { request: u32 },
        Busy { retry_after_ms: u32 }, GoAway { retry_after_ms: u32, text: String }, Pong(u64),
        Cluster(ClusterState),
    }
}

functions! {
    ClusterId([u8; 16]) -> ClusterId;
    ConversationId(u64) -> ConversationId;
    DeviceId([u8; 16]) -> DeviceId;
    Body::text(String) -> Body;
    Cause::of(&str) -> Cause;
    Cause::code(Cause) -> &str;
    Client::start(ClientConfig) -> Result<(Client, mpsc::Receiver<ClientEvent>), ClientError>;
    Client::mark(&Client, ConversationId, u64, u64) -> ();
    Client::mark_by_hand(&Client) -> ();
    Client::device(&Client) -> DeviceId;
    Client::keep_have(&Client, &BTreeMap<ConversationId, u64>) -> Result<(), ClientError>;
    Client::forget_have(&Client) -> Result<(), ClientError>;
    Client::last_number(&Client) -> u64;
    Client::unfinished(&Client) -> u64;
    ClusterId::parse(&str) -> Option<ClusterId>;
    ConversationId::new(Group, u64) -> ConversationId;
    ConversationId::of_link(u64) -> ConversationId;
    ConversationId::link(ConversationId) -> Option<u64>;
    ConversationId::group(ConversationId) -> Group;
    ConversationId::parse(&str) -> Option<ConversationId>;
    Device::memory(Option<DeviceId>) -> (Device, Outbox);
    Device::take(&Path, &str, Option<&str>) -> Result<(Device, Outbox), ClientError>;
    Device::bind(&mut Device, ClusterId, u64, &str) -> io::Result<()>;
    Device::renew(&mut Device) -> io::Result<()>;
    Device::set_token(&mut Device, Option<Bytes>) -> io::Result<()>;
    Device::valid_certificate(&Device) -> Option<&DeviceCertificate>;
    Device::is_kept(&Device) -> bool;
    Device::set_certificate(&mut Device, DeviceCertificate) -> io::Result<()>;
    Device::save_have(&mut Device, BTreeMap<ConversationId, u64>) -> io::Result<()>;
    Device::release(&mut Device) -> ();
    Device::doom(&mut Device, bool) -> ();
    Device::left(&Device) -> Option<&io::Error>;
    Device::remove(&Path) -> Result<(), ClientError>;
    Device::look(&Path, &str) -> Result<Vec<Found>, ClientError>;
    DeviceId::parse(&str) -> Option<DeviceId>;
    DeviceKey::generate() -> io::Result<DeviceKey>;
    DeviceKey::read(&[u8]) -> Option<DeviceKey>;
    DeviceKey::kept(&DeviceKey) -> &Bytes;
    DeviceKey::public(&DeviceKey) -> PublicKey;
    DeviceKey::sign(&DeviceKey, ClusterId, DeviceId, &Challenge) -> Bytes;
    DeviceKey::sign_visit(&DeviceKey, ClusterId, &Challenge, ClusterId) -> Bytes;
    DeviceKnown::load(&Path, &str) -> Option<DeviceKnown>;
    DeviceKnown::save(&DeviceKnown, &Path, &str) -> io::Result<()>;
    Fingerprint::of_key(&[u8; 32]) -> Fingerprint;
    Reader::hurry(&mut Reader) -> ();
    Reader::excuse(&mut Reader, Duration) -> ();
    Reader::set_limit(&mut Reader, usize) -> ();
    Reader::buffered(&mut Reader) -> Result<Option<Bytes>, ConnError>;
    Writer::push(&mut Writer, &[u8]) -> ();
    Writer::push_shared(&mut Writer, Bytes) -> ();
    Writer::pending(&Writer) -> usize;
    MessageId::parse(&str) -> Option<MessageId>;
    Outbox::memory(bool) -> Outbox;
    Outbox::open(&Path) -> io::Result<Outbox>;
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
    Pins::load(Option<&Path>) -> Result<Pins, ClientError>;
    Pins::all(&Pins) -> &[Pin];
    Pins::of(&Pins, ClusterId) -> Option<Fingerprint>;
    Pins::instead_of(&Pins, ClusterId, &str, Option<Fingerprint>) -> Option<Fingerprint>;
    Pins::named(&Pins, &str) -> _;
    Pins::has(&Pins, Fingerprint) -> bool;
    Pins::add(&mut Pins, ClusterId, &str, Fingerprint) -> io::Result<()>;
    Pins::forget(&mut Pins, &str) -> io::Result<usize>;
    Proof::is_node(&Proof, u32) -> bool;
    Refusal::code(Refusal) -> u32;
    Refusal::from_code(u32) -> Option<Refusal>;
    Row::fresh(&Row) -> Option<&Status>;
    Row::name(&Row) -> String;
    Run::count(&Run) -> u64;
    Run::last_seq(&Run) -> u64;
    Run::id(&Run, u64) -> MessageId;
    Security::of(Option<Fingerprint>) -> Security;
    Security::expecting(Security, Option<Fingerprint>) -> Security;
    ServerAddress::for_clients(&ServerAddress) -> String;
    Session::new(Identity) -> Session;
    Session::pop(&mut Session) -> Option<Output>;
    Session::is_live(&Session) -> bool;
    Session::has_been_live(&Session) -> bool;
    Session::user_name(&Session) -> &str;
    Session::server(&Session) -> &str;
    Session::is_up(&Session) -> bool;
    Session::is_greeting(&Session) -> bool;
    Session::on_hopeless(&mut Session, ClientError) -> ();
    Session::held_bytes(&Session) -> usize;
    Session::comes_by(&mut Session, Option<Via>) -> ();
    Session::certify(&mut Session, u64) -> ();
    Session::on_connected(&mut Session, u64, String, bool) -> ();
    Session::on_lost(&mut Session) -> ();
    Session::queue(&mut Session, u64, Vec<Outgoing>) -> ();
    Session::ask(&mut Session, u64, u64, _) -> ();
    Session::forget(&mut Session, u64) -> ();
    Session::mark(&mut Session, u64, ConversationId, u64, u64) -> ();
    Session::is_own(&Session, &Run) -> bool;
    Session::on_deaf(&mut Session, u64) -> ();
    Session::on_tick(&mut Session, u64) -> ();
    Session::wake(&Session) -> Option<u64>;
    Session::on_msg(&mut Session, u64, ServerMsg) -> ();
    Session::renewed(&mut Session, DeviceId, Option<DeviceKey>) -> ();
    Session::renewed_keeping(&mut Session, DeviceId, Option<DeviceKey>) -> ();
    StatusError::cause(&StatusError) -> Cause;
    Stream::socket(&Stream) -> &_;
    Stream::authority(&Stream) -> Option<Fingerprint>;
    Stream::proof(&Stream) -> Proof;
    Stream::split(Stream) -> (ReadHalf, WriteHalf);
    Stream::join(ReadHalf, WriteHalf) -> Option<Stream>;
    UserId::parse(&str) -> Option<UserId>;
}

async_functions! {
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
    Reader::next(&mut Reader) -> Result<Option<Bytes>, ConnError>;
    Writer::flush_some(&mut Writer) -> io::Result<usize>;
    Writer::flush_all(&mut Writer) -> io::Result<()>;
    Writer::finish(&mut Writer) -> io::Result<()>;
    dial::ask(
        &str, Purpose, Duration, Option<u64>, Security,
    ) -> Result<(ServerMsg, Option<Fingerprint>), ConnError>;
    dial::dial(&str, Duration, Security) -> io::Result<Conn>;
    dial::dial_from(Option<IpAddr>, &str, Duration, Security) -> io::Result<Conn>;
    status::ask(String, Duration, Option<u64>, Security) -> Row;
    status::ask_all(Vec<String>, Duration, Option<u64>, Security) -> Vec<Row>;
    status::discover(u16, Option<&str>, Security) -> Result<Vec<String>, ClientError>;
    status::status(&str, Duration, Security) -> Result<Status, StatusError>;
    status::status_and_events(
        &str, Duration, Option<u64>, Security,
    ) -> Result<Status, StatusError>;
}

functions! {
    rustchat::tls::Changed::of(&io::Error) -> Option<rustchat::tls::Changed>;
}

#[test]
fn codes_are_used_like_strings() {
    let status = Status { role: "leader".into(), ..Status::default() };
    let follower = String::from("follower");
    assert!(status.role == "leader" && status.role != follower);
    assert!(status.role.starts_with("lead") && status.role.as_str() == "leader");
    assert_eq!(format!("{:>7}", status.role), " leader");
    let role: &str = &status.role;
    assert_eq!(role.len(), 6);
}
