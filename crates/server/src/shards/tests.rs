//! The planner and the map together, with servers that copy, fail and change over seeds.

use super::planner;
use super::survey::Survey;
use rand::RngExt as _;
use rustchat_chat::ids::{ConversationId, Format, LogIndex, RaftId, Seq, SeqRange};
use rustchat_chat::scripts::seeds;
use rustchat_chat::shards::{
    Holder, RANGE_MESSAGES, ShardCommand, ShardMap, Slots, ranges, slot_of,
};
use rustchat_wire::peer::progress::{Progress, ProgressReport};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

const REPAIR_AFTER: Duration = Duration::from_secs(600);

struct World {
    map: ShardMap,
    survey: Survey,
    capacities: BTreeMap<RaftId, u32>,
    down: BTreeSet<RaftId>,
    copies: u32,
    applied: u64,
    now: Instant,
}

impl World {
    fn new(capacities: &[u32], copies: u32) -> Self {
        let (map, survey, down, applied) = Default::default();
        let capacities = (1..).map(RaftId).zip(capacities.iter().copied()).collect();
        let mut world =
            Self { map, survey, capacities, down, copies, applied, now: Instant::now() };
        assert_eq!(world.settle(), 0, "all servers begin with everything");
        world
    }

    fn next(&mut self) -> Option<ShardCommand> {
        self.applied += 1;
        let applied = self.applied;
        let copies = self.copies;
        let up = self.capacities.iter().filter(|(id, _)| !self.down.contains(id));
        let answers: Vec<ProgressReport> = up
            .map(|(&raft_id, &capacity)| Progress {
                raft_id,
                applied: LogIndex(applied),
                synced: LogIndex(applied),
                purged: LogIndex::ZERO,
                capacity,
                copies,
            })
            .map(|own| ProgressReport { own, others: Vec::new() })
            .collect();
        let members = self.capacities.keys().map(|id| (*id, true));
        self.survey.on_round(members, &answers, LogIndex(applied), self.now);
        planner::next(&self.map, &self.survey, REPAIR_AFTER, 1000)
    }

    fn apply(&mut self, command: &ShardCommand) {
        self.map.apply(command, Format::CURRENT);
    }

    fn live_copies(&self, slot: u8) -> usize {
        self.map.holders(slot).filter(|one| !self.down.contains(&one.raft_id)).count()
    }

    /// Lets a server copy what it can of these slots. Returns how many it did.
    fn copy(&mut self, raft_id: RaftId, part: Slots) -> u32 {
        let missing = (self.map.stored_by(raft_id) - self.map.held_by(raft_id)) & part;
        let is_up = !self.down.contains(&raft_id);
        let can_merge = |slot| {
            self.map.holders(slot).count() == 0
                && !self.down.iter().any(|id| self.map.stored_by(*id).contains(slot))
        };
        let has_source = |slot: &u8| self.live_copies(*slot) > 0 || can_merge(*slot);
        let slots = missing.iter().filter(|slot| is_up && has_source(slot)).collect();
        self.apply(&ShardCommand::Hold { version: self.map.version, raft_id, slots });
        slots.len()
    }

    /// Returns the number of copies made.
    fn settle(&mut self) -> u32 {
        let mut copied = 0;
        for _ in 0..10 {
            let command = self.next();
            command.iter().for_each(|command| self.apply(command));
            let ids: Vec<RaftId> = self.capacities.keys().copied().collect();
            let now: u32 = ids.into_iter().map(|id| self.copy(id, Slots::ALL)).sum();
            if command.is_none() && now == 0 {
                return copied;
            }
            copied += now;
        }
        panic!("the plan keeps changing: {:?}", self.map);
    }

    fn held(&self) -> Vec<u32> {
        self.capacities.keys().map(|id| self.map.held_by(*id).len()).collect()
    }
}

#[test]
fn servers_hold_their_shares() {
    assert_eq!(World::new(&[4, 4, 2, 1, 1], 3).held(), [256, 256, 128, 64, 64]);
    assert_eq!(World::new(&[100, 1, 1, 0], 2).held(), [256, 128, 128, 0]);
    assert_eq!(World::new(&[1, 1, 0], 3).held(), [256, 256, 0]);
    assert_eq!(World::new(&[0, 0, 0, 0], 3).held(), [192; 4]);
    assert!(!World::new(&[4, 1, 1], 3).map.is_sharded());
}

#[test]
fn a_long_conversation_and_many_short_ones_fill_all_slots() {
    let long = ranges(SeqRange::new(Seq::FIRST, Seq(256 * RANGE_MESSAGES)))
        .map(|seqs| slot_of(ConversationId(7), seqs.from));
    assert_eq!(long.collect::<Slots>(), Slots::ALL);
    assert_eq!(
        (9..265).map(|id| slot_of(ConversationId(id), Seq(1))).collect::<Slots>(),
        Slots::ALL
    );
    // Stored data depends on these.
    assert_eq!(
        [1, 16_384, 16_385].map(|seq| slot_of(ConversationId(3), Seq(seq))),
        [215, 215, 216]
    );
}

#[test]
fn a_new_server_copies_its_share_and_nothing_else_moves() {
    seeds(10, |rng| {
        let capacities: Vec<u32> = (0..5).map(|_| rng.random_range(1..=8)).collect();
        let mut world = World::new(&capacities, rng.random_range(1..=4));
        world.capacities.insert(RaftId(6), rng.random_range(1..=4));
        assert_eq!(world.settle(), world.map.held_by(RaftId(6)).len());
    });
}

#[test]
fn a_server_that_rejoins_gets_the_slots_of_its_predecessor() {
    let mut world = World::new(&[1; 5], 3);
    let before = world.map.held_by(RaftId(2));
    world.down.insert(RaftId(2));
    world.capacities.insert(RaftId(1002), 1);
    assert_eq!(world.next(), None, "both vote while the membership changes");
    world.capacities.remove(&RaftId(2));
    assert_eq!((world.settle(), world.map.held_by(RaftId(1002))), (before.len(), before));
}

#[test]
fn the_log_is_kept_for_a_holder_until_others_have_taken_over() {
    let mut world = World::new(&[1; 5], 3);
    let applied = world.applied;
    world.down.insert(RaftId(5));
    world.now += REPAIR_AFTER;
    assert_eq!(world.settle(), 0, "it may come back");
    assert_eq!(
        world.survey.slowest_keeper(&world.map, RaftId(1)),
        Some((LogIndex(applied), RaftId(5)))
    );
    world.now += Duration::from_secs(1);
    let plan = world.next().unwrap();
    world.apply(&plan);
    assert_eq!(
        world.survey.slowest_keeper(&world.map, RaftId(1)),
        Some((LogIndex(applied), RaftId(5)))
    );
    world.settle();
    assert_eq!(world.held(), [192, 192, 192, 192, 0]);
    assert_eq!(
        world.survey.slowest_keeper(&world.map, RaftId(1)),
        Some((LogIndex(world.applied), RaftId(2)))
    );
}

#[test]
fn a_server_that_leaves_hands_over_and_one_that_is_gone_leaves_gaps() {
    let mut world = World::new(&[1; 4], 1);
    world.apply(&ShardCommand::Leave { raft_id: RaftId(4), until_ms: 2000 });
    assert_eq!((world.settle(), world.map.held_by(RaftId(4))), (64, Slots::NONE));
    world.apply(&ShardCommand::Leave { raft_id: RaftId(4), until_ms: 999 });
    assert_eq!((world.settle(), world.map.incomplete), (64, Slots::NONE), "it was not removed");
    let lost = world.map.held_by(RaftId(4));
    world.capacities.remove(&RaftId(4));
    world.settle();
    assert_eq!((world.map.incomplete, world.held().iter().sum::<u32>()), (lost, 256));
}

#[test]
#[ignore = "slow: tests/all"]
fn no_copy_is_given_up_before_enough_others_exist() {
    seeds(10, |rng| {
        let mut world = World::new(&[1; 5], 3);
        let mut earlier = Vec::new();
        for _ in 0..60 {
            let id = RaftId(rng.random_range(1..=5));
            match rng.random_range(0..12) {
                0 => drop(world.capacities.insert(id, rng.random_range(1..4))),
                1 => world.copies = rng.random_range(1..=4),
                2 => world.down = [id, RaftId(rng.random_range(1..=15))].into(),
                3 => world.now += 2 * REPAIR_AFTER,
                _ => drop(world.copy(id, Slots(rng.random()))),
            }
            let before = world.map.clone();
            earlier.iter().for_each(|late| world.apply(late));
            assert_eq!(world.map, before, "a late copy of a command had an effect");
            let Some(command) = world.next() else { continue };
            world.apply(&command);
            earlier.push(command);
            for server in &before.servers {
                for slot in (server.held - world.map.held_by(server.raft_id)).iter() {
                    assert!(world.live_copies(slot) >= world.copies as usize);
                }
            }
        }
        world.down.clear();
        world.settle();
        assert!(Slots::ALL.iter().all(|slot| world.live_copies(slot) == world.copies as usize));
        assert_eq!(world.map.incomplete, Slots::NONE);
    });
}

#[test]
fn a_server_that_stands_in_keeps_its_slots_until_they_have_a_holder() {
    for is_removed in [false, true] {
        let mut world = World::new(&[1; 4], 1);
        let orphaned = world.map.held_by(RaftId(4));
        let parts = |world: &World| [1, 2, 3].map(|id| world.map.stored_by(RaftId(id)) & orphaned);
        world.down.insert(RaftId(4));
        world.settle();
        world.now += 2 * REPAIR_AFTER;
        world.settle();
        let before = parts(&world);
        assert_eq!(before.iter().map(|slots| slots.len()).sum::<u32>(), 64);

        world.capacities.extend([(RaftId(1), 0), (RaftId(5), 9)]);
        world.settle();
        assert!(before.iter().zip(parts(&world)).all(|(old, new)| (*old - new).is_empty()));

        world.down.clear();
        if is_removed {
            world.capacities.remove(&RaftId(4));
        }
        world.settle();
        assert_eq!(world.map.stored_by(RaftId(1)), Slots::NONE);
        assert_eq!(world.held().iter().sum::<u32>(), 256);
    }
}

#[test]
fn a_lost_slot_with_several_parts_has_no_holder_until_they_are_merged() {
    let all = Slots::ALL;
    let none = Slots::NONE;
    // Server 1 is removed while the others copy from it.
    let held_after_loss = |copying: &[u64], format| {
        let server =
            |id, planned, held| Holder { raft_id: RaftId(id), planned, held, ..Holder::default() };
        let mut servers = vec![server(1, none, all)];
        servers.extend(copying.iter().map(|id| server(*id, all, none)));
        let mut map = ShardMap { version: 1, copies: 2, servers, incomplete: none };
        let servers = vec![server(2, all, none), server(3, all, none)];
        map.apply(&ShardCommand::Plan { version: 1, copies: 2, servers }, format);
        assert_eq!(map.incomplete, all);
        [2, 3].map(|id| map.held_by(RaftId(id)))
    };
    assert_eq!(held_after_loss(&[2, 3], Format::CURRENT), [none, none]);
    assert_eq!(held_after_loss(&[2], Format::CURRENT), [all, none]);
    assert_eq!(held_after_loss(&[2, 3], Format(7)), [none, all]);
}
