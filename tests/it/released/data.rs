//! The data that each release has stored: servers, keys, devices, tokens and a backup.
//! `data/README.md` describes it.

use super::{Release, SOON, V0_1_0, V0_2_0, V0_3_0, V0_4_0};
use crate::harness::{Cluster, Person, Raw, Setup, copy, ends, texts, wait_until};
use crate::irc::socket::Irc;
use crate::support::{project, slow_fsync};
use flate2::read::GzDecoder;
use rustchat_chat::ids::{DeviceId, Format};
use rustchat_wire::message::{ClientFeatures, Details, Reply};
use serde_json::Value;
use std::fs::{self, File};
use tempfile::NamedTempFile;

/// Messages in the stored conversation of alice and bob.
const STORED: u64 = 304;
pub(super) const HOOK_PORT: u16 = 7443;
const IRC_PORT: u16 = 6667;

#[test]
fn v0_1_0_still_opens() {
    check(V0_1_0);
}

#[test]
fn v0_2_0_still_opens() {
    check(V0_2_0);
}

#[test]
fn v0_3_0_still_opens() {
    check(V0_3_0);
}

#[test]
fn v0_4_0_still_opens() {
    check(V0_4_0);
}

/// Password links and urgent messages expire, so the clocks are set to just after the data was written.
#[test]
#[ignore = "slow: tests/all"]
fn v0_4_0_keeps_its_favourite_urgent_message_subscription_and_password_link() {
    let then: jiff::Timestamp = "2027-01-01T21:15:00Z".parse().unwrap();
    let offset = NamedTempFile::new().unwrap();
    fs::write(&offset, then.duration_since(jiff::Timestamp::now()).as_secs().to_string()).unwrap();
    let clock = [
        ("LD_PRELOAD", slow_fsync::clock().display().to_string()),
        (slow_fsync::CLOCK, offset.path().display().to_string()),
    ];
    let setup =
        clock.iter().fold(Cluster::setup(), |setup, (name, value)| setup.variable(name, value));
    let cluster = start_on(V0_4_0, setup);
    // The harness's status requests would check the servers' certificates against the real clock.
    let run = |line: &str| {
        let mut command = cluster.program();
        command.args(line.split(' ')).args(["--server", &cluster.address(1).to_string()]);
        command.envs(clock.clone()).output().unwrap()
    };
    let json = |line: &str| serde_json::from_slice::<Value>(&run(line).stdout).unwrap();
    wait_until(SOON, "the format is raised", || {
        let format = json("status --json")["nodes"][0]["format"].take();
        (format["current"] == Format::CURRENT.0).then_some(())
    });

    let grace: Value = serde_json::from_str(&stored_text(&cluster, "grace.json")).unwrap();
    // The link ends with the addresses of the original cluster.
    let link = grace["link"].as_str().unwrap().split_once("/127.").unwrap().0;
    ends(&run(&format!("chat --send erin --password-file stored/pw --link {link}")), 0);
    let ntfy = json("ntfy show --json --user frank --password-file stored/pw");
    assert_eq!(ntfy["subscription"]["host"], "localhost:8443");
    check_favourite_and_paging(
        &cluster,
        &stored_text(&cluster, "pw"),
        &stored_text(&cluster, "pager.url"),
    );
}

/// Expects that erin's favourite room has an urgent message that frank has acknowledged, and that
/// the webhook pages him there.
pub(super) fn check_favourite_and_paging(cluster: &Cluster, password: &str, hook_url: &str) {
    let features = ClientFeatures::ROOMS | ClientFeatures::DETAILS | ClientFeatures::PUSH;
    let mut erin = Raw::connect_with(cluster.address(1), DeviceId([4; 16]), features);
    erin.accepts_all_replies = true;
    erin.login("erin", password.trim_end());
    let favourite = |reply| match reply {
        Reply::Details(details @ Details { is_favourite: true, .. }) => Some(details),
        _ => None,
    };
    let ops = erin.resume(Vec::new()).0.into_iter().find_map(favourite).expect("a favourite");
    let frank = &ops.urgent[0].recipients[0];
    assert!(
        frank.name == "frank" && frank.acknowledged_ms > 0 && !ops.urgent[0].is_open,
        "{ops:?}"
    );

    let path = hook_url[hook_url.find("/hooks/").unwrap()..].trim();
    crate::hooks::deliver((cluster.host(1), HOOK_PORT).into(), path, "", "db2 is down");
    let urgent = erin.until("the webhook's urgent message", |reply| {
        favourite(reply)?.urgent.into_iter().find(|urgent| urgent.is_open)
    });
    assert_eq!(urgent.recipients[0].name, "frank");
}

fn check(release: Release) {
    let mut cluster = start_on(release, Cluster::setup());
    cluster.leader();
    cluster.newest_format();
    cluster.same_state();
    check_direct_messages(&cluster);
    if release >= V0_2_0 {
        check_rooms(&cluster);
        check_hook_and_tokens(&cluster);
    }
    if release >= V0_3_0 {
        check_pin_file_and_full_name(&cluster);
    }
    cluster.same_state();
    cluster.done(&["verify"]);
    cluster.done(&["backup", "verify", "stored/west.backup"]);
    for node_id in cluster.node_ids() {
        cluster.signal(node_id, "TERM");
        assert!(cluster.node(node_id).ended(SOON).success());
        ends(&cluster.node(node_id).check(&[]), 0);
    }
}

fn start_on(release: Release, setup: Setup) -> Cluster {
    let mut cluster = setup.named("west").of(3);
    let archive = project().join(format!("tests/it/released/data/{release}.tar.gz"));
    let data = cluster.home().join("stored");
    tar::Archive::new(GzDecoder::new(File::open(archive).unwrap())).unpack(&data).unwrap();
    copy(&data.join("keys"), &cluster.home().join("keys"));
    for node_id in cluster.node_ids() {
        fs::rename(data.join(format!("n{node_id}")), &cluster.node(node_id).data).unwrap();
        let host = cluster.host(node_id);
        let hooks = format!("{host}:{HOOK_PORT}");
        let irc = format!("{host}:{IRC_PORT}");
        cluster.node(node_id).start(&["--copies", "2", "--hooks", &hooks, "--irc", &irc]);
    }
    cluster
}

fn stored_text(cluster: &Cluster, name: &str) -> String {
    fs::read_to_string(cluster.home().join("stored").join(name)).unwrap()
}

/// A user who logs in with the token of the stored device.
fn stored_person(cluster: &Cluster, name: &str) -> Person {
    let person = cluster.person(name);
    if !person.state().exists() {
        copy(&cluster.home().join(format!("stored/home-{name}")), person.home());
    }
    person.known().without_password()
}

fn check_direct_messages(cluster: &Cluster) {
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|name| stored_person(cluster, name));
    let unread = carol.tail().wait_for(1, SOON);
    assert_eq!(unread.len(), 1, "{unread:?}");
    assert_eq!(unread[0].from, "alice");
    let printed = alice.send("bob", &["after the upgrade"]);
    assert_eq!(printed[0].seq, STORED + 1, "every stored message is there");
    let tail = bob.tail();
    let heard = wait_until(SOON, "bob hears it", || {
        tail.messages().into_iter().find(|message| message.seq == STORED + 1)
    });
    assert_eq!(heard.text, "after the upgrade");
    tail.end();
    let new_device = cluster.person("bob").known().elsewhere("laptop");
    new_device.with_password(&stored_text(cluster, "pw")).send("alice", &["my password works"]);
}

/// The messages and pins of a JSON export, without the servers' events.
fn messages(export: &str) -> Vec<Value> {
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    lines.filter(|line| line["seq"].is_u64()).collect()
}

#[track_caller]
pub(super) fn export(person: &Person, conversation: &str) -> Vec<Value> {
    let output = person.command("export", &[conversation, "--format", "json"]);
    ends(&output, 0);
    messages(&texts(&output).0)
}

fn check_rooms(cluster: &Cluster) {
    let erin = stored_person(cluster, "erin");
    for room in ["ops", "board"] {
        let expected = messages(&stored_text(cluster, &format!("{room}.jsonl")));
        assert_eq!(export(&erin, &format!("#{room}")), expected);
    }
    let (printed, _) = texts(&stored_person(cluster, "frank").command("export", &["#board"]));
    assert!(!printed.contains("for members only"), "{printed}");
}

fn check_hook_and_tokens(cluster: &Cluster) {
    let token: Value = serde_json::from_str(&stored_text(cluster, "irc.json")).unwrap();
    let address = (cluster.host(1), IRC_PORT).into();
    let mut irc = Irc::log_in(address, "erin", token["token"].as_str().unwrap(), "server-time");
    let url = stored_text(cluster, "hook.url");
    let path = url[url.find("/hooks/").unwrap()..].trim();
    crate::hooks::deliver((cluster.host(2), HOOK_PORT).into(), path, "", "after the upgrade");
    irc.until("after the upgrade");
    let token = stored_text(cluster, "helper.token");
    let bot = cluster.person("helper").known().with_password(token.trim());
    bot.send("erin", &["the bot is back"]);
    irc.until("the bot is back");
    assert!(cluster.done(&["user", "list"]).contains("operator"));
}

fn check_pin_file_and_full_name(cluster: &Cluster) {
    let frank = stored_person(cluster, "frank");
    assert_eq!(export(&frank, "#ops")[0]["pinned"], "status: red");
    let file = frank.fetch_file(&stored_text(cluster, "file.id"));
    assert_eq!(file, stored_text(cluster, "trace ü.txt").as_bytes());
    let erin = cluster.done(&["user", "show", "erin"]);
    assert!(erin.contains("Erin Ü"), "{erin}");
}
