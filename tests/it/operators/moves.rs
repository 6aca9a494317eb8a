//! Servers that come back at another address.

use super::rolling::Writer;
use crate::harness::{Cluster, wait_until};
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

/// Waits until all servers vote, are connected, and have the addresses in this `nodes.conf`.
#[track_caller]
fn until_complete(cluster: &Cluster, conf: &Path) {
    let servers = cluster.node_ids().len();
    let status = || {
        let mut command = cluster.program();
        let output = command.args(["status", "--json", "--nodes"]).arg(conf).output().unwrap();
        let json: Value = serde_json::from_slice(&output.stdout).unwrap();
        let all_vote = json["quorum"]["voters"] == servers && json["quorum"]["live"] == servers;
        let all = json["nodes"].as_array().unwrap();
        let hears_all =
            |node: &Value| node["peers"].as_array().is_some_and(|p| p.len() == servers - 1);
        (all_vote && json["leader"].is_object() && all.iter().all(hears_all)).then_some(())
    };
    wait_until(SOON, "all are connected and vote", status);
}

#[test]
#[ignore = "slow: tests/all"]
fn another_machine_takes_the_place_of_a_dead_one() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    alice.register();
    alice.send("alice", &["before"]);
    cluster.kill(3);
    cluster.leader_among(&[1, 2]);
    let host = cluster.elsewhere(1);
    let conf = cluster.conf_with(3, host);
    wait_until(SOON, "the dead one is removed", || {
        let output = cluster.rustchat(&["member", "remove", "3", "--yes"]);
        output.status.success().then_some(())
    });
    cluster.done(&["member", "add", "3", &host.to_string()]);
    cluster.node(3).moved("new");
    cluster.node(3).reads(&conf);
    cluster.node(3).start(&["--rejoin"]);
    wait_until(SOON, "it is promoted", || {
        cluster.rustchat(&["member", "promote", "3"]).status.success().then_some(())
    });
    // The other two servers still use the old file, and were not restarted.
    until_complete(&cluster, &conf);
    for node_id in ["3", "1", "2"] {
        wait_until(SOON, "each can lead", || {
            let moved = cluster.rustchat(&["leader", "transfer", node_id]);
            matches!(moved.status.code(), Some(0 | 5)).then_some(())
        });
        until_complete(&cluster, &conf);
        alice.send("alice", &["it goes on"]);
    }
    let log = cluster.log(1);
    assert!(log.contains("server 3 is at") && log.contains("correct that file"), "{log}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_with_a_new_address_is_found_and_the_address_is_stored() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let host = cluster.elsewhere(2);
    let conf = cluster.conf_with(3, host);
    cluster.signal(3, "TERM");
    cluster.node(3).ended(SOON);
    cluster.node(3).reads(&conf);
    cluster.up(3);
    until_complete(&cluster, &conf);
    let command = format!("rustchat member address 3 {host}");
    wait_until(SOON, "the log names the command", || {
        cluster.log(1).contains(&command).then_some(())
    });
    let printed = cluster.fails(5, &["member", "add", "3", &host.to_string()]);
    assert!(printed.contains(&command), "{printed}");
    let printed = cluster.fails(5, &["member", "address", "9", &host.to_string()]);
    assert!(printed.contains("there is no server 9"), "{printed}");
    let printed = cluster.done(&["member", "address", "3", &host.to_string()]);
    assert!(printed.contains(&format!("server 3 is now at {host}:")), "{printed}");
    let printed = cluster.done(&["member", "address", "3", &host.to_string()]);
    assert!(printed.contains("nothing was changed"), "{printed}");
    assert!(cluster.done(&["member", "list"]).contains(&host.to_string()));
    // The new address is in the log now, so that servers with the old files find it after a
    // restart.
    for node_id in [1, 2] {
        cluster.signal(node_id, "TERM");
        cluster.node(node_id).ended(SOON);
        cluster.up(node_id);
        until_complete(&cluster, &conf);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn an_unresolvable_host_is_added_only_when_forced() {
    let cluster = Cluster::start(3);
    cluster.healthy();
    let printed = cluster.fails(5, &["member", "add", "4", "no.such.host.invalid"]);
    assert!(printed.contains("--unresolved"), "{printed}");
    cluster.done(&["member", "add", "4", "no.such.host.invalid", "--unresolved"]);
    assert!(cluster.done(&["member", "list"]).contains("no.such.host.invalid"));
}

#[test]
#[ignore = "slow: tests/all"]
fn the_leader_of_three_moves_under_load() {
    let cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    let host = cluster.elsewhere(3);
    let conf = cluster.conf_with(leader, host);
    moves_under_load(cluster, leader, &conf, &[&host.to_string()]);
}

/// Server 3 dials two servers and is dialled by two. Only `localhost` is a name on every machine,
/// so the server also gets ports that no other test has.
#[test]
#[ignore = "slow: tests/all"]
fn one_of_five_moves_to_a_host_name_under_load() {
    let cluster = Cluster::start(5);
    cluster.healthy();
    // Below the ports that the system gives to outgoing connections.
    let is_free = |port: &u16| std::net::TcpListener::bind(("127.0.0.1", *port)).is_ok();
    let mut ports = (rand::random_range(10_000..20_000)..20_100).filter(is_free);
    let [client, peer] = [(); 2].map(|()| ports.next().unwrap().to_string());
    let old = cluster.host(3);
    let conf = cluster.home().join("moved.conf");
    let text = std::fs::read_to_string(cluster.conf()).unwrap().replace(
        &format!("\"{old}\"\nlisten = \"{old}\"\nclient = 7101\npeer = 7201\nadmin = 7301"),
        &format!("\"localhost\"\nlisten = \"127.0.0.1\"\nclient = {client}\npeer = {peer}"),
    );
    std::fs::write(&conf, text).unwrap();
    moves_under_load(cluster, 3, &conf, &["localhost", "--client", &client, "--peer", &peer]);
}

fn moves_under_load(mut cluster: Cluster, node_id: u32, conf: &Path, address: &[&str]) {
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let tail = bob.tail();
    let writer = Writer::start(&alice, "bob");
    writer.more(20);
    let id = node_id.to_string();
    let order = [&["member", "address", id.as_str()], address].concat();
    wait_until(SOON, "the address is saved", || {
        cluster.rustchat(&order).status.success().then_some(())
    });
    cluster.signal(node_id, "TERM");
    cluster.node(node_id).ended(SOON);
    writer.more(20);
    cluster.node(node_id).reads(conf);
    cluster.up(node_id);
    until_complete(&cluster, conf);
    let list: Value = serde_json::from_str(&cluster.done(&["member", "list", "--json"])).unwrap();
    let moved = list["members"].as_array().unwrap().iter().find(|m| m["id"] == id).unwrap();
    assert_eq!(moved["raft_id"], id, "it is the same member");
    assert!(moved["addr"].as_str().unwrap().starts_with(address[0]), "{moved}");
    // From here on, no message is acknowledged without the server that moved.
    let all = cluster.node_ids();
    for other in all.iter().filter(|other| **other != node_id).take(all.len() / 2) {
        cluster.kill(*other);
    }
    writer.more(20);
    let (sent, _) = writer.end();
    tail.wait_for(sent.len(), SOON);
    let got: Vec<_> = tail.end().into_iter().map(|message| message.text).collect();
    assert_eq!(got, sent, "bob has every line once and in order");
}
