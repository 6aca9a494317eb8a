//! Tests the whole client over real sockets, against a server with fixed answers.

use super::frames::{ALICE, BOB, DIRECT, ack, committed, conversation, of_bob, push, welcome};
use super::login::TOKEN;
use crate::outbox::Outbox;
use crate::security::Pins;
use crate::{
    Account, Client, ClientConfig, ClientError, ClientEvent, Connection, DetailsUpdate, Finding,
    SearchError, SearchQuery, StartOptions,
};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{NodeId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::frames;
use rustchat_net::security::Security;
use rustchat_net::status;
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::message::{
    Details, Purpose, Ready, Reply, Request, ServerAddress, Status, Where,
};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Receiver;
use tokio::time::{Instant, timeout};

const SOON: Duration = Duration::from_secs(20);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// The size of each of Bob's messages.
const TEXT_BYTES: usize = 8 * 1024;

/// Search options that name this server.
pub(super) fn named(server: String) -> Finding {
    Finding { servers: vec![server], security: Security::PLAIN, ..Finding::default() }
}

/// The details that the server reports with each of Alice's messages.
fn details() -> Details {
    Details { conversation: DIRECT, mentions: vec![Seq::FIRST], ..Details::default() }
}

/// A server with one listener that claims to lead.
struct Server {
    /// So many messages of Bob are pushed at each login.
    unread: AtomicU64,
    /// Alice's delivery and read markers.
    marks: Mutex<(u64, u64)>,
    address: ServerAddress,
    /// The leader to report, if it is another server.
    leader: Mutex<Option<ServerAddress>>,
    /// Nothing is answered any more, although connections stay open.
    dead: AtomicBool,
    connections: AtomicU64,
    logins: AtomicU64,
    /// Bytes that were written to clients.
    written: AtomicU64,
    /// The bodies that the server has stored. The first has send number 1.
    stored: Mutex<Vec<Body>>,
}

impl Server {
    #[expect(clippy::disallowed_methods, reason = "it runs on real sockets")]
    async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = listener.local_addr().unwrap();
        let host = at.ip().to_string();
        let client = at.port();
        let server = Arc::new(Self {
            unread: AtomicU64::new(0),
            marks: Mutex::default(),
            address: ServerAddress { node_id: NodeId(1), host, client, peer: 0 },
            leader: Mutex::new(None),
            dead: AtomicBool::new(false),
            connections: AtomicU64::new(0),
            logins: AtomicU64::new(0),
            written: AtomicU64::new(0),
            stored: Mutex::default(),
        });
        let this = Arc::clone(&server);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let serve = Arc::clone(&this).serve(stream);
                tokio::spawn(serve);
            }
        });
        server
    }

    async fn serve(self: Arc<Self>, stream: TcpStream) {
        let (mut reader, mut writer) = frames(stream, limits::FRAME_CLIENT).unwrap();
        while let Ok(Some(frame)) = reader.next().await {
            if self.dead.load(Ordering::SeqCst) {
                std::future::pending::<()>().await;
            }
            for answer in self.answers(decode_request(frame).unwrap()) {
                let bytes = encode_reply(&answer);
                writer.push(&bytes);
                if writer.flush_all().await.is_err() {
                    return;
                }
                self.written.fetch_add(bytes.len() as u64, Ordering::SeqCst);
            }
        }
    }

    fn answers(&self, message: Request) -> Vec<Reply> {
        match message {
            Request::Hello(hello) if hello.purpose == Purpose::Where => {
                let other = self.leader.lock().unwrap().clone();
                let servers = [Some(self.address.clone()), other.clone()];
                let servers = servers.into_iter().flatten().collect();
                let leader = other.or_else(|| Some(self.address.clone()));
                vec![Reply::Where(Where { leader, servers, ..Where::default() })]
            }
            Request::Hello(hello) if hello.purpose == Purpose::Status => {
                vec![Reply::Status(Box::new(Status { node_id: NodeId(7), ..Status::default() }))]
            }
            Request::Hello(_) => {
                self.connections.fetch_add(1, Ordering::SeqCst);
                let mut welcome = welcome();
                welcome.state.leader = Some(self.address.node_id);
                vec![Reply::Welcome(welcome)]
            }
            Request::Token { .. } | Request::Login(_) | Request::Register(_) => {
                self.logins.fetch_add(1, Ordering::SeqCst);
                let user = UserId { number: 1, ..BOB };
                vec![Reply::Authenticated { user, name: "alice".into(), token: TOKEN }]
            }
            Request::Resume { .. } => {
                let unread = self.unread.load(Ordering::SeqCst);
                let sends = vec![(0, self.stored.lock().unwrap().len() as u64)];
                let ready = Ready { sends, window: 16, window_bytes: 4096, ..Ready::default() };
                let pushes = (1..=unread).map(|seq| push(of_bob(seq..=seq, TEXT_BYTES)));
                [conversation(0, unread), Reply::Ready(ready)].into_iter().chain(pushes).collect()
            }
            Request::Send { runs, .. } => {
                let mut stored = self.stored.lock().unwrap();
                let repeated = stored.len() + 1 - usize::try_from(runs[0].first_number).unwrap();
                stored.extend(runs[0].bodies.iter().skip(repeated).cloned());
                let count = runs[0].bodies.len().try_into().unwrap();
                let warning =
                    Reply::Warning { cause: Refusal::Disabled, text: "bob is disabled".into() };
                vec![
                    Reply::Details(details()),
                    warning,
                    ack(runs[0].first_number, count, committed(runs[0].first_number)),
                ]
            }
            Request::Mark(marks) => {
                *self.marks.lock().unwrap() = (marks[0].delivered.0, marks[0].read.0);
                Vec::new()
            }
            Request::Lookup { request, name } => {
                vec![Reply::Found { request, user: BOB, name, conversation: None }]
            }
            Request::Ping(token) => vec![Reply::Pong(token)],
            _ => Vec::new(),
        }
    }

    fn config(&self) -> ClientConfig {
        let at = SocketAddr::new(self.address.host.parse().unwrap(), self.address.client);
        ClientConfig {
            finding: named(at.to_string()),
            account: Account {
                name: "alice".into(),
                password: Some("pw".into()),
                register: true,
                invite: None,
            },
            state_dir: None,
            device: Some(ALICE),
        }
    }

    fn marks(&self) -> (u64, u64) {
        *self.marks.lock().unwrap()
    }
}

/// Takes events until one is `is_expected`.
pub(super) async fn until(
    events: &mut Receiver<ClientEvent>,
    what: &str,
    is_expected: impl Fn(&ClientEvent) -> bool,
) -> ClientEvent {
    let mut seen = Vec::new();
    let search = async {
        while let Some(event) = events.recv().await {
            if is_expected(&event) {
                return Some(event);
            }
            seen.push(event);
        }
        None
    };
    match timeout(SOON, search).await {
        Ok(Some(event)) => event,
        _ => panic!("waited for {what}; there was {seen:?}"),
    }
}

fn is_ready(event: &ClientEvent) -> bool {
    matches!(event, ClientEvent::Connection(Connection::Ready { .. }))
}

/// Polls until `done`.
pub(super) async fn wait(what: &str, done: impl Fn() -> bool) {
    let deadline = Instant::now() + SOON;
    let mut look = tokio::time::interval(Duration::from_millis(20));
    while !done() {
        assert!(Instant::now() < deadline, "waited for {what}");
        look.tick().await;
    }
}

#[tokio::test]
async fn a_message_goes_out_and_comes_back_with_its_outcome() {
    let server = Server::start().await;
    let (client, mut events) = Client::start(server.config()).unwrap();
    let bob = client.lookup("bob").await.unwrap();
    let number = client.send(Target::User(bob.user), Body::text("hello")).await.unwrap();
    assert_eq!(number, 1);
    until(&mut events, "the outcome", |e| matches!(e, ClientEvent::Committed { .. })).await;
    let there = until(&mut events, "the message", |e| matches!(e, ClientEvent::Messages(_))).await;
    assert!(matches!(there, ClientEvent::Messages(run) if run.bodies == [Body::text("hello")]));
    timeout(SOON, client.flushed()).await.unwrap();
    let too_long = Body::text("x".repeat(limits::BODY_BYTES + 1));
    let refused = client.send(Target::User(bob.user), too_long).await;
    assert!(matches!(refused, Err(ClientError::Refused(_))));
    timeout(SOON, client.close()).await.unwrap();
}

#[tokio::test]
async fn a_server_without_the_known_key_gets_no_password_and_is_not_remembered() {
    let server = Server::start().await;
    let state = tempfile::tempdir().unwrap();
    let mut pins = Pins::load(Some(state.path())).unwrap();
    pins.add(welcome().cluster, "west", [9; 32].into()).unwrap();
    let state_dir = Some(state.path().to_owned());
    let config = ClientConfig { state_dir, device: None, ..server.config() };
    let (_client, mut events) = Client::start(config).unwrap();
    // It is reported after the server has read everything, and has closed the connection.
    until(&mut events, "the refusal", |event| {
        matches!(event, ClientEvent::Connection(Connection::Failed(ClientError::NoKey { .. })))
    })
    .await;
    assert_eq!(server.logins.load(Ordering::SeqCst), 0);
    assert!(!state.path().join("alice/known.json").exists());
}

#[tokio::test]
async fn an_older_server_does_not_search() {
    let server = Server::start().await;
    let (client, _events) = Client::start(server.config()).unwrap();
    let mut search = client.search(SearchQuery::default()).await.unwrap();
    assert_eq!(search.next().await, Some(Err(SearchError::Older)));
    assert_eq!(search.next().await, None);
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_server_that_dies_silently_is_noticed_while_something_waits() {
    let server = Server::start().await;
    let (client, mut events) = Client::start(server.config()).unwrap();
    until(&mut events, "the login", is_ready).await;
    server.dead.store(true, Ordering::SeqCst);
    let bob = Target::User(BOB);
    let begin = Instant::now();
    client.send(bob, Body::text("anybody there?")).await.unwrap();
    let waiting =
        |e: &ClientEvent| matches!(e, ClientEvent::Connection(Connection::Waiting { .. }));
    until(&mut events, "the loss", waiting).await;
    assert!(begin.elapsed() < Duration::from_secs(10), "a few seconds: {:?}", begin.elapsed());
    server.dead.store(false, Ordering::SeqCst);
    until(&mut events, "the outcome", |e| matches!(e, ClientEvent::Committed { .. })).await;
    assert!(server.connections.load(Ordering::SeqCst) >= 2);
}

/// Other servers can reach the leader, but this client's packets to it are lost.
#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "it runs on real sockets")]
#[ignore = "slow: tests/all"]
async fn a_leader_that_is_silent_keeps_nobody_from_its_followers() {
    let server = Server::start().await;
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = silent.local_addr().unwrap().port();
    *server.leader.lock().unwrap() =
        Some(ServerAddress { node_id: NodeId(2), host: "127.0.0.1".into(), client, peer: 0 });
    let (client, mut events) = Client::start(server.config()).unwrap();
    until(&mut events, "the login", is_ready).await;
    timeout(SOON, client.close()).await.unwrap();
    drop(silent);
}

#[tokio::test]
async fn messages_count_as_delivered_when_the_program_has_taken_them() {
    let server = Server::start().await;
    server.unread.store(5, Ordering::SeqCst);
    let (client, mut events) = Client::start(server.config()).unwrap();
    wait("the login", || server.connections.load(Ordering::SeqCst) > 0).await;
    client.lookup("bob").await.unwrap();
    assert_eq!(server.marks(), (0, 0), "nobody took them");
    until(&mut events, "bob's", |e| matches!(e, ClientEvent::Messages(_))).await;
    let rest = async {
        while let Some(event) = events.recv().await {
            drop(event);
        }
    };
    tokio::select! {
        () = rest => panic!("the client ended"),
        () = wait("the mark", || server.marks() == (5, 0)) => {}
    }
    client.mark(DIRECT, Seq(5), Seq(3));
    wait("the read mark", || server.marks() == (5, 3)).await;
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_program_that_takes_nothing_holds_its_server_back_and_loses_nothing() {
    let server = Server::start().await;
    // Far more than the client may hold and the socket buffers accept.
    let last = 6000;
    let total = last * TEXT_BYTES as u64;
    server.unread.store(last, Ordering::SeqCst);
    let (_client, mut events) = Client::start(server.config()).unwrap();
    // The server is held back if nothing more is written for half a second.
    let before = AtomicU64::new(0);
    let same = AtomicU64::new(0);
    let held_back = || {
        let written = server.written.load(Ordering::SeqCst);
        if before.swap(written, Ordering::SeqCst) != written {
            same.store(0, Ordering::SeqCst);
        }
        written > 1024 * 1024 && same.fetch_add(1, Ordering::SeqCst) > 25
    };
    wait("the server is held back", held_back).await;
    let written = server.written.load(Ordering::SeqCst);
    assert!(written < total / 2, "{written} of {total} bytes were taken from the server");
    let mut next = Seq::FIRST;
    while next <= Seq(last) {
        let event = until(&mut events, "messages", |e| matches!(e, ClientEvent::Messages(_))).await;
        let ClientEvent::Messages(run) = event else { continue };
        assert_eq!(run.first_seq, next);
        next = run.last_seq() + 1;
        assert_eq!(run.bodies, of_bob(run.first_seq.0..=run.last_seq().0, TEXT_BYTES).bodies);
    }
}

#[tokio::test]
async fn the_state_of_a_node_is_asked_without_a_login() {
    let server = Server::start().await;
    let at = format!("127.0.0.1:{}", server.address.client);
    assert_eq!(status::status(&at, SOON, Security::PLAIN).await.unwrap().node_id, NodeId(7));
    server.dead.store(true, Ordering::SeqCst);
    let silent = status::status(&at, Duration::from_millis(200), Security::PLAIN).await;
    assert!(silent.is_err());
    assert!(status::status("127.0.0.1:1", SOON, Security::PLAIN).await.is_err());
}

#[tokio::test]
async fn without_a_server_a_client_says_why_it_waits_and_keeps_its_messages() {
    let state = tempfile::tempdir().unwrap();
    let server = Server::start().await;
    let nowhere = named("127.0.0.1:1".into());
    let config = ClientConfig {
        finding: nowhere,
        state_dir: Some(state.path().into()),
        device: None,
        ..server.config()
    };
    let (client, mut events) = Client::start(config.clone()).unwrap();
    let to = Target::User(BOB);
    assert_eq!(client.send(to, Body::text("later")).await, Ok(1));
    let waiting =
        |e: &ClientEvent| matches!(e, ClientEvent::Connection(Connection::Waiting { .. }));
    until(&mut events, "why", waiting).await;
    assert_eq!(client.unfinished(), 1);
    let device = client.device();
    timeout(SOON, client.close()).await.unwrap();
    let (client, mut events) = Client::start(config).unwrap();
    assert_eq!((client.device(), client.unfinished()), (device, 1), "the next process has them");
    until(&mut events, "the queued one", |e| matches!(e, ClientEvent::Queued(_))).await;
}

/// Leaves a device whose messages were sent and never acknowledged. Each has its time of writing;
/// one without is stored as by `chat --send` or version 0.1.0. The server has the first `stored`.
async fn with_messages_in_flight(
    server: &Server,
    state: &std::path::Path,
    messages: &[(&str, Option<u64>)],
    stored: usize,
) -> ClientConfig {
    let config = ClientConfig { state_dir: Some(state.into()), device: None, ..server.config() };
    let (client, mut events) = Client::start(config.clone()).unwrap();
    until(&mut events, "the login", is_ready).await;
    timeout(SOON, client.close()).await.unwrap();
    let device = std::fs::read_dir(state.join("alice/devices")).unwrap();
    let mut files = device.map(|entry| entry.unwrap().path().join("outbox"));
    let mut outbox = Outbox::open(&files.find(|file| file.exists()).unwrap()).unwrap();
    let to = Target::User(BOB);
    for &(text, written_ms) in messages {
        let bodies = vec![Body::text(text)];
        match written_ms {
            Some(ms) => drop(outbox.write(&to.into(), bodies, ms, Some(to)).unwrap()),
            None => drop(outbox.append(to, bodies).unwrap()),
        }
    }
    outbox.close().unwrap();
    let bodies = messages[..stored].iter().map(|(text, _)| Body::text(*text));
    *server.stored.lock().unwrap() = bodies.collect();
    config
}

/// Waits until only overdue messages are left, and returns them.
async fn overdue_at_rest(events: &mut Receiver<ClientEvent>) -> Vec<crate::WaitingMessage> {
    let is_at_rest = |event: &ClientEvent| {
        matches!(event, ClientEvent::Waiting { messages, overdue, .. }
            if messages.len() == overdue.len())
    };
    match until(events, "the outcomes", is_at_rest).await {
        ClientEvent::Waiting { messages, .. } => messages,
        _ => unreachable!(),
    }
}

#[tokio::test]
async fn an_old_message_in_flight_needs_confirmation_unless_the_server_has_it() {
    let options = StartOptions::new().report_waiting(true).confirm_after(DAY);
    for old_ms in [Some(1), None] {
        let now_ms = Some(rustchat_os::clock::now_ms());
        let messages = [("arrived", old_ms), ("old", old_ms), ("new", now_ms)];
        let server = Server::start().await;
        let state = tempfile::tempdir().unwrap();
        let config = with_messages_in_flight(&server, state.path(), &messages, 1).await;
        // The second process finds the question still open.
        for confirms in [false, true] {
            let (client, mut events) = Client::start_with(config.clone(), &options).unwrap();
            let overdue = overdue_at_rest(&mut events).await;
            assert_eq!(*server.stored.lock().unwrap(), ["arrived", "new"].map(Body::text));
            assert_eq!(Vec::from_iter(overdue.iter().map(|m| &m.body)), [&Body::text("old")]);
            if confirms {
                assert_eq!(client.retry(overdue[0].id).await, Ok(true));
                until(&mut events, "its outcome", |e| matches!(e, ClientEvent::Committed { .. }))
                    .await;
            }
            timeout(SOON, client.close()).await.unwrap();
        }
        assert_eq!(*server.stored.lock().unwrap(), ["arrived", "new", "old"].map(Body::text));
    }
}

#[tokio::test]
async fn only_the_old_one_among_unstored_messages_in_flight_waits() {
    let options = StartOptions::new().report_waiting(true).confirm_after(DAY);
    let new = |text| (text, Some(rustchat_os::clock::now_ms()));
    let old = ("old", Some(1));
    for messages in [[old, new("a"), new("b")], [new("a"), old, new("b")]] {
        let server = Server::start().await;
        let state = tempfile::tempdir().unwrap();
        let config = with_messages_in_flight(&server, state.path(), &messages, 0).await;
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        let overdue = overdue_at_rest(&mut events).await;
        assert_eq!(*server.stored.lock().unwrap(), ["a", "b"].map(Body::text));
        let withdrawal = client.withdraw(overdue[0].id).await;
        assert_eq!(withdrawal, Ok(crate::Withdrawal::Withdrawn(overdue[0].clone())));
    }
}

#[tokio::test]
async fn a_script_resends_old_messages_in_flight() {
    let server = Server::start().await;
    let state = tempfile::tempdir().unwrap();
    let messages = [("arrived", Some(1)), ("old", Some(1)), ("undated", None)];
    let config = with_messages_in_flight(&server, state.path(), &messages, 1).await;
    let (client, _events) = Client::start(config).unwrap();
    timeout(SOON, client.flushed()).await.unwrap();
    assert_eq!(*server.stored.lock().unwrap(), messages.map(|(text, _)| Body::text(text)));
}

#[tokio::test]
async fn all_that_a_message_causes_comes_in_one_order() {
    let server = Server::start().await;
    let options = StartOptions::new().report_details(true).report_waiting(true);
    let (client, mut events) = Client::start_with(server.config(), &options).unwrap();
    client.write(Target::User(BOB), Body::text("hello")).await.unwrap();
    until(&mut events, "its number", |event| matches!(event, ClientEvent::Queued(_))).await;
    let mut order = Vec::new();
    while order.last() != Some(&"nothing waits") {
        order.push(match until(&mut events, "an event", |_| true).await {
            ClientEvent::Details(DetailsUpdate::One(_)) => "details",
            ClientEvent::Warning(_) => "warning",
            ClientEvent::Committed { .. } => "committed",
            ClientEvent::Messages(_) => "message",
            ClientEvent::Waiting { messages, .. } if messages.is_empty() => "nothing waits",
            _ => continue,
        });
    }
    assert_eq!(order, ["details", "warning", "committed", "message", "nothing waits"]);
}

#[tokio::test]
async fn a_program_that_does_not_read_gets_one_list_and_has_current_details() {
    let server = Server::start().await;
    let options = StartOptions::new().report_waiting(true);
    let (client, mut events) = Client::start_with(server.config(), &options).unwrap();
    for _ in 0..5 {
        client.write(Target::User(BOB), Body::text("hello")).await.unwrap();
        timeout(SOON, client.flushed()).await.unwrap();
    }
    assert_eq!(client.details(), Some([(DIRECT, details())].into()));
    // The client's task does not run between these calls.
    let unread: Vec<_> = std::iter::from_fn(|| events.try_recv().ok()).collect();
    let is_list = |event: &ClientEvent| matches!(event, ClientEvent::Waiting { .. });
    assert_eq!(unread.iter().filter(|event| is_list(event)).count(), 1, "{unread:?}");
    assert!(!unread.iter().any(|event| matches!(event, ClientEvent::Details(_))), "{unread:?}");
    let next = until(&mut events, "the merged changes", is_list).await;
    assert_eq!(
        next,
        ClientEvent::Waiting { messages: Vec::new(), files: Vec::new(), overdue: Vec::new() }
    );
}
