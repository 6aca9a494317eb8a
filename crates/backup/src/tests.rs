//! Backups of a node that keeps running, and detection of every kind of damage.

mod formats;

use crate::{
    BackupError, BackupRequest, Checked, NewCluster, WithConfiguration, check, inspect, of_stopped,
    restore, stream,
};
use async_trait::async_trait;
use rand::SeedableRng;
use rand::rngs::StdRng;
use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::files::FileLimits;
use rustchat_chat::ids::{ChangeId, ClusterId, ConversationId, Format, LogIndex, NodeId, RaftId};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::space::SpaceCommand;
use rustchat_chat::state::State;
use rustchat_chat::{limits, scripts};
use rustchat_raft::{Committed, Machine, Node, RaftConfig};
use rustchat_server::gather::Holder;
use rustchat_server::{Hub, Replica, succession};
use rustchat_store::memory::Memory;
use rustchat_store::prelude::*;
use rustchat_store::record::{Checkpoint, LogEntry, LogId, Row, Table};
use rustchat_store::samples::{Sample, noise, take_all};
use rustchat_store::{Store, StoreError};
use rustchat_testing::subnet::Subnet;
use rustchat_wire::log::encode_command;
use rustchat_wire::message::ServerAddress;
use rustchat_wire::raft::{Batch, Membership, Payload};
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

const DEADLINE: Duration = Duration::from_secs(20);

fn node_config(subnet: &Subnet, node_id: u32) -> ServerAddress {
    ServerAddress {
        node_id: NodeId(node_id),
        host: subnet.host(node_id).to_string(),
        peer: 24_201,
        client: 24_101,
    }
}

/// A state machine that founds the cluster of the random logs.
struct Founder(Replica);

#[async_trait]
impl Machine for Founder {
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError> {
        self.0.apply(entries).await
    }

    fn checkpoint(&self) -> Checkpoint {
        self.0.checkpoint()
    }

    fn state_rows(&self) -> Vec<Row> {
        self.0.state_rows()
    }

    async fn reload(&mut self) -> Result<(), StoreError> {
        self.0.reload().await
    }

    fn founding_item(&self) -> bytes::Bytes {
        encode_command(&Command::InitCluster { cluster: scripts::CLUSTER, name: "west".into() })
    }

    fn format_item(&self, format: Format) -> bytes::Bytes {
        self.0.format_item(format)
    }

    fn format(&self) -> Format {
        self.0.format()
    }

    fn identity(&self) -> Option<(ClusterId, u64)> {
        self.0.identity()
    }
}

/// A node of a cluster of `n`, with its data in `store`.
async fn node(subnet: &Subnet, n: u32, store: &Arc<Memory>) -> (Node, Holder) {
    let store: Arc<dyn Store> = Arc::clone(store) as _;
    let replica = Replica::load(Arc::clone(&store), Hub::default(), "west".into());
    let (replica, state) = replica.await.unwrap();
    let identity = store.identity();
    let config = RaftConfig {
        cluster_name: "west".into(),
        cluster: None,
        node_id: NodeId(1),
        nodes: (1..=n).map(|number| node_config(subnet, number)).collect(),
        listen: (subnet.host(1), 24_201).into(),
        peers: None,
        incarnation: identity.incarnation,
        raft_id: identity.raft_id,
        rejoin: false,
        snapshot_log_bytes: limits::SNAPSHOT_LOG_BYTES,
        preferred_leader: false,
        draining: false,
        dir: None,
        founders: Default::default(),
        doubted: false,
        resumes: false,
        // The tests' commands raise the format.
        format: Format(1),
    };
    let machine = Box::new(Founder(replica));
    let node = Node::start(config, Arc::clone(&store), machine, CancellationToken::new()).unwrap();
    (node.clone(), Holder { node, store, state })
}

async fn leads(node: &Node) {
    let mut status = node.status();
    let leads = status.wait_for(|status| status.leads_with_quorum && status.applied > LogIndex(1));
    tokio::time::timeout(DEADLINE, leads).await.expect("it leads in time").unwrap();
    let founded = async {
        let meta = |rows: Vec<Row>| rows.iter().find_map(super::source::meta_of);
        while node.state().await.and_then(|(_, rows)| meta(rows)).is_none() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(DEADLINE, founded).await.expect("the cluster is founded in time");
}

/// An administrator creates a room for the first user. Only one conversation exists by then.
fn room() -> Vec<Command> {
    let change = |number: u8, action| {
        let change = ChangeId([number; 16]);
        let room = ConversationId::new(0, 2);
        Command::ChangeRoom(ChangeRoom { by: Requester::Operator, change, room, action })
    };
    let name = "ops".to_owned();
    let topic = "deploys".to_owned();
    let member = RoomAction::SetRole { user: scripts::user(1), role: RoomRole::Owner };
    vec![
        Command::SetFormat(Feature::Rooms.since()),
        change(200, RoomAction::Create { name, topic, private: false }),
        change(201, member),
    ]
}

/// Random commands of `entries` entries, after some that export messages to another cluster and
/// create a room.
fn commands(entries: usize) -> Vec<bytes::Bytes> {
    let mut rng = StdRng::seed_from_u64(7);
    let log = scripts::log(&mut rng, entries);
    let first = scripts::links::message_to_remote_user(77).into_iter().chain(room());
    let all = first.chain(log.into_iter().flat_map(|(_, commands)| commands));
    all.map(|command| encode_command(&command)).collect()
}

async fn gather(mut source: super::source::Source) -> Vec<u8> {
    let mut all = Vec::new();
    while let Some(bytes) = source.next().await.unwrap() {
        all.extend_from_slice(&bytes);
    }
    all
}

fn rows_of(backup: &[u8]) -> (Checked, Vec<Row>) {
    let mut rows = Vec::new();
    let checked = inspect(backup, |_, page| {
        rows.extend(page);
        Ok(())
    });
    (checked.unwrap(), rows)
}

/// Submits items in groups. Part of each group is applied before the next one.
async fn submit(node: &Node, items: Vec<bytes::Bytes>) {
    for some in items.chunks(8) {
        // Not from the node's status, which may be many entries behind.
        let before = node.read_barrier().await.unwrap();
        for item in some {
            while node.submit(item.clone(), 1).is_err() {
                tokio::task::yield_now().await;
            }
        }
        assert!(node.wait_applied(before + 1, DEADLINE).await);
    }
}

/// Waits until everything that was submitted is applied. The queue keeps its order, so that is the
/// case once a last command, which changes nothing, is applied.
async fn drain(node: &Node, store: &Memory) {
    let name = "the last command";
    let last = Command::InitCluster { cluster: scripts::CLUSTER, name: name.into() };
    let from = store.bounds().last.unwrap().index;
    node.submit(encode_command(&last), 1).unwrap();
    let is_last =
        |entry: &LogEntry| memchr::memmem::find(&entry.payload, name.as_bytes()).is_some();
    loop {
        let index = store.bounds().last.unwrap().index;
        if store.read(from, index + 1).await.unwrap().iter().any(is_last) {
            assert!(node.wait_applied(index, DEADLINE).await);
            return;
        }
        assert!(node.wait_applied(index + 1, DEADLINE).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_backed_up_at_one_index_while_it_goes_on() {
    let store = Arc::new(Memory::new(NodeId(1)));
    let subnet = Subnet::take();
    let (node, holder) = node(&subnet, 1, &store).await;
    leads(&node).await;
    let busy = tokio::spawn({
        let node = node.clone();
        async move { submit(&node, commands(400)).await }
    });
    let mut last = LogIndex::ZERO;
    loop {
        let ended = busy.is_finished();
        let source = stream(&holder, BackupRequest::default()).await.unwrap();
        let backup = gather(source).await;
        let checked = check(&backup[..]).unwrap();
        assert!(checked.head.applied.index >= last, "never older than the one before");
        assert!(!checked.head.stale && !checked.head.offline);
        last = checked.head.applied.index;
        if ended {
            assert!(checked.counts.messages > 20, "{checked:?}");
            break;
        }
    }
    busy.await.unwrap();
    drain(&node, &store).await;
    // The backup includes everything that was acknowledged before it was requested.
    let index = node.read_barrier().await.unwrap();
    assert!(node.wait_applied(index, DEADLINE).await);
    let backup = gather(stream(&holder, BackupRequest::default()).await.unwrap()).await;
    assert!(rows_of(&backup).0.head.applied.index >= index);
    node.shutdown().await;
    let stopped =
        gather(of_stopped(Arc::clone(&store) as _, BackupRequest::default()).await.unwrap()).await;
    assert_eq!(rows_of(&stopped).1, rows_of(&backup).1, "the same, running or stopped");
    assert!(rows_of(&stopped).0.head.offline);
}

/// The store of a node that was killed with five entries in its log, of which it had recorded three
/// as committed. The second entry sets these voters.
async fn killed(voters: Vec<Vec<u64>>) -> Arc<dyn Store> {
    let voters = voters.into_iter().map(|set| set.into_iter().map(RaftId).collect()).collect();
    let batch = |command| Payload::Batch(Batch { at_ms: 1, items: vec![command] }.encode());
    let founding = Command::InitCluster { cluster: scripts::CLUSTER, name: "west".into() };
    let payloads = [
        Payload::Blank,
        Payload::Membership(Membership { configs: voters, members: Vec::new() }),
        batch(encode_command(&founding)),
    ];
    let payloads = payloads.into_iter().chain(commands(0).into_iter().take(2).map(batch));
    let id = |index| LogId { term: 1, index };
    let entries =
        (0..).zip(payloads).map(|(at, it)| LogEntry { id: id(LogIndex(at)), payload: it.encode() });
    let store = Arc::new(Memory::new(NodeId(1)));
    store.append(entries.collect(), Box::new(Result::unwrap)).await.unwrap();
    store.save_committed(Some(id(LogIndex(2)))).await.unwrap();
    store
}

#[tokio::test]
async fn the_whole_log_of_a_killed_node_is_backed_up_only_if_it_is_the_only_voter() {
    let cases = [
        (vec![vec![1]], 4),
        (vec![vec![2]], 2),
        (vec![vec![1, 2, 3]], 2),
        (vec![vec![1], vec![1, 2]], 2),
    ];
    for (voters, applied) in cases {
        let backup = gather(
            of_stopped(killed(voters.clone()).await, BackupRequest::default()).await.unwrap(),
        )
        .await;
        assert_eq!(rows_of(&backup).0.head.applied.index, LogIndex(applied), "{voters:?}");
    }
}

#[tokio::test]
async fn a_configuration_is_added_to_a_backup_without_hiding_damage() {
    let source = of_stopped(killed(vec![vec![1]]).await, BackupRequest::default()).await;
    let backup = gather(source.unwrap()).await;
    let add = |backup: &[u8], part: usize| {
        let mut adder = WithConfiguration::new(b"\0secret".to_vec()).unwrap();
        let mut all = Vec::new();
        for bytes in backup.chunks(part) {
            all.extend(adder.pass(bytes)?);
        }
        all.extend(adder.finish()?);
        check(&all[..])
    };
    let plain = check(&backup[..]).unwrap();
    assert_eq!(plain.configuration, None);
    let peeked = |end| crate::peek_header(&backup[..end]).unwrap();
    assert_eq!((0..backup.len()).find_map(peeked).as_ref(), Some(&plain.head));
    let expected = Checked { configuration: Some(b"\0secret".to_vec()), ..plain };
    for part in (1..80).chain([backup.len()]) {
        assert_eq!(add(&backup, part).unwrap(), expected, "in parts of {part}");
    }
    for at in 0..backup.len() {
        assert!(add(&backup[..at], 7).is_err(), "truncated at {at}");
        let mut changed = backup.clone();
        changed[at] ^= 1;
        assert!(add(&changed, 7).is_err(), "changed at {at}");
    }
    assert!(add(&[&backup[..], b"x"].concat(), 7).is_err());
    assert!(WithConfiguration::new(vec![0; crate::MAX_CONFIGURATION + 1]).is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: tests/all"]
async fn without_a_majority_only_a_stale_backup_is_made() {
    let store = Arc::new(Memory::new(NodeId(1)));
    let subnet = Subnet::take();
    let (node, holder) = node(&subnet, 3, &store).await;
    let refused = stream(&holder, BackupRequest::default()).await;
    assert!(matches!(refused, Err(BackupError::NoQuorum)));
    let nothing = stream(&holder, BackupRequest { stale_ok: true, without_files: false }).await;
    assert!(matches!(nothing, Err(BackupError::Refused(_))), "there is no cluster yet");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_node_leads_a_cluster_of_its_own_with_everything() {
    let store = Arc::new(Memory::new(NodeId(1)));
    let subnet = Subnet::take();
    let (old, holder) = node(&subnet, 1, &store).await;
    leads(&old).await;
    submit(&old, commands(60)).await;
    let index = old.read_barrier().await.unwrap();
    assert!(old.wait_applied(index, DEADLINE).await);
    let backup = gather(stream(&holder, BackupRequest::default()).await.unwrap()).await;
    old.shutdown().await;

    let fresh = Arc::new(Memory::new(NodeId(1)));
    let id = ClusterId([0xd5; 16]);
    let new = NewCluster { id, name: "west".into(), own: node_config(&subnet, 1), skip: 1_000_000 };
    let into = Arc::clone(&fresh);
    let bytes = backup.clone();
    rustchat_os::threads::spawn_blocking(move || restore(&bytes[..], into.as_ref(), &new).unwrap())
        .await
        .unwrap();
    let (node, holder) = node(&subnet, 1, &fresh).await;
    leads(&node).await;
    let index = node.read_barrier().await.unwrap();
    assert!(node.wait_applied(index, DEADLINE).await);
    let again = gather(stream(&holder, BackupRequest::default()).await.unwrap()).await;
    node.shutdown().await;
    let (before, rows) = rows_of(&backup);
    for table in [Table::Links, Table::Exports, Table::Rooms, Table::RoomMembers] {
        assert!(rows.iter().any(|row| row.table == table), "no {table:?} in it");
    }
    let (after, restored) = rows_of(&again);
    assert_eq!((after.head.cluster.clone(), after.head.generation), (id.to_string(), 1));
    assert_ne!(after.head.hash, before.head.hash);
    assert!(after.head.applied.index > before.head.applied.index, "the log goes on");
    assert!(after.head.applied.term > before.head.applied.term);
    let rest = |rows: &[Row]| -> Vec<Row> {
        rows.iter().filter(|row| row.table != Table::Meta).cloned().collect()
    };
    assert_eq!(rest(&restored), rest(&rows), "all but the cluster's own row is what it was");
}

async fn small() -> Vec<u8> {
    let store = Arc::new(Memory::new(NodeId(1)));
    let subnet = Subnet::take();
    let (node, holder) = node(&subnet, 1, &store).await;
    leads(&node).await;
    submit(&node, commands(40)).await;
    let index = node.read_barrier().await.unwrap();
    assert!(node.wait_applied(index, DEADLINE).await);
    let backup = gather(stream(&holder, BackupRequest::default()).await.unwrap()).await;
    node.shutdown().await;
    backup
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: tests/all"]
async fn every_flipped_bit_and_every_cut_is_found() {
    let whole = small().await;
    assert!(check(&whole[..]).unwrap().counts.messages > 0);
    assert!(rows_of(&whole).1.iter().any(|row| row.table == Table::Exports));
    for at in 0..whole.len() {
        let mut bad = whole.clone();
        bad[at] ^= 1 << (at % 8);
        let found = check(&bad[..]);
        assert!(matches!(found, Err(BackupError::Damaged(_))), "byte {at}: {found:?}");
        let cut = check(&whole[..at]);
        assert!(matches!(cut, Err(BackupError::Damaged(_))), "cut at {at}: {cut:?}");
    }
    let more = [whole, vec![0]].concat();
    assert!(matches!(check(&more[..]), Err(BackupError::Damaged(_))));
}

#[test]
fn a_newer_backup_is_refused_whatever_its_header_has() {
    let head = br#"{"format": 999, "applied": "elsewhere"}"#;
    let backup = super::file::Writer::new().piece(super::file::PieceKind::Head, head);
    assert!(matches!(check(&backup[..]), Err(BackupError::Refused(_))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_has_only_the_files_that_its_state_has_and_that_were_asked_for() {
    let [deleted, cancelled, kept] = [1, 2, 3].map(|seed| noise(seed, 100));
    let store = Arc::new(Memory::new(NodeId(1)));
    let mut sample = Sample::new();
    let mut entries = vec![sample.found()];
    entries.extend(sample.send_file(&deleted, 1));
    entries.push(sample.delete(1));
    entries.extend(sample.replace_file(&cancelled, &kept));
    let limits = FileLimits { max_age_s: 60, ..FileLimits::default() };
    entries
        .push(sample.step(&[Command::Space(SpaceCommand::SetFileLimits { settings: 0, limits })]));
    take_all(&*store, entries).await;
    store.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
    for (without_files, files) in [(false, 1), (true, 0)] {
        let request = BackupRequest { stale_ok: false, without_files };
        let backup = gather(of_stopped(Arc::clone(&store) as _, request).await.unwrap()).await;
        let has = |data| memchr::memmem::find(&backup, data).is_some();
        assert_eq!([has(&deleted), has(&cancelled), has(&kept)], [false, false, !without_files]);
        let counts = check(&backup[..]).unwrap().counts;
        assert_eq!((counts.messages, counts.files, counts.file_bytes), (3, files, files * 100));

        let copy = Arc::new(Memory::new(NodeId(1)));
        let id = succession::copy();
        let subnet = Subnet::take();
        let new = NewCluster { id, name: "west".into(), own: node_config(&subnet, 1), skip: 0 };
        let into = Arc::clone(&copy);
        let restore = move || restore(&backup[..], into.as_ref(), &new).unwrap();
        rustchat_os::threads::spawn_blocking(restore).await.unwrap();
        let mut state = State::default();
        copy.load().await.unwrap().into_iter().for_each(|row| state.load(row));
        assert_eq!(state.file_usage().1, files * 100);
        assert_eq!(state.meta().space.files.max_age_s, 0);
    }
}
