//! One server with MongoDB and two with data directories. Either kind can lead, and can catch up
//! from the other.

use crate::harness::{Cluster, Person, PrintedMessage, Stores, wait_until};
use std::time::Duration;

/// The server with MongoDB.
const MONGO: u32 = 1;
/// The servers with data directories.
const FILES: [u32; 2] = [2, 3];
/// Size of the log that triggers a snapshot, in bytes.
const SNAPSHOT: &str = "65536";
/// Number of batches. Together they are far more than the log keeps. One batch would not do,
/// because an entry is never purged in part.
const BATCHES: usize = 4;
/// Messages of 1,000 bytes per batch.
const BATCH_MESSAGES: usize = 100;
const SOON: Duration = Duration::from_secs(20);

/// Servers of both kinds lead in turn, and each leader is killed. Every message arrives once, and
/// all servers have the same state.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn each_kind_of_server_leads_in_turn() {
    let mut cluster = Stores::Mixed.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let tail = bob.tail();
    let mut sent = Vec::new();
    for round in 1..=2 {
        for node_id in [MONGO, FILES[round % 2]] {
            make_lead(&mut cluster, node_id, &alice, &mut sent);
            sent.extend(alice.send("bob", &[&format!("server {node_id} leads")]));
            cluster.kill(node_id);
            cluster.leader();
            sent.extend(alice.send("bob", &[&format!("server {node_id} has died")]));
            cluster.up(node_id);
            cluster.leader();
        }
    }
    assert_eq!(tail.wait_for(sent.len(), SOON), sent, "each once, in order");
    cluster.same_state();
    assert_eq!(tail.end(), sent, "nothing came twice");
}

/// A server with MongoDB receives a snapshot from one with a data directory, and the other way
/// round.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn snapshots_go_from_each_kind_of_server_to_the_other() {
    let mut cluster = Stores::Mixed.setup().option("--snapshot-log-bytes", SNAPSHOT).start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut sent = Vec::new();

    cluster.kill(MONGO);
    let from = cluster.leader().node_id;
    assert!(FILES.contains(&from));
    catch_up(&mut cluster, from, MONGO, &alice, &mut sent);

    // Now server 1 leads, and server 3 misses what follows.
    make_lead(&mut cluster, MONGO, &alice, &mut sent);
    cluster.kill(FILES[1]);
    let leader = cluster.leader().node_id;
    assert_eq!(leader, MONGO, "the loss of a follower changes no leader");
    catch_up(&mut cluster, MONGO, FILES[1], &alice, &mut sent);

    // Server 3 has caught up: the cluster works without server 2.
    cluster.kill(FILES[0]);
    cluster.leader();
    assert_eq!(bob.tail().wait_for(sent.len(), SOON), sent, "each once, in order");
    cluster.up(FILES[0]);
    cluster.leader();
    cluster.same_state();
}

/// Makes `node_id` the leader. All three servers are up before and after. Another server misses a
/// message and the third one is killed, so that of the remaining two only `node_id` has the
/// message.
fn make_lead(cluster: &mut Cluster, node_id: u32, alice: &Person, sent: &mut Vec<PrintedMessage>) {
    let others: Vec<_> = cluster.node_ids().into_iter().filter(|other| *other != node_id).collect();
    cluster.kill(others[0]);
    cluster.leader();
    sent.extend(alice.send("bob", &["not for all"]));
    cluster.kill(others[1]);
    cluster.up(others[0]);
    assert_eq!(cluster.leader().node_id, node_id, "the server with the message leads");
    // Two restarted servers that have not heard the leader yet could elect another one.
    sent.extend(alice.send("bob", &["for these two"]));
    cluster.up(others[1]);
    assert_eq!(cluster.leader().node_id, node_id);
}

/// While `to` is down, it misses so much that the leader `from` has to send it a snapshot.
fn catch_up(
    cluster: &mut Cluster,
    from: u32,
    to: u32,
    alice: &Person,
    sent: &mut Vec<PrintedMessage>,
) {
    let text = "x".repeat(1000);
    let tries = cluster.logged(from, "sending a snapshot failed").len();
    for _ in 0..BATCHES {
        sent.extend(alice.send("bob", &vec![text.as_str(); BATCH_MESSAGES]));
    }
    wait_until(SOON, "what the other one misses is purged: only a snapshot helps", || {
        let now = cluster.logged(from, "sending a snapshot failed");
        now[tries..].iter().any(|line| line["seat"] == to).then_some(())
    });
    let before = cluster.logged(from, "sending a snapshot").len();
    cluster.up(to);
    wait_until(SOON, &format!("server {from} sends a snapshot to {to}"), || {
        let now = cluster.logged(from, "sending a snapshot");
        now[before..].iter().any(|line| line["seat"] == to).then_some(())
    });
    assert_eq!(cluster.leader().node_id, from);
    assert_eq!(cluster.same_state().len(), 3, "a snapshot from {from} to {to}");
}
