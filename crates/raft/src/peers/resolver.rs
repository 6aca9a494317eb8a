//! Looks up the addresses of the servers' host names. A look-up runs in parallel with the attempts
//! to connect, without a timeout. Until it ends, the last known addresses are used. A file keeps
//! them across restarts.

use rustchat_chat::limits::{PEER_LOOKUP_INTERVAL, PEER_LOOKUP_SLOW};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::{IpAddr, ToSocketAddrs as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// Maximum number of bytes read from the file: more than all servers of a cluster need.
const MAX_FILE_BYTES: u64 = 64 * 1024;

/// Looks up and remembers addresses; cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Resolver {
    inner: Arc<ResolverState>,
}

#[derive(Debug, Default)]
struct ResolverState {
    file: Option<PathBuf>,
    names: Mutex<BTreeMap<String, HostEntry>>,
    /// Held while the file is written.
    writes: Mutex<()>,
}

#[derive(Debug, Default)]
struct HostEntry {
    /// The result of the last look-up.
    addresses: BTreeSet<IpAddr>,
    /// When the current look-up began.
    running: Option<Instant>,
    /// When the last look-up ended.
    ended: Option<Instant>,
    /// The problem that was logged. It is logged again only after a quick look-up.
    logged: LookupProblem,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum LookupProblem {
    #[default]
    None,
    Slow,
    Failed,
}

impl Resolver {
    /// Starts with the addresses in `file`. A damaged or unreadable file counts as empty.
    pub fn new(file: Option<PathBuf>) -> Self {
        let known = file.as_deref().map(read).unwrap_or_default();
        let name = |(host, addresses)| (host, HostEntry { addresses, ..HostEntry::default() });
        let names = Mutex::new(known.into_iter().map(name).collect());
        Self { inner: Arc::new(ResolverState { file, names, writes: Mutex::default() }) }
    }

    /// The addresses of a host, as far as they are known now. Starts another look-up if it is due,
    /// but never waits for it.
    pub fn addresses(&self, host: &str) -> Vec<IpAddr> {
        self.addresses_by(host, look_up)
    }

    fn addresses_by(
        &self,
        host: &str,
        ask: impl FnOnce(&str) -> std::io::Result<BTreeSet<IpAddr>> + Send + 'static,
    ) -> Vec<IpAddr> {
        if let Ok(address) = host.parse() {
            return vec![address];
        }
        let mut names = self.inner.names();
        let name = names.entry(host.to_owned()).or_default();
        match name.running {
            Some(begun) => name.warn_if_slow(host, begun.elapsed()),
            None if name.ended.is_none_or(|at| at.elapsed() >= PEER_LOOKUP_INTERVAL) => {
                let inner = Arc::clone(&self.inner);
                let host = host.to_owned();
                // In a thread of its own, so that neither the end of the program nor other blocking
                // work waits for the look-up.
                let thread = std::thread::Builder::new().name("look-up".to_owned());
                let spawned = thread.spawn(move || inner.found(&host, ask(&host)));
                name.running = spawned.is_ok().then(Instant::now);
            }
            None => {}
        }
        name.addresses.iter().copied().collect()
    }
}

impl HostEntry {
    fn warn_if_slow(&mut self, host: &str, passed: Duration) {
        if passed < PEER_LOOKUP_SLOW || self.logged != LookupProblem::None {
            return;
        }
        self.logged = LookupProblem::Slow;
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
}

impl ResolverState {
    fn names(&self) -> MutexGuard<'_, BTreeMap<String, HostEntry>> {
        self.names.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores the result of a look-up.
    fn found(&self, host: &str, answer: std::io::Result<BTreeSet<IpAddr>>) {
        let mut names = self.names();
        let name = names.entry(host.to_owned()).or_default();
        let took = name.running.take().map_or(Duration::ZERO, |begun| begun.elapsed());
        name.ended = Some(Instant::now());
        let changed = match answer {
            Ok(addresses) => {
                if took < PEER_LOOKUP_SLOW {
                    name.logged = LookupProblem::None;
                }
                let changed = name.addresses != addresses;
                name.addresses = addresses;
                changed
            }
            Err(error) => {
                if name.logged != LookupProblem::Failed {
                    name.logged = LookupProblem::Failed;
                    tracing::warn!(
                        host,
                        %error,
                        "{host} cannot be looked up: check the name in nodes.conf, and the name \
                         servers of this machine"
                    );
                }
                false
            }
        };
        drop(names);
        if changed {
            self.write();
        }
    }

    fn write(&self) {
        let Some(file) = &self.file else { return };
        let writing = self.writes.lock().unwrap_or_else(PoisonError::into_inner);
        let known: BTreeMap<String, BTreeSet<IpAddr>> = self
            .names()
            .iter()
            .filter(|(_, name)| !name.addresses.is_empty())
            .map(|(host, name)| (host.clone(), name.addresses.clone()))
            .collect();
        if let Err(error) = write(file, &known) {
            tracing::debug!(%error, file = %file.display(), "cannot save the resolved addresses");
        }
        drop(writing);
    }
}

fn look_up(host: &str) -> std::io::Result<BTreeSet<IpAddr>> {
    Ok((host, 0).to_socket_addrs()?.map(|address| address.ip()).collect())
}

fn read(file: &Path) -> BTreeMap<String, BTreeSet<IpAddr>> {
    let mut text = String::new();
    let read =
        File::open(file).and_then(|open| open.take(MAX_FILE_BYTES).read_to_string(&mut text));
    read.ok().and_then(|_| serde_json::from_str(&text).ok()).unwrap_or_default()
}

fn write(file: &Path, known: &BTreeMap<String, BTreeSet<IpAddr>>) -> std::io::Result<()> {
    let new = file.with_extension("new");
    let mut options = File::options();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut open = options.open(&new)?;
    serde_json::to_writer_pretty(&mut open, known)?;
    open.flush()?;
    fs::rename(new, file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    const HOST: &str = "chat1.lab";

    fn ip(last: u8) -> IpAddr {
        IpAddr::from([127, 0, 0, last])
    }

    /// Waits until the current look-up has ended.
    fn until_found(names: &Resolver) {
        let deadline = Instant::now() + Duration::from_secs(10);
        while names.inner.names()[HOST].running.is_some() {
            assert!(Instant::now() < deadline, "the look-up does not end");
            std::thread::yield_now();
        }
    }

    #[test]
    fn a_late_answer_is_used_and_nobody_waits_for_it() {
        let names = Resolver::default();
        assert_eq!(names.addresses("127.0.0.9"), [ip(9)]);
        let (tell, receiver) = mpsc::sync_channel(1);
        let slow = move |_: &str| Ok(receiver.recv().unwrap_or_default());
        assert!(names.addresses_by(HOST, slow).is_empty());
        for _ in 0..100 {
            let again = |_: &str| panic!("a second look-up beside the first");
            assert!(names.addresses_by(HOST, again).is_empty());
        }
        tell.send(BTreeSet::from([ip(1)])).unwrap();
        until_found(&names);
        assert_eq!(names.addresses_by(HOST, |_| panic!("so soon")), [ip(1)]);
    }

    #[test]
    fn resolved_addresses_survive_restarts_and_dns_failures() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("addresses");
        let names = Resolver::new(Some(file.clone()));
        names.addresses_by(HOST, |_| Ok(BTreeSet::from([ip(1), ip(2)])));
        until_found(&names);
        let deadline = Instant::now() + Duration::from_secs(10);
        while read(&file).is_empty() {
            assert!(Instant::now() < deadline, "nothing is written");
            std::thread::yield_now();
        }
        let names = Resolver::new(Some(file.clone()));
        let fails = |_: &str| Err(std::io::Error::other("no name server answers"));
        assert_eq!(names.addresses_by(HOST, fails), [ip(1), ip(2)]);
        until_found(&names);
        assert_eq!(names.addresses_by(HOST, |_| panic!("so soon")), [ip(1), ip(2)]);
        for damage in ["", "{", "[1, 2]", "{\"chat1.lab\": [\"nonsense\"]}", "\u{0}\u{1}"] {
            fs::write(&file, damage).unwrap();
            assert!(Resolver::new(Some(file.clone())).inner.names().is_empty(), "{damage:?}");
        }
    }
}
