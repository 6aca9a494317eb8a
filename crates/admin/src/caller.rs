//! Identifies who sends a request: an operator's account, another machine, a page in a browser, or
//! a program on this machine, and which user runs it.

use crate::reply::AdminError;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use parking_lot::Mutex;
use rustchat_admin_api::progress::Progress;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_server::administration::OperatorAccount;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use tokio::time::{Instant, sleep_until};

/// Attempts to read the kernel's socket table, which may skip a socket while others open and close.
const TABLE_READS: usize = 3;

/// The connection of a request.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    peer: SocketAddr,
    own: SocketAddr,
    activity: Arc<Mutex<Activity>>,
    account: Option<OperatorAccount>,
}

/// The state of the connection's current request. Empty unless it is a long command.
#[derive(Debug, Default)]
struct Activity {
    progress: Option<Progress>,
    advanced_at: Option<Instant>,
}

/// The user that runs a program on this machine.
pub(crate) struct LocalUser {
    pub name: String,
    /// Whether it is root or the server's user, who can change the server's data anyway.
    pub is_ours: bool,
}

impl Caller {
    pub(crate) fn new(peer: SocketAddr, own: SocketAddr) -> Self {
        Self { peer, own, activity: Arc::default(), account: None }
    }

    pub(crate) fn logged_in(self, account: OperatorAccount) -> Self {
        Self { account: Some(account), ..self }
    }

    pub(crate) const fn account(&self) -> Option<&OperatorAccount> {
        self.account.as_ref()
    }

    /// The device that has signed the operator's login, if any.
    pub(crate) fn device(&self) -> Option<DeviceId> {
        self.account.as_ref()?.device
    }

    pub(crate) fn begin_request(&self) {
        *self.activity.lock() = Activity::default();
    }

    /// Keeps the connection open, because its command has advanced.
    pub(crate) fn keep_open(&self) {
        self.activity.lock().advanced_at = Some(Instant::now());
    }

    /// Like [`Self::keep_open`], and tells the caller how far the command is. Only for commands
    /// that answer with JSON.
    pub(crate) fn report(&self, progress: Progress) {
        self.activity.lock().progress = Some(progress);
        self.keep_open();
    }

    pub(crate) fn progress(&self) -> Option<Progress> {
        self.activity.lock().progress.clone()
    }

    /// Resolves unless a long command is running and advancing.
    pub(crate) async fn stalled(&self) {
        let deadline = || self.activity.lock().advanced_at.map(|at| at + limits::BACKUP_TIME);
        while let Some(deadline) = deadline().filter(|deadline| *deadline > Instant::now()) {
            sleep_until(deadline).await;
        }
    }

    /// The address of the caller. Any address of this machine becomes a loopback address.
    pub(crate) fn ip(&self) -> IpAddr {
        let peer = self.peer.ip().to_canonical();
        let own = self.own.ip().to_canonical();
        if peer == own { Ipv4Addr::LOCALHOST.into() } else { peer }
    }

    /// The user that runs the calling program, if the kernel reports it. Blocks briefly.
    pub(crate) fn local_user(&self) -> Option<LocalUser> {
        if !IDENTIFIES_LOCAL_USERS || rustchat_os::simulation::is_active() {
            return Some(LocalUser { name: String::new(), is_ours: true });
        }
        let user = (0..TABLE_READS).find_map(|_| self.user())?;
        let is_ours = user == 0 || user == rustix::process::geteuid().as_raw();
        Some(LocalUser { name: name_of(user), is_ours })
    }

    fn user(&self) -> Option<u32> {
        let find = |table, peer, own| {
            owner(&std::fs::read_to_string(table).unwrap_or_default(), peer, own)
        };
        let canonical = |a: SocketAddr| SocketAddr::new(a.ip().to_canonical(), a.port());
        let peer = canonical(self.peer);
        let own = canonical(self.own);
        // An IPv6 socket may be connected to an IPv4 address, on either side.
        let mapped = |a: SocketAddr| match a.ip() {
            IpAddr::V4(ip) => SocketAddr::new(ip.to_ipv6_mapped().into(), a.port()),
            IpAddr::V6(_) => a,
        };
        let v4 = if peer.is_ipv4() { find("/proc/net/tcp", peer, own) } else { None };
        v4.or_else(|| find("/proc/net/tcp6", mapped(peer), mapped(own)))
    }
}

/// Whether this system tells a server which local user has connected to its admin port. Otherwise
/// all local users are administrators.
pub const IDENTIFIES_LOCAL_USERS: bool = cfg!(target_os = "linux");

/// The name of a user in `/etc/passwd`, or its number.
fn name_of(user: u32) -> String {
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let named = users.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next()?;
        (fields.nth(1)?.parse() == Ok(user)).then(|| name.to_owned())
    });
    named.unwrap_or_else(|| format!("user {user}"))
}

/// The user whose socket is connected from `local` to `remote`, according to the kernel's table.
fn owner(sockets: &str, local: SocketAddr, remote: SocketAddr) -> Option<u32> {
    let local = in_table(local);
    let remote = in_table(remote);
    sockets.lines().find_map(|line| {
        let mut fields = line.split_whitespace().skip(1);
        let same = fields.next()? == local && fields.next()? == remote;
        // Skips state, queues, timer and retransmissions.
        let user = same.then(|| fields.nth(4)?.parse().ok()).flatten()?;
        // A socket that its program has closed has no inode, and is listed as root's.
        (fields.nth(1)? != "0").then_some(user)
    })
}

/// An address as in the kernel's table: words in the machine's byte order.
fn in_table(address: SocketAddr) -> String {
    let bytes = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let words = bytes.as_chunks().0.iter().copied();
    let words: String = words.map(|word| format!("{:08X}", u32::from_ne_bytes(word))).collect();
    format!("{words}:{:04X}", address.port())
}

/// Proof that [`super::access`] has let the caller through.
#[derive(Clone, Debug)]
pub(crate) struct Operator(pub Caller);

impl<S: Sync> FromRequestParts<S> for Operator {
    type Rejection = AdminError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, AdminError> {
        let refused = || AdminError::forbidden("only operators may do this");
        parts.extensions.get().cloned().ok_or_else(refused)
    }
}

const NOT_LOCAL: &str =
    "only programs on this machine may do this here: use --operator NAME and the client port";

/// Why the caller is rejected, if it is.
pub(crate) fn refusal_reason(peer: IpAddr, headers: &HeaderMap) -> Option<&'static str> {
    if !peer.to_canonical().is_loopback() {
        return Some(NOT_LOCAL);
    }
    // A form can post to another site without a preflight, but always sends `Origin`.
    if headers.contains_key(header::ORIGIN) {
        return Some("pages in a browser may not give admin commands");
    }
    // A page in a browser on this machine must not be able to give admin commands, not even by DNS
    // rebinding. Such requests name a host instead of an address.
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    (!host.is_some_and(is_address)).then_some("use this server's IP address, not its host name")
}

fn is_address(host: &str) -> bool {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    host.parse::<SocketAddr>().is_ok() || bare.parse::<IpAddr>().is_ok() || name == "localhost"
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_testing::wait::wait_until;
    use std::net::{TcpListener, TcpStream};
    use std::time::Duration;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "it needs the kernel's sockets")]
    fn the_owner_of_a_connection_is_found_and_of_no_other() {
        let cases = [
            ("127.0.0.1:0", "127.0.0.1"),
            ("[::1]:0", "::1"),
            ("[::]:0", "127.0.0.1"),
            ("[::]:0", "::1"),
        ];
        for (address, to) in cases {
            let Ok(listener) = TcpListener::bind(address) else { continue };
            let port = listener.local_addr().unwrap().port();
            let client = TcpStream::connect((to.parse::<IpAddr>().unwrap(), port)).unwrap();
            let (server, peer) = listener.accept().unwrap();
            let caller = Caller::new(peer, server.local_addr().unwrap());
            assert!(
                caller.local_user().unwrap().is_ours,
                "{address} {to}: this process is this user's"
            );
            assert!(caller.ip().is_loopback());
            let other = SocketAddr::new(peer.ip(), 1);
            assert!(Caller::new(other, server.local_addr().unwrap()).local_user().is_none());
            drop(client);
            // A process that another test starts may hold the socket for a moment.
            wait_until(Duration::from_secs(10), "a closed socket has no owner", || {
                caller.local_user().is_none().then_some(())
            });
        }
        let at = |address: &str| address.parse::<SocketAddr>().unwrap();
        assert!(Caller::new(at("10.0.0.1:9"), at("10.0.0.1:7301")).ip().is_loopback());
        assert!(Caller::new(at("[::ffff:10.0.0.1]:9"), at("10.0.0.1:7301")).ip().is_loopback());
        assert!(!Caller::new(at("10.0.0.2:9"), at("10.0.0.1:7301")).ip().is_loopback());
        let table = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n\
                     0: 0100007F:1234 0100007F:1C85 01 00000000:00000000 00:00000000 00000000  1000 0 7\n";
        let peer = "127.0.0.1:4660".parse().unwrap();
        let own = "127.0.0.1:7301".parse().unwrap();
        if cfg!(target_endian = "little") {
            assert_eq!(owner(table, peer, own), Some(1000));
            assert_eq!(owner(table, own, peer), None);
        }
    }
}
