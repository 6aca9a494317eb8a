//! DNS lookups of server names, and the cache of their answers. A lookup runs in the background
//! without a timeout, and the next attempt uses its answer. While the name servers are slow or
//! unreachable, the last known addresses are used.
//!
//! A client waits for a lookup up to a time limit ([`addresses`]). A server never waits, and keeps
//! the addresses of the other servers in a file ([`Resolver`]).

use dns_lookup::{AddrInfoHints, LookupError, LookupErrorKind, SockType, getaddrinfo};
use parking_lot::Mutex;
use rustchat_chat::limits::{PEER_LOOKUP_INTERVAL, PEER_LOOKUP_SLOW};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, ErrorKind, Read as _};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

/// Longest wait for a name that was resolved before.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(300);
/// Poll interval of [`check`].
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum number of names that a client caches. It knows the servers of one or a few clusters.
const CLIENT_NAMES: usize = 64;
/// Maximum number of bytes read from the file: more than all servers of a cluster need.
const MAX_FILE_BYTES: u64 = 64 * 1024;

/// Shared by all clients of the process. It logs nothing, because its callers get the errors.
static CLIENT_CACHE: LazyLock<Arc<Cache>> = LazyLock::new(Arc::default);

/// Why a name has no address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoAddress {
    /// The name does not exist.
    #[error("no such host name")]
    Unknown,
    /// The name servers do not answer, or report a temporary failure.
    #[error("the host name cannot be looked up: no DNS server answers")]
    Unavailable,
    /// The name servers are slow. The lookup continues.
    #[error("the host name is still being looked up: the DNS servers are slow")]
    Slow,
}

impl NoAddress {
    /// Extracts the reason from an error of [`addresses`].
    pub fn of(error: &io::Error) -> Option<Self> {
        error.get_ref()?.downcast_ref::<Self>().copied()
    }
}

impl From<NoAddress> for io::Error {
    fn from(why: NoAddress) -> Self {
        let kind = match why {
            NoAddress::Unknown => ErrorKind::NotFound,
            NoAddress::Unavailable => ErrorKind::Other,
            NoAddress::Slow => ErrorKind::TimedOut,
        };
        Self::new(kind, why)
    }
}

impl From<LookupError> for NoAddress {
    fn from(error: LookupError) -> Self {
        no_address(error.kind())
    }
}

fn no_address(kind: LookupErrorKind) -> NoAddress {
    match kind {
        LookupErrorKind::NoName | LookupErrorKind::NoData => NoAddress::Unknown,
        _ => NoAddress::Unavailable,
    }
}

/// Splits `host:port` and removes the brackets around an IPv6 address.
pub fn split(server: &str) -> Option<(&str, u16)> {
    let (host, port) = server.rsplit_once(':')?;
    let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    (!host.is_empty()).then_some((host, port.parse().ok()?))
}

/// Resolves `server` (`host:port`) within `time_limit`.
///
/// # Errors
/// See [`NoAddress`]; or `server` is not of the form `host:port`.
pub async fn addresses(server: &str, time_limit: Duration) -> io::Result<Vec<SocketAddr>> {
    let (host, port) = split(server).ok_or(ErrorKind::InvalidInput)?;
    let with_port = |found: Vec<IpAddr>| found.into_iter().map(|ip| (ip, port).into()).collect();
    if let Ok(ip) = host.parse() {
        return Ok(with_port(vec![ip]));
    }
    let (cached, mut pending) = CLIENT_CACHE.refresh(host, ask_system)?;
    let time_limit = if cached.is_empty() { time_limit } else { time_limit.min(REFRESH_TIMEOUT) };
    let answer = match timeout(time_limit, pending.wait_for(Option::is_some)).await {
        Ok(Ok(answer)) => answer.clone().unwrap_or(Err(NoAddress::Unavailable)),
        Ok(Err(_)) => Err(NoAddress::Unavailable),
        Err(_) => Err(NoAddress::Slow),
    };
    match answer {
        Err(NoAddress::Slow | NoAddress::Unavailable) if !cached.is_empty() => {
            Ok(with_port(cached))
        }
        answer => Ok(with_port(answer?)),
    }
}

/// Checks whether a name has addresses. Blocks for up to `time_limit`.
///
/// # Errors
/// See [`NoAddress`].
#[expect(clippy::disallowed_methods, reason = "a simulation uses no host names")]
pub fn check(host: &str, time_limit: Duration) -> Result<(), NoAddress> {
    if host.parse::<IpAddr>().is_ok() {
        return Ok(());
    }
    let (_, pending) =
        CLIENT_CACHE.refresh(host, ask_system).map_err(|_| NoAddress::Unavailable)?;
    let deadline = Instant::now() + time_limit;
    loop {
        if let Some(answer) = &*pending.borrow() {
            return answer.clone().map(drop);
        }
        if Instant::now() >= deadline {
            return Err(NoAddress::Slow);
        }
        std::thread::park_timeout(POLL_INTERVAL);
    }
}

/// A server's cache of the other servers' addresses; cheap to clone.
#[derive(Clone, Debug)]
pub struct Resolver {
    cache: Arc<Cache>,
}

impl Resolver {
    /// Starts with the addresses in `file`. A damaged or unreadable file counts as empty.
    pub fn new(file: Option<PathBuf>) -> Self {
        let saved = file.as_deref().map(read_file).unwrap_or_default();
        let hosts = saved.into_iter().map(|(host, addresses)| {
            (host, HostEntry { addresses: addresses.into_iter().collect(), ..HostEntry::default() })
        });
        let hosts = Mutex::new(hosts.collect());
        Self { cache: Arc::new(Cache { hosts, file: file.map(Mutex::new), logs_problems: true }) }
    }

    /// The last known addresses of a host, sorted. Starts another lookup if it is due, but never
    /// waits for it. They outlast an answer "no such name", which resolvers also give without a
    /// network.
    pub fn addresses(&self, host: &str) -> Vec<IpAddr> {
        self.addresses_by(host, ask_system)
    }

    fn addresses_by(
        &self,
        host: &str,
        ask: impl FnOnce(&str) -> SystemAnswer + Send + 'static,
    ) -> Vec<IpAddr> {
        if let Ok(address) = host.parse() {
            return vec![address];
        }
        let mut hosts = self.cache.hosts.lock();
        let entry = hosts.entry(host.to_owned()).or_default();
        if let Some(lookup) = &entry.running {
            entry.warn_if_slow(host, lookup.begun.elapsed());
        } else if entry.ended.is_none_or(|at| at.elapsed() >= PEER_LOOKUP_INTERVAL) {
            // If no thread can be started, the next call tries again.
            entry.running = self.cache.start_lookup(host, ask).ok();
        }
        entry.sorted_addresses().into_iter().collect()
    }
}

type SystemAnswer = Result<Vec<IpAddr>, LookupError>;
/// Holds `None` until the lookup has ended.
type PendingAnswer = watch::Receiver<Option<Result<Vec<IpAddr>, NoAddress>>>;
/// The content of a server's file.
type SavedAddresses = BTreeMap<String, BTreeSet<IpAddr>>;

#[derive(Debug, Default)]
struct Cache {
    hosts: Mutex<BTreeMap<String, HostEntry>>,
    /// Locked while the file is written.
    file: Option<Mutex<PathBuf>>,
    logs_problems: bool,
}

#[derive(Debug, Default)]
struct HostEntry {
    /// From the last successful lookup, in the system's order of preference.
    addresses: Vec<IpAddr>,
    /// A name server has answered since then that the name does not exist.
    is_unknown: bool,
    running: Option<Lookup>,
    /// When the last lookup ended.
    ended: Option<Instant>,
    /// The problem that was logged. It is logged again only after a quick lookup.
    logged: Option<LookupProblem>,
}

#[derive(Clone, Debug)]
struct Lookup {
    begun: Instant,
    answer: PendingAnswer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LookupProblem {
    Slow,
    Failed,
}

impl Cache {
    /// Returns the addresses that a client may fall back on, and the answer of the running lookup,
    /// which is started if necessary.
    fn refresh(
        self: &Arc<Self>,
        host: &str,
        ask: impl FnOnce(&str) -> SystemAnswer + Send + 'static,
    ) -> io::Result<(Vec<IpAddr>, PendingAnswer)> {
        let mut hosts = self.hosts.lock();
        if hosts.len() >= CLIENT_NAMES && !hosts.contains_key(host) {
            hosts.retain(|_, entry| entry.running.is_some());
        }
        let entry = hosts.entry(host.to_owned()).or_default();
        let lookup = match &entry.running {
            Some(lookup) => lookup,
            None => entry.running.insert(self.start_lookup(host, ask)?),
        };
        let cached = if entry.is_unknown { Vec::new() } else { entry.addresses.clone() };
        Ok((cached, lookup.answer.clone()))
    }

    /// The lookup has its own thread, so that neither the end of the program nor other blocking
    /// work waits for it. The caller holds the lock of `hosts` until it has stored the result.
    #[expect(clippy::disallowed_methods, reason = "a simulation uses no host names")]
    fn start_lookup(
        self: &Arc<Self>,
        host: &str,
        ask: impl FnOnce(&str) -> SystemAnswer + Send + 'static,
    ) -> io::Result<Lookup> {
        let (sender, answer) = watch::channel(None);
        let cache = Arc::clone(self);
        let host = host.to_owned();
        std::thread::Builder::new().name("look-up".to_owned()).spawn(move || {
            sender.send_replace(Some(cache.finish_lookup(&host, ask(&host))));
        })?;
        Ok(Lookup { begun: Instant::now(), answer })
    }

    fn finish_lookup(&self, host: &str, answer: SystemAnswer) -> Result<Vec<IpAddr>, NoAddress> {
        let mut hosts = self.hosts.lock();
        let entry = hosts.entry(host.to_owned()).or_default();
        let took = entry.running.take().map_or(Duration::ZERO, |lookup| lookup.begun.elapsed());
        entry.ended = Some(Instant::now());
        let found = match answer {
            Ok(found) => found,
            Err(error) => {
                let why = no_address(error.kind());
                entry.is_unknown |= why == NoAddress::Unknown;
                if self.logs_problems {
                    entry.warn_of_failure(host, &error.into());
                }
                return Err(why);
            }
        };
        if took < PEER_LOOKUP_SLOW {
            entry.logged = None;
        }
        let before = entry.sorted_addresses();
        entry.addresses.clone_from(&found);
        entry.is_unknown = false;
        let is_changed = entry.sorted_addresses() != before;
        drop(hosts);
        if is_changed {
            if self.logs_problems && !before.is_empty() {
                tracing::info!(host, ?before, now = ?found, "the address of {host} has changed");
            }
            self.save();
        }
        if found.is_empty() { Err(NoAddress::Unknown) } else { Ok(found) }
    }

    fn save(&self) {
        let Some(file) = self.file.as_ref().map(Mutex::lock) else { return };
        let saved: SavedAddresses = self
            .hosts
            .lock()
            .iter()
            .filter(|(_, entry)| !entry.addresses.is_empty())
            .map(|(host, entry)| (host.clone(), entry.sorted_addresses()))
            .collect();
        if let Err(error) = write_file(&file, &saved) {
            tracing::debug!(%error, file = %file.display(), "cannot save the resolved addresses");
        }
    }
}

impl HostEntry {
    fn sorted_addresses(&self) -> BTreeSet<IpAddr> {
        self.addresses.iter().copied().collect()
    }

    fn warn_if_slow(&mut self, host: &str, passed: Duration) {
        if passed < PEER_LOOKUP_SLOW || self.logged.is_some() {
            return;
        }
        self.logged = Some(LookupProblem::Slow);
        let meanwhile = match self.addresses.is_empty() {
            true => "no server there can be reached before it is found",
            false => "the address found last is used meanwhile",
        };
        let seconds = passed.as_secs();
        tracing::warn!(
            host,
            "looking up {host} is slow, it has taken {seconds} s so far: {meanwhile}; check the \
             name servers of this machine (/etc/resolv.conf)"
        );
    }

    fn warn_of_failure(&mut self, host: &str, error: &io::Error) {
        if self.logged.replace(LookupProblem::Failed) != Some(LookupProblem::Failed) {
            tracing::warn!(
                host,
                %error,
                "{host} cannot be looked up: check the name in nodes.conf, and the name servers \
                 of this machine"
            );
        }
    }
}

fn ask_system(host: &str) -> SystemAnswer {
    let hints = AddrInfoHints { socktype: SockType::Stream.into(), ..AddrInfoHints::default() };
    let mut found = Vec::new();
    for entry in getaddrinfo(Some(host), None, Some(hints))?.flatten() {
        if !found.contains(&entry.sockaddr.ip()) {
            found.push(entry.sockaddr.ip());
        }
    }
    Ok(found)
}

fn read_file(file: &Path) -> SavedAddresses {
    let mut text = String::new();
    let read =
        File::open(file).and_then(|open| open.take(MAX_FILE_BYTES).read_to_string(&mut text));
    read.ok().and_then(|_| serde_json::from_str(&text).ok()).unwrap_or_default()
}

fn write_file(file: &Path, saved: &SavedAddresses) -> io::Result<()> {
    rustchat_os::files::replace(
        file,
        &serde_json::to_vec_pretty(saved)?,
        rustchat_os::files::PRIVATE,
    )
}

/// The name of this machine; empty if it has none.
pub fn host_name() -> String {
    dns_lookup::get_hostname().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    const DEADLINE: Duration = Duration::from_secs(20);
    const HOST: &str = "chat1.lab";

    fn ip(last: u8) -> IpAddr {
        IpAddr::from([127, 0, 0, last])
    }

    fn until(what: &str, mut is_done: impl FnMut() -> bool) {
        let deadline = Instant::now() + DEADLINE;
        while !is_done() {
            assert!(Instant::now() < deadline, "{what}");
            std::thread::yield_now();
        }
    }

    fn until_lookup_ends(cache: &Cache) {
        until("the lookup does not end", || cache.hosts.lock()[HOST].running.is_none());
    }

    #[tokio::test]
    async fn addresses_need_no_look_up_and_names_are_found() {
        let found = addresses("[::1]:7101", Duration::ZERO).await.unwrap();
        assert_eq!(found, ["[::1]:7101".parse().unwrap()]);
        let found = addresses("localhost:7101", DEADLINE).await.unwrap();
        assert!(found.iter().all(|at| at.ip().is_loopback() && at.port() == 7101), "{found:?}");
        assert!(addresses("localhost", DEADLINE).await.is_err());
    }

    #[tokio::test]
    async fn a_slow_answer_is_used_by_the_next_try() {
        let pretend_lookup = |addresses| {
            let (sender, answer) = watch::channel(None);
            let running = Some(Lookup { begun: Instant::now(), answer });
            let entry = HostEntry { addresses, running, ..HostEntry::default() };
            CLIENT_CACHE.hosts.lock().insert("slow.invalid".to_owned(), entry);
            sender
        };
        let sender = pretend_lookup(Vec::new());
        let error = addresses("slow.invalid:1", Duration::from_millis(1)).await.unwrap_err();
        assert_eq!(NoAddress::of(&error), Some(NoAddress::Slow));
        sender.send_replace(Some(Ok(vec![ip(9)])));
        let found = addresses("slow.invalid:1", Duration::from_millis(1)).await.unwrap();
        assert_eq!(found, [SocketAddr::from((ip(9), 1))]);
        // The known addresses are used while the next lookup is slow.
        let _never = pretend_lookup(vec![ip(9)]);
        assert_eq!(addresses("slow.invalid:1", DEADLINE).await.unwrap(), found);
    }

    #[test]
    fn a_late_answer_is_used_and_nobody_waits_for_it() {
        let resolver = Resolver::new(None);
        assert_eq!(resolver.addresses("127.0.0.9"), [ip(9)]);
        let (sender, receiver) = mpsc::sync_channel(1);
        let slow = move |_: &str| Ok(receiver.recv().unwrap_or_default());
        assert!(resolver.addresses_by(HOST, slow).is_empty());
        for _ in 0..100 {
            let again = |_: &str| panic!("a second lookup beside the first");
            assert!(resolver.addresses_by(HOST, again).is_empty());
        }
        sender.send(vec![ip(1)]).unwrap();
        until_lookup_ends(&resolver.cache);
        assert_eq!(resolver.addresses_by(HOST, |_| panic!("so soon")), [ip(1)]);
    }

    #[test]
    fn resolved_addresses_survive_restarts_and_dns_failures() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("addresses");
        let resolver = Resolver::new(Some(file.clone()));
        resolver.addresses_by(HOST, |_| Ok(vec![ip(2), ip(1)]));
        until_lookup_ends(&resolver.cache);
        until("nothing is written", || !read_file(&file).is_empty());
        let resolver = Resolver::new(Some(file.clone()));
        let fails = |_: &str| Err(io::Error::other("no name server answers").into());
        assert_eq!(resolver.addresses_by(HOST, fails), [ip(1), ip(2)]);
        until_lookup_ends(&resolver.cache);
        assert_eq!(resolver.addresses_by(HOST, |_| panic!("so soon")), [ip(1), ip(2)]);
        for damage in ["", "{", "[1, 2]", "{\"chat1.lab\": [\"nonsense\"]}", "\u{0}\u{1}"] {
            std::fs::write(&file, damage).unwrap();
            assert!(Resolver::new(Some(file.clone())).cache.hosts.lock().is_empty(), "{damage:?}");
        }
    }

    #[test]
    fn a_server_keeps_the_addresses_of_an_unknown_name_and_a_client_does_not() {
        let is_no_name = |error: &LookupError| matches!(error.kind(), LookupErrorKind::NoName);
        // The number of `EAI_NONAME` differs between systems.
        let no_name = (-16..16).map(LookupError::new).find(is_no_name).unwrap();
        let resolver = Resolver::new(None);
        let cache = &resolver.cache;
        cache.finish_lookup(HOST, Ok(vec![ip(1)])).unwrap();
        assert_eq!(cache.finish_lookup(HOST, Err(no_name)), Err(NoAddress::Unknown));
        let unavailable = |_: &str| Err(io::Error::other("no name server answers").into());
        assert_eq!(resolver.addresses_by(HOST, unavailable), [ip(1)]);
        until_lookup_ends(cache);
        let found_again = |_: &str| Ok(vec![ip(1)]);
        assert_eq!(cache.refresh(HOST, found_again).unwrap().0, [] as [IpAddr; 0]);
        until_lookup_ends(cache);
        assert_eq!(cache.refresh(HOST, found_again).unwrap().0, [ip(1)]);
    }
}
