//! A log of format 1 gives the same rows as before there were rooms.

use super::{next_hash, rows};
use bytes::Bytes;
use rustchat_chat::command::{
    AddRemoteUser, Advance, Attach, Command, Import, ObserveCluster, Register, Send, Target,
    TrustCluster,
};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LogIndex, LoginId, Seq, UserId};
use rustchat_chat::links::{Export, Messages};
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::rows::Registration;
use rustchat_chat::state::State;

/// As this test prints it with the code from before there were rooms.
const HASH_BEFORE_ROOMS: &str = "5f73d91ef4803cbe1024f4011c46252bfdaf2937563eb3db4376b22845c83092";

const WEST: ClusterId = ClusterId([1; 16]);
const EAST: ClusterId = ClusterId([2; 16]);
const ALICE: UserId = UserId { cluster: WEST, number: 1 };
const BOB: UserId = UserId { cluster: WEST, number: 2 };
const CAROL: UserId = UserId { cluster: EAST, number: 1 };

fn register(name: &str, number: u8) -> Command {
    Command::Register(Register {
        name: name.to_owned(),
        password_hash: "$argon2id$".to_owned(),
        device: DeviceId([number; 16]),
        token_hash: [number; 32],
        device_key: Bytes::new(),
        session: LoginId([number; 16]),
        invite: None,
        proof: Default::default(),
    })
}

/// Messages of Alice.
fn send(first_number: u64, to: Target, texts: &[&str]) -> Command {
    let device = DeviceId([1; 16]);
    let bodies = texts.iter().map(|text| Body::text(*text)).collect();
    Command::Send(Send { device, epoch: 0, group: 0, first_number, confirmed: 0, to, bodies })
}

fn users() -> Vec<Command> {
    let found = Command::InitCluster { cluster: WEST, name: "west".to_owned() };
    vec![found, register("alice", 1), register("bob", 2), register("bob", 3)]
}

/// Refused messages are rows, too. Those of kind 2 have no meaning in direct conversations.
fn talk() -> Vec<Command> {
    let conversation = ConversationId(1);
    let note = Body::new(BodyKind::Note, "left", None);
    let mut last = send(5, Target::User(BOB), &[]);
    if let Command::Send(send) = &mut last {
        send.bodies.push(note);
    }
    vec![
        send(1, Target::User(BOB), &["@bob hello", "", "again"]),
        send(4, Target::Conversation(ConversationId(9)), &["nowhere"]),
        last,
        Command::Marks(vec![Advance {
            user: BOB,
            conversation,
            delivered: Seq(2),
            read: Seq(1),
            notes: None,
        }]),
    ]
}

fn other_cluster() -> Vec<Command> {
    let name = "east".to_owned();
    let key = [7; 32];
    let address = "192.0.2.1:7101".to_owned();
    let messages = Messages {
        sender: CAROL,
        name: "carol".to_owned(),
        to: ALICE,
        origin: EAST,
        device: DeviceId([9; 16]),
        first_number: 1,
        at_ms: 2_500,
        bodies: vec![Body::text("from the east")],
    };
    vec![
        Command::ObserveCluster(ObserveCluster { cluster: EAST, name: name.clone(), key, address }),
        Command::Trust(TrustCluster { cluster: EAST, key, alias: name }),
        Command::AddRemoteUser(AddRemoteUser {
            cluster: EAST,
            user: CAROL,
            name: "carol".to_owned(),
        }),
        send(6, Target::User(CAROL), &["to the east"]),
        Command::Import(Import {
            cluster: EAST,
            generation: 0,
            first: 1,
            before: [0; 32],
            items: vec![Export::Messages(messages)],
        }),
    ]
}

fn later() -> Vec<Command> {
    let device = DeviceId([2; 16]);
    let session = LoginId([8; 16]);
    vec![
        Command::Attach(Attach { device, token_hash: [2; 32], session, after: 1 }),
        Command::SetRegistration(Registration::Closed),
        register("dave", 4),
        Command::Recover { generation: 2, skip: 10 },
    ]
}

#[test]
fn a_log_of_format_1_gives_unchanged_rows() {
    let mut state = State::default();
    let mut hash = [0; 32];
    let log = [users(), talk(), other_cluster(), later()];
    for (index, commands) in (1..).zip(&log) {
        let writes = state.apply(1_000 * index, commands).writes;
        let rows: Vec<_> = writes.iter().flat_map(|write| rows(LogIndex(index), write)).collect();
        hash = next_hash(&hash, &rows);
    }
    assert_eq!(state.conversations_of(ALICE).count(), 2, "each command has had its effect");
    assert_eq!(hex::encode(hash), HASH_BEFORE_ROOMS);
}
