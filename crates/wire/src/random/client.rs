//! Random messages between clients and servers.

use super::parts::{address, target};
use super::status::status;
use super::{
    blob, body, cluster, conversation, device, list, message_id, number, presence, refusal, role,
    rooms, run, small, some, text, user,
};
use crate::message::{
    Ack, ChangePassword, ClientMsg, ClusterState, ConversationInfo, Credentials, Cursor,
    DeviceCertificate, DeviceInfo, Fetch, Hello, IrcAccess, MarkEntry, Matches, Member, NewToken,
    OutcomeRun, Purpose, Ready, Search, SendRun, ServerMsg, Welcome, Where,
};
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::Position;
use rustchat_chat::rows::Kind;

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
    let role = role(rng);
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
        25 => ServerMsg::Presence(presence::update(rng)),
        _ => ServerMsg::Cluster(cluster_state(rng)),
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
