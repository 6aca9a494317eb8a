//! Tests which server the whole client uses. A server is far while its backlog is full, because the
//! kernel then does not answer TCP's handshake.

use super::driver::{named, until, wait};
use super::frames::{BOB, welcome};
use super::login::{TOKEN, identity};
use crate::{Client, ClientConfig, ClientEvent, Connection};
use parking_lot::Mutex;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_net::connection::frames;
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::message::{
    ClusterState, Purpose, Ready, Reply, Request, ServerAddress, ServerFeatures, Welcome, Where,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc::Receiver;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// The server that leads. It redirects clients to the other one.
const LEADER: usize = 0;
const FOLLOWER: usize = 1;
/// Only in a cluster of three.
const OTHER_FOLLOWER: usize = 2;

#[derive(Default)]
struct Script {
    servers: Vec<ServerAddress>,
    term: u64,
    drained: Option<usize>,
    dead: Option<usize>,
    /// This server has lost the leader, and says so when it gets a message.
    leaderless: Option<usize>,
    redirects: u32,
}

impl Script {
    fn answer(&mut self, own: usize, request: &Request) -> Option<Reply> {
        let servers = self.servers.clone();
        let voters = u32::try_from(servers.len()).unwrap();
        let has_leader = self.leaderless != Some(own);
        let leader = has_leader.then_some(NodeId(1));
        let state = ClusterState { leader, term: self.term, live: voters, voters };
        Some(match request {
            _ if self.dead == Some(own) => return None,
            Request::Hello(hello) if hello.purpose == Purpose::Where => {
                let leader = has_leader.then(|| servers[LEADER].clone());
                Reply::Where(Where { leader, servers, far_apart: true, ..Where::default() })
            }
            Request::Hello(hello) if !hello.placed || self.drained == Some(own) => {
                self.redirects += 1;
                Reply::Redirect(servers[1 - own].clone())
            }
            Request::Hello(_) => Reply::Welcome(Welcome {
                features: ServerFeatures::FAR_APART,
                node_id: servers[own].node_id,
                state,
                servers,
                ..welcome()
            }),
            Request::Token { .. } | Request::Login(_) => {
                Reply::Authenticated { user: BOB, name: "alice".into(), token: TOKEN }
            }
            Request::Resume { .. } => {
                Reply::Ready(Ready { window: 16, window_bytes: 4096, ..Ready::default() })
            }
            Request::Send { .. } if !has_leader => Reply::Cluster(state),
            Request::Ping(token) => Reply::Pong(*token),
            _ => return None,
        })
    }
}

#[derive(Default)]
struct Cluster {
    script: Arc<Mutex<Script>>,
    listeners: Vec<Arc<TcpListener>>,
    accepting: Vec<JoinHandle<()>>,
    backlog: Vec<TcpStream>,
}

#[expect(clippy::disallowed_methods, reason = "it runs on real sockets")]
impl Cluster {
    fn start() -> Self {
        Self::of(2)
    }

    fn of(servers: u32) -> Self {
        let mut cluster = Self::default();
        for (own, node_id) in (1..=servers).map(NodeId).enumerate() {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
            let listener = Arc::new(socket.listen(8).unwrap());
            let client = listener.local_addr().unwrap().port();
            let script = Arc::clone(&cluster.script);
            script.lock().servers.push(ServerAddress {
                node_id,
                host: "127.0.0.1".into(),
                client,
                peer: 0,
            });
            cluster.listeners.push(Arc::clone(&listener));
            cluster.accepting.push(tokio::spawn(async move {
                while let Ok((stream, _)) = listener.accept().await {
                    tokio::spawn(serve(Arc::clone(&script), own, stream));
                }
            }));
        }
        cluster
    }

    async fn move_away(&mut self, server: usize) {
        self.accepting[server].abort();
        let address = self.listeners[server].local_addr().unwrap();
        while let Ok(Ok(stream)) =
            timeout(Duration::from_millis(200), TcpStream::connect(address)).await
        {
            self.backlog.push(stream);
        }
    }

    fn config(&self, server: usize) -> ClientConfig {
        let finding = named(self.script.lock().servers[server].for_clients());
        let account = identity(None, Some("pw"), false).account;
        ClientConfig { finding, account, state_dir: None, device: None }
    }
}

async fn serve(script: Arc<Mutex<Script>>, own: usize, stream: TcpStream) {
    let (mut reader, mut writer) = frames(stream, limits::FRAME_CLIENT).unwrap();
    while let Ok(Some(frame)) = reader.next().await {
        let answer = script.lock().answer(own, &decode_request(frame).unwrap());
        if let Some(answer) = answer {
            writer.push(&encode_reply(&answer));
            drop(writer.flush_all().await);
        }
    }
}

/// The server of the next login, which must come without a failed attempt.
async fn next_server(events: &mut Receiver<ClientEvent>) -> usize {
    let ends_attempt = |event: &ClientEvent| {
        matches!(
            event,
            ClientEvent::Connection(Connection::Ready { .. } | Connection::Waiting { .. })
        )
    };
    match until(events, "a login", ends_attempt).await {
        ClientEvent::Connection(Connection::Ready { node_id, .. }) => node_id.0 as usize - 1,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_near_leader_is_used_and_a_known_device_asks_no_far_server() {
    let mut cluster = Cluster::start();
    cluster.move_away(FOLLOWER).await;
    let state = tempfile::tempdir().unwrap();
    for named in [LEADER, FOLLOWER] {
        let config = ClientConfig { state_dir: Some(state.path().into()), ..cluster.config(named) };
        let (client, mut events) = Client::start(config).unwrap();
        assert_eq!(next_server(&mut events).await, LEADER);
        client.close().await;
    }
    assert_eq!(cluster.script.lock().redirects, 0);
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_client_moves_to_a_nearer_server_when_its_drain_ends() {
    let mut cluster = Cluster::start();
    let (_client, mut events) = Client::start(cluster.config(LEADER)).unwrap();
    assert_eq!(next_server(&mut events).await, FOLLOWER, "both are equally near");
    cluster.script.lock().drained = Some(LEADER);
    cluster.move_away(FOLLOWER).await;
    wait("the drained server is asked", || cluster.script.lock().redirects > 1).await;
    cluster.script.lock().drained = None;
    assert_eq!(next_server(&mut events).await, LEADER);
}

#[tokio::test]
async fn a_silent_server_is_left_before_its_timeout_if_another_confirms_the_loss() {
    let cluster = Cluster::start();
    let (client, mut events) = Client::start(cluster.config(LEADER)).unwrap();
    let own = next_server(&mut events).await;
    cluster.script.lock().dead = Some(own);
    cluster.script.lock().term += 1;
    client.send(Target::User(BOB), Body::text("anybody there?")).await.unwrap();
    assert_ne!(next_server(&mut events).await, own);
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_silent_server_is_left_before_its_timeout_although_the_others_still_hear_it() {
    let cluster = Cluster::start();
    let (client, mut events) = Client::start(cluster.config(LEADER)).unwrap();
    let own = next_server(&mut events).await;
    cluster.script.lock().dead = Some(own);
    client.send(Target::User(BOB), Body::text("anybody there?")).await.unwrap();
    assert_ne!(next_server(&mut events).await, own);
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn a_leaderless_server_is_left_for_a_follower_without_a_detour_through_the_leader() {
    let cluster = Cluster::of(3);
    let (client, mut events) = Client::start(cluster.config(LEADER)).unwrap();
    assert_eq!(next_server(&mut events).await, FOLLOWER);
    cluster.script.lock().dead = Some(LEADER);
    cluster.script.lock().leaderless = Some(FOLLOWER);
    client.send(Target::User(BOB), Body::text("anybody there?")).await.unwrap();
    let is_attempt = |event: &ClientEvent| {
        matches!(event, ClientEvent::Connection(Connection::Connecting { .. }))
    };
    let ClientEvent::Connection(Connection::Connecting { to }) =
        until(&mut events, "a move", is_attempt).await
    else {
        unreachable!()
    };
    assert_eq!(to, cluster.script.lock().servers[OTHER_FOLLOWER].for_clients());
    assert_eq!(next_server(&mut events).await, OTHER_FOLLOWER);
}
