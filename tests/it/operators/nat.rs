//! A server behind a router that does not forward connections from the inside.

use crate::harness::{Cluster, LEADER, texts, wait_until};
use std::fs;

#[test]
#[ignore = "slow: tests/all"]
fn commands_on_a_server_reach_it_although_its_public_address_does_not_lead_back() {
    let mut cluster = Cluster::of(1);
    let own = cluster.host(1);
    let router = cluster.elsewhere(1);
    let host = |address| format!("host = \"{address}\"");
    let text = fs::read_to_string(cluster.conf()).unwrap();
    fs::write(cluster.conf(), text.replace(&host(own), &host(router))).unwrap();
    cluster.up(1);
    let public = format!("{router}:{}", cluster.address(1).port());
    let status = texts(&cluster.rustchat(&["status", "--wait", "healthy"])).0;
    assert!(status.contains("all is well") && status.contains(&public), "{status}");
    for command in [&["dash", "--once"][..], &["events"], &["health", "--server", &public]] {
        cluster.done(command);
    }
    // The server asks itself, too.
    wait_until(LEADER, "the state is verified", || {
        cluster.rustchat(&["verify"]).status.success().then_some(())
    });
}
