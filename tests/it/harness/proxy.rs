//! A TCP proxy in front of every server. It reads the traffic between servers: the handshake tells
//! which servers a connection belongs to, and every message is counted by its kind. Connections can
//! be cut, or kept open without forwarding anything.

use crate::support::listener::Port;
use crate::support::subnet::Subnet;
use crate::support::tcp_proxy::{Flow, From, Tap, TcpProxy};
use parking_lot::Mutex;
use rustchat_wire::framing::Decoder;
use rustchat_wire::peer::{MessageKind, PeerFrame, PeerHello};
use rustchat_wire::raft::VoteAnswer;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Largest frame between servers that the proxy reads, in bytes.
const FRAME: usize = 1024 * 1024;
/// The proxies ignore the connections of a process that announces this port for clients.
pub const UNWATCHED_PORT: u16 = 7102;

/// All proxies of a cluster.
pub struct Proxies {
    state: Arc<Mutex<ProxyState>>,
    _peer_ports: Vec<TcpProxy>,
    client_ports: BTreeMap<u32, TcpProxy>,
}

#[derive(Default)]
struct ProxyState {
    /// By direction (from, to). Missing entries are open.
    paths: BTreeMap<(u32, u32), Flow>,
    /// Requests seen, by direction and kind.
    counts: BTreeMap<(u32, u32, MessageKind), u64>,
    /// By sender: all frames seen, and the votes and pre-votes granted.
    frames: BTreeMap<u32, u64>,
    granted: BTreeMap<u32, u64>,
    /// By sender: answers of any kind.
    answers: BTreeMap<u32, u64>,
    /// Open connections between servers, as (dialler, listener).
    open: Vec<(u32, u32)>,
}

impl ProxyState {
    fn count(&mut self, from: u32, to: u32, frame: &PeerFrame) {
        *self.frames.entry(from).or_default() += 1;
        let answer = frame.answer && frame.kind.is_some();
        *self.answers.entry(from).or_default() += u64::from(answer);
        match (frame.kind, frame.answer) {
            (Some(kind), false) if !frame.more => {
                *self.counts.entry((from, to, kind)).or_default() += 1;
            }
            (Some(MessageKind::Vote | MessageKind::PreVote), true) => {
                let answer = VoteAnswer::decode(frame.payload.clone());
                let granted = answer.is_ok_and(|answer| answer.granted);
                *self.granted.entry(from).or_default() += u64::from(granted);
            }
            _ => {}
        }
    }
}

impl Proxies {
    /// Listens in front of the servers 1 to `n`.
    pub fn start(subnet: &Subnet, n: u32, peer: u16, client: u16) -> Self {
        let state = Arc::new(Mutex::new(ProxyState::default()));
        let mut proxies = Vec::new();
        let mut client_ports = BTreeMap::new();
        for node_id in 1..=n {
            let front = |port| Port::at((subnet.front(node_id), port).into());
            let target = |port| (subnet.host(node_id), port).into();
            let state = Arc::clone(&state);
            let new_tap = move || PeerTap::new(Arc::clone(&state), node_id);
            proxies.push(TcpProxy::tapped(front(peer), target(peer), new_tap));
            client_ports.insert(node_id, TcpProxy::on(front(client), target(client)));
        }
        Self { state, _peer_ports: proxies, client_ports }
    }

    /// Changes the path from clients to a server.
    pub fn clients_of(&self, node_id: u32, flow: Flow) {
        self.client_ports[&node_id].set(flow);
    }

    /// Changes the path between two servers, in both directions.
    pub fn link(&self, one: u32, other: u32, flow: Flow) {
        self.way(one, other, flow);
        self.way(other, one, flow);
    }

    /// Changes the path in one direction.
    pub fn way(&self, from: u32, to: u32, flow: Flow) {
        self.state.lock().paths.insert((from, to), flow);
    }

    /// Changes every path between `some` and the other servers up to `n`.
    pub fn part(&self, some: &[u32], n: u32, flow: Flow) {
        for one in some {
            for other in (1..=n).filter(|node_id| !some.contains(node_id)) {
                self.link(*one, other, flow);
            }
        }
    }

    /// Requests of a kind seen so far, between all servers.
    pub fn seen(&self, kind: MessageKind) -> u64 {
        let state = self.state.lock();
        state.counts.iter().filter(|((_, _, k), _)| *k == kind).map(|(_, n)| n).sum()
    }

    /// Requests of a kind that one server has sent so far.
    pub fn seen_from(&self, node_id: u32, kind: MessageKind) -> u64 {
        let state = self.state.lock();
        let own = |(from, _, k): &(u32, u32, MessageKind)| *from == node_id && *k == kind;
        state.counts.iter().filter(|(key, _)| own(key)).map(|(_, n)| n).sum()
    }

    /// Requests of a kind that one server has been sent so far.
    pub fn seen_by(&self, node_id: u32, kind: MessageKind) -> u64 {
        let state = self.state.lock();
        let own = |(_, to, k): &(u32, u32, MessageKind)| *to == node_id && *k == kind;
        state.counts.iter().filter(|(key, _)| own(key)).map(|(_, n)| n).sum()
    }

    /// Votes and pre-votes that one server has requested or granted so far.
    pub fn votes_of(&self, node_id: u32) -> u64 {
        let asked = [MessageKind::Vote, MessageKind::PreVote];
        self.granted_by(node_id)
            + asked.map(|kind| self.seen_from(node_id, kind)).iter().sum::<u64>()
    }

    /// Votes and pre-votes that one server has granted so far.
    pub fn granted_by(&self, node_id: u32) -> u64 {
        self.state.lock().granted.get(&node_id).copied().unwrap_or_default()
    }

    /// Votes, acknowledgements and other answers that one server has given so far.
    pub fn answers_of(&self, node_id: u32) -> u64 {
        self.state.lock().answers.get(&node_id).copied().unwrap_or_default()
    }

    /// Frames of any kind that one server has sent to others so far, including answers.
    pub fn frames_of(&self, node_id: u32) -> u64 {
        self.state.lock().frames.get(&node_id).copied().unwrap_or_default()
    }

    /// Open connections between servers, as (lower node ID, higher node ID).
    pub fn connections(&self) -> Vec<(u32, u32)> {
        let state = self.state.lock();
        state.open.iter().map(|(a, b)| (*a.min(b), *a.max(b))).collect()
    }
}

/// Reads one connection between two servers.
struct PeerTap {
    state: Arc<Mutex<ProxyState>>,
    /// The server that connected; known after its handshake.
    dialler: OnceLock<u32>,
    listener: u32,
    from_dialler: Mutex<Reader>,
    from_listener: Mutex<Reader>,
}

/// Decodes the data of one direction.
struct Reader {
    decoder: Decoder,
    /// Handshake messages still expected before the first frame.
    hellos: usize,
}

impl PeerTap {
    fn new(state: Arc<Mutex<ProxyState>>, listener: u32) -> Self {
        let reader = |hellos| Mutex::new(Reader { decoder: Decoder::new(FRAME), hellos });
        Self {
            state,
            dialler: OnceLock::new(),
            listener,
            from_dialler: reader(2),
            from_listener: reader(1),
        }
    }

    /// Sender and receiver, once the handshake has told them.
    fn direction(&self, from: From) -> Option<(u32, u32)> {
        let dialler = *self.dialler.get()?;
        Some(match from {
            From::Client => (dialler, self.listener),
            From::Server => (self.listener, dialler),
        })
    }
}

impl Tap for PeerTap {
    fn read(&self, from: From, bytes: &[u8]) {
        let mut reader = match from {
            From::Client => self.from_dialler.lock(),
            From::Server => self.from_listener.lock(),
        };
        reader.decoder.feed(bytes);
        while let Ok(Some(frame)) = reader.decoder.next() {
            if reader.hellos > 0 {
                reader.hellos -= 1;
                if from == From::Client
                    && let Ok(hello) = PeerHello::decode(&frame)
                    && hello.address.client != UNWATCHED_PORT
                    && self.dialler.set(hello.node_id.0).is_ok()
                {
                    self.state.lock().open.push((hello.node_id.0, self.listener));
                }
            } else if let Ok(frame) = PeerFrame::decode(&frame)
                && let Some((sender, receiver)) = self.direction(from)
            {
                self.state.lock().count(sender, receiver, &frame);
            }
        }
    }

    fn flow(&self, from: From) -> Flow {
        let Some(direction) = self.direction(from) else { return Flow::Open };
        self.state.lock().paths.get(&direction).copied().unwrap_or_default()
    }
}

impl Drop for PeerTap {
    fn drop(&mut self) {
        let own = self.direction(From::Client);
        let open = &mut self.state.lock().open;
        if let Some(at) = open.iter().position(|pair| Some(*pair) == own) {
            open.remove(at);
        }
    }
}
