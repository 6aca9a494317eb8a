//! Every server serves the whole history, and says so when it cannot.

use super::backups::{has, merge, whole};
use super::history::fetch;
use super::{History, SOON, Sharded, dropped};
use crate::edits::change;
use crate::harness::{Raw, ends, texts, wait_until};
use crate::irc::socket::{Irc, privmsg_texts};
use rustchat_chat::command::{RoomAction, RoomSetting, Target};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::shards::RANGE_MESSAGES;
use rustchat_chat::text::time::rfc3339;
use rustchat_wire::message::{ClientFeatures, Cursor, Fetch, Reply, Request, Search, SendRun};
use std::net::SocketAddr;

/// The servers 1 and 2 share the history, and [`EMPTY`] has none of it.
const CAPACITIES: &[u32] = &[1, 1, 0];
const EMPTY: u32 = 3;
const PASSWORD: &str = "the password of alice";
const CAPS: &str = "batch draft/chathistory draft/read-marker server-time";

/// A new device of alice at [`EMPTY`], which is pushed all messages.
fn new_device(cluster: &Sharded, history: &History) -> Raw {
    let address = cluster.address(EMPTY);
    let device = DeviceId(rand::random());
    let mut raw = Raw::connect_with(
        address,
        device,
        ClientFeatures::ROOMS | ClientFeatures::EDITS | ClientFeatures::ACCOUNTS,
    );
    raw.login("alice", PASSWORD);
    let cursor = Cursor { cluster: raw.challenge.0, generation: 1, positions: Vec::new() };
    let have = history.rooms.iter().map(|room| (*room, Seq::ZERO)).collect();
    raw.send(&Request::Resume { cursor, have });
    raw
}

/// Restarts [`EMPTY`] with an IRC gateway. It forgets the places of the latest messages.
fn restart_with_irc(cluster: &mut Sharded) -> SocketAddr {
    let irc = SocketAddr::from((cluster.host(EMPTY), 6667));
    cluster.signal(EMPTY, "TERM");
    assert!(cluster.node(EMPTY).ended(SOON).success());
    cluster.node(EMPTY).start(&["--irc", &irc.to_string()]);
    cluster.settled();
    irc
}

/// A room whose first messages only this server holds, and its name.
fn room_at(cluster: &Sharded, history: &History, node_id: u32) -> (ConversationId, String) {
    let at = history.rooms.iter().position(|room| cluster.holders(*room, 1) == [node_id]).unwrap();
    (history.rooms[at], format!("#r{at:03}"))
}

/// The pushes of a room up to a seq, which must have no gap.
fn pushed(raw: &mut Raw, room: ConversationId, upto: Seq) -> Vec<Run> {
    let mut all = Vec::new();
    let mut next = Seq::FIRST;
    raw.until("the pushes of a room", |message| {
        let Reply::Push { runs, .. } = message else { return None };
        for run in runs.into_iter().filter(|run| run.conversation == room) {
            assert_eq!(run.first_seq, next);
            next = run.last_seq() + 1;
            all.push(run);
        }
        (next > upto).then_some(())
    });
    all
}

/// The answer to a fetch or a search.
fn ask(raw: &mut Raw, request: &Request) -> Result<Vec<Run>, Refusal> {
    raw.send(request);
    let mut found = Vec::new();
    loop {
        match raw.receive() {
            Reply::Matches(matches) => found.extend(matches.runs),
            Reply::Searched { .. } => return Ok(found),
            Reply::History { runs, .. } => return Ok(runs),
            Reply::RequestRefused { refusal, .. } | Reply::SessionRefused { refusal, .. } => {
                return Err(refusal);
            }
            _ => {}
        }
    }
}

fn search(raw: &mut Raw, words: &str) -> Vec<(Seq, Body)> {
    let search = Search { request: 1, words: vec![words.to_owned()], ..Search::default() };
    let found = ask(raw, &Request::Search(search)).unwrap();
    found.into_iter().map(|run| (run.first_seq, run.bodies[0].clone())).collect()
}

const fn by_id(conversation: ConversationId, message: MessageId) -> Request {
    Request::FetchMessage { request: 1, conversation, message, with_changes: false }
}

/// Sends a room's first text again, as a client does that has missed its acknowledgement.
fn resend(cluster: &Sharded, history: &History, room: ConversationId) -> Outcome {
    let mut raw = history.connect(cluster, EMPTY);
    let number = history.messages[&(room, Seq(2))].0.number;
    raw.say(Target::Conversation(room), number, &["again"]);
    raw.ack(number).outcomes[0].outcome
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_without_history_serves_a_room_of_several_ranges() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 16, 2);
    let is_split = |room: &ConversationId| {
        cluster.holders(*room, 1) != cluster.holders(*room, RANGE_MESSAGES + 1)
    };
    let at = history.rooms.iter().position(is_split).unwrap();
    let room = history.rooms[at];
    let to = Target::Conversation(history.rooms[at]);
    let (id, first) = history.messages[&(room, Seq(2))].clone();
    history.send(&cluster, 1, &vec![(to, Body::text("x")); RANGE_MESSAGES as usize]);
    history.send(&cluster, 1, &[(to, Body::edit("Résumé", id)), (to, Body::text("resume"))]);
    let irc = restart_with_irc(&mut cluster);
    let last = history.last_seq(room);
    history.check_all(&cluster);

    let mut raw = new_device(&cluster, &history);
    pushed(&mut raw, room, last);
    assert_eq!(
        search(&mut raw, "resume"),
        [(last, Body::text("resume")), (Seq(2), Body::text("Résumé"))]
    );
    assert_eq!(search(&mut raw, "message").len(), 31, "all but the edited one");
    assert_eq!(ask(&mut raw, &by_id(room, id)).unwrap()[0].bodies, [first]);
    let unknown = MessageId { number: 1 << 40, ..id };
    assert_eq!(ask(&mut raw, &by_id(room, unknown)), Err(Refusal::NoSuchMessage));
    assert!(matches!(
        resend(&cluster, &history, room),
        Outcome::Committed { first_seq: Seq(2), .. }
    ));

    let mut irc = Irc::log_in(irc, "alice", PASSWORD, CAPS);
    irc.expect(" 376 ");
    irc.send(&format!("CHATHISTORY LATEST #r{:03} * 10", (at + 1) % 16));
    assert_eq!(privmsg_texts(&irc.until("BATCH -")).len(), 2);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_without_the_messages_hides_the_changes_of_hidden_and_deleted_ones() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    crate::rooms::create(&cluster, &["board", "--private", "--owner", "alice"]);
    let hidden = alice.send("#board", &["a secret"]);
    cluster.done(&["rooms", "role", "board", "bob", "member"]);
    let sent = alice.send("#board", &["helo", "oops"]);
    change(&alice, "#board", &["--edit", &hidden[0].id], &["a better secret"]);
    change(&alice, "#board", &["--edit", &sent[0].id], &["hello"]);
    change(&alice, "#board", &["--react", &sent[1].id], &["secret"]);
    let deletion = change(&alice, "#board", &["--delete", &sent[1].id], &[]);
    cluster.same_state();

    let mut irc = Irc::log_in(restart_with_irc(&mut cluster), "bob", "the password of bob", CAPS);
    let mut lines = irc.until(" 376 ");
    irc.send("CHATHISTORY LATEST #board * 10");
    lines.extend(irc.until("BATCH -"));
    let mut raw = Raw::connect_with(
        cluster.address(EMPTY),
        DeviceId([9; 16]),
        ClientFeatures::ROOMS | ClientFeatures::EDITS,
    );
    raw.login("bob", "the password of bob");
    raw.resume(vec![]);
    let conversation = ConversationId::parse(deletion["conversation"].as_str().unwrap()).unwrap();
    let all = Fetch {
        request: 1,
        conversation,
        from: Seq(1),
        to: Seq(100),
        current: false,
        with_changes: false,
    };
    let runs = ask(&mut raw, &Request::Fetch(all)).unwrap();
    for seen in [format!("{lines:?}"), format!("{runs:?}")] {
        assert!(seen.contains("hello") && !seen.contains("secret"), "{seen}");
    }
    assert_eq!(search(&mut raw, "secret"), []);
}

#[test]
#[ignore = "slow: tests/all"]
fn pages_are_whole_while_slots_move_and_when_a_holder_freezes_or_dies() {
    let mut cluster = Sharded::start(&[1, 0, 0], 2);
    let history = History::fill(&cluster, 16, 3);
    // Reads without the retries of `History::check`.
    let check = |raw: &mut Raw| {
        let pages =
            history.rooms.iter().flat_map(|room| fetch(raw, *room, Seq(4)).expect("a page"));
        assert_eq!(history.messages, pages.collect());
    };
    let mut raw = history.connect(&cluster, 1);
    for (node_id, capacity) in [(2, "1"), (3, "1"), (1, "0")] {
        cluster.set(node_id, &[("capacity", capacity)]);
    }
    wait_until(SOON, "server 1 has given up its history", || {
        check(&mut raw);
        cluster.part(1).held.is_empty().then_some(())
    });
    cluster.settled();
    let follower = if cluster.leader().node_id == 2 { 3 } else { 2 };
    let mut raw = history.connect(&cluster, 1);
    cluster.signal(follower, "STOP");
    check(&mut raw);
    cluster.kill(follower);
    check(&mut raw);
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_holder_clients_stay_write_and_catch_up_later() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let irc = restart_with_irc(&mut cluster);
    let history = History::fill(&cluster, 16, 2);
    let (down, name) = room_at(&cluster, &history, 1);
    let (up, _) = room_at(&cluster, &history, 2);
    cluster.kill(1);
    cluster.leader();

    let alice = cluster.person("alice").known();
    let found = alice.command("search", &["message"]);
    assert!(ends(&found, 75).contains("servers that hold them are down"));
    let reachable = history.rooms.iter().filter(|room| cluster.holders(**room, 1) == [2]);
    assert_eq!(texts(&found).0.lines().count(), 2 * reachable.count());
    assert!(ends(&alice.command("export", &[&name]), 75).contains("are down"));
    let mut irc = Irc::log_in(irc, "alice", PASSWORD, CAPS);
    irc.expect(" 376 ");
    irc.ask(&format!("CHATHISTORY LATEST {name} * 10"), "FAIL CHATHISTORY MESSAGE_ERROR");
    irc.ask(
        &format!("MARKREAD {name} timestamp=2020-01-01T00:00:00.000Z"),
        "FAIL MARKREAD INTERNAL",
    );
    irc.ask("PING here", "PONG");
    assert!(matches!(
        resend(&cluster, &history, down),
        Outcome::Committed { first_seq: Seq(2), .. }
    ));
    let page = Fetch {
        request: 1,
        conversation: down,
        from: Seq(1),
        to: Seq(3),
        current: false,
        with_changes: false,
    };
    let mut older = history.connect(&cluster, EMPTY);
    assert_eq!(ask(&mut older, &Request::Fetch(page)), Err(Refusal::Overloaded));

    let mut raw = new_device(&cluster, &history);
    pushed(&mut raw, up, Seq(3));
    let unknown = MessageId { number: 1 << 40, ..history.messages[&(down, Seq(2))].0 };
    for request in [Request::Fetch(page), by_id(down, unknown)] {
        assert_eq!(ask(&mut raw, &request), Err(Refusal::HistoryUnavailable));
    }
    raw.say(Target::Conversation(down), 1, &["meanwhile"]);
    assert!(matches!(raw.ack(1).outcomes[0].outcome, Outcome::Committed { first_seq: Seq(4), .. }));
    cluster.up(1);
    pushed(&mut raw, down, Seq(3));
}

#[test]
#[ignore = "slow: tests/all"]
fn lost_messages_get_stand_ins_that_hide_no_others() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 16, 2);
    let (room, name) = room_at(&cluster, &history, 1);
    // Every server stores an edit, so it outlives the messages around it.
    let edit = Body::edit("edited", history.messages[&(room, Seq(2))].0);
    history.send(&cluster, 2, &[(Target::Conversation(room), edit)]);
    history.write_to(&cluster, 2, &[room], 600);
    cluster.same_state();
    restart_with_irc(&mut cluster);
    cluster.lose_disk(1);
    cluster.eventually(&["member", "remove", "1", "--yes", "--accept-loss"]);
    wait_until(SOON, "server 2 takes over", || (cluster.holders(room, 1) == [2]).then_some(()));
    history.send(&cluster, 2, &[(Target::Conversation(room), Body::text("afterwards"))]);

    let mut raw = new_device(&cluster, &history);
    let runs = pushed(&mut raw, room, Seq(605));
    assert!(runs.is_sorted_by_key(|run| run.at_ms) && !runs.iter().any(Run::is_placeholder));
    let stored = runs.iter().filter(|run| run.sender_name != "(lost)");
    assert_eq!(stored.map(|run| run.first_seq).collect::<Vec<_>>(), [Seq(4), Seq(605)]);
    assert_eq!(search(&mut raw, "afterwards"), [(Seq(605), Body::text("afterwards"))]);
    // Only server 2 remembers the seq of this message.
    let lost = by_id(room, history.messages[&(room, Seq(2))].0);
    for raw in [&mut raw, &mut history.connect(&cluster, 2)] {
        assert_eq!(ask(raw, &lost), Err(Refusal::NoSuchMessage));
    }
    // This client does not know the newer refusals, so it gets an older one.
    assert_eq!(resend(&cluster, &history, room), Outcome::Refused(Refusal::NoSuchConversation));
    let exported = ends(&cluster.person("alice").known().command("export", &[&name]), 0);
    assert!(exported.contains("afterwards") && exported.contains("lost"), "{exported}");
    assert!(exported.contains("603 messages are lost"), "{exported}");
    // The markers of the last 600 have the time of the message after them.
    let until = rfc3339(runs.last().unwrap().at_ms);
    let early = cluster.person("alice").known().command("export", &[&name, "--until", &until]);
    let (timeline, warnings) = texts(&early);
    assert!(!timeline.contains("afterwards") && timeline.contains("were lost"), "{timeline}");
    assert!(warnings.contains("603 messages are lost"), "{warnings}");
    assert!(ends(&cluster.rustchat(&["user", "export", "alice"]), 0).contains("history was lost"));
    let deleted = cluster.rustchat(&["user", "delete", "alice", "--messages", "--yes"]);
    assert!(ends(&deleted, 0).contains("lost messages were not deleted"));
}

/// A session at [`EMPTY`] that gets warnings.
fn with_warnings(cluster: &Sharded) -> Raw {
    let features = ClientFeatures::ROOMS | ClientFeatures::EDITS | ClientFeatures::WARNINGS;
    let mut raw = Raw::connect_with(cluster.address(EMPTY), DeviceId(rand::random()), features);
    raw.accepts_all_replies = true;
    raw
}

fn next_warning(raw: &mut Raw) -> String {
    raw.until("a warning", |message| match message {
        Reply::Warning { text, .. } => Some(text),
        _ => None,
    })
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_holder_only_a_deletion_passes_and_the_sender_is_told() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let history = History::fill(&cluster, 16, 2);
    let (room, _) = room_at(&cluster, &history, 1);
    let id = history.messages[&(room, Seq(2))].0;
    cluster.kill(1);
    cluster.leader();
    let mut raw = with_warnings(&cluster);
    raw.login("alice", PASSWORD);
    raw.resume(Vec::new());
    let changes = [
        (Body::reaction("👍", id), "is rejected"),
        (Body::edit("better", id), "is rejected"),
        (Body::deletion(id), "your deletion takes effect"),
    ];
    let mut accepted = Vec::new();
    for ((body, warning), first_number) in changes.into_iter().zip(1..) {
        let to = Target::Conversation(room);
        let runs = vec![SendRun { group: 0, first_number, to, bodies: vec![body] }];
        raw.send(&Request::Send { runs, confirmed: first_number - 1 });
        assert!(next_warning(&mut raw).contains(warning));
        let outcome = raw.ack(first_number).outcomes[0].outcome;
        accepted.push(matches!(outcome, Outcome::Committed { .. }));
    }
    assert_eq!(accepted, [false, false, true]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_script_is_told_which_room_waits_for_a_holder() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let history = History::fill(&cluster, 16, 2);
    let (room, name) = room_at(&cluster, &history, 1);
    dropped(&cluster);
    cluster.lose_disk(1);
    let mut alice = with_warnings(&cluster);
    alice.login("alice", PASSWORD);
    let cursor = Cursor { cluster: alice.challenge.0, generation: 1, positions: Vec::new() };
    alice.send(&Request::Resume { cursor, have: vec![(room, Seq(1))] });
    let warning = next_warning(&mut alice);
    assert!(warning.contains(&format!("messages in {name} are delayed")), "{warning}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_irc_client_is_told_what_cannot_be_replayed_and_gets_it_at_a_later_login() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let address = restart_with_irc(&mut cluster);
    let mut history = History::fill(&cluster, 16, 2);
    let (room, name) = room_at(&cluster, &history, 1);
    let log_in = || Irc::log_in(address, "alice", PASSWORD, "server-time");
    let mut irc = log_in();
    irc.ask("PING here", "PONG");
    irc.ask("QUIT", "ERROR");
    history.send(&cluster, 2, &[(Target::Conversation(room), Body::text("missed"))]);
    cluster.same_state();
    restart_with_irc(&mut cluster);
    cluster.kill(1);
    cluster.leader();

    let mut irc = log_in();
    irc.expect(&format!("NOTICE {name} :The replay of messages in {name} may be incomplete"));
    irc.ask(&format!("PRIVMSG {name} :here\nQUIT"), "ERROR");
    cluster.node(1).start(&[]);
    cluster.settled();
    log_in().expect(&format!("PRIVMSG {name} :missed"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_member_is_told_when_the_edit_of_a_lost_message_is_hidden() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 16, 2);
    let (room, name) = room_at(&cluster, &history, 1);
    let change = |raw: &mut Raw, action| {
        raw.send(&Request::ChangeRoom { request: 1, room, action });
        raw.until("a change of the room", |message| match message {
            Reply::RequestRefused { refusal, .. } => panic!("{refusal}"),
            other => matches!(other, Reply::Done { .. }).then_some(()),
        });
    };
    let setting = RoomSetting::Switch(Switch::SharedHistory, false);
    change(&mut history.connect(&cluster, 2), RoomAction::Set { setting, version: 0 });
    let mut bob = with_warnings(&cluster);
    bob.register("bob", "the password of bob");
    bob.resume(Vec::new());
    change(&mut bob, RoomAction::SetRole { user: UserId::default(), role: RoomRole::Member });
    history.write_to(&cluster, 2, &[room], 1);
    let seq = history.last_seq(room);
    let edit = Body::edit("edited", history.messages[&(room, seq)].0);
    history.send(&cluster, 2, &[(Target::Conversation(room), edit)]);
    cluster.same_state();
    cluster.lose_disk(1);
    cluster.eventually(&["member", "remove", "1", "--yes", "--accept-loss"]);
    wait_until(SOON, "server 2 takes over", || (cluster.holders(room, 1) == [2]).then_some(()));

    let mut bob = with_warnings(&cluster);
    bob.login("bob", "the password of bob");
    bob.resume(vec![(room, seq)]);
    assert!(next_warning(&mut bob).contains(&format!("an edit in {name} cannot be shown")));
}

#[test]
#[ignore = "slow: tests/all"]
fn the_edit_of_a_lost_and_expired_message_stays_hidden_after_a_merge() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 16, 0);
    let (room, name) = room_at(&cluster, &history, 1);
    // Another device writes the message, so that the expiry of an edit says nothing about it.
    let sent = cluster.person("alice").known().send(&name, &["secret"]);
    let id = MessageId::parse(&sent[0].id).unwrap();
    for text in ["long secret ".repeat(1000), "short secret".to_owned()] {
        history.send(&cluster, 2, &[(Target::Conversation(room), Body::edit(text, id))]);
    }
    cluster.same_state();
    let backup = whole(&cluster, 2, "whole.backup");
    cluster.lose_disk(1);
    cluster.eventually(&["member", "remove", "1", "--yes", "--accept-loss"]);
    wait_until(SOON, "server 2 takes over", || (cluster.holders(room, 1) == [2]).then_some(()));
    let shows_secret = |cluster: &Sharded| {
        let messages = history.read(cluster, 2);
        messages.values().any(|(_, body)| body.data().ends_with(b"short secret"))
    };
    assert!(shows_secret(&cluster));
    cluster.eventually(&["retention", "set", "--room", &name, "--size", "4KiB", "--yes"]);
    wait_until(SOON, "the message expires", || (!shows_secret(&cluster)).then_some(()));

    cluster.eventually(&["member", "remove", "3", "--yes"]);
    cluster.kill_all();
    has(&merge(&mut cluster, 2, &[&backup], 0), "the history is whole");
    cluster.up(2);
    assert!(!shows_secret(&cluster));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_without_history_hides_only_the_changes_of_expired_messages() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 1, 0);
    let room = history.rooms[0];
    let to = Target::Conversation(room);
    history.send(&cluster, 1, &[(to, Body::text("secret ".repeat(2000)))]);
    history.send(&cluster, 1, &[(to, Body::text("helo"))]);
    let [old, kept] = [2, 3].map(|seq| history.messages[&(room, Seq(seq))].0);
    history.send(
        &cluster,
        1,
        &[(to, Body::edit("secret 2", old)), (to, Body::edit("hello", kept))],
    );
    cluster.eventually(&["retention", "set", "--room", "r000", "--size", "4KiB", "--yes"]);
    restart_with_irc(&mut cluster);
    let alice = cluster.person("alice").known();
    let page = Fetch {
        request: 1,
        conversation: room,
        from: Seq(3),
        to: Seq(5),
        current: true,
        with_changes: false,
    };
    wait_until(SOON, "the long message expires", || {
        let answer = ask(&mut history.connect(&cluster, EMPTY), &by_id(room, old));
        (answer == Err(Refusal::NoSuchMessage)).then_some(())
    });
    for node_id in cluster.running() {
        let runs = ask(&mut history.connect(&cluster, node_id), &Request::Fetch(page)).unwrap();
        let bodies: Vec<Body> = runs.into_iter().flat_map(|run| run.bodies).collect();
        let expected =
            [Body::text("helo"), Body::edit("", old).hidden(), Body::edit("hello", kept)];
        assert_eq!(bodies, expected, "at server {node_id}");
    }
    for exported in
        [alice.command("export", &["#r000"]), cluster.rustchat(&["user", "export", "alice"])]
    {
        let text = ends(&exported, 0);
        assert!(text.contains("hello") && !text.contains("secret"), "{text}");
    }
    assert_eq!(search(&mut history.connect(&cluster, EMPTY), "secret"), []);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_messages_of_a_user_are_exported_and_deleted_on_all_holders() {
    let mut cluster = Sharded::start(CAPACITIES, 1);
    History::fill(&cluster, 16, 2);
    assert_eq!(cluster.done(&["user", "export", "alice"]).matches("message 00").count(), 32);
    cluster.done(&["user", "delete", "alice", "--messages", "--yes"]);
    cluster.same_state();
    for stored in cluster.stop_and_dump_all().values() {
        assert!(!stored.is_empty() && stored.values().all(|text| !text.contains("message 00")));
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_page_brings_changes_that_another_server_holds() {
    let cluster = Sharded::start(CAPACITIES, 1);
    let mut history = History::fill(&cluster, 16, 2);
    let is_split = |room: &ConversationId| {
        cluster.holders(*room, 1) != cluster.holders(*room, RANGE_MESSAGES + 1)
    };
    let at = history.rooms.iter().position(is_split).unwrap();
    let room = history.rooms[at];
    let to = Target::Conversation(history.rooms[at]);
    let id = history.messages[&(room, Seq(2))].0;
    let filler = |count| vec![(to, Body::text("x")); count];
    // In entries of their own: every server stores a row that has an edit.
    for bodies in [
        filler(RANGE_MESSAGES as usize / 2),
        vec![(to, Body::reaction("near", id))],
        filler(RANGE_MESSAGES as usize / 2),
        vec![(to, Body::reaction("far", id))],
        vec![(to, Body::edit("cancelled", id))],
        filler(300),
    ] {
        history.send(&cluster, 1, &bodies);
    }
    let mut screen = cluster.person("alice").screen();
    screen.wait_for(SOON, &format!("#r{at:03}"));
    screen.keys(&format!("/go #r{at:03}/2\r"));
    screen.wait_for(SOON, "cancelled  edited [far 1] [near 1]");
}
