//! A majority is lost permanently. The cluster continues with the data of one server, refuses the
//! old data of the others, and accepts new servers.

use crate::harness::{
    Cluster, LEADER, Person, Raw, Stores, copy, ends, over_every_store, wait_until,
};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use rustchat_wire::message::Reply;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    one_of_three_goes_on_with_everything_that_it_acknowledged,
    #[ignore = "slow: tests/all"]
    a_recovery_is_refused_wherever_it_could_lose_more,
}

/// Exit code: refused by a safety check.
const REFUSED: i32 = 5;
/// Exit code: refused by the other servers (`EX_DATAERR`).
const DAMAGED: i32 = 65;
const SOON: Duration = Duration::from_secs(20);

/// Creates the recovery plan of a server.
#[track_caller]
pub fn plan(cluster: &mut Cluster, node_id: u32, name: &str) -> PathBuf {
    let file = cluster.home().join(name);
    let out = file.to_str().unwrap().to_owned();
    ends(&cluster.node(node_id).tool(&["recover", "plan", "--out", &out]), 0);
    file
}

pub fn read(plan: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(plan).unwrap()).unwrap()
}

#[track_caller]
fn merge(cluster: &Cluster, plans: &[&Path], out: &str) -> (PathBuf, String) {
    let file = cluster.home().join(out);
    let mut command = cluster.program();
    command.args(["recover", "plan", "--out"]).arg(&file).arg("--merge").args(plans);
    let printed = ends(&command.output().unwrap(), 0);
    (file, printed)
}

#[track_caller]
pub fn recover(
    cluster: &mut Cluster,
    node_id: u32,
    plan: &Path,
    accept: &str,
    code: i32,
) -> String {
    let plan = plan.to_str().unwrap().to_owned();
    let words = ["recover", "quorum", "--plan", &plan, "--accept-data-loss", accept];
    ends(&cluster.node(node_id).tool(&words), code)
}

/// Replaces the server's disk by an empty one.
pub fn new_disk(cluster: &mut Cluster, node_id: u32) {
    let node = cluster.node(node_id);
    #[cfg(feature = "mongodb")]
    if node.store().is_some() {
        return crate::harness::Documents::of(node).drop_all();
    }
    std::fs::remove_dir_all(&node.data).unwrap();
}

#[track_caller]
fn wait_for_voters(cluster: &Cluster, count: u64) {
    wait_until(SOON, &format!("{count} voters"), || {
        let leader = cluster.agreed()?;
        let all = cluster.status();
        let voters = all.iter().filter(|node| node.reachable && node.json["voter"] == true);
        (voters.count() as u64 == count && leader.reachable).then_some(())
    });
}

/// Sends texts through one server until it can acknowledge no more, then kills it too. Returns the
/// number of the last one acknowledged.
fn say_until_lost(cluster: &mut Cluster, raw: &mut Raw, to: Target) -> u64 {
    let texts: Vec<_> = (1..=600).map(|number| format!("m{number}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    raw.say(to, 1, &texts[..200]);
    let mut acked = raw.ack(200).upto;
    for at in (200..600).step_by(20) {
        raw.say(to, at as u64 + 1, &texts[at..at + 20]);
    }
    cluster.kill(1);
    cluster.kill(2);
    wait_until(SOON, "server 3 has no leader", || {
        cluster.status_of(3).filter(|status| status.leader.is_none())
    });
    // This closes the connection, so the loop does not wait for a read timeout.
    cluster.kill(3);
    while let Ok(message) = raw.try_receive() {
        if let Reply::Ack(ack) = message {
            acked = ack.upto.max(acked);
        }
    }
    acked
}

/// The texts that a user receives, once there are at least `at_least`.
#[track_caller]
fn receives(person: &Person, at_least: usize) -> Vec<String> {
    let tail = person.tail();
    let messages = tail.wait_for(at_least, SOON);
    drop(tail.end());
    messages.into_iter().map(|message| message.text).collect()
}

/// Servers 1 and 2 start again with their old data. They are refused, and stop before they could
/// agree with each other.
fn old_servers_are_refused(cluster: &mut Cluster, term: u64) {
    for node_id in [1, 2] {
        let old = cluster.node(node_id).data.with_extension("old");
        if old.exists() {
            copy(&old, &cluster.node(node_id).data.clone());
        }
        cluster.up(node_id);
    }
    for node_id in [1, 2] {
        let status = cluster.node(node_id).ended(SOON);
        let log = cluster.node(node_id).wrote("log");
        assert_eq!(status.code(), Some(DAMAGED), "{log}");
        assert!(log.contains("generation_mismatch"), "{log}");
        assert!(log.contains("generation 1") && log.contains("generation 2"), "{log}");
        assert!(log.contains("--rejoin"), "{log}");
    }
    let now = wait_until(LEADER, "server 3 leads still", || cluster.agreed_among(&[3]));
    assert_eq!((now.node_id, now.term), (3, term), "the old servers changed nothing");
}

fn one_of_three_goes_on_with_everything_that_it_acknowledged(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let bob = cluster.person("bob");
    bob.register();
    // Servers 1 and 2 must both have data of the first generation.
    cluster.same_state();
    let mut alice = Raw::connect(cluster.address(3), DeviceId([7; 16]));
    alice.register("alice", "the password of alice");
    alice.resume(Vec::new());
    let to = Target::User(alice.lookup("bob"));
    let acked = say_until_lost(&mut cluster, &mut alice, to);

    // The disks of servers 1 and 2 are gone, except for old copies.
    for node_id in [1, 2] {
        if cluster.node(node_id).store().is_none() {
            let data = cluster.node(node_id).data.clone();
            std::fs::rename(&data, data.with_extension("old")).unwrap();
        }
    }

    let file = plan(&mut cluster, 3, "n3.plan");
    let (merged, printed) = merge(&cluster, &[&file], "merged.plan");
    assert!(
        printed.contains("continue with server 3") && printed.contains("no plan of servers 1, 2"),
        "{printed}"
    );
    let id = read(&file)["cluster"].as_str().unwrap().to_owned();
    let printed = recover(&mut cluster, 3, &merged, &id, 0);
    assert!(printed.contains("uncommitted entries kept: "), "{printed}");
    assert!(printed.contains("generation 2"), "{printed}");
    assert!(printed.contains("accounts that can log in: alice, bob"), "{printed}");

    cluster.up(3);
    let leader = wait_until(LEADER, "server 3 leads alone", || {
        cluster.agreed_among(&[3]).filter(|node| node.node_id == 3)
    });
    assert!(leader.term > read(&file)["term"].as_u64().unwrap(), "{leader:?}");
    // More may be kept than was acknowledged. Bob reads all of it, so that none is left for later.
    let last = cluster.person("alice").known().send("bob", &["the last one"]);
    let texts = receives(&bob, usize::try_from(last[0].seq).unwrap());
    let had: BTreeSet<_> = texts.iter().cloned().collect();
    for number in 1..=acked {
        assert!(had.contains(&format!("m{number}")), "{number} of {acked} acknowledged");
    }
    assert_eq!(had.len(), texts.len(), "none twice");

    old_servers_are_refused(&mut cluster, leader.term);

    // New disks join, and the cluster has three voters again.
    for node_id in [1, 2] {
        new_disk(&mut cluster, node_id);
        cluster.node(node_id).start(&["--rejoin"]);
    }
    wait_for_voters(&cluster, 3);
    assert_eq!(cluster.status_json()["cluster"]["generation"], 2);
    let carol = cluster.person("carol");
    let sent = carol.send("bob", &["and on it goes"]);
    assert_eq!(sent.len(), 1);
    cluster.same_state();
    // The new servers have everything, so the recovered one is no longer needed.
    cluster.kill(3);
    cluster.leader();
    assert_eq!(receives(&bob, 1), ["and on it goes"]);
}

fn a_recovery_is_refused_wherever_it_could_lose_more(stores: Stores) {
    let mut cluster = stores.start(3);
    let leader = cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["one"]);
    cluster.same_state();
    let busy = cluster.home().join("busy.plan");
    let words = ["recover", "plan", "--out", busy.to_str().unwrap()];
    let printed = ends(&cluster.node(1).tool(&words), REFUSED);
    assert!(printed.contains("rustchat process") && !busy.exists(), "{printed}");

    // One server falls behind while the others continue.
    let behind = if leader.node_id == 1 { 2 } else { 1 };
    let ahead = (1..=3).find(|node_id| *node_id != behind).unwrap();
    cluster.kill(behind);
    alice.send("bob", &["two", "three"]);
    cluster.kill_all();
    let less = plan(&mut cluster, behind, "less.plan");
    let more = plan(&mut cluster, ahead, "more.plan");
    let again = plan(&mut cluster, behind, "again.plan");
    assert_eq!(read(&less)["last"], read(&again)["last"], "a plan changes nothing");
    assert_eq!(read(&less)["id"], behind.to_string());
    let id = read(&less)["cluster"].as_str().unwrap().to_owned();
    let (merged, printed) = merge(&cluster, &[&less, &more], "merged.plan");
    assert!(printed.contains(&format!("continue with server {ahead}")), "{printed}");
    assert!(printed.contains("are a majority"), "{printed}");

    let printed = recover(&mut cluster, behind, &merged, &id, REFUSED);
    assert!(printed.contains(&format!("the plan chooses server {ahead}")), "{printed}");
    let printed = recover(&mut cluster, behind, &more, &id, REFUSED);
    assert!(printed.contains("does not include the data here"), "{printed}");
    let printed = recover(&mut cluster, behind, &less, &"0".repeat(32), REFUSED);
    assert!(printed.contains("another cluster"), "{printed}");

    // None of these commands changed anything: the three servers are the same cluster as before.
    cluster.start_all();
    cluster.leader();
    wait_for_voters(&cluster, 3);
    alice.send("bob", &["four"]);
    cluster.same_state();
    cluster.kill_all();
    let printed = recover(&mut cluster, behind, &less, &id, REFUSED);
    assert!(printed.contains("has changed since the plan was made"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn clients_of_a_recovered_cluster_neither_miss_nor_repeat() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let surviving = alice.send("bob", &["kept 1", "kept 2", "kept 3"]);
    assert_eq!(receives(&bob, 3), ["kept 1", "kept 2", "kept 3"]);
    // Dave's client stays connected through all that follows.
    let dave = cluster.person("dave");
    dave.register();
    let live = dave.tail();
    alice.send("dave", &["kept 4"]);
    live.wait_for(1, SOON);
    cluster.same_state();
    // Messages that two servers acknowledge without the third are lost with them.
    cluster.kill(3);
    cluster.leader();
    let lost = alice.send("bob", &["lost 1", "lost 2"]);
    assert_eq!(receives(&bob, 2), ["lost 1", "lost 2"]);
    alice.send("dave", &["lost 3"]);
    live.wait_for(2, SOON);
    let carol = cluster.person("carol");
    carol.send("bob", &["lost too"]);
    cluster.kill_all();

    let file = plan(&mut cluster, 3, "n3.plan");
    let id = read(&file)["cluster"].as_str().unwrap().to_owned();
    recover(&mut cluster, 3, &file, &id, 0);
    cluster.up(3);
    wait_until(LEADER, "server 3 leads alone", || cluster.agreed_among(&[3]));
    // The cluster no longer knows some of the numbers that alice's device has used. They are not
    // used again for other messages, not even at the same place in the conversation.
    let sent = alice.send("bob", &["new 1", "new 2"]);
    assert_eq!(sent[0].seq, lost[0].seq, "in the place of a lost one");
    assert!(lost.iter().all(|lost| sent.iter().all(|new| new.id != lost.id)), "{sent:?} {lost:?}");
    assert_eq!(surviving.len(), 3);
    assert_eq!(receives(&bob, 2), ["new 1", "new 2"]);
    alice.send("dave", &["new 3"]);
    live.wait_for(3, SOON);
    let heard: Vec<_> = live.end().into_iter().map(|message| message.text).collect();
    assert_eq!(heard, ["kept 4", "lost 3", "new 3"]);
    for home in [bob.home(), dave.home()] {
        let log = std::fs::read_to_string(home.join("tail.log")).unwrap();
        assert!(log.contains("recovered from the data of one server"), "{log}");
    }
    // The servers that had registered carol are lost. She registers again, and her conversation is
    // new.
    carol.send("bob", &["carol again"]);
    assert_eq!(receives(&bob, 1), ["carol again"]);
}

/// Each of two servers was made the only voter. They never form one cluster.
#[test]
#[ignore = "slow: tests/all"]
fn two_servers_that_were_recovered_by_mistake_refuse_each_other() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    cluster.person("alice").send("alice", &["a note"]);
    cluster.same_state();
    cluster.kill_all();
    for node_id in [1, 3] {
        let file = plan(&mut cluster, node_id, &format!("n{node_id}.plan"));
        let id = read(&file)["cluster"].as_str().unwrap().to_owned();
        recover(&mut cluster, node_id, &file, &id, 0);
        cluster.up(node_id);
    }
    let down = wait_until(SOON, "one of them ends", || {
        [1, 3].into_iter().find(|node_id| !cluster.node(*node_id).runs())
    });
    let status = cluster.node(down).ended(SOON);
    let log = cluster.node(down).wrote("log");
    assert_eq!(status.code(), Some(DAMAGED), "{log}");
    assert!(log.contains("--rejoin"), "{log}");
    cluster.node(down).start(&["--rejoin"]);
    wait_for_voters(&cluster, 2);
}
