//! A server behind a slow line: its users leave, operators are told, and its snapshot gets through.

use crate::harness::{Cluster, Flow, LEADER, Raw, Stores, noise, over_every_store, wait_until};
use crate::hooks::create_ops;
use crate::irc::{self, socket::Irc};
use crate::operators::get;
use crate::placement::placed;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits::SNAPSHOT_PAGE;
use rustchat_wire::message::Reply;
use rustchat_wire::peer::MessageKind;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(60);

#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_is_behind_keeps_no_users_and_is_not_relied_on() {
    let mut cluster = Cluster::setup().proxied().of(3);
    (1..=3).for_each(|id| irc::up(&mut cluster, id));
    create_ops(&cluster);
    cluster.make_leader(1);
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.register();
    let sessions = |node_id| cluster.status_of(node_id).map(|status| status.sessions);
    let readers = ["desk", "laptop"].map(|machine| cluster.person("bob").elsewhere(machine).tail());
    wait_until(LEADER, "each follower has a reader", || {
        ([2, 3].map(sessions) == [Some(1); 2]).then_some(())
    });
    let token = irc::add_token(&bob.known(), &["phone"]);
    let mut phone = Irc::log_in(irc::address(&cluster, 3), "bob", &token, "");
    assert!(phone.is_welcomed());

    // An upload through server 3 would slow down with it.
    wait_until(LEADER, "server 2 is next", || (placed(&cluster, 1, 1) == 3).then_some(()));
    // The file needs over a minute on this line, but each frame arrives in time.
    cluster.paths().way(1, 3, Flow::Slow(Duration::from_millis(200)));
    alice.send_file("bob", "dump", &noise(6 << 20));
    alice.send("bob", &["the database is down"]);
    for reader in &readers {
        assert_eq!(reader.wait_for(2, SOON)[1].text, "the database is down");
    }
    phone.ends("this server is behind");
    // Slow forwards can send the clients away before the lag does.
    wait_until(SOON, "server 3 is behind", || {
        (cluster.status_json()["nodes"][2]["lag_seconds"].as_f64() >= Some(3.0)).then_some(())
    });
    let mut newcomer = Raw::open(cluster.address(3), DeviceId([1; 16]));
    newcomer.hello(true);
    assert!(matches!(newcomer.receive(), Reply::GoAway { .. }));

    let status = cluster.status_json();
    let slow = &status["nodes"][2];
    assert!(slow["reasons"].as_array().unwrap().contains(&"lagging".into()), "{slow}");
    assert!(slow["lag_seconds"].as_f64() >= Some(1.0), "{slow}");
    assert!(slow["lag_bytes"].as_u64() >= Some(1 << 20), "{slow}");
    assert_eq!(status["quorum"]["can_lose"], 0);
    let (code, checks) = get(cluster.admin(3), "/readyz").unwrap();
    assert!(code == 503 && checks.contains("[-]applied "), "{checks}");
    assert!(cluster.fails(5, &["drain", "2"]).contains("server 3, which is behind"));

    cluster.paths().way(1, 3, Flow::Open);
    cluster.same_state();
    cluster.healthy();
    cluster.done(&["drain", "2"]);
}

fn a_new_leader_continues_a_snapshot_and_a_deletion_meanwhile_holds(stores: Stores) {
    const PAGES: u64 = 12;
    let mut cluster = stores.setup().proxied().option("--snapshot-log-bytes", "256KiB").start(3);
    cluster.newest_format();
    cluster.make_leader(1);
    let alice = cluster.person("alice");
    cluster.person("bob").register();
    cluster.same_state();
    cluster.kill(3);
    let secret = alice.send("bob", &["hunter2"]).remove(0);
    alice.send_file("bob", "dump", &noise(PAGES as usize * SNAPSHOT_PAGE));
    // Raft puts off a purge while it still tries to send the entries.
    wait_until(SOON, "the log is purged", || cluster.logged(1, "sending a snapshot failed").pop());

    cluster.paths().way(1, 3, Flow::Slow(Duration::from_millis(20)));
    cluster.up(3);
    let pages_from = |node_id| cluster.paths().seen_from(node_id, MessageKind::SnapshotRows);
    wait_until(SOON, "most of the file is sent", || (pages_from(1) >= 8).then_some(()));
    cluster.paths().link(1, 3, Flow::Cut);
    assert!(alice.run(&["--send", "bob", "--delete", &secret.id], &[]).status.success());
    cluster.done(&["leader", "transfer", "2"]);
    cluster.paths().link(1, 3, Flow::Open);
    cluster.same_state();
    assert!((1..PAGES).contains(&pages_from(2)), "{} pages", pages_from(2));
    assert!(cluster.done(&["verify"]).contains("equal"));
}

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_new_leader_continues_a_snapshot_and_a_deletion_meanwhile_holds,
}
