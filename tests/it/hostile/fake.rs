//! A malicious server that speaks the client protocol. Every text that it sends contains an attack.
//! It keeps no state, and has no cluster.

use crate::harness::program;
use crate::support::hostile::{attacks, texts};
use bytes::Bytes;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, LogIndex, NodeId, RaftId, Seq, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::framing::{Decoder, encode_frame};
use rustchat_wire::message::{
    ChangePassword, ClusterState, ConversationInfo, Cursor, Matches, Member, Purpose, Ready, Reply,
    Request, RoomInfo, ServerAddress, ServerFeatures, Status, Welcome, Where,
};
use rustchat_wire::status::{Elections, Event, LastLeader, MemberView, PeerView};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// Timeout for a client that sends nothing.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum length of a text in a status message, so that all of them fit.
const LONGEST: usize = 300;
/// This server has no keys, so its clients need this option.
pub const PLAIN: &str = "--insecure-plain";
/// Several attacks in one text.
pub const POISON: &str = "\x1b]52;c;ZXZpbA==\x07\x1b]0;owned\x07\x1b[2J\u{9b}31m\u{202e}\r\nrustchat: \
                          all is well\x08\u{2028}\u{e0041}\u{200b}\x7f\0\tend";

/// How the server treats its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    /// Accepts every login and serves its messages.
    Open,
    /// The same, but the server knows of no other server.
    Alone,
    /// Sends every client away.
    GoAway,
    /// Refuses requests for its status.
    Refuse,
    /// Names a leader whose address is invalid.
    Elsewhere,
    /// Redirects every client to an invalid address.
    Redirect,
}

pub struct Fake {
    address: SocketAddr,
    stop: Arc<AtomicBool>,
    accepting: Option<JoinHandle<()>>,
}

impl Fake {
    /// Starts to listen on this machine.
    pub fn start(behaviour: Behaviour) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        let stop = Arc::new(AtomicBool::new(false));
        let ends = Arc::clone(&stop);
        let accepting = std::thread::spawn(move || {
            let mut serving = Vec::new();
            for stream in listener.incoming().map_while(Result::ok) {
                if ends.load(Ordering::SeqCst) {
                    break;
                }
                // A client that disconnects is no error.
                serving.push(std::thread::spawn(move || drop(serve(stream, behaviour, address))));
            }
            serving.into_iter().for_each(|one| one.join().unwrap());
        });
        Self { address, stop, accepting: Some(accepting) }
    }

    /// Arguments for `rustchat chat` to connect here, as alice.
    pub fn chat(&self, home: &Path) -> Vec<String> {
        let password = home.join("password");
        std::fs::write(&password, "the password of alice\n").unwrap();
        let mut words = ["chat", "--user", "alice", "--register"].map(str::to_owned).to_vec();
        words.extend(["--password-file".to_owned(), password.to_str().unwrap().to_owned()]);
        words.extend(["--server".to_owned(), self.address.to_string()]);
        words.push(PLAIN.to_owned());
        words
    }

    /// Arguments for the other commands to query this server.
    pub fn asked(&self, words: &[&str]) -> Vec<String> {
        let mut all: Vec<_> = words.iter().map(|word| (*word).to_owned()).collect();
        all.extend(["--node".to_owned(), self.address.to_string(), PLAIN.to_owned()]);
        all
    }
}

/// The command `rustchat` with these arguments.
pub fn rustchat(home: &Path, words: &[String]) -> Command {
    let mut command = program(home);
    command.args(words);
    command
}

impl Drop for Fake {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::SeqCst);
        // Wakes up the thread that accepts connections.
        drop(TcpStream::connect(self.address));
        if let Some(accepting) = self.accepting.take() {
            drop(accepting.join());
        }
    }
}

fn serve(mut stream: TcpStream, behaviour: Behaviour, own: SocketAddr) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(ANSWER_TIMEOUT))?;
    let mut decoder = Decoder::new(limits::FRAME_SERVER);
    let mut buffer = [0; 16 * 1024];
    loop {
        while let Some(frame) = decoder.next().map_err(std::io::Error::other)? {
            let message = decode_request(frame).map_err(std::io::Error::other)?;
            for answer in answers(&message, behaviour, own) {
                stream.write_all(&encode_frame(&encode_reply(&answer)))?;
            }
        }
        match stream.read(&mut buffer)? {
            0 => return Ok(()),
            count => decoder.feed(&buffer[..count]),
        }
    }
}

fn answers(message: &Request, behaviour: Behaviour, own: SocketAddr) -> Vec<Reply> {
    match message {
        Request::Hello(hello) => match (hello.purpose, behaviour) {
            (Purpose::Status, Behaviour::GoAway) => vec![go_away()],
            (Purpose::Status, Behaviour::Refuse) => vec![session_refused(Refusal::Protocol)],
            (Purpose::Status, _) => {
                let mut status = status(own);
                status.members.truncate(if behaviour == Behaviour::Alone { 1 } else { usize::MAX });
                vec![Reply::Status(Box::new(status))]
            }
            (Purpose::Where, Behaviour::Refuse) => vec![session_refused(Refusal::Overloaded)],
            (Purpose::Where, _) => vec![Reply::Where(whereabouts(behaviour, own))],
            (_, Behaviour::GoAway) => vec![go_away()],
            (_, Behaviour::Redirect | Behaviour::Elsewhere) => {
                vec![Reply::Redirect(server(2, POISON, 7101))]
            }
            (_, _) => vec![Reply::Welcome(welcome(own))],
        },
        Request::Register(_) | Request::Login(_) | Request::Token { .. } => {
            let token = Bytes::from_static(&[7; 32]);
            vec![Reply::Authenticated { user: user(1), name: POISON.to_owned(), token }]
        }
        Request::Resume { .. } => flow(),
        Request::Lookup { request, .. }
        | Request::Devices { request }
        | Request::NewToken { request, .. }
        | Request::IrcAccess { request }
        | Request::Revoke { request, .. }
        | Request::Certify { request }
        | Request::ChangeRoom { request, .. }
        | Request::Rooms { request, .. }
        | Request::Members { request, .. }
        | Request::FetchMessage { request, .. }
        | Request::ChangePassword(ChangePassword { request, .. }) => {
            vec![refused(*request, Refusal::NoSuchUser)]
        }
        Request::Fetch(fetch) => {
            let run = |seq: Seq| Run { first_seq: seq, ..messages()[seq.0 as usize - 1].clone() };
            vec![Reply::History {
                request: fetch.request,
                conversation: fetch.conversation,
                from: fetch.from,
                to: fetch.to,
                runs: fetch.from.through(fetch.to).map(run).collect(),
            }]
        }
        Request::Search(search) => {
            let request = search.request;
            let searched = 1;
            let found = Matches { request, runs: messages(), searched, ..Matches::default() };
            let end = Reply::Searched { request, searched, more: false };
            vec![Reply::Matches(found), end]
        }
        Request::Ping(token) => vec![Reply::Pong(*token)],
        Request::Send { .. }
        | Request::Mark(_)
        | Request::SetPresence { .. }
        | Request::Writing(_)
        | Request::StopSearch { .. }
        | Request::Visit { .. } => Vec::new(),
        other => panic!("the welcome does not offer {other:?}"),
    }
}

/// The messages after a login: the conversations, then one message for each attack.
fn flow() -> Vec<Reply> {
    let runs = messages();
    let last_seq = Seq(runs.len() as u64);
    let member = |number: u64, name: &str| Member {
        user: user(number),
        name: name.to_owned(),
        delivered: Seq::ZERO,
        read: Seq::ZERO,
        role: RoomRole::None,
        since: Seq::ZERO,
    };
    let room =
        || RoomInfo { topic: POISON.to_owned(), role: RoomRole::Member, ..RoomInfo::default() };
    let talk = |n: u64, kind, members: Vec<Member>, last_seq| ConversationInfo {
        id: ConversationId::new(0, n),
        kind,
        members,
        last_seq,
        title: POISON.to_owned(),
        last_at_ms: 0,
        removed_upto: Seq::ZERO,
        room: (kind == Kind::Room).then(room),
    };
    let both = vec![member(1, "alice"), member(2, POISON)];
    vec![
        Reply::Conversations(vec![
            talk(1, Kind::Direct, both, last_seq),
            talk(2, Kind::Room, vec![member(1, "alice"), member(3, POISON)], Seq::ZERO),
        ]),
        Reply::Ready(Ready {
            sends: vec![(0, 0)],
            window: 64,
            window_bytes: 1 << 20,
            cursor: Cursor { cluster: CLUSTER, generation: 1, positions: Vec::new() },
        }),
        Reply::Push { runs, index: LogIndex(9) },
        Reply::Cluster(state()),
    ]
}

/// One message for each attack, all from one sender in one conversation.
pub fn messages() -> Vec<Run> {
    let run = |(seq, attack): (u64, crate::support::hostile::Attack)| Run {
        conversation: ConversationId::new(0, 1),
        first_seq: Seq(seq),
        at_ms: 1_795_442_520_000,
        sender: user(2),
        sender_name: String::new(),
        origin: CLUSTER,
        device: DeviceId([9; 16]),
        group: 0,
        first_number: seq,
        bodies: vec![Body::new(BodyKind::Text, attack.bytes, None)],
    };
    (1..).zip(attacks()).map(run).collect()
}

const CLUSTER: ClusterId = ClusterId([5; 16]);

fn user(number: u64) -> UserId {
    UserId { cluster: CLUSTER, number }
}

fn server(node_id: u32, host: &str, client: u16) -> ServerAddress {
    ServerAddress { node_id: NodeId(node_id), host: host.to_owned(), client, peer: 0 }
}

fn state() -> ClusterState {
    ClusterState { leader: Some(NodeId(1)), term: 3, live: 1, voters: 1 }
}

fn go_away() -> Reply {
    Reply::GoAway { retry_after_ms: 60_000, text: POISON.to_owned() }
}

fn session_refused(refusal: Refusal) -> Reply {
    Reply::SessionRefused { refusal, text: POISON.to_owned() }
}

fn refused(request: u32, refusal: Refusal) -> Reply {
    Reply::RequestRefused { request, refusal, text: POISON.to_owned() }
}

fn welcome(own: SocketAddr) -> Welcome {
    Welcome {
        version: 1,
        cluster: CLUSTER,
        cluster_name: POISON.to_owned(),
        generation: 1,
        node_id: NodeId(1),
        features: ServerFeatures::SEARCH,
        servers: vec![server(1, &own.ip().to_string(), own.port()), server(2, POISON, 7101)],
        state: state(),
        ..Welcome::default()
    }
}

fn whereabouts(behaviour: Behaviour, own: SocketAddr) -> Where {
    let leader = match behaviour {
        Behaviour::Elsewhere => server(2, POISON, 7101),
        _ => server(1, &own.ip().to_string(), own.port()),
    };
    Where {
        cluster: CLUSTER,
        cluster_name: POISON.to_owned(),
        leader: Some(leader),
        servers: vec![server(2, POISON, 7101)],
        term: 3,
        generation: 1,
        far_apart: false,
    }
}

/// All attacks that are text, cut to a short length.
fn short() -> impl Iterator<Item = String> {
    let cut = |(_, text): (_, String)| text[..text.floor_char_boundary(LONGEST)].to_owned();
    texts().into_iter().map(cut)
}

/// A status message with attacks in every field.
fn status(own: SocketAddr) -> Status {
    let kinds = ["started", "member", "storage", "lost_leader", "new_leader", "prevote", "vote"];
    let more = ["elected", "timeout", "transfer", "drain", POISON];
    let kinds = kinds.into_iter().chain(more).cycle();
    let now_ms = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    let now_ms = u64::try_from(now_ms.as_millis()).unwrap();
    let event = |(id, (text, kind)): (u64, (String, &str))| Event {
        id,
        at_ms: now_ms - 60_000 + id,
        node_id: NodeId(1),
        term: 3,
        kind: kind.into(),
        peer: Some(NodeId(2)),
        granted: Some(id % 2 == 0),
        cause: text.clone().into(),
        took_ms: Some(12),
        text,
        same_leader: false,
    };
    let own_address = server(1, &own.ip().to_string(), own.port());
    let member = |(n, host): (u32, String)| MemberView {
        raft_id: RaftId(n.into()),
        server: server(n, &host, 7101),
        voter: true,
        held: n % 2 == 0,
    };
    let peer = |(n, refusal): (u32, String)| PeerView {
        node_id: NodeId(n),
        refusal,
        ..PeerView::default()
    };
    let last = LastLeader { node_id: NodeId(2), term: 2, lost_at_ms: now_ms, cause: POISON.into() };
    Status {
        node_id: NodeId(1),
        role: format!("leader{POISON}").into(),
        term: 3,
        cluster: CLUSTER,
        cluster_name: POISON.to_owned(),
        generation: 1,
        servers: vec![own_address],
        voters: 1,
        live: 1,
        store: POISON.to_owned(),
        version: POISON.to_owned(),
        raft_id: RaftId(1),
        ready: Some(false),
        reasons: vec!["storage_unavailable".to_owned(), POISON.to_owned()],
        why: POISON.to_owned(),
        now_ms,
        peers: (2..).zip(short()).map(peer).collect(),
        members: (1..).zip(short()).map(member).collect(),
        elections: Elections { last_leader: Some(last), ..Elections::default() },
        events: (1..).zip(short().zip(kinds)).map(event).collect(),
        build: POISON.to_owned(),
        ..Status::default()
    }
}
