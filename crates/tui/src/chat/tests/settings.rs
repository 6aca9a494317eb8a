//! Settings, the switcher, waiting messages, and the mouse.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::model::Scroll;
use crate::chat::settings::{Clock, Settings};
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};

fn title(b: &Bench) -> &str {
    b.model.chats.current().map_or("", |chat| &chat.title)
}

/// Conversations with bob, carol and dave.
fn with_three() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.talk(3, &[ALICE, 4], 0, 0);
    b
}

#[test]
fn a_remapped_key_works_and_appears_in_the_help() {
    let mut b = with_three();
    b.model.settings.keymap.set("ctrl-t", "next").unwrap();
    b.model.settings.keymap.set("ctrl-n", "").unwrap();
    b.keys("ctrl+t");
    let first = title(&b).to_owned();
    b.keys("ctrl+n");
    assert_eq!((title(&b), b.text()), (first.as_str(), ""), "it does nothing any more");
    b.keys("f1");
    let line =
        b.screen().lines().find(|line| line.contains("next conversation")).map(str::to_owned);
    assert!(line.as_ref().is_some_and(|line| line.contains("alt+down  ctrl+t")), "{line:?}");
}

#[test]
fn settings_that_are_read_again_apply_at_once() {
    let mut b = with_three();
    b.keys("/reload enter");
    assert!(b.effects.contains(&Effect::Display(DisplayChange::Reload)));
    let settings = Settings {
        theme: Some("light".into()),
        clock: Clock::new("12h").unwrap(),
        mouse: true,
        ..Settings::default()
    };
    b.msg(Msg::Settings(Box::new(Ok(settings))));
    assert_eq!(b.flash(), "Settings reloaded");
    for change in [DisplayChange::Theme(Some("light".into())), DisplayChange::Mouse(true)] {
        assert!(b.effects.contains(&Effect::Display(change.clone())), "{change:?}");
    }
    b.msg(Msg::Settings(Box::new(Err("chat.toml:3: no".into()))));
    assert_eq!((b.flash(), b.model.settings.mouse), ("chat.toml:3: no", true), "the old ones stay");
    b.keys("alt+1");
    b.say(1, BOB, 1, &["hello"]);
    b.queue(1, 1, "hi");
    let screen = b.screen();
    assert!(screen.contains("│ bob 02:02 PM\n"), "{screen}");
    assert!(screen.contains("│ alice 02:02 PM\n"), "{screen}");
    b.keys("/theme_pink enter");
    assert!(b.flash().contains("Write /theme auto|dark"), "{}", b.flash());
}

#[test]
fn the_switcher_finds_by_a_part_of_the_name() {
    let mut b = with_three();
    b.tell(ClientEvent::Conversation(room(7, "on-call", &[ALICE, BOB], 0, 0)));
    b.keys("alt+2 ctrl+g rol");
    assert!(b.screen().contains("─ switch to: rol ─"), "{}", b.screen());
    b.keys("enter");
    assert_eq!(title(&b), "carol");
    b.keys("ctrl+g enter");
    assert_eq!(title(&b), "bob", "the last one comes first");
    b.keys("alt+g oc enter");
    assert_eq!(title(&b), "#on-call");
    b.keys("ctrl+g xy backspace backspace dav enter");
    assert_eq!((title(&b), b.text()), ("dave", ""));
    b.keys("/switch enter nobody enter");
    assert!(b.screen().contains("No match. /msg NAME starts a conversation"));
    b.keys("ctrl+g esc x");
    assert_eq!((title(&b), b.text()), ("dave", "x"));
}

#[test]
fn a_thousand_conversations_are_searched_at_once() {
    let mut b = Bench::cold(80, 24);
    for n in 0..1_000 {
        b.model.chats.add(format!("#room-{n}"));
    }
    b.keys("ctrl+g #r997 enter");
    assert_eq!(title(&b), "#room-997");
}

#[test]
fn queued_messages_can_be_read_edited_and_withdrawn() {
    let mut b = with_three();
    b.keys("/queue enter");
    assert!(b.flash().starts_with("No queued messages"), "{}", b.flash());
    b.queue(1, 1, "to bob");
    b.queue(2, 2, "to carol");
    b.after(3_600_000);
    b.queue(1, 3, "late");
    b.keys("/queue enter");
    let screen = b.screen();
    assert!(screen.contains("written 14:02 · waits here · to carol"), "{screen}");
    assert!(screen.contains("written 15:02 · waits here · late"), "{screen}");
    b.keys("down enter");
    assert_eq!(title(&b), "carol");
    b.assert_requested(&requests::Withdraw(vec![LocalId(2)]));
    b.keys("/queue enter delete");
    b.assert_requested(&requests::Withdraw(vec![LocalId(1)]));
    b.keys("/queue_drop_3 enter");
    b.assert_requested(&requests::Withdraw(vec![LocalId(3)]));
    b.withdrawn(&[2], 0, None);
    b.keys("/queue_drop_2 enter");
    assert_eq!(b.flash(), "Message 2 no longer waits. /queue lists those that do");
    b.keys("ctrl+u /queue_edit_9 enter");
    assert_eq!(b.flash(), "No message 9: the list had 3. /queue lists them again");
    // Once it is committed, it says when it was written.
    b.keys("ctrl+u alt+1");
    let ids = vec![LocalId(1)];
    let at_ms = b.model.now_ms;
    let first = run(1, ALICE, 1, &[]).id(0);
    let conversation = conversation(1);
    b.msg(Msg::Committed { ids, first, conversation, first_seq: Seq(1), at_ms });
    assert!(b.screen().contains("│ ✓ to bob  written 14:02"), "{}", b.screen());
}

#[test]
fn the_mouse_scrolls_and_opens() {
    let mut b = with_three();
    b.keys("alt+1");
    b.say(1, BOB, 1, &["word"; 60]);
    let mut mouse = |kind, column, row| {
        b.msg(Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }));
        let chat = b.model.chats.current().unwrap();
        (chat.title.clone(), chat.viewport.scroll == Scroll::Bottom)
    };
    let down = MouseEventKind::Down(MouseButton::Left);
    assert_eq!(mouse(MouseEventKind::ScrollUp, 30, 5), ("bob".into(), false));
    assert_eq!(mouse(MouseEventKind::ScrollDown, 30, 5), ("bob".into(), true));
    assert_eq!(mouse(down, 30, 2), ("bob".into(), true), "in the timeline");
    assert_eq!(mouse(down, 3, 15), ("bob".into(), true), "below the list");
    assert_ne!(mouse(down, 3, 4).0, "bob");
    assert_eq!(mouse(down, 3, 3).0, "bob");
}
