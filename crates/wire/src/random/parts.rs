//! Random parts of messages and rows.

use super::{conversation, list, number, run, text, user};
use crate::message::ServerAddress;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, LogIndex, NodeId, Seq};
use rustchat_chat::messages::Run;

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
        run.first_seq = next.0;
        next = run.last().next();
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
    ServerAddress { seat: small(rng), host: text(rng), client, peer }
}
