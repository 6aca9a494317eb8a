//! DNS lookups of server names. A lookup that exceeds its time limit continues in the background,
//! and the next attempt uses its answer. While the name servers are slow or unreachable, the last
//! known addresses are used.

use dns_lookup::{AddrInfoHints, LookupError, LookupErrorKind, SockType, getaddrinfo};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::timeout;

/// Longest wait for a name that was resolved before.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(300);
/// Poll interval of [`check`].
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum number of cached names. A client knows the servers of one or a few clusters.
const NAMES: usize = 64;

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
    #[must_use]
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
        match error.kind() {
            LookupErrorKind::NoName | LookupErrorKind::NoData => Self::Unknown,
            _ => Self::Unavailable,
        }
    }
}

type Resolved = Result<Vec<IpAddr>, NoAddress>;

/// Cache entry of a name.
#[derive(Default)]
struct CacheEntry {
    /// Addresses from the last successful lookup.
    found: Vec<IpAddr>,
    /// The lookup in progress.
    running: Option<watch::Receiver<Option<Resolved>>>,
}

static NAMES_SEEN: LazyLock<Mutex<BTreeMap<String, CacheEntry>>> = LazyLock::new(Mutex::default);

/// Runs `change` on the cache entry of `host`.
fn with<T>(host: &str, change: impl FnOnce(&mut CacheEntry) -> T) -> T {
    let mut names = NAMES_SEEN.lock().unwrap_or_else(PoisonError::into_inner);
    if names.len() >= NAMES && !names.contains_key(host) {
        names.retain(|_, name| name.running.is_some());
    }
    change(names.entry(host.to_owned()).or_default())
}

/// Splits `host:port` and removes the brackets around an IPv6 address.
#[must_use]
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
    let (before, mut running) = look_up(host)?;
    let time_limit = if before.is_empty() { time_limit } else { time_limit.min(REFRESH_TIMEOUT) };
    let answer = match timeout(time_limit, running.wait_for(Option::is_some)).await {
        Ok(Ok(answer)) => answer.clone().unwrap_or(Err(NoAddress::Unavailable)),
        Ok(Err(_)) => Err(NoAddress::Unavailable),
        Err(_) => Err(NoAddress::Slow),
    };
    match answer {
        Err(NoAddress::Slow | NoAddress::Unavailable) if !before.is_empty() => {
            Ok(with_port(before))
        }
        answer => Ok(with_port(answer?)),
    }
}

/// Checks whether a name has addresses. Blocks for up to `time_limit`.
///
/// # Errors
/// See [`NoAddress`].
pub fn check(host: &str, time_limit: Duration) -> Result<(), NoAddress> {
    if host.parse::<IpAddr>().is_ok() {
        return Ok(());
    }
    let (_, running) = look_up(host).map_err(|_| NoAddress::Unavailable)?;
    let deadline = Instant::now() + time_limit;
    loop {
        if let Some(answer) = &*running.borrow() {
            return answer.clone().map(drop);
        }
        if Instant::now() >= deadline {
            return Err(NoAddress::Slow);
        }
        std::thread::park_timeout(POLL_INTERVAL);
    }
}

/// Returns the cached addresses and the running lookup, which is started if necessary. The lookup
/// has its own thread, so that a program can exit without waiting for it.
fn look_up(host: &str) -> io::Result<(Vec<IpAddr>, watch::Receiver<Option<Resolved>>)> {
    with(host, |name| {
        if let Some(running) = &name.running {
            return Ok((name.found.clone(), running.clone()));
        }
        let (done, running) = watch::channel(None);
        let own = host.to_owned();
        std::thread::Builder::new().name("look-up".to_owned()).spawn(move || {
            let answer = ask_system(&own);
            with(&own, |name| {
                name.running = None;
                match &answer {
                    Ok(found) => name.found.clone_from(found),
                    Err(NoAddress::Unknown) => name.found.clear(),
                    Err(_) => {}
                }
            });
            done.send_replace(Some(answer));
        })?;
        name.running = Some(running.clone());
        Ok((name.found.clone(), running))
    })
}

fn ask_system(host: &str) -> Resolved {
    let hints = AddrInfoHints { socktype: SockType::Stream.into(), ..AddrInfoHints::default() };
    let mut found = Vec::new();
    for entry in getaddrinfo(Some(host), None, Some(hints))?.flatten() {
        if !found.contains(&entry.sockaddr.ip()) {
            found.push(entry.sockaddr.ip());
        }
    }
    if found.is_empty() { Err(NoAddress::Unknown) } else { Ok(found) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOON: Duration = Duration::from_secs(20);

    #[tokio::test]
    async fn addresses_need_no_look_up_and_names_are_found() {
        let found = addresses("[::1]:7101", Duration::ZERO).await.unwrap();
        assert_eq!(found, ["[::1]:7101".parse().unwrap()]);
        let found = addresses("localhost:7101", SOON).await.unwrap();
        assert!(found.iter().all(|at| at.ip().is_loopback() && at.port() == 7101), "{found:?}");
        assert!(addresses("localhost", SOON).await.is_err());
    }

    #[tokio::test]
    async fn a_slow_answer_is_used_by_the_next_try() {
        let (done, running) = watch::channel(None);
        let host = "slow.invalid";
        with(host, |name| name.running = Some(running));
        let error = addresses("slow.invalid:1", Duration::from_millis(1)).await.unwrap_err();
        assert_eq!(NoAddress::of(&error), Some(NoAddress::Slow));
        let ip = IpAddr::from([127, 0, 0, 9]);
        done.send_replace(Some(Ok(vec![ip])));
        let found = addresses("slow.invalid:1", Duration::from_millis(1)).await.unwrap();
        assert_eq!(found, [SocketAddr::from((ip, 1))]);
        // The known addresses are used while the next lookup is slow.
        let (_never, running) = watch::channel(None);
        with(host, |name| (name.found, name.running) = (vec![ip], Some(running)));
        assert_eq!(addresses("slow.invalid:1", SOON).await.unwrap(), found);
    }
}
