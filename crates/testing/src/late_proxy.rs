//! A proxy for MongoDB's wire protocol, between a client and one server. It treats writes like a
//! network treats those that the client has given up: they arrive late, more than once, or out of
//! order. It can also slow down the connection, refuse logins, and report a full disk.

use super::listener::{Listener, Port};
use super::scripted::{Script, answer, disk_full, error, hello, message, question};
use mongodb::bson::{Document, doc};
use parking_lot::{Mutex, MutexGuard, RwLock};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::VecDeque;
use std::io::Write;
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The largest message that is forwarded, in bytes.
const LARGEST_ANSWER: usize = 48 * 1024 * 1024;
const WRITES: [&str; 5] = ["insert", "update", "delete", "findAndModify", "createIndexes"];
/// Bytes that pass a slow connection at once.
const PIECE: usize = 16 * 1024;
/// Maximum number of writes kept.
const KEPT: usize = 500;

/// Errors that leave the outcome of a write open: it took too long, or the server is no longer
/// primary.
const OPEN: [(i32, &str); 4] = [
    (50, "MaxTimeMSExpired"),
    (50, "MaxTimeMSExpired"),
    (50, "MaxTimeMSExpired"),
    (10107, "NotWritablePrimary"),
];

/// What happens to a write on a disturbed connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WriteFault {
    /// It is executed, and the client gets the answer.
    Done,
    /// It is executed, but the client gets an error.
    Unheard(usize),
    /// It is not executed yet, and the client gets an error.
    Late(usize),
}

#[derive(Default)]
struct ProxyState {
    /// Decides what happens to writes; `None` while the connection works.
    chance: Option<StdRng>,
    /// Writes that were executed, or may still be.
    past_writes: VecDeque<Vec<u8>>,
    /// Whether to keep writes while the connection works.
    keeps: bool,
    /// Bytes per second if the connection is slow, and until when it is busy.
    speed: Option<usize>,
    busy: Option<Instant>,
    /// Error codes for the next logins.
    refusals: VecDeque<i32>,
    /// The error code for every login.
    locked: Option<i32>,
    is_disk_full: bool,
    /// Incremented to end all connections.
    cuts: usize,
}

struct ProxyShared {
    target: SocketAddr,
    state: Mutex<ProxyState>,
    /// Held for reading while late writes are chosen and delivered.
    delivering: RwLock<()>,
}

impl ProxyShared {
    fn state(&self) -> MutexGuard<'_, ProxyState> {
        self.state.lock()
    }

    /// Waits until this many bytes have passed the connection.
    fn pass(&self, bytes: usize) {
        let until = {
            let mut state = self.state();
            let Some(speed) = state.speed else { return };
            let now = Instant::now();
            let takes = Duration::from_secs_f64(bytes as f64 / speed as f64);
            let until = state.busy.filter(|busy| *busy > now).unwrap_or(now) + takes;
            state.busy = Some(until);
            until
        };
        while let Some(left) = until.checked_duration_since(Instant::now()) {
            std::thread::park_timeout(left);
        }
    }

    /// Sends a late write to the server.
    fn deliver(&self, write: &[u8]) {
        let mut server = TcpStream::connect(self.target).unwrap();
        server.write_all(write).unwrap();
        message(&mut server, LARGEST_ANSWER).expect("an answer to a write that came late");
    }
}

/// The proxy. When dropped, it stops listening. Its connections end with the client's.
pub struct LateProxy {
    listener: Listener,
    shared: Arc<ProxyShared>,
}

impl LateProxy {
    /// Starts in front of a server that needs no login.
    pub fn start(target: SocketAddr) -> Self {
        let shared = Arc::new(ProxyShared {
            target,
            state: Mutex::default(),
            delivering: RwLock::default(),
        });
        let keeper = Arc::clone(&shared);
        let listener = Listener::start(Port::anywhere(), move |near| {
            let Ok(far) = TcpStream::connect(target) else { return };
            far.set_nodelay(true).unwrap();
            let cuts = keeper.state().cuts;
            let mut link = Link { shared: Arc::clone(&keeper), near, far, cuts };
            while link.converse().is_some() {}
        });
        Self { listener, shared }
    }

    pub fn address(&self) -> SocketAddr {
        self.listener.address()
    }

    /// From now on, writes fail, and arrive late, again and out of order, as decided by `seed`.
    pub fn disturb(&self, seed: u64) {
        self.shared.state().chance = Some(StdRng::seed_from_u64(seed));
    }

    /// The connection works again. Waits for the late writes that are on their way.
    pub fn calm(&self) {
        self.shared.state().chance = None;
        drop(self.shared.delivering.write());
    }

    /// Keeps a copy of every write from now on.
    pub fn keep(&self) {
        let mut state = self.shared.state();
        (state.keeps, state.past_writes) = (true, VecDeque::new());
    }

    /// Sends all kept writes again: in an order that `seed` decides, or in their own if it is 0.
    /// Returns their number.
    pub fn again(&self, seed: u64) -> usize {
        let mut past_writes: Vec<Vec<u8>> =
            self.shared.state().past_writes.iter().cloned().collect();
        if seed != 0 {
            let mut chance = StdRng::seed_from_u64(seed);
            for at in (1..past_writes.len()).rev() {
                past_writes.swap(at, chance.random_range(0..=at));
            }
        }
        past_writes.iter().for_each(|write| self.shared.deliver(write));
        past_writes.len()
    }

    /// Limits the bytes per second, in both directions together. `None` removes the limit.
    pub fn slow(&self, speed: Option<usize>) {
        self.shared.state().speed = speed;
    }

    /// Fails the next logins with these codes. The proxy accepts all others.
    pub fn refuse(&self, codes: &[i32]) {
        self.shared.state().refusals = codes.iter().copied().collect();
    }

    /// While the disk is full, writes are refused and reads work.
    pub fn fill(&self, is_disk_full: bool) {
        self.shared.state().is_disk_full = is_disk_full;
    }

    /// Ends all connections. Logins fail with this code until this is called with `None`.
    pub fn lock(&self, code: Option<i32>) {
        let mut state = self.shared.state();
        state.locked = code;
        state.cuts += usize::from(code.is_some());
    }
}

/// A connection through the proxy.
struct Link {
    shared: Arc<ProxyShared>,
    near: TcpStream,
    far: TcpStream,
    /// The value of [`ProxyState::cuts`] when the connection began.
    cuts: usize,
}

impl Link {
    /// Handles one request and its answer. Returns `None` once the connection has ended.
    fn converse(&mut self) -> Option<()> {
        let asked = message(&mut self.near, LARGEST_ANSWER)?;
        if self.shared.state().cuts != self.cuts {
            return None;
        }
        self.shared.pass(asked.len());
        let question = question(&asked)?;
        let command = question.keys().next().map_or("", |name| name.as_str());
        if let Some(own) = self.own(command, &question) {
            return self.near.write_all(&answer(&asked, &own)?).ok();
        }
        let writes = WRITES.contains(&command) || command == "renameCollection";
        let fate = if writes { self.fate(&asked) } else { WriteFault::Done };
        let mut answered = Vec::new();
        if !matches!(fate, WriteFault::Late(_)) {
            self.far.write_all(&asked).ok()?;
            answered = message(&mut self.far, LARGEST_ANSWER)?;
        }
        if let WriteFault::Unheard(why) | WriteFault::Late(why) = fate {
            let (code, name) = OPEN[why];
            answered = answer(&asked, &error(code, name, "The outcome is open."))?;
        }
        for piece in answered.chunks(PIECE) {
            self.shared.pass(piece.len());
            self.near.write_all(piece).ok()?;
        }
        Some(())
    }

    /// What the proxy answers itself: the handshake, logins, and writes to a full disk.
    fn own(&self, command: &str, question: &Document) -> Option<Document> {
        match command {
            "hello" | "isMaster" | "ismaster" => Some(hello(Script::NotPrimary, question)),
            "saslStart" => {
                let mut state = self.shared.state();
                let code = state.locked.or_else(|| state.refusals.pop_front());
                let payload = question.get("payload").cloned();
                let welcome =
                    doc! { "conversationId": 1, "done": true, "payload": payload, "ok": 1.0 };
                Some(code.map_or(welcome, |code| error(code, "Refused", "Login failed.")))
            }
            _ => (WRITES.contains(&command) && self.shared.state().is_disk_full).then(disk_full),
        }
    }

    /// Decides what happens to a write, and first delivers some of the earlier ones.
    fn fate(&self, asked: &[u8]) -> WriteFault {
        let _delivering = self.shared.delivering.read();
        let (fate, late) = {
            let mut state = self.shared.state();
            let ProxyState { chance, past_writes, keeps, .. } = &mut *state;
            if *keeps || chance.is_some() {
                past_writes.push_back(asked.to_vec());
                if past_writes.len() > KEPT {
                    past_writes.pop_front();
                }
            }
            let Some(chance) = chance else { return WriteFault::Done };
            let fate = match chance.random_range(0..10) {
                0 => WriteFault::Unheard(chance.random_range(0..OPEN.len())),
                1 => WriteFault::Late(chance.random_range(0..OPEN.len())),
                _ => WriteFault::Done,
            };
            let late = (0..chance.random_range(0..3))
                .map(|_| past_writes[chance.random_range(0..past_writes.len())].clone())
                .collect::<Vec<_>>();
            (fate, late)
        };
        late.iter().for_each(|write| self.shared.deliver(write));
        fate
    }
}
