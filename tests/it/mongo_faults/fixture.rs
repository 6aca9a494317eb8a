//! Three servers with databases, users who chat through them continuously, and the final checks.

use crate::harness::{ChatProcess, Cluster, LEADER, PrintedMessage, wait_until};
use crate::support::mongod::{fresh_name, host_of, in_database, mongo_uri, through_proxy};
use crate::support::tcp_proxy::TcpProxy;
use mongodb::Client;
use mongodb::bson::{Document, doc};
use serde_json::Value;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::thread::JoinHandle;
use std::time::Duration;

/// A request without an answer is retried for 5 s. It may have to wait for earlier ones,
/// and the machine may be busy.
const GIVES_UP: Duration = Duration::from_secs(20);
/// Time to find a database that is back, and to catch up.
const BACK: Duration = Duration::from_secs(30);
/// Time for messages to get through, even while leadership changes.
const FLOW: Duration = Duration::from_secs(30);
/// Lines that alice sends with one command.
const LINES: usize = 10;
/// Her pause between two commands: far less than a server needs to notice a fault.
const PAUSE: Duration = Duration::from_millis(100);

/// All messages to a user in a database, by sequence number.
pub fn messages(uri: &str, to: &str) -> Vec<(i64, String)> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let client = Client::with_uri_str(uri).await.unwrap();
        let messages = client.default_database().unwrap().collection::<Document>("messages");
        let mut cursor = messages.find(doc! { "to": to }).sort(doc! { "seq": 1 }).await.unwrap();
        let mut found = Vec::new();
        while cursor.advance().await.unwrap() {
            let message = cursor.deserialize_current().unwrap();
            let text = message.get_str("text").unwrap().to_owned();
            found.push((message.get_i64("seq").unwrap(), text));
        }
        found
    })
}

/// Three servers, each with its own database behind its own proxy.
pub struct Servers {
    pub cluster: Cluster,
    ways: Vec<TcpProxy>,
    /// The URIs of the databases, bypassing the proxies.
    databases: Vec<String>,
}

impl Servers {
    /// With databases on the MongoDB server that all tests share.
    pub fn start() -> Self {
        Self::on([mongo_uri(); 3])
    }

    /// With databases on these MongoDB servers, in the order of node IDs.
    pub fn on(uris: [&str; 3]) -> Self {
        Self::with(uris, |setup| setup)
    }

    /// The same, with changes to the cluster's setup.
    pub fn with(
        uris: [&str; 3],
        more: impl FnOnce(crate::harness::Setup) -> crate::harness::Setup,
    ) -> Self {
        let databases = uris.map(|uri| in_database(uri, &fresh_name("fault"))).to_vec();
        let ways: Vec<_> = uris.iter().map(|uri| TcpProxy::start(host_of(uri))).collect();
        let mut setup = more(Cluster::setup());
        for (node_id, (uri, way)) in (1..).zip(databases.iter().zip(&ways)) {
            setup = setup.store(node_id, &through_proxy(uri, way.address()));
        }
        let cluster = setup.start(3);
        // A server that has not opened its database yet would exit at a fault, instead of waiting.
        cluster.leader();
        Self { cluster, ways, databases }
    }

    /// With databases on one replica set, and without proxies: the driver finds the primary.
    pub fn on_replica_set(uri: &str) -> Self {
        let databases: Vec<_> = (0..3).map(|_| in_database(uri, &fresh_name("set"))).collect();
        let mut setup = Cluster::setup();
        for (node_id, uri) in (1..).zip(&databases) {
            setup = setup.store(node_id, uri);
        }
        let cluster = setup.start(3);
        cluster.leader();
        Self { cluster, ways: Vec::new(), databases }
    }

    /// The proxy between a server and its database.
    pub fn way(&self, node_id: u32) -> &TcpProxy {
        &self.ways[index_of(node_id)]
    }

    /// The URI of a server's database, bypassing the proxy.
    pub fn database(&self, node_id: u32) -> &str {
        &self.databases[index_of(node_id)]
    }

    pub fn others(&self, node_id: u32) -> Vec<u32> {
        self.cluster.node_ids().into_iter().filter(|other| *other != node_id).collect()
    }

    fn of(&self, node_id: u32) -> Value {
        let all = self.cluster.status();
        all.into_iter()
            .find(|node| node.node_id == node_id)
            .map(|node| node.json)
            .unwrap_or_default()
    }

    /// Why the server has given up its database; `None` if it has not. Waits for its answer.
    pub fn given_up(&self, node_id: u32) -> Option<String> {
        let json = wait_until(GIVES_UP, &format!("{node_id} answers"), || {
            Some(self.of(node_id)).filter(|json| json["reachable"] == true)
        });
        let reasons = json["reasons"].as_array().cloned().unwrap_or_default();
        let gone = json["ready"] == false && reasons.iter().any(|r| *r == "storage_unavailable");
        gone.then(|| json["why"].as_str().unwrap_or_default().to_owned())
    }

    /// Waits until the server has given up its database and the others have a leader. Returns the
    /// reason.
    #[track_caller]
    pub fn goes_on_without(&mut self, node_id: u32) -> String {
        let why =
            wait_until(GIVES_UP, &format!("{node_id} says that its database is away"), || {
                self.given_up(node_id)
            });
        assert!(!why.is_empty(), "it says no more than that it is not ready");
        let others = self.others(node_id);
        wait_until(LEADER, "the others have a leader", || self.cluster.agreed_among(&others));
        assert!(self.cluster.node(node_id).runs(), "{node_id} has ended");
        why
    }

    /// Waits until the server is ready again, without having been restarted.
    #[track_caller]
    pub fn comes_back(&mut self, node_id: u32) {
        let what = format!("{node_id} is ready again");
        wait_until(BACK, &what, || {
            assert!(self.cluster.node(node_id).runs(), "{node_id} has ended");
            (self.of(node_id)["ready"] == true).then_some(())
        });
    }

    /// Checks that all three servers have the same state, that every database has every message,
    /// and that no server has panicked or waited for its own claim on its database to expire.
    #[track_caller]
    pub fn hold(&mut self, sent: &[PrintedMessage]) {
        for node_id in self.cluster.node_ids() {
            self.comes_back(node_id);
        }
        self.cluster.same_state();
        let sent: Vec<_> = sent
            .iter()
            .map(|message| (i64::try_from(message.seq).unwrap(), message.text.clone()))
            .collect();
        for node_id in self.cluster.node_ids() {
            let what = format!("the database of {node_id} has all messages");
            // The database is written after the commit. While it is, a query by `read` may return a
            // message twice.
            wait_until(BACK, &what, || {
                (messages(self.database(node_id), "bob") == sent).then_some(())
            });
            let log = self.cluster.node(node_id).wrote("log");
            assert!(!log.contains("panicked"), "{log}");
            let has_waited = log.contains("taking over the database");
            assert!(!has_waited, "{node_id} has waited for itself: {log}");
        }
    }
}

fn index_of(node_id: u32) -> usize {
    usize::try_from(node_id).unwrap() - 1
}

/// Alice, who writes to bob continuously, and bob, who reads.
pub struct Chat {
    /// Dropping it stops alice.
    enough: SyncSender<()>,
    sender: JoinHandle<Vec<PrintedMessage>>,
    tail: ChatProcess,
}

impl Chat {
    /// Starts both clients, and returns once messages arrive.
    #[track_caller]
    pub fn start(cluster: &Cluster) -> Self {
        let alice = cluster.person("alice");
        let bob = cluster.person("bob");
        bob.register();
        let tail = bob.tail();
        let (enough, stop) = mpsc::sync_channel(0);
        let sender = std::thread::spawn(move || {
            let mut sent = Vec::new();
            while stop.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout) {
                let lines: Vec<_> =
                    (1..=LINES).map(|n| format!("line {}", sent.len() + n)).collect();
                let lines: Vec<_> = lines.iter().map(String::as_str).collect();
                sent.extend(alice.send("bob", &lines));
            }
            sent
        });
        let chat = Self { enough, sender, tail };
        chat.flows();
        chat
    }

    /// Waits until bob has received messages that were not even sent when this was called.
    #[track_caller]
    pub fn flows(&self) {
        assert!(!self.sender.is_finished(), "alice has stopped");
        let seen = self.tail.messages().len();
        self.tail.wait_for(seen + 3 * LINES, FLOW);
    }

    /// Ends both clients. Bob must have received what was acknowledged to alice, once and in order.
    #[track_caller]
    pub fn end(self) -> Vec<PrintedMessage> {
        drop(self.enough);
        let sent = self.sender.join().unwrap();
        let messages = self.tail.wait_for(sent.len(), FLOW);
        assert_eq!(messages, sent, "what bob has seen, and what alice was told");
        let lines: Vec<_> = (1..=sent.len()).map(|n| format!("line {n}")).collect();
        let texts: Vec<_> = self.tail.end().into_iter().map(|message| message.text).collect();
        assert_eq!(texts, lines, "what bob has seen, and what alice has written");
        sent
    }
}
