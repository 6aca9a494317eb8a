//! The leader assigns clients to the followers in turn.

use crate::harness::{Cluster, Raw, wait_until};
use bytes::Bytes;
use rustchat_chat::ids::{DeviceId, NodeId};
use rustchat_wire::message::{Reply, Request};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// With a hundred clients, the number of sessions per server differs by at most one. This also
/// holds after a server was killed, and after a change of leader.
#[test]
fn a_hundred_clients_are_spread_evenly() {
    let mut cluster = Cluster::start(5);
    let leader = all_take_part(&cluster, 4);
    let spread = clients_by_server(&cluster, leader, 100);
    assert_eq!(spread.len(), 4, "the followers alone serve: {spread:?}");
    assert!(!spread.contains_key(&leader), "{spread:?}");
    even(&spread);

    let gone = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    cluster.kill(gone);
    wait_until(Duration::from_secs(5), "the loss is noticed", || {
        let all = cluster.status();
        let node = all.iter().find(|node| node.node_id == leader)?;
        (node.json["peers"].as_array()?.len() == 3).then_some(())
    });
    let spread = clients_by_server(&cluster, leader, 99);
    assert!(!spread.contains_key(&gone), "{spread:?}");
    assert_eq!(spread.len(), 3, "{spread:?}");
    even(&spread);

    cluster.up(gone);
    cluster.kill(leader);
    cluster.same_state();
    let next = all_take_part(&cluster, 3);
    let spread = clients_by_server(&cluster, next, 99);
    assert_eq!(spread.len(), 3, "{spread:?}");
    even(&spread);
}

/// Asks the leader for a server `count` times, and counts how often each was named.
fn clients_by_server(cluster: &Cluster, leader: u32, count: u8) -> BTreeMap<u32, u32> {
    let mut spread = BTreeMap::new();
    for n in 0..count {
        *spread.entry(placed(cluster, leader, n)).or_default() += 1;
    }
    spread
}

/// The server that the leader names for one more client.
pub(crate) fn placed(cluster: &Cluster, leader: u32, n: u8) -> u32 {
    wait_until(Duration::from_secs(5), "the leader places a client", || {
        match answer_to_hello(cluster, leader, n) {
            Reply::Redirect(to) => Some(to.node_id.0),
            Reply::GoAway { .. } => None,
            other => panic!("the leader answered {other:?}"),
        }
    })
}

fn answer_to_hello(cluster: &Cluster, leader: u32, n: u8) -> Reply {
    let mut raw = Raw::open(cluster.address(leader), DeviceId([n; 16]));
    raw.hello(false);
    raw.receive()
}

/// A hundred clients that stay connected: according to the servers themselves, their numbers of
/// sessions differ by at most one. This also holds once the clients of a killed server have
/// reconnected, and once all have after a change of leader.
#[test]
#[ignore = "slow: tests/all"]
fn the_sessions_of_a_hundred_clients_are_even() {
    let mut cluster = Cluster::start(5);
    let leader = all_take_part(&cluster, 4);
    let mut people = Vec::new();
    for n in 0..100 {
        people.push(Member::register(&cluster, leader, n));
        people.iter_mut().for_each(Member::ping);
    }
    even_sessions(&cluster, leader, 4, 100);

    let gone = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    cluster.kill(gone);
    assert_eq!(all_take_part(&cluster, 3), leader);
    for person in people.iter_mut().filter(|person| person.node_id == gone) {
        person.come_back(&cluster, leader);
    }
    even_sessions(&cluster, leader, 3, 100);

    cluster.up(gone);
    cluster.leader();
    cluster.kill(leader);
    cluster.leader();
    let next = all_take_part(&cluster, 3);
    people.iter_mut().for_each(|person| person.leave());
    wait_until(Duration::from_secs(5), "all have left", || {
        (sessions(&cluster).values().sum::<u64>() == 0).then_some(())
    });
    for n in 0..people.len() {
        people[n].come_back(&cluster, next);
        people.iter_mut().for_each(Member::ping);
    }
    even_sessions(&cluster, next, 3, 100);
}

/// A user with one device, who connects to the server that the leader names.
struct Member {
    name: String,
    device: u8,
    token: Bytes,
    node_id: u32,
    raw: Option<Raw>,
}

impl Member {
    fn register(cluster: &Cluster, leader: u32, device: u8) -> Self {
        let name = format!("user{device}");
        let node_id = placed(cluster, leader, device);
        let mut raw = Raw::connect(cluster.address(node_id), DeviceId([device; 16]));
        raw.register(&name, "a password");
        raw.resume(vec![]);
        Self { name, device, token: raw.token.clone(), node_id, raw: Some(raw) }
    }

    fn come_back(&mut self, cluster: &Cluster, leader: u32) {
        self.node_id = placed(cluster, leader, self.device);
        let mut raw = Raw::connect(cluster.address(self.node_id), DeviceId([self.device; 16]));
        raw.token_login(&self.name, self.token.clone());
        raw.resume(vec![]);
        self.raw = Some(raw);
    }

    /// Stays connected, although all logins may take more than a minute on a busy machine.
    fn ping(&mut self) {
        if let Some(raw) = &mut self.raw {
            raw.send(&Request::Ping(1));
        }
    }

    fn leave(&mut self) {
        self.raw = None;
    }
}

/// The number of sessions that each running server reports.
fn sessions(cluster: &Cluster) -> BTreeMap<u32, u64> {
    let all = cluster.status();
    let running = all.iter().filter(|node| node.reachable);
    running.map(|node| (node.node_id, node.json["sessions"].as_u64().unwrap())).collect()
}

/// Waits until all `clients` are counted, and then checks how they are spread over the `count`
/// followers. Connections that were only redirected may still be closing at first.
fn even_sessions(cluster: &Cluster, leader: u32, count: usize, clients: u64) {
    let mut all = wait_until(Duration::from_secs(5), "every client is counted once", || {
        Some(sessions(cluster)).filter(|all| all.values().sum::<u64>() == clients)
    });
    let own = all.remove(&leader);
    assert_eq!(own, Some(0), "the leader serves nobody while others do: {all:?}");
    assert_eq!(all.len(), count, "{all:?}");
    even(&all);
}

/// Waits until the leader knows how far its `count` followers are, and uses them all. The leader
/// may still change while the servers start.
fn all_take_part(cluster: &Cluster, count: usize) -> u32 {
    all_have_reported(cluster, count);
    wait_until(Duration::from_secs(5), "the leader uses every follower", || {
        let leader = cluster.agreed()?.node_id;
        let name = |n: u8| match answer_to_hello(cluster, leader, n) {
            Reply::Redirect(to) => Some(to.node_id),
            // A new leader serves clients itself until a follower has confirmed an entry.
            Reply::Welcome(_) | Reply::GoAway { .. } => None,
            other => panic!("the leader answered {other:?}"),
        };
        let named = (0..5).map(name).collect::<Option<BTreeSet<NodeId>>>()?;
        (named.len() == count).then_some(leader)
    })
}

/// Waits until the leader knows that its `count` followers have caught up. Until then it skips a
/// follower whenever an entry is in flight.
fn all_have_reported(cluster: &Cluster, count: usize) {
    wait_until(Duration::from_secs(5), "every server has caught up", || {
        let ready = cluster.status().into_iter().filter(|node| node.json["ready"] == true);
        (ready.count() == count + 1).then_some(())
    });
    // The answer to each ping brings a report and a new round-trip time. The first answer may have
    // been under way already, so it takes three different times.
    let mut times: BTreeMap<(u32, String), BTreeSet<String>> = BTreeMap::new();
    wait_until(Duration::from_secs(5), "the leader has new reports", || {
        let leader = cluster.agreed()?;
        for peer in leader.json["reachability"].as_array()? {
            let key = (leader.node_id, peer["id"].to_string());
            times.entry(key).or_default().insert(peer["rtt_seconds"].to_string());
        }
        let is_new = |((of, _), times): &(&(u32, String), &BTreeSet<String>)| {
            *of == leader.node_id && times.len() >= 3
        };
        (times.iter().filter(is_new).count() >= count).then_some(())
    });
}

fn even<T: Copy + Ord + Into<u64>>(spread: &BTreeMap<u32, T>) {
    let spread: BTreeMap<_, u64> =
        spread.iter().map(|(node_id, n)| (node_id, (*n).into())).collect();
    let low = spread.values().min().unwrap();
    let high = spread.values().max().unwrap();
    assert!(high - low <= 1, "{spread:?}");
}
