//! A scrub on a server in this process, whose store fails or is pinned.

use super::describe;
use crate::{Admin, read_answer};
use rustchat_admin_api::progress::{MEDIA_TYPE, Progress};
use rustchat_admin_api::{RETENTION, SCRUB};
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_client_core::{Account, Client, ClientConfig, ClientEvent, Connection, Finding};
use rustchat_net::admin::{Connection as HttpConnection, read_body};
use rustchat_net::security::Security;
use rustchat_net::socket;
use rustchat_server::retention::ScrubStage;
use rustchat_server::{ServeError, ServerConfig, StoreSpec};
use rustchat_store::memory::Memory;
use rustchat_store::prelude::*;
use rustchat_wire::message::ServerAddress;
use serde_json::{Value, json};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{interval, timeout};
use tokio_util::sync::CancellationToken;

const DEADLINE: Duration = Duration::from_secs(20);

fn config(host: u8, store: Arc<Memory>, data: &Path) -> ServerConfig {
    let address = |port: u16| SocketAddr::from(([127, 94, 19, host], port));
    let host = address(0).ip().to_string();
    ServerConfig {
        cluster_name: "west".to_owned(),
        cluster: None,
        founders: Default::default(),
        founding_id: None,
        first_commands: Vec::new(),
        node_id: NodeId(1),
        nodes: vec![ServerAddress { node_id: NodeId(1), host, peer: 24_201, client: 24_101 }],
        client_listen: address(24_101).into(),
        peer_listen: address(24_201).into(),
        admin_listen: Some(address(24_301).into()),
        irc_listen: None,
        irc_name: String::new(),
        hooks_listen: None,
        web: None,
        public_certificate: None,
        gateways_off: Vec::new(),
        audit_days: limits::AUDIT_DAYS,
        keys: None,
        discovery_port: None,
        links: Vec::new(),
        trust_new_links: false,
        data: data.to_owned(),
        store: StoreSpec::Open(store),
        rejoin: false,
        snapshot_log_bytes: limits::SNAPSHOT_LOG_BYTES,
        preferred_leader: false,
        file_rate: limits::FILE_RATE,
        log_file_bytes: limits::LOG_FILE_BYTES,
        shards: watch::channel(Default::default()).1,
        reload_failed: watch::channel(false).1,
        push: Default::default(),
    }
}

async fn wait_for(events: &mut mpsc::Receiver<ClientEvent>, is_awaited: fn(ClientEvent) -> bool) {
    let wait = async { while !is_awaited(events.recv().await.expect("a client")) {} };
    timeout(DEADLINE, wait).await.expect("the event in time");
}

/// A server, and a client that is logged in.
struct Running {
    store: Arc<Memory>,
    admin: SocketAddr,
    server: JoinHandle<Result<(), ServeError>>,
    alice: Client,
    events: mpsc::Receiver<ClientEvent>,
    _data: TempDir,
}

async fn start(host: u8) -> Running {
    let store = Arc::new(Memory::new(NodeId(1)));
    let data = tempfile::tempdir().unwrap();
    let config = config(host, Arc::clone(&store), data.path());
    let admin = config.admin_listen.as_ref().unwrap().current();
    let servers = vec![config.client_listen.current().to_string()];
    let (ready, is_ready) = oneshot::channel();
    let stop = CancellationToken::new();
    let run = rustchat_server::run(
        config,
        Some(Arc::new(Admin::default())),
        stop,
        ready,
        watch::Sender::default(),
    );
    let server = tokio::spawn(Box::pin(run));
    timeout(DEADLINE, is_ready).await.unwrap().unwrap();
    let password = Some("secret".to_owned());
    let (alice, mut events) = Client::start(ClientConfig {
        finding: Finding { servers, security: Security::PLAIN, ..Finding::default() },
        account: Account { name: "alice".into(), password, register: true, invite: None },
        state_dir: None,
        device: None,
    })
    .unwrap();
    wait_for(&mut events, |event| {
        matches!(event, ClientEvent::Connection(Connection::Ready { .. }))
    })
    .await;
    Running { store, admin, server, alice, events, _data: data }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scrub_ends_the_server_only_if_the_disk_has_failed() {
    let Running { store, admin, server, alice, mut events, _data } = start(1).await;
    let herself = Target::User(alice.lookup("alice").await.unwrap().user);
    let scrub = async |kind| {
        store.fail_scrubs(kind);
        let mut http = socket::connect(None, admin).await.unwrap();
        let request = format!(
            "POST /v1/retention/scrub HTTP/1.1\r\nHost: {admin}\r\nConnection: close\r\n\r\n"
        );
        http.write_all(request.as_bytes()).await.unwrap();
        let mut answer = String::new();
        drop(timeout(DEADLINE, http.read_to_string(&mut answer)).await);
        answer
    };
    for kind in [ErrorKind::TimedOut, ErrorKind::StorageFull] {
        let answer = scrub(kind).await;
        assert!(answer.starts_with("HTTP/1.1 503"), "{answer}");
        alice.send(herself, Body::text("still here")).await.unwrap();
        wait_for(&mut events, |event| match event {
            ClientEvent::Connection(other) => panic!("the session has ended: {other:?}"),
            event => matches!(event, ClientEvent::Committed { .. }),
        })
        .await;
    }
    alice.close().await;
    scrub(ErrorKind::Other).await;
    let ended = timeout(DEADLINE, server).await.unwrap().unwrap();
    assert!(matches!(ended, Err(ServeError::Disk(_))), "{ended:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scrub_waits_for_a_backup_and_finishes_after_its_caller_has_gone() {
    let Running { store, admin, alice, mut events, _data, .. } = start(2).await;
    let herself = Target::User(alice.lookup("alice").await.unwrap().user);
    alice.send(herself, Body::text("to be removed")).await.unwrap();
    wait_for(&mut events, |event| matches!(event, ClientEvent::Committed { .. })).await;
    let post = async |path, body: Value| {
        let stream = socket::connect(None, admin).await.unwrap();
        let mut http = HttpConnection::over(stream).await.unwrap();
        http.send_accepting("127.0.0.1", path, Some(&body), Some(MEDIA_TYPE)).await.unwrap()
    };
    let backup = store.upkeep().pin().await;
    assert!(post(RETENTION, json!({ "max_age_s": 1, "yes": true })).await.status().is_success());
    let is_cut = async || {
        let stream = socket::connect(None, admin).await.unwrap();
        let mut http = HttpConnection::over(stream).await.unwrap();
        let usage = http.send("127.0.0.1", RETENTION, None).await.unwrap();
        let usage = read_body(usage.into_body()).await.unwrap();
        serde_json::from_slice::<Value>(&usage).unwrap()["cluster"]["bytes"] == 0
    };
    until(is_cut).await;

    let last = store.bounds().last;
    let hang_up =
        |progress: Progress| match progress.text == describe(ScrubStage::WaitingForReaders) {
            true => Err(ErrorKind::Interrupted.into()),
            false => Ok(()),
        };
    let answer = timeout(DEADLINE, read_answer(post(SCRUB, json!({})).await, hang_up)).await;
    assert_eq!(answer.unwrap().unwrap_err().kind(), ErrorKind::Interrupted);
    // The second scrub is never started, because its caller hangs up while it waits for the first.
    let hang_up = |_| Err(ErrorKind::Interrupted.into());
    read_answer(post(SCRUB, json!({})).await, hang_up).await.unwrap_err();
    assert!(store.bounds().purged.map(|id| id.index) < last.map(|id| id.index));
    drop(backup);
    until(async || store.bounds().purged.map(|id| id.index) >= last.map(|id| id.index)).await;
}

async fn until(is_reached: impl AsyncFn() -> bool) {
    let mut polls = interval(Duration::from_millis(20));
    let wait = async {
        while !is_reached().await {
            polls.tick().await;
        }
    };
    timeout(DEADLINE, wait).await.expect("the condition in time");
}
