//! Answers, edits, deletions and reactions, by keys and by commands.

use super::*;
use crate::chat::ids::MessageId;
use crate::client::ClientError;

/// ID of a message of the conversation with bob.
fn id(seq: u64) -> MessageId {
    run(1, BOB, seq, &[]).id(0)
}

/// What was sent since the last call.
fn sent(b: &mut Bench) -> Vec<Body> {
    let effects = std::mem::take(&mut b.effects).into_iter();
    let bodies = effects.map(|effect| match effect {
        Effect::Write { bodies, .. } => bodies,
        _ => Vec::new(),
    });
    bodies.flatten().collect()
}

/// The conversation with bob is open. His message comes first, alice's second.
fn bench() -> Bench {
    let mut b = Bench::new(100, 24, 0);
    b.say(1, BOB, 1, &["deploy is out"]);
    b.say(1, ALICE, 2, &["thakns"]);
    b.keys("alt+1");
    b
}

#[test]
fn a_selected_message_is_answered_by_what_is_written_next() {
    let mut b = bench();
    b.keys("ctrl+o k r");
    assert!(b.screen().contains(" Answering bob: deploy is out · Esc cancels "));
    b.keys("great enter again enter");
    assert_eq!(sent(&mut b), [Body::reply("great", id(1)), Body::text("again")]);
    b.keys("ctrl+o k r a_draft esc enter");
    assert_eq!(sent(&mut b), [Body::text("a draft")]);
}

#[test]
fn an_own_message_is_edited_in_the_input_and_the_draft_comes_back() {
    let mut b = bench();
    b.keys("half ctrl+o e");
    assert_eq!(b.text(), "thakns");
    b.keys("ctrl+u thanks enter");
    assert_eq!(sent(&mut b), [Body::edit("thanks", id(2))]);
    assert_eq!(b.text(), "half");
    b.keys("ctrl+o e enter");
    assert_eq!((sent(&mut b), b.text()), (vec![], "half"), "nothing has changed");
    b.keys("ctrl+o e esc ctrl+o k e");
    assert_eq!((b.flash(), b.text()), ("Only the author can edit a message", "half"));
}

#[test]
fn a_message_is_deleted_after_a_second_key() {
    let mut b = bench();
    b.keys("ctrl+o d");
    assert!(b.flash().starts_with("Deletes \"alice: thakns\" for everybody"), "{}", b.flash());
    b.keys("k j d");
    assert!(sent(&mut b).is_empty());
    b.keys("d");
    assert_eq!(sent(&mut b), [Body::deletion(id(2))]);
    b.keys("k d d");
    assert_eq!((sent(&mut b), b.flash()), (vec![], "Only the author can delete a message"));
}

#[test]
fn a_reaction_is_named_and_the_same_one_takes_it_back() {
    let mut b = bench();
    b.keys("ctrl+o k + +1: enter");
    assert_eq!(sent(&mut b), [Body::reaction("👍", id(1))]);
    assert_eq!(b.text(), "");
    let bodies = vec![Body::reaction("👍", id(1))];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, ALICE, 3, &[]) }));
    assert!(b.screen().contains("deploy is out  [👍]"), "{}", b.screen());
    b.keys("/react_2_:thumbsup: enter");
    assert_eq!(sent(&mut b), [Body::deletion(id(3))]);
    // The colon that the input begins with may be typed again.
    b.keys("ctrl+o k + :+1: enter");
    assert_eq!(sent(&mut b), [Body::deletion(id(3))]);
    b.keys("/react_:nonsense: enter");
    assert!(b.flash().starts_with("No emoji is called"), "{}", b.flash());
    assert_eq!(b.text(), "/react :nonsense:");
}

#[test]
fn commands_name_a_message_by_its_number() {
    let mut b = bench();
    b.keys("/reply_great enter /reply_1_both enter");
    assert_eq!(sent(&mut b), [Body::reply("great", id(1)), Body::reply("both", id(2))]);
    b.keys("/edit enter");
    assert_eq!(b.text(), "thakns");
    b.keys("esc /delete_9 enter");
    assert_eq!(b.flash(), "There is no such message here");
    b.keys("ctrl+u /delete enter");
    assert_eq!((sent(&mut b), b.text()), (vec![], "/delete"));
    b.keys("enter");
    assert_eq!(sent(&mut b), [Body::deletion(id(2))]);
}

#[test]
fn a_withdrawn_answer_and_a_saved_draft_still_answer() {
    let mut b = bench();
    let edit = b.model.open.map(|chat| (chat, Body::reply("grate", id(1))));
    b.msg(Msg::Withdrawn { taken: vec![LocalId(1)], late: 0, edit });
    assert_eq!(b.text(), "grate");
    let memory = b.model.memory();
    let mut b = Bench::cold(100, 24);
    b.model.restore(memory);
    b.ready(2);
    b.talk(1, &[ALICE, BOB], 2, 0);
    b.keys("alt+1 enter");
    assert_eq!(sent(&mut b), [Body::reply("grate", id(1))]);
}

#[test]
fn a_text_that_comes_back_never_becomes_part_of_an_edit() {
    let mut b = bench();
    let chat = b.model.open.unwrap();
    b.keys("ctrl+o e");
    let why = ClientError::Refused(Refusal::Overloaded);
    b.msg(Msg::NotSent { chat, texts: vec!["lost?".into()], why });
    assert_eq!(b.text(), "thakns");
    b.keys("! enter");
    assert_eq!((sent(&mut b), b.text()), (vec![Body::edit("thakns!", id(2))], "lost?"));
    b.keys("ctrl+u ctrl+o e");
    let edit = Some((chat, Body::text("it waited")));
    b.msg(Msg::Withdrawn { taken: vec![LocalId(1)], late: 0, edit });
    b.keys("enter");
    assert_eq!(sent(&mut b), [Body::text("it waited")]);
}
