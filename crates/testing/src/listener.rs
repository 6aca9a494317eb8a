//! Accepts connections for the proxies and scripted servers, and serves each on its own thread.

use super::subnet::Subnet;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::thread::JoinHandle;
use std::time::Duration;

/// How often an idle listener looks for new connections.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The port of a listener that has an address of its own.
const PORT: u16 = 27018;

/// When dropped, it closes its port. Its connections stay.
pub struct Listener {
    address: SocketAddr,
    /// Dropping the sender stops the thread.
    thread: Option<(SyncSender<()>, JoinHandle<()>)>,
    _subnet: Option<Subnet>,
}

/// Where to listen.
pub struct Port {
    socket: TcpListener,
    subnet: Option<Subnet>,
}

impl Port {
    /// On a loopback address that no other test has.
    pub fn anywhere() -> Self {
        let subnet = Subnet::take();
        Self { socket: TcpListener::bind((subnet.host(1), PORT)).unwrap(), subnet: Some(subnet) }
    }

    pub fn at(address: SocketAddr) -> Self {
        Self::of(TcpListener::bind(address).unwrap())
    }

    pub fn of(socket: TcpListener) -> Self {
        Self { socket, subnet: None }
    }

    /// Leaves almost no backlog, so that connection requests that are not accepted are dropped, and
    /// small buffers, so that these do not hide a slow path.
    pub fn with_small_queues(self) -> Self {
        let socket = socket2::SockRef::from(&self.socket);
        socket.set_recv_buffer_size(64 * 1024).unwrap();
        socket.listen(0).unwrap();
        self
    }
}

impl Listener {
    pub fn start(port: Port, serve: impl Fn(TcpStream) + Send + Sync + 'static) -> Self {
        Self::pausing(port, || false, serve)
    }

    /// Accepts nothing while `is_paused`.
    pub(super) fn pausing(
        port: Port,
        is_paused: impl Fn() -> bool + Send + 'static,
        serve: impl Fn(TcpStream) + Send + Sync + 'static,
    ) -> Self {
        let Port { socket, subnet } = port;
        socket.set_nonblocking(true).unwrap();
        let address = socket.local_addr().unwrap();
        let serve = Arc::new(serve);
        let (stop, stopped) = mpsc::sync_channel(0);
        let thread = std::thread::spawn(move || {
            while stopped.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                while !is_paused()
                    && let Ok((stream, _)) = socket.accept()
                {
                    stream.set_nonblocking(false).unwrap();
                    stream.set_nodelay(true).unwrap();
                    let serve = Arc::clone(&serve);
                    std::thread::spawn(move || serve(stream));
                }
            }
        });
        Self { address, thread: Some((stop, thread)), _subnet: subnet }
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            drop(thread.join());
        }
    }
}
