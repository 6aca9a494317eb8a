//! The directory: finding colleagues, who they are, and what the user says about themselves.

use super::*;
use rustchat_chat::command::Attribute;
use rustchat_client_core::Presence;
use rustchat_wire::message::Person;

const CAROL: u64 = 3;
const DAVE: u64 = 4;

fn change(b: &mut Bench, number: u64, change: impl FnOnce(&mut Person)) {
    let mut person = b.model.people.get(user(number)).cloned().unwrap_or_default();
    (person.user, person.name) = (user(number), name(number).to_owned());
    change(&mut person);
    b.tell(ClientEvent::People(PeopleUpdate::Changed(vec![person])));
}

/// Alice talks to bob, and shares nothing with carol and dave.
fn with_directory() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    [ALICE, BOB, DAVE].into_iter().for_each(|number| change(&mut b, number, |_| {}));
    change(&mut b, CAROL, |carol| carol.full_name = "Carol Ibarra".to_owned());
    b.keys("/switch_bob enter");
    b.effects.clear();
    b
}

fn is_online(b: &mut Bench, number: u64) {
    let presence =
        Presence { is_known: true, online: [user(number)].into(), ..Presence::default() };
    b.tell(ClientEvent::Presence(presence));
}

fn attributes(b: &mut Bench) -> Vec<Attribute> {
    b.take_requested::<requests::SetAttribute>().into_iter().map(|set| set.0).collect()
}

#[test]
fn the_switcher_and_completion_find_a_colleague_who_shares_no_room() {
    let mut b = with_directory();
    b.keys("/msg_da tab");
    assert_eq!(b.text(), "/msg dave ");
    b.keys("ctrl+u ctrl+g ibarra");
    assert!(b.screen().contains("Carol Ibarra · no conversation yet"), "{}", b.screen());
    b.keys("enter");
    assert_eq!(b.model.chats.current().unwrap().title, "carol");
    change(&mut b, DAVE, |dave| dave.is_disabled = true);
    b.keys("/people enter");
    let listed = b.model.overlays.list().unwrap().entries.iter().flatten();
    assert_eq!(listed.map(|entry| &entry.name).collect::<Vec<_>>(), ["bob", "carol"]);
}

#[test]
fn the_title_and_whois_say_who_somebody_is_and_why_they_are_away() {
    let mut b = with_directory();
    b.tell(ClientEvent::Conversation(room(2, "ops", &[ALICE, BOB], 0, 0)));
    change(&mut b, BOB, |bob| (bob.full_name, bob.away) = ("Bob Ng".into(), "at lunch".into()));
    is_online(&mut b, BOB);
    b.keys("/whois enter /whois_@Carol enter");
    let screen = b.screen();
    for text in [
        "bob  Bob Ng · away: at lunch",
        "bob z",
        "~ bob · Bob Ng · away: at lunch · online · in #ops",
        "~ carol · Carol Ibarra · offline",
    ] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    b.keys("/whois_erin enter");
    assert_eq!(b.flash(), "No user erin is known. /people lists all");
}

#[test]
fn away_toggles_and_the_status_line_reminds_of_it() {
    let mut b = with_directory();
    b.keys("/name_Alice_Ng enter /away_at_lunch enter");
    let expected = [Attribute::FullName("Alice Ng".into()), Attribute::Away("at lunch".into())];
    assert_eq!(attributes(&mut b), expected);
    change(&mut b, ALICE, |alice| alice.away = "at lunch".to_owned());
    assert!(b.screen().contains("you are away"));
    b.keys("/away enter");
    assert_eq!(attributes(&mut b), [Attribute::Away(String::new())]);
    b.keys(&format!("/name_{} enter", "x".repeat(65)));
    assert_eq!(b.flash(), "A full name must be one line of at most 64 bytes");
    assert!(b.text().starts_with("/name xx"));
}

#[test]
fn a_bot_is_marked_beside_its_messages() {
    let mut b = with_directory();
    change(&mut b, BOB, |bob| bob.is_bot = true);
    b.say(1, BOB, 1, &["disk full"]);
    assert!(b.screen().contains("bob [bot]"), "{}", b.screen());
}

#[test]
fn the_members_of_a_large_room_show_their_presence() {
    let mut b = with_directory();
    let who: Vec<u64> = (1..=26).collect();
    b.tell(ClientEvent::Conversation(room(2, "everybody", &who, 0, 0)));
    is_online(&mut b, CAROL);
    b.keys("/switch_everybody enter f8");
    let screen = b.screen();
    assert!(screen.contains("carol ●") && screen.contains("dave ○"), "{screen}");
}

#[test]
fn me_sends_an_action() {
    let mut b = with_directory();
    b.keys("/me_restarts_db1 enter");
    assert_eq!(b.sent(), ["/me restarts db1"]);
}

#[test]
fn a_closed_conversation_stays_off_the_list_until_there_is_a_message() {
    let mut b = with_directory();
    b.keys("/close enter");
    assert!(b.model.chats.listed().is_empty());
    let mut again = Bench::cold(80, 24);
    again.model.restore(b.model.memory());
    again.talk(1, &[ALICE, BOB], 0, 0);
    again.ready(2);
    assert!(again.model.chats.listed().is_empty(), "{}", again.screen());
    again.say(1, BOB, 1, &["hello"]);
    assert_eq!(again.model.chats.listed().len(), 1);
}
