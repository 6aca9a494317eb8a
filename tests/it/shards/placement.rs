//! The placement of the history follows capacities, copies and members.

use super::disks::assert_as_planned;
use super::{History, Sharded};
use rustchat_chat::shards::RANGE_MESSAGES;

#[test]
#[ignore = "slow: tests/all"]
fn messages_have_the_configured_copies_and_a_long_room_is_split() {
    let mut cluster = Sharded::start(&[3, 2, 1, 2, 0], 2);
    assert_eq!(cluster.copies(), (2, 2));
    for (node_id, share) in (1..).zip([192_u32, 128, 64, 128, 0]) {
        let slot_count = cluster.part(node_id).held.len();
        assert!(
            slot_count.abs_diff(share) * 100 <= share * 15,
            "server {node_id} has {slot_count} slots"
        );
    }
    let mut history = History::fill(&cluster, 32, 5);
    let is_split =
        |room: &_| cluster.holders(*room, 1) != cluster.holders(*room, RANGE_MESSAGES + 1);
    let long = history.rooms.iter().copied().find(is_split).unwrap();
    history.write_to(&cluster, 5, &[long], RANGE_MESSAGES as usize + 2000);
    history.check_all(&cluster);
    cluster.eventually(&["verify"]);
    assert_as_planned(&mut cluster, &history);
}

#[test]
fn copies_are_raised_and_lowered_and_a_new_server_takes_its_share() {
    let mut cluster = Sharded::start(&[1, 1, 1], 1);
    let mut history = History::fill(&cluster, 32, 5);
    for copies in [3, 2] {
        cluster.set_all(&[("copies", &copies.to_string())]);
        history.write(&cluster, 2, 1);
        cluster.settled();
        assert_eq!(cluster.copies(), (copies, copies));
    }
    let before = cluster.settled();
    cluster.add(4, 1);
    history.write(&cluster, 4, 1);
    let after = cluster.settled();
    let gained =
        before.servers.iter().map(|one| after.server(one.node_id).unwrap().held - one.held);
    let among_the_old: u32 = gained.map(|slots| slots.len()).sum();
    let taken = cluster.part(4).held.len();
    assert!(taken >= 109 && taken + among_the_old <= 147, "{taken} + {among_the_old} of 128 moved");
    assert_eq!(cluster.copies(), (2, 2));
    history.check_all(&cluster);
    assert_as_planned(&mut cluster, &history);
}
