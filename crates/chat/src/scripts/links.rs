//! Random commands about other clusters: discovered, trusted or not, restored from backups, honest
//! and hostile.

use super::values::{body, device, mostly, user};
use crate::command::{
    AddRemoteUser, Command, Import, ObserveCluster, Register, Send, Target, TrustCluster,
};
use crate::feature::Feature;
use crate::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Group, LoginId, Seq, UserId};
use crate::links::{
    Export, Imported, Link, LinkFeatures, MarkedMessage, Marks, Messages, RoomExport, RoomUpdate,
    SharedSettings, Stop,
};
use crate::messages::{Body, Run};
use crate::refusal::Refusal;
use crate::rows::RoomRole;
use crate::state::State;
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;

/// Other clusters. The second is the first one, restored from a backup, so they have the same key.
const OTHERS: [(ClusterId, [u8; 32], &str); 4] = [
    (ClusterId([0xe1; 16]), [1; 32], "east"),
    (ClusterId([0xe2; 16]), [1; 32], "east"),
    (ClusterId([0xe3; 16]), [3; 32], "north"),
    (ClusterId([0xe4; 16]), [4; 32], "south"),
];
const NAMES: [&str; 6] = ["alice", "bob", "eve", "mallory", "Bad", ""];

fn other(rng: &mut StdRng) -> (ClusterId, [u8; 32], &'static str) {
    OTHERS[rng.random_range(0..OTHERS.len())]
}

/// A user of this or another cluster.
pub(crate) fn anyone(rng: &mut StdRng) -> UserId {
    if rng.random_bool(0.6) {
        return user(rng.random_range(0..6));
    }
    UserId { cluster: other(rng).0, number: rng.random_range(0..5) }
}

/// Registers a user with this device, who then writes to a user of another cluster.
pub fn message_to_remote_user(number: u8) -> Vec<Command> {
    let (cluster, key, name) = OTHERS[2];
    let friend = UserId { cluster, number: 1 };
    let address = "192.0.2.1:7101".to_owned();
    let first_number = 1;
    vec![
        Command::ObserveCluster(ObserveCluster { cluster, name: name.to_owned(), key, address }),
        Command::Trust(TrustCluster { cluster, key, alias: name.to_owned() }),
        Command::AddRemoteUser(AddRemoteUser { cluster, user: friend, name: "bob".to_owned() }),
        Command::Register(Register {
            name: "writer".to_owned(),
            password_hash: "$argon2id$".to_owned(),
            device: device(number),
            token_hash: [number; 32],
            device_key: Bytes::new(),
            session: LoginId([number; 16]),
            invite: None,
            proof: Default::default(),
        }),
        Command::Send(Send {
            device: device(number),
            epoch: 1,
            group: 0,
            first_number,
            confirmed: 0,
            to: Target::User(friend),
            bodies: vec![Body::text("over there")],
        }),
    ]
}

/// Commands at the beginning of most logs.
pub fn first(rng: &mut StdRng) -> Vec<Command> {
    let mut all = Vec::new();
    for (cluster, key, name) in [OTHERS[0], OTHERS[2]] {
        if rng.random_bool(0.8) {
            all.push(Command::ObserveCluster(observation(rng, cluster, key, name)));
            all.push(Command::Trust(TrustCluster { cluster, key, alias: name.to_owned() }));
        }
    }
    all
}

fn observation(rng: &mut StdRng, cluster: ClusterId, key: [u8; 32], name: &str) -> ObserveCluster {
    let address = format!("192.0.2.{}:7101", rng.random_range(1..5));
    ObserveCluster { cluster, name: name.to_owned(), key, address }
}

/// A command about another cluster.
pub fn command(rng: &mut StdRng, state: &State) -> Command {
    let (cluster, key, name) = other(rng);
    let key = if rng.random_bool(0.9) { key } else { [9; 32] };
    match rng.random_range(0..30) {
        0..3 => Command::ObserveCluster(observation(rng, cluster, key, name)),
        3 => {
            let heard_ms = state.link(cluster).map_or(0, |link| link.heard_ms);
            Command::Forget { cluster, heard_ms: heard_ms + rng.random_range(0..2) }
        }
        4..7 => {
            let names = ["east", "east", "north", "south", "west", "bad name", ""];
            let random = names[rng.random_range(0..names.len())];
            let alias = if rng.random_bool(0.7) { name } else { random };
            Command::Trust(TrustCluster { cluster, key, alias: alias.to_owned() })
        }
        7 => Command::Distrust { cluster },
        8 => Command::Resume { cluster },
        9 => {
            let why = if rng.random() { Stop::OtherHistory } else { Stop::RolledBack };
            Command::StopLink { cluster, why }
        }
        10 => Command::Rewind { cluster, generation: rng.random_range(0..3) },
        11..14 => {
            let number = rng.random_range(0..5);
            let user = UserId { cluster: other(rng).0, number };
            Command::AddRemoteUser(AddRemoteUser { cluster, user, name: name_of(rng, number) })
        }
        14..16 => Command::SetLinkFeatures {
            cluster,
            features: LinkFeatures::from_bits_retain(rng.random_range(0..64)),
        },
        16 if state.supports(Feature::RestoredLinks) => {
            Command::AddFormerIds { cluster, former: vec![other(rng).0, state.meta().cluster] }
        }
        _ => Command::Import(import(rng, state)),
    }
}

fn name_of(rng: &mut StdRng, number: u64) -> String {
    let random = rng.random_range(0..NAMES.len());
    let own = usize::try_from(number).unwrap_or(0).min(3);
    NAMES[if rng.random_bool(0.9) { own } else { random }].to_owned()
}

/// An import that mostly continues where the last one ended.
pub(crate) fn import(rng: &mut StdRng, state: &State) -> Import {
    let link = state.links().choose(rng).cloned().unwrap_or_default();
    let Imported { generation, position, hash } = link.imported;
    let off = |rng: &mut StdRng| if rng.random_bool(0.1) { rng.random_range(0..3) } else { 1 };
    let count = if rng.random_bool(0.05) { 0 } else { rng.random_range(1..5) };
    Import {
        cluster: link.cluster,
        generation: if rng.random_bool(0.95) { generation } else { rng.random_range(0..3) },
        first: position + off(rng),
        before: if rng.random_bool(0.97) { hash } else { [1; 32] },
        items: (0..count).map(|_| export(rng, state, &link)).collect(),
    }
}

/// An export that mostly follows the rules.
pub fn export(rng: &mut StdRng, state: &State, link: &Link) -> Export {
    let ids = std::iter::once(&link.cluster).chain(&link.former);
    let cluster = *ids.choose(rng).unwrap_or(&link.cluster);
    let theirs = UserId { cluster, number: rng.random_range(1..5) };
    let theirs = if rng.random_bool(0.95) { theirs } else { anyone(rng) };
    let ours = if rng.random_bool(0.95) { user(rng.random_range(1..5)) } else { anyone(rng) };
    if state.supports(Feature::Rooms) && rng.random_bool(0.4) {
        return Export::Room(room_export(rng, state, theirs, ours));
    }
    if rng.random_bool(0.3) {
        let delivered = marked_message(rng, state, theirs, ours);
        let read = marked_message(rng, state, theirs, ours);
        return Export::Marks(Marks { reader: theirs, writer: ours, delivered, read });
    }
    let device = if rng.random_bool(0.95) {
        DeviceId([(theirs.number as u8) | (cluster.0[0] << 4); 16])
    } else {
        device(rng.random_range(0..9))
    };
    let last = state.sent(device, 0).map_or(0, |sent| sent.last_number);
    let first_number = match rng.random_range(0..50) {
        0..10 => rng.random_range(last.saturating_sub(5)..last.saturating_add(5)),
        10 => rng.random(),
        11 => (1 << 62) - rng.random_range(0..3),
        12 => u64::MAX - rng.random_range(0..3),
        _ => last + 1,
    };
    let count = if rng.random_bool(0.02) { 600 } else { rng.random_range(0..4) };
    Export::Messages(Messages {
        sender: theirs,
        name: name_of(rng, theirs.number),
        to: ours,
        origin: if rng.random_bool(0.97) { cluster } else { other(rng).0 },
        device,
        first_number,
        at_ms: if rng.random_bool(0.9) { state.meta().last_at_ms } else { rng.random() },
        bodies: (0..count).map(|_| body(rng)).collect(),
    })
}

/// An update, mostly valid, of a room that one of the two clusters owns.
fn room_export(rng: &mut StdRng, state: &State, theirs: UserId, ours: UserId) -> RoomExport {
    let original = ConversationId::new(0, rng.random_range(1..3));
    let own = state.rooms.keys().copied().choose(rng).unwrap_or(original);
    let change = ChangeId([rng.random_range(0..3); 16]);
    let joins = rng.random();
    let began_ms = u64::from(rng.random_bool(0.05));
    let (room, update) = match rng.random_range(0..10) {
        0..2 => {
            let names = ["ops", "general", "Bad", ""];
            let name = names[rng.random_range(0..names.len())].to_owned();
            let shared_history = rng.random();
            let is_open = rng.random_bool(0.8);
            let settings = SharedSettings { name, shared_history, is_open, ..Default::default() };
            (original, RoomUpdate::Settings(settings))
        }
        2..6 => {
            let sender = if rng.random_bool(0.7) { theirs } else { ours };
            let run = run(rng, state, sender);
            (
                original,
                RoomUpdate::Posted {
                    run,
                    members: rng.random_range(0..30),
                    may_mention_all: rng.random(),
                    is_relayed: rng.random(),
                },
            )
        }
        6 => {
            let roles = [RoomRole::None, RoomRole::Invited, RoomRole::Member, RoomRole::Owner];
            let role = roles[rng.random_range(0..roles.len())];
            (original, RoomUpdate::Role { user: ours, role, answers: change })
        }
        7 => {
            let device = device(rng.random_range(0..9));
            let first_number = state.sent(device, 0).map_or(1, |sent| sent.last_number);
            let count = rng.random_range(0..3);
            let refusal = Refusal::Banned;
            (original, RoomUpdate::Refused { device, first_number, count, refusal })
        }
        8 => (own, RoomUpdate::Written(run(rng, state, theirs))),
        _ if rng.random_bool(0.3) => {
            let name = ["", "zoe", "Bad"][rng.random_range(0..3)].to_owned();
            (own, RoomUpdate::Renamed { user: if joins { theirs } else { ours }, name })
        }
        _ => {
            let name = name_of(rng, theirs.number);
            (own, RoomUpdate::Moved { user: theirs, name, joins, change })
        }
    };
    RoomExport { began_ms, room, update }
}

/// Messages of a user for a room, mostly with the next numbers of their device.
fn run(rng: &mut StdRng, state: &State, sender: UserId) -> Run {
    let own = device(u8::try_from(sender.number).unwrap_or(0));
    let theirs = DeviceId([(sender.number as u8) | (sender.cluster.0[0] << 4); 16]);
    let device = if state.is_local(sender) { own } else { theirs };
    let sent = state.sent(device, 0);
    let pending = sent.and_then(|sent| sent.unplaced.first()).map(|pending| pending.first_number);
    let next = sent.map_or(1, |sent| sent.last_number + 1);
    let bodies = (0..rng.random_range(1..4)).map(|_| body(rng)).collect();
    Run {
        conversation: ConversationId::default(),
        first_seq: Seq(1),
        at_ms: state.meta().last_at_ms,
        sender,
        sender_name: name_of(rng, sender.number),
        origin: sender.cluster,
        device,
        group: if rng.random_bool(0.9) { 0 } else { Group::MAX },
        first_number: mostly(rng, pending, 0.8).unwrap_or(next),
        bodies,
    }
}

/// A random message for a read marker to refer to.
fn marked_message(
    rng: &mut StdRng,
    state: &State,
    reader: UserId,
    writer: UserId,
) -> Option<MarkedMessage> {
    if rng.random_bool(0.2) {
        return rng.random_bool(0.5).then(|| MarkedMessage {
            device: device(rng.random_range(0..9)),
            number: rng.random(),
        });
    }
    let direct = state.conversation(state.direct(reader, writer)?)?;
    let run = direct.row.trail.iter().choose(rng)?;
    Some(MarkedMessage {
        device: run.device,
        number: run.first_number + rng.random_range(0..=run.count),
    })
}
