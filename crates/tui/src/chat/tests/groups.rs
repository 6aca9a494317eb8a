//! Group conversations: creating them, and their place among the direct ones.

use super::*;
use crate::chat::model::chats::Section;

const CAROL: u64 = 3;
const GROUP: u64 = 5;

fn describe(b: &mut Bench, is_group: bool) {
    let mut info = room(GROUP, "alice-bob-carol-38dfb", &[ALICE, CAROL, BOB], 0, 0);
    info.room.as_mut().unwrap().is_group = is_group;
    b.tell(ClientEvent::Conversation(info));
}

#[test]
fn a_new_group_gets_the_text_whichever_answer_arrives_first() {
    for is_described_first in [true, false] {
        let mut b = Bench::with_threads(0);
        b.keys("/msg_carol,@Bob_hello enter secret enter");
        b.assert_requested(&requests::CreateGroup(vec!["bob".into(), "carol".into()]));
        assert_eq!(b.sent(), [""; 0]);
        if is_described_first {
            describe(&mut b, true);
        }
        b.answer::<requests::CreateGroup>(Ok([user(BOB), user(CAROL)].into()));
        describe(&mut b, true);
        assert_eq!(b.model.chats.current().unwrap().id, Some(conversation(GROUP)));
        assert_eq!((b.sent(), b.text()), (vec!["hello".to_owned()], "secret"));
    }
}

#[test]
fn a_group_is_listed_by_its_people_until_it_is_renamed() {
    let mut b = Bench::with_threads(0);
    describe(&mut b, true);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("/group_carol_bob enter");
    let group = b.model.chats.current().unwrap();
    assert_eq!((group.title.as_str(), group.section()), ("bob,carol", Section::People));
    assert!(!b.screen().contains("38dfb"));
    describe(&mut b, false);
    assert_eq!(b.model.chats.current().unwrap().section(), Section::Rooms);
}

#[test]
fn a_failure_returns_the_text_to_the_input() {
    let mut b = Bench::with_threads(0);
    b.keys("/msg_bob,carl_hello enter");
    b.answer::<requests::CreateGroup>(Err("carl: no such user".to_owned()));
    assert_eq!(b.text(), "/msg bob,carl hello");
    b.shows("carl: no such user");
}

#[test]
fn closing_a_group_hides_it_without_leaving_it() {
    let mut b = Bench::with_threads(0);
    describe(&mut b, true);
    b.keys("/group_carol_bob enter /close enter");
    assert!(b.screen().contains("bob,carol is off the list until there is a new message"));
}

#[test]
fn text_for_a_group_that_has_not_arrived_survives_a_restart() {
    let created = Ok([user(BOB), user(CAROL)].into());
    for answer in [None, Some(created), Some(Err("no answer".to_owned()))] {
        let mut before = Bench::with_threads(0);
        before.keys("/msg_bob,carol_hello enter more");
        answer.into_iter().for_each(|it| before.answer::<requests::CreateGroup>(it));
        let mut b = Bench::cold(80, 24);
        b.model.restore(before.model.memory());
        assert_eq!(b.text(), "/msg bob,carol hello\nmore");
    }
}

#[test]
fn texts_for_two_new_groups_stay_apart_after_a_restart() {
    let mut before = Bench::with_threads(0);
    before.keys("/msg_bob,carol_hello enter /msg_bob,dave_secret enter");
    let mut b = Bench::cold(80, 24);
    b.model.restore(before.model.memory());
    assert_eq!(b.text(), "/msg bob,carol hello");
    assert_eq!(b.model.input.home.history(), ["/switch #ops", "/msg bob,dave secret"]);
}
