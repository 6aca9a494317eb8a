//! Files: their line, what is sent when, and the viewer.

use super::*;
use crate::chat::effect::{Destination, DisplayChange, FileEffect};
use crate::chat::model::conversation::tray::Upload;
use crate::chat::model::pager::Pager;
use crate::chat::model::viewer::Viewed;
use crate::chat::msg::FileMsg;
use rustchat_chat::files::{FileInfo, FileRefusal};
use rustchat_chat::ids::MessageId;
use rustchat_testing::hostile;

/// The conversation with bob is open, and has these messages of his.
pub(super) fn with(texts: &[&str]) -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.say(1, BOB, 1, texts);
    b.keys("ctrl+n");
    b.effects.clear();
    b
}

pub(super) fn id(seq: u64) -> MessageId {
    run(1, BOB, seq, &[]).id(0)
}

impl Bench {
    pub(super) fn file_effects(&mut self) -> Vec<FileEffect> {
        let files = self.effects.drain(..).filter_map(|effect| match effect {
            Effect::File(effect) => Some(effect),
            _ => None,
        });
        files.collect()
    }

    #[track_caller]
    pub(super) fn upload(&mut self) -> Upload {
        match self.file_effects().as_slice() {
            [FileEffect::Upload { upload, .. }] => upload.clone(),
            other => panic!("{other:?}"),
        }
    }

    #[track_caller]
    pub(super) fn shows(&self, part: &str) {
        assert!(self.screen().contains(part), "{part:?} in\n{}", self.screen());
    }
}

#[test]
fn the_line_of_a_file_follows_its_caption_and_is_not_markdown() {
    let long = format!("[file: {}.png.exe, 3 B]", "x".repeat(200));
    let b = with(&["```\nnever closed\n[file: **a** `b`.log, 1.2 MiB]", &long]);
    let screen = b.screen();
    let rows: Vec<_> = screen.lines().skip_while(|row| !row.contains("never closed")).collect();
    assert!(rows[1].ends_with("  ▸ **a** `b`.log  1.2 MiB · /view 2 shows it"), "{screen}");
    assert!(rows[2].ends_with("xxx….exe  3 B"), "{screen}");
}

#[test]
#[ignore = "slow: tests/all"]
fn no_name_acts_on_the_terminal() {
    for (name, text) in hostile::texts() {
        let mut b = with(&[&format!("[file: {}, 1 B]", text.replace('\n', ""))]);
        for keys in ["", "/save", "enter", "f12"] {
            b.keys(keys);
            let acting = b.screen().chars().find(|c| *c != '\n' && hostile::acts(*c));
            assert_eq!(acting, None, "{name}");
        }
    }
}

#[test]
fn an_edit_changes_only_the_caption_and_a_copy_has_only_that() {
    for (keys, edited) in
        [("_now", "see now\n[file: a.log, 3 B]"), ("ctrl+u", "[file: a.log, 3 B]")]
    {
        let mut b = with(&[]);
        b.say(1, ALICE, 1, &["see\n[file: a.log, 3 B]"]);
        b.keys("/copy enter");
        assert!(b.effects.contains(&Effect::Display(DisplayChange::Copy("see".into()))));
        b.keys("/edit enter");
        assert_eq!(b.text(), "see");
        b.keys(&format!("{keys} enter"));
        assert_eq!(b.sent(), [edited]);
    }
}

#[test]
fn a_file_outlasts_an_edit_that_does_not_name_it_in_any_order_of_arrival() {
    let bodies = [Body::text("db1\n[file: a.log, 3 B]"), Body::edit("db2", id(1))];
    for order in [[1, 2], [2, 1]] {
        let mut b = with(&[]);
        for seq in order {
            b.post(1, BOB, seq, vec![bodies[seq as usize - 1].clone()]);
        }
        b.shows("db2");
        b.shows("▸ a.log  3 B");
        b.keys("/save enter");
        assert!(matches!(b.file_effects()[..], [FileEffect::Save { .. }]));
    }
}

#[test]
fn paths_are_completed_with_their_spaces_escaped() {
    let mut b = with(&[]);
    let mut complete = |keys: &str, asked: &str, found: &[&str]| {
        b.keys(keys);
        assert_eq!(b.take_requested::<requests::CompletePath>().pop().unwrap().0, asked);
        let paths = found.iter().map(|path| (*path).to_owned()).collect();
        b.answer::<requests::CompletePath>(paths);
        b.text().to_owned()
    };
    assert_eq!(complete("/upload_\"~/my_ tab", "~/my ", &["~/my logs/"]), r"/upload ~/my\ logs/");
    let both = ["~/my logs/äa", "~/my logs/öb"];
    assert_eq!(complete("tab", "~/my logs/", &both), r"/upload ~/my\ logs/");
    b.keys("tab tab enter it's_full enter");
    assert_eq!(b.upload().command.unwrap(), r"~/my\ logs/öb it's full");
}

#[test]
fn a_waiting_file_shows_its_progress_and_then_the_limit() {
    let mut b = with(&[]);
    let report = |b: &mut Bench, failure| {
        let to = Recipient::Named("bob".into());
        let info = FileInfo::new("a", 100, [0; 32]);
        b.files = vec![WaitingFile { id: LocalId(1), to, info, stored: 50, failure }];
    };
    report(&mut b, None);
    b.queue(1, 1, "[file: a, 100 B]");
    b.shows("▸ a  100 B ██████████░░░░░░░░░░ 50%");
    b.keys("/edit enter");
    assert!(b.requested::<requests::Withdraw>().is_empty(), "it would be lost");
    report(&mut b, Some(FileRefusal::TooLarge { limit: 64 }.into()));
    b.refuse(1, Refusal::Overloaded);
    b.shows("not sent: a file may have at most 64 B here");
    b.keys("ctrl+c ctrl+o alt+s");
    b.assert_requested(&requests::SaveUnsent { id: LocalId(1), to: Destination::Downloads });
}

#[test]
fn commands_take_the_selected_file_or_else_the_last() {
    let texts = ["[file: a, 1 B]", "[file: b, 1 B]", "see https://example.org"];
    let save = |seq, to| vec![FileEffect::Save { message: id(seq), to }];
    for (keys, expected) in [
        ("/save enter", save(2, Destination::Downloads)),
        ("ctrl+o up up /save_my_logs/ enter", save(1, Destination::Path("my logs/".into()))),
        ("ctrl+o up up alt+s", save(1, Destination::Downloads)),
        ("ctrl+o up up /open enter", save(1, Destination::Desktop)),
        ("/open_file enter", save(2, Destination::Desktop)),
        ("/open enter", Vec::new()),
        ("ctrl+o up up f12", vec![FileEffect::View(Some(id(1)))]),
    ] {
        let mut b = with(&texts);
        b.keys(keys);
        assert_eq!(b.file_effects(), expected, "{keys}");
    }
    let mut b = with(&texts[..2]);
    b.keys("/open");
    b.say(1, BOB, 3, &["[file: c, 1 B]"]);
    b.shows("Opens b");
    let mut b = with(&texts);
    b.keys("ctrl+o so");
    assert_eq!(b.text(), "so", "letters are text");
}

#[test]
fn the_viewer_takes_all_keys_and_ends_with_its_message() {
    let mut b = with(&["[file: a.log, 1 KiB]"]);
    b.keys("f12 esc");
    assert_eq!(b.file_effects(), [FileEffect::View(Some(id(1))), FileEffect::View(None)]);
    b.keys("f12");
    let text: String = (1..=100).map(|n| format!("line {n}\n")).collect();
    let content = Viewed::Text(Pager::new(&text, false));
    b.msg(Msg::File(FileMsg::Content { message: id(1), content }));
    b.keys("xyz esc /LINE_57x backspace enter");
    assert_eq!(b.screen().lines().nth(1), Some("line 57"));
    b.keys("alt+n");
    b.shows("No \"LINE 57\" below");
    b.keys("end");
    b.shows("a.log · 100%");
    b.post(1, BOB, 2, vec![Body::deletion(id(1))]);
    b.shows("The message with that file was deleted");
    assert!(!b.screen().contains("line 100") && b.text().is_empty());
}
