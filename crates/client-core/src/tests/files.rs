//! Tests the files in the outbox, across restarts.

use crate::outbox::{Outbox, SpooledFile};
use crate::send_queue::SendQueue;
use crate::{FileError, LocalId, Recipient, WaitingState};
use rustchat_chat::command::Target;
use rustchat_chat::files::{FileInfo, FileRefusal, UploadId};
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use std::path::Path;

const TO: Recipient = Recipient::Known(Target::Conversation(ConversationId(2)));
const UPLOAD: UploadId = UploadId([7; 16]);
const TEXT: &str = "see\n[file: a, 9 B]";

/// The queue of a new process, which is connected.
fn start(dir: &Path) -> SendQueue {
    let mut queue = SendQueue::new(Outbox::open(&dir.join("outbox")).unwrap());
    queue.set_accepting(true);
    queue
}

fn write(queue: &mut SendQueue) -> LocalId {
    let file = SpooledFile::new(UPLOAD, FileInfo::new("a", 9, [3; 32]));
    queue.write_file(TO, Body::text(TEXT), 1, file).unwrap()
}

fn sent(queue: &mut SendQueue) -> Vec<(u64, Body)> {
    queue.take(true).into_iter().map(|message| (message.number, message.body)).collect()
}

#[test]
fn a_file_gets_its_number_after_its_upload_and_another_if_that_is_gone() {
    let dir = tempfile::tempdir().unwrap();
    let mut queue = start(dir.path());
    let id = write(&mut queue);
    assert!(std::fs::read(dir.path().join("outbox")).is_err(), "earlier releases cannot open it");
    queue.write(&TO, vec![Body::text("later")], 2).unwrap();
    assert_eq!(sent(&mut queue), [(1, Body::text("later"))]);
    queue.change().confirm(1).unwrap();
    queue.change().record_stored(id, UPLOAD, 9);
    let body = Body::of_upload(UPLOAD, TEXT, None);
    assert_eq!(sent(&mut queue), [(2, body.clone())]);

    let mut queue = start(dir.path());
    assert_eq!(sent(&mut queue), [(2, body.clone())]);
    assert_eq!(queue.outbox().waiting()[0].body, Body::text(TEXT));
    assert!(queue.due_upload().is_none());
    queue.change().refuse(2, Refusal::UploadGone);
    queue.change().confirm(2).unwrap();
    assert_eq!(sent(&mut queue), []);
    assert_eq!(queue.due_upload().unwrap().id, id);
    queue.change().record_stored(id, UPLOAD, 9);
    assert_eq!(sent(&mut queue), [(3, body)]);
    assert!(queue.take_removed_files().is_empty());
    queue.change().confirm(3).unwrap();
    assert!(!queue.take_removed_files()[0].is_withdrawn);
    assert_eq!(start(dir.path()).outbox().waiting_files(), []);
}

#[test]
fn a_refusal_keeps_its_limit_until_a_retry() {
    let dir = tempfile::tempdir().unwrap();
    let mut queue = start(dir.path());
    let id = write(&mut queue);
    let refusal = FileRefusal::TooLarge { limit: 8 };
    queue.change().fail_file(id, refusal);
    let before = queue.outbox().waiting_files();
    assert_eq!(before[0].failure, Some(FileError::Refused(refusal)));
    // The first start rewrites the journal.
    for _ in 0..2 {
        queue = start(dir.path());
        assert_eq!(queue.outbox().waiting_files(), before);
        assert!(matches!(queue.outbox().waiting()[0].state, WaitingState::Failed(_)));
        assert!(queue.due_upload().is_none());
    }
    assert!(queue.retry(id).unwrap());
    assert_eq!(start(dir.path()).outbox().waiting_files()[0].failure, None);
}

#[test]
fn a_lost_copy_is_still_known_as_that_after_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let mut queue = start(dir.path());
    let id = write(&mut queue);
    queue.change().fail_file(id, Refusal::CopyLost.into());
    assert_eq!(start(dir.path()).outbox().waiting_files()[0].failure, Some(FileError::CopyLost));
}
