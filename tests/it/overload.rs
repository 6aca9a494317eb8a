//! A server with more connections than it accepts says so, and the cluster keeps its leader.

use crate::harness::nonblocking::connect_from;
use crate::harness::{Cluster, Raw, wait_until};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_net::dial;
use rustchat_net::security::Security;
use rustchat_wire::message::{Purpose, Reply};
use std::io::Read;
use std::iter::repeat_n;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};

/// A connection from each source that holds a slot and does not log in. The first is the oldest.
/// Only the welcome shows that it has a slot: until then, it may be in the kernel's queue or the
/// server's, and a later connection can overtake it. Slots expire after `LOGIN_STEP_TIME`.
fn take_slots(sources: impl Iterator<Item = Ipv4Addr>, address: SocketAddr) -> Vec<Raw> {
    let expiry = Instant::now() + limits::LOGIN_STEP_TIME;
    let mut greeting = sources.map(|source| {
        let mut raw = Raw::open_from(source, address, DeviceId([2; 16]));
        raw.hello(true);
        raw
    });
    let welcomed = |mut raw: Raw| {
        let told = raw.try_receive();
        assert!(matches!(told, Ok(Reply::Welcome(_))) || Instant::now() >= expiry, "{told:?}");
        raw
    };
    let oldest = greeting.next().map(welcomed);
    let others: Vec<_> = greeting.collect();
    oldest.into_iter().chain(others.into_iter().map(welcomed)).collect()
}

#[track_caller]
fn assert_evicted(raw: &mut Raw) {
    let told = raw.until("an eviction", |it| (!matches!(it, Reply::Cluster(_))).then_some(it));
    assert!(matches!(told, Reply::Busy { retry_after_ms: 1.. }), "{told:?}");
}

/// Connections from many addresses use every slot before the login. A client from another address
/// evicts the oldest of them, which is told to retry. No session ends, and no election begins.
#[test]
fn a_full_server_makes_room_and_the_cluster_keeps_its_leader() {
    // Without TLS, so that an evicted client can be told why.
    let cluster = Cluster::setup().plain().start(3);
    let before = cluster.leader();
    let follower =
        cluster.node_ids().into_iter().find(|node_id| *node_id != before.node_id).unwrap();
    let address = cluster.address(follower);
    let mut alice = Raw::connect(address, DeviceId([1; 16]));
    alice.register("alice", "a password of alice");
    alice.resume(vec![]);

    let device = DeviceId([2; 16]);
    let addresses = limits::PENDING_LOGINS / limits::PENDING_LOGINS_PER_ADDRESS;
    let sources = (0..addresses).map(|n| cluster.elsewhere(u8::try_from(n).unwrap()));
    let sources = sources.flat_map(|source| repeat_n(source, limits::PENDING_LOGINS_PER_ADDRESS));
    let me = rustchat_chat::command::Target::User(alice.user);
    let mut number = 0;
    // On a busy machine, the strangers' time to log in can run out first, which frees their slots.
    let (mut strangers, mut bob) = wait_until(Duration::from_secs(120), "it stays full", || {
        let began = Instant::now();
        let mut strangers = take_slots(sources.clone(), address);
        number += 1;
        alice.say(me, number, &["while it is full"]);
        alice.ack(number);
        let bob = Raw::connect(address, device);
        if began.elapsed() < limits::LOGIN_STEP_TIME {
            return Some((strangers, bob));
        }
        // The next round needs every slot, and only the server's close shows that one is free.
        strangers.push(bob);
        strangers.iter_mut().for_each(|raw| while raw.try_receive().is_ok() {});
        None
    });
    bob.register("bob", "a password of bob");
    assert_evicted(&mut strangers[0]);
    let after = cluster.leader();
    assert_eq!((after.node_id, after.term), (before.node_id, before.term));
}

/// An address has a limited number of slots. Beyond this, its connections evict each other, and
/// none from another address.
#[test]
#[ignore = "slow: tests/all"]
fn an_address_at_its_limit_evicts_only_its_own_connections() {
    let cluster = Cluster::setup().plain().start(1);
    let address = cluster.address(cluster.leader().node_id);
    let greedy = cluster.elsewhere(0);
    let modest = cluster.elsewhere(1);
    let device = DeviceId([2; 16]);
    let mut other = Raw::open_from(modest, address, device);
    let mut idle_clients =
        take_slots(repeat_n(greedy, limits::PENDING_LOGINS_PER_ADDRESS), address);
    wait_until(Duration::from_secs(10), "the oldest of them is evicted", || {
        let mut late = Raw::open_from(greedy, address, device);
        late.hello(true);
        match late.try_receive() {
            Ok(Reply::Busy { retry_after_ms: 1.. }) => None,
            Ok(Reply::Welcome(_)) => Some(()),
            printed => panic!("a full server answered {printed:?}"),
        }
    });
    assert_evicted(&mut idle_clients[0]);
    other.hello(true);
    let printed = other.try_receive();
    assert!(matches!(printed, Ok(Reply::Welcome(_))), "{printed:?}");
}

/// Silent connections hold all slots of an address until their time is up, which is long after the
/// short wait in the queue.
#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_full_server_keeps_a_patient_client_until_it_has_room() {
    let cluster = Cluster::start(1);
    let address = cluster.address(cluster.leader().node_id);
    let office = cluster.elsewhere(0);
    // The last one waits in the queue, so that none is evicted for the client.
    let silent = (0..=limits::PENDING_LOGINS_PER_ADDRESS).map(|_| connect_from(office, address));
    let _silent: Vec<_> = silent.map(Result::unwrap).collect();
    let short = Duration::from_secs(2);
    let to = address.to_string();
    let security = Security::default();
    let conn =
        dial::dial_with(dial::Patience::Long, Some(office.into()), &to, short, short, security);
    let answer = dial::ask_over(conn, Purpose::Status, Duration::from_secs(10), None).await;
    assert!(matches!(answer, Ok((Reply::Status(_), _))), "{answer:?}");
}

/// Kills the servers of a connected client. Their ports then do what those of full servers do: they
/// accept a connection, and close it after the short wait. Returns how many connections a port had
/// closed when it got the first patient attempt.
fn closed_before_patience(mut cluster: Cluster) -> usize {
    let alice = cluster.person("alice");
    alice.register();
    let tail = alice.tail();
    cluster.person("bob").send("alice", &["are you connected?"]);
    tail.wait_for(1, Duration::from_secs(30));
    // Frozen first, so that no server reports the end of another, and the client notices nothing
    // until the ports can be taken.
    let running = cluster.running();
    running.iter().for_each(|node_id| cluster.signal(*node_id, "STOP"));
    tail.signal("STOP");
    cluster.kill_all();
    let listen = |node_id| TcpListener::bind(cluster.address(node_id)).unwrap();
    let ports: Vec<_> = running.into_iter().map(listen).collect();
    ports.iter().for_each(|port| port.set_nonblocking(true).unwrap());
    tail.signal("CONT");
    let mut queued: Vec<(Instant, TcpStream)> = Vec::new();
    let mut closed_by = Vec::new();
    let patient_at = wait_until(Duration::from_secs(60), "a patient attempt", || {
        let is_late = |(since, _): &mut (Instant, _)| since.elapsed() > limits::LOGIN_QUEUE_TIME;
        closed_by.extend(queued.extract_if(.., is_late).map(|(_, it)| it.local_addr().unwrap()));
        let (mut stream, _) = ports.iter().find_map(|port| port.accept().ok())?;
        stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        let mut record = [0; 2048];
        let length = stream.read(&mut record).ok()?;
        let at = stream.local_addr().unwrap();
        queued.push((Instant::now(), stream));
        String::from_utf8_lossy(&record[..length]).contains("rustchat-patient").then_some(at)
    });
    closed_by.iter().filter(|port| **port == patient_at).count()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_client_of_a_healthy_cluster_is_patient_with_the_next_server() {
    let cluster = Cluster::start(3);
    cluster.healthy();
    assert_eq!(closed_before_patience(cluster), 0);
}

/// The next server could be the one that is down, and frozen.
#[test]
#[ignore = "slow: tests/all"]
fn while_a_server_is_down_a_client_is_patient_only_with_one_that_has_queued_it() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    cluster.kill(leader);
    cluster.leader();
    assert_ne!(closed_before_patience(cluster), 0);
}
