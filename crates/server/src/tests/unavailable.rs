//! Servers whose database becomes unavailable and returns while people chat.

use super::*;
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::Run;
use rustchat_client_core::{Account, Client, ClientConfig, ClientEvent, Connection, Finding};
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_wire::code::Role;
use rustchat_wire::message::Status;
use tokio::sync::mpsc::Receiver;

/// Polls the server's status until `is_reached` accepts it.
async fn until(server: &Running, what: &str, is_reached: impl Fn(&Status) -> bool) -> Status {
    let deadline = Instant::now() + DEADLINE;
    loop {
        let reported = status(&server.address.to_string(), DEADLINE, Security::PLAIN).await;
        match reported {
            Ok(reported) if is_reached(&reported) => return reported,
            reported => assert!(Instant::now() < deadline, "{what}: {reported:?}"),
        }
        tokio::task::yield_now().await;
    }
}

async fn until_waiting(server: &Running) -> Status {
    until(server, "it does not wait", |s| s.role == Role::Down).await
}

/// Says hello and returns the answer.
async fn greeted(server: &Running, purpose: Purpose) -> Reply {
    let device = (purpose == Purpose::Chat).then_some(DeviceId([1; 16]));
    let min = 1;
    let max = 1;
    let features = ClientFeatures::empty();
    let mut wire = RawClient::open(server).await;
    let hello = Hello {
        min,
        max,
        features,
        purpose,
        device,
        placed: false,
        cluster: None,
        events_after: None,
    };
    wire.send(&Request::Hello(hello)).await;
    wire.receive().await.expect("an answer")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_server_whose_database_is_away_says_so_and_serves_again_in_the_same_process() {
    let store = Arc::new(Memory::new(NodeId(1)));
    let server = launch(config(10, 1, 1, Arc::clone(&store) as Arc<dyn Store>)).await;
    let (mut alice, ..) = registered(&server, "alice", 1).await;
    let (_, bob_id, _) = registered(&server, "bob", 2).await;
    alice.send(&messages(1, bob_id, vec![Body::text("before")])).await;
    acked(&mut alice, 1).await;
    let healthy = until(&server, "it is not ready", |s| s.ready == Some(true)).await;
    assert_eq!((healthy.reasons, healthy.why), (Vec::new(), String::new()));
    let gone = |m| matches!(m, Reply::GoAway { .. }).then_some(());
    // Twice: the first outage must not affect the second.
    for number in 2..4 {
        store.set_unavailable(true);
        alice.find(gone).await;
        assert_eq!(alice.receive().await, None);
        let reported = until_waiting(&server).await;
        assert_eq!((reported.ready, reported.sessions), (Some(false), 0));
        assert_eq!(reported.reasons, ["storage_unavailable"]);
        assert!(reported.why.contains("a fault was injected"), "{}", reported.why);
        assert_eq!((&reported.cluster_name[..], &reported.store[..]), ("west", "memory"));
        for purpose in [Purpose::Chat, Purpose::Where] {
            let answer = greeted(&server, purpose).await;
            assert!(matches!(answer, Reply::GoAway { .. }), "{answer:?}");
        }
        store.set_unavailable(false);
        until(&server, "it is not ready again", |s| s.ready == Some(true)).await;
        alice = welcomed(&server, 1).await;
        alice.send(&Request::Login(credentials("alice", "secret"))).await;
        authenticated(&mut alice).await;
        assert_eq!(resumed(&mut alice).await.sends, [(0, number - 1)], "nothing is forgotten");
        alice.send(&messages(number, bob_id, vec![Body::text("again")])).await;
        acked(&mut alice, number).await;
    }
    let mut bob = welcomed(&server, 2).await;
    bob.send(&Request::Login(credentials("bob", "secret"))).await;
    authenticated(&mut bob).await;
    resumed(&mut bob).await;
    pushed(&mut bob, 0, 3).await;
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_waits_ends_when_it_is_told_to() {
    let store = Arc::new(Memory::new(NodeId(1)));
    let mut server = launch(config(11, 1, 1, Arc::clone(&store) as Arc<dyn Store>)).await;
    timeout(DEADLINE, server.pulse.wait_for(|p| p.node.is_some())).await.unwrap().unwrap();
    store.set_unavailable(true);
    until_waiting(&server).await;
    let beats = server.pulse.borrow().beats;
    let alive = server.pulse.wait_for(|p| p.node.is_none() && p.beats > beats + 2);
    timeout(DEADLINE, alive).await.expect("it beats while it waits").unwrap();
    server.stop.cancel();
    timeout(DEADLINE, server.end).await.expect("an end in time").unwrap().unwrap();
    socket::connect(None, server.address).await.expect_err("nobody listens any more");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_whose_database_is_away_at_its_first_start_does_not_start() {
    let store = Arc::new(Memory::new(NodeId(1)));
    store.set_unavailable(true);
    let (ready, is_ready) = oneshot::channel();
    let config = config(12, 1, 1, store);
    let stop = CancellationToken::new();
    let liveness = watch::channel(Liveness::default()).0;
    let ended = timeout(DEADLINE, Box::pin(run(config, None, stop, ready, liveness))).await;
    assert!(matches!(ended, Ok(Err(ServeError::Unavailable(_)))), "{ended:?}");
    assert!(is_ready.await.is_err(), "it was never ready");
}

/// A user with a real client that knows all servers.
struct Person {
    client: Client,
    events: Receiver<ClientEvent>,
    /// The node ID of the server that accepted the client last.
    node_id: NodeId,
}

impl Person {
    async fn start(name: &str, servers: &[Running]) -> Self {
        let servers = servers.iter().map(|server| server.address.to_string()).collect();
        let password = Some("secret".to_owned());
        let (client, events) = Client::start(ClientConfig {
            finding: Finding { servers, security: Security::PLAIN, ..Finding::default() },
            account: Account { name: name.into(), password, register: true, invite: None },
            state_dir: None,
            device: None,
        })
        .unwrap();
        let mut person = Self { client, events, node_id: NodeId::ZERO };
        person.let_in(|_| true).await;
        person
    }

    async fn find<T>(&mut self, what: &str, is_reached: impl Fn(ClientEvent) -> Option<T>) -> T {
        let find = async {
            loop {
                let event = self.events.recv().await.expect("a client");
                if let ClientEvent::Connection(Connection::Ready { node_id, .. }) = &event {
                    self.node_id = *node_id;
                }
                if let Some(found) = is_reached(event) {
                    return found;
                }
            }
        };
        timeout(DEADLINE, find).await.unwrap_or_else(|_| panic!("{what} did not come"))
    }

    /// Waits until a `is_reached` server accepts the client.
    async fn let_in(&mut self, is_reached: impl Fn(NodeId) -> bool) {
        self.find("a server", |event| match event {
            ClientEvent::Connection(Connection::Ready { node_id, .. }) => {
                is_reached(node_id).then_some(())
            }
            _ => None,
        })
        .await;
    }

    /// Reads messages until one says `text`.
    async fn hears(&mut self, text: &str) {
        let says = |run: &Run| run.bodies.iter().any(|body| body.data() == text.as_bytes());
        self.find(text, |event| match event {
            ClientEvent::Messages(run) => says(&run).then_some(()),
            _ => None,
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn people_go_on_elsewhere_and_the_server_is_one_of_the_others_again() {
    let stores: Vec<_> = (1..=3).map(|node_id| Arc::new(Memory::new(NodeId(node_id)))).collect();
    let mut servers = Vec::new();
    for (node_id, store) in (1..).zip(&stores) {
        let store = Arc::clone(store) as Arc<dyn Store>;
        servers.push(launch(config(13, node_id, 3, store)).await);
    }
    let mut alice = Person::start("alice", &servers).await;
    let mut bob = Person::start("bob", &servers).await;
    let to_bob = Target::User(alice.client.lookup("bob").await.unwrap().user);
    // First the leader loses its database, then Alice's server.
    for (n, lead) in [(0, true), (1, false)] {
        alice.client.send(to_bob, Body::text(format!("before {n}"))).await.unwrap();
        for person in [&mut alice, &mut bob] {
            person.hears(&format!("before {n}")).await;
        }
        let led = |s: &Status| s.leader.is_some() && s.ready == Some(true);
        let leader = until(&servers[0], "nobody leads", led).await.leader.unwrap();
        let node_id = if lead { leader } else { alice.node_id };
        let position = node_id.0 as usize - 1;
        let hers = node_id == alice.node_id;
        stores[position].set_unavailable(true);
        let reported = until_waiting(&servers[position]).await;
        assert_eq!(reported.reasons, ["storage_unavailable"]);
        if hers {
            alice.let_in(|other| other != node_id).await;
        }
        for text in ["while", "and while"] {
            alice.client.send(to_bob, Body::text(format!("{text} {n}"))).await.unwrap();
            bob.hears(&format!("{text} {n}")).await;
        }
        // The server knows the leader: the one it followed, or the one it transferred leadership
        // to.
        let knows = |s: &Status| s.leader.is_some_and(|leader| leader != node_id);
        until(&servers[position], "it does not know who leads", knows).await;
        let answer = greeted(&servers[position], Purpose::Where).await;
        assert!(matches!(answer, Reply::Where(_)), "{answer:?}");
        stores[position].set_unavailable(false);
        until(&servers[position], "it is not back", |s| s.ready == Some(true)).await;
        alice.client.send(to_bob, Body::text(format!("after {n}"))).await.unwrap();
        bob.hears(&format!("after {n}")).await;
    }
    alice.client.flushed().await;
    alice.client.close().await;
    bob.client.close().await;
    for server in servers {
        server.stop().await;
    }
}
