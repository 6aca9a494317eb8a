//! A proxy in front of one TCP server, for any protocol. It can cut connections, also in the middle
//! of a message, and it can slow them down or forward nothing.

use super::subnet::Subnet;
use parking_lot::{Mutex, MutexGuard};
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// How often a blocked connection checks whether it may continue.
const TICK: Duration = Duration::from_millis(10);
/// The port of the proxy, which has an address of its own.
const PORT: u16 = 27018;

/// What happens to the bytes in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// They are forwarded.
    Open,
    /// Connections are closed, both existing and new ones.
    Cut,
    /// Connections stay open, but nothing is forwarded.
    Swallow,
    /// They are forwarded with this delay.
    Slow(Duration),
}

/// The sender of some bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum From {
    /// The client that has connected to the proxy.
    Client,
    /// The server behind it.
    Server,
}

/// Where a connection is cut.
#[derive(Clone, Debug)]
pub enum Trap {
    /// After this many more bytes from one side, over all connections.
    Bytes(From, u64),
    /// Right after these bytes from the client, so that the server gets only a part of the request.
    Question(Vec<u8>),
    /// When the server answers after these bytes from the client: it has executed the request, but
    /// the answer is lost.
    Answer(Vec<u8>),
}

struct Set {
    trap: Trap,
    /// How often the bytes pass before the trap cuts the connection.
    skip: usize,
    /// What both directions do afterwards.
    then: Flow,
}

struct ProxyState {
    forth: Flow,
    back: Flow,
    trap: Option<Set>,
    sprung: usize,
    open: usize,
}

struct ProxyShared {
    target: SocketAddr,
    ended: AtomicBool,
    state: Mutex<ProxyState>,
}

impl ProxyShared {
    fn state(&self) -> MutexGuard<'_, ProxyState> {
        self.state.lock()
    }
}

/// The proxy. When dropped, it stops listening and closes its connections.
pub struct TcpProxy {
    address: SocketAddr,
    shared: Arc<ProxyShared>,
    _subnet: Subnet,
}

impl TcpProxy {
    /// Starts in front of `target`, which may start later.
    pub fn start(target: SocketAddr) -> Self {
        let subnet = Subnet::take();
        let listener = TcpListener::bind((subnet.host(1), PORT)).unwrap();
        listener.set_nonblocking(true).unwrap();
        let state =
            ProxyState { forth: Flow::Open, back: Flow::Open, trap: None, sprung: 0, open: 0 };
        let shared = Arc::new(ProxyShared {
            target,
            ended: AtomicBool::new(false),
            state: Mutex::new(state),
        });
        let address = listener.local_addr().unwrap();
        let keeper = Arc::clone(&shared);
        std::thread::spawn(move || {
            while !keeper.ended.load(Ordering::Relaxed) {
                match listener.accept() {
                    Ok((stream, _)) => let_in(&keeper, stream),
                    Err(_) => std::thread::park_timeout(TICK),
                }
            }
        });
        Self { address, shared, _subnet: subnet }
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Changes both directions, and removes the trap.
    pub fn set(&self, delivery: Flow) {
        let mut state = self.shared.state();
        (state.forth, state.back, state.trap) = (delivery, delivery, None);
    }

    /// Changes one direction.
    pub fn set_from(&self, from: From, delivery: Flow) {
        let mut state = self.shared.state();
        match from {
            From::Client => state.forth = delivery,
            From::Server => state.back = delivery,
        }
    }

    /// Cuts one connection where the trap says, after its bytes have passed `skip` times. Then both
    /// directions change to `then`.
    pub fn trap(&self, trap: Trap, skip: usize, then: Flow) {
        self.shared.state().trap = Some(Set { trap, skip, then });
    }

    /// How many connections were cut by traps so far.
    pub fn sprung(&self) -> usize {
        self.shared.state().sprung
    }

    /// Number of open connections.
    pub fn connections(&self) -> usize {
        self.shared.state().open
    }
}

impl Drop for TcpProxy {
    fn drop(&mut self) {
        self.shared.ended.store(true, Ordering::Relaxed);
    }
}

fn let_in(shared: &Arc<ProxyShared>, near: TcpStream) {
    let Ok(far) = TcpStream::connect(shared.target) else { return };
    for stream in [&near, &far] {
        stream.set_nonblocking(false).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(TICK)).unwrap();
    }
    shared.state().open += 1;
    let link = Link { shared: Arc::clone(shared), near, far, mute: Mutex::new(None) };
    let forth = Arc::new(link);
    let back = Arc::clone(&forth);
    std::thread::spawn(move || forth.pump(From::Client));
    std::thread::spawn(move || back.pump(From::Server));
}

/// One connection through the proxy.
struct Link {
    shared: Arc<ProxyShared>,
    near: TcpStream,
    far: TcpStream,
    /// If set, the next answer is dropped, and both directions change to this.
    mute: Mutex<Option<Flow>>,
}

impl Link {
    fn pump(&self, from: From) {
        let (mut source, mut sink) = match from {
            From::Client => (&self.near, &self.far),
            From::Server => (&self.far, &self.near),
        };
        let mut bytes = vec![0; 64 * 1024];
        // The end of the previous chunk, because the bytes of a trap may arrive in two parts.
        let mut seen = Vec::new();
        while self.waits(from, Duration::ZERO) {
            let count = match source.read(&mut bytes) {
                Ok(0) => break,
                Ok(count) => count,
                Err(e) if matches!(e.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                    continue;
                }
                Err(_) => break,
            };
            let delay = match self.flow(from) {
                Flow::Slow(delay) => delay,
                _ => Duration::ZERO,
            };
            if !self.waits(from, delay) {
                break;
            }
            let passing = self.passing(from, &mut seen, &bytes[..count]);
            if sink.write_all(&bytes[..passing.unwrap_or(count)]).is_err() || passing.is_some() {
                break;
            }
        }
        drop(self.near.shutdown(Shutdown::Both));
        drop(self.far.shutdown(Shutdown::Both));
        if from == From::Client {
            self.shared.state().open -= 1;
        }
    }

    fn flow(&self, from: From) -> Flow {
        let state = self.shared.state();
        match from {
            From::Client => state.forth,
            From::Server => state.back,
        }
    }

    /// Waits for `delay`, and while nothing is forwarded. Returns false if the direction is cut.
    fn waits(&self, from: From, delay: Duration) -> bool {
        let start = Instant::now();
        while !self.shared.ended.load(Ordering::Relaxed) {
            let delivery = self.flow(from);
            if delivery == Flow::Cut {
                return false;
            }
            if delivery != Flow::Swallow && start.elapsed() >= delay {
                return true;
            }
            std::thread::park_timeout(TICK);
        }
        false
    }

    /// If the connection is cut here, the number of bytes that are still forwarded.
    fn passing(&self, from: From, seen: &mut Vec<u8>, bytes: &[u8]) -> Option<usize> {
        let mut state = self.shared.state();
        let mut mute = self.mute.lock();
        if from == From::Server
            && let Some(then) = mute.take()
        {
            return Some(spring(&mut state, then, 0));
        }
        let Some(mut set) = state.trap.take() else {
            seen.clear();
            return None;
        };
        match &mut set.trap {
            Trap::Bytes(side, left) if *side == from => {
                let count = bytes.len() as u64;
                if *left <= count {
                    let pass = usize::try_from(*left).unwrap();
                    return Some(spring(&mut state, set.then, pass));
                }
                *left -= count;
            }
            Trap::Question(needle) | Trap::Answer(needle) if from == From::Client => {
                let end = found(seen, bytes, needle, &mut set.skip);
                let keep = seen.len().min(needle.len() - 1);
                seen.drain(..seen.len() - keep);
                if let Some(end) = end {
                    if matches!(set.trap, Trap::Question(_)) {
                        return Some(spring(&mut state, set.then, end));
                    }
                    *mute = Some(set.then);
                    return None;
                }
            }
            _ => {}
        }
        state.trap = Some(set);
        None
    }
}

/// Notes that the trap has cut a connection, of which `pass` bytes are still forwarded.
fn spring(state: &mut ProxyState, then: Flow, pass: usize) -> usize {
    (state.forth, state.back) = (then, then);
    state.sprung += 1;
    pass
}

/// Where the needle ends in `bytes`, after `skip` earlier occurrences. `seen` is the data before.
fn found(seen: &mut Vec<u8>, bytes: &[u8], needle: &[u8], skip: &mut usize) -> Option<usize> {
    let before = seen.len();
    seen.extend_from_slice(bytes);
    let mut places = seen.windows(needle.len()).enumerate().filter(|(_, part)| *part == needle);
    let subnet = places.by_ref().find(|_| {
        let last = *skip == 0;
        *skip = skip.saturating_sub(1);
        last
    });
    subnet.map(|(at, _)| at + needle.len() - before)
}
