//! Free TCP ports on loopback that stay reserved while their server starts, or is stopped.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use tokio::net::TcpSocket;

/// Each port is held by a socket that is bound but does not listen. Linux then assigns the port to
/// no other socket and refuses connections to it, but lets a server listen on it.
#[derive(Default)]
pub(super) struct Ports(Vec<TcpSocket>);

impl Ports {
    pub(super) fn reserve(&mut self) -> io::Result<SocketAddr> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        let address = socket.local_addr()?;
        self.0.push(socket);
        Ok(address)
    }

    /// Call this before the servers start. Other systems do not let them share a reserved port.
    pub(super) fn hand_over(&mut self) {
        if !cfg!(target_os = "linux") {
            self.0.clear();
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use std::net::{TcpListener, TcpStream};

    #[test]
    fn a_port_stays_reserved_after_its_server_stops() {
        let mut ports = Ports::default();
        let address = ports.reserve().unwrap();
        ports.hand_over();
        let refused = TcpStream::connect(address).unwrap_err();
        assert_eq!(refused.kind(), io::ErrorKind::ConnectionRefused);
        drop(TcpListener::bind(address).unwrap());
        let taken = TcpSocket::new_v4().unwrap().bind(address).unwrap_err();
        assert_eq!(taken.kind(), io::ErrorKind::AddrInUse);
    }
}
