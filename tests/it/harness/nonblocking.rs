//! Many hostile clients with loopback addresses of their own. They send what they are told to, and
//! never wait for an answer.

use super::channel::Channel;
use socket2::{Domain, Protocol, Socket, Type};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpStream};
use std::time::Duration;

/// Timeout for connecting.
const CONNECT: Duration = Duration::from_secs(5);

/// Connects from this local address.
pub fn connect_from(source: Ipv4Addr, to: SocketAddr) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, Some(Protocol::TCP))?;
    socket.bind(&SocketAddr::from((source, 0)).into())?;
    socket.connect_timeout(&to.into(), CONNECT)?;
    let stream = TcpStream::from(socket);
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// A client that never waits for an answer.
pub struct NonblockingClient(Channel);

impl NonblockingClient {
    /// Connects from this address, without TLS.
    pub fn bare(source: Ipv4Addr, to: SocketAddr) -> io::Result<Self> {
        Ok(Self::of(Channel::Plain(connect_from(source, to)?)))
    }

    /// Connects from this address, with TLS if the server uses it.
    pub fn from(source: Ipv4Addr, to: SocketAddr) -> io::Result<Self> {
        let stream = connect_from(source, to)?;
        stream.set_read_timeout(Some(CONNECT))?;
        Ok(Self::of(Channel::over(stream)?))
    }

    /// Takes over a connection in any state.
    pub fn of(channel: Channel) -> Self {
        channel.socket().set_nonblocking(true).unwrap();
        Self(channel)
    }

    /// Sends bytes. What the socket does not accept at once is lost.
    pub fn say(&mut self, bytes: &[u8]) {
        drop(self.0.write(bytes).and_then(|_| self.0.flush()));
    }

    /// Whether the other side has closed the connection. Data received before are discarded.
    pub fn is_out(&mut self) -> bool {
        let mut passed_over = [0; 4096];
        loop {
            match self.0.read(&mut passed_over) {
                Ok(0) => return true,
                Ok(_) => {}
                Err(why) if why.kind() == ErrorKind::WouldBlock => return false,
                Err(_) => return true,
            }
        }
    }
}

impl Drop for NonblockingClient {
    fn drop(&mut self) {
        drop(self.0.socket().shutdown(Shutdown::Both));
    }
}

/// Raises the limit of open files, for this process and those it starts.
pub fn allow_files(count: u64) {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current.is_some_and(|now| now < count) {
        limit.current = Some(limit.maximum.map_or(count, |most| most.min(count)));
        setrlimit(Resource::Nofile, limit).unwrap();
    }
    let now = getrlimit(Resource::Nofile).current;
    assert!(
        now.is_none_or(|now| now >= count),
        "this test needs {count} open files, and at most {now:?} are allowed (ulimit -Hn)"
    );
}
