//! Assigns slots to servers by weighted rendezvous hashing with bounded shares.
//!
//! Each slot goes to the servers with the best scores for it. With several copies that alone gives
//! small servers too much: with capacities 4, 4, 2, 1, 1 and three copies, a third more than their
//! share. So slots are then passed on, at the least cost, until every server has exactly its share.
//! A slot that would have to be copied costs more than any score, so as few as possible move.

use rustchat_chat::shards::{Holder, SLOTS, Slot, Slots};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Costs of assigning a slot to a server that does not hold it, and to one that the current plan
/// does not assign it to. Each exceeds the sum of all smaller ones.
const NOT_HELD: i64 = 1 << 50;
const NOT_PLANNED: i64 = 1 << 38;
/// Scores are multiplied by this, so that sums of them are exact.
const SCORE_UNIT: f64 = 1e6;

/// The slots of each server. Every slot is on `copies` of them, or on all if there are fewer.
pub(super) fn assign(servers: &[Holder], copies: usize) -> Vec<Slots> {
    let copies = copies.min(servers.len());
    let costs = |server| (0..=Slot::MAX).map(|slot| cost(server, slot)).collect();
    let mut all: Vec<Candidate> = (servers.iter().zip(shares(servers, copies)))
        .map(|(server, share)| Candidate { share, costs: costs(server), slots: Slots::NONE })
        .collect();
    for slot in 0..=Slot::MAX {
        let mut ranked: Vec<&mut Candidate> = all.iter_mut().collect();
        ranked.sort_by_key(|one| one.cost(slot));
        ranked.into_iter().take(copies).for_each(|one| one.slots.set(slot, true));
    }
    while pass_on(&mut all).is_some() {}
    all.into_iter().map(|one| one.slots).collect()
}

/// Whether the current plan already gives each server exactly its share.
pub(super) fn fits(servers: &[Holder], copies: usize) -> bool {
    let shares = shares(servers, copies.min(servers.len()));
    servers.iter().map(|server| server.planned.len()).eq(shares)
}

struct Candidate {
    share: u32,
    /// By slot.
    costs: Vec<i64>,
    slots: Slots,
}

impl Candidate {
    fn cost(&self, slot: Slot) -> i64 {
        self.costs[usize::from(slot)]
    }
}

fn weight(server: &Holder) -> f64 {
    f64::from(server.capacity.max(1))
}

fn cost(server: &Holder, slot: Slot) -> i64 {
    let hash = xxh3_64_with_seed(&[slot], server.raft_id.node_id().0.into());
    let uniform = ((hash >> 32) + 1) as f64 / (1_u64 << 32) as f64;
    let score = (-uniform.ln() / weight(server) * SCORE_UNIT) as i64;
    score
        + i64::from(!server.held.contains(slot)) * NOT_HELD
        + i64::from(!server.planned.contains(slot)) * NOT_PLANNED
}

/// How many slots each server gets: by capacity, and at most all. This is Webster's method, so no
/// server gets more because another one was added.
fn shares(servers: &[Holder], copies: usize) -> Vec<u32> {
    let mut shares = vec![0_u32; servers.len()];
    for _ in 0..copies * SLOTS {
        let open = shares.iter_mut().zip(servers).filter(|(share, _)| (**share as usize) < SLOTS);
        let claims = open.map(|(share, one)| (weight(one) / f64::from(2 * *share + 1), share));
        if let Some((_, share)) = claims.max_by(|a, b| a.0.total_cmp(&b.0)) {
            *share += 1;
        }
    }
    shares
}

/// Takes one slot from a server above its share and gives one to a server below it, by the cheapest
/// chain of servers (Bellman-Ford). `None` if all have their shares.
fn pass_on(all: &mut [Candidate]) -> Option<()> {
    let first = all.iter().position(|one| one.slots.len() > one.share)?;
    let mut steps = Vec::new();
    for (from, giver) in all.iter().enumerate() {
        for (to, taker) in all.iter().enumerate() {
            let slots = (giver.slots - taker.slots).iter();
            let cheapest = slots.map(|slot| (taker.cost(slot) - giver.cost(slot), slot)).min();
            steps.extend(cheapest.map(|(cost, slot)| (from, to, slot, cost)));
        }
    }
    // For each server: the cost of the chain up to it, the server before it, and the slot.
    let mut chains: Vec<Option<(i64, usize, Slot)>> = vec![None; all.len()];
    chains[first] = Some((0, first, 0));
    for &(from, to, slot, cost) in (1..all.len()).flat_map(|_| &steps) {
        if let Some((before, ..)) = chains[from]
            && chains[to].is_none_or(|(cheapest, ..)| before + cost < cheapest)
        {
            chains[to] = Some((before + cost, from, slot));
        }
    }
    let below = (0..all.len()).filter(|n| all[*n].slots.len() < all[*n].share);
    let (_, mut to) = below.filter_map(|n| Some((chains[n]?.0, n))).min()?;
    while to != first {
        let (_, from, slot) = chains[to]?;
        all[to].slots.set(slot, true);
        all[from].slots.set(slot, false);
        to = from;
    }
    Some(())
}
