//! Several servers that tell each other who is online. Connections break, and messages are lost,
//! repeated and late.

use super::roster::Roster;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::{ClusterId, ConversationId, NodeId, UserId};
use rustchat_chat::limits;
use rustchat_chat::scripts::seeds;
use rustchat_wire::presence::PeerPresence;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

const SERVERS: u32 = 4;
const USERS: u64 = 25;
const STEP: Duration = Duration::from_millis(250);

fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([7; 16]), number }
}

#[derive(Default)]
struct Server {
    /// `None` while the server is down.
    roster: Option<Roster>,
    /// The user of each visible session.
    sessions: Vec<UserId>,
    /// The online users, as reported to the sessions.
    shown_online: BTreeSet<UserId>,
}

struct World<'a> {
    rng: &'a mut StdRng,
    now: Instant,
    servers: BTreeMap<u32, Server>,
    /// Sender, receiver and message.
    transit: Vec<(u32, u32, PeerPresence)>,
    /// Pairs of servers without a connection.
    cut: BTreeSet<(u32, u32)>,
    healthy: bool,
    /// When each server last sent a message to another one.
    sent: BTreeMap<(u32, u32), Instant>,
    bytes: usize,
}

impl<'a> World<'a> {
    fn new(rng: &'a mut StdRng) -> Self {
        let up = || Server { roster: Some(Roster::default()), ..Server::default() };
        Self {
            rng,
            now: Instant::now(),
            servers: (1..=SERVERS).map(|node_id| (node_id, up())).collect(),
            transit: Vec::new(),
            cut: BTreeSet::new(),
            healthy: false,
            sent: BTreeMap::new(),
            bytes: 0,
        }
    }

    fn connected(&self, node_id: u32) -> BTreeSet<u32> {
        let up = self.servers.iter().filter(|(_, server)| server.roster.is_some());
        let others = up.map(|(other, _)| *other).filter(|other| *other != node_id);
        let pair = |other: u32| (node_id.min(other), node_id.max(other));
        others.filter(|other| !self.cut.contains(&pair(*other))).collect()
    }

    fn act(&mut self) {
        let now = self.now;
        let node_id = self.rng.random_range(1..=SERVERS);
        let who = user(self.rng.random_range(1..=USERS));
        let dice = self.rng.random_range(0..20);
        let other = node_id % SERVERS + 1;
        let lingers: bool = self.rng.random();
        let Some(server) = self.servers.get_mut(&node_id) else { return };
        match (dice, &mut server.roster) {
            (0, Some(_)) => *server = Server::default(),
            (0..4, None) => {
                server.roster = Some(Roster::default());
                self.sent.retain(|(from, _), _| *from != node_id);
            }
            (4, _) => {
                self.cut.insert((node_id.min(other), node_id.max(other)));
            }
            (5, _) => self.cut.clear(),
            (6..13, Some(roster)) => {
                roster.enter(who);
                server.sessions.push(who);
            }
            (_, Some(roster)) => {
                let Some(left) = server.sessions.pop() else { return };
                let until = if lingers { now + limits::PRESENCE_LINGER } else { now };
                roster.leave(left, until, now);
            }
            (_, None) => {}
        }
    }

    /// Lets a server send what is due, and update its sessions.
    fn tick(&mut self, node_id: u32) {
        let connected = self.connected(node_id);
        let now = self.now;
        let Some(server) = self.servers.get_mut(&node_id) else { return };
        let Some(roster) = &mut server.roster else { return };
        roster.on_tick(&connected.into_iter().map(NodeId).collect(), now);
        for (user, online) in roster.take_changes().0 {
            let has_changed = if online {
                server.shown_online.insert(user)
            } else {
                server.shown_online.remove(&user)
            };
            assert!(has_changed, "told twice that {user:?} is online: {online}");
        }
        for (NodeId(to), message) in roster.messages(now) {
            if let Some(last) = self.sent.insert((node_id, to), now) {
                assert!(now - last >= limits::PRESENCE_INTERVAL, "too many messages");
            }
            self.bytes += message.encode().len();
            let dice = if self.healthy { 1 } else { self.rng.random_range(0..8) };
            let copies = if dice == 0 { 0 } else { 1 + usize::from(dice == 7) };
            self.transit.extend((0..copies).map(|_| (node_id, to, message.clone())));
        }
    }

    fn deliver(&mut self) {
        let all = self.transit.len();
        let count = if self.healthy { all } else { self.rng.random_range(0..=all) };
        for _ in 0..count {
            let late = if self.healthy { 1 } else { self.transit.len().min(3) };
            let at = self.rng.random_range(0..late);
            let (from, to, message) = self.transit.remove(at);
            // The others are lost with their connection.
            if self.connected(to).contains(&from)
                && let Some(roster) = self.servers.get_mut(&to).and_then(|s| s.roster.as_mut())
            {
                roster.on_message(NodeId(from), message, self.now);
            }
        }
    }

    fn step(&mut self) {
        self.now += STEP;
        (1..=SERVERS).for_each(|node_id| self.tick(node_id));
        self.deliver();
    }

    fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            self.step();
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn all_servers_come_to_know_who_is_online() {
    seeds(300, |rng| {
        let mut world = World::new(rng);
        for _ in 0..400 {
            world.act();
            world.step();
        }
        world.healthy = true;
        world.cut.clear();
        world.run(Duration::from_secs(60));
        let up = || world.servers.iter().filter(|(_, server)| server.roster.is_some());
        let online: BTreeSet<_> = up().flat_map(|(_, server)| &server.sessions).copied().collect();
        for (node_id, server) in up() {
            assert_eq!(server.shown_online, online, "told by server {node_id}");
            let roster = server.roster.as_ref().unwrap();
            let known = (1..=USERS).map(user).filter(|user| roster.is_online(*user));
            assert_eq!(known.collect::<BTreeSet<_>>(), online, "known to server {node_id}");
        }
        // Without changes, each pair compares its lists every ten seconds.
        let before = world.bytes;
        world.run(Duration::from_secs(60));
        let pairs = (SERVERS * (SERVERS - 1)) as usize;
        assert!(world.bytes - before <= pairs * 7 * 16, "{} bytes", world.bytes - before);
    });
}

/// Two servers, connected from the start.
struct Pair {
    one: Roster,
    two: Roster,
    now: Instant,
}

impl Pair {
    fn new() -> Self {
        Self { one: Roster::default(), two: Roster::default(), now: Instant::now() }
    }

    /// Lets some time pass. Returns the sizes of the messages of the first server.
    fn run(&mut self, seconds: u32) -> Vec<usize> {
        let mut sizes = Vec::new();
        for _ in 0..seconds {
            self.now += Duration::from_secs(1);
            self.one.on_tick(&BTreeSet::from([NodeId(2)]), self.now);
            self.two.on_tick(&BTreeSet::from([NodeId(1)]), self.now);
            for (_, message) in self.one.messages(self.now) {
                sizes.push(message.encode().len());
                self.two.on_message(NodeId(1), message, self.now);
            }
            for (_, message) in self.two.messages(self.now) {
                self.one.on_message(NodeId(2), message, self.now);
            }
        }
        sizes
    }
}

#[test]
fn ten_thousand_users_are_told_in_parts() {
    let mut pair = Pair::new();
    (1..=10_000).for_each(|number| pair.one.enter(user(number)));
    let sizes = pair.run(4);
    assert!(sizes.len() <= 4 && sizes.iter().all(|size| *size < 5_000), "{sizes:?}");
    let all: Vec<_> = (1..=10_000).map(user).collect();
    assert_eq!(pair.two.count(&all), 10_000);
}

#[test]
fn a_quick_reconnect_keeps_a_user_online() {
    for comes_back in [true, false] {
        let mut pair = Pair::new();
        pair.one.enter(user(1));
        pair.run(2);
        assert_eq!(pair.two.take_changes().0, [(user(1), true)]);
        // The first server is killed.
        for second in 0..20 {
            pair.now += Duration::from_secs(1);
            if comes_back && second == 8 {
                pair.two.enter(user(1));
            }
            pair.two.on_tick(&BTreeSet::new(), pair.now);
        }
        let changes = pair.two.take_changes().0;
        assert_eq!(changes, if comes_back { vec![] } else { vec![(user(1), false)] });
    }
}

#[test]
fn a_writer_is_told_everywhere_once_and_forgotten() {
    let mut pair = Pair::new();
    let writer = (ConversationId(3), user(1));
    pair.run(2);
    pair.one.write(writer, pair.now);
    pair.run(2);
    for roster in [&mut pair.one, &mut pair.two] {
        assert_eq!(roster.take_changes().1, BTreeSet::from([writer]));
        assert_eq!(roster.writing().collect::<Vec<_>>(), [writer]);
    }
    pair.run(7);
    assert_eq!((pair.one.take_changes().1, pair.two.writing().count()), (BTreeSet::new(), 0));
}

#[test]
fn users_of_a_linked_cluster_are_those_of_its_last_answer() {
    let mut pair = Pair::new();
    let theirs = |number| UserId { cluster: ClusterId([8; 16]), number };
    let is_theirs = |user: UserId| user.cluster == ClusterId([8; 16]);
    pair.one.enter(user(1));
    // A linked cluster cannot report users of this cluster.
    let answer = BTreeSet::from([theirs(1), theirs(2), user(5)]);
    pair.one.on_link(is_theirs, &answer, pair.now);
    pair.run(3);
    let all = [theirs(1), theirs(2), user(1), user(5)];
    assert_eq!(all.map(|user| pair.two.is_online(user)), [true, true, true, false]);
    pair.one.on_link(is_theirs, &BTreeSet::from([theirs(2)]), pair.now);
    pair.run(3);
    assert_eq!(all.map(|user| pair.two.is_online(user)), [false, true, true, false]);
    // The link is down.
    pair.run(20);
    assert_eq!(all.map(|user| pair.two.is_online(user)), [false, false, true, false]);
}
