//! The data that each release has stored: servers, keys, devices, tokens and a backup.

use super::{FIRST, Release, SOON, releases};
use crate::harness::{Cluster, Person, copy, ends, texts, wait_until};
use crate::irc::socket::Irc;
use serde_json::Value;
use std::path::Path;

/// Messages in the stored conversation of alice and bob.
const STORED: u64 = 304;
const HOOK_PORT: u16 = 7443;
const IRC_PORT: u16 = 6667;

/// A user, with the devices stored in this release's data.
fn stored_person(cluster: &Cluster, data: &Path, name: &str) -> Person {
    let person =
        cluster.person(name).with_password(&std::fs::read_to_string(data.join("pw")).unwrap());
    copy(&data.join(format!("home-{name}")).join("state"), &person.home().join("state"));
    person.known()
}

fn start_on(release: &Release) -> Cluster {
    let mut cluster = Cluster::setup().named("west").of(3);
    copy(&release.data.join("keys"), &cluster.home().join("keys"));
    for node_id in cluster.node_ids() {
        copy(&release.data.join(format!("n{node_id}")), &cluster.node(node_id).data);
        let host = cluster.host(node_id);
        let hooks = format!("{host}:{HOOK_PORT}");
        let irc = format!("{host}:{IRC_PORT}");
        cluster.node(node_id).start(&["--copies", "2", "--hooks", &hooks, "--irc", &irc]);
    }
    cluster.leader();
    cluster.newest_format();
    cluster.same_state();
    cluster
}

#[test]
#[ignore = "needs the data of releases: tests/all"]
fn keys_devices_messages_and_backups_still_open() {
    for release in releases() {
        let mut cluster = start_on(&release);
        let data = release.data;
        let person = |name| stored_person(&cluster, &data, name);
        let alice = person("alice");
        let bob = person("bob");
        let carol = person("carol");
        let unread = carol.tail().wait_for(1, SOON);
        assert_eq!(unread.len(), 1, "{unread:?}");
        assert_eq!(unread[0].from, "alice");
        // The device's stored token is still valid.
        let printed = alice.without_password().send("bob", &["after the upgrade"]);
        assert_eq!(printed[0].seq, STORED + 1, "every stored message is there");
        let tail = bob.tail();
        let heard = wait_until(SOON, "bob hears it", || {
            tail.messages().into_iter().find(|message| message.seq == STORED + 1)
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

/// The messages of a JSON export, without the servers' events.
fn messages(export: &str) -> Vec<Value> {
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    lines.filter(|line| line["seq"].is_u64()).collect()
}

#[test]
#[ignore = "needs the data of releases: tests/all"]
fn rooms_hooks_and_tokens_still_work() {
    for release in releases().into_iter().filter(|release| release.version > FIRST) {
        let cluster = start_on(&release);
        let stored = |name: &str| std::fs::read_to_string(release.data.join(name)).unwrap();
        let erin = stored_person(&cluster, &release.data, "erin").without_password();
        for room in ["ops", "board"] {
            let export = erin.command("export", &[&format!("#{room}"), "--format", "json"]);
            let (export, error) = texts(&export);
            assert_eq!(messages(&export), messages(&stored(&format!("{room}.jsonl"))), "{error}");
        }
        let frank = stored_person(&cluster, &release.data, "frank").without_password();
        let (export, _) = texts(&frank.command("export", &["#board"]));
        assert!(!export.contains("for members only"), "{export}");

        let token: Value = serde_json::from_str(&stored("irc.json")).unwrap();
        let address = (cluster.host(1), IRC_PORT).into();
        let mut irc = Irc::log_in(address, "erin", token["token"].as_str().unwrap(), "server-time");
        let url = stored("hook.url");
        let path = url[url.find("/hooks/").unwrap()..].trim();
        crate::hooks::deliver((cluster.host(2), HOOK_PORT).into(), path, "", "after the upgrade");
        irc.until("after the upgrade");
        let bot = cluster.person("helper").known().with_password(stored("helper.token").trim());
        bot.send("erin", &["the bot is back"]);
        irc.until("the bot is back");
        assert!(cluster.done(&["user", "list"]).contains("operator"));
        cluster.done(&["verify"]);
    }
}
