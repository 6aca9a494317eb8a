//! Read means seen: where a room opens, and what stays unread.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::model::Chat;
use crate::chat::text::shared_cases::check;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::Pin;
use rustchat_wire::message::Details;
use serde::Deserialize;
use serde_json::json;

const OPS: u64 = 2;

/// Logged in, with #ops closed. Its messages are not loaded, and none is read.
fn beside_ops(last_seq: u64, unread: u64) -> Bench {
    let mut b = Bench::new(80, 24, 0);
    let mut ops = room(OPS, "ops", &[BOB, ALICE], last_seq, 0);
    ops.room.as_mut().unwrap().unread = unread;
    b.tell(ClientEvent::Conversation(ops));
    b
}

fn in_ops() -> Bench {
    let mut b = beside_ops(0, 0);
    b.msg(Msg::Focus(true));
    b.keys("/switch_#ops enter");
    b.after(2_000);
    b
}

fn ops(b: &Bench) -> &Chat {
    b.model.chats.iter().find(|chat| chat.title == "#ops").unwrap()
}

fn id(seq: u64) -> MessageId {
    run(OPS, BOB, seq, &[]).id(0)
}

fn lines(count: usize) -> Vec<Body> {
    (1..=count).map(|number| Body::text(format!("line {number}."))).collect()
}

fn notes(count: usize) -> Vec<Body> {
    (0..count).map(|number| Note::Invited(format!("user{number}")).body()).collect()
}

fn set_details(b: &mut Bench, mentions: Vec<Seq>, pins: Vec<Pin>) {
    let details = Details { mentions, pins, ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::All(Some([(conversation(OPS), details)].into()))));
}

/// The screen has these texts, in this order.
#[track_caller]
fn shows(b: &Bench, texts: &[&str]) {
    let screen = b.screen();
    let rest = texts.iter().try_fold(screen.as_str(), |rest, text| Some(rest.split_once(text)?.1));
    assert!(rest.is_some(), "{texts:?}\n{screen}");
}

#[derive(Deserialize)]
struct History {
    /// Each is a kind, and the seq that it refers to.
    entries: Vec<String>,
    read: u64,
    mentions: Vec<u64>,
}

fn body_of(entry: &str) -> Body {
    let (kind, about) = entry.split_once(' ').unwrap_or((entry, ""));
    match (kind, about.parse().ok().map(id)) {
        ("text" | "own", refers_to) => Body::text("hello").referring_to(refers_to),
        ("edit", Some(about)) => Body::edit("hi", about),
        ("reaction", Some(about)) => Body::reaction("👍", about),
        ("deletion", Some(about)) => Body::deletion(about),
        ("note", None) => Note::Created.body(),
        ("tombstone", None) => Body::text("hello").deleted(),
        ("unknown", None) => Body::new(BodyKind::Unknown(99), "hello", None),
        _ => panic!("no such entry: {entry}"),
    }
}

#[test]
fn only_the_texts_of_others_are_unread() {
    check("read", "unread", |history: History| {
        let mut b = beside_ops(0, 0);
        set_details(&mut b, history.mentions.into_iter().map(Seq).collect(), Vec::new());
        for (seq, entry) in (1..).zip(&history.entries) {
            b.post(OPS, if entry == "own" { ALICE } else { BOB }, seq, vec![body_of(entry)]);
        }
        b.mark(OPS, ALICE, history.read, history.read);
        b.keys("/switch_#ops enter");
        let first = ops(&b).read.line.map(|line| line.first.0);
        json!({ "unread": ops(&b).unread(), "mentions": ops(&b).mentions(), "first": first })
    });
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Sight {
    is_in_view: bool,
    has_focus: bool,
    is_covered: bool,
    idle_ms: u64,
}

#[test]
fn a_message_is_read_only_if_somebody_sees_it() {
    check("read", "seen", |sight: Sight| {
        let mut b = in_ops();
        b.post(OPS, BOB, 1, lines(60));
        b.keys(if sight.is_in_view { "x" } else { "pgup" });
        if sight.is_covered {
            b.keys("f1");
        }
        b.msg(Msg::Focus(sight.has_focus));
        // The time and the message arrive in one batch.
        let now = Msg::Now(b.model.now_ms + sight.idle_ms);
        update(&mut b.model, now);
        b.post(OPS, BOB, 61, lines(1));
        assert_eq!(ops(&b).read.line.is_some(), ops(&b).unread() > 0);
        json!(ops(&b).unread() == 0)
    });
}

#[test]
fn a_room_opens_at_its_first_unread_text_however_much_is_loaded() {
    for (before, after, pushed) in [(25, 0, 85), (25, 0, 30), (250, 0, 0), (25, 150, 100)] {
        let all = [notes(before), lines(60), notes(after)].concat();
        let mut b = beside_ops(all.len() as u64, 60);
        let missing = all.len() - pushed;
        if pushed > 0 {
            b.post(OPS, BOB, missing as u64 + 1, all[missing..].to_vec());
        }
        b.keys("/switch_#ops enter");
        while let Some(effect) = b.effects.pop() {
            let Some(&requests::History { from, to, .. }) = as_request(&effect) else { continue };
            let page = (1..).zip(&all).filter(|(seq, _)| (from.0..=to.0).contains(seq));
            let bodies = page.map(|(_, body)| body.clone()).collect();
            b.after(2_000);
            b.answer::<requests::History>(Ok(vec![Run { bodies, ..run(OPS, BOB, from.0, &[]) }]));
        }
        b.after(2_000);
        shows(&b, &["bob invited user0 and", " 60 new ", "line 1."]);
        assert_eq!(ops(&b).unread(), 60);
    }
}

#[test]
fn messages_behind_another_view_ring_and_wait_to_be_seen() {
    for keys in ["f1", "f2", "f9", "ctrl+g", "/search_disk enter"] {
        let mut b = in_ops();
        b.keys(keys);
        b.post(OPS, BOB, 1, vec![Body::text("@alice roll back")]);
        b.post(OPS, BOB, 2, lines(60));
        b.after(4_000);
        let rings = |it: &Effect| matches!(it, Effect::Display(DisplayChange::Notify(_)));
        assert!(b.effects.iter().any(rings), "{keys}");
        assert_eq!(ops(&b).mentions(), 1, "{keys}");
        b.keys("esc");
        shows(&b, &[" 61 new ", "roll back"]);
        assert_eq!((ops(&b).unread(), ops(&b).mentions()), (61, 0), "{keys}");
    }
}

#[test]
fn folded_notes_have_the_last_time_and_pass_no_notice() {
    let mut b = in_ops();
    b.post(OPS, BOB, 1, vec![Note::Created.body()]);
    let bodies = vec![Note::Removed("alice".into()).body_with("spam")];
    let at_ms = START_MS + 120_000;
    b.tell(ClientEvent::Messages(Run { at_ms, bodies, ..run(OPS, BOB, 2, &[]) }));
    let mut left = room(OPS, "ops", &[BOB], 2, 2);
    left.room.as_mut().unwrap().role = RoomRole::None;
    b.tell(ClientEvent::Conversation(left));
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE], 3, 3)));
    b.post(OPS, ALICE, 3, vec![Note::Joined.body()]);
    shows(&b, &["removed alice (spam)", "14:04", "no longer in #ops", "alice joined"]);
    b.post(OPS, BOB, 4, vec![Body::deletion(id(2))]);
    assert!(!b.screen().contains("spam"), "{}", b.screen());
}

#[test]
fn loaded_mentions_and_pins_are_listed_without_a_server() {
    let mut b = in_ops();
    b.post(OPS, BOB, 1, lines(3));
    b.post(OPS, BOB, 4, vec![Body::edit("corrected", id(1)), Body::deletion(id(2))]);
    set_details(&mut b, vec![Seq(1), Seq(2), Seq(3)], vec![Pin { seq: Seq(3), message: id(3) }]);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("f9");
    shows(&b, &["some may be missing", "bob: line 3.", "bob: corrected"]);
    assert_eq!(b.screen().matches("bob: ").count(), 2);
    b.keys("esc /pins enter");
    shows(&b, &["pins of #ops", "bob: line 3."]);
}

#[test]
fn notes_tell_the_pins_until_a_server_does() {
    let mut b = in_ops();
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.post(OPS, BOB, 1, lines(2));
    b.keys("/pins enter");
    shows(&b, &["none among the loaded messages"]);
    let notes = [(Note::Pinned(2), 1), (Note::Pinned(2), 2), (Note::Unpinned, 1)];
    let bodies = notes.map(|(note, seq)| note.body().referring_to(Some(id(seq))));
    b.post(OPS, BOB, 3, bodies.into());
    b.keys("/pins enter");
    shows(&b, &["pins of #ops", "bob: line 2."]);
    assert!(!b.screen().contains("line 1."));
}

#[test]
fn a_user_who_returns_sees_what_has_passed_before_it_is_read() {
    for arrival in [Msg::Focus(true), Msg::Key(KeyCode::Char('a').into())] {
        let mut b = Bench::new(80, 24, 0);
        b.keys("ctrl+n");
        b.after(60_000);
        b.say(1, BOB, 1, &["the first"]);
        b.say(1, BOB, 2, &["a later one"; 40]);
        assert!(!b.screen().contains("the first"));
        b.msg(arrival);
        b.after(2_000);
        assert!(b.screen().contains("the first"), "{}", b.screen());
        assert_eq!(b.model.chats.current().unwrap().unread(), 41);
    }
}
