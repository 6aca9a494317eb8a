//! Tests the outbox on what the released programs wrote, and what they find afterwards.
//!
//! `released/*.txt` has the records of their files, in the order of writing. Both programs sent
//! "one", then "two" and "three" to a server that had stopped, and were killed. Before that, 0.2.0
//! wrote and withdrew "lost"; afterwards it wrote "four" without a connection.

use super::written::{text_of, with_boot};
use crate::outbox::Outbox;
use crate::send_queue::SendQueue;
use crate::{Recipient, WaitingState, journal};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, DeviceId};
use rustchat_chat::messages::Body;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

const FIRST: &str = include_str!("released/0.1.0.txt");
const SECOND: &str = include_str!("released/0.2.0.txt");
const TEXTS: [&str; 4] = ["one", "two", "three", "four"];
const BOB: Target = Target::Conversation(ConversationId(2));

/// The bytes of one file after the first `count` records of a release.
fn file(release: &str, name: &str, count: usize) -> Vec<u8> {
    let records = release.lines().take(count).filter_map(|line| line.strip_prefix(name));
    records.flat_map(|record| hex::decode(record.trim()).unwrap()).collect()
}

fn has(file: &[u8], text: &str) -> bool {
    file.windows(text.len()).any(|part| part == text.as_bytes())
}

fn device() -> DeviceId {
    DeviceId::parse("340c058eda3a9b240206786ff3d69d40").unwrap()
}

/// Makes a device directory, as the same boot of the machine finds it or the next one.
fn directory(outbox: &[u8], unsent: &[u8], rebooted: bool) -> tempfile::TempDir {
    let dir = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let path = dir.path().join("outbox");
    Outbox::open(&path).unwrap();
    let boot = if rebooted { vec![0; 16] } else { fs::read(&path).unwrap()[17..33].to_vec() };
    fs::write(path, with_boot(outbox, &boot)).unwrap();
    if !unsent.is_empty() {
        fs::write(dir.path().join("unsent"), unsent).unwrap();
    }
    dir
}

fn read(dir: &Path) -> Outbox {
    Outbox::read(&dir.join("outbox"), Some(dir.join("unsent"))).unwrap()
}

/// Sends everything to a cluster that has the first `known` of `TEXTS`. Returns all that it has.
fn deliver(outbox: Outbox, known: usize) -> Vec<String> {
    let mut all: Vec<_> = TEXTS[..known].iter().map(ToString::to_string).collect();
    let mut queue = SendQueue::new(outbox);
    queue.change().settle(known as u64).unwrap();
    queue.set_accepting(true);
    queue.lookups().iter().for_each(|lookup| queue.on_lookup(lookup, Ok(BOB)));
    for message in queue.take(true) {
        let index = message.number as usize - 1;
        if index == all.len() {
            all.push(text_of(&message.body));
        }
        assert_eq!(all[index], text_of(&message.body));
        queue.change().confirm(message.number).unwrap();
    }
    assert_eq!(queue.outbox().waiting(), []);
    queue.close();
    all
}

/// True if the released programs fail to read the outbox, and so do not use the device.
fn is_refused(dir: &Path) -> bool {
    fs::read(dir.join("outbox")).is_err_and(|why| why.kind() != ErrorKind::NotFound)
}

#[test]
fn the_outbox_of_the_first_release_is_continued_in_its_format() {
    let released = file(FIRST, "outbox", usize::MAX);
    for rebooted in [false, true] {
        for known in 1..=3 {
            let dir = directory(&released, &[], rebooted);
            assert_eq!(deliver(read(dir.path()).resume(device()), known), TEXTS[..3]);
        }
    }
    let to = read(directory(&released, &[], false).path()).take()[0].to;
    let dir = tempfile::tempdir().unwrap();
    let mut outbox = read(dir.path()).resume(device());
    outbox.append(to, vec![Body::text("one")]).unwrap();
    outbox.confirm(1).unwrap();
    outbox.append(to, vec![Body::text("two"), Body::text("three")]).unwrap();
    let after_start = &released[file(FIRST, "outbox", 1).len()..];
    assert!(fs::read(dir.path().join("outbox")).unwrap().ends_with(after_start));
}

#[test]
fn the_two_files_of_the_second_release_open_whole_after_a_crash_at_any_point() {
    for count in 3..=SECOND.lines().count() {
        let unsent = file(SECOND, "unsent", count);
        let expected: Vec<_> = TEXTS.into_iter().filter(|text| has(&unsent, text)).collect();
        let whole = file(SECOND, "outbox", count);
        let sent = TEXTS.iter().filter(|text| has(&whole, text)).count();
        let confirmed = usize::from(whole.len() >= file(SECOND, "outbox", 7).len());
        let start = file(SECOND, "outbox", 1).len();
        // A power failure takes any part of the outbox, which was not synced.
        let cuts = (start..=whole.len()).rev().step_by(13).map(|length| (length, true));
        for (length, rebooted) in cuts.chain([(whole.len(), false)]) {
            for known in confirmed..=sent {
                let dir = directory(&whole[..length], &unsent, rebooted);
                // The second process finds what the first has migrated.
                drop(read(dir.path()).resume(device()));
                assert!(!dir.path().join("unsent").exists());
                let all = deliver(read(dir.path()).resume(device()), known);
                assert_eq!(all, expected, "{count} records, {length} bytes, {known} known");
            }
        }
    }
}

#[test]
fn a_migration_that_ends_at_any_step_is_completed_by_the_next_process() {
    let outbox = file(SECOND, "outbox", usize::MAX);
    let unsent = file(SECOND, "unsent", usize::MAX);
    // A directory in the place of a draft ends the migration there.
    for draft in ["outbox.new", "outbox.guard"] {
        let dir = directory(&outbox, &unsent, true);
        fs::create_dir(dir.path().join(draft)).unwrap();
        drop(read(dir.path()).resume(device()));
        assert_eq!(fs::read(dir.path().join("outbox")).unwrap(), with_boot(&outbox, &[0; 16]));
        assert_eq!(fs::read(dir.path().join("unsent")).unwrap(), unsent);
        fs::remove_dir(dir.path().join(draft)).unwrap();
        fs::write(dir.path().join(draft), "torn").unwrap();
        assert_eq!(deliver(read(dir.path()).resume(device()), 2), TEXTS, "{draft}");
    }
    // Once the guard is there, `unsent` no longer counts, even if it was not removed.
    let dir = directory(&outbox, &unsent, true);
    let mut migrated = read(dir.path()).resume(device());
    let four = migrated.waiting().pop().unwrap();
    assert_eq!((four.id.0, four.to, four.state), (5, Recipient::from("bob"), WaitingState::Held));
    migrated.withdraw(four.id).unwrap();
    fs::write(dir.path().join("unsent"), &unsent).unwrap();
    assert_eq!(deliver(read(dir.path()).resume(device()), 2), TEXTS[..3]);
    assert_eq!(read(dir.path()).waiting(), []);
}

#[test]
fn the_second_release_may_have_ended_while_it_renumbered() {
    let unsent = file(SECOND, "unsent", usize::MAX);
    let dir = directory(&file(SECOND, "outbox", usize::MAX), &unsent, false);
    assert_eq!(deliver(read(dir.path()).resume(DeviceId([9; 16])), 0), TEXTS[1..]);
}

#[test]
fn released_programs_cannot_open_the_outbox_while_written_messages_wait() {
    let dir = tempfile::tempdir().unwrap();
    let mut outbox = read(dir.path()).resume(device());
    outbox.append(BOB, vec![Body::text("one")]).unwrap();
    assert!(!is_refused(dir.path()));
    outbox.write(&"bob".into(), vec![Body::text("two")], 1, None).unwrap();
    assert!(is_refused(dir.path()));
    outbox.close().unwrap();
    assert!(is_refused(dir.path()));
    assert_eq!(deliver(read(dir.path()).resume(device()), 0), TEXTS[..2]);
    let records = journal::parse(fs::read(dir.path().join("outbox")).unwrap().into());
    assert!(records.payloads.iter().map(|record| record[0]).eq([1, 4]), "started and closed");
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}
