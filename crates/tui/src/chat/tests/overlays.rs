//! States in which more than one overlay is open.

use super::*;
use crate::chat::model::overlay::{Confirmation, Overlay};

/// Answers the completion of the room's name in the input.
fn offer_rooms(b: &mut Bench) {
    let result = Ok(vec![room(5, "oak", &[], 1, 1), room(6, "ops", &[], 1, 1)]);
    b.answer_to(&requests::Rooms("o".into()), result);
}

#[test]
fn closing_the_help_returns_to_the_search() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("f3 disk f1");
    assert!(b.screen().contains("Main keys"), "{}", b.screen());
    b.keys("esc");
    assert!(b.screen().contains("searching …"), "{}", b.screen());
    assert_eq!(b.text(), "disk");
}

#[test]
fn late_completions_wait_behind_the_help_or_a_list() {
    for key in ["f1", "f2"] {
        let mut b = Bench::new(80, 24, 0);
        b.keys("/join_#o tab");
        b.keys(key);
        let screen = b.screen();
        offer_rooms(&mut b);
        assert_eq!(b.screen(), screen, "{key}");
        b.keys("esc");
        assert_eq!(words(&b), ["#oak", "#ops"], "{key}");
        assert!(b.screen().contains("#oak"), "{}", b.screen());
    }
}

#[test]
fn late_completions_leave_a_question_open() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n /join_#o tab");
    let question = Confirmation::Command("/join #o".to_owned());
    b.model.overlays.open(Overlay::Confirmation(question.clone()));
    offer_rooms(&mut b);
    assert_eq!(words(&b), ["#oak", "#ops"]);
    assert_eq!(b.model.overlays.confirmation(), Some(&question));
}
