//! Files are copied, checked, backed up and removed like messages, on every store.

use crate::harness::{Cluster, Raw, Stores, block_on, ends, over_every_store, texts, wait_until};
use crate::retention::files_with;
use crate::shards::backups::{create, has, merge, of_stopped, path, restore, run, whole};
use crate::shards::{History, SOON, Sharded, caught_up, dropped};
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::files::{FileInfo, FileRefusal, UploadId};
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, NodeId};
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_store::record::Table;
use rustchat_store::samples::noise;
use rustchat_store::{Lifecycle, SnapshotStore};
use rustchat_wire::files::{FileRange, UploadPart};
use rustchat_wire::message::{ClientFeatures, Reply, Request};
use rustchat_wire::stored;
use serde_json::Value;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_file_survives_a_snapshot_and_a_move_and_is_refused_without_its_holders,
    #[ignore = "slow: tests/all"]
    files_are_restored_unless_they_were_left_out,
    #[ignore = "slow: tests/all"]
    a_recovery_names_the_lost_files_and_a_merge_brings_them_back,
    #[ignore = "slow: tests/all"]
    verify_finds_a_damaged_chunk,
    #[ignore = "slow: tests/all"]
    removed_files_are_in_no_store_and_no_backup_after_a_scrub,
}

/// The shelf of a cluster's first file.
const FIRST: ConversationId = ConversationId::of_shelf(1);

/// A file of two chunks that one part carries.
pub(crate) fn content(seed: u8) -> Bytes {
    noise(seed, FILE_CHUNK as usize + 1000)
}

/// A cluster whose format has files, with rooms of alice.
pub(crate) fn with_rooms(cluster: &Cluster, rooms: u32) -> History {
    cluster.newest_format();
    History::fill(cluster, rooms, 1)
}

fn session(cluster: &Cluster, history: &History, node_id: u32) -> Raw {
    history.connect_with(
        cluster,
        node_id,
        ClientFeatures::ROOMS | ClientFeatures::EDITS | ClientFeatures::ACCOUNTS,
    )
}

/// Sends a file into the room with this index.
pub(crate) fn send(
    cluster: &Cluster,
    history: &mut History,
    room: usize,
    data: &Bytes,
) -> MessageId {
    let node_id = cluster.running()[0];
    let id = UploadId(rand::random());
    let room = history.rooms[room];
    let to = Target::Conversation(room);
    let info = FileInfo::new("trace.bin", data.len() as u64, [0; 32]);
    let mut raw = session(cluster, history, node_id);
    let mut offset = 0;
    wait_until(SOON, "the upload is complete", || {
        let data = data.slice(offset as usize..);
        let part =
            UploadPart { request: 1, id, to, info: info.clone(), offset, data, pipelined: false };
        match raw.ask(&Request::Upload(part)).unwrap() {
            Reply::Uploaded { stored, .. } => offset = stored,
            Reply::UploadRefused { refusal: FileRefusal::Other(Refusal::Overloaded), .. } => {}
            other => panic!("{other:?}"),
        }
        (offset == info.size).then_some(())
    });
    history.send(cluster, node_id, &[(to, Body::of_upload(id, "", None))]);
    // The cluster may have been restored.
    MessageId { origin: raw.challenge.0, ..history.messages[&(room, history.last_seq(room))].0 }
}

/// A server's answer about a message's file: its bytes, or none if it has no file.
pub(crate) fn fetch(
    cluster: &Cluster,
    history: &History,
    node_id: u32,
    message: MessageId,
) -> Result<Bytes, Refusal> {
    let range = FileRange { message, offset: 0, length: FILE_PART as u32 };
    wait_until(SOON, "an answer about the file", || {
        match session(cluster, history, node_id).ask(&Request::File { request: 1, range }) {
            Ok(Reply::File { part, .. }) => Some(Ok(part.data)),
            Ok(other) => panic!("{other:?}"),
            Err(Refusal::Overloaded) => None,
            Err(refusal) => Some(Err(refusal)),
        }
    })
}

#[track_caller]
pub(crate) fn assert_served(
    cluster: &Cluster,
    history: &History,
    node_id: u32,
    id: MessageId,
    data: &Bytes,
) {
    let served = fetch(cluster, history, node_id, id).unwrap();
    assert!(served == data, "server {node_id} serves {} other bytes", served.len());
}

fn a_file_survives_a_snapshot_and_a_move_and_is_refused_without_its_holders(stores: Stores) {
    let mut cluster = Sharded::around(stores.of(3));
    cluster.set_all(&[("snapshot_log_bytes", "65536")]);
    cluster.start_all();
    let mut history = with_rooms(&cluster, 1);
    let data = content(1);
    cluster.make_leader(1);
    cluster.kill(2);
    let id = send(&cluster, &mut history, 0, &data);
    wait_until(SOON, "the log is purged", || {
        history.write(&cluster, 1, 100);
        cluster.logged(1, "sending a snapshot failed").first().map(drop)
    });
    cluster.up(2);
    caught_up(&cluster);
    assert!(!cluster.logged(1, "sending a snapshot").is_empty());
    assert_served(&cluster, &history, 2, id, &data);
    cluster.eventually(&["verify"]);

    cluster.set(3, &[("capacity", "0")]);
    for (from, to) in [(1, 2), (2, 3)] {
        cluster.set(to, &[("capacity", "1")]);
        cluster.set(from, &[("capacity", "0")]);
        cluster.settled();
        assert_eq!(cluster.holders(FIRST, 1), [to]);
        assert_served(&cluster, &history, 1, id, &data);
    }

    // Until then server 2 still has the chunks, and they would not be lost.
    dropped(&cluster);
    cluster.make_leader(1);
    cluster.kill(3);
    // Server 1 still has the file in its cache.
    assert_eq!(fetch(&cluster, &history, 2, id), Err(Refusal::HistoryUnavailable));
    cluster.set(2, &[("capacity", "1")]);
    cluster.eventually(&["member", "remove", "3", "--yes", "--accept-loss"]);
    wait_until(SOON, "server 2 takes over", || (cluster.holders(FIRST, 1) == [2]).then_some(()));
    assert_eq!(fetch(&cluster, &history, 1, id), Err(Refusal::MessageLost));
}

fn files_are_restored_unless_they_were_left_out(stores: Stores) {
    let mut cluster = Sharded::around(stores.start(1));
    let mut history = with_rooms(&cluster, 1);
    let data = content(1);
    let id = send(&cluster, &mut history, 0, &data);
    let full = whole(&cluster, 1, "full.backup");
    has(&ends(&run(&cluster, &["backup", "verify", &full]), 0), "3 messages, 1 files (65 KiB)");
    let [online, stopped] = ["online.backup", "stopped.backup"].map(|name| path(&cluster, name));
    has(&ends(&create(&cluster, 1, &online, &["--without-files"]), 0), "3 messages, without files");
    has(&cluster.done(&["events", "--kind", "admin"]), "backup create --without-files");
    assert_eq!(cluster.stop_and_dump(1).len(), 3, "chunks are not messages");
    has(&ends(&cluster.node(1).check(&[]), 0), "files          1 (65 KiB on this server)");
    ends(&cluster.node(1).tool(&["backup", "create", "--without-files", "--out", &stopped]), 0);
    for file in [&online, &stopped] {
        assert!(std::fs::metadata(file).unwrap().len() < FILE_CHUNK);
    }

    restore(&mut cluster, &full, &[], 0);
    cluster.up(1);
    assert_served(&cluster, &history, 1, id, &data);

    cluster.kill(1);
    restore(&mut cluster, &stopped, &[], 0);
    has(&merge(&mut cluster, 1, &[&full], 0), "the history is whole");
    cluster.up(1);
    assert_served(&cluster, &history, 1, id, &Bytes::new());
    assert_eq!(history.read(&cluster, 1).len(), 2);
    let next = send(&cluster, &mut history, 0, &content(2));
    assert_served(&cluster, &history, 1, next, &content(2));
    cluster.stop_and_dump(1);
}

/// The shelf had another file at the time of the older backup.
fn a_recovery_names_the_lost_files_and_a_merge_brings_them_back(stores: Stores) {
    let mut cluster = Sharded::start_with(stores.setup(), &[0, 1, 0], 1, &[]);
    let mut history = with_rooms(&cluster, 1);
    let replaced = send(&cluster, &mut history, 0, &content(1));
    let older = whole(&cluster, 1, "older.backup");
    let room = Target::Conversation(history.rooms[0]);
    history.send(&cluster, 1, &[(room, Body::deletion(replaced))]);
    let data = content(2);
    let id = send(&cluster, &mut history, 0, &data);
    // Background entries may still follow, and the holder's backup must not be the newest.
    cluster.make_leader(1);
    caught_up(&cluster);
    cluster.stop_and_dump(2);
    caught_up(&cluster);
    cluster.stop_and_dump_all();
    let holder = path(&cluster, "n2.backup");
    ends(&cluster.node(2).tool(&["backup", "create", "--out", &holder]), 0);

    let [own, plan] = ["n1.plan", "merged.plan"].map(|name| path(&cluster, name));
    ends(&cluster.node(1).tool(&["recover", "plan", "--out", &own]), 0);
    let printed = ends(&run(&cluster, &["recover", "plan", "--out", &plan, "--merge", &own]), 0);
    has(&printed, "(5 of 5 messages, 1 of 1 files) are on none of these servers");
    let confirmed = printed.split_whitespace().skip_while(|word| *word != "--accept-loss").nth(1);
    let recover = ["recover", "quorum", "--plan", &plan, "--accept-loss", confirmed.unwrap()];
    ends(&cluster.node(1).tool(&recover), 0);
    has(&merge(&mut cluster, 1, &[&older], 0), "and 1 files to server 1\nthe history is whole");
    cluster.up(1);
    assert_served(&cluster, &history, 1, id, &data);

    cluster.kill(1);
    let partial = of_stopped(&mut cluster, 3);
    restore(&mut cluster, &partial, &["--partial-ok"], 0);
    has(&merge(&mut cluster, 1, &[&older], 0), "and 1 files are still missing");
    has(&merge(&mut cluster, 1, &[&holder], 0), "the history is whole");
    cluster.up(1);
    assert_served(&cluster, &history, 1, id, &data);
}

/// Changes a chunk of a stopped server, or deletes it from its database.
fn damage_a_chunk(cluster: &mut Cluster, node_id: u32) {
    #[cfg(feature = "mongodb")]
    if cluster.node(node_id).store().is_some() {
        let last = ::mongodb::bson::doc! { "chunk_size": 1000 };
        return crate::harness::Documents::of(cluster.node(node_id)).delete("messages", last);
    }
    block_on(async {
        let data = &cluster.node(node_id).data;
        let store = rustchat_store::embedded::open(data, NodeId(node_id), None).unwrap();
        let rows = store.export(None, LogIndex::MAX, 1 << 20).await.unwrap().unwrap().rows;
        let mut rows = rows.into_iter().filter(|row| row.table == Table::History);
        let mut row = rows.rfind(|row| stored::parse_history_key(&row.key).unwrap().0 == FIRST);
        let value = &mut row.as_mut().unwrap().value;
        let (mut runs, index) = stored::decode_runs(value.clone()).unwrap();
        let chunk = &mut runs.last_mut().unwrap().bodies[0];
        *chunk = chunk.with_data(noise(9, 1000));
        *value = stored::encode_runs(&runs, index);
        store.import(Vec::from_iter(row)).await.unwrap();
        store.close().await.unwrap();
    });
}

fn verify_finds_a_damaged_chunk(stores: Stores) {
    let mut cluster = Sharded::around(stores.start(3));
    let mut history = with_rooms(&cluster, 1);
    let removed = send(&cluster, &mut history, 0, &noise(1, 10));
    let room = Target::Conversation(history.rooms[0]);
    history.send(&cluster, 1, &[(room, Body::deletion(removed))]);
    send(&cluster, &mut history, 0, &content(2));
    cluster.eventually(&["verify"]);
    cluster.stop_and_dump(3);
    damage_a_chunk(&mut cluster, 3);
    cluster.up(3);
    let nodes = wait_until(SOON, "all servers are compared", || {
        let found = texts(&cluster.rustchat(&["verify", "--json"])).0;
        let nodes = serde_json::from_str::<Value>(&found).ok()?["nodes"].as_array()?.clone();
        nodes.iter().all(|node| node["error"].is_null()).then_some(nodes)
    });
    let differs: Vec<bool> = nodes.iter().map(|node| node["differs"][0].is_string()).collect();
    assert_eq!(differs, [false, false, true], "{nodes:?}");
}

/// Whether a server's directory or database has this text.
fn stores_text(cluster: &mut Cluster, node_id: u32, text: &str) -> bool {
    #[cfg(feature = "mongodb")]
    if cluster.node(node_id).store().is_some() {
        let database = crate::harness::Documents::of(cluster.node(node_id));
        let names = database.collections().into_iter();
        let mut documents = names.flat_map(|name| database.find(&name, ::mongodb::bson::doc! {}));
        return documents.any(|one| String::from_utf8_lossy(&one.to_vec().unwrap()).contains(text));
    }
    !files_with(&cluster.node(node_id).data, text).is_empty()
}

fn removed_files_are_in_no_store_and_no_backup_after_a_scrub(stores: Stores) {
    // Nothing repeats in them, so compression leaves them as they are.
    const MARKERS: [&str; 3] = ["Zq8Xv3Jw7Kp2Ym9Rt", "Bn4Hc6Ld1Gs5Fu0We", "Ti7Oa2Mx9Vk3Qy6Pj"];
    let mut cluster = Sharded::around(stores.start(2));
    let mut history = with_rooms(&cluster, 3);
    let mut sent = Vec::new();
    for (room, marker) in (0..).zip(MARKERS) {
        let data = [&content(room), marker.as_bytes(), &noise(room + 10, 100)].concat();
        sent.push(send(&cluster, &mut history, room.into(), &data.into()));
    }
    caught_up(&cluster);
    assert!(MARKERS.iter().all(|marker| stores_text(&mut cluster, 2, marker)));
    let backed_up = |cluster: &Sharded| {
        let file = whole(cluster, 2, "new.backup");
        let backup = String::from_utf8_lossy(&std::fs::read(&file).unwrap()).into_owned();
        std::fs::remove_file(file).unwrap();
        MARKERS.map(|marker| backup.contains(marker))
    };

    let room = Target::Conversation(history.rooms[0]);
    history.send(&cluster, 1, &[(room, Body::deletion(sent[0]))]);
    assert_eq!(backed_up(&cluster), [false, true, true]);
    cluster.eventually(&["retention", "set", "--room", "r001", "--age", "1s", "--yes"]);
    wait_until(SOON, "the cut", || (backed_up(&cluster) == [false, false, true]).then_some(()));
    cluster.eventually(&["user", "delete", "alice", "--messages", "--yes"]);
    assert_eq!(backed_up(&cluster), [false; 3]);

    // A running server purges its log for removed messages only once a minute.
    cluster.kill_all();
    cluster.start_all();
    cluster.healthy();
    std::thread::scope(|scope| {
        for node_id in [1, 2] {
            let mut scrub = cluster.program();
            scrub.args(["retention", "scrub", "--admin", &cluster.admin(node_id).to_string()]);
            scope.spawn(move || ends(&scrub.output().unwrap(), 0));
        }
    });
    for node_id in [1, 2] {
        wait_until(SOON, "the store has none of the bytes", || {
            (!MARKERS.iter().any(|marker| stores_text(&mut cluster, node_id, marker))).then_some(())
        });
    }
}
