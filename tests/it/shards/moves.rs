//! A server is killed while history moves between its database and files.

use super::disks::assert_as_planned;
use super::{History, SOON, Sharded};
use crate::harness::{Stores, wait_until};

/// Waits until the receiver has copied more, but not everything.
#[track_caller]
fn wait_for_progress(cluster: &Sharded, receiver: u32) {
    let copied = || Some(cluster.status_of(receiver)?.shards?.copied_bytes);
    let before = wait_until(SOON, "the receiver answers", copied);
    wait_until(SOON, "the receiver copies", || copied().filter(|bytes| *bytes > before));
    let part = cluster.part(receiver);
    assert!(!(part.wanted - part.held).is_empty(), "the move is still under way");
    let planned_copies = cluster.map().planned_copies as usize;
    assert!(
        cluster.copies().0 >= planned_copies,
        "a copy was given up before the new one was made"
    );
}

/// The server with the database is killed as the receiver, and again as the source.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_only_copy_moves_from_files_to_a_database_and_back() {
    let setup = Stores::Mixed.setup();
    let mut cluster = Sharded::start_with(setup, &[0, 1, 0], 1, &[("move_rate", "1KiB")]);
    let mut history = History::fill(&cluster, 12, 20);
    for (from, to) in [(2, 1), (1, 3)] {
        cluster.set(to, &[("capacity", "1")]);
        cluster.set(from, &[("capacity", "0")]);
        wait_for_progress(&cluster, to);
        cluster.kill(1);
        cluster.set(to, &[("move_rate", "1MiB")]);
        cluster.up(1);
        history.delete_oldest(&cluster, 2);
        history.write(&cluster, to, 2);
        cluster.settled();
        assert_eq!(cluster.holders(history.rooms[0], 1), [to]);
        history.check_all(&cluster);
    }
    cluster.eventually(&["verify"]);
    assert_as_planned(&mut cluster, &history);
}
