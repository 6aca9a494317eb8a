//! A server's identity is in its database. The server continues on any machine that knows the URL,
//! and rejoins as a new one if the database has lost what the other servers know.

use crate::harness::{Cluster, Documents, NodeStatus, Stores, wait_until};
use mongodb::bson::{Document, doc};
use std::path::Path;
use std::time::Duration;

/// Exit code: damaged data, or refused by the other servers (`EX_DATAERR`).
const DAMAGED: i32 = 65;
/// Time for a server to detect that it must not run, or to stop.
const DETECTION: Duration = Duration::from_secs(10);
const SOON: Duration = Duration::from_secs(20);

fn names(dir: &Path) -> Vec<String> {
    let all = std::fs::read_dir(dir).unwrap();
    let mut names: Vec<_> =
        all.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

fn node(cluster: &Cluster, node_id: u32) -> NodeStatus {
    wait_until(SOON, &format!("server {node_id} answers"), || {
        cluster.status().into_iter().find(|node| node.node_id == node_id && node.reachable)
    })
}

/// Files on a server's machine that this test has not put there, without those that may be lost.
fn beside(cluster: &mut Cluster, node_id: u32) -> Vec<String> {
    let mut found = names(cluster.node(node_id).home());
    let data = &cluster.node(node_id).data;
    let local = if data.exists() { names(data) } else { Vec::new() };
    let dispensable = ["audit", "database.founded", "events", "votes"];
    assert!(local.iter().all(|name| dispensable.contains(&name.as_str())), "{local:?}");
    found.retain(|name| !["data", "node-1", "node-2", "node-3"].contains(&name.as_str()));
    let outputs = ["out", "log"].map(|kind| format!("node-{node_id}.{kind}"));
    assert!(outputs.iter().all(|name| found.contains(name)), "{found:?}");
    let known = |name: &str| {
        let of_others = name.starts_with("home-") || name.contains("-machine-");
        let given = ["nodes.conf", "keys"].contains(&name);
        of_others || given || name.ends_with(".out") || name.ends_with(".log")
    };
    found.retain(|name| !known(name));
    found
}

/// The identity of a server, which does not depend on the machine.
fn who(documents: &Documents) -> Document {
    let node = documents.only("node");
    let keep = ["seat", "raft_id", "incarnation", "cluster", "generation"];
    keep.iter().map(|field| ((*field).to_owned(), node.get(field).unwrap().clone())).collect()
}

/// The identity of a running server, once it has the cluster's ID. That is stored a moment after
/// the server has applied it.
fn founded(documents: &Documents) -> Document {
    wait_until(SOON, "the cluster's ID is stored", || {
        Some(who(documents)).filter(|identity| identity.get_str("cluster").is_ok())
    })
}

/// Every server moves to an empty machine, once after a clean stop and once after SIGKILL. It only
/// knows the URL and `nodes.conf`.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_server_resumes_on_an_empty_machine() {
    let mut cluster = Stores::Mongo.start(3);
    let leader = cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut sent = alice.send("bob", &["one", "two"]);
    cluster.same_state();
    let all = cluster.node_ids();
    for (end, machine) in [("TERM", "second"), ("KILL", "third")] {
        let before: Vec<_> =
            all.iter().map(|node_id| founded(&Documents::of(cluster.node(*node_id)))).collect();
        for node_id in &all {
            cluster.signal(*node_id, end);
            let ended = cluster.node(*node_id).ended(DETECTION);
            assert_eq!(ended.success(), end == "TERM", "{ended}");
            assert_eq!(beside(&mut cluster, *node_id), [""; 0], "server {node_id}");
            cluster.node(*node_id).moved(&format!("{machine}-machine-{node_id}"));
        }
        cluster.start_all();
        assert!(cluster.leader().term >= leader.term, "no term is forgotten");
        for (node_id, before) in all.iter().zip(before) {
            let raft_id = before.get_i64("raft_id").unwrap().to_string();
            assert_eq!(node(&cluster, *node_id).json["raft_id"], raft_id.as_str());
            assert_eq!(who(&Documents::of(cluster.node(*node_id))), before);
        }
        sent.extend(alice.send("bob", &[&format!("from the {machine} machine")]));
    }
    assert_eq!(bob.tail().wait_for(sent.len(), SOON), sent);
    cluster.same_state();
    for node_id in all {
        assert_eq!(beside(&mut cluster, node_id), [""; 0], "server {node_id}");
    }
}

/// A loss of data: its description, and the function that causes it.
type Loss = (&'static str, fn(&Documents));

/// A voter whose database has lost acknowledged data does not vote. `--rejoin` moves the remaining
/// data aside, and restores everything, as a new voter.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_database_that_was_emptied_is_refused_and_rejoins() {
    let losses: [Loss; 2] = [
        ("the log is emptied", |documents| documents.empty("log")),
        ("the database is dropped", Documents::drop_all),
    ];
    let mut cluster = Stores::Mixed.setup().proxied().start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut sent = Vec::new();
    for (what, lose) in losses {
        sent.extend(alice.send("bob", &["before", what]));
        cluster.same_state();
        let documents = Documents::of(cluster.node(1));
        let old = founded(&documents);
        cluster.signal(1, "TERM");
        assert!(cluster.node(1).ended(DETECTION).success(), "{what}: an orderly end");
        cluster.leader();
        lose(&documents);
        let votes = cluster.paths().votes_of(1);
        cluster.up(1);
        let status = cluster.node(1).ended(DETECTION);
        let log = cluster.node(1).wrote("log");
        assert_eq!(status.code(), Some(DAMAGED), "{what}: {log}");
        assert!(log.contains("--rejoin"), "{what}: the way out is named: {log}");
        assert_eq!(cluster.paths().votes_of(1), votes, "{what}: no vote");

        let before = documents.collections();
        cluster.node(1).start(&["--rejoin"]);
        // A server on a dropped database acts as a voter until the others refuse it.
        let is_moved = |name: &String| name.ends_with("_node") && !before.contains(name);
        wait_until(SOON, &format!("{what}: the old data is moved aside"), || {
            documents.collections().iter().any(is_moved).then_some(())
        });
        voter(&cluster, what);
        assert_moved_aside(&documents, &before);
        let new = who(&documents);
        assert_ne!(new.get("raft_id"), old.get("raft_id"), "{what}");
        assert_ne!(new.get("incarnation"), old.get("incarnation"), "{what}");
        assert_eq!(new.get("cluster"), old.get("cluster"), "{what}");
        assert_eq!(cluster.same_state().len(), 3, "{what}");
        let there = || (documents.find("messages", doc! {}).len() == sent.len()).then_some(());
        wait_until(SOON, "the messages are there again", there);

        // From now on, the server restarts like any other.
        cluster.kill(1);
        cluster.up(1);
        voter(&cluster, what);
        assert_eq!(who(&documents), new, "{what}");
    }
    assert_eq!(bob.tail().wait_for(sent.len(), SOON), sent);
}

#[track_caller]
fn voter(cluster: &Cluster, what: &str) {
    wait_until(SOON, &format!("{what}: the server is a voter again"), || {
        let node = cluster.status().into_iter().find(|node| node.node_id == 1)?;
        (node.reachable && node.json["voter"] == true).then_some(())
    });
}

/// Checks that every earlier collection still exists under another name, all with the same prefix.
fn assert_moved_aside(documents: &Documents, before: &[String]) {
    let after = documents.collections();
    let moved: Vec<_> = before.iter().filter(|name| !name.starts_with("aside_")).collect();
    let fresh: Vec<_> = after
        .iter()
        .filter(|name| name.starts_with("aside_") && !before.contains(name))
        .map(|name| name.splitn(3, '_').collect::<Vec<_>>())
        .collect();
    assert!(moved.len() >= 2, "{before:?}");
    assert_eq!(fresh.iter().map(|parts| parts[2]).collect::<Vec<_>>(), moved);
    let epoch = fresh[0][1];
    assert!(epoch.parse::<u64>().is_ok(), "{after:?}");
    assert!(fresh.iter().all(|parts| parts[1] == epoch), "{after:?}");
    let node = documents.only(&format!("aside_{epoch}_node"));
    assert_eq!(node.get_i64("epoch").unwrap().to_string(), epoch);
}
