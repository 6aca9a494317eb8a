//! A server with more connections than it accepts says so, and the cluster keeps its leader.

use crate::harness::{Cluster, Raw, wait_until};
use rustchat::chat::ids::DeviceId;
use rustchat::limits;
use rustchat::wire::message::ServerMsg;
use std::time::Duration;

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
    let mut strangers: Vec<Raw> = sources
        .flat_map(|source| std::iter::repeat_n(source, limits::PENDING_LOGINS_PER_ADDRESS))
        .map(|source| Raw::open_from(source, address, device))
        .collect();
    let me = rustchat::chat::command::Target::User(alice.user);
    alice.say(me, 1, &["while it is full"]);
    alice.ack(1);
    let mut bob = Raw::connect(address, device);
    bob.register("bob", "a password of bob");
    let told = strangers.remove(0).try_receive();
    assert!(matches!(told, Ok(ServerMsg::Busy { retry_after_ms: 1.. })), "{told:?}");
    let after = cluster.leader();
    assert_eq!((after.node_id, after.term), (before.node_id, before.term));
}

/// An address has a limited number of slots. Beyond this, its connections evict each other, and
/// none from another address.
#[test]
fn an_address_at_its_limit_evicts_only_its_own_connections() {
    let cluster = Cluster::setup().plain().start(1);
    let address = cluster.address(cluster.leader().node_id);
    let greedy = cluster.elsewhere(0);
    let modest = cluster.elsewhere(1);
    let device = DeviceId([2; 16]);
    let mut other = Raw::open_from(modest, address, device);
    let mut idle_clients: Vec<Raw> = (0..limits::PENDING_LOGINS_PER_ADDRESS)
        .map(|_| Raw::open_from(greedy, address, device))
        .collect();
    wait_until(Duration::from_secs(10), "the oldest of them is evicted", || {
        let mut late = Raw::open_from(greedy, address, device);
        late.hello(true);
        match late.try_receive() {
            Ok(ServerMsg::Busy { retry_after_ms: 1.. }) => None,
            Ok(ServerMsg::Welcome(_)) => Some(()),
            printed => panic!("a full server answered {printed:?}"),
        }
    });
    let told = idle_clients.remove(0).try_receive();
    assert!(matches!(told, Ok(ServerMsg::Busy { retry_after_ms: 1.. })), "{told:?}");
    other.hello(true);
    let printed = other.try_receive();
    assert!(matches!(printed, Ok(ServerMsg::Welcome(_))), "{printed:?}");
}
