//! A client stays with the cluster that it knows. One that was restored, newly founded or renamed
//! gets neither users nor messages, unless its administrator or the user agrees.

use crate::harness::{ChatProcess, Cluster, Person, copy, ends, wait_until, watch};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
/// An outage that is long enough for clients to search the network several times.
const OUTAGE: Duration = Duration::from_secs(6);

/// A cluster of one server, in which alice has written "before" to bob.
fn known_cluster() -> (Cluster, Person, Person) {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["before"]);
    (cluster, alice, bob)
}

/// Another cluster of the same name, with the same keys, on the same network.
fn beside(real: &Cluster) -> Cluster {
    let other = Cluster::setup().beside(real).of(1);
    std::fs::remove_dir_all(other.home().join("keys")).unwrap();
    copy(&real.home().join("keys"), &other.home().join("keys"));
    other
}

fn id(cluster: &Cluster) -> String {
    wait_until(SOON, "the cluster is founded", || {
        let json = cluster.status_json();
        json["cluster"]["id"].as_str().filter(|id| !id.is_empty()).map(str::to_owned)
    })
}

/// While the known cluster is down, no client moves to the other one. Messages written in the
/// meantime are delivered once it is back.
fn stay(real: &mut Cluster, other: &Cluster, tail: &ChatProcess, heard: usize, told: &str) {
    let alice = real.person("alice");
    real.kill(1);
    let during = alice.start_sending("bob", &["during".to_owned()]);
    // Clients may ask the other cluster for its identity, but leave again.
    let mut asking = 0;
    watch(OUTAGE, "nobody goes to the other cluster", || {
        let sessions = other.status_json()["nodes"][0]["sessions"].as_u64();
        asking = if sessions == Some(0) { 0 } else { asking + 1 };
        match during.messages().is_empty() && asking < 4 {
            true => Ok(()),
            false => Err(format!("{sessions:?} sessions, {:?}", during.messages())),
        }
    });
    let log = std::fs::read_to_string(alice.home().join("send.log")).unwrap();
    assert!(log.contains(told), "{told:?} is told: {log}");
    real.up(1);
    real.leader();
    during.ended(SOON);
    tail.wait_for(heard, SOON);
}

/// Starts the chat, which offers the other cluster, and agrees.
fn agree(person: &Person, other: &Cluster) {
    let mut screen = person.screen();
    screen.wait_for(SOON, "Use the other cluster (yes)");
    assert!(screen.text().contains(&id(other)), "{}", screen.text());
    screen.keys("yes\n");
    wait_until(SOON, "the user is there", || {
        (other.status_json()["nodes"][0]["sessions"] == 1).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_restored_test_copy_attracts_no_clients() {
    let (mut real, alice, bob) = known_cluster();
    let backup = real.home().join("test.backup");
    let backup = backup.to_str().unwrap();
    wait_until(SOON, "a backup", || {
        let made = real.rustchat(&["backup", "create", "--out", backup]);
        made.status.success().then_some(())
    });
    let mut copy = beside(&real);
    let printed = ends(&copy.node(1).restore(backup, &[]), 0);
    assert!(printed.contains("--successor") && printed.contains("--server"), "{printed}");
    copy.up(1);
    copy.leader();
    let copy_id = id(&copy);
    assert!(printed.contains(&copy_id), "{printed}");

    let tail = bob.tail();
    tail.wait_for(1, SOON);
    stay(&mut real, &copy, &tail, 2, "trying again");

    // With its address and its ID, users can connect to the copy. They get a separate device there.
    let server = copy.address(1).to_string();
    let there = ["--send", "bob", "--json", "--server", &server, "--cluster", &copy_id];
    let sent = ends(&alice.run(&there, &["in the copy"]), 0);
    assert!(sent.contains(&format!("\"id\":\"{copy_id}")) && sent.contains("\"seq\":2"), "{sent}");
    // With the address alone, a client that knows the cluster does not connect.
    let by_chance =
        alice.start_sending_with("bob", &["by chance".to_owned()], &["--server", &server]);
    watch(Duration::from_secs(3), "it waits", || match by_chance.messages().as_slice() {
        [] => Ok(()),
        printed => Err(format!("{printed:?}")),
    });
    drop(by_chance);
    let after = alice.send("bob", &["after"]);
    assert!(!after[0].id.starts_with(&copy_id), "{after:?}");
    assert_eq!(tail.wait_for(3, SOON)[2].text, "after");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_second_restore_of_one_backup_needs_the_users_confirmation() {
    let (mut cluster, alice, bob) = known_cluster();
    let backup = cluster.home().join("test.backup");
    cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
    let mut restore = || {
        cluster.kill(1);
        ends(&cluster.node(1).restore(&backup, &["--successor", "--move-aside"]), 0);
        cluster.up(1);
        cluster.leader();
        id(&cluster)
    };
    let first = restore();
    let sent = alice.send("bob", &["in the first"]);
    assert!(sent[0].id.starts_with(&first), "{sent:?}");

    let second = restore();
    let waiting = alice.start_sending("bob", &["for the first".to_owned()]);
    wait_until(SOON, "alice is told how to agree", || {
        let log = std::fs::read_to_string(alice.home().join("send.log")).unwrap();
        log.contains(&format!("--cluster {second}")).then_some(())
    });
    drop(waiting);
    agree(&alice, &cluster);
    alice.send("bob", &["after"]);
    // Bob never saw the first, so he follows by himself.
    let heard = bob.tail().wait_for(2, SOON);
    let texts: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(texts, ["before", "after"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_recreated_cluster_needs_the_users_confirmation() {
    let (mut real, alice, bob) = known_cluster();
    let mut other = beside(&real);
    // The keys belong to an existing cluster, so a new one needs `--new`.
    other.node(1).start(&["--new"]);
    other.leader();
    let other_id = id(&other);
    let tail = bob.tail();
    tail.wait_for(1, SOON);
    stay(&mut real, &other, &tail, 2, &format!("--cluster {other_id}"));

    // The user is asked once.
    real.kill(1);
    agree(&alice, &other);
    let sent = alice.send("alice", &["from now on here"]);
    assert!(sent[0].id.starts_with(&other_id), "{sent:?}");
    // Bob has not agreed.
    real.up(1);
    real.leader();
    let carol = real.person("carol");
    let server = real.address(1).to_string();
    // Two clusters with the same name and key answer, and carol knows neither.
    let printed = ends(&carol.run(&["--send", "bob"], &["to whom?"]), 64);
    assert!(printed.contains(&other_id) && printed.contains(&server), "{printed}");
    ends(&carol.run(&["--send", "bob", "--server", &server], &["still there"]), 0);
    assert_eq!(tail.wait_for(3, SOON)[2].text, "still there");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_renamed_cluster_is_still_the_one_that_is_known() {
    let (mut cluster, alice, bob) = known_cluster();
    let conf = std::fs::read_to_string(cluster.conf()).unwrap();
    cluster.kill(1);
    std::fs::write(cluster.conf(), conf.replace("\"test\"", "\"company\"")).unwrap();
    cluster.up(1);
    cluster.leader();
    alice.send("bob", &["after"]);
    bob.tail().wait_for(2, SOON);
}
