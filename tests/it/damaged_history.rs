//! A server with damaged messages or files keeps running, and repairs them from the others.

use crate::files_stores::{assert_served, content, fetch, send, with_rooms};
use crate::harness::{Cluster, Stores, block_on, over_every_store, wait_until};
use crate::retention::files_with;
use crate::shards::backups::whole;
use crate::shards::{SOON, Sharded};
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_store::embedded::open;
use rustchat_store::prelude::*;

over_every_store! {
    #[ignore = "slow: tests/all"]
    damage_is_served_from_another_holder_and_repaired_while_a_server_is_down,
    #[ignore = "slow: tests/all"]
    a_single_server_refuses_only_the_damaged_file,
}

/// Nothing repeats in it, so compression leaves it as it is.
const MARK: &str = "Hn4Tc9Qx2Lb7Vz5Kd";

fn marked_file() -> Bytes {
    [MARK.as_bytes(), &content(1)].concat().into()
}

/// Restarts a server with damage in the texts and chunks that have [`MARK`].
fn damage(cluster: &mut Sharded, node_id: u32) {
    cluster.same_state();
    cluster.stop_and_dump(node_id);
    #[cfg(feature = "mongodb")]
    if cluster.node(node_id).store().is_some() {
        use ::mongodb::bson::doc;
        let marked = doc! { "$or": [{ "text": { "$regex": MARK } }, { "chunk_size": 65536 }] };
        crate::harness::Documents::of(cluster.node(node_id)).unset("messages", marked, "from_id");
        return cluster.up(node_id);
    }
    let data = cluster.node(node_id).data.clone();
    block_on(async {
        let store = open(&data, NodeId(node_id), None).unwrap();
        // Otherwise the rows come from the journal.
        assert!(store.scrub().await.unwrap());
        store.close().await.unwrap();
    });
    for path in files_with(&data.join("state"), MARK).lines() {
        let mut bytes = std::fs::read(path).unwrap();
        let at = bytes.windows(MARK.len()).position(|part| part == MARK.as_bytes()).unwrap();
        bytes[at] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }
    cluster.up(node_id);
}

fn wait_for_repair(cluster: &Cluster, node_id: u32) {
    wait_until(SOON, "the history is repaired", || {
        cluster.logged(node_id, "this server's history is repaired").pop()
    });
}

fn damage_is_served_from_another_holder_and_repaired_while_a_server_is_down(stores: Stores) {
    let mut cluster = Sharded::around(stores.start(3));
    let mut history = with_rooms(&cluster, 1);
    let room = history.rooms[0];
    let to = Target::Conversation(room);
    history.send(&cluster, 1, &[(to, Body::text(format!("<<{MARK}>>")))]);
    let text = history.messages[&(room, history.last_seq(room))].0;
    history.write(&cluster, 1, 100);
    let data = marked_file();
    let file = send(&cluster, &mut history, 0, &data);
    damage(&mut cluster, 2);
    cluster.healthy();
    cluster.make_leader(2);
    cluster.kill(3);

    history.send(&cluster, 1, &[(to, Body::deletion(text))]);
    assert_served(&cluster, &history, 2, file, &data);
    assert_eq!(history.read(&cluster, 2), history.read(&cluster, 1));
    whole(&cluster, 2, "damaged.backup");
    wait_for_repair(&cluster, 2);
    cluster.up(3);
    cluster.healthy();
    cluster.eventually(&["verify"]);
    cluster.stop_and_dump(2);
}

fn a_single_server_refuses_only_the_damaged_file(stores: Stores) {
    let mut cluster = Sharded::around(stores.start(1));
    let mut history = with_rooms(&cluster, 1);
    let file = send(&cluster, &mut history, 0, &marked_file());
    let small = Bytes::from_static(b"sound");
    let other = send(&cluster, &mut history, 0, &small);
    damage(&mut cluster, 1);
    cluster.leader();
    assert_eq!(fetch(&cluster, &history, 1, file), Err(Refusal::HistoryUnavailable));
    for _ in 0..2 {
        wait_until(SOON, "status names the backup", || {
            cluster.status_of(1)?.why.contains("rustchat backup restore").then_some(())
        });
        cluster.kill(1);
        cluster.up(1);
    }
    cluster.leader();
    assert_served(&cluster, &history, 1, other, &small);
    let room = Target::Conversation(history.rooms[0]);
    history.send(&cluster, 1, &[(room, Body::deletion(file))]);
    wait_for_repair(&cluster, 1);
    whole(&cluster, 1, "repaired.backup");
}
