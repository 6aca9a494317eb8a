//! Mentions as the server reports them, threads, pins, and read and unread marks.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::effects::requests::RoomOrder;
use crate::chat::model::Chat;
use crate::chat::model::list::Collection;
use rustchat_chat::command::{Attribute, RoomAction, RoomSetting};
use rustchat_chat::ids::MessageId;
use rustchat_chat::rows::{Pin, UnreadMark};
use rustchat_client_core::ClientError;
use rustchat_wire::message::Details;

const OPS: u64 = 2;
const CAROL: u64 = 3;

/// Logged in at a server that reports details, with #ops open and its messages read.
fn in_ops(last: u64) -> Bench {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[ALICE, BOB, CAROL], last, last)));
    b.tell(ClientEvent::Details(DetailsUpdate::All(Some(Default::default()))));
    b.ready(2);
    b.keys("/switch_ops enter");
    b.after(5_000);
    b.effects.clear();
    b
}

fn details(b: &mut Bench, change: impl FnOnce(&mut Details)) {
    let id = conversation(OPS);
    let mut details = b.model.chats.details().unwrap().get(&id).cloned().unwrap_or_default();
    details.conversation = id;
    change(&mut details);
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
}

fn mention(b: &mut Bench, seq: u64, body: Body) {
    details(b, |details| details.mentions.push(Seq(seq)));
    b.post(OPS, BOB, seq, vec![body]);
}

fn id(seq: u64) -> MessageId {
    run(OPS, BOB, seq, &[]).id(0)
}

fn stored(from: u64, seq: u64, body: Body) -> Run {
    Run { sender_name: name(from).to_owned(), bodies: vec![body], ..run(OPS, from, seq, &[]) }
}

fn chat<'a>(b: &'a Bench, title: &str) -> &'a Chat {
    b.model.chats.iter().find(|chat| chat.title == title).unwrap()
}

/// The notifications of the next seconds.
fn rings(b: &mut Bench) -> Vec<String> {
    b.after(4_000);
    let texts = b.effects.extract_if(.., |it| matches!(it, Effect::Display(_)));
    let texts = texts.filter_map(|effect| match effect {
        Effect::Display(DisplayChange::Notify(notification)) => Some(notification.text),
        _ => None,
    });
    texts.collect()
}

fn has_marked(b: &Bench) -> bool {
    b.effects.iter().any(|effect| matches!(effect, Effect::Mark { .. }))
}

#[track_caller]
fn shows(b: &Bench, texts: &[&str]) {
    let screen = b.screen();
    assert!(texts.iter().all(|text| screen.contains(text)), "{texts:?}\n{screen}");
}

#[test]
fn only_the_server_decides_what_is_a_mention() {
    let mut b = in_ops(0);
    b.keys("/switch_bob enter");
    b.post(OPS, BOB, 1, vec![Body::text("@all and @alice")]);
    assert_eq!((chat(&b, "#ops").mentions(), rings(&mut b).len()), (0, 0));
    mention(&mut b, 2, Body::reply("yes, fail over", id(1)));
    assert_eq!(chat(&b, "#ops").mentions(), 1);
    assert_eq!(rings(&mut b), ["bob: yes, fail over"]);
}

#[test]
fn a_mention_rings_although_the_server_has_forgotten_an_older_one() {
    let mut b = in_ops(0);
    b.keys("/switch_bob enter");
    mention(&mut b, 1, Body::text("one"));
    assert_eq!(rings(&mut b).len(), 1);
    details(&mut b, |details| details.mentions = vec![Seq(2)]);
    b.effects.extend(update(
        &mut b.model,
        Msg::Client(ClientEvent::Messages(stored(BOB, 2, Body::text("two")))),
    ));
    b.after(0);
    assert_eq!(rings(&mut b), ["bob: two"]);
}

#[test]
fn an_invitation_rings_and_tab_opens_it() {
    let mut b = in_ops(0);
    let mut invitation = room(3, "board", &[BOB], 0, 0);
    invitation.room.as_mut().unwrap().role = RoomRole::Invited;
    b.tell(ClientEvent::Conversation(invitation));
    assert_eq!(rings(&mut b), ["You are invited"]);
    assert_eq!(b.model.notifier.terminal_title, "(1 @1) rustchat");
    assert!(rings(&mut b).is_empty());
    b.keys("tab");
    assert_eq!(b.model.chats.current().unwrap().title, "#board");
}

#[test]
fn a_focused_terminal_that_nobody_touches_reads_nothing_and_rings() {
    let mut b = in_ops(0);
    b.msg(Msg::Focus(true));
    mention(&mut b, 1, Body::text("hello"));
    assert!(rings(&mut b).is_empty() && !has_marked(&b));
    b.keys("x");
    assert!(has_marked(&b));
    b.effects.clear();
    b.after(90_000);
    mention(&mut b, 2, Body::text("are you there? urgent"));
    assert_eq!(rings(&mut b), ["bob: are you there? urgent"]);
    assert!(!has_marked(&b));
    b.keys("x");
    assert!(has_marked(&b));
}

#[test]
fn without_focus_reports_a_mention_in_the_open_room_rings() {
    let mut b = in_ops(0);
    b.post(OPS, BOB, 1, vec![Body::text("hello")]);
    assert!(rings(&mut b).is_empty());
    mention(&mut b, 2, Body::text("go ahead"));
    assert_eq!(rings(&mut b), ["bob: go ahead"]);
    mention(&mut b, 3, Body::text("seen while typing"));
    b.after(100);
    b.keys("x");
    assert!(rings(&mut b).is_empty());
}

#[test]
fn deleted_messages_are_not_unread() {
    let mut b = in_ops(0);
    b.say(1, BOB, 1, &["my password", "sorry"]);
    let bodies = vec![Body::deletion(id(1))];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, BOB, 3, &[]) }));
    assert_eq!(chat(&b, "bob").unread(), 1);
    b.keys("/switch_bob enter");
    b.post(OPS, BOB, 1, vec![Body::text("wrong room"), Body::text("right room")]);
    b.post(OPS, BOB, 3, vec![Body::deletion(id(1)), Body::deletion(id(1))]);
    assert_eq!(chat(&b, "#ops").unread(), 1);
    // The server has looked the deletion up.
    let mut described = room(OPS, "ops", &[ALICE, BOB, CAROL], 4, 0);
    described.room.as_mut().unwrap().unread = 1;
    b.tell(ClientEvent::Conversation(described));
    assert_eq!(chat(&b, "#ops").unread(), 1);
    b.mark(OPS, ALICE, 1, 1);
    assert_eq!(chat(&b, "#ops").unread(), 1);
}

#[test]
fn the_list_of_mentions_leads_to_their_messages() {
    let mut b = in_ops(500);
    b.keys("/switch_bob enter f9");
    b.assert_requested(&requests::Collect(Collection::Mentions));
    let found = vec![
        stored(BOB, 400, Body::text("@alice look\nat db2")),
        stored(CAROL, 7, Body::text("yes")),
    ];
    b.answer::<requests::Collect>(Ok(found));
    shows(&b, &["#ops", "14:08 · bob: @alice look at db2", "14:02 · carol: yes"]);
    b.keys("down enter");
    assert_eq!(b.model.chats.current().unwrap().title, "#ops");
    assert_eq!(b.model.navigation.jump.unwrap().seq, Seq(7));
}

#[test]
fn read_all_marks_every_conversation() {
    let mut b = in_ops(0);
    b.keys("/switch_bob enter /close enter");
    b.say(1, BOB, 1, &["one", "two"]);
    mention(&mut b, 1, Body::text("three"));
    b.keys("/read_all enter");
    assert_eq!((b.flash(), b.model.chats.unread()), ("Marked 3 messages as read", 0));
    for (n, read) in [(1, Seq(2)), (OPS, Seq(1))] {
        assert!(b.effects.contains(&Effect::Mark { conversation: conversation(n), read }));
    }
}

#[test]
fn a_thread_has_a_message_with_all_its_replies_and_nothing_else() {
    let mut b = in_ops(500);
    b.post(OPS, CAROL, 501, vec![Body::text("lunch?"), Body::reply("done", id(40))]);
    b.keys("ctrl+o alt+t");
    b.assert_requested(&requests::Thread { conversation: conversation(OPS), message: id(502) });
    let thread = vec![
        stored(BOB, 7, Body::text("shall I restart?")),
        stored(CAROL, 40, Body::reply("yes please", id(7))),
        stored(BOB, 41, Body::edit("shall I fail over?", id(7))),
        stored(CAROL, 502, Body::reply("done", id(40))),
    ];
    let thread = rustchat_wire::message::Thread { root: id(7), runs: thread, ..Default::default() };
    b.answer::<requests::Thread>(Ok(thread));
    b.post(OPS, BOB, 503, vec![Body::reply("thanks", id(502)), Body::text("pizza")]);
    shows(&b, &["› thread", "Start of the thread", "shall I fail over?", "yes please", "thanks"]);
    let screen = b.screen();
    assert!(["lunch", "pizza", "loading"].iter().all(|text| !screen.contains(text)), "{screen}");
    b.effects.clear();
    b.keys("good enter");
    let [Effect::Write { bodies, .. }] =
        &b.effects.extract_if(.., |it| matches!(it, Effect::Write { .. })).collect::<Vec<_>>()[..]
    else {
        panic!()
    };
    assert_eq!(bodies, &[Body::text("good").in_thread(id(7))]);
    assert!(!has_marked(&b), "the messages that are hidden were read");
    b.keys("esc");
    shows(&b, &["lunch?", "pizza"]);
}

#[test]
fn the_selected_message_says_who_has_reacted() {
    let mut b = in_ops(0);
    b.post(OPS, BOB, 1, vec![Body::text("shall I fail over?")]);
    for (seq, who, text) in [(2, ALICE, "yes"), (3, CAROL, "yes"), (4, BOB, "wait")] {
        b.post(OPS, who, seq, vec![Body::reaction(text, id(1))]);
    }
    b.keys("ctrl+o");
    shows(&b, &["~ [yes] you, carol · [wait] bob"]);
}

#[test]
fn the_newest_pin_stands_below_the_title_with_its_last_text() {
    let mut b = in_ops(500);
    let pins = [3, 7].map(|seq| Pin { message: id(seq), seq: Seq(seq) });
    details(&mut b, |details| details.pins = pins.to_vec());
    b.assert_requested(&requests::Quote { conversation: conversation(OPS), message: id(7) });
    let result = Ok(vec![stored(BOB, 7, Body::text("runbook 1"))]);
    b.answer::<requests::Quote>(result);
    b.post(OPS, BOB, 501, vec![Body::edit("runbook 2", id(7))]);
    let row = rows(&b.draw()).swap_remove(1);
    assert!(row.contains("Pinned runbook 2") && row.ends_with("+1 /pins"), "{row}");
    b.effects.clear();
    b.post(OPS, BOB, 502, vec![Body::text("status page")]);
    b.keys("/unpin_2 enter ctrl+o alt+p");
    let set = b.requested::<requests::SetAttribute>().into_iter().filter_map(|set| match set.0 {
        Attribute::Pin { pin, on, .. } => Some((pin.seq.0, on)),
        _ => None,
    });
    assert_eq!(set.collect::<Vec<_>>(), [(3, false), (502, true)]);
    details(&mut b, |details| details.pins.clear());
    assert!(!b.screen().contains("runbook"));
}

fn sent_marks(b: &mut Bench) -> Vec<(u64, u64)> {
    let marks =
        b.take_requested::<requests::SetAttribute>().into_iter().filter_map(|set| match set.0 {
            Attribute::UnreadMark(mark) => Some((mark.first.0, mark.count)),
            _ => None,
        });
    marks.collect()
}

#[test]
fn an_unread_mark_is_kept_here_until_a_server_has_it() {
    let mut b = in_ops(0);
    b.post(OPS, BOB, 1, vec![Body::text("one"), Body::text("two")]);
    b.keys("/markunread_2 enter");
    assert_eq!(sent_marks(&mut b), [(1, 2)]);
    b.answer::<requests::SetAttribute>(Err(ClientError::Timeout));
    details(&mut b, |details| details.switches.set(Switch::MentionAll, true));
    assert_eq!(chat(&b, "#ops").unread(), 2);
    let is_saved =
        |b: &Bench| b.model.memory().conversations.values().any(|it| it.unread_again.count > 0);
    assert!(is_saved(&b));
    b.after(30_000);
    assert_eq!(sent_marks(&mut b), [(1, 2)]);
    b.answer::<requests::SetAttribute>(Ok(()));
    assert!(!is_saved(&b));
}

#[test]
fn an_unread_mark_of_another_device_stays_until_a_key_is_pressed_there() {
    let mut b = in_ops(0);
    b.post(OPS, BOB, 1, vec![Body::text("one")]);
    let mark = UnreadMark { conversation: conversation(OPS), first: Seq(1), count: 1 };
    details(&mut b, |details| details.unread_mark = Some(mark));
    b.after(5_000);
    assert_eq!((chat(&b, "#ops").unread(), sent_marks(&mut b).len()), (1, 0));
    b.keys("x");
    b.after(0);
    assert_eq!((chat(&b, "#ops").unread(), sent_marks(&mut b)), (0, vec![(0, 0)]));
}

#[test]
fn a_switch_is_shown_and_set() {
    let mut b = Bench::new(100, 24, 0);
    let mut ops = room(OPS, "ops", &[ALICE, BOB], 0, 0);
    ops.room.as_mut().unwrap().switches =
        [Switch::Private, Switch::Moderated, Switch::Archived].into_iter().collect();
    b.tell(ClientEvent::Conversation(ops));
    b.tell(ClientEvent::Details(DetailsUpdate::All(Some(Default::default()))));
    details(&mut b, |details| details.switches.set(Switch::MentionAll, true));
    b.keys("/switch_ops enter /mentionall enter");
    assert_eq!(
        b.flash(),
        "In #ops, every member may use @all. Owners change that: /mentionall on or off"
    );
    assert!(b.screen().contains("  archived, private, 2 members"), "{}", b.screen());
    b.keys("/mentionall_off enter");
    let setting = RoomSetting::Switch(Switch::MentionAll, false);
    let action = RoomAction::Set { setting, version: 0 };
    let off = RoomOrder::Action { action, done: String::new() };
    b.assert_requested(&requests::ChangeRoom { room: conversation(OPS), order: off });
}
