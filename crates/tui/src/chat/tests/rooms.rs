//! Rooms: the list, counts, notes, members, commands and invitations.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::effects::requests::{RoleChange, RoomOrder};
use crate::chat::model::Chat;
use crate::theme::Role;
use rustchat_chat::command::{RoomAction, RoomSetting};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::Notify;
use rustchat_client_core::ClientError;

/// Time after which the end of a conversation counts as read, in milliseconds.
const READ_AFTER_MS: u64 = 1_500;
const OPS: u64 = 2;

fn texts(texts: &[&str]) -> Vec<Body> {
    texts.iter().map(|text| Body::text(*text)).collect()
}

/// Describes a room, as changed by `change`.
fn describe(b: &mut Bench, mut info: ConversationInfo, change: impl FnOnce(&mut RoomInfo)) {
    change(info.room.as_mut().unwrap());
    b.tell(ClientEvent::Conversation(info));
}

fn chat<'a>(b: &'a Bench, title: &str) -> &'a Chat {
    let found = b.model.chats.iter().find(|chat| chat.title == title);
    found.unwrap_or_else(|| panic!("no {title}: {}", b.screen()))
}

fn titles(b: &Bench) -> Vec<&str> {
    b.model.chats.iter().map(|chat| chat.title.as_str()).collect()
}

/// Logged in, with one room of which everything is read.
fn in_ops(who: &[u64], last_seq: u64) -> Bench {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    describe(&mut b, room(OPS, "ops", who, last_seq, last_seq), |info| info.version = 7);
    b.ready(2);
    b.keys("/switch_ops enter");
    b.effects.clear();
    b
}

fn marks(b: &Bench) -> Vec<u64> {
    let marks = b.effects.iter().filter_map(|effect| match effect {
        Effect::Mark { read, .. } => Some(read.0),
        _ => None,
    });
    marks.collect()
}

/// People and rooms, an invitation, and a muted room.
fn busy(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::cold(columns, rows);
    b.cluster(Some(1), 8, 3);
    b.talk(1, &[ALICE, BOB], 1, 1);
    b.say(1, BOB, 1, &["see you there"]);
    describe(&mut b, room(OPS, "ops", &[BOB, ALICE, 3, 4], 5, 2), |info| {
        info.topic = "what runs and what does not".into();
        info.notify = Notify::All;
        info.unread = 2;
        info.mentions = 1;
    });
    let mut random = room(3, "random", &[BOB, ALICE], 7, 0);
    random.last_at_ms = START_MS + 500;
    describe(&mut b, random, |info| info.notify = Notify::Nothing);
    describe(&mut b, room(4, "lounge", &[BOB], 9, 0), |info| {
        info.role = RoomRole::Invited;
        info.unread = 0;
    });
    b.post(OPS, 4, 3, vec![Note::Joined.body()]);
    b.post(OPS, 3, 4, texts(&["the disk of db2 is full"]));
    b.post(OPS, BOB, 5, texts(&["@alice look at db2 please"]));
    b.ready(2);
    b.post(OPS, 3, 6, texts(&["it is back"]));
    b.keys("/switch_#ops enter");
    let sender_name = String::from("bob");
    let bodies = vec![Note::Created.body(), Body::text("hello")];
    let page = Run { sender_name, bodies, ..run(OPS, BOB, 1, &[]) };
    b.answer::<requests::History>(Ok(vec![page]));
    b.queue(OPS, 1, "thanks");
    b.commit(OPS, 1, 7);
    b.mark(OPS, BOB, 7, 7);
    b.mark(OPS, 3, 7, 0);
    b
}

#[test]
fn room_screen_at_80x24() {
    let screen = busy(80, 24).screen();
    let expected = "
 alice@west          │ #ops  what runs and what does not              4 members
                     ├──────────────────────────────────────────────────────────
 ROOMS               │
 1 #lounge   invited │
>2 #ops         3 @1 │
 3 #random         7 │
                     │ Start of #ops
 PEOPLE              │ ─────────────────── Mon 23 Nov 2026 ────────────────────
 4 bob               │ * bob created the room  14:02
                     │ bob 14:02
                     │   hello
                     │ * dave joined
                     │ ──────────────────────── 3 new ─────────────────────────
                     │ carol 14:02
                     │   the disk of db2 is full
                     │ bob 14:02
                     │ @ @alice look at db2 please
                     │ carol 14:02
                     │   it is back
                     │ alice 14:02
                     │ ✓ thanks                                  read by 1 of 3
─────────────────────┴──────────────────────────────────────────────────────────
 connected │ unread 4: #lounge, #ops                                    F1 help
>";
    assert!(screen == expected.trim_start_matches('\n'), "\n{screen}\n--- expected:{expected}");
}

#[test]
fn a_wide_screen_has_the_members_by_role() {
    let mut b = busy(120, 40);
    assert!(!b.screen().contains("OWNERS"), "until asked: {}", b.screen());
    b.keys("f8");
    let screen = b.screen();
    let right = |row: &str| row.chars().skip(102).collect::<String>();
    let column: Vec<String> = screen.lines().take(7).map(right).collect();
    assert_eq!(column, ["OWNERS", "bob", "MEMBERS", "alice", "carol", "dave", ""], "{screen}");
    let header = screen.lines().next().unwrap();
    assert!(header.contains("│ #ops  what runs and what does not   "), "{header}");
    assert!(header.contains("   4 members │ OWNERS"), "{header}");
    assert!(screen.contains("│ 14:02        carol    the disk of db2 is full"), "{screen}");
    assert!(screen.contains("alice  ✓ thanks   "), "{screen}");
}

#[test]
fn a_mention_stands_out_without_colour_too() {
    let mut b = busy(80, 24);
    b.theme = Theme::choose(Some("mono"), |_| None).unwrap();
    let buf = b.draw();
    let y = rows(&buf).iter().position(|row| row.contains("│ @ @alice")).unwrap();
    let y = u16::try_from(y).unwrap();
    let marked = b.theme.style(Role::Mention).add_modifier;
    assert!(!marked.is_empty());
    assert_eq!((buf[(25, y)].modifier, buf[(32, y)].modifier.is_empty()), (marked, true));
}

#[test]
fn a_user_from_after_a_restore_mentions_by_name_and_one_of_another_cluster_does_not() {
    let mut b = in_ops(&[BOB, ALICE], 0);
    for (seq, sender_name, mentions) in [(1, "zoe@east", 0), (2, "zoe", 1)] {
        let sender = UserId { cluster: ClusterId([9; 16]), number: seq };
        let run = run(OPS, BOB, seq, &["@alice look"]);
        b.tell(ClientEvent::Messages(Run { sender, sender_name: sender_name.into(), ..run }));
        assert_eq!(chat(&b, "#ops").mentions(), mentions, "{sender_name}");
    }
}

#[test]
fn the_server_counts_at_login_and_the_screen_from_then_on() {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    // Of the messages 5 to 10, two are notes, and one mentions alice.
    let ops = room(OPS, "ops", &[BOB, ALICE, 3], 10, 4);
    describe(&mut b, ops.clone(), |info| (info.unread, info.mentions) = (4, 1));
    b.ready(2);
    let counts = |b: &Bench| (chat(b, "#ops").unread(), chat(b, "#ops").mentions());
    assert_eq!(counts(&b), (4, 1));
    let note = || Note::Topic("x".into()).body();
    let say = Body::text;
    b.post(OPS, BOB, 5, vec![say("a"), note(), say("alice: b"), note(), say("c"), say("d")]);
    assert_eq!(counts(&b), (4, 1), "they are counted already");
    assert_eq!(b.model.chats.unread(), 1, "only mentions, unless the user wants more");
    b.post(OPS, 3, 11, vec![note()]);
    b.post(OPS, BOB, 12, texts(&["@all look"]));
    b.post(OPS, ALICE, 13, texts(&["I do, @alice"]));
    assert_eq!(counts(&b), (5, 2));
    // Read on another device, up to a message in the middle.
    b.mark(OPS, ALICE, 8, 8);
    assert_eq!(counts(&b), (3, 1));
    b.mark(OPS, ALICE, 13, 13);
    assert_eq!(counts(&b), (0, 0));
    // The room comes again with other settings, before the server knows what was read.
    describe(&mut b, ConversationInfo { last_seq: Seq(13), ..ops }, |info| {
        info.unread = 6;
        info.mentions = 2;
        info.notify = Notify::All;
    });
    assert_eq!(counts(&b), (0, 0));
    b.post(OPS, BOB, 14, texts(&["new"]));
    assert_eq!((counts(&b), b.model.chats.unread()), ((1, 0), 1));
}

#[test]
fn a_capped_count_of_mentions_is_shown_as_a_lower_bound() {
    let cap = u32::try_from(rustchat_chat::limits::ROOM_MENTIONS).unwrap();
    for (mentions, label) in [(cap - 1, "15"), (cap, "16+")] {
        let mut b = Bench::cold(80, 24);
        describe(&mut b, room(OPS, "ops", &[BOB, ALICE], 100, 0), |info| info.mentions = mentions);
        let chat = b.model.chats.by_id(conversation(OPS)).unwrap();
        assert_eq!(chat.mention_label(chat.mentions()), label);
    }
}

#[test]
fn each_room_counts_what_the_user_wants() {
    for (notify, status, tab) in [
        (Notify::All, "│ unread 3: #ops ", "#ops"),
        (Notify::Mentions, "│ unread 1: #ops ", "#ops"),
        (Notify::Nothing, " connected   ", ""),
    ] {
        let mut b = Bench::cold(80, 24);
        b.talk(1, &[ALICE, BOB], 0, 0);
        describe(&mut b, room(OPS, "ops", &[BOB, ALICE], 0, 0), |info| info.notify = notify);
        b.ready(2);
        b.post(OPS, BOB, 1, texts(&["one", "@alice two", "three"]));
        assert!(b.screen().contains(status), "{notify:?}: {}", b.screen());
        assert!(b.screen().contains("#ops         3 @1 │"), "{}", b.screen());
        let dim = b.theme.style(Role::Dim).fg;
        assert_eq!(Some(b.draw()[(3, 3)].fg) == dim, notify == Notify::Nothing);
        b.keys("tab");
        assert_eq!(b.model.chats.current().map_or("", |chat| &chat.title), tab, "{notify:?}");
    }
}

#[test]
fn many_joins_share_one_line_and_are_never_unread() {
    let mut b = in_ops(&[BOB, ALICE], 1);
    b.after(READ_AFTER_MS);
    for n in 0..13 {
        let run = Run {
            sender_name: format!("user{n:02}"),
            bodies: vec![Note::Joined.body()],
            ..run(OPS, 100 + n, 2 + n, &[])
        };
        b.tell(ClientEvent::Messages(run));
    }
    b.after(READ_AFTER_MS);
    let screen = b.screen();
    assert_eq!(screen.matches("joined").count(), 1, "{screen}");
    assert!(screen.contains(" * user00 and 12 others joined"), "{screen}");
    assert!(screen.contains("15 members"), "{screen}");
    assert_eq!((chat(&b, "#ops").unread(), marks(&b)), (0, vec![]));
    b.post(OPS, BOB, 15, texts(&["welcome"]));
    assert_eq!(marks(&b), [15], "a message is");
}

#[test]
#[ignore = "slow: tests/all"]
fn scrolling_over_notes_comes_back_to_the_same_rows() {
    let mut b = in_ops(&[BOB, ALICE, 3], 0);
    for seq in (1..600).step_by(6) {
        let mut bodies = vec![Note::Joined.body(), Note::Left.body()];
        bodies.extend(texts(&["one", "two\nlines", "three", "four"]));
        b.post(OPS, 3, seq, bodies);
    }
    // More notes than fit into one block.
    b.post(OPS, BOB, 601, vec![Note::Joined.body(); 1_200]);
    b.post(OPS, BOB, 1_801, texts(&["last"]));
    b.keys("ctrl+end pgup pgup");
    let before = b.screen();
    b.keys("shift+up shift+up shift+up pgup pgdn shift+down shift+down shift+down");
    assert_eq!(b.screen(), before);
    b.keys("ctrl+home");
    assert!(b.screen().contains("Start of #ops"), "{}", b.screen());
    for _ in 0..60 {
        b.keys("pgdn");
    }
    assert!(b.screen().contains("   last"), "{}", b.screen());
    assert!(b.screen().matches("bob joined").count() <= 4, "{}", b.screen());
}

/// Answers requests for history, as a server does for a member who sees messages from 301 on.
fn serve(b: &mut Bench) -> Vec<(u64, u64)> {
    let mut asked = Vec::new();
    while let Some(requests::History { from: Seq(from), to: Seq(to), .. }) =
        b.take_requested().pop()
    {
        asked.push((from, to));
        let first = from.max(301);
        let bodies = (first..=to).map(|n| Body::text(format!("message {n}."))).collect();
        let page = Run { sender_name: "bob".into(), bodies, ..run(OPS, BOB, first, &[]) };
        b.answer::<requests::History>(Ok(vec![page]));
    }
    asked
}

#[test]
fn unpushed_messages_are_loaded_on_reading() {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    describe(&mut b, room(OPS, "ops", &[BOB, ALICE], 1_000, 400), |info| {
        info.visible_from = Seq(301);
        info.pushed_from = Seq(801);
    });
    b.ready(2);
    let pushed = (801..=1_000).map(|n| Body::text(format!("message {n}."))).collect();
    b.post(OPS, BOB, 801, pushed);
    assert_eq!(chat(&b, "#ops").unread(), 600);
    b.keys("tab");
    assert_eq!(serve(&mut b)[0], (401, 500), "the first unread ones");
    let screen = b.screen();
    assert!(screen.contains("── 600 new ──") && screen.contains("message 401."), "{screen}");
    b.keys("ctrl+home");
    serve(&mut b);
    let screen = b.screen();
    assert!(screen.contains("You joined #ops here. Earlier messages are hidden"), "{screen}");
    assert!(screen.contains("message 301."), "{screen}");
    for _ in 0..60 {
        b.keys("pgdn");
        serve(&mut b);
    }
    assert!(chat(&b, "#ops").is_fully_loaded(), "{} loaded", chat(&b, "#ops").messages.len());
    b.keys("ctrl+home pgup");
    assert_eq!(serve(&mut b), [], "nothing before can be had");
}

#[test]
fn in_a_large_room_a_message_is_only_committed() {
    for (members, words) in [(20, "  read by 1 of 2"), (21, "thanks")] {
        let mut b = Bench::cold(80, 24);
        b.talk(1, &[ALICE, BOB], 0, 0);
        describe(&mut b, room(OPS, "ops", &[BOB, ALICE, 3], 0, 0), |info| info.members = members);
        b.ready(2);
        b.keys("/switch_ops enter");
        b.queue(OPS, 1, "thanks");
        b.commit(OPS, 1, 1);
        b.mark(OPS, BOB, 1, 1);
        let screen = b.screen();
        assert!(screen.lines().any(|row| row.ends_with(words)), "{members}: {screen}");
        // The members of the larger one are requested, since they did not come with it.
        let asked = b.requested().contains(&requests::Members(conversation(OPS)));
        assert_eq!(asked, members > 20);
    }
}

#[test]
fn a_message_to_another_cluster_has_its_mark_at_once_and_its_place_later() {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    describe(&mut b, room(OPS, "ops@west", &[ALICE], 0, 0), |info| info.members = 5);
    b.ready(2);
    b.keys("/switch_ops enter");
    b.queue(OPS, 1, "can you hear me?");
    b.waiting[0].state = WaitingState::Accepted { number: 1 };
    b.report_waiting();
    b.post(OPS, BOB, 1, texts(&["anybody there?"]));
    let screen = b.screen();
    let row = |text: &str| screen.lines().position(|row| row.contains(text)).expect(&screen);
    assert!(row("✓ can you hear me?") > row("anybody there?"), "{screen}");
    assert_eq!(
        chat(&b, "#ops@west").unsent(),
        UnsentCounts::default(),
        "no message waits on this machine"
    );
    b.keys("/queue enter");
    assert!(b.flash().starts_with("No queued messages"), "{}", b.flash());
    b.commit(OPS, 1, 2);
    b.post(OPS, ALICE, 2, texts(&["can you hear me?"]));
    let screen = b.screen();
    assert_eq!(screen.matches("can you hear me?").count(), 1, "{screen}");
}

#[test]
fn a_room_of_another_cluster_is_found_and_named_like_any_other() {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    let tell = |b: &mut Bench| {
        let info = room(OPS, "ops@west", &[ALICE], 0, 0);
        describe(b, info, |info| info.notify = Notify::All);
    };
    tell(&mut b);
    b.ready(2);
    b.msg(Msg::Focus(false));
    b.post(OPS, BOB, 1, texts(&["anybody there?"]));
    b.after(500);
    let is_notification = |effect: &Effect| match effect {
        Effect::Display(DisplayChange::Notify(notification)) => notification.title == "#ops@west",
        _ => false,
    };
    assert!(b.effects.iter().any(is_notification), "{:?}", b.effects);
    b.keys("/switch enter opw enter dra");
    assert_eq!((b.model.chats.current().unwrap().title.as_str(), b.text()), ("#ops@west", "dra"));
    let mut again = Bench::cold(80, 24);
    again.model.restore(b.model.memory());
    tell(&mut again);
    again.ready(2);
    again.keys("/switch_#ops@west enter");
    assert_eq!(again.text(), "dra", "the draft is kept");
    again.keys("ctrl+u /invite_*@ tab");
    assert_eq!(again.text(), "/invite *@west ");
}

#[test]
fn each_room_command_requests_its_change() {
    let role =
        |name: &str, change| RoomOrder::Role { name: name.into(), change, done: String::new() };
    let own = |action| RoomOrder::Action { action, done: String::new() };
    let set = |setting| own(RoomAction::Set { setting, version: 7 });
    let leave = RoomAction::SetRole { user: UserId::default(), role: RoomRole::None };
    let notify = RoomOrder::Action {
        action: RoomAction::SetNotify(Notify::All),
        done: "#ops notifies you of every message from now on".into(),
    };
    for (typed, command, expected) in [
        ("/kick_@bob", "/kick bob", role("bob", RoleChange::Remove(String::new()))),
        ("/ban_bob", "/ban bob", role("bob", RoleChange::Ban)),
        ("/unban_bob", "/unban bob", role("bob", RoleChange::Unban)),
        ("/role_bob_owner", "/role bob", role("bob", RoleChange::Set(RoomRole::Owner))),
        ("/topic_what_runs", "/topic", set(RoomSetting::Topic("what runs".into()))),
        ("/topic_-", "/topic", set(RoomSetting::Topic(String::new()))),
        ("/notify_all", "/notify", notify),
        ("/leave", "/leave", own(leave.clone())),
        ("/PART_#Ops", "/leave", own(leave)),
    ] {
        let mut b = in_ops(&[BOB, ALICE], 1);
        b.keys(typed);
        b.keys("enter");
        let room = conversation(OPS);
        b.assert_requested(&requests::ChangeRoom { room, order: expected });
        b.answer::<requests::ChangeRoom>(Err("not now".into()));
        assert_eq!(b.flash(), format!("{command}: not now"));
    }
}

#[test]
fn each_invitation_has_its_own_outcome() {
    let mut b = in_ops(&[BOB, ALICE], 1);
    b.keys("/invite_Carol,_@dve_*@East,carol enter");
    let room = conversation(OPS);
    let names = ["carol", "dve", "*@east"].map(str::to_owned);
    b.assert_requested(&requests::Invite { room, names: names.to_vec() });
    let results = [Ok(()), Err("no such user".to_owned()), Ok(())];
    b.answer::<requests::Invite>(names.into_iter().zip(results).collect());
    assert_eq!(b.flash(), "dve is not invited: no such user. Invited carol, *@east");
    assert_eq!(b.text(), "");
}

#[test]
fn commands_that_cannot_work_say_what_to_do() {
    for (typed, says) in [
        ("/kick", "/kick [#ROOM] NAME [REASON]: the name is missing"),
        ("/invite_,", "/invite NAME…: the name is missing"),
        ("/invite_bob_b&d", "b&d: the name contains '&'; allowed are a–z, 0–9, '.', '_' and '-'"),
        ("/part_#dev", "You are not in #dev. /rooms lists the rooms"),
        ("/j", "/join #ROOM: the name is missing. /rooms lists them"),
        ("/msg_bob,_dave_hi", "Write the names without spaces, as in /msg ann,ben hello"),
        (
            "/role_bob_king",
            "\"king\" does not fit here. Write /role [#ROOM] NAME owner|moderator|member",
        ),
        ("/join", "/join #ROOM: the name is missing. /rooms lists them"),
        ("/create_#ops", "#ops exists already: /join #ops"),
        ("/join_#b&d", "the name contains '&'; allowed are a–z, 0–9, '.', '_' and '-'"),
    ] {
        let mut b = in_ops(&[BOB, ALICE], 1);
        b.keys(typed);
        b.keys("enter");
        assert_eq!((b.flash(), b.text()), (says, typed.replace('_', " ").as_str()));
    }
    let mut b = in_ops(&[BOB, ALICE], 1);
    b.keys("/switch_bob enter /who enter");
    assert!(b.flash().starts_with("This works only in a room. /join #ROOM"), "{}", b.flash());
    b.keys("ctrl+u /switch_ops enter");
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("/invite_carol enter");
    assert_eq!(
        (b.flash(), b.text()),
        ("No server answers now. Enter tries again", "/invite carol")
    );
}

#[test]
fn a_topic_can_be_read_in_full_and_edited() {
    let mut b = in_ops(&[BOB, ALICE], 1);
    let ops = room(OPS, "ops", &[BOB, ALICE], 1, 1);
    describe(&mut b, ops, |info| info.topic = "what runs".into());
    b.keys("/topic enter");
    assert!(b.screen().contains("topic of #ops: what runs") && b.text().is_empty());
    b.keys("/topic_ tab");
    assert_eq!(b.text(), "/topic what runs");
}

#[test]
fn a_private_room_is_left_only_after_a_second_enter() {
    let mut b = in_ops(&[BOB, ALICE], 1);
    describe(&mut b, room(OPS, "ops", &[BOB, ALICE], 1, 1), |info| {
        info.switches.set(Switch::Private, true)
    });
    assert!(b.screen().lines().next().unwrap().ends_with("private, 2 members"), "{}", b.screen());
    let ordered = |b: &Bench| !b.requested::<requests::ChangeRoom>().is_empty();
    b.keys("/leave enter");
    assert!(b.flash().ends_with("Enter again leaves") && !ordered(&b), "{}", b.flash());
    b.keys("enter");
    assert!(ordered(&b), "{}", b.flash());
}

#[test]
fn a_room_is_joined_by_name_and_what_is_typed_next_belongs_there() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("/join_Ops enter hello enter");
    let open = b.model.chats.open_key().unwrap();
    b.assert_requested(&requests::Join("#ops".into()));
    let to = Recipient::Named("#ops".into());
    let written = Effect::Write { chat: open, to, bodies: vec![Body::text("hello")] };
    assert!(b.effects.contains(&written), "{:?}", b.effects);
    b.keys("dr");
    describe(&mut b, room(OPS, "ops", &[BOB, ALICE], 1, 1), |_| {});
    b.answer::<requests::Join>(Ok(conversation(OPS)));
    b.keys("aft");
    assert_eq!((titles(&b), b.text()), (vec!["#ops", "bob"], "draft"));
    // Offline, the next connection joins.
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("ctrl+u /join_news enter");
    let asked = |b: &Bench| b.requested().contains(&requests::Join("#news".into()));
    assert!(!asked(&b));
    b.ready(3);
    assert!(asked(&b));
}

#[test]
fn a_room_that_does_not_exist_brings_the_command_back() {
    for (typed, refusal, says) in [
        ("/join_oops", Refusal::NoSuchConversation, "No room #oops. /create #oops makes one"),
        ("/create_oops", Refusal::RoomNameTaken, "#oops exists already: /join #oops"),
        ("/join_oops", Refusal::Banned, "#oops: you are banned from this room"),
    ] {
        let mut b = Bench::new(80, 24, 0);
        b.keys(typed);
        b.keys("enter");
        let error = ClientError::Refused(refusal);
        if typed.starts_with("/create") {
            b.answer::<requests::Create>(Err(error));
        } else {
            b.answer::<requests::Join>(Err(error));
        }
        assert!(b.flash().starts_with(says), "{}", b.flash());
        assert_eq!(b.text(), "/join #oops");
        b.keys("ctrl+u /switch_bob enter");
        assert_eq!(titles(&b), ["bob"], "it was never there");
    }
}

#[test]
fn an_invitation_is_accepted_with_enter() {
    let mut b = Bench::new(80, 24, 0);
    let lounge = room(4, "lounge", &[BOB], 9, 0);
    describe(&mut b, lounge, |info| (info.role, info.unread) = (RoomRole::Invited, 0));
    assert_eq!(b.flash(), "You are invited to #lounge: /join #lounge accepts");
    assert_eq!((b.model.chats.unread(), titles(&b)[0]), (1, "#lounge"));
    b.keys("/switch_lounge enter");
    let text = "You are invited to #lounge. Enter joins, /leave declines";
    assert!(b.screen().contains(text), "{}", b.screen());
    b.keys("hi enter");
    assert_eq!((b.flash(), b.text()), ("You are only invited to #lounge: /join accepts", "hi"));
    b.keys("ctrl+u enter");
    b.assert_requested(&requests::Join("#lounge".into()));
    describe(&mut b, room(4, "lounge", &[BOB, ALICE], 10, 10), |info| info.visible_from = Seq(10));
    b.post(4, ALICE, 10, vec![Note::Joined.body()]);
    assert!(b.screen().contains("* alice joined"), "{}", b.screen());
}

#[test]
fn a_deleted_room_shows_no_messages_and_offers_no_way_back() {
    let mut b = in_ops(&[BOB, ALICE], 0);
    b.post(OPS, BOB, 1, vec![Body::text("the secret")]);
    assert!(b.screen().contains("the secret"), "{}", b.screen());
    describe(&mut b, room(OPS, "", &[], 2, 0), |info| info.role = RoomRole::None);
    let screen = b.screen();
    assert!(screen.contains("~ #ops no longer exists") && !screen.contains("secret"), "{screen}");
    assert!(screen.contains("You are not in #ops"), "{screen}");
    b.keys("hi enter");
    assert_eq!((b.flash(), b.text()), ("#ops no longer exists", "hi"));
}

#[test]
fn a_room_that_was_left_disappears_once_another_is_open() {
    let mut b = in_ops(&[BOB, ALICE], 1);
    describe(&mut b, room(OPS, "ops", &[BOB], 1, 1), |info| info.role = RoomRole::None);
    assert!(b.screen().contains("~ you are no longer in #ops; /join rejoins it"), "{}", b.screen());
    b.keys("hi enter");
    assert_eq!((b.flash(), b.text()), ("You are not in #ops: /join rejoins it", "hi"));
    b.keys("ctrl+u /switch_bob enter");
    assert_eq!(titles(&b), ["bob"]);
    // While this device was offline, the user left one of two rooms on another.
    describe(&mut b, room(5, "news", &[BOB, ALICE], 1, 1), |_| {});
    describe(&mut b, room(6, "talk", &[BOB, ALICE], 1, 1), |_| {});
    b.tell(ClientEvent::Connection(Connection::Discovering));
    describe(&mut b, room(6, "talk", &[BOB, ALICE], 1, 1), |_| {});
    assert_eq!(titles(&b).len(), 3, "the list is not complete yet");
    b.ready(3);
    assert!(titles(&b).contains(&"#talk") && !titles(&b).contains(&"#news"), "{:?}", titles(&b));
}

#[test]
fn rooms_are_chosen_from_a_list() {
    for (columns, lines) in [(80, 24), (120, 40)] {
        let mut b = in_ops(&[BOB, ALICE], 1);
        b.msg(Msg::Resize(columns, lines));
        b.keys("f2");
        assert!(b.screen().contains("Loading …"), "{}", b.screen());
        b.assert_requested(&requests::Rooms(String::new()));
        let mut news = room(5, "news", &[], 1, 1);
        let info = news.room.as_mut().unwrap();
        info.role = RoomRole::None;
        info.members = 120;
        info.topic = "what is new".into();
        let rooms = vec![news, room(OPS, "ops", &[BOB, ALICE], 1, 1)];
        b.answer::<requests::Rooms>(Ok(rooms));
        let screen = b.screen();
        assert!(screen.contains("> #news   120 members · what is new"), "{screen}");
        assert!(screen.contains("  #ops    2 members · joined"), "{screen}");
        b.keys("down down up enter");
        b.assert_requested(&requests::Join("#news".into()));
        assert!(b.model.overlays.list().is_none());
        b.keys("f2 x");
        assert!(b.screen().contains("rooms: x") && b.text().is_empty());
    }
}

#[test]
fn members_are_listed_with_what_they_have_read() {
    let mut b = in_ops(&[BOB, ALICE, 3], 0);
    b.queue(OPS, 1, "look");
    b.commit(OPS, 1, 1);
    b.keys("/who enter");
    b.assert_requested(&requests::Members(conversation(OPS)));
    let read = Member { read: Seq(1), delivered: Seq(1), ..member(3, RoomRole::Member) };
    let members = vec![member(ALICE, RoomRole::Member), member(BOB, RoomRole::Owner), read];
    b.answer::<requests::Members>(Ok(members));
    let screen = b.screen();
    assert!(screen.contains("> bob     owner\n"), "{screen}");
    assert!(screen.contains("  carol   member · has read your last message"), "{screen}");
    b.keys("end enter");
    assert_eq!(b.model.chats.current().unwrap().title, "carol");
}

#[test]
fn a_member_who_joined_later_has_not_read_an_earlier_message() {
    for (since, state) in [(1, "read by all"), (2, "read by 1 of 2")] {
        let mut b = in_ops(&[BOB, ALICE, 3], 0);
        b.queue(OPS, 1, "the briefing");
        b.commit(OPS, 1, 1);
        let mut info = room(OPS, "ops", &[BOB, ALICE, 3], 2, 2);
        info.members.iter_mut().for_each(|member| member.read = Seq(2));
        info.members[2].since = Seq(since);
        b.tell(ClientEvent::Conversation(info));
        b.shows(state);
    }
}

#[test]
fn tab_completes_rooms_members_and_words() {
    let mut b = in_ops(&[BOB, ALICE, 3], 1);
    for (keys, text) in [
        ("/role_b tab mod tab", "/role bob moderator "),
        ("/notify_m tab", "/notify mentions "),
        ("look_@c tab", "look @carol "),
        ("/le tab", "/leave "),
    ] {
        b.keys("ctrl+u");
        b.keys(keys);
        assert_eq!(b.text(), text);
    }
    b.keys("ctrl+u /notify_ tab");
    assert_eq!(words(&b), ["all", "mentions", "none"]);
    // A room that the user is not in.
    b.keys("ctrl+u /join_#ne tab");
    let answer = |b: &mut Bench| {
        let rooms = vec![room(5, "news", &[], 1, 1), room(6, "new-york-news", &[], 1, 1)];
        b.answer_to(&requests::Rooms("ne".into()), Ok(rooms));
    };
    answer(&mut b);
    assert_eq!(b.text(), "/join #new");
    b.keys("s");
    answer(&mut b);
    assert_eq!(b.text(), "/join #news", "an old answer changes nothing");
}

#[test]
fn a_new_user_is_offered_the_public_rooms() {
    for (columns, lines) in [(80, 24), (120, 40)] {
        let mut b = Bench::cold(columns, lines);
        b.ready(2);
        b.assert_requested(&requests::Rooms(String::new()));
        let mut general = room(5, "general", &[], 1, 1);
        let info = general.room.as_mut().unwrap();
        info.role = RoomRole::None;
        info.members = 12;
        info.topic = "everything".into();
        b.answer::<requests::Rooms>(Ok(vec![general]));
        let screen = b.screen();
        assert!(screen.contains("These rooms are open to you. F2 chooses one:"), "{screen}");
        assert!(screen.contains("  #general  12 members · everything"), "{screen}");
        b.talk(1, &[ALICE, BOB], 0, 0);
        assert!(!b.screen().contains("#general"), "{}", b.screen());
    }
}
