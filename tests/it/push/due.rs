//! Only unread messages are pushed, and only to those who want them and may see them.

use super::service::PAGE;
use super::{Answer, Device, PushService, SOON, single, stays_at};
use crate::harness::{Cluster, Guard, ends, wait_until};
use crate::hooks::request;
use rustchat_chat::command::RoomAction;
use rustchat_chat::push::{Endpoint, PushKind};
use rustchat_chat::rows::Notify;
use rustchat_wire::message::{MarkEntry, Reply, Request};
use std::process::Stdio;

#[test]
fn direct_messages_and_mentions_are_pushed_by_the_level_of_the_room() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let [mut alice, mut direct, mut named, mut other, mut eager, mut muted] =
        ["alice", "direct", "named", "other", "eager", "muted"]
            .map(|name| Device::register(&cluster, 1, name));
    let ops = alice.create("ops", &mut [&mut named, &mut other, &mut eager, &mut muted]);
    eager.change(ops, RoomAction::SetNotify(Notify::All));
    muted.change(ops, RoomAction::SetNotify(Notify::Nothing));
    let [own, of_direct, of_named, of_other, of_eager, of_muted] =
        [&mut alice, &mut direct, &mut named, &mut other, &mut eager, &mut muted]
            .map(|it| service.subscribe_on(it));
    let discreet = service.phone(PushKind::Web);
    let endpoint = Endpoint { with_text: false, ..discreet.endpoint.clone() };
    Device::log_in(&cluster, 1, &cluster.person("named")).subscribe(&endpoint).unwrap();

    alice.say(ops, "good morning");
    of_eager.wait_for_text("good morning");
    alice.say(ops, "@named @muted look at this");
    alice.say(ops, "lunch?");
    assert!(of_named.wait_for_text("look at this").title().contains("#ops"));
    let text = discreet.wait_for(1).remove(0).text;
    assert!(!["alice", "ops", "look"].iter().any(|word| text.contains(word)), "{text}");

    let long = format!("the disk is full {}", "\"🔥\\".repeat(2000));
    let id = cluster.person("alice").send("direct", &[&long]).remove(0).id;
    let push = of_direct.wait_for_text("the disk is full");
    assert!(push.title().contains("alice"), "{push:?}");
    let (conversation, _) = alice.tell(&direct, "too soon for another push");
    let link = format!("{PAGE}/#message={id}&in={:x}", conversation.0);
    assert_eq!(push.json["notification"]["navigate"], link);
    stays_at(&[(&own, 0), (&of_other, 0), (&of_muted, 0), (&of_direct, 1), (&of_named, 1)]);
    alice.say(ops, "@all the site is down");
    of_other.wait_for_text("the site is down");
}

/// Each push was due, and its first attempt hangs while its reason goes away.
#[test]
#[ignore = "slow: tests/all"]
fn nothing_is_pushed_that_was_read_or_deleted_or_whose_reader_has_lost_access() {
    let services: [_; 7] = std::array::from_fn(|_| PushService::start());
    let cluster = single(PushService::all_serve(&services, Cluster::setup()));
    let names = ["reader", "spared", "removed", "leaver", "revoked", "disabled", "witness"];
    let mut devices = names.map(|name| Device::register(&cluster, 1, name));
    let mut owner = Device::register(&cluster, 1, "alice");
    let ops = owner.create("ops", &mut devices.each_mut());
    let phones: Vec<_> =
        services.iter().zip(&mut devices).map(|(service, it)| service.subscribe_on(it)).collect();
    services.iter().for_each(|service| service.answers(Answer::Hang));
    let alice = cluster.person("alice");
    let regretted = alice.send("spared", &["a password"]).remove(0).id;
    let seq = owner.say(ops, "@reader @removed @leaver @revoked @disabled @witness a secret");
    phones.iter().for_each(|phone| drop(phone.wait_for_attempts(1)));

    let [reader, _, removed, leaver, ..] = &mut devices;
    let mark = MarkEntry { conversation: ops, user: None, delivered: seq, read: seq };
    reader.raw.send(&Request::Mark(vec![mark]));
    owner.raw.until("the marker", |reply| {
        let Reply::Marked(all) = reply else { return None };
        all.iter().any(|it| it.user == Some(reader.raw.user) && it.read == seq).then_some(())
    });
    ends(&alice.run(&["--send", "spared", "--delete", &regretted], &[]), 0);
    owner.change(ops, RoomAction::Remove { user: removed.raw.user, reason: String::new() });
    leaver.raw.send(&Request::Revoke {
        request: 1,
        device: leaver.raw.device,
        with_descendants: false,
    });
    cluster.done(&["user", "revoke", "revoked", "--all"]);
    cluster.done(&["user", "disable", "disabled"]);
    cluster.done(&["user", "enable", "disabled"]);
    for name in ["leaver", "revoked", "disabled"] {
        Device::log_in(&cluster, 1, &cluster.person(name)).wait_for_subscriptions(<[_]>::is_empty);
    }

    services.iter().for_each(|service| service.answers(Answer::Accept));
    let (witness, others) = phones.split_last().unwrap();
    witness.wait_for_text("a secret");
    stays_at(&others.iter().map(|phone| (phone, 0)).collect::<Vec<_>>());
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_from_a_linked_cluster_are_pushed_but_cannot_be_urgent() {
    let service = PushService::start();
    let west = Cluster::setup().named("west").start(1);
    let east = single(service.serves(Cluster::setup().named("east")));
    west.newest_format();
    west.trusts(east.address(1), &east.fingerprint());
    east.trusts(west.address(1), &west.fingerprint());
    let phone = service.subscribe_on(&mut Device::register(&east, 1, "bob"));
    let alice = west.person("alice");
    alice.send("bob@east", &["from afar"]);
    assert!(phone.wait_for_text("from afar").title().contains("alice@west"));
    ends(&alice.run(&["--send", "bob@east", "--urgent"], &["wake up"]), 5);
    let warning = ends(&alice.run(&["--send", "bob@east"], &["[!urgent] a label"]), 0);
    assert!(warning.contains("stay within one cluster"), "{warning}");
    assert_eq!(east.person("bob").tail().wait_for(2, SOON)[1].text, "[!urgent] a label");

    crate::rooms::create(&west, &["ops", "--owner", "alice"]);
    west.done(&["rooms", "role", "ops", "*@east", "member"]);
    wait_until(SOON, "bob can write there", || {
        east.person("bob").run(&["--send", "#ops@west"], &["hello"]).status.success().then_some(())
    });
    alice.send("#ops", &["@bob@east in a shared room"]);
    assert!(phone.wait_for_text("in a shared room").title().contains("#ops@west"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_sender_gets_one_push_when_nobody_has_acknowledged() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()).option("--urgent-interval", "100ms"));
    let [mut alice, bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.subscribe_on(&mut alice);
    alice.tell(&bob, "[!urgent] the site is down");
    assert_eq!(phone.wait_for(1)[0].title(), "UNANSWERED: bob");
    stays_at(&[(&phone, 1)]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_button_of_a_drill_confirms_it_and_a_link_preview_does_not() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).of(1);
    let web = crate::web::serve_page(&mut cluster, 1, &[]);
    cluster.newest_format();
    let mut bob = Device::register(&cluster, 1, "bob");
    bob.create("ops", &mut []);
    let phone = service.phone(PushKind::Ntfy);
    bob.subscribe(&Endpoint { page: PAGE.to_owned(), ..phone.endpoint.clone() }).unwrap();
    let mut command = cluster.program();
    command.args(["drill", "ops"]).env("RUSTCHAT_NODES", cluster.conf());
    let mut drill = Guard(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());

    let push = phone.wait_for_text("send: ack ").json;
    let field = |path| push.pointer(path).unwrap().as_str().unwrap().trim_start_matches(PAGE);
    let status = |line: String, body| request(web, &line, "Connection: close\r\n", body).unwrap().0;
    let (link, _) = field("/click").split_once('#').unwrap();
    assert_eq!(status(format!("GET {link}"), ""), 200);
    assert_eq!(bob.push_info().subscriptions[0].shown_ms, 0);
    for _ in ["tap", "second tap"] {
        assert_eq!(
            status(format!("POST {}", field("/actions/0/url")), field("/actions/0/body")),
            204
        );
    }
    assert!(wait_until(SOON, "the drill ends", || drill.0.try_wait().unwrap()).success());
}
