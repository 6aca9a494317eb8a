//! `rustchat verify`, and how diverged data and poison entries are reported.

use super::get;
use crate::harness::{Cluster, Stores, block_on, texts, wait_until};
use bytes::Bytes;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::messages::Body;
use rustchat_chat::rows::{Registration, Write};
use rustchat_store::record::{LogEntry, LogId, Table};
use rustchat_store::{Lifecycle, LogStore, Store, embedded};
use rustchat_wire::raft::{Batch, Payload};
use rustchat_wire::{log, stored};
use serde_json::Value;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(60);
/// A command that is cut short, and one of a kind that this program does not know.
const DAMAGED: Bytes = Bytes::from_static(&[0x0a, 0xff]);
const NEWER: Bytes = Bytes::from_static(&[0xba, 0x06, 0x00]);

fn verify(cluster: &Cluster) -> Value {
    wait_until(SOON, "a majority answers", || {
        let output = cluster.rustchat(&["verify", "--json"]);
        let found: Value = serde_json::from_str(&texts(&output).0).ok()?;
        assert_eq!(output.status.code(), Some(i32::from(found["verdict"] != "equal")));
        Some(found)
    })
}

fn verify_all(cluster: &Cluster) -> Value {
    wait_until(SOON, "all servers are compared", || {
        let found = verify(cluster);
        found["nodes"].as_array()?.iter().all(|node| node["error"].is_null()).then_some(found)
    })
}

fn has_metric(cluster: &Cluster, node_id: u32, line: &str) -> bool {
    get(cluster.admin(node_id), "/metrics").is_ok_and(|(_, text)| text.lines().any(|l| l == line))
}

/// Stops a server, changes its data, and starts it again.
fn tamper(cluster: &mut Cluster, node_id: u32, change: impl AsyncFnOnce(&dyn Store)) {
    cluster.signal(node_id, "TERM");
    cluster.node(node_id).ended(SOON);
    block_on(async {
        let store = embedded::open(&cluster.node(node_id).data, NodeId(node_id), None).unwrap();
        change(&store).await;
        store.close().await.unwrap();
    });
    cluster.up(node_id);
}

fn equal_under_load(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.healthy();
    crate::hooks::create_ops(&cluster);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let old = alice.send("bob", &["old"; 4]);
    std::thread::scope(|scope| {
        let load = scope.spawn(|| {
            for message in &old {
                alice.send("bob", &["new"; 100]);
                assert!(
                    alice.run(&["--send", "bob", "--delete", &message.id], &[]).status.success()
                );
            }
        });
        while !load.is_finished() {
            let found = verify_all(&cluster);
            assert_eq!(found["verdict"], "equal", "{found:#}");
        }
    });
    let found = verify_all(&cluster);
    assert!(found["verdict"] == "equal" && found["skipped"][0].is_null(), "{found:#}");
    cluster.kill(3);
    cluster.leader();
    let found = verify(&cluster);
    assert!(
        found["verdict"] == "incomplete" && found["nodes"][2]["error"].is_string(),
        "{found:#}"
    );
}

#[test]
#[ignore = "slow: tests/all"]
fn servers_are_equal_while_messages_are_sent_and_deleted() {
    equal_under_load(Stores::Embedded);
}

#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn servers_with_different_stores_are_equal() {
    equal_under_load(Stores::Mixed);
}

#[test]
#[ignore = "slow: tests/all"]
fn changed_rows_are_found_on_their_server_until_its_data_is_replaced() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.person("bob").register();
    cluster.person("alice").send("bob", &["pay 10"]);
    cluster.same_state();
    tamper(&mut cluster, 3, async |store| {
        let checkpoint = store.checkpoint();
        let upto = checkpoint.applied.unwrap().index;
        let mut rows = store.export(None, upto, 1 << 20).await.unwrap().unwrap().rows;
        for row in rows.iter_mut().filter(|row| row.table == Table::History) {
            let (mut runs, index) = stored::decode_runs(row.value.clone()).unwrap();
            runs[0].bodies[0] = Body::text("pay 99".to_owned());
            row.value = stored::encode_runs(&runs, index);
        }
        let mut state = Vec::new();
        for mut write in store.load().await.unwrap() {
            if let Write::User(user) = &mut write {
                user.account.operator = true;
            }
            state.extend(stored::rows(upto, &write));
        }
        store.begin_import(true).await.unwrap();
        store.import(rows).await.unwrap();
        store.install(checkpoint, state).await.unwrap();
    });
    let found = verify_all(&cluster);
    let differs = |position: usize| found["nodes"][position]["differs"].to_string();
    assert_eq!([differs(0), differs(1)], ["[]", "[]"], "{found:#}");
    for part in ["users in memory", "users in the store", "messages of log entries"] {
        assert!(differs(2).contains(part), "{part}: {found:#}");
    }
    assert!(cluster.status_json()["nodes"][2]["reasons"].to_string().contains("diverged"));
    assert!(has_metric(&cluster, 3, "rustchat_state_diverged 1"));
    assert!(has_metric(&cluster, 1, "rustchat_state_diverged 0"));

    cluster.kill(3);
    cluster.up(3);
    wait_until(SOON, "a restart does not clear the finding", || {
        has_metric(&cluster, 3, "rustchat_state_diverged 1").then_some(())
    });

    cluster.kill(3);
    let data = cluster.node(3).data.clone();
    std::fs::rename(&data, data.with_extension("diverged")).unwrap();
    cluster.node(3).start(&["--rejoin"]);
    wait_until(SOON, "all is well", || cluster.status_if_healthy());
    assert_eq!(verify_all(&cluster)["verdict"], "equal");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_applied_other_writes_notices_it_by_itself() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.same_state();
    tamper(&mut cluster, 2, async |store| {
        let mut checkpoint = store.checkpoint();
        checkpoint.hash[0] ^= 1;
        let state = store.load().await.unwrap();
        let rows = state.iter().flat_map(|write| stored::rows(LogIndex(0), write)).collect();
        store.begin_import(true).await.unwrap();
        store.install(checkpoint, rows).await.unwrap();
    });
    wait_until(SOON, "only the changed server reports it", || {
        let says = [1, 2, 3].map(|id| has_metric(&cluster, id, "rustchat_state_diverged 1"));
        (says == [false, true, false]).then_some(())
    });
}

/// Appends an entry with these items, and returns its index.
async fn append(store: &dyn Store, items: Vec<Bytes>) -> u64 {
    let last = store.bounds().last.unwrap();
    let id = LogId { index: last.index + 1, ..last };
    let payload = Payload::Batch(Batch { at_ms: 1, items }.encode()).encode();
    store.append(vec![LogEntry { id, payload }], Box::new(Result::unwrap)).await.unwrap();
    id.index.0
}

/// Three servers whose logs end with an entry that closes the registration. On the `damaged` ones
/// it also has a damaged command, where the others have a valid one.
fn with_poison(damaged: &[u32]) -> (Cluster, u64) {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    cluster.person("alice").register();
    crate::hooks::create_ops(&cluster);
    cluster.same_state();
    cluster.kill_all();
    let set = |registration| log::encode_command(&Command::SetRegistration(registration));
    let index = block_on(async {
        let stores =
            [1, 2, 3].map(|id| embedded::open(&cluster.node(id).data, NodeId(id), None).unwrap());
        let longest = stores.iter().max_by_key(|store| store.bounds().last).unwrap();
        let end = longest.bounds().last.unwrap().index + 1;
        for (store, id) in stores.iter().zip(1..) {
            let missing = longest.read(store.bounds().last.unwrap().index + 1, end).await.unwrap();
            store.append(missing, Box::new(Result::unwrap)).await.unwrap();
            let second = if damaged.contains(&id) { DAMAGED } else { set(Registration::Invite) };
            append(store, vec![set(Registration::Closed), second]).await;
        }
        for store in stores {
            store.close().await.unwrap();
        }
        end.0
    });
    cluster.start_all();
    (cluster, index)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_command_that_no_server_can_apply_is_quarantined_on_all() {
    let (cluster, index) = with_poison(&[1, 2, 3]);
    // A server that starts late may get a snapshot instead of the entry.
    wait_until(SOON, "the servers count and name the entry", || {
        let told = cluster.node_ids().into_iter().filter(|id| {
            has_metric(&cluster, *id, "rustchat_raft_poison_entries_total 1")
                && cluster.log(*id).contains(&format!("entry {index} of the log is quarantined"))
        });
        (told.count() >= 2).then_some(())
    });
    cluster.person("alice").send("alice", &["the chat goes on"]);
    assert_eq!(verify_all(&cluster)["verdict"], "equal");
    assert!(cluster.done(&["registration"]).starts_with("closed"), "the rest of it is applied");
    assert!(!cluster.status_json().to_string().contains("poison_entry"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_leaves_out_nothing_that_others_have_applied() {
    let (cluster, _) = with_poison(&[3]);
    wait_until(SOON, "only that server stops", || {
        let node = &cluster.status_json()["nodes"][2];
        (node["role"] == "down" && node["reasons"][0] == "poison_entry").then_some(())
    });
    cluster.person("alice").send("alice", &["the chat goes on"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn servers_without_keys_are_compared_too() {
    let cluster = Cluster::setup().plain().start(2);
    cluster.healthy();
    assert_eq!(verify_all(&cluster)["verdict"], "equal");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_stays_up_to_name_an_entry_of_a_newer_program() {
    let mut cluster = Cluster::start(1);
    cluster.healthy();
    crate::hooks::create_ops(&cluster);
    assert!(has_metric(&cluster, 1, "rustchat_raft_poison_entry 0"));
    let mut index = 0;
    tamper(&mut cluster, 1, async |store| index = append(store, vec![NEWER]).await);
    // The second time, the entry is known to be committed at the start.
    for _ in 0..2 {
        cluster.start_all();
        let node = wait_until(SOON, "the server is down, and answers", || {
            Some(cluster.status_json()["nodes"][0].clone()).filter(|node| node["role"] == "down")
        });
        assert!(node["reasons"].to_string().contains("poison_entry"), "{node}");
        assert!(node.to_string().contains(&format!("entry {index} of the log")), "{node}");
        assert!(has_metric(&cluster, 1, "rustchat_raft_poison_entry 1"));
        assert_eq!(get(cluster.admin(1), "/readyz").unwrap().0, 503);
        cluster.signal(1, "TERM");
        assert_eq!(cluster.node(1).ended(SOON).code(), Some(65));
    }
    let words = ["backup", "create", "--out", "before.backup", "--stale-ok"];
    assert_eq!(cluster.node(1).tool(&words[..4]).status.code(), Some(65));
    let saved = cluster.node(1).tool(&words);
    assert!(saved.status.success(), "what came before the entry can be saved: {saved:?}");
}
