//! Random values that follow no rule of the chat, for decoders and hostile imports.

use crate::ids::{ChangeId, ClusterId, ConversationId, DeviceId, MessageId, Seq, UserId};
use crate::links::{
    Export, MarkedMessage, Marks, Messages, RoomExport, RoomUpdate, SharedSettings, TurnedDown,
};
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rows::RoomRole;
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;

/// A number of any magnitude, at least 1 and small enough to add the length of a run.
pub fn number(rng: &mut StdRng) -> u64 {
    let bits = rng.random_range(1..63);
    rng.random_range(1..=1 << bits)
}

pub fn blob(rng: &mut StdRng, most: usize) -> Bytes {
    let length = rng.random_range(0..=most);
    (0..length).map(|_| rng.random::<u8>()).collect()
}

pub fn text(rng: &mut StdRng) -> String {
    (0..rng.random_range(0..12)).map(|_| rng.random::<char>()).collect()
}

pub fn some<T>(rng: &mut StdRng, make: impl Fn(&mut StdRng) -> T) -> Option<T> {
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

pub fn message_id(rng: &mut StdRng) -> MessageId {
    let origin = cluster(rng);
    let device = device(rng);
    MessageId { origin, device, group: rng.random(), number: number(rng) }
}

pub fn body(rng: &mut StdRng) -> Body {
    let kind = if rng.random() { rng.random_range(0..8) } else { rng.random() };
    Body::new(BodyKind::from_code(kind), blob(rng, 40), some(rng, message_id))
}

pub fn run(rng: &mut StdRng) -> Run {
    Run {
        conversation: conversation(rng),
        first_seq: Seq(number(rng)),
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

pub fn refusal(rng: &mut StdRng) -> Refusal {
    let known: Vec<Refusal> = (1..=40).filter_map(Refusal::from_stored_code).collect();
    known[rng.random_range(0..known.len())]
}

pub fn role(rng: &mut StdRng) -> RoomRole {
    use RoomRole::{Banned, Invited, Member, Moderator, None, Owner};
    [Banned, None, Invited, Member, Moderator, Owner][rng.random_range(0..6)]
}

/// An update of a room that two clusters share.
pub fn room_export(rng: &mut StdRng) -> RoomExport {
    let user = user(rng);
    let change = ChangeId(rng.random());
    let update = match rng.random_range(0..9) {
        0 => RoomUpdate::Settings(SharedSettings {
            name: text(rng),
            topic: text(rng),
            moderated: rng.random(),
            archived: rng.random(),
            shared_history: rng.random(),
            is_open: rng.random(),
        }),
        1 => RoomUpdate::Posted {
            run: run(rng),
            members: rng.random(),
            may_mention_all: rng.random(),
            is_relayed: rng.random(),
        },
        2 => RoomUpdate::Role { user, role: role(rng), answers: change },
        3 => RoomUpdate::Refused {
            device: device(rng),
            first_number: rng.random(),
            count: rng.random(),
            refusal: refusal(rng),
        },
        4 => RoomUpdate::Written(run(rng)),
        5 => RoomUpdate::TurnedDown(TurnedDown {
            to: user,
            origin: cluster(rng),
            device: device(rng),
            first_number: rng.random(),
            count: rng.random(),
            refusal: refusal(rng),
        }),
        6 => RoomUpdate::Erased { messages: list(rng, 0, message_id) },
        7 => RoomUpdate::Absent { users: list(rng, 0, self::user) },
        _ if rng.random() => RoomUpdate::Renamed { user, name: text(rng) },
        _ => RoomUpdate::Moved { user, name: text(rng), joins: rng.random(), change },
    };
    RoomExport { began_ms: rng.random(), room: conversation(rng), update }
}

pub fn export(rng: &mut StdRng) -> Export {
    let message = |rng: &mut StdRng| MarkedMessage { device: device(rng), number: rng.random() };
    if rng.random_bool(0.3) {
        let room = room_export(rng);
        if rng.random_bool(0.1) {
            return Export::DeletedInRoom { room, hash: rng.random() };
        }
        return Export::Room(room);
    }
    if rng.random() {
        let delivered = some(rng, message);
        let read = some(rng, message);
        return Export::Marks(Marks { reader: user(rng), writer: user(rng), delivered, read });
    }
    let messages = Messages {
        sender: user(rng),
        name: text(rng),
        to: user(rng),
        origin: cluster(rng),
        device: device(rng),
        first_number: rng.random(),
        at_ms: rng.random(),
        bodies: list(rng, 0, body),
    };
    if rng.random_bool(0.2) {
        return Export::Deleted { messages, hash: rng.random() };
    }
    Export::Messages(messages)
}
