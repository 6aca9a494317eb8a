//! A TCP proxy: a network path between two servers that can be broken.

use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// What the path does with data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Path {
    /// Forwards it.
    Open,
    /// Forwards it at about 4 MiB/s, with small buffers.
    Slow,
    /// Delivers nothing, and accepts no connections.
    Hole,
    /// Delivers nothing that the dialler sends.
    HalfHole,
}

const CHUNK: usize = 16 * 1024;

pub(super) struct Proxy {
    path: watch::Sender<Path>,
    cuts: watch::Sender<u64>,
    _end: tokio_util::sync::DropGuard,
}

impl Proxy {
    pub(super) fn start(listen: SocketAddr, target: SocketAddr) -> Self {
        let (path, paths) = watch::channel(Path::Open);
        let (cuts, cut) = watch::channel(0);
        let end = CancellationToken::new();
        let listener = listener(listen);
        let guard = end.clone().drop_guard();
        tokio::spawn(async move {
            end.run_until_cancelled(accept(listener, target, paths, cut)).await;
        });
        Self { path, cuts, _end: guard }
    }

    pub(super) fn set(&self, path: Path) {
        self.path.send_replace(path);
    }

    /// Closes all current connections.
    pub(super) fn cut(&self) {
        self.cuts.send_modify(|cuts| *cuts += 1);
    }
}

/// Has almost no backlog, so that connection requests that are not accepted are dropped, and small
/// buffers, so that these do not hide a slow path.
fn listener(at: SocketAddr) -> TcpListener {
    let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.set_recv_buffer_size(4 * CHUNK).unwrap();
    socket.set_nonblocking(true).unwrap();
    socket.bind(&at.into()).unwrap();
    socket.listen(0).unwrap();
    TcpListener::from_std(socket.into()).unwrap()
}

async fn accept(
    listener: TcpListener,
    target: SocketAddr,
    mut path: watch::Receiver<Path>,
    cut: watch::Receiver<u64>,
) {
    loop {
        path.wait_for(|path| *path != Path::Hole).await.unwrap();
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = path.wait_for(|path| *path == Path::Hole) => continue,
        };
        let (near, _) = accepted.unwrap();
        let path = path.clone();
        let mut cut = cut.clone();
        cut.mark_unchanged();
        tokio::spawn(async move {
            let Ok(far) = TcpStream::connect(target).await else { return };
            let (near_read, near_write) = near.into_split();
            let (far_read, far_write) = far.into_split();
            let out = pump(near_read, far_write, path.clone(), |path| path == Path::HalfHole);
            let back = pump(far_read, near_write, path, |_| false);
            // When one direction ends, both do: servers do not half-close.
            tokio::select! {
                () = out => {}
                () = back => {}
                _ = cut.changed() => {}
            }
        });
    }
}

async fn pump(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut path: watch::Receiver<Path>,
    swallowed: fn(Path) -> bool,
) {
    let mut chunk = vec![0; CHUNK];
    let mut clock = tokio::time::interval(Duration::from_millis(4));
    clock.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let Ok(length @ 1..) = from.read(&mut chunk).await else { return };
        let state = path.wait_for(|path| *path != Path::Hole && !swallowed(*path)).await;
        let Ok(state) = state.map(|state| *state) else { return };
        if state == Path::Slow {
            clock.tick().await;
        }
        if to.write_all(&chunk[..length]).await.is_err() {
            return;
        }
    }
}
