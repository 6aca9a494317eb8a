//! The actions on a message or a file, by their Alt keys and from the menu.

use super::files::{id, with};
use super::*;
use crate::chat::effect::{Destination, DisplayChange, FileEffect};
use crate::chat::model::overlay::Layer;
use crate::chat::model::pager::Pager;
use crate::chat::model::viewer::Viewed;
use crate::chat::msg::FileMsg;

fn has_copied(b: &Bench) -> bool {
    b.effects.iter().any(|effect| matches!(effect, Effect::Display(DisplayChange::Copy(_))))
}

#[test]
fn the_menu_runs_an_action_without_alt() {
    let mut b = with(&["shall I restart?"]);
    b.keys("ctrl+o ctrl+o");
    b.shows("> alt+t  reply in its thread");
    assert!(!b.screen().contains("its file"), "{}", b.screen());
    b.keys("down down down down enter");
    assert!(has_copied(&b));
    b.keys("ctrl+o ctrl+o down enter");
    b.shows("Answering bob: shall I restart?");
}

#[test]
fn text_that_is_typed_into_the_menu_neither_acts_nor_is_sent() {
    let mut b = with(&["hello"]);
    b.keys("draft ctrl+o ctrl+o");
    b.effects.clear();
    b.keys("'delete enter y enter");
    b.keys("down");
    b.msg(Msg::Paste("reply".into()));
    b.keys("enter enter");
    b.shows("Typing is ignored");
    assert!(!has_copied(&b) && b.sent().is_empty());
    b.keys("esc esc");
    assert_eq!(b.text(), "draft");
    assert!(b.model.chats.current().unwrap().draft.intent.is_none());
}

#[test]
fn a_key_that_the_user_has_bound_keeps_its_action_in_a_selection() {
    let mut b = with(&["hello"]);
    b.model.settings.keymap.set("alt+r", "rooms").unwrap();
    b.model.settings.keymap.set("f10", "select").unwrap();
    b.keys("f10 f10");
    b.shows("│         quote it in what you write next");
    assert!(!b.screen().contains("alt+r"), "{}", b.screen());
    b.keys("esc alt+r");
    b.assert_requested(&requests::Rooms(String::new()));
}

#[test]
fn in_the_viewer_letters_search_and_the_menu_saves() {
    let mut b = with(&["[file: a.log, 1 KiB]"]);
    b.keys("ctrl+o alt+o ctrl+o");
    let content = Viewed::Text(Pager::new("so quiet", false));
    b.msg(Msg::File(FileMsg::Content { message: id(1), content }));
    b.keys("esc s");
    b.after(5_000);
    b.keys("o_q");
    b.shows("Search: so q_");
    b.effects.clear();
    b.keys("enter ctrl+o up up enter");
    assert_eq!(b.file_effects(), [FileEffect::Save { message: id(1), to: Destination::Downloads }]);
}

#[test]
fn the_menu_of_a_deleted_file_runs_nothing() {
    let mut b = with(&["[file: a.log, 1 KiB]", "other"]);
    b.keys("ctrl+o /view enter ctrl+o");
    b.post(1, BOB, 3, vec![Body::deletion(id(1))]);
    b.effects.clear();
    b.keys("enter");
    assert!(b.file_effects().is_empty() && !b.model.overlays.has(Layer::Menu));
}

#[test]
fn pinning_is_offered_only_to_users_who_may_pin() {
    // Old servers do not report the right, so there the user may try.
    for (may_pin, is_offered) in [(Some(true), true), (Some(false), false), (None, true)] {
        let mut b = Bench::with_threads(0);
        let mut info = room(2, "ops", &[BOB, ALICE], 0, 0);
        info.room.as_mut().unwrap().may_pin = may_pin;
        b.tell(ClientEvent::Conversation(info));
        b.post(2, BOB, 1, vec![Body::text("hello")]);
        b.keys("ctrl+o ctrl+o");
        assert_eq!(b.screen().contains("pin it"), is_offered, "{}", b.screen());
        b.keys("esc esc /pin");
        assert_eq!(b.screen().contains("Pins bob"), is_offered, "{}", b.screen());
        b.keys("s enter");
        b.answer::<requests::Collect>(Ok(Vec::new()));
        assert_eq!(b.screen().contains("/pin pins"), is_offered, "{}", b.screen());
    }
    let mut direct = with(&["hello"]);
    direct.keys("ctrl+o ctrl+o");
    assert!(!direct.screen().contains("pin it"), "{}", direct.screen());
}
