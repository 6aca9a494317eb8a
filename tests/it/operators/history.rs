//! Admin commands and changes of the cluster appear in the logs and in the events, even after a
//! restart of all servers.

use crate::harness::{Cluster, wait_until};
use serde_json::Value;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

fn events(cluster: &Cluster) -> Vec<Value> {
    let out = cluster.done(&["events", "--json", "--since", "1h"]);
    out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
#[ignore = "slow: tests/all"]
fn events_survive_a_restart_of_all_servers() {
    let mut cluster = Cluster::start(3);
    let first = cluster.healthy();
    assert!(cluster.done(&["registration"]).starts_with("open: "));
    cluster.done(&["registration", "invite"]);
    let code = cluster.done(&["invite"]).trim().to_owned();
    cluster.done(&["registration", "closed"]);
    assert!(cluster.done(&["registration"]).starts_with("closed: "));
    let (_, printed) = crate::harness::texts(&cluster.rustchat(&["invite"]));
    assert!(printed.contains("registration is closed"), "{printed}");
    let other = super::follower(&cluster).to_string();
    cluster.done(&["leader", "transfer", &other]);
    for node_id in cluster.node_ids() {
        cluster.signal(node_id, "TERM");
        cluster.node(node_id).ended(SOON);
        cluster.up(node_id);
        cluster.healthy();
    }
    let all = events(&cluster);
    let elected = |e: &&Value| e["kind"] == "elected" && e["term"] == first.term;
    let elected = all.iter().find(elected).expect("the first election is told");
    assert_eq!(elected["node"], first.node_id.to_string());
    let admin: Vec<_> = all.iter().filter(|e| e["kind"] == "admin").collect();
    let transfer = format!("leader transfer {other}");
    for command in ["registration invite", "invite --valid", "registration closed", &transfer] {
        let told = |e: &&&Value| e["text"].as_str().unwrap().contains(&format!("ran `{command}"));
        let told = admin.iter().find(told).unwrap_or_else(|| panic!("no {command} in {admin:?}"));
        let text = told["text"].as_str().unwrap();
        let log = |node_id| cluster.log(node_id).contains(text);
        assert!(cluster.node_ids().into_iter().any(log), "no log has {text}");
    }
    assert!(all.iter().any(|e| e["kind"] == "vote"), "also who voted for whom");
    for node_id in cluster.node_ids() {
        assert!(!cluster.log(node_id).contains(&code), "the code is nobody's business");
    }
    // Requested changes of the leader are no sign of a problem.
    wait_until(SOON, "all is well", || cluster.status_if_healthy());
    let waited = cluster.rustchat(&["status", "--wait", "healthy", "--within", "20s"]);
    let (out, err) = crate::harness::texts(&waited);
    assert!(!err.contains("flapping") && !out.contains("flapping"), "{out} {err}");
    cluster.kill(3);
    let printed = cluster.fails(75, &["status", "--wait", "healthy", "--within", "1s"]);
    assert!(printed.contains("voter_down"), "it says why: {printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_orderly_stop_of_a_single_server_is_not_blamed_on_the_majority() {
    let mut cluster = Cluster::start(1);
    cluster.healthy();
    cluster.signal(1, "TERM");
    cluster.node(1).ended(SOON);
    cluster.up(1);
    cluster.healthy();
    let all = cluster.done(&["events", "--since", "1h"]);
    assert!(!all.contains("quorum_ack_lost") && !all.contains("no majority"), "{all}");
}
