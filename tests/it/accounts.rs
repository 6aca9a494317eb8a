//! Accounts: registration, refused logins, and logins with a stored device token.

use crate::harness::{Cluster, Person, Raw, Terminal, ends, program, signal, texts, wait_until};
use bytes::Bytes;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::key::DeviceKey;
use rustchat_wire::message::{Reply, Request};
use serde_json::Value;
use std::process::Command;
use std::time::Duration;

const AUTH: Option<i32> = Some(77);
const SOON: Duration = Duration::from_secs(15);

#[track_caller]
fn refused(person: &Person, options: &[&str]) -> String {
    let output = person.run(&[options, &["--send", "alice"]].concat(), &["hello"]);
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), AUTH, "{options:?}: {out}{err}");
    err
}

#[test]
fn a_name_belongs_to_whoever_registered_it() {
    let cluster = Cluster::setup().real_hashes().start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    // Registering again succeeds, on the same device and on another one with the password.
    alice.register();
    cluster.person("alice").elsewhere("laptop").register();
    // Names are not case-sensitive.
    cluster.person("Alice").with_password("the password of alice").register();
    let thief = cluster.person("alice").elsewhere("thief").with_password("guessed");
    let taken = refused(&thief, &[]);
    assert!(taken.contains("registered already"), "{taken}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_wrong_password_and_an_unknown_name_get_one_answer() {
    let cluster = Cluster::setup().real_hashes().start(1);
    cluster.leader();
    cluster.person("alice").register();
    let wrong = cluster.person("alice").elsewhere("thief").with_password("guessed").known();
    let unknown = cluster.person("nobody").known();
    let wrong = refused(&wrong, &[]);
    let unknown = refused(&unknown, &[]);
    assert_eq!(wrong.replace("alice", "NAME"), unknown.replace("nobody", "NAME"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_device_needs_its_password_once() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    let token = cluster.person("alice").known().without_password();
    let output = token.run(&["--send", "alice"], &["a note to myself"]);
    assert!(output.status.success(), "{}", texts(&output).1);
    // Another device has no token, and nobody to ask for the password.
    let other = cluster.person("alice").elsewhere("laptop").known().without_password();
    let why = refused(&other, &[]);
    assert!(why.contains("password"), "{why}");
}

/// Runs an account command for this user, and checks its exit code.
#[track_caller]
fn account(cluster: &Cluster, person: &Person, code: i32, words: &[&str]) -> String {
    let mut command = program(person.home());
    command.arg(words[0]).args(["--user", &person.name]).args(&words[1..]);
    command.args(["--discovery", &cluster.discovery().to_string()]);
    ends(&command.output().unwrap(), code)
}

fn devices(cluster: &Cluster, person: &Person) -> Vec<Value> {
    let out = account(cluster, person, 0, &["devices", "--json"]);
    let document: Value = serde_json::from_str(&out).unwrap_or_else(|why| panic!("{why}: {out}"));
    document["devices"].as_array().unwrap().clone()
}

/// Waits until the server ends this session because it does not know the device.
fn await_revocation(raw: &mut Raw) {
    let refusal = raw.until("the session is ended", |message| match message {
        Reply::SessionRefused { refusal, .. } => Some(refusal),
        _ => None,
    });
    assert_eq!(refusal, Refusal::UnknownDevice);
    assert!(raw.try_receive().is_err(), "nothing follows");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_revoked_device_is_disconnected_and_needs_the_password_again() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let alice = cluster.person("alice");
    alice.register();
    let other = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    let device = DeviceId([0xab; 16]);
    let mut laptop = Raw::connect(cluster.address(other), device);
    laptop.login("alice", "the password of alice");
    laptop.resume(vec![]);
    let token = laptop.token.clone();

    let all = devices(&cluster, &alice);
    let this: Vec<_> = all.iter().map(|device| device["this"] == true).collect();
    assert_eq!(this.iter().filter(|this| **this).count(), 1, "{all:?}");
    assert_eq!((all.len(), all.iter().filter(|d| d["revoked"] == false).count()), (2, 2));
    cluster.newest_format();
    account(&cluster, &alice, 0, &["devices", "rename", "abab", "old laptop"]);
    assert!(devices(&cluster, &alice).iter().any(|device| device["name"] == "old laptop"));
    account(&cluster, &alice, 64, &["devices", "--revoke", "ff00"]);
    let printed = account(&cluster, &alice, 0, &["devices", "--revoke", "abab"]);
    assert!(printed.contains("abababababab is revoked"), "{printed}");
    await_revocation(&mut laptop);
    let listed = devices(&cluster, &alice);
    assert_eq!(listed[1]["id"].as_str(), Some(&*device.to_string()));
    assert_eq!(listed[1]["revoked"], true);

    let mut again = Raw::connect(cluster.address(other), device);
    let name = "alice".to_owned();
    let signature = Bytes::new();
    again.send(&Request::Token { name, token, signature });
    let refusal = again.until("a refusal", |message| match message {
        Reply::SessionRefused { refusal, .. } => Some(refusal),
        _ => None,
    });
    assert_eq!(refusal, Refusal::UnknownDevice);
    again.login("alice", "the password of alice");
    again.resume(vec![]);
    assert_eq!(devices(&cluster, &alice)[1]["revoked"], false);
}

#[test]
#[ignore = "slow: tests/all"]
fn logout_erases_sent_texts_and_drafts_only_if_their_loss_is_accepted() {
    let soon = Duration::from_secs(20);
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.newest_format();
    let alice = cluster.person("alice");
    let mut screen = alice.screen();
    screen.wait_for(soon, "connected");
    screen.keys("/msg alice\rsent before\r");
    screen.wait_for(soon, "✓ sent before");
    screen.keys(&format!("a draft\x1b[200~{}\x1b[201~", "a log line\r".repeat(30_000)));
    let dir = alice.state().join("alice");
    let saved = || {
        let text = std::fs::read_to_string(dir.join("screen.json")).unwrap_or_default();
        let files = std::fs::read_dir(dir.join("attachments")).map_or(0, Iterator::count);
        (text.contains("sent before"), text.contains("a draft"), files)
    };
    wait_until(soon, "all is on disk", || (saved() == (true, true, 1)).then_some(()));
    signal(screen.pid(), "TERM");
    screen.ended(soon);

    account(&cluster, &alice, 0, &["logout"]);
    assert_eq!(saved(), (false, true, 1));
    account(&cluster, &alice, 0, &["logout", "--accept-loss"]);
    assert_eq!(saved(), (false, false, 0));
}

#[test]
#[ignore = "slow: tests/all"]
fn logout_leaves_nothing_behind() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    let laptop = cluster.person("alice").elsewhere("laptop");
    laptop.register();
    let device_dir = laptop.home().join("state/rustchat/alice/devices/1");
    assert!(device_dir.join("token").is_file(), "{}", device_dir.display());
    let printed = account(&cluster, &laptop, 0, &["logout"]);
    assert!(printed.contains("logged out"), "{printed}");
    assert!(!device_dir.exists());
    let all = devices(&cluster, &alice);
    assert_eq!((all.len(), &all[1]["revoked"]), (2, &Value::Bool(true)), "{all:?}");
    // After the next logout, the device needs the password again.
    account(&cluster, &laptop, 0, &["logout"]);
    refused(&laptop.known().without_password(), &[]);

    // A device that was revoked elsewhere can be logged out, too.
    let phone = cluster.person("alice").elsewhere("phone");
    phone.register();
    let all = devices(&cluster, &phone);
    let own = all.iter().find(|device| device["this"] == true).unwrap();
    account(&cluster, &alice, 0, &["devices", "--revoke", own["id"].as_str().unwrap()]);
    let printed = account(&cluster, &phone, 0, &["logout"]);
    assert!(printed.contains("logged out"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn revoking_a_device_warns_while_others_are_still_logged_in() {
    let cluster = Cluster::start(1);
    cluster.healthy();
    let alice = cluster.person("alice");
    alice.register();
    for byte in [0xab, 0xcd] {
        let mut laptop = Raw::connect(cluster.address(1), DeviceId([byte; 16]));
        laptop.login("alice", "the password of alice");
    }
    for (id, warns) in [("abababab", true), ("cdcdcdcd", false)] {
        let printed = account(&cluster, &alice, 0, &["devices", "revoke", id]);
        assert_eq!(printed.contains("still logged in"), warns, "{printed}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn another_password_logs_the_other_devices_out() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let alice = cluster.person("alice");
    alice.register();
    let mut laptop = Raw::connect(cluster.address(leader), DeviceId([2; 16]));
    laptop.login("alice", "the password of alice");
    laptop.resume(vec![]);
    let home = alice.home().to_owned();
    std::fs::write(home.join("new"), "a better one\n").unwrap();
    std::fs::write(home.join("wrong"), "guessed\n").unwrap();
    let passwd = |code, old: &str, more: &[&str]| {
        let words = ["passwd", "--password-file", old, "--new-password-file", "new"];
        account(&cluster, &alice, code, &[&words[..], more].concat())
    };
    let why = passwd(77, "wrong", &[]);
    assert!(why.contains("old password"), "{why}");
    passwd(0, "password", &["--keep-devices"]);
    assert!(devices(&cluster, &alice).iter().all(|device| device["revoked"] == false));
    passwd(0, "new", &[]);
    // The same change once more, as after a lost answer.
    passwd(0, "password", &[]);
    await_revocation(&mut laptop);
    let old = cluster.person("alice").elsewhere("thief").known();
    refused(&old, &[]);
    old.with_password("a better one").register();
}

#[test]
#[ignore = "slow: tests/all"]
fn a_password_file_works_in_any_encoding() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let units = "\u{feff}caf\u{e9} 🔑\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    let files: [Vec<u8>; 6] = [
        "caf\u{e9} 🔑\n".into(),
        "cafe\u{301} 🔑\n".into(),
        "\u{feff}caf\u{e9} 🔑\n".into(),
        "caf\u{e9} 🔑\r\nsecond line".into(),
        "caf\u{e9}\u{a0}🔑".into(),
        units.collect(),
    ];
    for (number, first) in files.iter().enumerate() {
        let name = format!("user{number}");
        let person = |machine: &str, password: &[u8]| {
            let person = cluster.person(&name).elsewhere(machine);
            std::fs::write(person.home().join("password"), password).unwrap();
            person
        };
        person("first", first).register();
        // Each encoding equals the next one, so all of them are equal.
        person("second", &files[(number + 1) % files.len()]).known().register();
        refused(&person("thief", "cafe 🔑".as_bytes()).known(), &[]);
    }
    let latin = cluster.person("latin");
    std::fs::write(latin.home().join("password"), b"caf\xe9\n").unwrap();
    let output = latin.run(&["--send", "latin"], &[]);
    assert!(ends(&output, 78).contains("is not UTF-8"));
}

/// Waits for a question about a password, and for the echo to be turned off, which comes after it.
#[track_caller]
fn await_hidden_input(terminal: &Terminal, question: &str) {
    terminal.wait_for(SOON, question);
    let input = format!("/proc/{}/fd/0", terminal.pid());
    wait_until(SOON, "the echo is off", || {
        let modes = Command::new("stty").args(["-a", "-F", &input]).output().unwrap();
        ends(&modes, 0).split_whitespace().any(|mode| mode == "-echo").then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_person_is_asked_for_the_password_once() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let home = cluster.person("alice").home().to_owned();
    let discovery = cluster.discovery().to_string();
    let words = ["chat", "--user", "alice", "--discovery", &discovery];
    let mut first = Terminal::run(&home, [&words[..], &["--register"]].concat());
    await_hidden_input(&first, "Password for alice:");
    first.keys("a secret\r");
    first.wait_for(SOON, "this password is weak: it is short");
    await_hidden_input(&first, "Repeat it:");
    first.keys("a secret\r");
    first.wait_for(SOON, "connected");
    first.keys("/quit\r");
    assert_eq!(first.ended(SOON), 0);
    assert!(!first.text().contains("a secret"), "it was shown: {}", first.text());

    let mut again = Terminal::run(&home, words);
    again.wait_for(SOON, "connected");
    again.keys("/quit\r");
    assert_eq!(again.ended(SOON), 0);
}

/// An attacker replays everything that a device sent when it logged in.
#[test]
#[ignore = "slow: tests/all"]
fn a_recorded_login_cannot_be_replayed() {
    let cluster = Cluster::start(1);
    let leader = cluster.leader().node_id;
    let key = DeviceKey::generate().unwrap();
    let device = DeviceId([4; 16]);
    let connect = || Raw::connect(cluster.address(leader), device);
    let mut alice = connect();
    alice.key = Some(key.public());
    alice.register("alice", "a password of alice");
    let token = alice.token.clone();
    let mut again = connect();
    again.signature = key.sign(again.challenge.0, device, &again.challenge.1);
    again.token_login("alice", token.clone());
    let mut thief = connect();
    let name = "alice".to_owned();
    let signature = again.signature.clone();
    for signature in [Bytes::new(), signature] {
        let name = name.clone();
        let token = token.clone();
        thief.send(&Request::Token { name, token, signature });
        let refusal = thief.until("a refusal", |message| match message {
            Reply::SessionRefused { refusal, .. } => Some(refusal),
            _ => None,
        });
        assert_eq!(refusal, Refusal::BadCredentials);
    }
    again.resume(vec![]);
}

#[test]
#[ignore = "slow: tests/all"]
fn registration_can_require_an_invitation() {
    let cluster = Cluster::start(3);
    cluster.leader();
    cluster.person("alice").register();
    cluster.done(&["registration", "invite"]);
    let bob = cluster.person("bob");
    let why = refused(&bob, &[]);
    assert!(why.contains("--invite CODE"), "{why}");
    let why = refused(&bob, &["--invite", "abcde-fghjk"]);
    assert!(why.contains("unknown, used or expired"), "{why}");
    let code = cluster.done(&["invite", "--valid", "1h"]).trim().to_owned();
    let typed = code.to_uppercase();
    let output = bob.run(&["--invite", &typed, "--send", "alice"], &["let in"]);
    assert!(output.status.success(), "{}", texts(&output).1);
    let why = refused(&cluster.person("carol"), &["--invite", &code]);
    assert!(why.contains("unknown, used or expired"), "{why}");
    // Registered users can still log in.
    cluster.person("alice").elsewhere("laptop").register();
    cluster.done(&["registration", "closed"]);
    let code = cluster.done(&["invite"]).trim().to_owned();
    let why = refused(&cluster.person("carol"), &["--invite", &code]);
    assert!(why.contains("registration is closed"), "{why}");
    cluster.done(&["registration", "open"]);
    cluster.person("carol").register();
    cluster.same_state();
}
