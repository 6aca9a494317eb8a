//! Random messages between clients and servers.

use super::factors;
use super::parts::{address, target};
use super::status::status;
use super::{
    attributes, blob, body, cluster, conversation, device, files, list, log_index, message_id,
    node_id, number, presence, push_frames, refusal, role, rooms, run, seq, small, some, text,
    user,
};
use crate::message::{
    Ack, ChangePassword, ClientFeatures, ClusterState, ConversationInfo, Credentials, Cursor,
    DeviceCertificate, DeviceInfo, Fetch, FoundRoom, Hello, IrcAccess, MarkEntry, Matches, Member,
    NewToken, OutcomeRun, Purpose, Ready, Reply, Request, RoomPreview, Search, SendRun,
    ServerFeatures, Unplaced, Welcome, Where,
};
use crate::web::{DeviceLink, Pairing};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{LogIndex, Position, Seq};
use rustchat_chat::rows::Kind;
use rustchat_chat::rows::Pin;

fn position(rng: &mut StdRng) -> Position {
    Position { group: rng.random(), index: log_index(rng) }
}

fn cursor(rng: &mut StdRng) -> Cursor {
    let cluster = some(rng, cluster).unwrap_or_default();
    let generation = number(rng);
    Cursor { cluster, generation, positions: list(rng, 0, position) }
}

fn mark_entry(rng: &mut StdRng) -> MarkEntry {
    let conversation = conversation(rng);
    let user = some(rng, user);
    MarkEntry { conversation, user, delivered: seq(rng), read: seq(rng) }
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
        features: ClientFeatures::from_bits_retain(rng.random()),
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
        factor: some(rng, factors::input).unwrap_or_default(),
    }
}

fn send_run(rng: &mut StdRng) -> SendRun {
    let group = rng.random();
    let first_number = number(rng);
    SendRun { group, first_number, to: target(rng), bodies: list(rng, 1, body) }
}

pub fn request(rng: &mut StdRng) -> Request {
    let request = small(rng);
    match rng.random_range(0..42) {
        0 => Request::Hello(hello(rng)),
        1 => Request::Register(credentials(rng)),
        2 => Request::Login(Credentials { invite: String::new(), ..credentials(rng) }),
        3 => Request::Token { name: text(rng), token: blob(rng, 40), signature: blob(rng, 64) },
        4 => Request::Resume {
            cursor: cursor(rng),
            have: list(rng, 0, |rng| (conversation(rng), seq(rng))),
        },
        5 => Request::Send { runs: list(rng, 0, send_run), confirmed: rng.random() },
        6 => Request::Mark(list(rng, 0, mark_entry)),
        7 => Request::Fetch(Fetch {
            request,
            conversation: conversation(rng),
            from: Seq(rng.random()),
            to: Seq(rng.random()),
            current: rng.random(),
            with_changes: rng.random(),
        }),
        8 => Request::Lookup { request, name: text(rng) },
        9 => Request::Devices { request },
        10 => Request::Revoke { request, device: device(rng), with_descendants: rng.random() },
        11 => Request::ChangePassword(ChangePassword {
            request,
            old: text(rng),
            new: text(rng),
            keep_devices: rng.random(),
        }),
        23 => Request::IrcAccess { request },
        24 => Request::NewToken { request, token: new_token(rng) },
        12 => Request::Certify { request },
        13 => Request::Visit { certificate: certificate(rng), signature: blob(rng, 64) },
        14 => Request::ChangeRoom { request, room: conversation(rng), action: rooms::action(rng) },
        15 => Request::Rooms { request, search: text(rng), after: text(rng) },
        16 => Request::Members { request, room: conversation(rng), after: some(rng, user) },
        17 => Request::FetchMessage {
            request,
            conversation: conversation(rng),
            message: message_id(rng),
            with_changes: rng.random(),
        },
        18 => Request::Search(Search {
            request,
            words: list(rng, 0, text),
            author: text(rng),
            place: text(rng),
            after_ms: rng.random(),
            before_ms: rng.random(),
            limit: rng.random(),
            whole_words: list(rng, 0, text),
            excluded_authors: list(rng, 0, text),
            excluded_places: list(rng, 0, text),
            hide_bots: rng.random(),
            public_rooms: rng.random(),
        }),
        19 => Request::StopSearch { request },
        20 => Request::SetPresence { visible: rng.random(), others: rng.random() },
        21 => Request::Writing(conversation(rng)),
        22 => Request::Ping(rng.random()),
        25 => Request::WebUrls { request },
        26 => Request::Pair(Pairing { secret: rng.random(), key: some(rng, RngExt::random) }),
        27..30 => files::request(rng),
        30 => Request::NewDeviceLink { request, url: text(rng), code: factors::typed_code(rng) },
        31 => Request::PushInfo { request },
        32 | 33 => super::threads::request(rng),
        34 => Request::PreviewRoom { request, room: conversation(rng) },
        35 | 36 => factors::request(rng),
        _ => attributes::request(rng),
    }
}

fn certificate(rng: &mut StdRng) -> DeviceCertificate {
    DeviceCertificate {
        cluster: cluster(rng),
        user: user(rng),
        device: device(rng),
        key: rng.random(),
        until_ms: rng.random(),
        node_id: node_id(rng),
        signature: blob(rng, 200),
    }
}

fn cluster_state(rng: &mut StdRng) -> ClusterState {
    let live = small(rng);
    let voters = small(rng);
    ClusterState { leader: some(rng, node_id), term: rng.random(), live, voters }
}

fn welcome(rng: &mut StdRng) -> Welcome {
    Welcome {
        version: small(rng),
        features: ServerFeatures::from_bits_retain(rng.random()),
        cluster: some(rng, cluster).unwrap_or_default(),
        cluster_name: text(rng),
        generation: number(rng),
        node_id: node_id(rng),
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
        far_apart: rng.random(),
    }
}

fn outcome_run(rng: &mut StdRng) -> OutcomeRun {
    let outcome = if rng.random() {
        Outcome::Refused(refusal(rng))
    } else {
        let conversation = conversation(rng);
        let at_ms = number(rng);
        match some(rng, seq) {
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
        index: LogIndex(rng.random()),
    }
}

fn member(rng: &mut StdRng) -> Member {
    let user = user(rng);
    let name = text(rng);
    let role = role(rng);
    Member { user, name, delivered: seq(rng), read: seq(rng), role, since: seq(rng) }
}

fn info(rng: &mut StdRng) -> ConversationInfo {
    ConversationInfo {
        id: conversation(rng),
        kind: if rng.random() { Kind::Direct } else { Kind::Room },
        members: list(rng, 0, member),
        last_seq: Seq(rng.random()),
        title: text(rng),
        last_at_ms: rng.random(),
        room: some(rng, rooms::info),
        removed_upto: Seq(rng.random()),
    }
}

fn device_info(rng: &mut StdRng) -> DeviceInfo {
    DeviceInfo {
        id: device(rng),
        added_at_ms: rng.random(),
        seen_at_ms: rng.random(),
        revoked: rng.random(),
        own: rng.random(),
        added_by: some(rng, device),
    }
}

pub fn reply(rng: &mut StdRng) -> Reply {
    let request = small(rng);
    let retry_after_ms = small(rng);
    match rng.random_range(0..48) {
        46 | 47 => factors::reply(rng),
        0 => Reply::Welcome(welcome(rng)),
        1 => Reply::Redirect(address(rng)),
        2 => Reply::Where(where_(rng)),
        3 => Reply::Status(Box::new(status(rng))),
        4 => Reply::RequestRefused { request, refusal: refusal(rng), text: text(rng) },
        5 => Reply::Authenticated { user: user(rng), name: text(rng), token: blob(rng, 40) },
        6 => Reply::Ready(Ready {
            sends: list(rng, 0, |rng| (rng.random(), rng.random())),
            window: rng.random(),
            window_bytes: rng.random(),
            cursor: cursor(rng),
        }),
        7 => Reply::Conversations(list(rng, 0, info)),
        8 => Reply::Push { runs: list(rng, 0, run), index: LogIndex(rng.random()) },
        9 => Reply::Ack(ack(rng)),
        10 => Reply::Marked(list(rng, 0, mark_entry)),
        11 => Reply::History {
            request,
            conversation: conversation(rng),
            from: Seq(rng.random()),
            to: Seq(rng.random()),
            runs: list(rng, 0, run),
        },
        12 => {
            let conversation = some(rng, conversation);
            Reply::Found { request, user: user(rng), name: text(rng), conversation }
        }
        13 => Reply::Busy { retry_after_ms },
        14 => Reply::GoAway { retry_after_ms, text: text(rng) },
        15 => Reply::Pong(rng.random()),
        16 => Reply::Devices { request, devices: list(rng, 0, device_info) },
        17 => Reply::Done { request },
        18 => Reply::Certified { request, certificate: certificate(rng) },
        27 => Reply::IrcAccess { request, access: irc_access(rng) },
        19 => Reply::Visiting,
        20 => Reply::RoomList { request, rooms: list(rng, 0, info), more: rng.random() },
        21 => {
            let room = conversation(rng);
            let members = list(rng, 0, member);
            Reply::MemberList {
                request,
                room,
                members,
                more: rng.random(),
                open_topic: some(rng, RngExt::random),
                voiced: list(rng, 0, user),
            }
        }
        22 => Reply::Features(ServerFeatures::from_bits_retain(rng.random())),
        23 => {
            let runs = list(rng, 0, run);
            let back_to_ms = rng.random();
            let room = |rng: &mut StdRng| FoundRoom {
                id: conversation(rng),
                name: text(rng),
                is_archived: rng.random(),
            };
            let rooms = list(rng, 0, room);
            Reply::Matches(Matches { request, runs, back_to_ms, searched: rng.random(), rooms })
        }
        24 => Reply::Searched { request, searched: rng.random(), more: rng.random() },
        25 => Reply::Presence(presence::update(rng)),
        26 => Reply::Cluster(cluster_state(rng)),
        28 => Reply::SessionRefused { refusal: refusal(rng), text: text(rng) },
        29 => Reply::Warning { cause: refusal(rng), text: text(rng) },
        30 => Reply::AdminAccepted,
        31 => Reply::WebUrls { request, urls: list(rng, 0, text), complete: rng.random() },
        32..35 => files::reply(rng),
        35 => Reply::DeviceLink(DeviceLink {
            request,
            link: text(rng),
            device: device(rng),
            valid_ms: rng.random(),
            qr_width: rng.random(),
            qr: blob(rng, 64),
        }),
        36 => Reply::PushInfo(push_frames::info(rng)),
        41..44 => super::threads::reply(rng),
        45 => Reply::RoomPreview(RoomPreview {
            request,
            room: info(rng),
            pins: list(rng, 0, |rng| Pin { message: message_id(rng), seq: seq(rng) }),
        }),
        44 => Reply::Skipped {
            conversation: conversation(rng),
            from: Seq(rng.random()),
            to: Seq(rng.random()),
            unplaced: some(rng, |rng| Unplaced { outcomes: ack(rng).outcomes }),
        },
        _ => attributes::reply(rng),
    }
}

fn new_token(rng: &mut StdRng) -> NewToken {
    NewToken {
        code: factors::typed_code(rng),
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
