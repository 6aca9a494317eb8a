//! Earlier releases stay compatible: their servers and clients work in one cluster with the current
//! ones, and their stored data can be read. `RUSTCHAT_TEST_RELEASED` names a directory with
//! `COMMIT/rustchat` and `COMMIT/data` for each release; `tests/all` sets it. Without it, the
//! upgrade runs from the current program to itself, and no stored data are tested.

use crate::harness::{Cluster, PROGRAM, Person, copy, ends, texts, wait_until};
use crate::presence::Watcher;
use crate::rooms;
use rustchat::chat::state::FORMAT;
use rustchat::wire::peer::MessageKind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
/// Messages in the stored conversation of alice and bob.
const STORED: u64 = 304;

/// Directories of releases, oldest first.
pub(crate) fn releases() -> Vec<PathBuf> {
    let Some(dir) = std::env::var_os("RUSTCHAT_TEST_RELEASED") else {
        eprintln!("RUSTCHAT_TEST_RELEASED is not set: no released program or data is tried");
        return Vec::new();
    };
    let entries = std::fs::read_dir(&dir).unwrap_or_else(|why| panic!("{dir:?}: {why}"));
    let mut all: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    all.retain(|path| path.join("rustchat").is_file());
    assert!(!all.is_empty(), "{dir:?} has no release");
    all.sort();
    all
}

/// Restarts a server with another build, and waits until all servers are ready.
pub(crate) fn replace(cluster: &mut Cluster, node_id: u32, binary: &Path) {
    cluster.signal(node_id, "TERM");
    assert!(cluster.node(node_id).ended(SOON).success(), "server {node_id} ends in order");
    cluster.node(node_id).runs_on(binary);
    cluster.up(node_id);
    all_take_part(cluster);
}

fn all_take_part(cluster: &Cluster) {
    wait_until(SOON, "all servers take part again", || {
        let all = cluster.status();
        let serve = |node: &crate::harness::NodeStatus| node.json["ready"] == true;
        (all.len() == cluster.node_ids().len() && all.iter().all(serve)).then_some(())
    });
}

#[test]
fn servers_are_upgraded_one_by_one_while_people_write_and_one_goes_back() {
    let today = Path::new(PROGRAM);
    let mut programs: Vec<_> = releases().iter().map(|dir| dir.join("rustchat")).collect();
    if programs.is_empty() {
        programs.push(today.to_owned());
    }
    for old in programs {
        let mut cluster = Cluster::of(3);
        cluster.node_ids().into_iter().for_each(|node_id| cluster.node(node_id).runs_on(&old));
        cluster.start_all();
        cluster.leader();
        let alice = cluster.person("alice").with_program(&old);
        let bob = cluster.person("bob");
        alice.register();
        bob.register();
        let (old_tail, tail) = (alice.tail(), bob.tail());
        let mut texts = Vec::new();
        let mut write = |step: &str| {
            let (one, two) = (format!("{step}, old"), format!("{step}, new"));
            alice.send("bob", &[&one]);
            bob.send("alice", &[&two]);
            texts.extend([one, two]);
        };
        write("before");
        for node_id in [1, 2] {
            replace(&mut cluster, node_id, today);
            write(&format!("server {node_id} upgraded"));
        }
        let is_older = old != today;
        if is_older {
            shows_both_versions(&cluster);
        }
        let backup = cluster.home().join("before.backup");
        cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
        replace(&mut cluster, 2, &old);
        write("server 2 went back");
        replace(&mut cluster, 2, today);
        write("server 2 upgraded again");
        replace(&mut cluster, 3, today);
        shows_the_raised_format(&cluster);
        write("all upgraded");
        if is_older {
            refuses_a_downgrade(&mut cluster, &old);
            write("server 2 could not go back");
        }
        cluster.same_state();
        let program = old;
        let (old, new): (Vec<_>, Vec<_>) =
            texts.into_iter().partition(|text| text.ends_with("old"));
        let heard = |said: Vec<crate::harness::PrintedMessage>, from: &str| -> Vec<String> {
            said.into_iter().filter(|said| said.from == from).map(|said| said.text).collect()
        };
        // Each tail also prints what its own user has sent.
        wait_until(SOON, "both have the other's last message", || {
            let has_old = heard(tail.said(), "alice").last() == old.last();
            (has_old && heard(old_tail.said(), "bob").last() == new.last()).then_some(())
        });
        assert_eq!(heard(tail.end(), "alice"), old);
        assert_eq!(heard(old_tail.end(), "bob"), new);
        downgrades_by_a_backup(&mut cluster, &program, &backup);
    }
}

fn shows_both_versions(cluster: &Cluster) {
    let new = format!("on n3; {} (up to format {FORMAT}) on n1, n2", env!("CARGO_PKG_VERSION"));
    wait_until(SOON, "status shows each server's version", || {
        let (text, _) = texts(&cluster.rustchat(&["status"]));
        (text.contains(&new) && text.contains("\nupgrade: ")).then_some(())
    });
}

fn shows_the_raised_format(cluster: &Cluster) {
    wait_until(SOON, "status shows the raised format, and when it began", || {
        let all = cluster.status();
        let since = all[0].json["format"]["since"].as_str()?;
        let (text, _) = texts(&cluster.rustchat(&["status"]));
        let everywhere = all.iter().all(|node| node.json["format"]["current"] == FORMAT);
        (everywhere && text.contains(&format!("format: {FORMAT} since {since}"))).then_some(())
    });
}

/// The old program exits on data of the new format, and leaves them usable.
fn refuses_a_downgrade(cluster: &mut Cluster, old: &Path) {
    cluster.signal(2, "TERM");
    cluster.node(2).ended(SOON);
    cluster.node(2).runs_on(old);
    cluster.up(2);
    assert_eq!(cluster.node(2).ended(SOON).code(), Some(65));
    let log = cluster.log(2);
    let last = log.lines().last().unwrap();
    assert!(last.contains("run the newer program"), "{last}");
    cluster.node(2).runs_on(Path::new(PROGRAM));
    cluster.up(2);
    all_take_part(cluster);
}

/// The old program serves a backup from before the format was raised.
fn downgrades_by_a_backup(cluster: &mut Cluster, old: &Path, backup: &Path) {
    cluster.kill_all();
    let mut restore = Command::new(old);
    restore.env_clear().current_dir(cluster.home()).env("RUSTCHAT_CONFIG", "/dev/null");
    restore.args(["backup", "restore", "--move-aside", "--node", "1", "--data"]);
    let said = ends(&restore.arg(&cluster.node(1).data).arg(backup).output().unwrap(), 0);
    assert!(said.contains("2 users"), "{said}");
    cluster.node(1).runs_on(old);
    cluster.up(1);
    cluster.leader_among(&[1]);
}

/// A server closes a connection on which it gets an unknown kind of message.
#[test]
fn a_released_server_gets_no_presence() {
    for old in releases().iter().map(|dir| dir.join("rustchat")) {
        let mut cluster = Cluster::setup().proxied().of(3);
        cluster.node(3).runs_on(&old);
        cluster.start_all();
        cluster.leader();
        let mut alice = Watcher::register(&cluster, 1, "alice");
        let mut bob = Watcher::register(&cluster, 2, "bob");
        alice.talk(bob.user(), 1);
        alice.sees(&[bob.user()]);
        bob.sees(&[alice.user()]);
        let paths = cluster.paths();
        assert!(paths.seen_by(1, MessageKind::Presence) > 0, "from server 2");
        assert_eq!(paths.seen_by(3, MessageKind::Presence), 0, "{}", old.display());
        cluster.same_state();
    }
}

/// A user, with the devices stored in this release's data.
fn stored_person(cluster: &Cluster, data: &Path, name: &str) -> Person {
    let person =
        cluster.person(name).with_password(&std::fs::read_to_string(data.join("pw")).unwrap());
    copy(&data.join(format!("home-{name}")).join("state"), &person.home().join("state"));
    person.known()
}

#[test]
fn released_data_keys_devices_and_backups_still_open() {
    for data in releases().iter().map(|dir| dir.join("data")) {
        let mut cluster = Cluster::setup().named("west").of(3);
        copy(&data.join("keys"), &cluster.home().join("keys"));
        for node_id in cluster.node_ids() {
            copy(&data.join(format!("n{node_id}")), &cluster.node(node_id).data);
        }
        cluster.start_all();
        cluster.leader();
        cluster.same_state();
        let person = |name| stored_person(&cluster, &data, name);
        let (alice, bob, carol) = (person("alice"), person("bob"), person("carol"));
        let unread = carol.tail().wait_for(1, SOON);
        assert_eq!(unread.len(), 1, "{unread:?}");
        assert_eq!(unread[0].from, "alice");
        // The device's stored token is still valid.
        let said = alice.without_password().send("bob", &["after the upgrade"]);
        assert_eq!(said[0].seq, STORED + 1, "every stored message is there");
        let tail = bob.tail();
        let heard = wait_until(SOON, "bob hears it", || {
            tail.said().into_iter().find(|said| said.seq == STORED + 1)
        });
        assert_eq!(heard.text, "after the upgrade");
        tail.end();
        cluster.same_state();
        let backup = data.join("west.backup");
        ends(&cluster.program().args(["backup", "verify"]).arg(&backup).output().unwrap(), 0);
        for node_id in cluster.node_ids() {
            cluster.signal(node_id, "TERM");
            assert!(cluster.node(node_id).ended(SOON).success());
            ends(&cluster.node(node_id).check(&[]), 0);
        }
    }
}

/// A cluster without support for rooms gets no exports about them. Direct messages still work.
#[test]
fn a_linked_cluster_of_an_earlier_release_gets_no_rooms() {
    for old in releases().iter().map(|dir| dir.join("rustchat")) {
        let west = Cluster::setup().named("west").start(1);
        let mut east = Cluster::setup().named("east").of(1);
        east.node(1).runs_on(&old);
        east.start_all();
        west.leader();
        east.leader();
        west.trusts(east.address(1), &east.fingerprint());
        east.trusts(west.address(1), &west.fingerprint());
        rooms::create(&west, &["ops"]);
        let (alice, bob) = (west.person("alice"), east.person("bob"));
        bob.register();
        let tail = bob.tail();
        alice.send("bob@east", &["before"]);
        tail.wait_for(1, SOON);
        let output = west.rustchat(&["rooms", "role", "ops", "*@east", "member"]);
        let why = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && why.contains("too old to share rooms"), "{output:?}");
        alice.send("#ops", &["at home"]);
        alice.send("bob@east", &["after"]);
        let heard: Vec<_> = tail.wait_for(2, SOON).into_iter().map(|said| said.text).collect();
        assert_eq!(heard, ["before", "after"]);
        bob.send("alice@west", &["I hear you"]);
        let tail = alice.tail();
        wait_until(SOON, "alice hears him", || {
            tail.said().iter().any(|said| said.text == "I hear you").then_some(())
        });
    }
}
