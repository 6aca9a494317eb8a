//! Public rooms are read without joining them.

use super::search::found_in;
use super::*;
use crate::chat::effects::requests::{History, Join, LinkTarget, PinnedTexts, PreviewRoom};
use crate::chat::model::At;
use crate::chat::model::conversation::preview::POLL_MS;
use rustchat_chat::rows::Pin;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::ClientError;
use rustchat_wire::message::{RoomPreview, Thread};

pub(super) const INC: u64 = 7;
const TEXTS: [&str; 3] = ["db1 is down", "the cure", "thanks @alice"];
const REQUEST: PreviewRoom = PreviewRoom::Id(ConversationId::new(0, INC));

/// #inc as a server describes it to alice, who is not in it.
pub(super) fn unjoined(last_seq: u64) -> RoomPreview {
    let mut room = room(INC, "inc", &[BOB], last_seq, last_seq);
    room.members.clear();
    let info = RoomInfo { members: 1, visible_from: Seq::FIRST, ..RoomInfo::default() };
    room.room = Some(RoomInfo { role: RoomRole::None, ..info });
    RoomPreview { request: 1, room, pins: Vec::new() }
}

fn archived(last_seq: u64) -> RoomPreview {
    let mut preview = unjoined(last_seq);
    preview.room.room.as_mut().unwrap().switches.set(Switch::Archived, true);
    preview
}

pub(super) fn posted(first_seq: u64, texts: &[&str]) -> Run {
    Run { sender_name: "bob".into(), ..run(INC, BOB, first_seq, texts) }
}

fn id(seq: u64) -> rustchat_chat::ids::MessageId {
    posted(seq, &[]).id(0)
}

fn connected() -> Bench {
    let mut b = Bench::new(100, 24, 0);
    b.tell(ClientEvent::Details(DetailsUpdate::All(Some(Default::default()))));
    b
}

/// Alice reads the three messages of #inc.
fn reading(preview: RoomPreview) -> Bench {
    let mut b = connected();
    b.keys("/switch_#inc enter");
    b.answer_to(&PreviewRoom::Named("inc".into()), Ok(preview));
    b.answer::<History>(Ok(vec![posted(1, &TEXTS)]));
    b
}

#[track_caller]
fn poll(b: &mut Bench, answer: Result<RoomPreview, ClientError>) {
    b.effects.clear();
    b.after(POLL_MS);
    assert_eq!(b.requested::<PreviewRoom>(), [REQUEST]);
    b.answer::<PreviewRoom>(answer);
}

#[track_caller]
fn assert_shows(b: &Bench, text: &str) {
    assert!(b.screen().contains(text), "{text:?} is not in\n{}", b.screen());
}

#[track_caller]
fn assert_lacks(b: &Bench, text: &str) {
    assert!(!b.screen().contains(text), "{text:?} is in\n{}", b.screen());
}

fn last_page(b: &Bench) -> (u64, u64) {
    let page = b.requested::<History>().pop().expect("no page was requested");
    (page.from.0, page.to.0)
}

#[test]
fn a_hit_opens_its_room_at_the_message_and_scrolls_both_ways() {
    let mut b = connected();
    b.keys("ctrl+s cure");
    found_in(&mut b, posted(200, &["the cure"]), true);
    assert_shows(&b, "#inc (archived) bob: the cure");
    b.keys("enter");
    b.answer_to(&REQUEST, Ok(archived(500)));
    assert_eq!(last_page(&b), (150, 249));
    b.answer::<History>(Ok(vec![posted(150, &["text"; 100])]));
    let selected = b.model.chats.current().unwrap().selected().unwrap().at;
    assert_eq!(selected, At::Committed(Seq(200)));
    b.keys("esc");
    assert_shows(&b, "not joined, archived");
    assert_shows(&b, "Read-only: this room is archived");
    // Scrolling faster than the pages arrive skips nothing.
    b.keys("pgdn pgdn pgdn pgdn pgdn");
    assert_eq!(last_page(&b), (250, 349));
    b.answer::<History>(Ok(vec![posted(250, &["text"; 100])]));
    b.keys("ctrl+home");
    assert_eq!(last_page(&b), (1, 100));
    assert_eq!(b.requested::<Join>(), []);
}

#[test]
fn a_permalink_opens_the_room_unless_the_user_has_begun_to_type() {
    for (keys, is_opened) in [("", true), ("x", false)] {
        let mut b = connected();
        let conversation = conversation(INC);
        let link = MessageLink { message: id(2), conversation: Some(conversation) };
        b.msg(Msg::Line(format!("/go {}", link.url(Some("https://chat.example")))));
        let target = LinkTarget::Message { conversation, seq: Seq(2), is_deleted: false };
        b.answer::<requests::FollowLink>(Ok(target));
        b.keys(keys);
        b.answer_to(&REQUEST, Ok(unjoined(3)));
        assert_eq!(b.model.chats.current().is_some_and(|it| it.title == "#inc"), is_opened);
    }
}

#[test]
fn the_lists_open_a_room_for_reading_and_only_enter_in_the_room_list_joins() {
    for (keys, preview, label, choice, joins) in [
        ("f2", unjoined(3), "ctrl+o reads without joining", "enter", true),
        ("f2", unjoined(3), "1 member", "ctrl+o", false),
        ("f2", archived(3), "archived · 1 member", "enter", false),
        ("ctrl+g inc", unjoined(3), "not joined", "enter", false),
    ] {
        let mut b = connected();
        b.keys(keys);
        b.answer::<requests::Rooms>(Ok(vec![preview.room]));
        assert_shows(&b, label);
        b.keys(choice);
        assert_eq!(!b.requested::<Join>().is_empty(), joins, "{keys} {choice}");
        assert_eq!(b.requested::<PreviewRoom>().is_empty(), joins, "{keys} {choice}");
    }
}

#[test]
fn nothing_is_sent_marked_or_unread() {
    let mut b = reading(unjoined(3));
    assert_shows(&b, "Read-only: you have not joined · /join joins");
    poll(&mut b, Ok(unjoined(4)));
    assert_eq!(b.model.chats.current().unwrap().unread(), 0);
    b.answer::<History>(Ok(vec![posted(4, &["@alice look"])]));
    b.keys("enter /markunread enter ctrl+u /react_+1 enter ctrl+u hello enter");
    b.after(2_000);
    assert_eq!((b.text(), b.flash()), ("hello", "You have not joined #inc: /join lets you write"));
    let is_visible = |it: &&Effect| {
        matches!(it, Effect::Write { .. } | Effect::Mark { .. } | Effect::Writing(_))
    };
    assert_eq!(b.effects.iter().find(is_visible), None);
    assert_eq!(b.requested::<Join>(), []);
    assert_eq!(b.requested::<requests::SetAttribute>(), []);
}

#[test]
fn polls_bring_new_messages_and_deletions_or_say_that_they_failed() {
    let mut b = reading(unjoined(3));
    poll(&mut b, Err(ClientError::Timeout));
    assert_shows(&b, "May be out of date");
    assert_shows(&b, "the cure");
    poll(&mut b, Ok(unjoined(5)));
    assert_eq!(last_page(&b), (4, 5));
    let bodies = vec![Body::deletion(id(2)), Body::text("all good")];
    b.answer::<History>(Ok(vec![Run { bodies, ..posted(4, &[]) }]));
    assert_shows(&b, "all good");
    assert_lacks(&b, "the cure");
    assert_lacks(&b, "May be out of date");
    b.after(POLL_MS - 1);
    assert_eq!(b.model.next_update_in(), Some(1), "an idle screen wakes up for the poll");
}

#[test]
fn pins_and_threads_are_loaded_and_a_thread_follows_the_polls() {
    let pins = vec![Pin { message: id(2), seq: Seq(2) }];
    let mut b = reading(RoomPreview { pins: pins.clone(), ..unjoined(3) });
    assert_shows(&b, "Pinned the cure");
    b.keys("/pins enter");
    let request = PinnedTexts { room: conversation(INC), pins };
    b.answer_to(&request, Ok(vec![posted(2, &["the cure"])]));
    assert_shows(&b, "bob: the cure");
    b.msg(Msg::HasThreads(true));
    b.keys("esc /thread enter");
    b.answer::<requests::Thread>(Ok(Thread { root: id(3), ..Thread::default() }));
    assert_shows(&b, "you have not joined · /join joins · Esc goes back");
    poll(&mut b, Ok(unjoined(4)));
    b.assert_requested(&requests::Thread { conversation: conversation(INC), message: id(3) });
}

#[test]
fn losing_access_removes_the_messages_and_says_why() {
    for (refusal, why) in [
        (Refusal::Banned, "you are banned from it"),
        (Refusal::NoSuchConversation, "it is private, or does not exist"),
        (Refusal::NotMember, "only its members can read it"),
    ] {
        let mut b = reading(unjoined(3));
        b.keys("ctrl+s cure");
        found_in(&mut b, posted(2, &["the cure"]), false);
        poll(&mut b, Err(ClientError::Refused(refusal)));
        assert_lacks(&b, "the cure");
        b.keys("esc");
        assert_lacks(&b, "the cure");
        assert_shows(&b, &format!("you can no longer read #inc: {why}"));
        b.effects.clear();
        b.after(POLL_MS);
        assert_eq!(b.requested::<PreviewRoom>(), []);
    }
}

#[test]
fn only_a_draft_keeps_a_closed_preview_even_over_a_restart() {
    let mut b = reading(unjoined(3));
    b.keys("ctrl+n");
    assert_lacks(&b, "#inc");

    let mut b = reading(unjoined(3));
    b.keys("a_draft ctrl+n");
    b.effects.clear();
    b.keys("alt+/");
    assert_lacks(&b, "the cure");
    assert_eq!((b.text(), b.requested::<PreviewRoom>()), ("a draft", vec![REQUEST]));

    let mut restarted = Bench::cold(100, 24);
    restarted.model.restore(b.model.memory());
    restarted.ready(1);
    restarted.keys("alt+1 enter");
    restarted.assert_requested(&REQUEST);
    assert_eq!(restarted.sent(), [""; 0]);
    assert_eq!(restarted.text(), "a draft");
}

#[test]
fn joining_makes_it_an_ordinary_room_without_a_gap() {
    let mut b = reading(unjoined(3));
    b.after(POLL_MS);
    b.keys("/join enter");
    b.answer_to(&Join("#inc".into()), Ok(conversation(INC)));
    b.tell(ClientEvent::Conversation(room(INC, "inc", &[BOB, ALICE], 4, 4)));
    b.post(INC, BOB, 5, vec![Body::text("welcome")]);
    // The poll from before the join is answered late.
    b.answer::<PreviewRoom>(Ok(unjoined(3)));
    assert_eq!(last_page(&b), (4, 4));
    b.answer::<History>(Ok(vec![posted(4, &["meanwhile"])]));
    for text in ["the cure", "meanwhile", "welcome"] {
        assert_eq!(b.screen().matches(text).count(), 1, "{}", b.screen());
    }
    assert_lacks(&b, "not joined");
    b.keys("hello enter");
    assert!(b.effects.contains(&Effect::Mark { conversation: conversation(INC), read: Seq(5) }));
    assert_eq!(b.sent(), ["hello"]);
}
