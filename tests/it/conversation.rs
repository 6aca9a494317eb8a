//! Users write to each other while servers fail.

use crate::harness::{Cluster, Guard, PrintedMessage, Stores, over_every_store, wait_until};
use std::fs::File;
use std::io::Write;
use std::process::Stdio;
use std::time::Duration;

over_every_store! {
    all_servers_die_while_sending_and_nothing_acknowledged_is_lost,
}

/// Time for messages to appear, even during an election.
const SOON: Duration = Duration::from_secs(15);

fn lines(prefix: &str, count: usize) -> Vec<String> {
    (1..=count).map(|number| format!("{prefix} {number}")).collect()
}

fn spoken<'a>(messages: &'a [PrintedMessage], by: &str) -> Vec<&'a str> {
    messages
        .iter()
        .filter(|message| message.from == by)
        .map(|message| message.text.as_str())
        .collect()
}

#[test]
fn two_people_on_two_servers_hear_each_other() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    // The leader assigns clients only to followers that have its log.
    cluster.same_state();
    let hears_a = alice.tail();
    let hears_b = bob.tail();
    // Each follower serves one client: the leader assigns clients to followers in turn.
    wait_until(SOON, "a session on each follower and none on the leader", || {
        let all = cluster.status();
        let sessions = |n: &crate::harness::NodeStatus| n.json["sessions"].as_u64();
        all.iter()
            .all(|n| sessions(n) == Some(u64::from(n.node_id != leader.node_id)))
            .then_some(())
    });
    let first = alice.send("bob", &["hello bob", "how are you?"]);
    let heard = hears_b.wait_for(2, SOON);
    assert_eq!(heard, first, "bob sees exactly what alice was told is committed");
    bob.send("alice", &["fine, \u{1b}[31mand you? ✓"]);
    wait_until(SOON, "alice sees bob's answer", || {
        (spoken(&hears_a.messages(), "bob") == ["fine, \u{1b}[31mand you? ✓"]).then_some(())
    });
}

#[test]
fn missed_messages_come_first_and_only_once() {
    let cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let missed = lines("missed", 5);
    alice.send("bob", &missed.iter().map(String::as_str).collect::<Vec<_>>());
    let tail = bob.tail();
    assert_eq!(spoken(&tail.wait_for(5, SOON), "alice"), missed);
    tail.end();
    let tail = bob.tail();
    alice.send("bob", &["live"]);
    assert_eq!(spoken(&tail.wait_for(1, SOON), "alice"), ["live"], "the read ones do not return");
}

fn all_servers_die_while_sending_and_nothing_acknowledged_is_lost(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.register();
    let texts = lines("line", 3000);
    let printed = alice.home().join("sent.json");
    let messages = || -> Vec<PrintedMessage> {
        let text = std::fs::read_to_string(&printed).unwrap();
        let whole = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        whole.map(PrintedMessage::read).collect()
    };
    let mut command = alice.chat(&["--send", "bob", "--json"]);
    command.stdin(Stdio::piped()).stdout(File::create(&printed).unwrap());
    let mut sending = Guard(command.spawn().unwrap());
    let mut input = sending.0.stdin.take().unwrap();
    // The last lines are held back, so that alice is still sending however fast the servers are.
    let (first, last) = texts.split_at(2900);
    input.write_all((first.join("\n") + "\n").as_bytes()).unwrap();
    wait_until(SOON, "300 lines are acknowledged", || (messages().len() >= 300).then_some(()));
    cluster.kill_all();
    let acknowledged = messages();
    input.write_all((last.join("\n") + "\n").as_bytes()).unwrap();
    drop(input);
    cluster.start_all();
    cluster.leader();
    let status =
        wait_until(Duration::from_secs(60), "alice's send ends", || sending.0.try_wait().unwrap());
    assert!(status.success(), "{status}");
    let sent = messages();
    assert_eq!(spoken(&sent, "alice"), texts, "all are committed in the end");
    assert_eq!(&sent[..acknowledged.len()], acknowledged);
    let heard = bob.tail().wait_for(texts.len(), Duration::from_secs(30));
    assert_eq!(heard, sent, "each once, in order, where it was acknowledged to be");
    cluster.same_state();
}
