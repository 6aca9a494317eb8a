//! Two clusters with their own keys and administrators, whose users write to each other.

use crate::harness::{Cluster, PrintedMessage, Stores, ends, over_every_store, wait_until};
use crate::rooms;
use crate::support::tcp_proxy::{Flow, TcpProxy};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    both_clusters_resume_after_a_power_loss,
}

/// Time for messages to appear, even during an election on either side.
const SOON: Duration = Duration::from_secs(20);

/// `west` and `east`, on one network and trusting each other.
pub fn linked(stores: Stores) -> (Cluster, Cluster) {
    // Six database servers are too much for a small machine.
    let servers = if stores == Stores::Embedded { 3 } else { 1 };
    let west = stores.setup().named("west").start(servers);
    let east = stores.setup().named("east").beside(&west).start(servers);
    west.leader();
    east.leader();
    trust(&west, &east);
    trust(&east, &west);
    (west, east)
}

/// The administrator of `one` trusts the `other` cluster.
pub fn trust(one: &Cluster, other: &Cluster) {
    one.trusts(other.address(other.leader().node_id), &other.fingerprint());
}

fn texts(messages: &[PrintedMessage], by: &str) -> Vec<String> {
    messages
        .iter()
        .filter(|message| message.from == by)
        .map(|message| message.text.clone())
        .collect()
}

fn numbered(prefix: &str, count: usize) -> Vec<String> {
    (1..=count).map(|number| format!("{prefix} {number}")).collect()
}

#[test]
fn a_message_crosses_and_the_answer_comes_back() {
    let (west, east) = linked(Stores::Embedded);
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    let hears_b = bob.tail();
    let sent = alice.send("bob@east", &["hello bob", "how is the east?"]);
    let heard = hears_b.wait_for(2, SOON);
    assert_eq!(texts(&heard, "alice@west"), ["hello bob", "how is the east?"]);
    let ids = |printed: &[PrintedMessage]| {
        printed.iter().map(|message| message.id.clone()).collect::<Vec<_>>()
    };
    assert_eq!(ids(&heard), ids(&sent), "a message has the same id everywhere");

    let hears_a = alice.tail();
    bob.send("alice@west", &["sunny"]);
    wait_until(SOON, "alice sees the answer", || {
        (texts(&hears_a.messages(), "bob@east") == ["sunny"]).then_some(())
    });
    // An unknown user, and a cluster without a link.
    let output = alice.run(&["--send", "nobody@east"], &["x"]);
    assert_eq!(output.status.code(), Some(64), "{output:?}");
    let output = alice.run(&["--send", "bob@north"], &["x"]);
    assert_eq!(output.status.code(), Some(64), "{output:?}");
    let why = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(why.contains("is not linked to"), "{why}");
    west.same_state();
    east.same_state();
}

#[test]
#[ignore = "slow: tests/all"]
fn read_markers_cross_the_link() {
    let (west, east) = linked(Stores::Embedded);
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    alice.send("bob@east", &["first"]);
    let mut at_alice = alice.screen();
    at_alice.wait_for(SOON, "bob@east");
    at_alice.keys("/msg bob@east did you get it?\r");
    at_alice.wait_for(SOON, "✓ did you get it?");
    let tail = bob.tail();
    tail.wait_for(2, SOON);
    at_alice.wait_for(SOON, "✓✓ did you get it?");
}

/// How far each cluster has read the other's messages is stored in its own log.
fn both_clusters_resume_after_a_power_loss(stores: Stores) {
    let (mut west, mut east) = linked(stores);
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    let tail = bob.tail();
    alice.send("bob@east", &["before"]);
    tail.wait_for(1, SOON);
    east.kill_all();
    alice.send("bob@east", &["while the east was away"]);
    west.kill_all();
    east.start_all();
    west.start_all();
    west.leader();
    east.leader();
    alice.send("bob@east", &["after"]);
    wait_until(SOON, "what was missed comes first", || (tail.messages().len() >= 3).then_some(()));
    assert_eq!(texts(&tail.end(), "alice@west"), ["before", "while the east was away", "after"]);
    west.same_state();
    east.same_state();
}

pub fn back_up(cluster: &Cluster, name: &str) -> String {
    let backup = cluster.home().join(name).display().to_string();
    cluster.done(&["backup", "create", "--out", &backup]);
    backup
}

/// The only server of a cluster loses its disk, and starts again from a backup.
pub fn restore(cluster: &mut Cluster, backup: &str) {
    cluster.kill(1);
    std::fs::remove_dir_all(&cluster.node(1).data).unwrap();
    ends(&cluster.node(1).restore(backup, &["--successor"]), 0);
    cluster.up(1);
    cluster.leader();
}

#[test]
#[ignore = "slow: tests/all"]
fn the_sender_to_a_disabled_user_is_warned() {
    let west = Cluster::setup().named("west").start(1);
    let east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    trust(&west, &east);
    trust(&east, &west);
    let alice = west.person("alice");
    east.person("bob").register();
    east.done(&["user", "disable", "bob"]);
    alice.send("bob@east", &["are you there?"]);
    let tail = alice.tail();
    let warning = wait_until(SOON, "alice is warned", || texts(&tail.messages(), "bob@east").pop());
    assert!(warning.contains("This account is disabled"), "{warning}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_to_a_user_whom_a_restore_has_lost_is_reported() {
    let west = Cluster::setup().named("west").start(1);
    let mut east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    trust(&west, &east);
    trust(&east, &west);
    let backup = back_up(&east, "east.backup");
    let alice = west.person("alice");
    east.person("bob").register();
    alice.send("bob@east", &["are you there?"]);
    restore(&mut east, &backup);
    west.done(&["link", "trust", "east", "--fingerprint", &east.fingerprint()]);
    let tail = alice.tail();
    wait_until(SOON, "alice is told", || {
        tail.messages()
            .iter()
            .any(|message| message.text.contains("Not delivered: east"))
            .then_some(())
    });
    for (cluster, count) in [(&west, "turned down there: 1"), (&east, "turned down here: 1")] {
        let status = String::from_utf8(cluster.rustchat(&["status"]).stdout).unwrap();
        assert!(status.contains(count) && status.contains("link_turned_down"), "{status}");
        assert!(cluster.done(&["link", "list"]).contains(count));
    }
    west.done(&["backup", "verify", &back_up(&west, "west.backup")]);
}

/// More restores than a welcome for older programs has IDs.
#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_that_was_restored_nine_times_is_linked_with_all_its_users() {
    let mut west = Cluster::setup().named("west").start(1);
    let east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    let alice = west.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    for round in 0..9 {
        let backup = back_up(&west, &format!("{round}.backup"));
        restore(&mut west, &backup);
        if round == 4 {
            // A client finds its cluster by one of the last eight IDs.
            alice.send("alice", &["still here"]);
        }
    }
    trust(&west, &east);
    trust(&east, &west);
    let hears_a = alice.tail();
    let hears_b = bob.tail();
    alice.send("bob@east", &["there"]);
    bob.send("alice@west", &["back"]);
    for (tail, from, text) in [(hears_b, "alice@west", "there"), (hears_a, "bob@east", "back")] {
        wait_until(SOON, "it arrives", || (texts(&tail.messages(), from) == [text]).then_some(()));
    }
}

/// `west` loses all servers, and is restored from a backup without the last messages. Its users
/// keep their identity, and `east` accepts nothing twice. Message numbers that devices of `west`
/// use again belong to new messages.
#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_that_is_restored_from_a_backup_goes_on_once_it_is_trusted_again() {
    let west = Cluster::setup().named("west").start(1);
    let east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    trust(&west, &east);
    trust(&east, &west);
    let mut west = west;
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    let tail = bob.tail();
    alice.send("bob@east", &["one", "two"]);
    tail.wait_for(2, SOON);
    let backup = back_up(&west, "west.backup");
    alice.send("bob@east", &["three", "four"]);
    tail.wait_for(4, SOON);
    bob.send("alice@west", &["before the fire"]);

    restore(&mut west, &backup);
    wait_until(SOON, "the east sees that the west has gone back", || {
        (east.link("west")?["state"] == "stopped").then_some(())
    });
    let why = east.fails(5, &["link", "resume", "west"]);
    assert!(why.contains("restored"), "{why}");
    east.done(&["link", "trust", "west", "--fingerprint", &west.fingerprint()]);
    // West receives again what it had lost of east's messages.
    let hears_a = alice.tail();
    wait_until(SOON, "what bob wrote is told again", || {
        texts(&hears_a.messages(), "bob@east").contains(&"before the fire".to_owned()).then_some(())
    });
    alice.send("bob@east", &["three again", "four again", "five"]);
    wait_until(SOON, "the west's new messages come", || (tail.messages().len() >= 7).then_some(()));
    let all = ["one", "two", "three", "four", "three again", "four again", "five"];
    assert_eq!(texts(&tail.end(), "alice@west"), all);
    assert_eq!(texts(&hears_a.end(), "bob@east"), ["before the fire"]);
    let backup_file = east.home().join("east.backup").display().to_string();
    east.done(&["backup", "create", "--out", &backup_file]);
    east.done(&["backup", "verify", &backup_file]);
}

/// The link is cut, or drops all traffic, while people on both sides write in one room. Nobody has
/// to wait for the other cluster, and in the end all have read the same.
#[test]
#[ignore = "slow: tests/all"]
fn a_shared_room_has_one_order_on_both_sides_of_a_cut_link() {
    let west = Cluster::setup().named("west").start(1);
    // On different networks: each cluster is found only by its address.
    let east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    let lines = [&west, &east].map(|cluster| TcpProxy::start(cluster.address(1)));
    east.trusts(lines[0].address(), &west.fingerprint());
    west.trusts(lines[1].address(), &east.fingerprint());
    rooms::create(&west, &["ops"]);
    wait_until(SOON, "the east is invited", || {
        let output = west.rustchat(&["rooms", "role", "ops", "*@east", "member"]);
        output.status.success().then_some(())
    });
    let alice = west.person("alice");
    let carol = west.person("carol");
    let bob = east.person("bob");
    let dave = east.person("dave");
    alice.send("#ops", &[]);
    carol.send("#ops", &[]);
    wait_until(SOON, "bob joins", || {
        bob.run(&["--send", "#ops@west"], &[]).status.success().then_some(())
    });
    dave.send("#ops@west", &[]);
    let at_home = carol.tail();
    let away = dave.tail();
    let mut from_west = Vec::new();
    let mut from_east = Vec::new();
    for (round, flow) in [Flow::Cut, Flow::Swallow, Flow::Cut].into_iter().enumerate() {
        let heard = [&at_home, &away].map(|tail| tail.messages().len());
        let there = numbered(&format!("west {round}:"), 200);
        let back = numbered(&format!("east {round}:"), 200);
        let sends = [alice.start_sending("#ops", &there), bob.start_sending("#ops@west", &back)];
        from_west.extend(there);
        from_east.extend(back);
        wait_until(SOON, "messages flow", || {
            let flows = at_home.messages().len() > heard[0] && away.messages().len() > heard[1];
            flows.then_some(())
        });
        lines.iter().for_each(|line| line.set(flow));
        for sending in sends {
            assert_eq!(sending.ended(SOON).len(), 200);
        }
        bob.send("#ops@west", &["can you hear me?"]);
        from_east.push("can you hear me?".to_owned());
        lines.iter().for_each(|line| line.set(Flow::Open));
        let count = from_west.len() + from_east.len();
        at_home.wait_for(count, SOON);
        away.wait_for(count, SOON);
    }
    let at_home = at_home.end();
    let away = away.end();
    assert_eq!(texts(&at_home, "alice"), from_west, "once and in order");
    assert_eq!(texts(&at_home, "bob@east"), from_east, "once and in order");
    let order = |printed: &[PrintedMessage]| -> Vec<(String, String)> {
        printed.iter().map(|message| (message.id.clone(), message.text.clone())).collect()
    };
    assert_eq!(order(&at_home), order(&away));
    assert!(east.done(&["rooms", "list"]).contains("#ops@west"));
    for cluster in [&west, &east] {
        let backup_file = cluster.home().join("backup").display().to_string();
        cluster.done(&["backup", "create", "--out", &backup_file]);
        cluster.done(&["backup", "verify", &backup_file]);
    }
}
