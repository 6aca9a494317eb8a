//! Files through the library, on real servers.

use crate::harness::{Cluster, noise};
use rustchat::client::{
    Account, Body, Client, ClientConfig, ClientEvent, Connection, FileError, FileRefusal, Finding,
    KIND_TEXT, MessageId, NewFile, Security, WaitingFile, Withdrawal,
};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::timeout;

const SOON: Duration = Duration::from_secs(60);

struct Program {
    client: Client,
    events: Receiver<ClientEvent>,
    /// Node ID of the server that it has first connected to.
    server: u32,
}

impl Program {
    async fn start(cluster: &Cluster, name: &str, keeps_state: bool) -> Self {
        let servers = cluster.running().into_iter().map(|id| cluster.address(id).to_string());
        let finding =
            Finding { servers: servers.collect(), security: Security::PLAIN, ..Finding::default() };
        let password = Some("a long password".to_owned());
        let account = Account { name: name.to_owned(), password, register: true, invite: None };
        let state_dir = keeps_state.then(|| cluster.home().join("programs"));
        let config = ClientConfig { finding, account, state_dir, device: None };
        let (client, events) = Client::start(config).unwrap();
        let mut program = Self { client, events, server: 0 };
        while program.server == 0 {
            if let ClientEvent::Connection(Connection::Ready { seat, .. }) = program.next().await {
                program.server = seat;
            }
        }
        program
    }

    /// Programs for earlier releases know only texts.
    async fn next(&mut self) -> ClientEvent {
        let event = timeout(SOON, self.events.recv()).await.unwrap().unwrap();
        match &event {
            ClientEvent::Queued(message) => assert_eq!(message.body.kind, KIND_TEXT),
            ClientEvent::Connection(Connection::Failed(why)) => panic!("{why}"),
            _ => {}
        }
        event
    }

    /// Receives messages until one has this text. Returns its ID and the number of those before.
    async fn receive(&mut self, text: &str) -> (MessageId, u64) {
        loop {
            let ClientEvent::Messages(run) = self.next().await else { continue };
            let expected = Body::text(text.to_owned());
            if let Some(at) = run.bodies.iter().position(|body| *body == expected) {
                return (run.id(at as u64), run.first_seq + at as u64 - 1);
            }
        }
    }

    /// Waits until the first of the waiting files is like this.
    async fn upload(&self, is_so: impl Fn(&WaitingFile) -> bool) -> WaitingFile {
        let mut changes = self.client.changes();
        loop {
            let file = self.client.uploads().remove(0);
            if is_so(&file) {
                return file;
            }
            timeout(SOON, changes.changed()).await.unwrap().unwrap();
        }
    }
}

fn slow_cluster(servers: u32) -> Cluster {
    let cluster = Cluster::setup().plain().option("--file-rate", "256KiB/s").start(servers);
    cluster.healthy();
    cluster.newest_format();
    cluster
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn transfers_continue_in_the_next_process_and_on_other_servers() {
    let mut cluster = slow_cluster(3);
    let content = noise(2 << 20);
    let first = Program::start(&cluster, "alice", true).await;
    first.client.write_file("alice", NewFile::from_bytes("core", content.clone())).await.unwrap();
    let stored = first.upload(|file| file.stored >= 512 << 10).await.stored;
    first.client.close().await;

    let mut alice = Program::start(&cluster, "alice", true).await;
    let resumed = alice.upload(|file| file.stored > 0).await.stored;
    assert!((stored..2 << 20).contains(&resumed), "{resumed} after {stored}");
    cluster.kill(alice.server);
    let (message, before) = alice.receive("[file: core, 2 MiB]").await;
    assert_eq!(before, 0);
    alice.client.write("alice", Body::text("next")).await.unwrap();
    assert_eq!(alice.receive("next").await.1, 1);
    assert_eq!(alice.client.uploads(), []);

    cluster.up(alice.server);
    cluster.healthy();
    let reader = Program::start(&cluster, "alice", false).await;
    let mut download = reader.client.download(message).await.unwrap();
    let mut received = download.next().await.unwrap().unwrap().to_vec();
    cluster.kill(reader.server);
    while let Some(data) = download.next().await.unwrap() {
        received.extend(data);
    }
    assert!(received == content);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_withdrawn_file_frees_its_space_and_a_refused_one_can_be_retried() {
    let cluster = slow_cluster(1);
    cluster.done(&["retention", "set", "--files-size", "8MiB"]);
    let mut alice = Program::start(&cluster, "alice", false).await;
    let client = alice.client.clone();
    let large = NewFile::from_bytes("large", noise(8 << 20));
    let large = client.write_file("alice", large).await.unwrap();
    alice.upload(|file| file.stored > 0).await;
    let mut bob = Program::start(&cluster, "bob", false).await;
    let small = NewFile::from_bytes("small", "content").caption("see");
    let small = bob.client.write_file("bob", small).await.unwrap();
    let failure = bob.upload(|file| file.failure.is_some()).await.failure;
    assert_eq!(failure, Some(FileError::Refused(FileRefusal::ClusterFull { limit: 8 << 20 })));

    let Withdrawal::Withdrawn(message) = client.withdraw(large.id).await.unwrap() else { panic!() };
    assert_eq!(message.body, Body::text("[file: large, 8 MiB]"));
    let retrying = async {
        while !bob.client.uploads().is_empty() {
            bob.client.retry(small.id).await.unwrap();
            bob.client.flushed().await;
        }
    };
    timeout(SOON, retrying).await.unwrap();
    let (message, _) = bob.receive("see\n[file: small, 7 B]").await;
    assert_eq!(bob.client.file_info(message).await, Ok(Some(small.info)));
    client.write("alice", Body::text("next")).await.unwrap();
    assert_eq!(alice.receive("next").await.1, 0);
}
