//! Servers are killed while history moves between them.

use super::disks::assert_as_planned;
use super::{History, SOON, Sharded};
use crate::harness::{Cluster, wait_until};

const RECEIVER: u32 = 3;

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

/// Everything on server 1 moves to server 3, at a rate at which that would take minutes.
#[test]
fn a_move_survives_kills_and_revives_no_deleted_text() {
    let mut cluster =
        Sharded::start_with(Cluster::setup(), &[1, 1, 0], 2, &[("move_rate", "1KiB")]);
    let mut history = History::fill(&cluster, 128, 6);
    cluster.set(RECEIVER, &[("capacity", "1")]);
    cluster.set(1, &[("capacity", "0")]);
    // Kills the receiver and both sources in turn, even if the victim leads.
    for (victim, survivor) in [(RECEIVER, 1), (1, 2), (2, RECEIVER)] {
        wait_for_progress(&cluster, RECEIVER);
        cluster.kill(victim);
        history.delete_oldest(&cluster, survivor);
        history.write(&cluster, survivor, 1);
        history.check(&cluster, survivor);
        cluster.up(victim);
    }
    wait_for_progress(&cluster, RECEIVER);
    cluster.kill_all();
    cluster.set_all(&[("move_rate", "256KiB")]);
    cluster.start_all();
    for _ in 0..3 {
        history.delete_oldest(&cluster, RECEIVER);
    }
    cluster.settled();
    assert!(cluster.part(1).held.is_empty());
    assert_eq!(cluster.copies(), (2, 2));
    history.check_all(&cluster);
    assert_as_planned(&mut cluster, &history);
}

/// The server with the database is killed as the receiver, and again as the source.
#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_only_copy_moves_from_files_to_a_database_and_back() {
    let setup = crate::harness::Stores::Mixed.setup();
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
