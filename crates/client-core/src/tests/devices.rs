//! Tests devices: each process has its own, and a later process finds it and finishes its messages.

use crate::device::{Device, LastCluster};
use crate::{ClientError, WaitingState};
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Seq};
use rustchat_chat::messages::Body;
use rustchat_wire::message::DeviceCertificate;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Barrier;

const SOMEWHERE: Target = Target::Conversation(ConversationId(1));

#[test]
fn each_process_takes_the_first_free_device() {
    let state = tempfile::tempdir().unwrap();
    let take = || Device::take(state.path(), "alice", None).unwrap();
    let (first, _) = take();
    let (second, _) = take();
    assert_ne!(first.id, second.id);
    let id = first.id;
    drop(first);
    assert_eq!(take().0.id, id, "the first is free again");
    let (bob, _) = Device::take(state.path(), "bob", None).unwrap();
    assert!(bob.id != id && bob.id != second.id);
}

#[test]
fn unfinished_messages_are_taken_up_first() {
    let state = tempfile::tempdir().unwrap();
    let take = || Device::take(state.path(), "alice", None).unwrap();
    let (first, _) = take();
    let (second, mut outbox) = take();
    outbox.append(SOMEWHERE, vec![Body::text("not sent yet")]).unwrap();
    let id = second.id;
    drop((first, second, outbox));
    let (device, outbox) = take();
    assert_eq!((device.id, outbox.pending()), (id, 1));
}

#[test]
fn device_state_is_persistent_and_private() {
    let state = tempfile::tempdir().unwrap();
    let take = |cluster| Device::take(state.path(), "alice", cluster).unwrap();
    let (mut device, _) = take(None);
    device.set_token(Some(Bytes::from_static(b"\x00secret\xff"))).unwrap();
    device.bind(ClusterId([7; 16]), 1, "west").unwrap();
    device.save_positions(BTreeMap::from([(ConversationId(0x1f), Seq(12))])).unwrap();
    let id = device.id;
    let key = device.key.as_ref().unwrap().public();
    drop(device);
    let (device, _) = take(Some("west"));
    assert_eq!(device.id, id);
    assert_eq!(device.key.as_ref().unwrap().public(), key);
    assert_eq!(device.token.as_deref(), Some(&b"\x00secret\xff"[..]));
    assert_eq!(device.cluster, Some(ClusterId([7; 16])));
    assert_eq!(device.positions, BTreeMap::from([(ConversationId(0x1f), Seq(12))]));
    drop(device);
    assert_ne!(take(Some("east")).0.id, id, "it belongs to another cluster");
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        for file in ["token", "key"] {
            let file = state.path().join("alice/devices/1").join(file);
            assert_eq!(std::fs::metadata(file).unwrap().permissions().mode() & 0o777, 0o600);
        }
    }
    let (mut device, _) = take(Some("west"));
    let key = device.key.as_ref().unwrap().public();
    device.renew().unwrap();
    assert_ne!(device.key.as_ref().unwrap().public(), key, "another device, another key");
    drop(device);
    let (device, _) = take(None);
    assert!(device.id != id && device.token.is_none() && device.positions.is_empty());
}

#[test]
fn damaged_files_do_not_stop_anybody() {
    let state = tempfile::tempdir().unwrap();
    let take = || Device::take(state.path(), "alice", None).unwrap();
    let (device, mut outbox) = take();
    outbox.append(SOMEWHERE, vec![Body::text("x")]).unwrap();
    let id = device.id;
    drop((device, outbox));
    let dir = state.path().join("alice/devices/1");
    std::fs::write(dir.join("device.json"), b"").unwrap();
    let (device, outbox) = take();
    assert_eq!((device.id, outbox.pending()), (id, 1), "its id is there twice");
    drop((device, outbox));
    for file in ["device.json", "device.bak", "token", "have.json"] {
        std::fs::write(dir.join(file), b"\xff\x00{").unwrap();
    }
    std::fs::write(state.path().join("alice/known.json"), b"[]").unwrap();
    assert_eq!(LastCluster::load(state.path(), "alice"), None);
    let (device, outbox) = take();
    assert_ne!(device.id, id, "without its file its id is not known");
    assert_eq!((outbox.pending(), device.token.as_ref()), (0, None));
    assert!(dir.join("outbox.orphaned").exists(), "messages of the old id are kept aside");
    let waiting = outbox.waiting();
    assert_eq!(waiting[0].body, Body::text("x"), "and their texts are shown");
    assert!(matches!(waiting[0].state, WaitingState::Failed(_)), "nobody knows if they were sent");
}

/// Creates devices of a cluster that were in use at the same time.
fn used(state: &Path, count: usize) -> Vec<DeviceId> {
    let mut all: Vec<_> =
        (0..count).map(|_| Device::take(state, "alice", None).unwrap().0).collect();
    for device in &mut all {
        device.bind(ClusterId([7; 16]), 1, "west").unwrap();
    }
    all.iter().map(|device| device.id).collect()
}

#[test]
#[expect(clippy::disallowed_methods, reason = "threads compete for the locks")]
fn processes_that_start_together_get_the_devices_that_there_are() {
    for _ in 0..20 {
        let state = tempfile::tempdir().unwrap();
        let before = used(state.path(), 8);
        let together = Barrier::new(8);
        let now: Vec<_> = std::thread::scope(|scope| {
            let take = || {
                together.wait();
                Device::take(state.path(), "alice", None).unwrap().0
            };
            let all: Vec<_> = (0..8).map(|_| scope.spawn(take)).collect();
            all.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        let now: BTreeSet<_> = now.iter().map(|device| device.id).collect();
        assert_eq!(now, before.into_iter().collect(), "none is new, none is held twice");
    }
}

#[test]
fn a_reader_gets_its_own_device_back() {
    let state = tempfile::tempdir().unwrap();
    let known = used(state.path(), 3);
    let take = |reader| Device::take_for(state.path(), "alice", None, reader).unwrap().0;
    let log = take(Some("log"));
    let bot = take(Some("bot"));
    let ids = (log.id, bot.id);
    drop((log, bot));
    let bot = take(Some("bot"));
    let other = take(None);
    assert_eq!(other.id, known[2], "the one that has no reader");
    assert_eq!((take(Some("log")).id, bot.id), ids);
}

#[test]
fn printed_messages_count_as_read_in_the_next_process() {
    let state = tempfile::tempdir().unwrap();
    used(state.path(), 2);
    let take = || Device::take(state.path(), "alice", None).unwrap().0;
    let mut first = take();
    let mut second = take();
    let one = ConversationId(1);
    let two = ConversationId(2);
    first.save_positions([(one, Seq(9))].into()).unwrap();
    second.save_positions([(one, Seq(5)), (two, Seq(3))].into()).unwrap();
    drop((first, second));
    let next = take();
    assert_eq!(
        next.with_read_elsewhere(next.positions.clone()),
        [(one, Seq(9)), (two, Seq(3))].into()
    );
    assert_eq!(
        next.start_positions().at,
        [(one, Seq(9))].into(),
        "but this device has not shown the others"
    );
}

#[test]
fn a_device_behind_a_removed_one_is_found() {
    let state = tempfile::tempdir().unwrap();
    let take = || Device::take(state.path(), "alice", None).unwrap();
    let (first, _) = take();
    let (second, _) = take();
    let (third, mut outbox) = take();
    outbox.append(SOMEWHERE, vec![Body::text("not sent yet")]).unwrap();
    let id = third.id;
    drop((first, second, third, outbox));
    Device::remove(&state.path().join("alice/devices/2")).unwrap();
    assert_eq!(take().0.id, id);
}

#[test]
fn a_directory_that_cannot_be_used_is_named() {
    let state = tempfile::tempdir().unwrap();
    let file = state.path().join("file");
    std::fs::write(&file, "").unwrap();
    let Err(ClientError::State(why)) = Device::take(&file, "alice", None) else {
        panic!("a file is no directory");
    };
    assert!(why.contains(&*file.to_string_lossy()), "{why}");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "threads compete for the locks")]
fn many_processes_of_a_user_may_note_the_same_thing_at_once() {
    let state = tempfile::tempdir().unwrap();
    std::fs::create_dir(state.path().join("alice")).unwrap();
    let known = LastCluster::default();
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| (0..200).for_each(|_| known.save(state.path(), "alice").unwrap()));
        }
    });
    assert_eq!(LastCluster::load(state.path(), "alice"), Some(known));
    let files = std::fs::read_dir(state.path().join("alice")).unwrap().count();
    assert_eq!(files, 1, "nothing else is left behind");
}

#[test]
fn a_device_certificate_is_kept_and_is_valid_for_one_cluster() {
    let state = tempfile::tempdir().unwrap();
    let take = |cluster| Device::take(state.path(), "alice", cluster).unwrap().0;
    let east = ClusterId([7; 16]);
    // The first device belongs to no cluster, the second to `east`.
    let unknown = take(None);
    let mut device = take(None);
    device.bind(east, 1, "east").unwrap();
    let certificate = DeviceCertificate {
        cluster: east,
        device: device.id,
        key: device.key.as_ref().unwrap().public(),
        ..DeviceCertificate::default()
    };
    device.set_certificate(certificate.clone());
    let id = device.id;
    drop((unknown, device));
    let mut device = take(Some("east"));
    assert_eq!(device.id, id, "of the cluster that is named, the one that it knows");
    assert_eq!(device.valid_certificate(), Some(&certificate));
    device.renew().unwrap();
    assert_eq!(device.valid_certificate(), None);
    drop(device);
    let all = (0..2).map(|_| take(None)).collect::<Vec<_>>();
    assert!(all.iter().all(|device| device.valid_certificate().is_none()), "it has another key");
}
