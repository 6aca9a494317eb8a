//! A server in this process, tested over real sockets with frames written by hand.

mod unavailable;

use super::{Liveness, ServeError, ServerConfig, StoreSpec, run};
use bytes::Bytes;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, NodeId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{Reader, Writer, frames};
use rustchat_net::socket;
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{
    ClientFeatures, Credentials, Cursor, Fetch, Hello, MarkEntry, Purpose, Ready, Reply, Request,
    SendRun, ServerAddress,
};
use rustchat_wire::stored;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

const DEADLINE: Duration = Duration::from_secs(20);

struct Running {
    address: SocketAddr,
    stop: CancellationToken,
    end: JoinHandle<Result<(), ServeError>>,
    pulse: watch::Receiver<Liveness>,
}

/// The server with node ID `node_id` in a cluster of `n`. `own` gives each test its own addresses.
fn config(own: u8, node_id: u8, n: u8, store: Arc<dyn Store>) -> ServerConfig {
    let address = |port| SocketAddr::from(([127, 94, own, node_id], port));
    let nodes = (1..=n).map(|node_id| ServerAddress {
        node_id: NodeId(node_id.into()),
        host: format!("127.94.{own}.{node_id}"),
        peer: 24_201,
        client: 24_101,
    });
    ServerConfig {
        cluster_name: "west".to_owned(),
        cluster: None,
        founders: Default::default(),
        founding_id: None,
        first_commands: Vec::new(),
        node_id: NodeId(node_id.into()),
        nodes: nodes.collect(),
        client_listen: address(24_101).into(),
        peer_listen: address(24_201).into(),
        admin_listen: None,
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
        data: std::path::PathBuf::new(),
        store: StoreSpec::Open(store),
        rejoin: false,
        snapshot_log_bytes: limits::SNAPSHOT_LOG_BYTES,
        preferred_leader: false,
        file_rate: limits::FILE_RATE,
        log_file_bytes: limits::LOG_FILE_BYTES,
        shards: tokio::sync::watch::channel(Default::default()).1,
        reload_failed: watch::channel(false).1,
        push: Default::default(),
    }
}

async fn launch(config: ServerConfig) -> Running {
    let address = config.client_listen.current();
    let stop = CancellationToken::new();
    let (ready, is_ready) = oneshot::channel();
    let (beat, liveness) = watch::channel(Liveness::default());
    let data = tempfile::tempdir().unwrap();
    let stopped = stop.clone();
    let end = tokio::spawn(async move {
        let config = ServerConfig { data: data.path().to_owned(), ..config };
        Box::pin(run(config, None, stopped, ready, beat)).await
    });
    timeout(DEADLINE, is_ready).await.expect("ready in time").expect("a server that starts");
    Running { address, stop, end, pulse: liveness }
}

/// A cluster of one server.
async fn start(own: u8) -> Running {
    launch(config(own, 1, 1, Arc::new(Memory::new(NodeId(1))))).await
}

impl Running {
    async fn stop(self) {
        self.stop.cancel();
        timeout(DEADLINE, self.end).await.expect("an end in time").unwrap().unwrap();
    }
}

struct RawClient {
    reader: Reader,
    writer: Writer,
}

impl RawClient {
    async fn open(server: &Running) -> Self {
        let stream = socket::connect(None, server.address).await.unwrap();
        let (reader, writer) = frames(stream, limits::FRAME_SERVER).unwrap();
        Self { reader, writer }
    }

    async fn send(&mut self, message: &Request) {
        self.writer.push(&encode_request(message));
        timeout(DEADLINE, self.writer.flush_all()).await.expect("a server that reads").unwrap();
    }

    async fn receive(&mut self) -> Option<Reply> {
        let frame = timeout(DEADLINE, self.reader.next()).await.expect("an answer in time");
        frame.unwrap().map(|frame| decode_reply(frame).unwrap())
    }

    /// The first message that `select` accepts. Others are skipped.
    async fn find<T>(&mut self, mut select: impl FnMut(Reply) -> Option<T>) -> T {
        loop {
            let message = self.receive().await.expect("not the end of the connection");
            if let Some(found) = select(message) {
                return found;
            }
        }
    }
}

/// A connection that got its welcome. Retries until there is a leader.
async fn welcomed(server: &Running, device: u8) -> RawClient {
    let until = Instant::now() + DEADLINE;
    loop {
        let mut wire = RawClient::open(server).await;
        wire.send(&Request::Hello(Hello {
            min: 1,
            max: 1,
            features: ClientFeatures::empty(),
            purpose: Purpose::Chat,
            device: Some(DeviceId([device; 16])),
            placed: false,
            cluster: None,
            events_after: None,
        }))
        .await;
        match wire.receive().await {
            Some(Reply::Welcome(_)) => return wire,
            other => assert!(Instant::now() < until, "no leader in time: {other:?}"),
        }
    }
}

fn credentials(name: &str, password: &str) -> Credentials {
    let name = name.to_owned();
    let password = password.to_owned();
    Credentials { name, password, ..Credentials::default() }
}

async fn authenticated(wire: &mut RawClient) -> (UserId, Bytes) {
    wire.find(|message| match message {
        Reply::Authenticated { user, token, .. } => Some((user, token)),
        Reply::SessionRefused { refusal, .. } => panic!("{refusal}"),
        _ => None,
    })
    .await
}

async fn resumed(wire: &mut RawClient) -> Ready {
    wire.send(&Request::Resume { cursor: Cursor::default(), have: Vec::new() }).await;
    wire.find(|m| if let Reply::Ready(ready) = m { Some(ready) } else { None }).await
}

async fn registered(server: &Running, name: &str, device: u8) -> (RawClient, UserId, Bytes) {
    let mut wire = welcomed(server, device).await;
    wire.send(&Request::Register(credentials(name, "secret"))).await;
    let (user, token) = authenticated(&mut wire).await;
    resumed(&mut wire).await;
    (wire, user, token)
}

fn messages(first_number: u64, to: UserId, bodies: Vec<Body>) -> Request {
    let run = SendRun { group: 0, first_number, to: Target::User(to), bodies };
    Request::Send { runs: vec![run], confirmed: first_number - 1 }
}

/// Waits until every number up to `upto` is acknowledged.
async fn acked(wire: &mut RawClient, upto: u64) -> Vec<Outcome> {
    let mut outcomes = Vec::new();
    wire.find(|message| {
        let Reply::Ack(ack) = message else { return None };
        outcomes.extend(ack.outcomes.iter().map(|run| run.outcome));
        (ack.upto >= upto).then_some(())
    })
    .await;
    outcomes
}

/// Reads pushes up to `upto`. Their seqs must be consecutive.
async fn pushed(wire: &mut RawClient, after: u64, upto: u64) -> ConversationId {
    let mut last = Seq(after);
    wire.find(|message| {
        let Reply::Push { runs, .. } = message else { return None };
        for run in &runs {
            assert_eq!(run.first_seq, last + 1);
            last = run.last_seq();
        }
        (last >= Seq(upto)).then(|| runs[0].conversation)
    })
    .await
}

#[tokio::test]
async fn two_people_talk_and_every_repeat_is_answered_alike() {
    let server = start(1).await;
    let (mut alice, _, token) = registered(&server, "alice", 1).await;
    let (mut bob, bob_id, _) = registered(&server, "Bob", 2).await;
    let hello = messages(1, bob_id, vec![Body::text("hello"), Body::text("there")]);
    alice.send(&hello).await;
    let first = acked(&mut alice, 2).await;
    let conversation = pushed(&mut bob, 0, 2).await;
    alice.send(&hello).await;
    assert_eq!(acked(&mut alice, 2).await, first, "a repeat is the same message");
    // Bob has read it, and Alice is told so.
    let mark = MarkEntry { conversation, user: None, delivered: Seq(2), read: Seq(2) };
    bob.send(&Request::Mark(vec![mark])).await;
    let marks = alice.find(|m| if let Reply::Marked(m) = m { Some(m) } else { None }).await;
    assert_eq!(marks, [MarkEntry { user: Some(bob_id), ..mark }]);
    // A new connection with her token replaces the older one.
    let mut again = welcomed(&server, 1).await;
    again.send(&Request::Token { name: "alice".to_owned(), token, signature: Bytes::new() }).await;
    authenticated(&mut again).await;
    assert_eq!(resumed(&mut again).await.sends, [(0, 2)]);
    alice.find(|m| matches!(m, Reply::GoAway { .. }).then_some(())).await;
    assert_eq!(alice.receive().await, None);
    again.send(&hello).await;
    assert_eq!(acked(&mut again, 2).await, first);
    let fetch = Fetch {
        request: 7,
        conversation,
        from: Seq(2),
        to: Seq(9),
        current: true,
        with_changes: false,
    };
    again.send(&Request::Fetch(fetch)).await;
    let (request, to, runs) = again
        .find(|message| match message {
            Reply::History { request, to, runs, .. } => Some((request, to, runs)),
            _ => None,
        })
        .await;
    assert_eq!((request, to, runs[0].first_seq, runs.len()), (7, Seq(2), Seq(2), 1));
    server.stop().await;
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn names_passwords_and_lookups_are_judged() {
    let server = start(2).await;
    let (mut alice, alice_id, _) = registered(&server, "alice", 1).await;
    let refused = |m| match m {
        Reply::SessionRefused { refusal, .. } => Some((refusal, None)),
        Reply::RequestRefused { refusal, request, .. } => Some((refusal, Some(request))),
        _ => None,
    };
    let mut other = welcomed(&server, 9).await;
    other.send(&Request::Register(credentials("alice", "x"))).await;
    assert_eq!(other.find(refused).await.0, Refusal::NameTaken);
    other.send(&Request::Register(credentials("1alice", "x"))).await;
    assert_eq!(other.find(refused).await.0, Refusal::NameInvalid);
    for name in ["alice", "nobody"] {
        other.send(&Request::Login(credentials(name, "wrong"))).await;
        assert_eq!(other.find(refused).await.0, Refusal::BadCredentials);
    }
    other.send(&Request::Login(credentials("Alice", "secret"))).await;
    assert_eq!(authenticated(&mut other).await.0, alice_id);
    alice.send(&Request::Lookup { request: 3, name: "nobody".to_owned() }).await;
    assert_eq!(alice.find(refused).await, (Refusal::NoSuchUser, Some(3)));
    alice.send(&Request::Lookup { request: 4, name: "alice".to_owned() }).await;
    let found = alice.find(|m| if let Reply::Found { user, .. } = m { Some(user) } else { None });
    assert_eq!(found.await, alice_id);
    server.stop().await;
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_reader_that_stops_delays_nobody_and_gets_everything_when_it_goes_on() {
    let server = start(3).await;
    let (mut alice, ..) = registered(&server, "alice", 1).await;
    let (mut slow, bob_id, _) = registered(&server, "bob", 2).await;
    let mut fast = welcomed(&server, 3).await;
    fast.send(&Request::Login(credentials("bob", "secret"))).await;
    authenticated(&mut fast).await;
    resumed(&mut fast).await;
    // Far more than the sockets and the session can buffer.
    let rounds = 60;
    let count = 20;
    for round in 0..rounds {
        let bodies = vec![Body::text("x".repeat(limits::BODY_BYTES)); count];
        let first = round * count as u64 + 1;
        for (k, body) in bodies.into_iter().enumerate() {
            alice.send(&messages(first + k as u64, bob_id, vec![body])).await;
        }
        acked(&mut alice, first + count as u64 - 1).await;
        pushed(&mut fast, first - 1, first + count as u64 - 1).await;
    }
    pushed(&mut slow, 0, rounds * count as u64).await;
    server.stop().await;
}

#[tokio::test]
async fn frames_before_login_are_limited_and_shutdown_is_announced() {
    let server = start(4).await;
    let (mut alice, ..) = registered(&server, "alice", 1).await;
    let mut stranger = welcomed(&server, 9).await;
    stranger.writer.push(&vec![0; limits::FRAME_BEFORE_LOGIN + 1]);
    stranger.writer.flush_all().await.unwrap();
    let end = timeout(DEADLINE, stranger.reader.next()).await.expect("an end in time");
    assert!(!matches!(end, Ok(Some(_))), "{end:?}");
    let mut asker = RawClient::open(&server).await;
    let hello = |purpose| {
        let device = None;
        let min = 1;
        let max = 1;
        let features = ClientFeatures::empty();
        Request::Hello(Hello {
            min,
            max,
            features,
            purpose,
            device,
            placed: false,
            cluster: None,
            events_after: None,
        })
    };
    asker.send(&hello(Purpose::Status)).await;
    let status = asker.find(|m| if let Reply::Status(s) = m { Some(s) } else { None }).await;
    assert_eq!((status.node_id, status.role.as_str(), status.sessions), (NodeId(1), "leader", 1));
    asker.send(&hello(Purpose::Where)).await;
    let leads = asker.find(|m| if let Reply::Where(w) = m { Some(w.leader) } else { None });
    assert_eq!(leads.await.map(|leader| leader.node_id), Some(NodeId(1)));
    server.stop().await;
    alice.find(|m| matches!(m, Reply::GoAway { .. }).then_some(())).await;
    assert_eq!(alice.receive().await, None);
}

#[tokio::test]
async fn tokens_are_in_no_row() {
    let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(1)));
    let server = launch(config(6, 1, 1, Arc::clone(&store))).await;
    let (_alice, _, registered_token) = registered(&server, "alice", 1).await;
    let mut other = welcomed(&server, 2).await;
    other.send(&Request::Login(credentials("alice", "secret"))).await;
    let (_, login_token) = authenticated(&mut other).await;
    assert_eq!((registered_token.len(), login_token.len()), (32, 32));
    let rows = store.load().await.unwrap();
    let rows: Vec<_> = rows.iter().flat_map(|write| stored::rows(LogIndex(1), write)).collect();
    let holds = |bytes: &[u8]| rows.iter().any(|row| row.value.windows(32).any(|w| w == bytes));
    for token in [registered_token, login_token] {
        assert!(holds(blake3::hash(&token).as_bytes()), "its hash is how it is known");
        assert!(!holds(&token));
    }
    server.stop().await;
}
