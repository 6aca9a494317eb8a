//! Random values of every encoded type, for tests.

mod links;
mod log;
mod presence;
mod rooms;
mod space;
mod views;

pub(crate) use links::{link_answer, link_ask};
pub use log::{command, export, mark, write};
pub(crate) use presence::peer_presence;

use super::code::{Cause, Code, EventKind, KnownCode, Role};
use super::irc_access::{IrcAccess, NewToken};
use super::message::{
    Ack, ChangePassword, ClientMsg, ClusterState, ConversationInfo, Credentials, Cursor,
    DeviceCertificate, DeviceInfo, Fetch, Hello, MarkEntry, Matches, Member, OutcomeRun, Purpose,
    Ready, Search, SendRun, ServerAddress, ServerMsg, Status, Welcome, Where,
};
use super::space_status::SpaceStatus;
use super::status::{Elections, Event, LastLeader, Load, MemberView, PeerView};
use bytes::Bytes;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, Position, UserId};
use rustchat_chat::message::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::write::Kind;

/// A number of any magnitude, at least 1 and small enough to add the length of a run.
pub fn number(rng: &mut StdRng) -> u64 {
    let bits = rng.random_range(1..63);
    rng.random_range(1..=1 << bits)
}

pub(crate) fn small(rng: &mut StdRng) -> u32 {
    rng.random_range(1..=1 << 20)
}

pub fn blob(rng: &mut StdRng, most: usize) -> Bytes {
    let length = rng.random_range(0..=most);
    (0..length).map(|_| rng.random::<u8>()).collect()
}

pub fn text(rng: &mut StdRng) -> String {
    (0..rng.random_range(0..12)).map(|_| rng.random::<char>()).collect()
}

/// A code that this version knows, or another text.
fn code<T: KnownCode>(rng: &mut StdRng, known: &[T]) -> Code<T> {
    if rng.random() { known[rng.random_range(0..known.len())].into() } else { text(rng).into() }
}

pub(crate) fn some<T>(rng: &mut StdRng, make: impl Fn(&mut StdRng) -> T) -> Option<T> {
    rng.random_bool(0.5).then(|| make(rng))
}

pub fn list<T>(rng: &mut StdRng, least: usize, make: impl Fn(&mut StdRng) -> T) -> Vec<T> {
    (0..rng.random_range(least..least + 5)).map(|_| make(rng)).collect()
}

pub fn cluster(rng: &mut StdRng) -> ClusterId {
    ClusterId(rng.random())
}

pub fn user(rng: &mut StdRng) -> UserId {
    UserId { cluster: cluster(rng), number: number(rng) }
}

pub fn device(rng: &mut StdRng) -> DeviceId {
    DeviceId(rng.random())
}

pub fn conversation(rng: &mut StdRng) -> ConversationId {
    ConversationId::new(rng.random(), number(rng))
}

fn message_id(rng: &mut StdRng) -> MessageId {
    let origin = cluster(rng);
    let device = device(rng);
    MessageId { origin, device, group: rng.random(), number: number(rng) }
}

fn body(rng: &mut StdRng) -> Body {
    let kind = if rng.random() { rng.random_range(0..8) } else { rng.random() };
    Body { kind, data: blob(rng, 40), refers_to: some(rng, message_id) }
}

pub fn run(rng: &mut StdRng) -> Run {
    Run {
        conversation: conversation(rng),
        first_seq: number(rng),
        at_ms: number(rng),
        sender: user(rng),
        sender_name: text(rng),
        origin: cluster(rng),
        device: device(rng),
        group: rng.random(),
        first_number: number(rng),
        bodies: list(rng, 1, body),
    }
}

/// Consecutive runs in one conversation, from `first_seq` on.
pub fn runs(rng: &mut StdRng, conversation: ConversationId, first_seq: u64) -> Vec<Run> {
    let mut next = first_seq;
    let mut runs = list(rng, 1, run);
    for run in &mut runs {
        (run.conversation, run.first_seq) = (conversation, next);
        next = run.last_seq() + 1;
    }
    runs
}

fn target(rng: &mut StdRng) -> Target {
    if rng.random() { Target::User(user(rng)) } else { Target::Conversation(conversation(rng)) }
}

fn refusal(rng: &mut StdRng) -> Refusal {
    let known: Vec<Refusal> = (1..=40).filter_map(Refusal::from_code).collect();
    known[rng.random_range(0..known.len())]
}

fn address(rng: &mut StdRng) -> ServerAddress {
    let client = rng.random();
    let peer = rng.random();
    ServerAddress { seat: small(rng), host: text(rng), client, peer }
}

pub fn addresses(rng: &mut StdRng, count: usize) -> Vec<ServerAddress> {
    (0..count).map(|_| address(rng)).collect()
}

fn position(rng: &mut StdRng) -> Position {
    Position { group: rng.random(), index: number(rng) }
}

fn cursor(rng: &mut StdRng) -> Cursor {
    let cluster = some(rng, cluster).unwrap_or_default();
    let generation = number(rng);
    Cursor { cluster, generation, positions: list(rng, 0, position) }
}

fn mark_entry(rng: &mut StdRng) -> MarkEntry {
    let conversation = conversation(rng);
    let user = some(rng, user);
    MarkEntry { conversation, user, delivered: number(rng), read: number(rng) }
}

fn hello(rng: &mut StdRng) -> Hello {
    let all = [
        Purpose::Chat,
        Purpose::Where,
        Purpose::Status,
        Purpose::Link,
        Purpose::Visit,
        Purpose::Admin,
    ];
    let purpose = all[rng.random_range(0..all.len())];
    Hello {
        min: small(rng),
        max: small(rng),
        features: rng.random(),
        purpose,
        device: if purpose == Purpose::Chat { Some(device(rng)) } else { some(rng, device) },
        placed: rng.random(),
        cluster: some(rng, cluster),
        events_after: some(rng, |rng| rng.random()),
    }
}

fn credentials(rng: &mut StdRng) -> Credentials {
    Credentials {
        name: text(rng),
        password: text(rng),
        key: some(rng, |rng| rng.random()),
        invite: text(rng),
    }
}

fn send_run(rng: &mut StdRng) -> SendRun {
    let group = rng.random();
    let first_number = number(rng);
    SendRun { group, first_number, to: target(rng), bodies: list(rng, 1, body) }
}

pub fn client_msg(rng: &mut StdRng) -> ClientMsg {
    match rng.random_range(0..25) {
        0 => ClientMsg::Hello(hello(rng)),
        1 => ClientMsg::Register(credentials(rng)),
        2 => ClientMsg::Login(Credentials { invite: String::new(), ..credentials(rng) }),
        3 => ClientMsg::Token { name: text(rng), token: blob(rng, 40), signature: blob(rng, 64) },
        4 => ClientMsg::Resume {
            cursor: cursor(rng),
            have: list(rng, 0, |rng| (conversation(rng), number(rng))),
        },
        5 => ClientMsg::Send { runs: list(rng, 0, send_run), confirmed: rng.random() },
        6 => ClientMsg::Mark(list(rng, 0, mark_entry)),
        7 => ClientMsg::Fetch(Fetch {
            request: small(rng),
            conversation: conversation(rng),
            from: rng.random(),
            to: rng.random(),
            current: rng.random(),
        }),
        8 => ClientMsg::Lookup { request: small(rng), name: text(rng) },
        9 => ClientMsg::Devices { request: small(rng) },
        10 => ClientMsg::Revoke { request: small(rng), device: device(rng) },
        11 => ClientMsg::ChangePassword(ChangePassword {
            request: small(rng),
            old: text(rng),
            new: text(rng),
            keep_devices: rng.random(),
        }),
        23 => ClientMsg::IrcAccess { request: small(rng) },
        24 => ClientMsg::NewToken { request: small(rng), token: new_token(rng) },
        12 => ClientMsg::Certify { request: small(rng) },
        13 => ClientMsg::Visit { certificate: certificate(rng), signature: blob(rng, 64) },
        14 => {
            let room = conversation(rng);
            let action = rooms::action(rng);
            ClientMsg::ChangeRoom { request: small(rng), room, action }
        }
        15 => ClientMsg::Rooms { request: small(rng), search: text(rng), after: text(rng) },
        16 => {
            let room = conversation(rng);
            let after = some(rng, user);
            ClientMsg::Members { request: small(rng), room, after }
        }
        17 => {
            let conversation = conversation(rng);
            let message = message_id(rng);
            ClientMsg::FetchMessage { request: small(rng), conversation, message }
        }
        18 => ClientMsg::Search(Search {
            request: small(rng),
            words: list(rng, 0, text),
            author: text(rng),
            place: text(rng),
            after_ms: rng.random(),
            before_ms: rng.random(),
            limit: rng.random(),
        }),
        19 => ClientMsg::StopSearch { request: small(rng) },
        20 => ClientMsg::SetPresence { visible: rng.random(), others: rng.random() },
        21 => ClientMsg::Writing(conversation(rng)),
        _ => ClientMsg::Ping(rng.random()),
    }
}

fn certificate(rng: &mut StdRng) -> DeviceCertificate {
    DeviceCertificate {
        cluster: cluster(rng),
        user: user(rng),
        device: device(rng),
        key: rng.random(),
        until_ms: rng.random(),
        seat: small(rng),
        signature: blob(rng, 200),
    }
}

fn cluster_state(rng: &mut StdRng) -> ClusterState {
    let live = small(rng);
    let voters = small(rng);
    ClusterState { leader: some(rng, small), term: rng.random(), live, voters }
}

fn welcome(rng: &mut StdRng) -> Welcome {
    Welcome {
        version: small(rng),
        features: rng.random(),
        cluster: some(rng, cluster).unwrap_or_default(),
        cluster_name: text(rng),
        generation: number(rng),
        seat: small(rng),
        servers: list(rng, 0, address),
        state: cluster_state(rng),
        began_ms: rng.random(),
        former: list(rng, 0, cluster),
        challenge: some(rng, |rng| rng.random()).unwrap_or_default(),
    }
}

fn where_(rng: &mut StdRng) -> Where {
    Where {
        cluster: cluster(rng),
        cluster_name: text(rng),
        leader: some(rng, address),
        servers: list(rng, 0, address),
        term: rng.random(),
        generation: number(rng),
    }
}

fn outcome_run(rng: &mut StdRng) -> OutcomeRun {
    let outcome = if rng.random() {
        Outcome::Refused(refusal(rng))
    } else {
        let conversation = conversation(rng);
        let at_ms = number(rng);
        match some(rng, number) {
            Some(first_seq) => Outcome::Committed { conversation, first_seq, at_ms },
            None => Outcome::Accepted { conversation, at_ms },
        }
    };
    OutcomeRun { first_number: number(rng), count: small(rng), outcome }
}

fn ack(rng: &mut StdRng) -> Ack {
    Ack {
        group: rng.random(),
        upto: rng.random(),
        outcomes: list(rng, 0, outcome_run),
        expected: some(rng, number),
        index: rng.random(),
    }
}

fn member(rng: &mut StdRng) -> Member {
    let user = user(rng);
    let name = text(rng);
    let role = rooms::role(rng);
    Member { user, name, delivered: number(rng), read: number(rng), role }
}

fn info(rng: &mut StdRng) -> ConversationInfo {
    ConversationInfo {
        id: conversation(rng),
        kind: if rng.random() { Kind::Direct } else { Kind::Room },
        members: list(rng, 0, member),
        last_seq: rng.random(),
        title: text(rng),
        last_at_ms: rng.random(),
        room: some(rng, rooms::info),
    }
}

fn peer_view(rng: &mut StdRng) -> PeerView {
    PeerView {
        seat: small(rng),
        live: rng.random(),
        heard_ms: some(rng, number),
        round_trip_us: some(rng, number),
        matched: some(rng, number),
        refusal: text(rng),
    }
}

fn member_view(rng: &mut StdRng) -> MemberView {
    MemberView {
        raft_id: number(rng),
        server: address(rng),
        voter: rng.random(),
        held: rng.random(),
    }
}

fn elections(rng: &mut StdRng) -> Elections {
    let last = |rng: &mut StdRng| LastLeader {
        seat: small(rng),
        term: number(rng),
        lost_at_ms: number(rng),
        cause: code(rng, &Cause::ALL),
    };
    Elections {
        started: number(rng),
        won: number(rng),
        changes: number(rng),
        changes_15m: number(rng),
        leaderless_ms: some(rng, number),
        leaderless_total_ms: number(rng),
        last_leader: some(rng, last),
    }
}

fn load(rng: &mut StdRng) -> Load {
    Load {
        cpu_ms: number(rng),
        disk_free: number(rng),
        disk_total: number(rng),
        fsync_p99_us: some(rng, number),
        fsync_pending_ms: some(rng, number),
        commit_p99_us: some(rng, number),
        log_bytes: number(rng),
        snapshot_at_ms: some(rng, number),
        accepted: number(rng),
        delivered: number(rng),
    }
}

fn event(rng: &mut StdRng) -> Event {
    Event {
        id: number(rng),
        at_ms: number(rng),
        seat: small(rng),
        term: number(rng),
        kind: code(rng, &EventKind::ALL),
        peer: some(rng, small),
        granted: some(rng, |rng| rng.random()),
        cause: code(rng, &Cause::ALL),
        took_ms: some(rng, number),
        text: text(rng),
        same_leader: rng.random(),
    }
}

fn status(rng: &mut StdRng) -> Status {
    Status {
        seat: small(rng),
        role: code(rng, &Role::ALL),
        term: rng.random(),
        vote: some(rng, small),
        last_term: rng.random(),
        last_index: rng.random(),
        commit: rng.random(),
        applied: rng.random(),
        leader: some(rng, small),
        sessions: rng.random(),
        cluster: cluster(rng),
        cluster_name: text(rng),
        generation: rng.random(),
        servers: list(rng, 0, address),
        voters: small(rng),
        live: small(rng),
        store: text(rng),
        version: text(rng),
        snapshot_index: rng.random(),
        hash: blob(rng, 32),
        heartbeat_age_ms: some(rng, |rng| rng.random_range(0..3)),
        quorum_ack_age_ms: some(rng, |rng| rng.random_range(0..3)),
        raft_id: rng.random(),
        links: list(rng, 0, small),
        fsyncs: rng.random(),
        resident_bytes: rng.random(),
        ready: some(rng, |rng| rng.random()),
        reasons: list(rng, 0, text),
        why: text(rng),
        now_ms: rng.random(),
        uptime_ms: rng.random(),
        draining: rng.random(),
        peers: list(rng, 0, peer_view),
        members: list(rng, 0, member_view),
        elections: elections(rng),
        load: load(rng),
        events: list(rng, 0, event),
        build: text(rng),
        certificate_until_ms: rng.random::<bool>().then(|| rng.random()),
        clusters: list(rng, 0, views::link_view),
        format: rng.random(),
        known_format: rng.random(),
        format_since_ms: rng.random(),
        space: rng.random::<bool>().then(|| space_status(rng)),
        registration: rng.random::<u8>().to_string(),
        backup_at_ms: rng.random::<bool>().then(|| rng.random()),
        is_copy: rng.random(),
        shards: rng.random::<bool>().then(|| views::shards(rng)),
    }
}

fn device_info(rng: &mut StdRng) -> DeviceInfo {
    DeviceInfo {
        id: device(rng),
        added_at_ms: rng.random(),
        seen_at_ms: rng.random(),
        revoked: rng.random(),
        own: rng.random(),
    }
}

pub fn server_msg(rng: &mut StdRng) -> ServerMsg {
    let request = small(rng);
    let retry_after_ms = small(rng);
    match rng.random_range(0..28) {
        0 => ServerMsg::Welcome(welcome(rng)),
        1 => ServerMsg::Redirect(address(rng)),
        2 => ServerMsg::Where(where_(rng)),
        3 => ServerMsg::Status(Box::new(status(rng))),
        4 => ServerMsg::Refused { request, refusal: refusal(rng), text: text(rng) },
        5 => ServerMsg::Authenticated { user: user(rng), name: text(rng), token: blob(rng, 40) },
        6 => ServerMsg::Ready(Ready {
            sends: list(rng, 0, |rng| (rng.random(), rng.random())),
            window: rng.random(),
            window_bytes: rng.random(),
            cursor: cursor(rng),
        }),
        7 => ServerMsg::Conversations(list(rng, 0, info)),
        8 => ServerMsg::Push { runs: list(rng, 0, run), index: rng.random() },
        9 => ServerMsg::Ack(ack(rng)),
        10 => ServerMsg::Marked(list(rng, 0, mark_entry)),
        11 => ServerMsg::History {
            request,
            conversation: conversation(rng),
            from: rng.random(),
            to: rng.random(),
            runs: list(rng, 0, run),
        },
        12 => {
            let conversation = some(rng, conversation);
            ServerMsg::Found { request, user: user(rng), name: text(rng), conversation }
        }
        13 => ServerMsg::Busy { retry_after_ms },
        14 => ServerMsg::GoAway { retry_after_ms, text: text(rng) },
        15 => ServerMsg::Pong(rng.random()),
        16 => ServerMsg::Devices { request, devices: list(rng, 0, device_info) },
        17 => ServerMsg::Done { request },
        18 => ServerMsg::Certified { request, certificate: certificate(rng) },
        27 => ServerMsg::IrcAccess { request, access: irc_access(rng) },
        19 => ServerMsg::Visiting,
        20 => ServerMsg::RoomList { request, rooms: list(rng, 0, info), more: rng.random() },
        21 => {
            let room = conversation(rng);
            let members = list(rng, 0, member);
            ServerMsg::MemberList { request, room, members, more: rng.random() }
        }
        22 => ServerMsg::Features(rng.random()),
        23 => {
            let runs = list(rng, 0, run);
            let back_to_ms = rng.random();
            ServerMsg::Matches(Matches { request, runs, back_to_ms, searched: rng.random() })
        }
        24 => ServerMsg::Searched { request, searched: rng.random(), more: rng.random() },
        25 => ServerMsg::Presence(presence::news(rng)),
        _ => ServerMsg::Cluster(cluster_state(rng)),
    }
}

fn space_status(rng: &mut StdRng) -> SpaceStatus {
    SpaceStatus {
        bytes: rng.random(),
        max_bytes: rng.random(),
        max_age_s: rng.random(),
        rooms_with_retention: rng.random(),
        removed: rng.random(),
        quota: rng.random(),
        users_near_quota: rng.random(),
        removal_lag_s: rng.random(),
    }
}

fn new_token(rng: &mut StdRng) -> NewToken {
    NewToken {
        device: device(rng),
        token_hash: rng.random(),
        label: text(rng),
        no_replay: rng.random(),
    }
}

fn irc_access(rng: &mut StdRng) -> IrcAccess {
    IrcAccess {
        hosts: list(rng, 0, text),
        port: rng.random(),
        tls: rng.random(),
        fingerprint: blob(rng, 32).to_vec(),
        tokens: list(rng, 0, |rng| (device(rng), text(rng))),
    }
}
