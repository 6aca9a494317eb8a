//! Counts the round trips that a user beside server 1 waits for, in a calm cluster whose three
//! servers are equally far apart. Computing takes no simulated time, so only waiting counts.

use crate::audit::health;
use crate::chance::around;
use crate::cluster::{Cluster, Server};
use crate::machines::now;
use crate::model::Person;
use crate::orders::order;
use crate::wait::until;
use crate::workload::client_config;
use crate::world::World;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::Body;
use rustchat_client_core::{Client, ClientEvent, Connection, NewFile, Recipient};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// The most round trips for each task.
struct Budget {
    leader: NodeId,
    login_and_message: u32,
    message: u32,
    stream: u32,
    upload: u32,
}

const BUDGETS: [Budget; 2] = [
    Budget { leader: NodeId(1), login_and_message: 2, message: 1, stream: 1, upload: 8 },
    Budget { leader: NodeId(2), login_and_message: 4, message: 2, stream: 2, upload: 18 },
];
/// From the leader's loss of power until a message is acknowledged, besides [`FAILOVER_SILENCE`].
const FAILOVER_ROUND_TRIPS: u32 = 7;
const FAILOVER_SILENCE: Duration = Duration::from_millis(400);

/// These follow each other so closely that several are in flight.
const SINGLE_MESSAGES: usize = 30;
const MESSAGE_PAUSE: Duration = Duration::from_millis(50);
const STREAM_MESSAGES: usize = 4000;
const MESSAGE_BYTES: usize = 100;
const FILE_BYTES: usize = 2 << 20;
/// Time for servers and clients to learn of a change, and to measure their round trips.
const SETTLING: Duration = Duration::from_secs(3);

pub(crate) async fn count(world: &'static World) {
    let cluster = world.clusters[0];
    let round_trip = world.plan.distances.unwrap().round_trips[0];
    let is_early = || world.model.borrow().at(cluster.site).accounts.len() < 2;
    until(health::HEALING, async || is_early().then(|| "nobody registers".to_owned())).await;
    let mut counts = Counts { round_trip, excesses: Vec::new() };

    let mut first = User::start(cluster);
    first.send(1).await;
    first.close().await;
    for budget in &BUDGETS {
        count_tasks(cluster, budget, &mut counts).await;
    }
    check_status(cluster, round_trip).await;
    let pause = fail_over(cluster, server(cluster, BUDGETS[1].leader)).await;
    counts.record("a failover", pause.saturating_sub(FAILOVER_SILENCE), FAILOVER_ROUND_TRIPS);
    ensure!(counts.excesses.is_empty(), "round trips: {}", counts.excesses.join("; "));
}

async fn count_tasks(cluster: &Cluster, budget: &Budget, counts: &mut Counts) {
    let leader = budget.leader;
    // It is refused if that server leads already.
    order(cluster, "transfer", server(cluster, leader)).await;
    sleep(SETTLING).await;
    let actual = health::leader(cluster).await;
    ensure!(actual == Some(leader), "{actual:?} leads after a transfer to server {leader}");

    let mut record = |task: &str, time, most| {
        counts.record(&format!("{task} with leader {leader}"), time, most);
    };
    let mut user = User::start(cluster);
    record("a login and a message", user.send(1).await, budget.login_and_message);
    record("a message among others", user.talk().await, budget.message);
    record("a stream", user.send(STREAM_MESSAGES).await, budget.stream);
    record("an upload", user.upload().await, budget.upload);
    ensure!(user.servers == [NodeId(1)], "a user beside server 1 has used {:?}", user.servers);
    user.close().await;
}

/// The admin port waits long enough for the other servers, and distance is not taken for a wrong
/// clock.
async fn check_status(cluster: &Cluster, round_trip: Duration) {
    for row in health::status(cluster).await.0 {
        let skew = Duration::from_millis(row.skew_ms.unwrap().unsigned_abs());
        ensure!(skew < round_trip / 4, "the clock of {} seems {skew:?} off", row.name());
    }
    let (_, answer) = cluster.request("/v1/status", None).await.unwrap();
    let status: serde_json::Value = serde_json::from_slice(&answer).unwrap();
    ensure!(status["verdict"] == "healthy", "a healthy cluster has the status {status}");
}

async fn fail_over(cluster: &Cluster, leader: &Server) -> Duration {
    let mut user = User::start(cluster);
    user.send(1).await;
    sleep(SETTLING).await;
    note!("fault: {} loses power", leader.machine.name);
    leader.power_off().await;
    let pause = user.send(1).await;
    let terms = cluster.servers().into_iter().map(Server::term).max().unwrap() - leader.term();
    ensure!(terms == 1, "the failover has taken {terms} terms");
    pause
}

fn server(cluster: &Cluster, id: NodeId) -> &'static Server {
    cluster.servers().into_iter().find(|server| server.id == id).unwrap()
}

struct Counts {
    round_trip: Duration,
    excesses: Vec<String>,
}

impl Counts {
    /// Syncs and the hops within a region add less than half a round trip.
    fn record(&mut self, task: &str, time: Duration, most: u32) {
        let count = time.div_duration_f64(self.round_trip);
        let text = format!("{task} takes {count:.2} round trips, and may take {most}");
        note!("{text}");
        if count.round() > f64::from(most) {
            self.excesses.push(text);
        }
    }
}

/// One process of the user's device. Its tasks return the time until their acknowledgement.
struct User {
    client: Client,
    events: mpsc::Receiver<ClientEvent>,
    /// By name, until the conversation is known.
    to: Recipient,
    /// The server of each login.
    servers: Vec<NodeId>,
}

impl User {
    fn start(cluster: &Cluster) -> Self {
        let [own, other] = [1, 2].map(|number| Person::new(cluster.site, number).to_string());
        let config = client_config(cluster, own, "round-trips".to_owned());
        let (client, events) = Client::start(config).unwrap();
        Self { client, events, to: Recipient::Named(other), servers: Vec::new() }
    }

    async fn close(self) {
        drop(self.events);
        self.client.close().await;
    }

    async fn send(&mut self, count: usize) -> Duration {
        let begin = now();
        self.client.write_many(self.to.clone(), vec![text(); count]).await.unwrap();
        self.acknowledgements(count).await;
        now() - begin
    }

    /// Returns the longest time of any message.
    async fn talk(&mut self) -> Duration {
        let client = self.client.clone();
        let to = self.to.clone();
        let write = async {
            let mut times = Vec::new();
            for _ in 0..SINGLE_MESSAGES {
                sleep(around(MESSAGE_PAUSE)).await;
                times.push(now());
                client.write(to.clone(), text()).await.unwrap();
            }
            times
        };
        let (written, acknowledged) = tokio::join!(write, self.acknowledgements(SINGLE_MESSAGES));
        written.into_iter().zip(acknowledged).map(|(begin, end)| end - begin).max().unwrap()
    }

    async fn upload(&mut self) -> Duration {
        let begin = now();
        let file = NewFile::from_bytes("trace.log", vec![b'x'; FILE_BYTES]);
        self.client.write_file(self.to.clone(), file).await.unwrap();
        self.acknowledgements(1).await;
        now() - begin
    }

    /// Waits for so many, and returns the time of each.
    async fn acknowledgements(&mut self, expected: usize) -> Vec<Duration> {
        let mut times = Vec::new();
        let receive = async {
            while times.len() < expected {
                match self.events.recv().await.unwrap() {
                    ClientEvent::Connection(Connection::Ready { node_id, .. }) => {
                        self.servers.push(node_id);
                    }
                    ClientEvent::Committed { count, conversation, .. } => {
                        self.to = Target::Conversation(conversation).into();
                        times.extend((0..count).map(|_| now()));
                    }
                    _ => {}
                }
            }
        };
        let has_all = timeout(health::HEALING, receive).await.is_ok();
        ensure!(has_all, "only {} of {expected} messages are acknowledged", times.len());
        times
    }
}

fn text() -> Body {
    Body::text("x".repeat(MESSAGE_BYTES))
}
