//! Users of different clusters write to each other, despite faults of the network and of servers:
//! each message arrives once, in order and with the same ID, and the read markers come back.

use super::{Cluster, device_of};
use crate::command::Command;
use crate::ids::{DeviceId, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::Body;
use crate::scripts::{seeds, up_to};
use rand::RngExt;
use rand::rngs::StdRng;

pub(super) const USERS: u64 = 2;

/// Clusters that trust each other, and the imports in transit to each.
pub(super) struct World {
    pub(super) clusters: Vec<Cluster>,
    flying: Vec<Vec<Command>>,
    pub(super) written: u64,
}

impl World {
    pub(super) fn new(count: u8) -> Self {
        let mut clusters: Vec<Cluster> =
            (1..=count).map(|number| Cluster::founded(number, USERS)).collect();
        for at in 0..clusters.len() {
            let others = clusters.clone();
            for (_, other) in others.iter().enumerate().filter(|(n, _)| *n != at) {
                clusters[at].trust(other);
                (1..=USERS).for_each(|number| clusters[at].add_remote_user(other, number));
            }
        }
        let flying = clusters.iter().map(|_| Vec::new()).collect();
        Self { clusters, flying, written: 0 }
    }

    pub(super) fn two(&self, rng: &mut StdRng) -> (usize, usize) {
        let at = rng.random_range(0..self.clusters.len());
        let other = (at + rng.random_range(1..self.clusters.len())) % self.clusters.len();
        (at, other)
    }

    fn step(&mut self, rng: &mut StdRng) {
        let (at, other) = self.two(rng);
        let mine = rng.random_range(1..=USERS);
        let theirs = rng.random_range(1..=USERS);
        let with = self.clusters[other].user(theirs);
        let here = &mut self.clusters[at];
        let user = here.user(mine);
        match rng.random_range(0..20) {
            0..6 => {
                let count = rng.random_range(1..4);
                let texts: Vec<_> = (0..count).map(|n| format!("{} {n}", self.written)).collect();
                self.written += 1;
                here.send(device_of(here.id.0[0], mine), with, &texts);
            }
            6..10 => {
                let last = here.state.direct(user, with).and_then(|c| here.state.conversation(c));
                let last = last.map_or(0, |direct| direct.row.last_seq.0);
                let read = rng.random_range(0..=last);
                here.mark(user, with, rng.random_range(read..=last), read);
            }
            _ => self.carry(at, other, rng),
        }
    }

    /// Transfers exports of `other` to `at`, with all faults of the network and of servers.
    pub(super) fn carry(&mut self, at: usize, other: usize, rng: &mut StdRng) {
        match rng.random_range(0..10) {
            0..5 => {
                let count = rng.random_range(1..4);
                let import = self.clusters[at].pull(&self.clusters[other], count);
                self.flying[at].extend(import);
            }
            5..8 => self.deliver(at, rng),
            8 => self.clusters[at].restart(),
            _ => self.inject_fault(at, other, rng),
        }
    }

    /// Applies up to two imports in one entry. Some are delivered again later.
    fn deliver(&mut self, at: usize, rng: &mut StdRng) {
        let mut arrived = Vec::new();
        while !self.flying[at].is_empty() && arrived.len() < 2 {
            let which = rng.random_range(0..self.flying[at].len());
            let import = self.flying[at].swap_remove(which);
            if rng.random_bool(0.3) {
                self.flying[at].push(import.clone());
            }
            arrived.push(import);
        }
        self.clusters[at].apply(arrived);
    }

    /// Restarts the import from the first export, or loses the imports in transit.
    fn inject_fault(&mut self, at: usize, other: usize, rng: &mut StdRng) {
        let cluster = self.clusters[other].id;
        let generation = self.clusters[at].link(&self.clusters[other]).imported.generation + 1;
        let why = crate::links::Stop::RolledBack;
        let commands = match rng.random_range(0..3) {
            0 => vec![Command::Rewind { cluster, generation }],
            1 => vec![Command::StopLink { cluster, why }, Command::Resume { cluster }],
            // A change of the leader loses its proposals.
            _ => {
                self.flying[at].clear();
                return;
            }
        };
        self.clusters[at].apply(commands);
    }

    /// Delivers everything everywhere, including the exports that result.
    pub(super) fn settle(&mut self) {
        for _ in 0..3 {
            for at in 0..self.clusters.len() {
                for other in (0..self.clusters.len()).filter(|other| *other != at) {
                    let from = self.clusters[other].clone();
                    self.clusters[at].pull_all(&from);
                }
            }
        }
    }

    fn check(&self) {
        for cluster in &self.clusters {
            cluster.agrees();
            assert!(cluster.state.links().all(|link| link.turned_down == 0));
        }
        for (n, one) in self.clusters.iter().enumerate() {
            for two in &self.clusters[n + 1..] {
                for (a, b) in (1..=USERS).flat_map(|a| (1..=USERS).map(move |b| (a, b))) {
                    same_messages(one, two, one.user(a), two.user(b));
                    same_messages(one, two, two.user(b), one.user(a));
                    same_marks(one, two, one.user(a), two.user(b));
                    same_marks(two, one, two.user(b), one.user(a));
                }
            }
        }
    }
}

/// The messages of `from` to `to`, in the order in which cluster `of` has them.
fn messages(of: &Cluster, from: UserId, to: UserId) -> Vec<(MessageId, Body)> {
    let runs = of.between(from, to).into_iter().filter(|run| run.sender == from);
    let all = runs.flat_map(|run| {
        let each = (0..run.count()).zip(&run.bodies);
        each.map(|(offset, body)| (run.id(offset), body.clone()))
    });
    all.collect()
}

fn same_messages(one: &Cluster, two: &Cluster, from: UserId, to: UserId) {
    let here = messages(one, from, to);
    let there = messages(two, from, to);
    assert_eq!(here, there, "{from} to {to}");
    let numbers: Vec<u64> = here.iter().map(|(id, _)| id.number).collect();
    assert!(numbers.is_sorted_by(|a, b| a < b), "once and in order: {numbers:?}");
    for cluster in [one, two] {
        let seqs: Vec<u64> = cluster
            .between(from, to)
            .iter()
            .flat_map(|run| run.first_seq.0..=run.last_seq().0)
            .collect();
        assert!(seqs.iter().copied().eq(1..=seqs.len() as u64), "{seqs:?}");
    }
}

/// The last messages of `writer` that the markers of `reader` cover: delivered and read.
fn marked_messages(of: &Cluster, reader: UserId, writer: UserId) -> [Option<(DeviceId, u64)>; 2] {
    let Some(conversation) = of.state.direct(reader, writer) else { return [None; 2] };
    let mark = of.state.mark(conversation, reader);
    [mark.map_or(Seq::ZERO, |m| m.delivered), mark.map_or(Seq::ZERO, |m| m.read)].map(|upto| {
        let runs = of.between(reader, writer).into_iter().filter(|run| run.sender == writer);
        let mut seqs = runs.flat_map(|run| {
            (0..run.count()).map(|n| (run.first_seq + n, (run.device, run.first_number + n)))
        });
        seqs.rfind(|(seq, _)| *seq <= upto).map(|(_, id)| id)
    })
}

/// Checks that the writer's cluster shows the markers that the reader's cluster has.
fn same_marks(readers: &Cluster, writers: &Cluster, reader: UserId, writer: UserId) {
    let has = marked_messages(readers, reader, writer);
    let shown = marked_messages(writers, reader, writer);
    assert_eq!(shown, has, "{reader} with the messages of {writer}");
}

#[test]
#[ignore = "slow: tests/all"]
fn two_clusters_come_to_the_same_conversations() {
    seeds(up_to(1500), |rng| {
        let mut world = World::new(2);
        (0..rng.random_range(20..90)).for_each(|_| world.step(rng));
        world.settle();
        world.check();
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn three_clusters_come_to_the_same_conversations() {
    seeds(up_to(600), |rng| {
        let mut world = World::new(3);
        (0..rng.random_range(20..120)).for_each(|_| world.step(rng));
        world.settle();
        world.check();
    });
}

/// More unread runs than the trail holds. A message that was dropped counts as read once a later
/// one does.
#[test]
fn a_long_unread_conversation_keeps_a_short_trail() {
    let mut west = Cluster::founded(1, 1);
    let mut east = Cluster::founded(2, 1);
    west.trust(&east);
    east.trust(&west);
    west.add_remote_user(&east, 1);
    let alice = west.user(1);
    let bob = east.user(1);
    let rounds = limits::UNSEEN_RUNS as u64 + 20;
    for n in 0..rounds {
        west.send(device_of(1, 1), bob, &[format!("from west {n}")]);
        east.pull_all(&west);
        east.send(device_of(2, 1), alice, &[format!("from east {n}")]);
        west.pull_all(&east);
        east.restart();
    }
    let trail = |of: &Cluster| {
        let direct = of.state.conversation(of.state.direct(alice, bob).unwrap()).unwrap();
        direct.row.trail.len()
    };
    assert!(trail(&west) <= limits::UNSEEN_RUNS && trail(&east) <= limits::UNSEEN_RUNS);
    same_messages(&west, &east, alice, bob);
    same_messages(&west, &east, bob, alice);
    // The first message was dropped from the trail, so only a later one shows that it was read.
    east.mark(bob, alice, 1, 1);
    west.pull_all(&east);
    let last = 2 * rounds;
    east.mark(bob, alice, last, last);
    west.pull_all(&east);
    same_marks(&east, &west, bob, alice);
    assert_eq!(marked_messages(&west, bob, alice)[1], Some((device_of(1, 1), rounds)));
    west.agrees();
    east.agrees();
}

/// A busy sender does not displace the other one's last message from the trail.
#[test]
fn last_words_are_marked_however_much_the_reader_writes() {
    let mut west = Cluster::founded(1, 2);
    let mut east = Cluster::founded(2, 1);
    west.trust(&east);
    east.trust(&west);
    west.add_remote_user(&east, 1);
    east.add_remote_user(&west, 1);
    let alice = west.user(1);
    let bob = east.user(1);
    east.send(device_of(2, 1), alice, &["last words".to_owned()]);
    west.pull_all(&east);
    for n in 0..2 * limits::UNSEEN_RUNS {
        // Messages to others in between leave gaps in the numbers, so that each needs its own run.
        west.send(device_of(1, 1), bob, &[format!("to bob {n}")]);
        west.send(device_of(1, 1), west.user(2), &[format!("to another {n}")]);
    }
    east.pull_all(&west);
    west.mark(alice, bob, 1, 1);
    east.pull_all(&west);
    assert_eq!(marked_messages(&east, alice, bob), [Some((device_of(2, 1), 1)); 2]);
    same_marks(&west, &east, alice, bob);
    let last = 2 * limits::UNSEEN_RUNS as u64 + 1;
    east.mark(bob, alice, last, last);
    west.pull_all(&east);
    same_marks(&east, &west, bob, alice);
    west.agrees();
    east.agrees();
}
