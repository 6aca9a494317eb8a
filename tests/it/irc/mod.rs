//! The IRC gateway, with raw sockets against real servers.

mod hostile;
mod presence;
mod push;
mod renames;
pub(crate) mod socket;
mod threads;

use crate::harness::{Cluster, LEADER, Person, ends, program, texts, wait_until};
use crate::hooks::create_ops;
use base64::Engine;
use serde_json::Value;
use socket::{Irc, privmsg_texts, tag};
use std::net::SocketAddr;
use std::process::Output;

const MODERN: &str = "batch echo-message labeled-response message-tags server-time \
    draft/chathistory draft/message-redaction draft/multiline draft/read-marker";

pub(crate) fn address(cluster: &Cluster, node_id: u32) -> SocketAddr {
    (cluster.host(node_id), 6667).into()
}

pub(crate) fn up(cluster: &mut Cluster, node_id: u32) {
    let address = address(cluster, node_id).to_string();
    cluster.node(node_id).start(&["--irc", &address]);
}

/// A cluster with the room #ops, which alice owns.
fn start(servers: u32) -> (Cluster, Person) {
    let mut cluster = Cluster::of(servers);
    (1..=servers).for_each(|id| up(&mut cluster, id));
    create_ops(&cluster);
    let alice = cluster.person("alice");
    alice.send("#ops", &[]);
    (cluster, alice.known())
}

/// Runs `rustchat irc`.
fn irc_command(person: &Person, words: &[&str]) -> Output {
    let mut command = program(person.home());
    command.arg("irc").args(words).args(person.chat(&[]).get_args().skip(1)).output().unwrap()
}

pub(crate) fn add_token(person: &Person, words: &[&str]) -> String {
    let (out, err) = texts(&irc_command(person, &[&["add", "--json"], words].concat()));
    serde_json::from_str::<Value>(&out).expect(&err)["token"].as_str().unwrap().to_owned()
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_to_a_disabled_user_gets_a_notice() {
    let (cluster, alice) = start(1);
    cluster.person("dan").register();
    cluster.done(&["user", "disable", "dan"]);
    let mut irc = Irc::log_in(address(&cluster, 1), "alice", &add_token(&alice, &["phone"]), "");
    irc.ask("PRIVMSG dan :the disk is full", " NOTICE alice :dan is disabled");
}

#[test]
#[ignore = "slow: tests/all"]
fn pins_full_names_and_away_texts_of_the_chat_are_shown() {
    let (cluster, alice) = start(1);
    alice.send("#ops", &["the runbook"]);
    let mut irc = Irc::log_in(address(&cluster, 1), "alice", &add_token(&alice, &["phone"]), "");
    irc.expect(" JOIN #ops");
    let mut screen = alice.screen();
    screen.wait_for(LEADER, "the runbook");
    screen.wait_for(LEADER, "connected");
    screen.keys("/name Alice Ng\r");
    screen.wait_for(LEADER, "Your full name is Alice Ng");
    screen.keys("/away at lunch\r");
    screen.wait_for(LEADER, "you are away");
    screen.keys("/pin\r");
    irc.expect(" NOTICE #ops :pinned a message");
    screen.keys("/mentionall on\r");
    irc.expect(" NOTICE #ops :allowed every member to use @all");
    irc.ask("WHOIS alice", " * :Alice Ng");
    irc.expect(" 301 alice alice :at lunch");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_token_logs_in_one_client_until_it_is_revoked() {
    let (cluster, alice) = start(1);
    let at = address(&cluster, 1);
    let (settings, _) = texts(&irc_command(&alice, &["add", "phone"]));
    let token = settings.split_whitespace().last().unwrap();
    assert_eq!((token.len(), settings.matches(token).count()), (64, 4), "{settings}");
    ends(&irc_command(&alice, &["add", "phone"]), 64);
    assert!(texts(&irc_command(&alice, &["list"])).0.contains("phone"));

    let mut first = Irc::connect(at);
    let plain = base64::engine::general_purpose::STANDARD.encode(format!("\0alice\0{token}"));
    first.ask(&format!("CAP REQ sasl\nAUTHENTICATE PLAIN\nAUTHENTICATE {plain}"), " 903 ");
    first.ask("NICK somebody\nUSER u 0 * u\nCAP END", " 001 alice ");
    first.expect(" 353 alice = #ops :@alice");
    let mut second = Irc::log_in(at, "x", &format!("alice:{token}"), "");
    second.expect(" JOIN #ops");
    first.ends("connected again");

    ends(&irc_command(&alice, &["revoke", "phone"]), 0);
    second.ends("logged out");
    Irc::log_in(at, "alice", token, "").ends("revoked");
    ends(&irc_command(&alice, &["revoke", "phone"]), 64);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_limited_replay_has_the_newest_and_the_urgent_messages_and_says_what_it_left_out() {
    let (cluster, alice) = start(1);
    let token = add_token(&alice, &["phone"]);
    let bob = cluster.person("bob");
    bob.send("#ops", &["[!urgent] @alice the disk is full", "one", "two", "three"]);
    bob.send("alice", &["four", "five", "six"]);
    let mut irc = Irc::connect(address(&cluster, 1));
    irc.send(&format!("PASS {token}\nNICK alice\nUSER alice/replay=2 0 * u"));
    let lines = irc.until("To acknowledge");
    let urgent = "[!urgent] @alice the disk is full";
    assert_eq!(privmsg_texts(&lines), [urgent, "two", "three", "five", "six"]);
    let has = |parts: &[&str]| lines.iter().any(|line| parts.iter().all(|it| line.contains(it)));
    let in_room = ["NOTICE #ops :Older", "mentions of alice among them: 1.", "export '#ops'"];
    assert!(has(&in_room), "{lines:#?}");
    assert!(has(&["NOTICE alice :Older", "replayed: 1,", "rustchat export bob"]), "{lines:#?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_login_names_the_mention_that_it_leaves_out_and_a_post_keeps_it_unread() {
    let (cluster, alice) = start(1);
    let mut backlog = vec!["@alice are you back?"];
    backlog.extend(["chatter"; 250]);
    let bob = cluster.person("bob");
    bob.send("#ops", &backlog);
    bob.send("alice", &["hi"]);
    let [phone, laptop] = ["phone", "laptop"].map(|device| add_token(&alice, &[device]));
    let log_in = |token: &str| {
        let mut irc = Irc::log_in(address(&cluster, 1), "alice", token, "draft/read-marker");
        let notice = irc.expect("NOTICE #ops :Older");
        assert!(notice.contains("mentions of alice among them: 1."), "{notice}");
        irc
    };
    // The client confirms nothing on this connection, so the next one is told again.
    drop(log_in(&phone));
    let mut phone = log_in(&phone);
    phone.send("PRIVMSG #ops :back now\nPRIVMSG bob :hello");
    // Markers are applied in order, so this one shows that the room's has moved as far as it will.
    phone.expect("MARKREAD bob timestamp=2");
    log_in(&laptop);
}

#[test]
fn messages_are_the_same_in_irc_and_in_rustchat() {
    let (cluster, alice) = start(1);
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    let mut old = Irc::log_in(address(&cluster, 1), "bob", "secret", "");
    bob.ask("JOIN #Ops", " 353 bob = #ops :@alice bob");
    old.expect(" 366 ");
    let long = "wörd ".repeat(200) + "end";
    let id = alice.send("#ops", &[&long]).remove(0).id;
    assert_eq!(tag(&bob.expect(" draft/multiline #ops"), "msgid"), id);
    assert_eq!(privmsg_texts(&old.until("end")).concat(), long);

    let lines = "@batch=b PRIVMSG alice :\x02one\x02\n@batch=b PRIVMSG alice two";
    let batch = format!("@label=1 BATCH +b draft/multiline alice\n{lines}\nBATCH -b");
    let echoed = tag(&bob.ask(&batch, "label=1"), "msgid");
    let reading = alice.tail();
    let got = wait_until(LEADER, "alice has it", || {
        reading.messages().into_iter().find(|m| m.id == echoed)
    });
    assert_eq!((got.from.as_str(), got.text.as_str()), ("bob", "one\ntwo"));
    assert_eq!(privmsg_texts(&old.until("alice :two")), ["one", "two"]);

    bob.ask(&format!("@+reply={id};+draft/react=👍 TAGMSG #ops"), "+draft/react=👍");
    old.expect("#ops :\x01ACTION reacted 👍\x01");
    bob.ask(&format!("REDACT #ops {id}"), "FAIL REDACT REDACT_FORBIDDEN");
    bob.ask(&format!("REDACT alice {echoed}"), " REDACT alice ");
    assert_eq!(history(&mut bob, "LATEST alice * 9").0, [""; 0]);
}

#[test]
fn reactions_are_undone_and_a_redaction_has_its_reason() {
    let (cluster, alice) = start(1);
    let at = address(&cluster, 1);
    let [mut bob, mut eve] = ["bob", "eve"].map(|nick| Irc::register(at, nick, MODERN));
    let mut old = Irc::register(at, "old", "");
    for irc in [&mut bob, &mut eve, &mut old] {
        irc.ask("JOIN #ops", " 366 ");
    }
    let id = alice.send("#ops", &["deployed"]).remove(0).id;
    eve.ask(&format!("@+reply={id};+draft/react=👍 TAGMSG #ops"), "+draft/react=👍");
    let [undone, _] = ["👍", "🎉"].map(|text| {
        bob.send(&format!("@label={text};+reply={id};+draft/react={text} TAGMSG #ops"));
        tag(&bob.expect(&format!("label={text}")), "msgid")
    });
    // From another connection, which has never seen the reaction.
    let mut phone = Irc::log_in(at, "bob", "secret", MODERN);
    phone.ask(&format!("@+reply={id};+draft/unreact=👍 TAGMSG #ops"), "+draft/unreact=👍");
    assert_eq!(tag(&eve.expect("+draft/unreact=👍"), "+reply"), id);
    eve.expect(&format!(" REDACT #ops {undone}"));
    eve.send("CAP REQ draft/event-playback");
    let (_, lines) = history(&mut eve, "LATEST #ops * 2");
    let reactions = lines.iter().filter(|line| line.contains("+draft/react="));
    let reactions: Vec<_> =
        reactions.map(|line| tag(line, "+draft/react") + &tag(line, "+reply")).collect();
    assert_eq!(reactions, ["👍", "🎉"].map(|text| format!("{text}{id}")));

    let id = tag(&bob.ask("PRIVMSG #ops :hunter2", ":hunter2"), "msgid");
    bob.ask(&format!("REDACT #nowhere {id}"), "FAIL REDACT INVALID_TARGET #nowhere ");
    bob.send(&format!("REDACT #ops {id} :wrong window"));
    let deletion = tag(&eve.expect(&format!(" REDACT #ops {id} :wrong window")), "msgid");
    old.expect("ACTION deleted a message: wrong window");

    let has_reason = || cluster.done(&["user", "export", "bob"]).contains("wrong window");
    eve.ask(&format!("REDACT #ops {deletion}"), "FAIL REDACT REDACT_FORBIDDEN");
    assert!(has_reason());
    bob.send(&format!("REDACT #ops {deletion} :never mind"));
    eve.expect(":never mind");
    assert!(!has_reason());
    // The remaining reaction, and the second reason.
    let answer = cluster.done(&["user", "delete", "bob", "--messages", "--yes"]);
    assert!(answer.contains("messages deleted: 2"), "{answer}");
    cluster.done(&["verify"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_key_creates_no_room_and_opens_none() {
    let (cluster, _) = start(1);
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    bob.ask("JOIN #board,#lunch sesame", " 475 bob #board ");
    bob.expect(" 366 bob #lunch ");
    bob.ask("MODE #board", " 403 ");
    bob.ask("JOIN #ops sesame", "#ops is open to everybody");
    bob.ask("MODE #lunch +p", " MODE #lunch +i");
    bob.ask("MODE #lunch -i+k sesame", " 472 bob k ");
    bob.ask("MODE #lunch", " 324 bob #lunch +i");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_longest_line_and_harmless_invisible_characters_arrive() {
    let (cluster, _) = start(1);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    let text = format!("<c\u{200b}arol> co\u{ad}op {}end", "a".repeat(476));
    let line = format!("PRIVMSG eve :{text}");
    assert_eq!(line.len(), 510);
    bob.send(&line);
    assert_eq!(privmsg_texts(&eve.until("end")).concat(), text);
}

#[test]
#[ignore = "slow: tests/all"]
fn join_0_parts_every_channel() {
    let (cluster, _) = start(1);
    let mut bob = Irc::register(address(&cluster, 1), "bob", "no-implicit-names");
    bob.send("JOIN #ops,#hr\nMODE #hr +i\nJOIN 0\nNAMES #ops,#hr");
    let lines = bob.until(" 366 ").join("\n");
    for part in [" PART #ops", " PART #hr :hidden", " #ops :@alice\n", " 366 bob #ops,#hr "] {
        assert!(lines.contains(part), "{lines}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn irc_add_prints_every_server_that_offers_irc() {
    let mut cluster = Cluster::of(3);
    cluster.node(1).start(&[]);
    up(&mut cluster, 2);
    let other = format!("{}:7000", cluster.host(3));
    cluster.node(3).start(&["--irc", &other]);
    create_ops(&cluster);
    let alice = cluster.person("alice");
    alice.register();
    let alice = alice.known();
    let (settings, err) = texts(&irc_command(&alice, &["add", "phone"]));
    assert_eq!(settings.matches("irc+insecure://").count(), 2, "{settings}{err}");
    for server in [address(&cluster, 2).to_string(), other] {
        assert!(settings.contains(&format!("irc+insecure://{server}\n")), "{settings}");
    }

    cluster.kill(3);
    let (out, err) = texts(&irc_command(&alice, &["add", "laptop", "--json"]));
    let added: Value = serde_json::from_str(&out).expect(&err);
    assert_eq!(added["servers"].as_array().unwrap().len(), 1, "{added}");
    assert_eq!(added["servers"][0]["host"], cluster.host(2).to_string());
    assert_eq!(added["unknown_hosts"][0], cluster.host(3).to_string());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_password_login_takes_a_free_device_before_it_disconnects_another() {
    let (cluster, _) = start(3);
    Irc::register(address(&cluster, 1), "bob", "");
    let log_in = |node_id| {
        let mut irc = Irc::log_in(address(&cluster, node_id), "bob", "secret", "");
        irc.expect(" 376 ");
        irc
    };
    let mut desktop = log_in(1);
    for _ in 0..9 {
        let mut phone = log_in(2);
        phone.send("QUIT");
        phone.ends("Goodbye");
    }
    desktop.ask("PING alive", ":alive");
    let _others = [2; 8].map(log_in);
    desktop.ends("connected again");
}

#[test]
#[ignore = "slow: tests/all"]
fn simultaneous_password_logins_do_not_disconnect_each_other() {
    let (cluster, _) = start(1);
    let at = address(&cluster, 1);
    Irc::register(at, "bob", "");
    let mut clients = Vec::from([(); 3].map(|()| Irc::log_in(at, "bob", "secret", "")));
    // Of two that reach the log together, the second is refused, and a real client would retry.
    clients.retain_mut(Irc::is_welcomed);
    assert!(!clients.is_empty());
    for irc in &mut clients {
        irc.ask("PING alive", ":alive");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn neither_a_mode_nor_an_old_name_opens_a_private_room() {
    let (cluster, _) = start(1);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    bob.ask("JOIN #hr", " 366 ");
    bob.ask("MODE #hr +i-s", " 472 bob s ");
    bob.ask("MODE #hr -s", " 472 bob s ");
    bob.ask("MODE #hr", " 324 bob #hr +int");
    let refused = eve.ask("JOIN #hr", " 473 ");
    cluster.done(&["rooms", "set", "hr", "--name", "people"]);
    bob.ask("JOIN #hr", " 470 bob #hr #people ");
    assert_eq!(eve.ask("JOIN #hr", " 473 "), refused);
    assert!(!cluster.done(&["rooms", "list"]).contains("#hr"));
}

/// The texts of a page of history, and its lines.
fn history(irc: &mut Irc, request: &str) -> (Vec<String>, Vec<String>) {
    irc.ask(&format!("CHATHISTORY {request}"), " chathistory ");
    let lines = irc.until(" BATCH -");
    (privmsg_texts(&lines).into_iter().map(str::to_owned).collect(), lines)
}

#[test]
#[ignore = "slow: tests/all"]
fn paging_by_time_or_id_finds_every_message_and_markers_reach_all_devices() {
    let (cluster, alice) = start(1);
    let all: Vec<String> = (0..700).map(|n| n.to_string()).collect();
    let sent = alice.start_sending("#ops", &all).ended(LEADER);
    let mut bob = Irc::register(address(&cluster, 1), "bob", MODERN);
    bob.ask("CHATHISTORY LATEST #ops * 5", "FAIL CHATHISTORY INVALID_TARGET");
    bob.ask("JOIN #ops", " 366 ");
    let mut found = Vec::new();
    let mut request = "LATEST #ops * 50".to_owned();
    while let (page, lines) = history(&mut bob, &request)
        && !page.is_empty()
    {
        assert!(page.len() <= 50, "{} messages", page.len());
        found = [page, found].concat();
        request = format!("BEFORE #ops timestamp={} 50", tag(&lines[0], "time"));
    }
    assert_eq!(found, all);
    found.clear();
    request = "AFTER #ops timestamp=2020-01-01T00:00:00.000Z 70".to_owned();
    while found.len() < all.len() {
        let (page, lines) = history(&mut bob, &request);
        assert_eq!(page.len(), 70);
        found.extend(page);
        request = format!("AFTER #ops timestamp={} 70", tag(&lines[69], "time"));
    }
    assert_eq!(found, all);
    for (way, seqs) in [("BEFORE", 97..100), ("AROUND", 99..102), ("AFTER", 101..104)] {
        assert_eq!(history(&mut bob, &format!("{way} #ops msgid={} 3", sent[100].id)).0, all[seqs]);
    }

    let mut phone = Irc::log_in(address(&cluster, 1), "bob", "secret", MODERN);
    phone.expect(" 366 ");
    alice.send("#ops", &["read"]);
    let marker = format!("MARKREAD #ops timestamp={}", tag(&bob.expect(":read"), "time"));
    bob.ask(&marker, &marker);
    phone.expect(&marker);
}

#[test]
#[ignore = "slow: tests/all"]
fn moderators_run_a_private_room() {
    let (cluster, _) = start(1);
    let [mut bob, mut eve] =
        ["bob", "eve"].map(|nick| Irc::register(address(&cluster, 1), nick, ""));
    bob.ask("JOIN #war\nMODE #war +im\nTOPIC #war :plans", " TOPIC #war :plans");
    eve.send("LIST\nNAMES #war\nWHO #war\nWHOIS bob\nTOPIC #war\nMODE #war\nJOIN #war");
    let answers = eve.until(" 473 ").join("\n");
    for leak in ["plans", " 353 ", " 352 ", " 319 ", " 324 "] {
        assert!(!answers.contains(leak), "{answers}");
    }
    bob.send("INVITE eve #war");
    eve.expect(":bob!~u@bob.rustchat INVITE eve #war");
    eve.ask("JOIN #war", " 333 eve #war bob ");
    eve.ask("PRIVMSG #war :may I?", " 404 ");
    eve.ask("KICK #war bob", " 482 ");
    bob.ask("MODE #war +v eve", " MODE #war +v eve");
    eve.ask("PART #war\nJOIN #war\nPRIVMSG #war :thanks", " 353 eve @ #war :@bob +eve");
    assert_eq!(privmsg_texts(&bob.until("thanks")), ["thanks"]);
    bob.send("KICK #war eve :too loud");
    eve.expect(":bob!~u@bob.rustchat KICK #war eve :too loud");
    bob.ask("MODE #war -i+b *!*@eve.rustchat\nMODE #war b", " 367 bob #war eve!*@*");
    eve.ask("JOIN #war", " 474 ");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_device_gets_what_it_has_not_confirmed() {
    let (cluster, alice) = start(1);
    let at = address(&cluster, 1);
    let laptop = add_token(&alice, &["laptop"]);
    let relay = add_token(&alice, &["relay", "--no-replay"]);
    let mut bob = Irc::register(at, "bob", "echo-message");
    bob.ask("PRIVMSG alice :confirmed", ":confirmed");
    let mut irc = Irc::log_in(at, "alice", &laptop, "");
    irc.expect(":confirmed");
    irc.expect("PING ");
    bob.send("PRIVMSG alice :confirmed too");
    irc.expect(":confirmed too");
    irc.expect("PING ");
    irc.send("QUIT");
    irc.ends("");
    bob.ask("PRIVMSG alice :missed", ":missed");

    let mut relay = Irc::log_in(at, "alice", &relay, "echo-message");
    // This also marks the conversation as read, which must not affect the laptop's replay.
    relay.send("PRIVMSG bob :answered");
    assert_eq!(privmsg_texts(&relay.until(":answered")), ["answered"]);
    let mut irc = Irc::log_in(at, "alice", &laptop, "");
    assert_eq!(privmsg_texts(&irc.until(":answered")), ["missed", "answered"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_backlog_of_a_first_login_is_replayed_until_the_client_confirms_it() {
    let (cluster, alice) = start(1);
    let laptop = add_token(&alice, &["laptop"]);
    let bob = cluster.person("bob");
    bob.send("#ops", &["in the room"]);
    bob.send("alice", &["direct"]);
    let log_in = || Irc::log_in(address(&cluster, 1), "alice", &laptop, "");
    // The connection breaks before the client has read its backlog.
    log_in().expect(" 376 ");
    // This marks the room as read.
    alice.send("#ops", &["from elsewhere"]);

    let mut irc = log_in();
    let lines = irc.until("PING ");
    let mut replayed = privmsg_texts(&lines);
    replayed.sort_unstable();
    assert_eq!(replayed, ["direct", "from elsewhere", "in the room"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_confirmed_backlog_of_a_first_login_is_not_repeated() {
    let (cluster, alice) = start(1);
    let laptop = add_token(&alice, &["laptop"]);
    let bob = cluster.person("bob");
    bob.send("alice", &["confirmed"]);
    let log_in = || Irc::log_in(address(&cluster, 1), "alice", &laptop, "");
    let mut irc = log_in();
    assert_eq!(privmsg_texts(&irc.until("PING ")), ["confirmed"]);
    irc.send("QUIT");
    irc.ends("");
    bob.send("alice", &["missed"]);
    assert_eq!(privmsg_texts(&log_in().until(":missed")), ["missed"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hidden_room_comes_back_with_its_messages_and_repeats_no_others() {
    let (cluster, alice) = start(1);
    let at = address(&cluster, 1);
    let laptop = add_token(&alice, &["laptop"]);
    let mut bob = Irc::register(at, "bob", "echo-message");
    bob.ask("JOIN #ops,#board\nMODE #board +i\nINVITE alice #board", " 341 ");
    let mut irc = Irc::log_in(at, "alice", &laptop, "");
    irc.ask("JOIN #board\nPART #board", " PART #board");
    let many: Vec<String> = (0..100).map(|n| format!("skipped {n}.")).collect();
    many.iter().for_each(|text| bob.send(&format!("PRIVMSG #board :{text}")));
    bob.send("PRIVMSG #ops :first");
    assert_eq!(privmsg_texts(&irc.until(":first")), ["first"]);
    irc.send("JOIN #board");
    assert_eq!(privmsg_texts(&irc.until(&many[99])), many);

    // Each round ends with a confirmed position after its message.
    let mut confirm = |irc: &mut Irc, text: &str| {
        bob.send(&format!("PRIVMSG #board :{text} in #board\nPRIVMSG #ops :{text} in #ops"));
        let lines = irc.until(&format!("{text} in #ops"));
        irc.expect("PING ");
        privmsg_texts(&lines).into_iter().map(str::to_owned).collect::<Vec<_>>()
    };
    confirm(&mut irc, "shown");
    irc.ask("PART #board", " PART #board");
    assert_eq!(confirm(&mut irc, "hidden"), ["hidden in #ops"]);
    for expected in [&["hidden in #board"][..], &[]] {
        irc.send("QUIT");
        irc.ends("");
        irc = Irc::log_in(at, "alice", &laptop, "");
        irc.send("PING replayed");
        assert_eq!(privmsg_texts(&irc.until(":replayed")), expected);
        confirm(&mut irc, "later");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_majority_a_message_waits_and_is_not_echoed() {
    let (mut cluster, _) = start(3);
    let own = cluster.leader().node_id;
    let [mut bob, mut gone] =
        ["bob", "gone"].map(|nick| Irc::register(address(&cluster, own), nick, MODERN));
    (1..=3).filter(|id| *id != own).for_each(|id| cluster.kill(id));
    gone.send("PRIVMSG bob :last words\nQUIT");
    drop(gone);
    bob.send("@label=1 PRIVMSG alice :waits");
    let mut lines = bob.until("Your messages wait here");
    bob.send("PING alive");
    lines.extend(bob.until(":alive"));
    assert!(!lines.concat().contains("label=1"), "{lines:#?}");
    for change in ["JOIN #incident", "AWAY :on call"] {
        let refusal = bob.ask(change, "Try again later");
        assert!(refusal.contains("No majority (1 of 3 servers up)"), "{refusal}");
    }
    let mut newcomer = Irc::connect(address(&cluster, own));
    newcomer.send("PASS unchecked\nNICK alice\nUSER alice 0 * :Alice");
    newcomer.expect("NOTICE alice :No majority (1 of 3 servers up). You cannot log in");
    newcomer.ends("no message was sent");

    up(&mut cluster, own % 3 + 1);
    let both = [bob.until(" PRIVMSG "), bob.until(" PRIVMSG ")].concat().concat();
    assert!(both.contains("label=1") && both.contains(":last words"), "{both}");
    assert_eq!(history(&mut bob, "LATEST alice * 9").0, ["waits"]);
    cluster.signal(own, "TERM");
    bob.ends("this server is");
}
