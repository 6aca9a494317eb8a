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
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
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

/// Listens on `address`. `[::]` stands for all addresses of both families, even on a machine without
/// IPv6. Call it within a tokio runtime.
///
/// # Errors
/// Those of the system.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    #[cfg(feature = "simulation")]
    if rustchat_os::simulation::is_active() {
        return TcpListener::simulated(address);
    }
    let listener = match address.ip() {
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => listen_on_both_families(address),
        _ => listen_with(socket_for(address)?, address),
    }?;
    #[cfg(feature = "simulation")]
    let listener = TcpListener::Real(listener);
    Ok(listener)
}

fn listen_with(socket: TcpSocket, address: SocketAddr) -> io::Result<tokio::net::TcpListener> {
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

fn listen_on_both_families(address: SocketAddr) -> io::Result<tokio::net::TcpListener> {
    // IPv6 may be disabled in the kernel. Any other error recurs with IPv4.
    let Ok(socket) = TcpSocket::new_v6() else {
        return listen_with(TcpSocket::new_v4()?, (Ipv4Addr::UNSPECIFIED, address.port()).into());
    };
    let is_ipv6_only_by_default = SockRef::from(&socket).only_v6()?;
    SockRef::from(&socket).set_only_v6(false)?;
    match listen_with(socket, address) {
        // With `bindv6only=1`, a configuration may give the IPv4 port to another listener.
        Err(error) if is_ipv6_only_by_default && error.kind() == io::ErrorKind::AddrInUse => {
            let listener = listen_with(TcpSocket::new_v6()?, address)?;
            tracing::warn!(%address, "listening only on IPv6: the IPv4 port is in use");
            Ok(listener)
        }
        listener => listener,
    }
}

/// Whether this machine is known not to have the address.
pub fn is_missing(ip: IpAddr) -> bool {
    let address = SocketAddr::new(ip, 0);
    match socket_for(address).map(|socket| socket.bind(address)) {
        Ok(bound) => bound.is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable),
        // If only IPv6 sockets fail, the cause is not a lack of descriptors or memory.
        Err(_) => ip.is_ipv6() && TcpSocket::new_v4().is_ok(),
    }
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
