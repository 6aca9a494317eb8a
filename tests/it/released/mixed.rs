//! Servers and clusters of a release beside those of this version.

use super::{Release, SOON, V0_1_0, V0_2_0, V0_3_0, per_release, replace};
use crate::harness::{Cluster, PROGRAM, Raw, noise, wait_until};
use crate::presence::Watcher;
use crate::rooms;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, DeviceId};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{Reply, Request};
use rustchat_wire::peer::MessageKind;
use std::path::Path;

/// A server closes a connection on which it gets an unknown kind of message.
#[test]
#[ignore = "needs released programs: tests/all"]
fn a_server_of_the_first_release_gets_no_presence() {
    let mut cluster = Cluster::setup().proxied().of(3);
    cluster.node(3).runs_on(&V0_1_0.program());
    cluster.start_all();
    cluster.leader();
    let mut alice = Watcher::register(&cluster, 1, "alice");
    let mut bob = Watcher::register(&cluster, 2, "bob");
    alice.talk(bob.user(), 1);
    alice.sees(&[bob.user()]);
    bob.sees(&[alice.user()]);
    let paths = cluster.paths();
    assert!(paths.seen_by(1, MessageKind::Presence) > 0, "from server 2");
    assert_eq!(paths.seen_by(3, MessageKind::Presence), 0);
    cluster.same_state();
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_server_without_user_commands_is_called_too_old() {
    let mut cluster = Cluster::of(1);
    cluster.node(1).runs_on(&V0_1_0.program());
    cluster.start_all();
    cluster.leader();
    assert!(cluster.fails(64, &["user", "list"]).contains("Upgrade that server"));
}

/// A cluster without support for rooms gets no exports about them. Direct messages still work.
#[test]
#[ignore = "needs released programs: tests/all"]
fn a_linked_cluster_of_the_first_release_gets_no_rooms() {
    let west = Cluster::setup().named("west").start(1);
    let mut east = Cluster::setup().named("east").of(1);
    east.node(1).runs_on(&V0_1_0.program());
    east.start_all();
    west.leader();
    east.leader();
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    rooms::create(&west, &["ops"]);
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    let tail = bob.tail();
    alice.send("bob@east", &["before"]);
    tail.wait_for(1, SOON);
    let output = west.rustchat(&["rooms", "role", "ops", "*@east", "member"]);
    let why = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && why.contains("too old to share rooms"), "{output:?}");
    alice.send("#ops", &["at home"]);
    alice.send("bob@east", &["after"]);
    let heard: Vec<_> = tail.wait_for(2, SOON).into_iter().map(|message| message.text).collect();
    assert_eq!(heard, ["before", "after"]);
    bob.send("alice@west", &["I hear you"]);
    let tail = alice.tail();
    wait_until(SOON, "alice hears him", || {
        tail.messages().iter().any(|message| message.text == "I hear you").then_some(())
    });
}

per_release!(a_linked_cluster_of_a_later_release_shares_rooms_and_edits, since V0_2_0);
fn a_linked_cluster_of_a_later_release_shares_rooms_and_edits(release: Release) {
    let west = Cluster::setup().named("west").start(1);
    let mut east = Cluster::setup().named("east").of(1);
    east.node(1).runs_on(&release.program());
    east.start_all();
    west.leader();
    east.leader();
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    rooms::create(&west, &["ops"]);
    let alice = west.person("alice");
    let bob = east.person("bob");
    alice.send("#ops", &[]);
    bob.register();
    // The note about it is not shared, so only the room's settings carry this topic.
    west.done(&["rooms", "set", "ops", "--topic", "deploys on Friday"]);
    wait_until(SOON, "the room is shared", || {
        let shared = west.rustchat(&["rooms", "role", "ops", "*@east", "member"]);
        shared.status.success().then_some(())
    });
    wait_until(SOON, "bob can write there", || {
        bob.run(&["--send", "#ops@west"], &["from east"]).status.success().then_some(())
    });
    let id = alice.send("#ops", &["from wets"]).remove(0).id;
    assert!(alice.run(&["--send", "#ops", "--edit", &id], &["from west"]).status.success());
    for (person, room) in [(&alice, "#ops"), (&bob, "#ops@west")] {
        wait_until(SOON, "both clusters have the messages and the edit", || {
            let export = person.command("export", &[room, "--format", "json"]).stdout;
            let export = String::from_utf8_lossy(&export);
            (export.contains("from east") && export.contains("from west")).then_some(())
        });
    }
    bob.screen().wait_for(SOON, "deploys on Friday");
}

/// Commands whose rules are stricter since format 6. Whether they succeed does not matter here.
fn use_changed_rules(cluster: &Cluster, round: u32) {
    let [open, board, typo] = ["open", "board", "typo"].map(|name| format!("{name}{round}"));
    let alice = cluster.person("alice").elsewhere(&open);
    let attempt = |words: &[&str]| drop(cluster.rustchat(words));
    alice.register();
    rooms::create(cluster, &[&open, "--default", "--owner", "alice"]);
    rooms::create(cluster, &[&board, "--private", "--owner", "alice"]);
    rooms::create(cluster, &[&typo, "--owner", "alice"]);
    let id = alice.send(&format!("#{open}"), &["a secret"]).remove(0).id;
    attempt(&["rooms", "set", &open, "--private", "on"]);
    attempt(&["rooms", "set", &board, "--name", &format!("former{round}")]);
    attempt(&["rooms", "create", &board]);
    attempt(&["rooms", "role", &typo, "alice", "none"]);
    cluster.person(&format!("newcomer{round}")).register();
    drop(alice.run(&["--send", "alice", "--delete", &id], &[]));
    drop(alice.run(&["--send", &format!("#{open}"), "--edit", &id], &["another secret"]));
    attempt(&["rooms", "archive", &open]);
    drop(alice.run(&["--send", &format!("#{open}"), "--delete", &id], &[]));
    drop(alice.run(&["--send", &format!("#{open}"), "--edit", &id], &["a late secret"]));
    attempt(&["user", "disable", &format!("newcomer{round}")]);
    drop(alice.run(&["--send", &format!("newcomer{round}")], &["anybody there?"]));
}

/// An older server would stop at this command. Unlike adding one, it needs no conversation.
fn remove_favourite(cluster: &Cluster, round: u8) -> Result<(), Refusal> {
    let mut raw = Raw::connect(cluster.address(1), DeviceId([round; 16]));
    raw.register(&format!("reader{round}"), "a long password");
    raw.resume(Vec::new());
    let attribute = Attribute::Favourite { conversation: ConversationId(1), on: false };
    raw.send(&Request::SetAttribute { request: 1, attribute });
    raw.until("the answer", |reply| match reply {
        Reply::Done { .. } => Some(Ok(())),
        Reply::RequestRefused { refusal, .. } => Some(Err(refusal)),
        _ => None,
    })
}

per_release!(changed_rules_keep_the_state_of_a_mixed_cluster_equal, since V0_2_0);
fn changed_rules_keep_the_state_of_a_mixed_cluster_equal(release: Release) {
    let mut cluster = Cluster::of(3);
    cluster.node(3).runs_on(&release.program());
    cluster.start_all();
    cluster.leader();
    use_changed_rules(&cluster, 1);
    if release <= V0_3_0 {
        assert_eq!(remove_favourite(&cluster, 1), Err(Refusal::OldServers));
    }
    cluster.same_state();
    cluster.done(&["verify"]);
    replace(&mut cluster, 3, Path::new(PROGRAM));
    cluster.newest_format();
    use_changed_rules(&cluster, 2);
    assert_eq!(remove_favourite(&cluster, 2), Ok(()));
    cluster.same_state();
    cluster.done(&["verify"]);
}

/// Version 0.2.0 would stop at the new commands, and drop a label.
#[test]
#[ignore = "needs released programs: tests/all"]
fn users_are_added_and_rooms_deleted_only_after_the_upgrade() {
    let mut cluster = Cluster::of(3);
    cluster.node(3).runs_on(&V0_2_0.program());
    cluster.start_all();
    cluster.leader();
    rooms::create(&cluster, &["ops"]);
    let old = cluster.admin(3).to_string();
    let lines = ["user add ann", "rooms delete ops --yes", "invite add --label ann"];
    for words in lines.map(|line| line.split(' ').collect::<Vec<_>>()) {
        assert!(cluster.fails(75, &words).contains("have this version"), "{words:?}");
        let at_the_old = [&words[..], &["--admin", &old]].concat();
        assert!(cluster.fails(64, &at_the_old).contains("Upgrade that server"), "{words:?}");
    }
    assert_eq!(cluster.done(&["invite", "add", "--count", "2"]).lines().count(), 2);
    cluster.same_state();
}

per_release!(files_travel_between_old_and_new_clients_and_servers, since V0_3_0);
fn files_travel_between_old_and_new_clients_and_servers(release: Release) {
    let old = release.program();
    let mut cluster = Cluster::setup().of(1);
    cluster.node(1).runs_on(&old);
    cluster.up(1);
    cluster.leader();
    let content = noise(1_500_000);
    let erin = cluster.person("erin");
    assert!(erin.fetch_file(&erin.send_file("erin", "core", &content).id) == content);
    replace(&mut cluster, 1, Path::new(PROGRAM));
    let frank = cluster.person("frank").with_program(&old);
    assert!(frank.fetch_file(&frank.send_file("erin", "core", &content).id) == content);
}
