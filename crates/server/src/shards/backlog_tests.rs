//! The rules for purging, snapshots and removals together, on servers that stop in any order.

use super::backlog::{Departure, Shortfall};
use super::catch_up::{self, CatchUp, Gaps, Receiver};
use super::planner;
use super::survey::Survey;
use rand::RngExt as _;
use rand::seq::IteratorRandom as _;
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{Format, LogIndex, NodeId, RaftId};
use rustchat_chat::scripts::seeds;
use rustchat_chat::shards::{Holder, ShardCommand, ShardMap, Slots};
use rustchat_chat::state::State;
use rustchat_wire::peer::progress::{Progress, ProgressReport, Sighting};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Voters of which the first ones hold all slots, and the others none.
struct Cluster {
    map: ShardMap,
    servers: BTreeMap<u64, Progress>,
    down: BTreeSet<u64>,
    survey: Survey,
    leader: u64,
    committed: u64,
    now: Instant,
}

impl Cluster {
    fn new(servers: u64, copies: u32) -> Self {
        let mut cluster = Self {
            map: ShardMap { copies, ..ShardMap::default() },
            servers: BTreeMap::new(),
            down: BTreeSet::new(),
            survey: Survey::default(),
            leader: 1,
            committed: 100,
            now: Instant::now(),
        };
        (1..=servers).for_each(|raft_id| cluster.add(raft_id));
        cluster
    }

    /// Adds a server that has got a snapshot.
    fn add(&mut self, raft_id: u64) {
        let copies = self.map.copies;
        let at = self.committed;
        let capacity = u32::from(raft_id <= u64::from(copies));
        let held = if capacity > 0 { Slots::ALL } else { Slots::NONE };
        self.map.servers.push(Holder {
            raft_id: RaftId(raft_id),
            capacity,
            held,
            planned: held,
            ..Holder::default()
        });
        let progress = Progress {
            raft_id: RaftId(raft_id),
            applied: LogIndex(at),
            synced: LogIndex(at),
            purged: LogIndex(at),
            capacity,
            copies,
        };
        self.servers.insert(raft_id, progress);
        self.ask();
    }

    fn remove(&mut self, raft_id: u64) {
        self.servers.remove(&raft_id);
        self.map.servers.retain(|server| server.raft_id.0 != raft_id);
        self.ask();
    }

    fn running(&self) -> impl Iterator<Item = Progress> {
        self.servers.values().copied().filter(|server| !self.down.contains(&server.raft_id.0))
    }

    fn current(&self) -> Vec<u64> {
        self.running()
            .filter(|one| one.applied == LogIndex(self.committed))
            .map(|one| one.raft_id.0)
            .collect()
    }

    fn can_commit(&self) -> bool {
        2 * self.current().len() > self.servers.len()
    }

    /// Lets enough time pass for the survey to show the present state.
    fn ask(&mut self) {
        let report = |own| ProgressReport { own, others: Vec::new() };
        let reports: Vec<_> = self.running().map(report).collect();
        for _ in 0..2 {
            self.now += Duration::from_secs(4);
            let members = self.servers.keys().map(|raft_id| (RaftId(*raft_id), true));
            self.survey.on_round(members, &reports, LogIndex(self.committed), self.now);
        }
    }

    fn stop(&mut self, raft_id: u64) {
        self.down.insert(raft_id);
        self.ask();
    }

    fn start(&mut self, raft_id: u64) {
        self.down.remove(&raft_id);
        self.ask();
    }

    /// Commits entries, and purges every log as far as it may be.
    fn write(&mut self) {
        let current = self.current();
        self.committed += 100;
        current.iter().for_each(|raft_id| self.advance(*raft_id));
        for raft_id in current {
            let slowest = self.survey.slowest_keeper(&self.map, RaftId(raft_id));
            let server = self.servers.get_mut(&raft_id).unwrap();
            server.purged =
                server.purged.max(slowest.map_or(LogIndex(self.committed), |(index, _)| index));
        }
        self.ask();
    }

    fn advance(&mut self, raft_id: u64) {
        let server = self.servers.get_mut(&raft_id).unwrap();
        server.applied = LogIndex(self.committed);
        server.synced = LogIndex(self.committed);
        self.ask();
    }

    fn decide(&self, raft_id: u64, emptied: &[u32]) -> CatchUp {
        let emptied: Vec<_> = emptied.iter().copied().map(NodeId).collect();
        let receiver =
            Receiver { raft_id: RaftId(raft_id), applied: self.servers[&raft_id].applied };
        catch_up::decide(&self.survey, &self.map, RaftId(self.leader), receiver, &emptied)
    }

    /// Lets the leader try to bring a running server up to date.
    fn replicate(&mut self, raft_id: u64) {
        if self.servers[&raft_id].applied >= self.servers[&self.leader].purged {
            return self.advance(raft_id);
        }
        match self.decide(raft_id, &[]) {
            CatchUp::Snapshot(gaps) => {
                assert_eq!(gaps, Gaps::default(), "{raft_id} loses messages: {:?}", self.servers);
                self.servers.get_mut(&raft_id).unwrap().purged = LogIndex(self.committed);
                self.advance(raft_id);
            }
            CatchUp::FromLog(node_ids) => self.leader = node_ids[0].0.into(),
            CatchUp::WaitFor(_) => {}
        }
    }

    fn shortfall(&self, raft_id: u64) -> Option<Shortfall> {
        let departure = Departure::of(&self.survey, &self.map, RaftId(raft_id).node_id()).unwrap();
        departure.shortfall(&self.survey, &self.map, Slots::ALL, &[])
    }
}

#[test]
fn any_disks_but_one_of_the_copies_can_be_lost_after_stops_snapshots_and_removals() {
    seeds(150, |rng| {
        let copies = rng.random_range(1..=3);
        let mut cluster = Cluster::new(5, copies);
        for step in 0..60 {
            let id = *cluster.servers.keys().choose(rng).unwrap();
            let Some(current) = cluster.current().into_iter().choose(rng) else {
                cluster.start(id);
                continue;
            };
            if !cluster.current().contains(&cluster.leader) || rng.random_bool(0.2) {
                cluster.leader = current;
            }
            let size = cluster.servers.len();
            let can_commit = cluster.can_commit();
            match rng.random_range(0..10) {
                0 | 1 => cluster.stop(id),
                // Holders stay away for longer.
                2 | 3 if id > u64::from(copies) || rng.random_bool(0.2) => cluster.start(id),
                4 | 5 if can_commit => cluster.write(),
                6 if can_commit && size < 7 => cluster.add(10 + step),
                7 if can_commit && size > 5 && id > u64::from(copies) && id != cluster.leader => {
                    let is_allowed = cluster.shortfall(id).is_none();
                    if is_allowed {
                        cluster.remove(id);
                    }
                }
                _ if !cluster.down.contains(&id) => cluster.replicate(id),
                _ => {}
            }
        }
        cluster.down.clear();
        for _ in 1..copies {
            // The disks that hurt most: those of the holders that have the newest messages.
            let newest = cluster.servers.values().max_by_key(|one| (one.capacity, one.applied));
            let lost = newest.unwrap().raft_id.0;
            cluster.remove(lost);
        }
        cluster.ask();
        cluster.leader = cluster.current()[0];
        for _ in 0..20 {
            let ids: Vec<u64> = cluster.servers.keys().copied().collect();
            ids.into_iter().for_each(|raft_id| cluster.replicate(raft_id));
        }
        assert_eq!(cluster.current().len(), cluster.servers.len(), "{:?}", cluster.servers);
    });
}

#[test]
fn the_log_is_kept_for_a_dead_holder_that_has_missed_nothing_yet() {
    for dead in [2, 3] {
        let mut cluster = Cluster::new(4, 3);
        cluster.write();
        cluster.stop(dead);
        let (_, slowest) = cluster.survey.slowest_keeper(&cluster.map, RaftId(1)).unwrap();
        assert_eq!(slowest, RaftId(dead));
    }
}

#[test]
fn no_log_is_kept_if_every_server_holds_everything() {
    let mut cluster = Cluster::new(3, 3);
    cluster.stop(3);
    cluster.write();
    assert_eq!(cluster.survey.slowest_keeper(&cluster.map, RaftId(1)), None);
    cluster.add(4);
    assert_eq!(
        cluster.survey.slowest_keeper(&cluster.map, RaftId(1)),
        Some((LogIndex(100), RaftId(3)))
    );
}

/// The only holder, 1, is down. Servers 2 and 3 have the log for it, 4 and 5 do not.
fn with_new_servers() -> Cluster {
    let mut cluster = Cluster::new(3, 1);
    cluster.stop(1);
    cluster.write();
    cluster.add(4);
    cluster.add(5);
    cluster.write();
    cluster.leader = 4;
    cluster
}

#[test]
fn the_last_log_for_a_holder_stays() {
    let mut cluster = with_new_servers();
    assert_eq!([2, 3, 4].map(|raft_id| cluster.shortfall(raft_id)), [None; 3]);
    cluster.remove(2);
    let last = Some(Shortfall { copies: 0, needed: 1, holder: NodeId(1) });
    assert_eq!((cluster.shortfall(3), cluster.shortfall(4)), (last, None));
    cluster.survey = Survey::default();
    cluster.ask();
    assert_eq!(cluster.shortfall(3), last, "also if nobody remembers the holder's position");
    cluster.stop(3);
    assert_eq!(cluster.shortfall(3), last, "also while it is down");
}

#[test]
fn messages_are_given_up_only_when_no_server_can_have_them() {
    let mut cluster = with_new_servers();
    cluster.start(1);
    assert_eq!(cluster.decide(1, &[]), CatchUp::FromLog(vec![NodeId(2), NodeId(3)]));
    cluster.remove(2);
    cluster.stop(3);
    assert_eq!(cluster.decide(1, &[]), CatchUp::WaitFor(NodeId(3)));
    let lost = CatchUp::Snapshot(Gaps { lost: Slots::ALL, partial: Slots::NONE });
    assert_eq!(cluster.decide(1, &[3]), lost);
    cluster.remove(3);
    assert_eq!(cluster.decide(1, &[]), lost);
}

#[test]
fn of_two_holders_without_a_log_the_one_with_more_goes_first() {
    let mut cluster = Cluster::new(5, 2);
    for holder in [1, 2] {
        cluster.stop(holder);
        cluster.write();
    }
    for (old, new) in [(3, 6), (4, 7), (5, 8)] {
        cluster.add(new);
        cluster.remove(old);
    }
    cluster.leader = 6;
    cluster.start(1);
    cluster.start(2);
    assert_eq!(cluster.decide(1, &[]), CatchUp::WaitFor(NodeId(2)));
    assert!(matches!(cluster.decide(2, &[]), CatchUp::Snapshot(gaps) if gaps.lost == Slots::ALL));
}

#[test]
fn without_a_majority_nobody_waits_for_what_needs_a_commit() {
    let mut cluster = Cluster::new(5, 3);
    for (raft_id, purged, applied) in [(1, 100, 350), (4, 300, 400), (5, 100, 200)] {
        let server = cluster.servers.get_mut(&raft_id).unwrap();
        server.purged = LogIndex(purged);
        server.applied = LogIndex(applied);
    }
    cluster.committed = 400;
    cluster.leader = 4;
    cluster.stop(2);
    cluster.stop(3);
    assert_eq!(cluster.decide(5, &[2, 3]), CatchUp::FromLog(vec![NodeId(1)]));
    cluster.survey.members.get_mut(&RaftId(1)).unwrap().is_voter = false;
    assert_eq!(cluster.decide(5, &[2, 3]), CatchUp::Snapshot(Gaps::default()));
}

#[test]
fn servers_without_capacity_stand_in_for_a_holder_that_no_log_reaches() {
    let mut cluster = with_new_servers();
    let plan = |cluster: &Cluster| planner::next(&cluster.map, &cluster.survey, Duration::MAX, 0);
    let planned = |cluster: &mut Cluster| {
        plan(cluster).iter().for_each(|command| cluster.map.apply(command, Format::CURRENT));
        cluster.map.stored_by(RaftId(4)) | cluster.map.stored_by(RaftId(5))
    };
    assert_eq!(planned(&mut cluster), Slots::NONE);
    cluster.remove(2);
    cluster.remove(3);
    assert_eq!(planned(&mut cluster), Slots::ALL);
    cluster.survey = Survey::default();
    cluster.ask();
    assert_eq!(planned(&mut cluster), Slots::ALL, "also after a restart");
    cluster.start(1);
    let gaps = Gaps { lost: Slots::ALL, partial: Slots::ALL };
    assert_eq!(cluster.decide(1, &[]), CatchUp::Snapshot(gaps));
    cluster.advance(1);
    assert_eq!(planned(&mut cluster), Slots::NONE);
}

#[test]
fn a_server_learns_from_the_others_about_a_member_that_it_cannot_reach() {
    let own = Progress { raft_id: RaftId(1), applied: LogIndex(9), ..Progress::default() };
    let others = vec![Sighting { raft_id: RaftId(2), applied: LogIndex(7), answers: true }];
    let report = ProgressReport::decode(ProgressReport { own, others }.encode()).unwrap();
    let mut survey = Survey::default();
    survey.on_round([(RaftId(1), true), (RaftId(2), true)], &[report], LogIndex(9), Instant::now());
    assert_eq!(
        (survey.members[&RaftId(2)].applied, survey.members[&RaftId(2)].reached_by),
        (Some(LogIndex(7)), Some(RaftId(1)))
    );
    assert!(survey.sightings().contains(&Sighting {
        raft_id: RaftId(2),
        applied: LogIndex(7),
        answers: false
    }));
}

#[test]
fn a_loss_is_recorded_only_in_the_format_that_knows_it() {
    for format in [Format(Feature::RecordedLosses.since().0 - 1), Feature::RecordedLosses.since()] {
        let servers = Cluster::new(2, 1).map.servers;
        let commands = [
            Command::InitCluster {
                cluster: rustchat_chat::ids::ClusterId([1; 16]),
                name: "a".into(),
            },
            Command::SetFormat(format),
            Command::Shards(ShardCommand::Plan { version: 0, copies: 1, servers }),
            Command::Shards(ShardCommand::Lose { slots: Slots::ALL }),
        ];
        let mut state = State::default();
        for (at_ms, command) in (1..).zip(commands) {
            state.apply(at_ms, &[command]);
        }
        assert!(state.shards().is_sharded());
        assert_eq!(
            state.shards().incomplete == Slots::ALL,
            format == Feature::RecordedLosses.since()
        );
    }
}
