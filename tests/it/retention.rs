//! Retention and quotas: no copy of a removed message remains, and clients that missed it continue.

use crate::edits::change;
use crate::harness::{
    Cluster, Guard, Person, Raw, Stores, Terminal, ends, over_every_store, texts, wait_until,
};
use crate::released::{Release, per_release};
use crate::rooms;
use crate::support::signal::signal;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::DeviceId;
use serde_json::Value;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    removed_texts_leave_no_copy_although_a_server_was_down,
}

const SOON: Duration = Duration::from_secs(30);
/// Part of every text that is removed.
const SECRET: &str = "secret";
/// A size limit that fits one short message.
const ONE_MESSAGE: &str = "200B";

/// Runs a command, and repeats it if an election interrupts it.
#[track_caller]
fn admin(cluster: &Cluster, words: &[&str]) -> String {
    wait_until(SOON, "the command is carried out", || {
        let output = cluster.rustchat(words);
        (output.status.code() != Some(75)).then(|| {
            ends(&output, 0);
            texts(&output).0
        })
    })
}

fn shown(cluster: &Cluster, command: &str) -> Value {
    serde_json::from_str(&admin(cluster, &[command, "--json"])).unwrap()
}

/// Removes all messages but the last one, and lifts the limit again.
fn keep_one(cluster: &Cluster) {
    admin(cluster, &["retention", "set", "--size", ONE_MESSAGE, "--yes"]);
    wait_until(SOON, "the cut", || {
        let space = &shown(cluster, "retention")["cluster"];
        (space["removed_messages"] != 0 && space["bytes"].as_u64() <= Some(200)).then_some(())
    });
    admin(cluster, &["retention", "set", "--size", "none"]);
}

/// Waits until a backup of this server has no removed text.
fn wait_for_removal(cluster: &Cluster, node_id: u32) {
    let file = cluster.home().join("fresh.backup");
    wait_until(SOON, "the store has no removed text", || {
        let address = cluster.admin(node_id).to_string();
        let out = file.to_str().unwrap();
        admin(cluster, &["backup", "create", "--node", &address, "--out", out]);
        let backup = String::from_utf8_lossy(&std::fs::read(&file).unwrap()).into_owned();
        std::fs::remove_file(&file).unwrap();
        assert!(backup.contains("hello"));
        (!backup.contains(SECRET)).then_some(())
    });
}

/// `chat --tail` as a process that can be suspended.
struct Tail {
    process: Guard,
    file: PathBuf,
}

impl Tail {
    fn start(person: &Person) -> Self {
        let file = person.home().join("tail.txt");
        let child = person.chat(&["--tail"]).stdout(File::create(&file).unwrap()).spawn();
        Self { process: Guard(child.unwrap()), file }
    }

    /// All output, if it has this text.
    fn with(&self, text: &str) -> Option<String> {
        Some(std::fs::read_to_string(&self.file).unwrap()).filter(|all| all.contains(text))
    }
}

fn removed_texts_leave_no_copy_although_a_server_was_down(stores: Stores) {
    let mut cluster = stores.start(3);
    let leader = cluster.leader().node_id;
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    rooms::create(&cluster, &["ops", "--default"]);
    bob.register();
    alice.send("#ops", &["a secret plan"]);
    alice.send("bob", &["the secret word"]);
    cluster.same_state();
    cluster.kill(leader);
    cluster.leader();
    alice.send("bob", &["another secret", "hello"]);
    keep_one(&cluster);
    assert!(!texts(&bob.command("search", &[SECRET])).0.contains(SECRET));
    assert!(ends(&bob.command("search", &["hello"]), 0).contains("hello"));
    let (export, _) = texts(&bob.command("export", &["alice"]));
    assert!(export.contains("hello") && !export.contains(SECRET) && !export.contains("deleted"));
    for node_id in cluster.node_ids().into_iter().filter(|node_id| *node_id != leader) {
        wait_for_removal(&cluster, node_id);
    }
    cluster.up(leader);
    wait_until(SOON, "the server is back", || {
        cluster.status().iter().all(|node| node.json["ready"] == true).then_some(())
    });
    cluster.same_state();
    wait_for_removal(&cluster, leader);
    for node_id in cluster.node_ids() {
        cluster.signal(node_id, "TERM");
        assert!(cluster.node(node_id).ended(SOON).success());
        let dump = ends(&cluster.node(node_id).check(&["--dump"]), 0);
        assert!(dump.contains("hello") && !dump.contains(SECRET), "server {node_id}: {dump}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn clients_that_were_away_go_on_after_the_cut() {
    go_on_after_the_cut(&[]);
}

per_release!(released_clients_that_were_away_go_on_after_the_cut);
fn released_clients_that_were_away_go_on_after_the_cut(release: Release) {
    go_on_after_the_cut(&[release]);
}

fn go_on_after_the_cut(releases: &[Release]) {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let old = releases.iter().enumerate().map(|(n, release)| {
        cluster.person("bob").elsewhere(&format!("old{n}")).with_program(&release.program())
    });
    let tails: Vec<Tail> = [bob].into_iter().chain(old).map(|one| Tail::start(&one)).collect();
    wait_until(SOON, "all devices listen", || {
        alice.send("bob", &["ping"]);
        tails.iter().try_for_each(|tail| tail.with("ping").map(drop))
    });
    tails.iter().for_each(|tail| signal(tail.process.0.id(), "STOP"));
    cluster.kill(1);
    cluster.up(1);
    cluster.leader();
    // This device never confirms the outcome of its message.
    let mut carol = Raw::connect(cluster.address(1), DeviceId([9; 16]));
    carol.register("carol", "the password of carol");
    carol.resume(vec![]);
    let to = Target::User(carol.lookup("alice"));
    carol.say(to, 1, &[SECRET]);
    let outcomes = carol.ack(1).outcomes;
    assert!(matches!(outcomes[0].outcome, Outcome::Committed { .. }));
    // More messages than one fetch returns.
    alice.start_sending("bob", &vec![SECRET.to_owned(); 600]).ended(SOON);
    alice.send("bob", &["hello"]);
    keep_one(&cluster);
    wait_for_removal(&cluster, 1);

    let mut screen = cluster.person("bob").elsewhere("screen").screen();
    screen.wait_for(SOON, "1 unread");
    screen.keys("\t");
    screen.wait_for(SOON, "Earlier messages are no longer kept");
    for (n, tail) in tails.iter().enumerate() {
        signal(tail.process.0.id(), "CONT");
        let out = wait_until(SOON, "the tail goes on", || tail.with("hello"));
        assert!(!out.contains(SECRET), "{out}");
        assert!(n > 0 || !out.contains("(deleted)"), "today's client skips them: {out}");
    }
    let mut carol = Raw::connect(cluster.address(1), DeviceId([9; 16]));
    carol.login("carol", "the password of carol");
    carol.resume(vec![]);
    carol.say(to, 1, &[SECRET]);
    assert_eq!(carol.ack(1).outcomes, outcomes);
}

#[test]
fn a_room_loses_its_old_messages_and_nothing_is_removed_by_mistake() {
    let cluster = Cluster::start(1);
    cluster.leader();
    rooms::create(&cluster, &["ops", "--default"]);
    let alice = cluster.person("alice");
    alice.send("alice", &["hello"]);
    alice.send("#ops", &[SECRET]);
    let refused = cluster.fails(5, &["retention", "set", "--size", "1B"]);
    assert!(refused.contains("would remove") && refused.contains("--yes"), "{refused}");
    assert!(cluster.fails(64, &["retention", "set", "--age", "90"]).contains("90d"));
    cluster.fails(64, &["retention", "set", "--room", "nowhere", "--age", "1d"]);
    admin(&cluster, &["retention", "set", "--age", "90d"]);
    admin(&cluster, &["retention", "set", "--room", "ops", "--age", "1s", "--yes"]);
    wait_for_removal(&cluster, 1);
    assert_eq!(shown(&cluster, "retention")["rooms"][0]["bytes"], 0);
    let status = texts(&cluster.rustchat(&["status"])).0;
    assert!(status.contains("kept 90 days; rooms with their own retention: 1"), "{status}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_age_is_answered_in_words_and_a_terminal_asks_below_a_day() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let set = |age| admin(&cluster, &["retention", "set", "--age", age]);
    assert_eq!(set("6m").trim(), "messages are kept 6 minutes");
    assert_eq!(set("1y").trim(), "messages are kept 1 year");
    assert!(set("365d").contains("nothing was changed"));
    let home = tempfile::tempdir().unwrap();
    let nodes = cluster.conf();
    for (answer, code, age_s) in [("\r", 5, 365 * 86_400), ("y\r", 0, 360)] {
        let words = ["retention", "set", "--age", "6m", "--nodes", nodes.to_str().unwrap()];
        let mut terminal = Terminal::run(home.path(), words);
        terminal.wait_for(SOON, "after 6 minutes");
        terminal.keys(answer);
        assert_eq!(terminal.ended(SOON), code);
        assert_eq!(shown(&cluster, "retention")["cluster"]["max_age_s"], age_s);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_linked_cluster_that_was_away_gets_no_removed_text() {
    let west = Cluster::setup().named("west").start(1);
    let mut east = Cluster::setup().named("east").beside(&west).start(1);
    for (one, other) in [(&west, &east), (&east, &west)] {
        one.leader();
        one.trusts(other.address(other.leader().node_id), &other.fingerprint());
    }
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    alice.send("bob@east", &["a secret in time"]);
    assert!(ends(&bob.run(&["--tail", "--count", "1"], &[]), 0).contains("in time"));
    east.kill_all();
    alice.send("bob@east", &["a late secret", "hello"]);
    keep_one(&west);
    wait_for_removal(&west, 1);
    east.start_all();
    east.leader();
    let (out, err) = texts(&bob.run(&["--tail", "--count", "2"], &[]));
    assert!(out.contains("hello") && !out.contains("a late secret"), "{out}{err}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_at_the_quota_is_refused_until_a_message_is_deleted() {
    let cluster = Cluster::start(1);
    cluster.leader();
    admin(&cluster, &["quota", "set", "1kB"]);
    let alice = cluster.person("alice");
    let long = "x".repeat(850);
    let sent = alice.send("alice", &[&long]);
    assert!(ends(&alice.run(&["--send", "alice"], &["more"]), 5).contains("quota"));
    assert_eq!(shown(&cluster, "quota")["cluster"]["users_near_quota"], 1);
    change(&alice, "alice", &["--delete", &sent[0].id], &[]);
    let is_free = || (shown(&cluster, "quota")["users"][0]["bytes"] == 0).then_some(());
    wait_until(SOON, "the deleted message no longer counts", is_free);
    alice.send("alice", &[&long]);
    admin(&cluster, &["quota", "set", "none", "--user", "alice"]);
    alice.send("alice", &[&long]);
}

per_release!(released_clients_understand_a_refusal_at_the_quota);
fn released_clients_understand_a_refusal_at_the_quota(release: Release) {
    let cluster = Cluster::start(1);
    cluster.leader();
    admin(&cluster, &["quota", "set", "1kB"]);
    cluster.person("alice").send("alice", &[&"x".repeat(850)]);
    let old = cluster.person("alice").elsewhere("old");
    ends(&old.with_program(&release.program()).run(&["--send", "alice"], &["more"]), 5);
}

/// The files below a directory that contain this text.
pub(crate) fn files_with(dir: &Path, text: &str) -> String {
    texts(&std::process::Command::new("grep").args(["-rlsF", text]).arg(dir).output().unwrap()).0
}

#[test]
#[ignore = "slow: tests/all"]
fn a_scrub_leaves_deleted_text_in_no_file() {
    // Nothing repeats in it, so compression leaves it as it is.
    const KEY: &str = "Zq8Xv3Jw7Kp2Ym9Rt";
    let mut cluster = Cluster::start(1);
    cluster.leader();
    admin(&cluster, &["retention"]);
    let alice = cluster.person("alice");
    let data = cluster.node(1).data.clone();
    // Long messages are stored in separate files. Most of this file's content is kept.
    let long = alice.send("alice", &[&format!("<<{KEY}>> {}", "x".repeat(1500))]);
    alice.send("alice", &[&"hello ".repeat(2000)]);
    admin(&cluster, &["retention", "scrub"]);
    cluster.kill(1);
    cluster.up(1);
    let short = alice.send("alice", &[KEY]);
    // Rows reach the journal a moment after the acknowledgement.
    wait_until(SOON, "the journal has the text", || {
        files_with(&data, KEY).contains(".jnl").then_some(())
    });
    for message in [long, short] {
        change(&alice, "alice", &["--delete", &message[0].id], &[]);
    }
    let before = files_with(&data, KEY);
    assert!([".wal", ".jnl", "blobs"].iter().all(|kind| before.contains(kind)), "{before}");
    admin(&cluster, &["retention", "scrub"]);
    wait_until(SOON, "no file has the text", || files_with(&data, KEY).is_empty().then_some(()));
    cluster.kill(1);
    assert!(ends(&cluster.node(1).check(&["--dump"]), 0).contains("hello"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_leader_without_history_counts_and_cuts_that_of_the_others() {
    let mut cluster = Cluster::of(3);
    cluster.node(1).option("--capacity", "0");
    cluster.start_all();
    cluster.healthy();
    admin(&cluster, &["status", "--wait", "settled"]);
    cluster.make_leader(1);
    let alice = cluster.person("alice");
    let sent = alice.send("alice", &["a secret", "another secret", "hello"]);
    change(&alice, "alice", &["--delete", &sent[0].id], &[]);
    keep_one(&cluster);
    assert_eq!(shown(&cluster, "retention")["cluster"]["bytes"], 105);
    wait_for_removal(&cluster, 2);
}
