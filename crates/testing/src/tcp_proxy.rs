//! A proxy in front of one TCP server, for any protocol. It can cut connections, also in the middle
//! of a message, and it can slow them down or forward nothing. A [`Tap`] adds knowledge of a
//! protocol.

use super::listener::{Listener, Port};
use parking_lot::Mutex;
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// How often an idle or blocked connection checks whether its flow has changed.
const TICK: Duration = Duration::from_millis(20);
/// The most bytes that are forwarded at once.
const CHUNK: usize = 16 * 1024;

/// What happens to the bytes in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Flow {
    /// They are forwarded.
    #[default]
    Open,
    /// Connections are closed, both existing and new ones.
    Cut,
    /// Connections stay open, but nothing is forwarded. If that holds for both directions of a
    /// proxy, it accepts no new ones.
    Swallow,
    /// Each chunk of up to 16 KiB is forwarded with this delay.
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

/// Reads along on one connection, and may hold or cut it. It is dropped when the connection ends.
pub trait Tap: Send + Sync {
    /// Gets all bytes before they are forwarded.
    fn read(&self, from: From, bytes: &[u8]);

    /// The flow of this connection, while that of the proxy is open.
    fn flow(&self, from: From) -> Flow;
}

struct Set {
    trap: Trap,
    /// How often the bytes pass before the trap cuts the connection.
    skip: usize,
    /// What both directions do afterwards.
    then: Flow,
}

#[derive(Default)]
struct ProxyState {
    forth: Flow,
    back: Flow,
    trap: Option<Set>,
    sprung: usize,
    links: Vec<Weak<Link>>,
}

/// The proxy. When dropped, it stops listening and closes its connections.
pub struct TcpProxy {
    listener: Listener,
    state: Arc<Mutex<ProxyState>>,
}

impl TcpProxy {
    /// Starts on an address of its own, in front of `target`, which may start later. Until then,
    /// connections are accepted and closed, as by `ssh -L`.
    pub fn start(target: SocketAddr) -> Self {
        Self::on(Port::anywhere(), target)
    }

    /// The same on this port.
    pub fn on(port: Port, target: SocketAddr) -> Self {
        Self::run(port, target, || None)
    }

    /// The same, with a new tap for each connection.
    pub fn tapped<T: Tap + 'static>(
        port: Port,
        target: SocketAddr,
        new_tap: impl Fn() -> T + Send + Sync + 'static,
    ) -> Self {
        Self::run(port, target, move || Some(Box::new(new_tap())))
    }

    fn run(
        port: Port,
        target: SocketAddr,
        new_tap: impl Fn() -> Option<Box<dyn Tap>> + Send + Sync + 'static,
    ) -> Self {
        let state = Arc::new(Mutex::new(ProxyState::default()));
        let shared = Arc::clone(&state);
        let is_black_hole = move || {
            let state = shared.lock();
            state.forth == Flow::Swallow && state.back == Flow::Swallow
        };
        let shared = Arc::clone(&state);
        let serve = move |near| forward(&shared, near, target, new_tap());
        Self { listener: Listener::pausing(port, is_black_hole, serve), state }
    }

    pub fn address(&self) -> SocketAddr {
        self.listener.address()
    }

    /// Changes both directions, and removes the trap.
    pub fn set(&self, delivery: Flow) {
        let mut state = self.state.lock();
        (state.forth, state.back, state.trap) = (delivery, delivery, None);
    }

    /// Changes one direction.
    pub fn set_from(&self, from: From, delivery: Flow) {
        let mut state = self.state.lock();
        match from {
            From::Client => state.forth = delivery,
            From::Server => state.back = delivery,
        }
    }

    /// Cuts one connection where the trap says, after its bytes have passed `skip` times. Then both
    /// directions change to `then`.
    pub fn trap(&self, trap: Trap, skip: usize, then: Flow) {
        self.state.lock().trap = Some(Set { trap, skip, then });
    }

    /// How many connections were cut by traps so far.
    pub fn sprung(&self) -> usize {
        self.state.lock().sprung
    }

    /// Number of open connections.
    pub fn connections(&self) -> usize {
        self.links().len()
    }

    /// Closes the open connections, and leaves the flow of new ones as it is.
    pub fn close_connections(&self) {
        self.links().iter().for_each(|link| link.close());
    }

    fn links(&self) -> Vec<Arc<Link>> {
        self.state.lock().links.iter().filter_map(Weak::upgrade).collect()
    }
}

impl Drop for TcpProxy {
    fn drop(&mut self) {
        self.set(Flow::Cut);
        self.close_connections();
    }
}

fn forward(
    state: &Arc<Mutex<ProxyState>>,
    near: TcpStream,
    target: SocketAddr,
    tap: Option<Box<dyn Tap>>,
) {
    let Ok(far) = TcpStream::connect(target) else { return };
    far.set_nodelay(true).unwrap();
    for stream in [&near, &far] {
        stream.set_read_timeout(Some(TICK)).unwrap();
    }
    let link = Arc::new(Link {
        state: Arc::clone(state),
        near,
        far,
        tap,
        is_closed: AtomicBool::new(false),
        mute: Mutex::new(None),
    });
    {
        let mut state = state.lock();
        state.links.retain(|link| link.strong_count() > 0);
        state.links.push(Arc::downgrade(&link));
    }
    std::thread::scope(|scope| {
        scope.spawn(|| link.pump(From::Server));
        link.pump(From::Client);
    });
}

/// One connection through the proxy. When one direction ends, both do.
struct Link {
    state: Arc<Mutex<ProxyState>>,
    near: TcpStream,
    far: TcpStream,
    tap: Option<Box<dyn Tap>>,
    is_closed: AtomicBool,
    /// If set, the next answer is dropped, and both directions change to this.
    mute: Mutex<Option<Flow>>,
}

impl Link {
    fn pump(&self, from: From) {
        let (mut source, mut sink) = match from {
            From::Client => (&self.near, &self.far),
            From::Server => (&self.far, &self.near),
        };
        let mut bytes = vec![0; CHUNK];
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
            if let Some(tap) = &self.tap {
                tap.read(from, &bytes[..count]);
            }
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
        self.close();
    }

    fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
        drop(self.near.shutdown(Shutdown::Both));
        drop(self.far.shutdown(Shutdown::Both));
    }

    fn flow(&self, from: From) -> Flow {
        let flow = match from {
            From::Client => self.state.lock().forth,
            From::Server => self.state.lock().back,
        };
        match &self.tap {
            Some(tap) if flow == Flow::Open => tap.flow(from),
            _ => flow,
        }
    }

    /// Waits for `delay`, and while nothing is forwarded. Returns false if the direction is cut.
    fn waits(&self, from: From, delay: Duration) -> bool {
        let start = Instant::now();
        while !self.is_closed.load(Ordering::Relaxed) {
            let left = delay.saturating_sub(start.elapsed());
            match self.flow(from) {
                Flow::Cut => return false,
                Flow::Swallow => std::thread::park_timeout(TICK),
                Flow::Open | Flow::Slow(_) if left.is_zero() => return true,
                Flow::Open | Flow::Slow(_) => std::thread::park_timeout(left.min(TICK)),
            }
        }
        false
    }

    /// If the connection is cut here, the number of bytes that are still forwarded.
    fn passing(&self, from: From, seen: &mut Vec<u8>, bytes: &[u8]) -> Option<usize> {
        let mut state = self.state.lock();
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
    let place = places.by_ref().find(|_| {
        let last = *skip == 0;
        *skip = skip.saturating_sub(1);
        last
    });
    place.map(|(at, _)| at + needle.len() - before)
}
