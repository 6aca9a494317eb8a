//! Scripts of keys, and what they do to the model.

use super::*;

#[test]
fn enter_sends_and_a_paste_never_does() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n hello enter");
    assert_eq!(b.sent(), ["hello"]);
    assert_eq!(b.text(), "");
    let fifty = "line\n".repeat(50);
    b.msg(Msg::Paste(fifty.clone()));
    assert_eq!(b.sent(), Vec::<String>::new());
    assert_eq!(b.text(), fifty);
    b.keys("enter");
    assert_eq!(b.sent(), [fifty.trim_end()], "no empty line at the end");
    b.keys("enter");
    assert_eq!(b.sent(), Vec::<String>::new(), "nothing is not sent");
    b.keys("a alt+enter b ctrl+j c enter");
    assert_eq!(b.sent(), ["a\nb\nc"]);
}

#[test]
fn mistyped_commands_are_not_sent_to_people() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n /mgs_bob_hi enter");
    assert_eq!(b.flash(), "No command /mgs. F1 lists them; to send this as text, start with //");
    assert_eq!(b.text(), "/mgs bob hi");
    b.keys("ctrl+u _/quit enter");
    assert!(b.flash().contains("Space before the slash"), "{}", b.flash());
    assert_eq!((b.sent(), b.text()), (vec![], " /quit"));
    b.keys("enter");
    assert_eq!(b.sent(), [" /quit"]);
    b.keys("//etc/hosts enter");
    assert_eq!(b.sent(), ["/etc/hosts"]);
    b.keys("/MSG_Bob_hi enter");
    assert_eq!(b.sent(), ["hi"]);
}

#[test]
fn text_without_a_conversation_stays_with_a_hint() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("hello enter");
    assert_eq!(b.flash(), "No conversation is open. /msg NAME starts one");
    assert_eq!((b.sent(), b.text()), (vec![], "hello"));
}

fn named(name: &str) -> Recipient {
    Recipient::Named(name.to_owned())
}

/// The texts written since the last call, with their recipients.
fn written(b: &mut Bench) -> Vec<(Recipient, String)> {
    let written = b.effects.iter().filter_map(|effect| match effect {
        Effect::Write { to, bodies, .. } => {
            let texts: Vec<String> = bodies.iter().map(body_text).collect();
            Some((to.clone(), texts.join("|")))
        }
        _ => None,
    });
    let written = written.collect();
    b.effects.clear();
    written
}

fn title(b: &Bench) -> &str {
    &b.model.chats.current().unwrap().title
}

#[test]
fn somebody_new_can_be_written_to_at_once() {
    for online in [true, false] {
        let mut b = Bench::cold(80, 24);
        if online {
            b.ready(2);
        }
        b.keys("/msg_@Carol_hi_there enter");
        assert_eq!(title(&b), "carol");
        let asked = |b: &Bench| !b.requested::<requests::Lookup>().is_empty();
        assert_eq!(asked(&b), online);
        assert_eq!(written(&mut b), [(named("carol"), "hi there".to_owned())]);
        b.write(named("carol"), 1, "hi there");
        b.keys("and_more enter");
        assert_eq!(written(&mut b), [(named("carol"), "and more".to_owned())]);
        b.write(named("carol"), 2, "and more");
        assert_eq!(b.model.chats.unsent(), UnsentCounts { waiting: 2, failed: 0 });
        assert!(b.screen().contains("│ 2 queued"), "{}", b.screen());
        b.ready(2);
        // Carol's conversation may be here already, or arrive with the first message.
        b.commit(7, 1, 1);
        b.talk(7, &[ALICE, 3], 1, 0);
        assert_eq!(b.model.chats.len(), 1);
        let unsent = UnsentCounts { waiting: 1, failed: 0 };
        assert_eq!((title(&b), b.model.chats.unsent()), ("carol", unsent));
        b.keys("third enter");
        let to = Recipient::Known(Target::Conversation(conversation(7)));
        assert_eq!(written(&mut b), [(to, "third".to_owned())]);
    }
    let mut b = Bench::new(80, 24, 0);
    b.keys("/msg_Bob@East_hi enter");
    assert_eq!(written(&mut b), [(named("bob@east"), "hi".to_owned())]);
    b.keys("/msg_b#d enter");
    assert!(b.flash().contains("'#'"), "{}", b.flash());
    b.keys("ctrl+u /msg enter");
    assert!(b.flash().contains("the name is missing"), "{}", b.flash());
}

#[test]
fn a_message_written_offline_is_sent_later_and_says_so() {
    let mut b = Bench::cold(80, 24);
    for _ in 0..7 {
        b.after(1_000);
    }
    b.keys("/msg_bob_hi enter");
    assert_eq!(b.flash(), "Offline: your message to bob is sent when a server answers");
    assert_eq!(written(&mut b), [(named("bob"), "hi".to_owned())]);
}

#[test]
fn an_unknown_name_returns_the_text_to_the_input() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1 /msg_carrol_hi enter");
    assert_eq!(b.sent(), ["hi"]);
    b.write(named("carrol"), 1, "hi");
    b.refuse(1, Refusal::NoSuchUser);
    assert_eq!((b.flash(), b.text()), ("No user carrol", "/msg carrol hi"));
    b.assert_requested(&requests::Withdraw(vec![LocalId(1)]));
    b.waiting.clear();
    b.withdrawn(&[1], 0, None);
    assert_eq!(b.flash(), "No user carrol");
    b.keys("ctrl+u no enter");
    assert_eq!(b.sent(), Vec::<String>::new());
    b.keys("ctrl+u alt+1");
    assert_eq!(b.model.chats.len(), 1, "it was never there");
}

#[test]
fn no_answer_moves_what_is_being_typed() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n /msg_carol enter for_carol");
    b.keys("alt+1 for_bob");
    let found = |number, name: &str| {
        Ok(rustchat_client_core::FoundUser {
            user: user(number),
            name: name.into(),
            conversation: None,
        })
    };
    b.answer::<requests::Lookup>(found(3, "carol"));
    b.say(1, BOB, 1, &["news"]);
    assert_eq!((title(&b), b.text()), ("bob", "for bob"));
    b.keys("alt+2");
    assert_eq!((title(&b), b.text()), ("carol", "for carol"));
    // A conversation with the same user arrives before the answer.
    b.keys("ctrl+u /msg_dave enter for_dave");
    b.talk(5, &[ALICE, 4], 0, 0);
    b.answer::<requests::Lookup>(found(4, "dave"));
    assert_eq!((title(&b), b.text()), ("dave", "for dave"));
    assert_eq!(b.model.chats.len(), 3);
}

#[test]
fn drafts_and_history_are_there_after_a_restart() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("for_nobody alt+1 sent enter draft /msg enter");
    b.keys("ctrl+u draft");
    assert!(!b.effects.iter().any(|e| matches!(e, Effect::Remember(_))), "while typing goes on");
    b.after(500);
    let saved = b.effects.iter().rev().find_map(|effect| match effect {
        Effect::Remember(memory) => Some(memory.clone()),
        _ => None,
    });
    let mut b = Bench::cold(80, 24);
    b.model.restore(saved.expect("typing has stopped"));
    assert_eq!(b.text(), "for nobody");
    // No server has answered yet.
    b.keys("alt+1");
    assert_eq!((title(&b), b.text()), ("bob", "draft"));
    b.keys("up up");
    assert_eq!(b.text(), "sent");
    b.ready(2);
    b.talk(1, &[ALICE, BOB], 0, 0);
    assert_eq!(b.model.chats.len(), 1);
    b.keys("down down");
    assert_eq!(b.text(), "draft");
}

#[test]
fn a_waiting_message_can_be_taken_back() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1");
    for (number, text) in [(1, "one"), (2, "two"), (3, "three")] {
        b.queue(1, number, text);
    }
    let withdrawn = |b: &mut Bench| b.take_requested::<requests::Withdraw>().remove(0).0;
    b.keys("/edit enter");
    assert_eq!(withdrawn(&mut b), [LocalId(3)]);
    b.waiting.pop();
    b.withdrawn(&[3], 0, Some(Body::text("three")));
    assert_eq!((b.text(), b.model.chats.unsent().waiting), ("three", 2));
    b.keys("ctrl+u /discard enter");
    assert_eq!(withdrawn(&mut b), [LocalId(2)]);
    b.keys("/discard_all enter");
    assert_eq!(withdrawn(&mut b), [LocalId(1), LocalId(2)]);
    b.withdrawn(&[2], 1, None);
    assert_eq!(b.flash(), "1 message removed; 1 message may have arrived");
}

#[test]
fn every_conversation_keeps_its_own_draft_and_history() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.keys("alt+1 to_bob alt+2 to_carol enter draft alt+1");
    assert_eq!(b.text(), "to bob");
    b.keys("up");
    assert_eq!(b.text(), "to bob", "carol's history is not bob's");
    b.keys("alt+2");
    assert_eq!(b.text(), "draft");
    b.keys("up");
    assert_eq!(b.text(), "to carol");
    b.keys("down");
    assert_eq!(b.text(), "draft");
    assert!(b.screen().contains(" 1 bob             ✎"), "{}", b.screen());
}

#[test]
fn ctrl_c_clears_then_asks_then_quits() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n text ctrl+c");
    assert_eq!((b.text(), b.effects.contains(&Effect::Quit)), ("", false));
    b.queue(1, 1, "waits");
    b.keys("ctrl+c");
    assert!(b.flash().starts_with("Press Ctrl+C again to quit. 1 message waits"), "{}", b.flash());
    b.after(2_001);
    assert_eq!(b.flash(), "", "it is not so any more");
    b.keys("ctrl+d");
    assert!(!b.effects.contains(&Effect::Quit), "too late for a second key");
    b.keys("x enter ctrl+c");
    assert!(!b.effects.contains(&Effect::Quit), "something else was done since");
    b.keys("ctrl+d");
    assert!(b.effects.contains(&Effect::Quit));
}

#[test]
fn moving_through_conversations() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.talk(3, &[ALICE, 4], 0, 0);
    for (keys, title) in [
        ("ctrl+n", "bob"),
        ("ctrl+n", "carol"),
        ("alt+down ctrl+n", "bob"),
        ("ctrl+p", "dave"),
        ("alt+2", "carol"),
        ("alt+/", "dave"),
        ("alt+7", "dave"),
        ("/switch_car enter", "carol"),
        ("/switch_1 enter", "bob"),
        ("/switch_nobody enter", "bob"),
    ] {
        b.keys(keys);
        assert_eq!(b.model.chats.current().unwrap().title, title, "{keys}");
    }
    assert!(b.flash().contains("No conversation \"nobody\""), "{}", b.flash());
}

#[test]
fn tab_goes_to_the_oldest_unread_and_completes_what_is_written() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.keys("tab");
    assert_eq!(b.flash(), "No unread messages");
    b.say(2, 3, 1, &["newer"]);
    b.say(1, BOB, 1, &["older"]);
    let carol = b.model.chats.iter_mut().find(|chat| chat.title == "carol").unwrap();
    let mut later = carol.messages.get(&Seq(1)).unwrap().clone();
    later.at_ms += 5;
    carol.messages.add(Seq(1), later);
    b.keys("tab");
    assert_eq!(b.model.chats.current().unwrap().title, "bob");
    b.keys("tab");
    assert_eq!(b.model.chats.current().unwrap().title, "carol");
    b.keys("/ms tab ca tab hi enter");
    assert_eq!(b.sent(), ["hi"]);
    b.keys("/re tab");
    let fits = ["/react", "/read", "/reconnect", "/reload", "/reply", "/retry"];
    assert_eq!((b.text(), &words(&b)[..]), ("/re", &fits[..]));
}

#[test]
fn a_text_that_is_too_long_is_sent_as_several_messages() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    let line = "é".repeat(499);
    let text = vec![line.as_str(); 30].join("\n");
    b.msg(Msg::Paste(text.clone()));
    let offer = "It can be sent as 2 messages, or ctrl+v attaches it as a file";
    assert_eq!(b.flash(), format!("Too long: 29.3 KB, the limit is 16 KB. {offer}"));
    b.keys("tab");
    assert_eq!(b.sent(), Vec::<String>::new(), "nothing was offered yet");
    assert!(b.screen().contains("│ 29.3 KB / 16 KB"), "{}", b.screen());
    for before in ["enter", "x enter"] {
        b.keys(before);
        let asked = "the limit is 16 KB: Enter sends 2 messages, Tab sends it folded";
        assert!(b.flash().contains(asked), "{}", b.flash());
        assert_eq!(b.sent(), Vec::<String>::new());
    }
    b.keys("enter");
    assert_eq!(b.sent().join("\n"), text + "x");
    assert_eq!((b.text(), b.flash()), ("", ""));
    b.keys("/msg_carol_");
    b.msg(Msg::Paste("word ".repeat(4_000)));
    b.keys("enter enter");
    assert_eq!((b.sent().len(), title(&b)), (2, "carol"));
}

#[test]
fn an_oversized_paste_is_refused_without_a_conversation() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("draft");
    b.msg(Msg::Paste("x".repeat(1_000_000)));
    assert_eq!(b.flash(), "Not pasted: the message would have 976.6 KB, the limit is 128 KB");
    assert_eq!(b.text(), "draft");
}

#[test]
fn a_failed_message_can_be_sent_again_or_dropped() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n /retry enter");
    assert_eq!((b.flash(), b.text()), ("No failed messages here", ""));
    for number in 1..=3 {
        b.queue(1, number, "lost");
    }
    b.refuse(1, Refusal::NotMember);
    b.refuse(2, Refusal::NotMember);
    assert!(b.screen().contains("! lost"), "{}", b.screen());
    assert!(b.screen().contains("▸ not sent: you are not a member"), "{}", b.screen());
    assert_eq!(b.model.chats.unsent(), UnsentCounts { waiting: 1, failed: 2 });
    b.keys("/retry enter /discard enter");
    let failed = vec![LocalId(1), LocalId(2)];
    b.assert_requested(&requests::Retry(failed.clone()));
    b.assert_requested(&requests::Withdraw(failed.clone()));
    let withdrawn = requests::Withdrawn { taken: failed, had_failed: true, late: 0, last: None };
    b.answer::<requests::Withdraw>(Ok(withdrawn));
    assert_eq!(b.flash(), "2 failed messages removed");
}

#[test]
fn a_text_that_did_not_reach_the_disk_comes_back() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    let chat = b.model.chats.open_key().unwrap();
    b.keys("next");
    let why = rustchat_client_core::ClientError::State("disk full".into());
    b.msg(Msg::NotSent { chat, bodies: vec![Body::text("dear bob")], why });
    assert_eq!(b.text(), "dear bob\nnext");
    assert_eq!(b.flash(), "Not sent, the text is kept here: disk full");
}

#[test]
fn the_help_opens_scrolls_and_closes_and_typing_filters_it() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("f1");
    assert!(b.screen().contains("Main keys"), "{}", b.screen());
    b.keys(&"pgdn ".repeat(20));
    assert!(b.screen().contains("saved by most servers"), "{}", b.screen());
    b.keys("esc");
    assert!(b.model.overlays.front().is_none());
    b.keys("/help enter lift enter");
    assert!(b.screen().contains("/unban") && !b.screen().contains("Main keys"), "{}", b.screen());
}

#[test]
fn every_key_of_the_help_does_something() {
    use crate::editor::Edit;
    for binding in keymap::BINDINGS {
        let mut b = Bench::new(80, 24, 40);
        b.talk(2, &[ALICE, 3], 40, 0);
        let texts = vec!["word"; 40];
        b.say(1, BOB, 1, &texts);
        b.say(2, 3, 1, &texts);
        b.keys("alt+2 alt+1 sent enter one_two left alt+enter");
        b.model.input.cut = "cut".into();
        match binding.action {
            keymap::Action::Complete | keymap::Action::Interrupt => b.keys("ctrl+c"),
            keymap::Action::Down | keymap::Action::Edit(Edit::CutToEnd) => b.keys("up"),
            keymap::Action::Bottom
            | keymap::Action::LineDown
            | keymap::Action::PageDown
            | keymap::Action::Escape => b.keys("pgup pgup"),
            keymap::Action::End => b.keys("left left home"),
            keymap::Action::Edit(Edit::LineEnd) => b.keys("home"),
            keymap::Action::Edit(Edit::Right | Edit::WordRight) => b.keys("home"),
            keymap::Action::Edit(Edit::LineStart | Edit::CutToStart) => b.keys("end"),
            keymap::Action::FirstUnread => b.keys("alt+2 ctrl+end"),
            keymap::Action::Nth(_) => b.keys("alt+2"),
            keymap::Action::CodeLeft | keymap::Action::CodeRight => {
                b.say(1, BOB, 41, &[&format!("```\n{}\n```", "code ".repeat(40))]);
                b.keys("shift+right");
            }
            _ => {}
        }
        let state = |b: &Bench| {
            let chat = b.model.chats.current().map(|c| {
                (c.key, c.viewport.scroll, c.viewport.code_column, c.viewport.selection.clone())
            });
            let editor = b.model.editor();
            let text = (editor.text().to_owned(), editor.before_cursor().len());
            let model = &b.model;
            let over = (model.overlays.clone(), model.flash.clone());
            (chat, text, over, model.settings.panes, b.effects.len())
        };
        let before = state(&b);
        b.keys(binding.keys[0]);
        assert_ne!(before, state(&b), "{:?}", binding.keys);
    }
}
