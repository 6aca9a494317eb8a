//! Push and urgent messages for IRC clients.

use super::socket::{Irc, tag};
use super::{MODERN, add_token, address, irc_command, start, up};
use crate::harness::{Cluster, LEADER, ends, wait_until};
use crate::hooks::create_ops;
use crate::push::{Device, PushService};
use base64::Engine;
use base64::engine::general_purpose::{URL_SAFE, URL_SAFE_NO_PAD};
use rustchat_chat::command::Attribute;
use rustchat_chat::push::{Endpoint, PushKind};
use rustchat_chat::refusal::Refusal;
use rustchat_irc::token::DeviceToken;

/// As Goguma sends it, with padding.
fn register(url: &str, keys: &Endpoint) -> String {
    let [key, auth] = [&keys.public_key, &keys.auth.0].map(|bytes| URL_SAFE.encode(bytes));
    format!("WEBPUSH REGISTER {url} p256dh={key};auth={auth}")
}

fn offers_push(cluster: &Cluster) -> bool {
    let offered = Irc::connect(address(cluster, 1)).ask("CAP LS", " CAP * LS :");
    offered.contains(" draft/webpush ") && offered.contains(" soju.im/webpush ")
}

#[test]
#[ignore = "slow: tests/all"]
fn after_a_rotation_an_app_must_reconnect_before_it_registers_a_new_endpoint() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).of(1);
    up(&mut cluster, 1);
    create_ops(&cluster);
    let alice = cluster.person("alice");
    alice.send("#ops", &[]);
    let token = add_token(&alice.known(), &["phone"]);
    wait_until(LEADER, "the cluster has its key", || offers_push(&cluster).then_some(()));
    let connect = || Irc::log_in(address(&cluster, 1), "alice", &token, "soju.im/webpush");
    let [old, new] = [(); 2].map(|()| service.phone(PushKind::Irc).endpoint);
    let [old, new] = [old, new].map(|endpoint| register(&endpoint.url.0, &endpoint));
    let mut app = connect();
    let old_key = app.expect(" VAPID=");
    app.ask(&old, " WEBPUSH REGISTER :https");

    cluster.done(&["push", "rotate-key"]);
    assert_eq!(app.ask("VERSION", " VAPID="), old_key);
    app.ask(&old, " WEBPUSH REGISTER :https");
    app.ask(&new, "VAPID key has changed");
    drop(app);
    let mut app = connect();
    assert_ne!(app.expect(" VAPID="), old_key);
    app.ask(&new, " WEBPUSH REGISTER :https");
    assert!(cluster.done(&["push", "end-old-keys"]).contains("no subscription uses"));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_app_with_a_token_gets_pushes_while_it_is_closed() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).of(1);
    up(&mut cluster, 1);
    create_ops(&cluster);
    let alice = cluster.person("alice");
    alice.send("#ops", &[]);
    let alice = alice.known();
    wait_until(LEADER, "the cluster has its key", || offers_push(&cluster).then_some(()));
    let at = address(&cluster, 1);
    let phone = service.phone(PushKind::Irc);
    let url = &phone.endpoint.url.0;
    let registration = register(url, &phone.endpoint);

    Irc::register(at, "bob", "");
    let mut bob = Irc::log_in(at, "bob", "secret", &format!("{MODERN} draft/webpush"));
    bob.expect(" CAP bob DEL :draft/webpush");
    bob.ask(&registration, &format!(" FAIL WEBPUSH FORBIDDEN REGISTER {url} :Push needs a token"));

    let token = add_token(&alice, &["phone"]);
    let mut app = Irc::log_in(at, "alice", &token, "batch labeled-response soju.im/webpush");
    let isupport = app.expect(" 005 alice VAPID=");
    let key = isupport.split(['=', ' ']).nth(4).unwrap();
    assert_eq!(URL_SAFE_NO_PAD.decode(key).unwrap().len(), 65);
    for (line, answer) in [
        ("WEBPUSH".to_owned(), "INVALID_PARAMS * * :Usage"),
        (format!("WEBPUSH REGISTER {url} auth=?"), "INVALID_PARAMS REGISTER"),
        (registration.replace("https:", "http:"), "INVALID_PARAMS REGISTER"),
        (register(&format!("{url:x<500}"), &phone.endpoint), "INVALID_PARAMS REGISTER * :The end"),
    ] {
        app.ask(&line, &format!(" FAIL WEBPUSH {answer}"));
    }
    let unlisted = PushService::start();
    app.ask(&register(&format!("{}/a", unlisted.url()), &phone.endpoint), "not in push_hosts");
    let long = format!("{url:x<400}");
    app.ask(&register(&long, &phone.endpoint), &format!(" WEBPUSH REGISTER :{long}"));
    let echo = app.ask(&format!("@label=1 {registration}"), "label=1");
    assert!(echo.ends_with(&format!(" WEBPUSH REGISTER :{url}")), "{echo}");
    app.ask(&format!("WEBPUSH unregister {long}"), &format!(" WEBPUSH UNREGISTER :{long}"));
    drop(app);

    bob.ask("JOIN #ops", " 366 ");
    for line in ["PRIVMSG alice :are you there?", "PRIVMSG #ops :alice: the disk is full"] {
        let echo = bob.ask(line, line);
        let [id, time] = ["msgid", "time"].map(|name| tag(&echo, name));
        let expected = format!("@msgid={id};time={time} :bob!~u@bob.rustchat {line}");
        assert_eq!(phone.wait_for_text(line).text, expected);
    }

    let mut app = Irc::log_in(at, "alice", &token, "");
    app.expect(" 376 ");
    app.ask("CAP REQ draft/webpush", key);
    let mut laptop = Device::log_in(&cluster, 1, &alice);
    let device = DeviceToken::parse(&token).unwrap().device;
    assert_eq!(laptop.set(Attribute::TestPush { device }), Ok(()));
    phone.wait_for_text(" PRIVMSG alice :rustchat test");
    app.ask(&format!("WEBPUSH UNREGISTER {url}"), " WEBPUSH UNREGISTER ");
    assert_eq!(laptop.set(Attribute::TestPush { device }), Err(Refusal::NoSubscription));
    app.ask(&registration, " WEBPUSH REGISTER ");
    ends(&irc_command(&alice, &["revoke", "phone"]), 0);
    assert_eq!(laptop.set(Attribute::TestPush { device }), Err(Refusal::NoSubscription));
}

#[test]
#[ignore = "slow: tests/all"]
fn without_push_an_urgent_message_asks_for_ack_at_each_login() {
    let (cluster, _) = start(1);
    let at = address(&cluster, 1);
    assert!(!offers_push(&cluster));
    Irc::connect(at).ask("CAP REQ soju.im/webpush", " NAK ");
    let [mut bob, mut eve] = ["bob", "eve"].map(|nick| Irc::register(at, nick, ""));
    for irc in [&mut bob, &mut eve] {
        irc.ask("JOIN #ops", " 366 ");
    }
    eve.ask("PRIVMSG #ops :[!urgent] anybody?", "message pages nobody");
    bob.expect(" PRIVMSG #ops :[!urgent] anybody?");
    eve.ask("PRIVMSG #ops :[!urgent] @bob the disk is full\nPING sent", ":sent");
    let reminder =
        " NOTICE #ops :bob: URGENT from eve (1 of 15). To acknowledge, send \"ack\" to #ops";
    bob.expect(reminder);
    let mut phone = Irc::log_in(at, "bob", "secret", "");
    phone.expect(" PRIVMSG #ops :[!urgent] @bob the disk is full");
    phone.expect(reminder);
    phone.send("PRIVMSG #ops :ack");
    bob.expect(" NOTICE #ops :You have acknowledged the urgent message from eve");
    eve.expect(" NOTICE #ops :bob has acknowledged your urgent message");

    eve.send("PRIVMSG bob :[!urgent] call me");
    assert!(bob.expect(" NOTICE bob :bob: URGENT from eve").ends_with("\"ack\" to eve"));
}

#[test]
#[ignore = "slow: tests/all"]
fn rounds_remind_until_a_note_names_who_has_not_answered() {
    let mut cluster = Cluster::setup().option("--urgent-interval", "300ms").of(1);
    up(&mut cluster, 1);
    create_ops(&cluster);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    bob.ask("JOIN #ops", " 366 ");
    eve.send("JOIN #ops\nPRIVMSG #ops :[!urgent] @bob the disk is full");
    let note = " NOTICE #ops :got no answer from bob to ";
    let mut reminders = bob.until(note);
    reminders.retain(|line| line.contains("URGENT from eve"));
    let are_distinct = reminders.windows(2).all(|pair| pair[0] != pair[1]);
    assert!(reminders.len() > 1 && are_distinct, "{reminders:#?}");
    assert!(!eve.until(note).concat().contains("URGENT"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_team_is_highlighted_and_paged_and_one_member_takes_the_message() {
    let (cluster, _) = start(1);
    let [mut bob, mut cho, mut eve] =
        ["bob", "cho", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    for irc in [&mut bob, &mut cho, &mut eve] {
        irc.ask("JOIN #ops", " 366 ");
    }
    cluster.done(&["team", "set", "oncall", "bob", "cho"]);
    eve.send("PRIVMSG #ops :@oncall any news?");
    bob.expect(" NOTICE #ops :bob: eve has mentioned your team @oncall");
    eve.ask("PRIVMSG #ops :[!urgent] @oncall @dba help", "cannot page dba (no such user or team)");
    bob.expect("bob: URGENT from eve");
    bob.ask("PRIVMSG #ops :take", "You have acknowledged");
    cho.expect(" NOTICE #ops :bob has taken the urgent message from eve");

    eve.ask("PRIVMSG #ops :[!urgent] @oncall again", "cannot page bob (no push)");
    cluster.done(&["user", "disable", "cho"]);
    eve.expect("eve: cannot page cho (disabled)");
}
