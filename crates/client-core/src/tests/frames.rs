//! The frames of the server in these tests.

use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LogIndex, NodeId, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_wire::message::{
    Ack, ConversationInfo, Member, OutcomeRun, Reply, ServerAddress, Welcome,
};
use std::ops::RangeInclusive;

pub(super) const CLUSTER: ClusterId = ClusterId([1; 16]);
/// The device under test.
pub(super) const ALICE: DeviceId = DeviceId([0xa; 16]);
pub(super) const BOB: UserId = UserId { cluster: CLUSTER, number: 2 };
/// The conversation of Alice and Bob.
pub(super) const DIRECT: ConversationId = ConversationId(1);

pub(super) fn welcome() -> Welcome {
    Welcome {
        version: 1,
        cluster: CLUSTER,
        cluster_name: "west".into(),
        generation: 1,
        node_id: NodeId(1),
        servers: vec![ServerAddress::default()],
        ..Welcome::default()
    }
}

/// Announces [`DIRECT`], which both have read up to `read`.
pub(super) fn conversation(read: u64, last_seq: u64) -> Reply {
    let member = |(number, name): (u64, &str)| Member {
        user: UserId { cluster: CLUSTER, number },
        name: name.to_owned(),
        delivered: Seq(read),
        read: Seq(read),
        role: RoomRole::None,
        since: Seq::ZERO,
    };
    Reply::Conversations(vec![ConversationInfo {
        id: DIRECT,
        kind: Kind::Direct,
        members: [(1, "alice"), (2, "bob")].map(member).into(),
        last_seq: Seq(last_seq),
        title: String::new(),
        last_at_ms: 1,
        removed_upto: Seq::ZERO,
        room: None,
    }])
}

/// Messages of Bob. Each has its seq as its text, padded to `bytes`.
pub(super) fn of_bob(seqs: RangeInclusive<u64>, bytes: usize) -> Run {
    Run {
        conversation: DIRECT,
        first_seq: Seq(*seqs.start()),
        at_ms: 1,
        sender: BOB,
        sender_name: "bob".into(),
        origin: CLUSTER,
        device: DeviceId([0xb; 16]),
        group: 0,
        first_number: *seqs.start(),
        bodies: seqs.map(|seq| Body::text(format!("{seq:bytes$}"))).collect(),
    }
}

pub(super) fn push(run: Run) -> Reply {
    Reply::Push { runs: vec![run], index: LogIndex(1) }
}

pub(super) fn ack(first_number: u64, count: u32, outcome: Outcome) -> Reply {
    let outcomes = vec![OutcomeRun { first_number, count, outcome }];
    let upto = first_number + u64::from(count) - 1;
    Reply::Ack(Ack { upto, outcomes, ..Ack::default() })
}

pub(super) const fn committed(first_seq: u64) -> Outcome {
    Outcome::Committed { conversation: DIRECT, first_seq: Seq(first_seq), at_ms: 1 }
}
