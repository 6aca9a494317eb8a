//! Attachments and drafts until they are in the outbox.

use super::files::{id, with};
use super::*;
use crate::chat::effect::FileEffect;
use crate::chat::effects::memory_file::MemoryFile;
use crate::chat::model::conversation::tray::{AttachedFiles, Blob, LocalFile, Upload};
use crate::chat::msg::{FileMsg, UploadStep};
use crate::chat::plain::printer::Printer;
use rustchat_client_core::ClientError;
use std::path::Path;

const DROPPED: &str = "see /var/log/a.log";

fn dropped() -> AttachedFiles {
    let files = vec![LocalFile::Path { path: "/var/log/a.log".into(), size: 3 }];
    AttachedFiles { files, replaced: DROPPED.into(), caption: "see ".into() }
}

fn image() -> LocalFile {
    LocalFile::Clipboard(Blob::new("image.png".into(), "pixels".into()))
}

fn answer(b: &mut Bench, attachment: AttachedFiles, problem: Option<String>) {
    b.answer::<requests::Attach>(Ok(requests::Named { attachment, problem }));
}

fn step(b: &mut Bench, upload: &Upload, step: UploadStep) {
    b.msg(Msg::File(FileMsg::Upload { id: upload.id, step }));
}

/// A chat that has read this directory, and has no server yet.
fn start(dir: &Path) -> (Bench, MemoryFile) {
    let (file, memory) = MemoryFile::open(dir);
    let mut b = Bench::cold(80, 24);
    b.model.restore(memory);
    (b, file)
}

#[test]
fn a_dropped_path_is_a_text_until_it_is_attached() {
    let mut b = with(&[]);
    b.msg(Msg::Paste(DROPPED.into()));
    b.assert_requested(&requests::Examine(DROPPED.into()));
    b.answer::<requests::Examine>(dropped());
    b.shows("ctrl+v attaches a.log (3 B); Enter sends only the path");
    b.keys("ctrl+v enter");
    assert!(b.sent().is_empty(), "Enter does not overtake the file");
    answer(&mut b, dropped(), None);
    b.shows("Attached a.log (3 B) from /var/log/\n> see");
    b.keys("esc enter");
    assert_eq!(b.sent(), [DROPPED]);
    answer(&mut b, dropped(), None);
    b.keys("next enter");
    assert_eq!(b.sent(), ["next"], "a late answer attaches nothing");
}

#[test]
fn after_a_path_that_fails_only_a_second_key_takes_the_clipboard() {
    let mut b = with(&[]);
    b.keys("see_/var");
    for expected in ["see /var", ""] {
        b.keys("ctrl+v");
        assert!(
            matches!(&b.take_requested()[..], [requests::Attach { text, .. }] if text == expected)
        );
        answer(&mut b, AttachedFiles::default(), Some("/var is a directory".into()));
        b.shows("Not attached: /var is a directory");
    }
}

#[test]
fn a_long_paste_becomes_a_file_and_survives_a_failure() {
    for (lines, keys) in [(2_000, "ctrl+v"), (500_000, "")] {
        let mut b = with(&["why?"]);
        b.keys("/reply enter");
        b.msg(Msg::Paste("a log line\r".repeat(lines)));
        b.keys(keys);
        assert_eq!((b.file_effects(), b.text()), (Vec::new(), ""));
        b.keys("because enter");
        let upload = b.upload();
        let name = "paste-20261123-140200.txt".to_owned();
        let data = "a log line\n".repeat(lines).into();
        assert!(upload.files == [LocalFile::Paste(Blob::new(name, data))]);
        assert_eq!((upload.caption.as_str(), &upload.answers), ("because", &id(1).to_string()));
        step(&mut b, &upload, UploadStep::Failed("full".into()));
        b.msg(Msg::SaveFailed("full".into()));
        assert_eq!(b.flash(), "Not sent: full. Drafts cannot be saved: full");
        b.keys("enter");
        assert!(Upload { id: upload.id, ..b.upload() } == upload);
    }
}

#[test]
fn the_sender_of_an_archive_is_told_that_gps_data_may_remain() {
    let mut b = with(&[]);
    let archive = LocalFile::Path { path: "/tmp/trip.zip".into(), size: 3 };
    for file in [image(), archive] {
        b.keys("ctrl+v");
        answer(&mut b, AttachedFiles::of(file), None);
    }
    b.effects.clear();
    b.keys("enter");
    let upload = b.upload();
    step(&mut b, &upload, UploadStep::Stored(None));
    assert!(!b.screen().contains("GPS"));
    step(&mut b, &upload, UploadStep::Stored(Some("GPS data may remain in trip.zip".into())));
    b.shows("GPS data may remain in trip.zip");
}

#[test]
fn a_file_that_fails_does_not_join_the_next_message() {
    let mut b = with(&[]);
    b.msg(Msg::Paste(format!("{DROPPED}both")));
    b.keys("ctrl+v");
    answer(&mut b, dropped(), None);
    b.keys("ctrl+v");
    answer(&mut b, AttachedFiles::of(image()), None);
    b.effects.clear();
    b.keys("enter next");
    let upload = b.upload();
    assert_eq!(upload.caption, "see both");
    b.shows("Reading a.log and 1 more");
    step(&mut b, &upload, UploadStep::Stored(None));
    step(&mut b, &upload, UploadStep::Failed("full".into()));
    b.keys("enter");
    assert_eq!(b.sent(), ["next"]);
    b.shows("image.png not sent: full. /retry or /discard");
    b.keys("/retry enter");
    let again = b.upload();
    assert_eq!((again.files, again.caption), (vec![image()], String::new()));
    b.keys("/discard enter");
    assert_eq!(b.file_effects(), [FileEffect::Discard(again.id)]);
    assert_eq!(b.model.chats.unsent(), UnsentCounts::default());
}

#[test]
fn line_mode_names_the_files_that_an_empty_line_sends() {
    let mut b = with(&[]);
    b.model.terminal.is_plain = true;
    b.msg(Msg::Line(format!("/upload {DROPPED}")));
    let upload = b.upload();
    step(&mut b, &upload, UploadStep::Unclear(vec![dropped()]));
    let lines = Printer::default().lines(&mut b.model);
    assert!(lines.contains(&"Attached a.log (3 B) from /var/log/".to_owned()), "{lines:?}");
    b.msg(Msg::Line(String::new()));
    let upload = b.upload();
    assert_eq!((upload.files, upload.caption.as_str()), (dropped().files, "see"));
}

#[test]
fn what_was_not_stored_comes_back_as_what_it_was() {
    for body in [Body::reply("yes", id(1)), Body::edit("new", id(1)), Body::reaction("👍", id(1))]
    {
        let mut b = with(&[]);
        b.say(1, ALICE, 1, &["old"]);
        let chat = b.model.chats.open_key().unwrap();
        b.msg(Msg::NotSent { chat, bodies: vec![body.clone()], why: ClientError::Closed });
        b.keys("enter");
        let is_same = |it: &Effect| matches!(it, Effect::Write { bodies, .. } if bodies[0] == body);
        assert!(b.effects.iter().any(is_same), "{body:?}: {:?}", b.effects);
    }
}

#[test]
fn an_image_alone_is_a_draft_and_leaves_the_disk_once_it_is_sent() {
    let dir = tempfile::tempdir().unwrap();
    let mut b = with(&[]);
    b.keys("ctrl+v");
    answer(&mut b, AttachedFiles::of(image()), None);
    start(dir.path()).1.save(b.model.memory()).unwrap();

    let (mut b, mut file) = start(dir.path());
    b.shows("✎");
    b.keys("ctrl+n");
    b.shows("Attached image.png (6 B) from the clipboard");
    b.keys("enter");
    file.save(b.model.memory()).unwrap();

    let (mut b, mut file) = start(dir.path());
    b.keys("ctrl+n /retry enter");
    let upload = b.upload();
    assert_eq!(upload.files, [image()]);
    step(&mut b, &upload, UploadStep::Stored(None));
    file.save(b.model.memory()).unwrap();
    assert_eq!(std::fs::read_dir(dir.path().join("attachments")).unwrap().count(), 0);
}

#[test]
fn drafts_of_an_earlier_version_go_to_the_first_user_and_to_no_namesake() {
    let dir = tempfile::tempdir().unwrap();
    let id = conversation(5).to_string();
    let key = format!("room {}/{id}", user(ALICE).cluster);
    let old =
        serde_json::json!({"conversations": {key: {"title": "#ops", "id": id, "draft": "a"}}});
    std::fs::write(dir.path().join("screen.json"), old.to_string()).unwrap();
    let first = Some(user(ALICE));
    let later = Some(user(9));
    for (me, draft) in [(first, "a"), (None, "a+"), (later, ""), (first, "a++"), (later, "+")] {
        let (mut b, mut file) = start(dir.path());
        if let Some(me) = me {
            b.model.identify(me);
            b.tell(ClientEvent::Conversation(room(5, "ops", &[BOB], 0, 0)));
        }
        b.keys("ctrl+n");
        assert_eq!(b.text(), draft, "{me:?}");
        b.keys("+");
        file.save(b.model.memory()).unwrap();
    }
}

#[test]
fn many_files_fit_on_the_smallest_screen() {
    let mut b = with(&[]);
    b.keys("ctrl+v");
    answer(&mut b, AttachedFiles { files: vec![image(); 30], ..AttachedFiles::default() }, None);
    b.shows("and 25 more");
    b.msg(Msg::Resize(40, 8));
    b.shows("and 29 more");
    b.msg(Msg::Paste("line\n".repeat(9)));
    b.model.show_error("long ".repeat(99));
    b.shows("long");
}
