//! Typed and pasted text arrives whole, whatever was done before.

use super::*;
use crate::chat::effect::{DisplayChange, FileEffect};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::pager::Pager;
use crate::chat::model::viewer::Viewed;
use crate::chat::msg::FileMsg;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rustchat_chat::scripts::seeds;
use rustchat_client_core::ClientError;

const OPS: u64 = 7;
/// The character of each shortcut begins one of them.
const SENTENCES: [&str; 18] = [
    "please do not restart db1",
    "restart db1 now",
    "Restart db2 too",
    "every disk is full",
    "do not deploy",
    "yes go ahead",
    "ok, seen it",
    "the disk is full",
    "it is back again",
    "use the replica",
    "very slow today",
    "stop the rollback",
    "just keep it",
    "kill the job",
    "xfs is damaged",
    "quick question",
    "+1 from me",
    "^ that one",
];
const TEXTS: [&str; 4] =
    ["hello", "[file: db.log, 3 B]", "https://a.example https://b.example", "@alice look"];

fn in_room() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[ALICE, BOB], 0, 0)));
    b.post(OPS, ALICE, 1, vec![Body::text(TEXTS[1])]);
    b.keys("/switch_ops enter");
    b.effects.clear();
    b
}

fn type_with_gaps(b: &mut Bench, text: &str, mut gap_ms: impl FnMut() -> u64) {
    for c in text.chars() {
        b.msg(Msg::Key(KeyCode::Char(c).into()));
        b.after(gap_ms());
    }
}

/// Answers the requests that fill lists and the viewer.
fn answer(b: &mut Bench) {
    for effect in std::mem::take(&mut b.effects) {
        let listed = |title| room(9, title, &[BOB, 3], 0, 0);
        if let Some(request) = as_request::<requests::Rooms>(&effect) {
            b.answer_to(request, Ok(["infosec", "ops", "sec", "security"].map(listed).into()));
        } else if let Some(request) = as_request::<requests::Members>(&effect) {
            b.answer_to(request, Ok(listed("").members));
        } else if let Some(request) = as_request::<requests::Collect>(&effect) {
            b.answer_to(request, Ok(vec![run(OPS, BOB, 1, &["hi"])]));
        }
        b.msg(match effect {
            Effect::File(FileEffect::View(Some(message))) => {
                let content = Viewed::Text(Pager::new("no space left", false));
                Msg::File(FileMsg::Content { message, content })
            }
            _ => continue,
        });
    }
}

fn step(b: &mut Bench, rng: &mut impl RngExt) {
    let was_selecting = b.model.is_selecting();
    let mut may_select = was_selecting;
    match rng.random_range(0..12) {
        0..=2 => {
            let binding = keymap::BINDINGS.choose(rng).unwrap();
            may_select |= binding.action == keymap::Action::Select;
            b.keys(binding.keys[0]);
        }
        3 | 4 => {
            may_select = true;
            b.keys("ctrl+o");
        }
        5 | 6 if was_selecting || b.model.overlays.viewer().is_some() => {
            let letter = *b"ycosred=tpinxjk".choose(rng).unwrap();
            may_select |= b"dxjk".contains(&letter);
            b.keys(&format!("alt+{}", char::from(letter)));
        }
        5..=7 if b.text().is_empty() && !b.model.overlays.has(Layer::Menu) => {
            let commands = ["who", "pins", "queue", "people", "inspect", "thread", "view", "topic"];
            b.keys(&format!("/{} enter", commands.choose(rng).unwrap()));
        }
        8 => {
            let click = MouseEventKind::Down(MouseButton::Left);
            let kind = *[click, click, MouseEventKind::ScrollUp].choose(rng).unwrap();
            let column = rng.random_range(0..40);
            let row = rng.random_range(0..8);
            may_select &= kind != click || b.model.overlays.has(Layer::Menu);
            b.msg(Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }));
        }
        9 => b.queue(OPS, 1, "waiting"),
        _ => arrive(b, rng),
    }
    assert!(may_select || !b.model.is_selecting(), "{}", b.screen());
    answer(b);
}

fn arrive(b: &mut Bench, rng: &mut impl RngExt) {
    let n = *[1, OPS].choose(rng).unwrap();
    let seq = b.model.chats.by_id_mut(conversation(n)).unwrap().last_seq.0 + 1;
    b.say(n, *[ALICE, BOB].choose(rng).unwrap(), seq, &[*TEXTS.choose(rng).unwrap()]);
}

/// The text of the field in front.
fn field(b: &Bench) -> &str {
    match b.model.overlays.front() {
        Some(Overlay::Help(help)) => help.filter.text(),
        Some(Overlay::List(list)) => list.filter.text(),
        Some(Overlay::Viewer(viewer)) => match &viewer.content {
            Viewed::Text(pager) => &pager.query,
            _ => "",
        },
        _ => b.text(),
    }
}

#[test]
fn after_any_steps_a_sentence_is_sent_whole_or_stands_whole_in_a_field() {
    seeds(400, |rng| {
        let mut b = in_room();
        for _ in 0..rng.random_range(1..10) {
            step(&mut b, rng);
        }
        b.after(4_000);
        if b.model.editor().is_command() || b.text().starts_with(':') {
            // The sentence would continue a command or a reaction that stands in the input.
            b.model.editor_mut().clear();
            b.model.chats.current_mut().unwrap().draft.cancel_change();
        }
        let before = b.screen();
        assert_eq!(
            before.contains("SELECT ·"),
            b.model.is_selecting() && !b.model.overlays.has(Layer::FullScreen),
            "{before}"
        );
        let has_menu = b.model.overlays.has(Layer::Menu);
        let is_covered =
            b.model.overlays.has(Layer::FullScreen) || b.model.overlays.has(Layer::Search);
        let open = b.model.chats.open_key();
        b.effects.clear();

        let sentence = *SENTENCES.choose(rng).unwrap();
        let pace_ms = *[0, 100, 200, 600].choose(rng).unwrap();
        if rng.random_bool(0.2) {
            b.msg(Msg::Paste(sentence.to_owned()));
        } else {
            for half in <[&str; 2]>::from(sentence.split_at(rng.random_range(1..6))) {
                type_with_gaps(&mut b, half, || rng.random_range(pace_ms..=2 * pace_ms));
                arrive(&mut b, rng);
            }
        }
        b.keys("enter");

        let context = format!("{sentence:?} at {pace_ms} ms after\n{before}\n{:?}", b.effects);
        let is_harmless = |effect: &Effect| match effect {
            Effect::Write { chat, .. } => Some(*chat) == open && !is_covered,
            Effect::Writing(_)
            | Effect::Remember(_)
            | Effect::Mark { .. }
            | Effect::Search(_)
            | Effect::Display(DisplayChange::Title(_) | DisplayChange::Notify(_)) => true,
            _ => {
                as_request::<requests::Examine>(effect).is_some()
                    || as_request::<requests::Rooms>(effect).is_some()
            }
        };
        let is_rest_unchanged =
            b.effects.iter().all(is_harmless) && b.model.chats.open_key() == open;
        let sent = b.sent();
        assert!(sent.iter().all(|text| text.contains(sentence)), "{context}");
        assert!(is_rest_unchanged, "{context}");
        if has_menu {
            assert!(sent.is_empty() && b.model.overlays.has(Layer::Menu), "{context}");
        } else {
            assert!(sent.len() == 1 || field(&b).contains(sentence), "{context}");
        }
    });
}

#[test]
fn a_selection_takes_no_letter_at_any_typing_speed() {
    for sentence in SENTENCES {
        for pause_ms in [0, 500, 5_000] {
            let mut b = in_room();
            b.keys("ctrl+o");
            let mut gaps_ms = [pause_ms].into_iter();
            type_with_gaps(&mut b, sentence, || gaps_ms.next().unwrap_or(30));
            b.keys("enter");
            assert_eq!(b.sent(), [sentence], "after {pause_ms} ms");
        }
    }
}

#[test]
fn typing_and_pasting_filter_a_list_and_a_whole_name_comes_first() {
    for (opening, typed, pasted, opened) in [
        ("f2", "secur", "", "#security"),
        ("f2 f2", "se left tab", "c\n", "#sec"),
        ("/rooms_sec enter", "", "", "#sec"),
        ("/who enter", "", "CAR", "carol"),
        ("f1 f2 ctrl+g", "", "bob", "bob"),
    ] {
        let mut b = in_room();
        b.keys(opening);
        b.keys(typed);
        answer(&mut b);
        b.msg(Msg::Paste(pasted.to_owned()));
        b.keys("enter");
        assert_eq!(b.model.chats.current().unwrap().title, opened);
        assert_eq!(b.sent(), [""; 0]);
    }
}

#[test]
fn a_view_that_fails_while_its_field_is_typed_keeps_the_rest() {
    let mut b = in_room();
    b.keys("/who enter ca");
    b.answer::<requests::Members>(Err(ClientError::Timeout));
    b.keys("rol enter");
    assert_eq!(field(&b), "carol");
    assert!(b.screen().contains(&ClientError::Timeout.to_string()));

    b.keys("esc f12");
    answer(&mut b);
    b.keys("/time");
    b.post(OPS, ALICE, 2, vec![Body::deletion(run(OPS, ALICE, 1, &[]).id(0))]);
    assert!(!b.screen().contains("no space left"));
    b.keys("out enter");
    assert_eq!(b.sent(), [""; 0]);
    assert!(b.model.overlays.viewer().is_none());
}

#[test]
fn keys_scroll_within_a_tall_message_before_they_leave_it() {
    for (down, up, presses) in [("down", "up", 50), ("pgdn", "pgup", 4)] {
        let mut b = in_room();
        let trace: String = (1..=60).map(|line| format!("frame {line}.\n")).collect();
        b.say(OPS, BOB, 2, &[&trace]);
        b.keys("ctrl+o enter");
        assert!(!b.screen().contains("frame 60."));
        (0..presses).for_each(|_| b.keys(down));
        assert!(b.screen().contains("frame 60."), "{}", b.screen());
        b.keys(up);
        assert!(
            b.screen().contains("frame 42.") && !b.screen().contains("db.log"),
            "{}",
            b.screen()
        );
        (0..presses).for_each(|_| b.keys(up));
        assert!(b.screen().contains("db.log"), "{}", b.screen());
    }
}
