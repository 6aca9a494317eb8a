//! A TCP listener that follows its host name to a new address.
//!
//! The listener opens a socket on the new address, and keeps the old socket if the machine still has
//! the old address. A wrong DNS record therefore cannot make a server unreachable, and clients that
//! have cached the old record can still connect.

use crate::dns::Resolver;
use crate::socket::{self, TcpListener, TcpStream};
use futures::stream::{FuturesUnordered, StreamExt as _};
use parking_lot::Mutex;
use std::io::{self, ErrorKind};
use std::net::{AddrParseError, IpAddr, Ipv4Addr, SocketAddr};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// How often the host name is looked up. A check uses the answer to the previous check's lookup.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Maximum number of sockets of one listener. The oldest is closed first.
const MAX_SOCKETS: usize = 8;

/// Where to listen. Clones share the current address, so a listener that is opened again starts
/// where the previous one ended.
#[derive(Clone, Debug)]
pub struct ListenAddress {
    current: Arc<Mutex<SocketAddr>>,
    name: Option<HostName>,
}

/// A host name that listeners follow. Clones share their DNS lookups.
#[derive(Clone, Debug)]
pub struct HostName {
    host: String,
    resolver: Resolver,
    is_local_only: bool,
}

impl HostName {
    /// Returns `None` if `host` is an IP address.
    pub fn new(host: &str) -> Option<Self> {
        host.parse::<IpAddr>().is_err().then(|| Self {
            host: host.to_owned(),
            resolver: Resolver::new(None),
            is_local_only: false,
        })
    }

    /// Passes the name's addresses through [`loopback_for`], for a port that must stay private.
    #[must_use]
    pub fn local_only(self) -> Self {
        Self { is_local_only: true, ..self }
    }

    /// The last known addresses. Never waits for a lookup.
    fn addresses(&self) -> Vec<IpAddr> {
        let found = self.resolver.addresses(&self.host).into_iter();
        // DNS filters answer 0.0.0.0 for a blocked name, which must not open every interface.
        let usable = found.filter(|ip| !ip.to_canonical().is_unspecified() && !ip.is_multicast());
        usable.map(|ip| if self.is_local_only { loopback_for(ip) } else { ip }).collect()
    }
}

/// Returns `ip` if it is a loopback address, and 127.0.0.1 otherwise.
pub const fn loopback_for(ip: IpAddr) -> IpAddr {
    if ip.is_loopback() { ip } else { IpAddr::V4(Ipv4Addr::LOCALHOST) }
}

impl ListenAddress {
    /// Starts at `address`, and follows `name` if there is one.
    pub fn new(address: SocketAddr, name: Option<HostName>) -> Self {
        let name = name.filter(|_| !address.ip().is_unspecified());
        Self { current: Arc::new(Mutex::new(address)), name }
    }

    pub fn current(&self) -> SocketAddr {
        *self.current.lock()
    }
}

impl<T: Into<SocketAddr>> From<T> for ListenAddress {
    fn from(address: T) -> Self {
        Self::new(address.into(), None)
    }
}

impl FromStr for ListenAddress {
    type Err = AddrParseError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse::<SocketAddr>().map(Self::from)
    }
}

/// Listens on a [`ListenAddress`]. It has no task: [`Listener::accept`] follows the name.
pub struct Listener {
    address: ListenAddress,
    sockets: Sockets,
}

enum Sockets {
    Fixed(TcpListener),
    Following(tokio::sync::Mutex<Following>),
}

impl Listener {
    /// Listens on the current address or, if the machine lacks it, on a newer address of the name.
    /// Call it within a tokio runtime.
    ///
    /// # Errors
    /// The system's error for the current address.
    pub fn bind(address: &ListenAddress) -> io::Result<Self> {
        let current = address.current();
        let bound = socket::listen(current);
        let Some(name) = &address.name else {
            return Ok(Self { address: address.clone(), sockets: Sockets::Fixed(bound?) });
        };
        let mut following = Following::new(address, name);
        match bound {
            Ok(socket) => following.open.push((current.ip(), socket)),
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                following.move_to_any(&name.addresses()).map_err(|_| error)?;
            }
            Err(error) => return Err(error),
        }
        Ok(following.into_listener())
    }

    /// Like [`Listener::bind`], but succeeds while the machine has none of the name's addresses.
    /// The listener opens its socket once there is one.
    ///
    /// # Errors
    /// Any other error of the system.
    pub fn bind_when_available(address: &ListenAddress) -> io::Result<Self> {
        match (Self::bind(address), &address.name) {
            (Err(error), Some(name)) if error.kind() == ErrorKind::AddrNotAvailable => {
                Ok(Following::new(address, name).into_listener())
            }
            (bound, _) => bound,
        }
    }

    pub fn address(&self) -> SocketAddr {
        self.address.current()
    }

    /// Accepts the next connection. Cancel-safe.
    ///
    /// # Errors
    /// Those of the system.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, mut peer) = match &self.sockets {
            Sockets::Fixed(socket) => socket.accept().await,
            Sockets::Following(following) => following.lock().await.accept().await,
        }?;
        // A socket for both families reports an IPv4 peer as `::ffff:a.b.c.d`.
        peer.set_ip(peer.ip().to_canonical());
        Ok((stream, peer))
    }
}

/// The sockets of a listener that has a host name.
struct Following {
    address: ListenAddress,
    name: HostName,
    /// The oldest first.
    open: Vec<(IpAddr, TcpListener)>,
    next_check: Instant,
    /// The unusable addresses that were last logged.
    warned_of: Vec<IpAddr>,
}

impl Following {
    fn new(address: &ListenAddress, name: &HostName) -> Self {
        Self {
            address: address.clone(),
            name: name.clone(),
            open: Vec::new(),
            next_check: Instant::now(),
            warned_of: Vec::new(),
        }
    }

    fn into_listener(self) -> Listener {
        Listener { address: self.address.clone(), sockets: Sockets::Following(self.into()) }
    }

    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        loop {
            if Instant::now() >= self.next_check {
                self.next_check = Instant::now() + CHECK_INTERVAL;
                self.follow(self.name.addresses());
            }
            let mut accepts = FuturesUnordered::new();
            for (_, socket) in &self.open {
                accepts.push(socket.accept());
            }
            tokio::select! {
                Some(accepted) = accepts.next() => return accepted,
                () = sleep_until(self.next_check) => {}
            }
        }
    }

    /// Makes sure that a socket is open on one of the name's addresses, or warns once.
    fn follow(&mut self, mut resolved: Vec<IpAddr>) {
        let current = self.address.current();
        if resolved.is_empty() {
            resolved.push(current.ip());
        }
        // Of several addresses, the current one is preferred.
        resolved.sort_by_key(|ip| *ip != current.ip());
        match self.move_to_any(&resolved) {
            Ok(()) => self.warned_of.clear(),
            Err(_) if self.warned_of == resolved => {}
            Err(error) => {
                let host = &self.name.host;
                tracing::warn!(
                    ?resolved,
                    %error,
                    "cannot listen on the address of {host}, staying on {current}: check the DNS \
                     record and this machine's addresses"
                );
                self.warned_of = resolved;
            }
        }
    }

    /// Moves to the first of the addresses that works.
    fn move_to_any(&mut self, candidates: &[IpAddr]) -> io::Result<()> {
        let mut failure = ErrorKind::AddrNotAvailable.into();
        for ip in candidates.iter().filter(|ip| !socket::is_missing(**ip)) {
            match self.move_to(*ip) {
                Ok(()) => return Ok(()),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    fn move_to(&mut self, ip: IpAddr) -> io::Result<()> {
        let old = self.address.current();
        let mut new = old;
        new.set_ip(ip);
        if self.open.iter().all(|(open, _)| *open != ip) {
            let socket = socket::listen(new)?;
            self.open.retain(|(open, _)| !socket::is_missing(*open));
            if self.open.len() == MAX_SOCKETS {
                self.open.remove(0);
            }
            self.open.push((ip, socket));
        }
        if new != old {
            *self.address.current.lock() = new;
            let host = &self.name.host;
            tracing::info!(%old, "{host} has a new address: now listening on {new}");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_testing::subnet::Subnet;

    const PORT: u16 = 7101;
    /// Reserved for documentation, so no machine has it.
    const FOREIGN: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 77));

    /// A name that resolves to `ip` without a lookup.
    fn name_of(ip: IpAddr) -> HostName {
        HostName { host: ip.to_string(), resolver: Resolver::new(None), is_local_only: false }
    }

    fn named(start: IpAddr, resolved: IpAddr) -> ListenAddress {
        ListenAddress::new((start, PORT).into(), Some(name_of(resolved)))
    }

    async fn resolve(listener: &Listener, resolved: &[IpAddr]) {
        let Sockets::Following(following) = &listener.sockets else { panic!("it has no name") };
        following.lock().await.follow(resolved.to_vec());
    }

    async fn assert_accepts(listener: &Listener, ip: IpAddr) {
        let client = socket::connect(None, (ip, PORT).into()).await.unwrap();
        assert_eq!(listener.accept().await.unwrap().1, client.local_addr().unwrap());
    }

    #[tokio::test]
    async fn a_listener_follows_its_name_and_keeps_the_old_socket() {
        let subnet = Subnet::take();
        let [old, new] = [1, 2].map(|n| IpAddr::from(subnet.host(n)));
        let address = named(old, new);
        let listener = Listener::bind(&address).unwrap();
        for ip in [old, new, old] {
            assert_accepts(&listener, ip).await;
        }
        drop(listener);
        assert_eq!(Listener::bind(&address).unwrap().address().ip(), new);
    }

    #[tokio::test]
    async fn unusable_answers_change_nothing_and_are_retried() {
        let subnet = Subnet::take();
        let [other, own, taken] = [1, 2, 3].map(|n| IpAddr::from(subnet.host(n)));
        let occupant = socket::listen((taken, PORT).into()).unwrap();
        let listener = Listener::bind(&named(own, own)).unwrap();
        for answer in [&[][..], &[FOREIGN], &[other, own], &[taken]] {
            resolve(&listener, answer).await;
            assert_eq!(listener.address().ip(), own, "{answer:?}");
            assert_accepts(&listener, own).await;
        }
        drop(occupant);
        resolve(&listener, &[FOREIGN, taken]).await;
        assert_accepts(&listener, taken).await;
    }

    #[tokio::test]
    async fn a_listener_opens_after_its_address_is_gone() {
        let subnet = Subnet::take();
        let new = IpAddr::from(subnet.host(1));
        assert_eq!(Listener::bind(&named(FOREIGN, new)).unwrap().address().ip(), new);
        assert!(Listener::bind(&named(FOREIGN, FOREIGN)).is_err());
        assert!(Listener::bind_when_available(&(FOREIGN, PORT).into()).is_err());
        let listener = Listener::bind_when_available(&named(FOREIGN, FOREIGN)).unwrap();
        resolve(&listener, &[new]).await;
        assert_accepts(&listener, new).await;
    }

    #[tokio::test]
    async fn the_ipv6_wildcard_accepts_ipv4_peers_under_their_own_address() {
        let listener = Listener::bind(&"[::]:0".parse().unwrap()).unwrap();
        let Sockets::Fixed(socket) = &listener.sockets else { panic!("it has a name") };
        let address = (Ipv4Addr::LOCALHOST, socket.local_addr().unwrap().port()).into();
        let client = socket::connect(None, address).await.unwrap();
        assert_eq!(listener.accept().await.unwrap().1, client.local_addr().unwrap());
    }

    #[test]
    fn dns_cannot_open_all_interfaces_or_expose_a_private_port() {
        assert!(name_of(Ipv4Addr::UNSPECIFIED.into()).addresses().is_empty());
        assert_eq!(name_of(FOREIGN).local_only().addresses(), [Ipv4Addr::LOCALHOST]);
    }
}
