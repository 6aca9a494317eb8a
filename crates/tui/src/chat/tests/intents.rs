//! Answers, edits, deletions and reactions, by keys and by commands.

use super::*;
use rustchat_chat::ids::MessageId;
use rustchat_chat::rooms::note::Note;
use rustchat_client_core::ClientError;

/// ID of a message of the conversation with bob.
fn id(seq: u64) -> MessageId {
    run(1, BOB, seq, &[]).id(0)
}

/// The bodies sent since the last call.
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
    b.keys("ctrl+o up alt+r");
    assert!(b.screen().contains(" Answering bob: deploy is out · Esc cancels "));
    b.keys("great enter again enter");
    assert_eq!(sent(&mut b), [Body::reply("great", id(1)), Body::text("again")]);
    b.keys("ctrl+o up alt+r a_draft esc enter");
    assert_eq!(sent(&mut b), [Body::text("a draft")]);
}

#[test]
fn an_own_message_is_edited_in_the_input_and_the_draft_comes_back() {
    let mut b = bench();
    b.keys("half ctrl+o alt+e");
    assert_eq!(b.text(), "thakns");
    b.keys("ctrl+u thanks enter");
    assert_eq!(sent(&mut b), [Body::edit("thanks", id(2))]);
    assert_eq!(b.text(), "half");
    assert!(b.flash().contains("Earlier versions stay in exports"), "{}", b.flash());
    b.keys("ctrl+o alt+e enter");
    assert_eq!((sent(&mut b), b.text()), (vec![], "half"), "nothing has changed");
    b.keys("ctrl+o alt+e esc ctrl+o up alt+e");
    assert_eq!((b.flash(), b.text()), ("Only the author can edit a message", "half"));
}

#[test]
fn a_deletion_is_confirmed_by_enter_while_its_question_is_shown() {
    let mut b = bench();
    b.keys("ctrl+o alt+d");
    assert_eq!(b.flash(), "Deletes \"alice: thakns\" for everybody: Enter confirms");
    b.keys("up down enter alt+d");
    b.after(9_000);
    b.keys("enter esc /delete enter ctrl+u /delete enter ctrl+u");
    assert!(sent(&mut b).is_empty());
    b.keys("ctrl+o up alt+d");
    assert_eq!(b.flash(), "Only the author can delete a message");
    b.keys("down alt+d enter");
    assert_eq!(sent(&mut b), [Body::deletion(id(2))]);
}

#[test]
fn the_target_of_a_command_is_fixed_and_shown_while_it_is_typed() {
    for (typed, hint, body) in [
        ("react_ok", " Reacts to bob: deploy is out ", Body::reaction("ok", id(1))),
        ("reply_yes", " Answers bob: deploy is out ", Body::reply("yes", id(1))),
        ("reply_1_node", " Answers alice: thakns ", Body::reply("node", id(2))),
        ("delete_1 enter", " Deletes \"alice: thakns\"", Body::deletion(id(2))),
    ] {
        let mut b = bench();
        b.keys("/");
        b.say(1, BOB, 3, &["shall I wipe db1?"]);
        b.keys(typed);
        assert!(b.screen().contains(hint), "{}", b.screen());
        b.say(1, BOB, 4, &["or db2?"]);
        b.keys("enter /reply_no enter");
        assert_eq!(sent(&mut b), [body, Body::reply("no", id(4))]);
    }
    let mut b = bench();
    b.say(1, BOB, 3, &["https://a.example"]);
    b.keys("/open");
    b.say(1, BOB, 4, &["https://b.example"]);
    b.keys("enter");
    b.assert_requested(&requests::OpenLink("https://a.example".into()));
}

#[test]
fn pasted_text_is_sent_as_it_is() {
    for text in ["// retry\nretry(3);", "/var/log is full", "/quit", " /delete", "///"] {
        let mut b = bench();
        b.msg(Msg::Paste(text.into()));
        assert_eq!(b.text(), text);
        b.keys("home x backspace ctrl+_ ctrl+_ enter up enter");
        // Only the history has forgotten that the space was pasted.
        if text.starts_with(' ') {
            b.keys("enter");
        }
        assert_eq!(b.sent(), [text, text]);
        b.msg(Msg::Composed(Ok(text.into())));
        b.keys("enter");
        assert_eq!(b.sent(), [text]);
    }
    let mut b = bench();
    b.msg(Msg::Paste("/etc".into()));
    b.keys("home see_ enter");
    b.msg(Msg::Paste("/etc".into()));
    b.keys("ctrl+u /reply_");
    b.msg(Msg::Paste("//etc".into()));
    b.keys("enter");
    assert_eq!(sent(&mut b), [Body::text("see /etc"), Body::reply("//etc", id(1))]);
}

#[test]
fn a_deleted_message_leaves_the_history_of_every_input() {
    let mut b = Bench::new(100, 24, 0);
    b.keys("/msg_bob_hunter2 enter hunter2 enter not_hunter2 enter");
    b.say(1, ALICE, 1, &["hunter2"]);
    let saved = |b: &Bench| serde_json::to_string(&b.model.memory()).unwrap();
    assert_eq!(saved(&b).matches("hunter2").count(), 3);
    // From another device.
    let bodies = vec![Body::deletion(id(1))];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, ALICE, 2, &[]) }));
    assert_eq!(saved(&b).matches("hunter2").count(), 1);
    b.keys("up up");
    assert_eq!(b.text(), "not hunter2");
}

#[test]
fn an_owner_deletes_a_former_topic() {
    let topic = |text: &str| Note::Topic(text.into()).body();
    for keys in ["ctrl+o up alt+d enter", "/delete_topic_2 enter enter"] {
        let mut b = Bench::new(100, 24, 0);
        let mut ops = room(2, "ops", &[ALICE, BOB], 0, 0);
        ops.room.as_mut().unwrap().role = RoomRole::Owner;
        b.tell(ClientEvent::Conversation(ops));
        b.post(2, BOB, 1, vec![topic("key hunter2"), topic("what runs"), topic("")]);
        b.keys("/switch_#ops enter");
        b.keys(keys);
        assert_eq!(sent(&mut b), [Body::deletion(id(1))]);
        b.post(2, ALICE, 4, vec![Body::deletion(id(1))]);
        let screen = b.screen();
        assert!(screen.contains("topic: (deleted)") && !screen.contains("hunter2"), "{screen}");
    }
}

#[test]
fn a_sign_chooses_between_a_room_and_a_user_of_the_same_name() {
    let mut b = bench();
    b.tell(ClientEvent::Conversation(room(2, "bob", &[ALICE, BOB], 0, 0)));
    for (keys, title) in [
        ("/switch_#bob enter", "#bob"),
        ("/switch_@bob enter", "bob"),
        ("/switch_#b enter", "#bob"),
        ("ctrl+g @b enter", "bob"),
        ("ctrl+g #b enter", "#bob"),
        ("/go_@bob/1 enter", "bob"),
        ("/msg_@#bob enter", "bob"),
        ("ctrl+u /switch_bob enter", "bob"),
    ] {
        b.keys(keys);
        assert_eq!(b.model.chats.current().unwrap().title, title, "{keys}");
    }
    assert_eq!(b.flash(), "A room and a user have this name: write #bob or @bob");
}

#[test]
fn a_reaction_is_named_and_the_same_one_takes_it_back() {
    let mut b = bench();
    b.keys("ctrl+o up alt+= +1: enter");
    assert_eq!(sent(&mut b), [Body::reaction("👍", id(1))]);
    assert_eq!(b.text(), "");
    let bodies = vec![Body::reaction("👍", id(1))];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, ALICE, 3, &[]) }));
    assert!(b.screen().contains("deploy is out  [👍 1]"), "{}", b.screen());
    b.keys("/react_2_:thumbsup: enter");
    assert_eq!(sent(&mut b), [Body::deletion(id(3))]);
    // The colon that the input begins with may be typed again.
    b.keys("ctrl+o up alt+= :+1: enter");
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
    b.queue(1, 1, "grate");
    b.keys("/edit enter");
    b.withdrawn(&[1], 0, Some(Body::reply("grate", id(1))));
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
    let chat = b.model.chats.open_key().unwrap();
    b.keys("ctrl+o alt+e");
    let why = ClientError::Refused(Refusal::Overloaded);
    b.msg(Msg::NotSent { chat, bodies: vec![Body::text("lost?")], why });
    assert_eq!(b.text(), "thakns");
    b.keys("! enter");
    assert_eq!((sent(&mut b), b.text()), (vec![Body::edit("thakns!", id(2))], "lost?"));
    b.queue(1, 1, "it waited");
    b.keys("ctrl+u /edit enter ctrl+o up alt+e");
    b.withdrawn(&[1], 0, Some(Body::text("it waited")));
    b.keys("enter");
    assert_eq!(sent(&mut b), [Body::text("it waited")]);
}
