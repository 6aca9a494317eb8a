//! Random views of other clusters.

use super::{cluster, code, number, some, text};
use crate::code::{LinkConnection, LinkTrust};
use crate::shard_status::{HolderView, ShardStatus};
use crate::status::LinkView;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::shards::Slots;

pub(super) fn link_view(rng: &mut StdRng) -> LinkView {
    LinkView {
        name: text(rng),
        announced: text(rng),
        cluster: cluster(rng),
        key: text(rng),
        address: text(rng),
        heard_at_ms: number(rng),
        trust: code(rng, &LinkTrust::ALL),
        line: code(rng, &LinkConnection::ALL),
        why: text(rng),
        round_trip_us: some(rng, number),
        imported: number(rng),
        theirs: some(rng, number),
        exported: number(rng),
        taken: some(rng, number),
        taken_ms: some(rng, number),
        turned_down: number(rng),
        broken: number(rng),
    }
}

pub(super) fn shards(rng: &mut StdRng) -> ShardStatus {
    ShardStatus {
        capacity: rng.random(),
        copies: rng.random(),
        version: rng.random(),
        planned_copies: rng.random(),
        needed_copies: rng.random(),
        copied_bytes: rng.random(),
        servers: (0..rng.random_range(0..3)).map(|_| holder(rng)).collect(),
        incomplete: Slots(rng.random()),
        log_held_for: rng.random::<bool>().then(|| rng.random()),
    }
}

fn holder(rng: &mut StdRng) -> HolderView {
    HolderView {
        raft_id: rng.random(),
        node_id: rng.random(),
        capacity: rng.random(),
        is_up: rng.random(),
        is_away: rng.random(),
        is_leaving: rng.random(),
        held_bytes: rng.random(),
        wanted_bytes: rng.random(),
        missing_bytes: rng.random(),
        surplus_bytes: rng.random(),
        held: Slots(rng.random()),
        wanted: Slots(rng.random()),
    }
}
