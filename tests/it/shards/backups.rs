//! Backups, restores, recoveries and `verify` where no server has the whole history.

use super::snapshots::caught_up;
use super::{History, SOON, Sharded};
use crate::harness::{Stores, block_on, ends, over_every_store, texts, wait_until};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::messages::Body;
use rustchat_store::record::Table;
use rustchat_store::{Lifecycle, SnapshotStore};
use rustchat_wire::stored;
use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Output;

over_every_store! {
    #[ignore = "slow: tests/all"]
    partial_backups_are_marked_and_add_up_to_a_whole_cluster,
    #[ignore = "slow: tests/all"]
    a_recovery_keeps_what_other_survivors_a_backup_and_the_log_have,
}

const REFUSED: i32 = 5;
const UNAVAILABLE: i32 = 69;

#[track_caller]
pub fn has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in {text}");
}

pub fn path(cluster: &Sharded, name: &str) -> String {
    cluster.home().join(name).to_str().unwrap().to_owned()
}

pub fn run(cluster: &Sharded, words: &[&str]) -> Output {
    cluster.program().args(words).output().unwrap()
}

pub fn create(cluster: &Sharded, node_id: u32, file: &str, more: &[&str]) -> Output {
    let admin = cluster.admin(node_id).to_string();
    cluster.rustchat(&[&["backup", "create", "--node", &admin, "--out", file], more].concat())
}

/// Makes a whole backup, as soon as the server has a leader.
pub fn whole(cluster: &Sharded, node_id: u32, name: &str) -> String {
    let file = path(cluster, name);
    wait_until(SOON, "a backup", || {
        let output = create(cluster, node_id, &file, &[]);
        (output.status.code() != Some(UNAVAILABLE)).then(|| has(&ends(&output, 0), ": ok, "))
    });
    file
}

pub fn of_stopped(cluster: &mut Sharded, node_id: u32) -> String {
    let file = path(cluster, &format!("n{node_id}.backup"));
    has(&ends(&cluster.node(node_id).tool(&["backup", "create", "--out", &file]), 0), "partial");
    file
}

/// Restores a backup on server 1.
#[track_caller]
pub fn restore(cluster: &mut Sharded, file: &str, more: &[&str], code: i32) -> String {
    let options = [&["--successor", "--move-aside"], more].concat();
    ends(&cluster.node(1).restore(file, &options), code)
}

#[track_caller]
pub fn merge(cluster: &mut Sharded, node_id: u32, files: &[&str], code: i32) -> String {
    ends(&cluster.node(node_id).tool(&[&["backup", "merge"], files].concat()), code)
}

/// Starts the only server of a cluster, which must have everything.
fn assert_whole(cluster: &mut Sharded, history: &History, node_id: u32) {
    cluster.stop_and_dump(node_id);
    cluster.up(node_id);
    cluster.leader();
    history.check(cluster, node_id);
    assert!(cluster.map().incomplete.is_empty());
}

/// Asks for a backup, and reads only the head of the answer.
fn begin_download(cluster: &Sharded, node_id: u32) -> BufReader<TcpStream> {
    wait_until(SOON, "a backup begins", || {
        let admin = cluster.admin(node_id);
        let mut stream = TcpStream::connect(admin).unwrap();
        stream.set_read_timeout(Some(SOON)).unwrap();
        write!(stream, "GET /v1/backup HTTP/1.0\r\nHost: {admin}\r\n\r\n").unwrap();
        let mut answer = BufReader::new(stream);
        let lines = (&mut answer).lines().map(Result::unwrap);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        (!head[0].contains("503")).then(|| has(&head[0], "200")).map(|()| answer)
    })
}

#[test]
#[ignore = "slow: tests/all"]
fn a_backup_is_whole_although_its_messages_expire_and_a_holder_dies_meanwhile() {
    let mut cluster = Sharded::start(&[2, 1, 1, 0], 2);
    let mut history = History::fill(&cluster, 16, 2);
    // More than the buffers of a connection hold.
    let long = |room| (Target::Conversation(room), Body::text("-".repeat(16_000)));
    let round: Vec<_> = history.rooms.iter().copied().map(long).collect();
    (0..32).for_each(|_| history.send(&cluster, 1, &round));
    history.delete_oldest(&cluster, 1);
    let mut download = begin_download(&cluster, 4);
    cluster.eventually(&["retention", "set", "--size", "1KiB", "--yes"]);
    wait_until(SOON, "the cut", || (cluster.part(1).held_bytes < 16_000).then_some(()));
    cluster.kill(1);
    whole(&cluster, 2, "of-a-holder.backup");
    let file = path(&cluster, "whole.backup");
    std::io::copy(&mut download, &mut std::fs::File::create(&file).unwrap()).unwrap();
    has(&ends(&run(&cluster, &["backup", "verify", &file]), 0), ": whole, ");
    cluster.kill_all();
    restore(&mut cluster, &file, &[], 0);
    assert_whole(&mut cluster, &history, 1);
}

fn partial_backups_are_marked_and_add_up_to_a_whole_cluster(stores: Stores) {
    let mut cluster = Sharded::start_with(stores.setup(), &[1, 1, 1], 1, &[]);
    let mut history = History::fill(&cluster, 24, 3);
    caught_up(&cluster);
    cluster.stop_and_dump(3);
    history.delete_oldest(&cluster, 1);
    let newer = path(&cluster, "stale.backup");
    wait_until(SOON, "the missing holder is the reason", || {
        let printed = ends(&create(&cluster, 1, &newer, &[]), UNAVAILABLE);
        printed.contains("no holder answers").then_some(())
    });
    has(&ends(&create(&cluster, 1, &newer, &["--stale-ok"]), 0), ": partial, ");
    has(&ends(&run(&cluster, &["backup", "verify", &newer]), 0), ": partial, ");
    let head = ends(&run(&cluster, &["backup", "inspect", "--json", &newer]), 0);
    let head: Value = serde_json::from_str(&head).unwrap();
    assert_eq!(head["missing_slots"], cluster.part(3).held.iter().collect::<Value>());
    cluster.stop_and_dump_all();
    let older = of_stopped(&mut cluster, 3);
    has(&merge(&mut cluster, 1, &[&older], REFUSED), "not the only member");
    has(&restore(&mut cluster, &newer, &[], REFUSED), "--partial-ok");

    restore(&mut cluster, &older, &["--partial-ok"], 0);
    has(&merge(&mut cluster, 1, &[&newer], REFUSED), "restore this backup instead");

    restore(&mut cluster, &newer, &["--partial-ok"], 0);
    has(&merge(&mut cluster, 1, &[&newer], 0), "still missing");
    has(&merge(&mut cluster, 1, &[&older], 0), "the history is whole");
    assert_whole(&mut cluster, &history, 1);
}

fn a_recovery_keeps_what_other_survivors_a_backup_and_the_log_have(stores: Stores) {
    let mut cluster = Sharded::start_with(stores.setup(), &[1, 1, 1, 1], 1, &[]);
    let mut history = History::fill(&cluster, 24, 2);
    let nightly = whole(&cluster, 3, "nightly.backup");
    history.write(&cluster, 1, 2);
    caught_up(&cluster);
    cluster.stop_and_dump(2);
    history.delete_oldest(&cluster, 1);
    history.write(&cluster, 1, 2);
    let lost = (cluster.part(3).held | cluster.part(4).held).len();
    cluster.stop_and_dump(1);
    cluster.kill_all();

    let [one, two, plan] = ["n1.plan", "n2.plan", "merged.plan"].map(|name| path(&cluster, name));
    ends(&cluster.node(1).tool(&["recover", "plan", "--out", &one]), 0);
    has(&ends(&cluster.node(2).tool(&["recover", "plan", "--out", &two]), 0), "of 256 slots");
    let printed =
        ends(&run(&cluster, &["recover", "plan", "--out", &plan, "--merge", &one, &two]), 0);
    has(&printed, &format!("warning: {lost} of 256 slots"));
    has(&printed, "on server 2: rustchat backup create");
    assert!(!printed.contains("nothing is lost"), "{printed}");
    let id = printed.split_whitespace().skip_while(|word| *word != "--accept-loss").nth(1);
    let recover = ["recover", "quorum", "--plan", &plan, "--accept-data-loss", id.unwrap()];
    has(&ends(&cluster.node(1).tool(&recover), 0), "rustchat backup merge");

    let survivor = of_stopped(&mut cluster, 2);
    has(&merge(&mut cluster, 1, &[&survivor], 0), "still missing");
    // The server may run between two merges.
    cluster.up(1);
    cluster.leader();
    history.write(&cluster, 1, 1);
    assert!(!cluster.map().incomplete.is_empty());
    whole(&cluster, 1, "with-gaps.backup");
    cluster.stop_and_dump(1);
    has(&merge(&mut cluster, 1, &[&nightly], 0), "the history is whole");
    assert_whole(&mut cluster, &history, 1);
    cluster.node(2).start(&["--rejoin"]);
    cluster.settled();
    history.check(&cluster, 2);
}

#[test]
#[ignore = "slow: tests/all"]
fn verify_finds_the_one_damaged_copy_of_three() {
    let mut cluster = Sharded::start(&[1, 1, 1, 1], 3);
    History::fill(&cluster, 16, 2);
    cluster.eventually(&["verify"]);
    cluster.stop_and_dump(4);
    block_on(async {
        let store = rustchat_store::embedded::open(&cluster.node(4).data, NodeId(4), None).unwrap();
        let rows = store.export(None, LogIndex::MAX, 1 << 20).await.unwrap().unwrap().rows;
        let mut row = rows.into_iter().rfind(|row| row.table == Table::History).unwrap();
        let (mut runs, index) = stored::decode_runs(row.value).unwrap();
        runs[0].bodies[0] = Body::text("changed".to_owned());
        row.value = stored::encode_runs(&runs, index);
        store.import(vec![row]).await.unwrap();
        store.close().await.unwrap();
    });
    cluster.up(4);
    let nodes = wait_until(SOON, "all servers are compared", || {
        let found = texts(&cluster.rustchat(&["verify", "--json"])).0;
        let nodes = serde_json::from_str::<Value>(&found).ok()?["nodes"].as_array()?.clone();
        nodes.iter().all(|node| node["error"].is_null()).then_some(nodes)
    });
    let differs: Vec<bool> = nodes.iter().map(|node| node["differs"][0].is_string()).collect();
    assert_eq!(differs, [false, false, false, true], "{nodes:?}");
}
