//! Whoever is addressed is told, or the writer is.

use super::*;
use rustchat_wire::message::Person;

const OPS: u64 = 7;
const CAROL: u64 = 3;
const DAVE: u64 = 4;

/// In #ops with bob. Carol and dave are in the directory.
fn in_room() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    let person = |number| {
        let mut person =
            Person { user: user(number), name: name(number).to_owned(), ..Person::default() };
        if number == CAROL {
            person.full_name = "Carol Müller".to_owned();
        }
        person
    };
    b.tell(ClientEvent::People(PeopleUpdate::Changed((ALICE..=DAVE).map(person).collect())));
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[ALICE, BOB], 0, 0)));
    b.keys("/switch_ops enter");
    b
}

/// The notices after the servers have answered that each room has this member.
fn notices(b: &mut Bench, member: &Member) -> String {
    for request in b.take_requested::<requests::FindMembers>() {
        let found = Ok(request.rooms.iter().map(|room| (*room, member.clone())).collect());
        b.answer_to(&request, found);
    }
    let all = b.model.chats.iter().flat_map(|chat| chat.notices.iter());
    all.flat_map(|notice| notice.parts.clone()).collect()
}

#[test]
fn with_old_servers_the_client_says_who_is_not_notified() {
    let outside = "Not in this conversation, and not notified: carol";
    for (has_threads, n, text, told) in [
        (false, OPS, "note: @Bob. @bob@west @alice @here `@carol` me@carol.example @14:30", ""),
        (false, OPS, "ask @Carol.", outside),
        (false, OPS, "carol: the key? @carol", outside),
        (false, 1, "@bob look", ""),
        (false, 1, "@carol", outside),
        (true, OPS, "@carol", ""),
    ] {
        let mut b = in_room();
        b.msg(Msg::HasThreads(has_threads));
        b.msg(Msg::Sent(run(n, ALICE, 1, &[text])));
        assert_eq!(notices(&mut b, &member(DAVE, RoomRole::Invited)), told, "{text}");
    }
}

#[test]
fn an_edit_that_adds_a_mention_is_pointed_out() {
    let mut b = in_room();
    let first = run(OPS, ALICE, 1, &["@bbo @dave look"]);
    let bodies = vec![Body::edit("@bob @dave look", first.id(0))];
    b.tell(ClientEvent::Messages(first));
    b.msg(Msg::Sent(Run { bodies, ..run(OPS, ALICE, 2, &[]) }));
    assert!(b.screen().contains("An edit tells nobody: mention bob in"), "{}", b.screen());
}

#[test]
fn the_servers_are_asked_about_a_room_whose_members_are_not_loaded() {
    let mut b = in_room();
    let mut large = room(8, "oncall", &Vec::from_iter(1..=25), 0, 0);
    large.members.clear();
    b.tell(ClientEvent::Conversation(large));
    b.keys("/whois_bob enter");
    assert_eq!(notices(&mut b, &member(BOB, RoomRole::Member)), "bob · in #oncall #ops");
}

#[test]
fn completion_makes_a_mention_in_a_message_for_a_room() {
    for (typed, completed) in [
        ("bo", "@bob "),
        ("ask_mull", "ask @carol "),
        ("/me_asks_b", "/me asks @bob "),
        ("`su_b", "`su bob "),
        ("/msg_dave_ask_b", "/msg dave ask bob "),
    ] {
        let mut b = in_room();
        b.keys(&format!("{typed} tab"));
        assert_eq!(b.text(), completed);
    }
}

#[test]
fn a_writer_who_is_in_a_thread_or_elsewhere_is_told_there() {
    for (keys, told) in
        [("/thread enter", "/invite carol invites"), ("/switch_bob enter", "/invite carol #ops")]
    {
        let mut b = in_room();
        b.say(OPS, BOB, 1, &["who has the key?"]);
        b.keys(keys);
        let text = "carol is not in #ops.".to_owned();
        let invitees = vec!["carol".to_owned()];
        b.tell(ClientEvent::Unnotified { conversation: conversation(OPS), text, invitees });
        assert!(notices(&mut b, &member(BOB, RoomRole::Member)).contains("carol is not in #ops."));
        assert!(b.flash().contains(told), "{}", b.screen());
    }
}
