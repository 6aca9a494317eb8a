//! Reports readiness, liveness, reloads and status to systemd (sd_notify).
//!
//! A server is ready once it listens and Raft runs, even without a leader. Waiting for one could
//! deadlock: the first server of a cluster needs the others to elect a leader, and they may be
//! started only after it is ready. A server that waits for its network or disk is not ready, and
//! asks for more time to start.

use rustchat_raft::NodeStatus;
use rustchat_server::Liveness;
use std::io;
use std::os::unix::net::UnixDatagram;
use std::time::{Duration, Instant};

/// Minimum time between status updates.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);

/// Start-up time requested while the server waits; much longer than [`EXTEND_INTERVAL`].
const EXTENSION: Duration = Duration::from_secs(60);
/// Minimum time between such requests.
const EXTEND_INTERVAL: Duration = Duration::from_secs(5);

/// The service manager that started this process, if any.
pub(super) struct Manager {
    socket: Option<String>,
    core: Notifier,
}

impl Manager {
    /// Reads `NOTIFY_SOCKET` and the watchdog variables from the environment.
    pub(super) fn new() -> Self {
        let variable = |name| std::env::var(name).ok().filter(|text| !text.is_empty());
        let for_us =
            variable("WATCHDOG_PID").is_none_or(|pid| pid == std::process::id().to_string());
        let watchdog = variable("WATCHDOG_USEC").and_then(|text| text.parse().ok());
        let watchdog = if for_us { watchdog.map(Duration::from_micros) } else { None };
        Self { socket: variable("NOTIFY_SOCKET"), core: Notifier::new(watchdog) }
    }

    pub(super) const fn exists(&self) -> bool {
        self.socket.is_some()
    }

    /// Reports the server's current state.
    pub(super) fn on_liveness(&mut self, liveness: &Liveness) {
        let now = Instant::now();
        let notifications = self.core.on_liveness(liveness, now);
        if self.notify(&notifications) {
            self.core.notified(now);
        }
    }

    /// Reports that the server cannot start yet, and why.
    pub(super) fn waiting(&mut self, why: &str) {
        let now = Instant::now();
        let notifications = self.core.waits(why, now);
        self.notify(&notifications);
    }

    /// Reports that the configuration is being reloaded.
    pub(super) fn reloading(&mut self) {
        let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
        let micros = now.tv_sec * 1_000_000 + now.tv_nsec / 1000;
        self.notify(&["RELOADING=1".to_owned(), format!("MONOTONIC_USEC={micros}")]);
    }

    /// Reports the end of a reload, successful or not.
    pub(super) fn reloaded(&mut self) {
        if self.core.ready {
            self.notify(&["READY=1".to_owned()]);
        }
    }

    pub(super) fn stopping(&mut self) {
        self.notify(&["STOPPING=1".to_owned(), "STATUS=stopping".to_owned()]);
        self.core.stopping = true;
    }

    /// Returns whether the message was sent, or there is no service manager.
    fn notify(&self, notifications: &[String]) -> bool {
        let Some(socket) = &self.socket else { return true };
        if notifications.is_empty() {
            return true;
        }
        let sent = send(socket, notifications.join("\n").as_bytes());
        if let Err(error) = &sent {
            tracing::warn!(%error, "cannot notify the service manager");
        }
        sent.is_ok()
    }
}

/// Never blocks: a service manager that does not read must not stop the server.
fn send(address: &str, notifications: &[u8]) -> io::Result<()> {
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    match address.strip_prefix('@') {
        None => socket.send_to(notifications, address).map(drop),
        Some(name) => send_to_abstract(&socket, name, notifications),
    }
}

#[cfg(target_os = "linux")]
fn send_to_abstract(socket: &UnixDatagram, name: &str, notifications: &[u8]) -> io::Result<()> {
    use std::os::linux::net::SocketAddrExt;
    let address = std::os::unix::net::SocketAddr::from_abstract_name(name)?;
    socket.send_to_addr(notifications, &address).map(drop)
}

#[cfg(not(target_os = "linux"))]
fn send_to_abstract(_: &UnixDatagram, _: &str, _: &[u8]) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Decides which notifications are due. Does no I/O.
#[derive(Default)]
struct Notifier {
    /// The service manager considers the server hung after this time without a notification.
    watchdog: Option<Duration>,
    ready: bool,
    stopping: bool,
    beats: u64,
    fed: Option<Instant>,
    status: Option<(String, Instant)>,
    /// Time and reason of the last request for more time.
    extended: Option<(String, Instant)>,
    /// State changes that take effect once the last notification is sent.
    pending: PendingChanges,
}

#[derive(Default)]
struct PendingChanges {
    ready: bool,
    fed: bool,
    status: Option<String>,
}

impl Notifier {
    fn new(watchdog: Option<Duration>) -> Self {
        Self { watchdog, ..Self::default() }
    }

    /// Notifications for a server that waits before it can start.
    fn waits(&mut self, why: &str, now: Instant) -> Vec<String> {
        let rest = self.watchdog.map_or(EXTEND_INTERVAL, |every| EXTEND_INTERVAL.min(every / 4));
        let is_repeated = |(old, at): &(String, Instant)| old == why && now - *at < rest;
        if self.ready || self.extended.as_ref().is_some_and(is_repeated) {
            return Vec::new();
        }
        self.extended = Some((why.to_owned(), now));
        let mut notifications = vec![format!("EXTEND_TIMEOUT_USEC={}", EXTENSION.as_micros())];
        if self.watchdog.is_some() {
            notifications.push("WATCHDOG=1".to_owned());
        }
        notifications.push(format!("STATUS=waiting: {}", why.replace('\n', " ")));
        notifications
    }

    /// Notifications that are due for this state of the server.
    fn on_liveness(&mut self, liveness: &Liveness, now: Instant) -> Vec<String> {
        if let Some(why) = &liveness.unavailable {
            self.pending = PendingChanges::default();
            return self.waits(why, now);
        }
        let lives = liveness.beats > self.beats;
        self.beats = liveness.beats;
        self.pending = PendingChanges::default();
        let mut notifications = Vec::new();
        if !self.ready && liveness.node.is_some() {
            self.pending.ready = true;
            notifications.push("READY=1".to_owned());
        }
        // Notify four times per interval, so that a few lost notifications do no harm.
        let due = |every: Duration| self.fed.is_none_or(|fed| now - fed >= every / 4);
        if lives && self.watchdog.is_some_and(due) {
            self.pending.fed = true;
            notifications.push("WATCHDOG=1".to_owned());
        }
        let status = describe(liveness.node.as_ref());
        let new = self
            .status
            .as_ref()
            .is_none_or(|(old, at)| *old != status && now - *at >= STATUS_INTERVAL);
        if new && !self.stopping && (self.ready || self.pending.ready) {
            notifications.push(format!("STATUS={status}"));
            self.pending.status = Some(status);
        }
        notifications
    }

    /// Records that the last notifications were sent.
    fn notified(&mut self, now: Instant) {
        let PendingChanges { ready, fed, status } = std::mem::take(&mut self.pending);
        self.ready |= ready;
        if fed {
            self.fed = Some(now);
        }
        if let Some(status) = status {
            self.status = Some((status, now));
        }
    }
}

/// Formats the status, such as `follower t42 leader n2 lag 0`.
fn describe(node: Option<&NodeStatus>) -> String {
    let Some(node) = node else { return "waiting for the database".to_owned() };
    let role = node.role.code();
    let leader = match node.leader {
        Some(node_id) => format!("leader n{node_id}"),
        None => format!("no leader, {} of {} up", node.live, node.voters),
    };
    let lag = node.commit.since(node.applied);
    format!("{role} t{} {leader} lag {lag}", node.term)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{LogIndex, NodeId};

    fn pulse(beats: u64, leader: Option<u32>) -> Liveness {
        let node = NodeStatus {
            role: rustchat_wire::code::Role::Follower,
            term: 42,
            leader: leader.map(NodeId),
            commit: LogIndex(9),
            applied: LogIndex(7),
            live: 1,
            voters: 3,
            ..NodeStatus::default()
        };
        Liveness { beats, node: Some(node), ..Liveness::default() }
    }

    fn notify_all(core: &mut Notifier, liveness: &Liveness, now: Instant) -> Vec<String> {
        let notifications = core.on_liveness(liveness, now);
        core.notified(now);
        notifications
    }

    #[test]
    fn ready_is_reported_once_and_without_a_leader() {
        let mut core = Notifier::new(None);
        let now = Instant::now();
        assert!(
            notify_all(&mut core, &Liveness { beats: 1, ..Liveness::default() }, now).is_empty()
        );
        let notifications = notify_all(&mut core, &pulse(2, None), now);
        assert_eq!(notifications, ["READY=1", "STATUS=follower t42 no leader, 1 of 3 up lag 2"]);
        assert!(notify_all(&mut core, &pulse(3, None), now + STATUS_INTERVAL).is_empty());
    }

    #[test]
    fn a_server_that_waits_is_not_ready_and_gets_more_time() {
        let mut core = Notifier::new(Some(Duration::from_secs(30)));
        let now = Instant::now();
        let waits =
            Liveness { beats: 1, unavailable: Some("no network".into()), ..Liveness::default() };
        let notifications = notify_all(&mut core, &waits, now);
        let expected = ["EXTEND_TIMEOUT_USEC=60000000", "WATCHDOG=1", "STATUS=waiting: no network"];
        assert_eq!(notifications, expected);
        assert!(notify_all(&mut core, &waits, now + EXTEND_INTERVAL / 2).is_empty());
        assert_eq!(notify_all(&mut core, &waits, now + EXTEND_INTERVAL), expected);
        assert!(
            notify_all(&mut core, &pulse(2, None), now + EXTEND_INTERVAL)
                .contains(&"READY=1".to_owned())
        );
    }

    #[test]
    fn a_failed_notification_is_sent_again() {
        let mut core = Notifier::new(Some(Duration::from_secs(4)));
        let now = Instant::now();
        let notifications = core.on_liveness(&pulse(1, None), now);
        assert_eq!(notifications.len(), 3, "{notifications:?}");
        assert_eq!(core.on_liveness(&pulse(2, None), now), notifications);
    }

    #[test]
    fn the_watchdog_is_fed_by_beats_alone() {
        let every = Duration::from_secs(4);
        let mut core = Notifier::new(Some(every));
        let mut now = Instant::now();
        let mut fed = |beats, leader, after| {
            now += after;
            notify_all(&mut core, &pulse(beats, leader), now).contains(&"WATCHDOG=1".to_owned())
        };
        assert!(fed(1, None, Duration::ZERO));
        assert!(!fed(2, None, every / 8), "often enough");
        assert!(fed(3, None, every / 4), "no leader is needed");
        assert!(!fed(3, Some(2), every / 2), "a server that is still is not fed for");
        assert!(fed(4, Some(2), every));
    }

    #[test]
    fn the_status_follows_but_not_at_every_change() {
        let mut core = Notifier::new(None);
        let now = Instant::now();
        notify_all(&mut core, &pulse(1, None), now);
        let next = pulse(2, Some(2));
        assert!(notify_all(&mut core, &next, now + STATUS_INTERVAL / 2).is_empty());
        let notifications = notify_all(&mut core, &next, now + STATUS_INTERVAL);
        assert_eq!(notifications, ["STATUS=follower t42 leader n2 lag 2"]);
        core.stopping = true;
        assert!(notify_all(&mut core, &pulse(3, Some(1)), now + STATUS_INTERVAL * 3).is_empty());
    }
}
