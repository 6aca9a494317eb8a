//! TCP sockets. They are tokio's, or with the feature `simulation` types with the same methods,
//! which use the simulated network while a simulation runs.

#![expect(clippy::disallowed_methods, reason = "this is the seam")]

#[cfg(feature = "simulation")]
mod switched;

#[cfg(feature = "simulation")]
pub use switched::{
    OwnedReadHalf, OwnedWriteHalf, TcpListener, TcpStream, pace_writes, reset_connection,
};
#[cfg(not(feature = "simulation"))]
pub use tokio::net::{
    TcpListener, TcpStream,
    tcp::{OwnedReadHalf, OwnedWriteHalf},
};

use socket2::SockRef;
use std::io;
use std::net::{IpAddr, SocketAddr};
use tokio::net::TcpSocket;

/// Pending connections of a listener: the default limit of Linux. When a server dies, all its clients
/// come at once, and one that finds no place here tries again only after a second.
const BACKLOG: u32 = 4096;

/// Connects to `to`, from the given local address or any.
///
/// # Errors
/// Those of the system.
pub async fn connect(from: Option<IpAddr>, to: SocketAddr) -> io::Result<TcpStream> {
    connect_with(to, |socket| match from {
        Some(from) => socket.bind(&SocketAddr::new(from, 0).into()),
        None => Ok(()),
    })
    .await
}

/// Connects to `to`, after `prepare` has set the options that affect the TCP handshake.
pub(crate) async fn connect_with(
    to: SocketAddr,
    prepare: impl FnOnce(SockRef<'_>) -> io::Result<()>,
) -> io::Result<TcpStream> {
    #[cfg(feature = "simulation")]
    if rustchat_os::simulation::is_active() {
        return turmoil::net::TcpStream::connect(to).await.map(TcpStream::Simulated);
    }
    let socket = socket_for(to)?;
    prepare(SockRef::from(&socket))?;
    let stream = socket.connect(to).await?;
    #[cfg(feature = "simulation")]
    let stream = TcpStream::Real(stream);
    Ok(stream)
}

/// Listens on `address`. Call it within a tokio runtime.
///
/// # Errors
/// Those of the system.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    #[cfg(feature = "simulation")]
    if rustchat_os::simulation::is_active() {
        return TcpListener::simulated(address);
    }
    let socket = socket_for(address)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    let listener = socket.listen(BACKLOG)?;
    #[cfg(feature = "simulation")]
    let listener = TcpListener::Real(listener);
    Ok(listener)
}

/// Whether this machine is known not to have the address.
pub(crate) fn is_missing(ip: IpAddr) -> bool {
    let address = SocketAddr::new(ip, 0);
    let bound = socket_for(address).and_then(|socket| socket.bind(address));
    bound.is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable)
}

/// Undoes `into_split`; `None` if the halves are not of the same socket.
pub fn reunite(read: OwnedReadHalf, write: OwnedWriteHalf) -> Option<TcpStream> {
    read.reunite(write).ok()
}

/// Lets `set` change the kernel's options. A simulated socket has none.
///
/// # Errors
/// Those of `set`.
pub fn set_options(
    stream: &TcpStream,
    set: impl FnOnce(SockRef<'_>) -> io::Result<()>,
) -> io::Result<()> {
    #[cfg(feature = "simulation")]
    let TcpStream::Real(stream) = stream else { return Ok(()) };
    set(SockRef::from(stream))
}

fn socket_for(address: SocketAddr) -> io::Result<TcpSocket> {
    if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }
}
