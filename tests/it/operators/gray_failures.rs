//! Clients, `status` and admin commands while servers are unreachable, cut off or stuck, but not dead.

use super::get;
use crate::harness::{Cluster, Flow, HungDisks, ends, texts, wait_until};
use crate::recover::{plan, read};
use std::net::TcpListener;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(60);

/// Waits until the command prints `expected` and exits with `code`.
#[track_caller]
fn shows(cluster: &Cluster, args: &[&str], code: i32, expected: &str) {
    wait_until(SOON, expected, || {
        let output = cluster.rustchat(args);
        (output.status.code() == Some(code) && texts(&output).0.contains(expected)).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn status_tells_unreachable_servers_from_dead_ones() {
    let mut cluster = Cluster::setup().proxied().start(3);
    cluster.make_leader(1);
    cluster.paths().clients_of(1, Flow::Swallow);
    cluster.paths().clients_of(2, Flow::Cut);
    shows(&cluster, &["status"], 1, "working; servers 1, 2 are unreachable from here");
    shows(&cluster, &["dash", "--once"], 1, "Working; servers 1, 2");
    shows(&cluster, &["leader", "show"], 0, "leads in term");
    cluster.done(&["status", "--wait", "leader"]);
    for goal in ["healthy", "settled", "applied=1"] {
        cluster.fails(75, &["status", "--wait", goal, "--within", "2s"]);
    }

    cluster.signal(1, "STOP");
    cluster.kill(2);
    let printed = cluster.fails(2, &["status"]);
    assert!(printed.contains("no majority; 1 of 3"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn admin_commands_skip_servers_that_are_cut_off_or_silent() {
    let cluster = Cluster::setup().proxied().start(3);
    cluster.newest_format();
    cluster.make_leader(2);
    cluster.paths().part(&[1], 3, Flow::Swallow);
    cluster.done(&["user", "add", "alice"]);
    assert!(cluster.done(&["user", "list"]).contains("alice"));
    // A scrub of another server would leave the deleted text on this one.
    cluster.fails(75, &["retention", "scrub"]);

    let listener = TcpListener::bind((cluster.elsewhere(1), 0)).unwrap();
    let silent = listener.local_addr().unwrap().to_string();
    let working = cluster.admin(3).to_string();
    cluster.done(&["user", "add", "bob", "--admin", &silent, "--admin", &working]);
}

/// An idle cluster in which the disk of server 1 hangs.
fn with_hung_disk(servers: u32, leader: u32) -> (Cluster, HungDisks) {
    let hung = HungDisks::none();
    let mut cluster = hung.install(Cluster::setup()).start(servers);
    cluster.newest_format();
    cluster.make_leader(leader);
    cluster.same_state();
    hung.hang(&mut cluster, 1);
    (cluster, hung)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_leader_whose_disk_hangs_is_replaced_and_catches_up_later() {
    let (cluster, hung) = with_hung_disk(3, 1);
    let alice = cluster.person("alice");
    alice.register();
    wait_until(SOON, "another server leads", || {
        cluster.agreed_among(&[2, 3]).filter(|leader| leader.node_id != 1)
    });
    assert_eq!(alice.send("alice", &["the disk hangs"]).len(), 1);
    // A new device that knows only the stuck server finds the others.
    let stuck = cluster.address(1).to_string();
    ends(&alice.elsewhere("phone").run(&["--server", &stuck, "--send", "alice"], &["too"]), 0);
    shows(&cluster, &["events"], 0, "slow_leader");
    drop(hung);
    cluster.same_state();
}

#[test]
#[ignore = "slow: tests/all"]
fn admin_commands_skip_a_server_whose_disk_hangs() {
    let (cluster, _hung) = with_hung_disk(3, 3);
    cluster.done(&["user", "add", "alice"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn stalled_commits_are_reported_and_leave_the_server_ready() {
    let (cluster, hung) = with_hung_disk(1, 1);
    let leader = cluster.admin(1);
    cluster.fails(75, &["user", "add", "bob"]);
    shows(&cluster, &["status"], 2, "messages are not being committed");
    assert_eq!(get(leader, "/readyz").unwrap().0, 200);
    let (_, metrics) = get(leader, "/metrics").unwrap();
    let wait = metrics.lines().find_map(|it| it.strip_prefix("rustchat_raft_commit_wait_seconds "));
    assert!(wait.unwrap().parse::<f64>().unwrap() >= 2.0);

    drop(hung);
    cluster.done(&["status", "--wait", "leader"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_recovery_is_rejected_while_the_other_servers_work() {
    let mut cluster = Cluster::start(3);
    cluster.newest_format();
    cluster.make_leader(2);
    cluster.same_state();
    cluster.kill(1);
    let file = plan(&mut cluster, 1, "n1.plan");
    let id = read(&file)["cluster"].as_str().unwrap().to_owned();
    let data = cluster.node(1).data.display().to_string();
    let file = file.to_str().unwrap();
    let args = ["recover", "quorum", "--data", &data, "--plan", file, "--accept-loss", &id];
    assert!(cluster.fails(5, &args).contains("needs no recovery"));
}
