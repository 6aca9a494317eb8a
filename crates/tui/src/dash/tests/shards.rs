//! A sharded history, on the dashboard.

use super::keys::type_in;
use super::{at, healthy, screen, tell};
use crate::dash::admin::{ClusterAction, consequence};
use crate::dash::model::Dashboard;
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::Slots;
use rustchat_wire::status::ShardStatus;

/// n3 has an empty disk.
fn repairing() -> Dashboard {
    let mut model = healthy();
    let mut shards = ShardStatus::example(2, &["012", "013", "23"]);
    let third = &mut shards.servers[2];
    third.held = Slots::NONE;
    third.held_bytes = 0;
    third.missing_bytes = 128 << 20;
    for node_id in 1..=3 {
        let mut status = at(60, node_id, if node_id == 1 { "leader" } else { "follower" }, 41);
        status.shards = Some(shards.clone());
        tell(&mut model, status);
    }
    model
}

#[test]
fn a_small_screen_has_the_summary_and_a_view_with_the_servers() {
    let mut model = repairing();
    let small = screen(&model, 80, 24);
    let large = screen(&model, 120, 40);
    for text in ["128 copies missing", "75 % in place", "n1 last_copy", "commit/s", "1-6 views"] {
        assert!(small.contains(text) && large.contains(text), "{text} is not in\n{small}\n{large}");
    }
    type_in(&mut model, "6");
    for shown in [screen(&model, 80, 24), large] {
        assert!(
            shown.contains("1   1         192/192  192 MiB  192 MiB  0 B     last copy of 64"),
            "{shown}"
        );
        assert!(
            shown.contains("3   1         0/128    0 B      128 MiB  0 B     128 to copy"),
            "{shown}"
        );
    }
    type_in(&mut model, "?");
    assert!(screen(&model, 80, 24).contains("part of the history"));
}

#[test]
fn the_confirmation_of_a_drain_warns_of_a_last_copy() {
    let model = repairing();
    let warns = |node_id| {
        consequence(&model.state, ClusterAction::Drain(NodeId(node_id))).iter().any(|line| line.1)
    };
    assert_eq!([1, 3].map(warns), [true, false]);
}
