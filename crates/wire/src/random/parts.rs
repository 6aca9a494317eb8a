//! Random parts of messages and rows.

use super::{conversation, device, list, number, run, text, user};
use crate::message::{IrcServer, ServerAddress};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, LogIndex, MessageId, NodeId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::Pin;

pub fn node_id(rng: &mut StdRng) -> NodeId {
    NodeId(small(rng))
}

pub fn log_index(rng: &mut StdRng) -> LogIndex {
    LogIndex(number(rng))
}

pub fn seq(rng: &mut StdRng) -> Seq {
    Seq(number(rng))
}

pub fn small(rng: &mut StdRng) -> u32 {
    rng.random_range(1..=1 << 20)
}

/// Consecutive runs in one conversation, from `first_seq` on.
pub fn runs(rng: &mut StdRng, conversation: ConversationId, first_seq: Seq) -> Vec<Run> {
    let mut next = first_seq;
    let mut runs = list(rng, 1, run);
    for run in &mut runs {
        run.conversation = conversation;
        run.first_seq = next;
        next = run.last_seq().next();
    }
    runs
}

pub fn addresses(rng: &mut StdRng, count: usize) -> Vec<ServerAddress> {
    (0..count).map(|_| address(rng)).collect()
}

pub(super) fn target(rng: &mut StdRng) -> Target {
    if rng.random() { Target::User(user(rng)) } else { Target::Conversation(conversation(rng)) }
}

pub(super) fn address(rng: &mut StdRng) -> ServerAddress {
    let client = rng.random();
    let peer = rng.random();
    ServerAddress { node_id: node_id(rng), host: text(rng), client, peer }
}

pub(super) fn pin(rng: &mut StdRng) -> Pin {
    let origin = ClusterId(rng.random());
    let message = MessageId { origin, device: device(rng), group: 0, number: seq(rng).0 };
    Pin { message, seq: seq(rng) }
}

pub(super) fn seqs(rng: &mut StdRng) -> SeqRange {
    SeqRange::new(seq(rng), seq(rng))
}

pub(super) fn irc_server(rng: &mut StdRng) -> IrcServer {
    let fingerprint = text(rng).into_bytes();
    IrcServer { host: text(rng), port: rng.random(), tls: rng.random(), fingerprint }
}
