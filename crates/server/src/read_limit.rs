//! Limits how long a server without a leader lets users read. The time counts from the last log
//! entry that the server has applied: that survives a restart on any store, and it is also right
//! for a server that had a leader but was far behind.

use super::handle::ServerHandle;
use parking_lot::Mutex;
use rustchat_chat::command::Command;
use rustchat_chat::limits;
use rustchat_os::clock;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often the cluster's time is noted.
const INTERVAL: Duration = Duration::from_secs(1);
/// The log still seems idle after its entry if this server is behind, or its clock ahead of the
/// leader's. It submits no other for this long.
const STAMP_PAUSE: Duration = Duration::from_secs(60);

/// Why a server without a leader lets nobody read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Outdated {
    #[error(
        "this server has had no leader for {} hours, and lets nobody read until a majority is back",
        limits::READING_WITHOUT_LEADER.as_secs() / 3600
    )]
    TooOld,
    #[error(
        "this server's clock is behind its data, so it lets nobody read until the clock is set or \
         a majority is back"
    )]
    ClockBehind,
}

/// A UNIX time, and the steady clock at that moment.
#[derive(Clone, Copy, Debug)]
struct Moment {
    time: Duration,
    steady: Duration,
}

impl Moment {
    fn at(time_ms: u64) -> Self {
        Self { time: Duration::from_millis(time_ms), steady: clock::steady() }
    }
}

/// The last moment from which the steady clock counts.
#[derive(Clone, Copy, Debug)]
enum Since {
    /// The server's start, by its own clock. It has had no leader since.
    Start(Moment),
    /// The server had a leader, by the cluster's clock.
    Leader(Moment),
}

impl Since {
    /// The age of a state whose last entry has the time `entry`.
    fn age(self, entry: Duration, now: Moment) -> Result<Duration, Outdated> {
        let (Self::Start(then) | Self::Leader(then)) = self;
        let elapsed = now.steady.saturating_sub(then.steady);
        match self {
            Self::Leader(_) => Ok(then.time.saturating_sub(entry) + elapsed),
            Self::Start(_) if now.time + limits::CLOCK_JUMP < entry => Err(Outdated::ClockBehind),
            // The wall clock may have been wrong at the start, so it counts as it is now.
            Self::Start(_) => Ok(now.time.saturating_sub(entry).max(elapsed)),
        }
    }

    fn time_left(self, entry: Duration, now: Moment) -> Result<Duration, Outdated> {
        let left = limits::READING_WITHOUT_LEADER.saturating_sub(self.age(entry, now)?);
        if left.is_zero() { Err(Outdated::TooOld) } else { Ok(left) }
    }
}

/// Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct ReadLimit(Arc<Mutex<Since>>);

impl Default for ReadLimit {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(Since::Start(Moment::at(clock::now_ms())))))
    }
}

impl ReadLimit {
    /// Notes that the server has a leader, and the cluster's time.
    pub(crate) fn on_leader(&self, now_ms: u64) {
        *self.0.lock() = Since::Leader(Moment::at(now_ms));
    }

    /// For how much longer a state may be read whose last entry has this time.
    pub(crate) fn time_left(&self, entry_ms: u64) -> Result<Duration, Outdated> {
        self.0.lock().time_left(Duration::from_millis(entry_ms), Moment::at(clock::now_ms()))
    }
}

/// Keeps the limit, and the time of an idle log, up to date while the server has a leader.
pub(super) async fn run(server: ServerHandle, limit: ReadLimit) {
    let mut next_stamp = Instant::now();
    loop {
        if server.cluster_state().leader.is_some() {
            let now_ms = server.node.now_ms();
            limit.on_leader(now_ms);
            if Instant::now() >= next_stamp && stamp_idle_log(&server, now_ms) {
                next_stamp = Instant::now() + STAMP_PAUSE;
            }
        }
        sleep(INTERVAL).await;
    }
}

/// If the log is idle, submits a command without an effect, which all releases know. Followers do
/// so, too, since the leader may be of an earlier release.
fn stamp_idle_log(server: &ServerHandle, now_ms: u64) -> bool {
    let entry_ms = server.state.read(|r| r.state.meta().last_at_ms);
    Duration::from_millis(now_ms.saturating_sub(entry_ms)) >= limits::IDLE_LOG
        && server.state.identity().is_some()
        && server.submit(&Command::Marks(Vec::new())).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn hours(hours: u64) -> Duration {
        Duration::from_secs(hours * 3600)
    }

    const fn moment(time: u64, steady: u64) -> Moment {
        Moment { time: hours(time), steady: hours(steady) }
    }

    #[test]
    fn a_running_server_ignores_its_wall_clock() {
        let since = Since::Leader(moment(1000, 5));
        for wall in [0, 1010, 9000] {
            assert_eq!(since.time_left(hours(1000), moment(wall, 15)), Ok(hours(14)));
            assert_eq!(since.time_left(hours(1000), moment(wall, 29)), Err(Outdated::TooOld));
        }
    }

    #[test]
    fn a_leader_does_not_renew_a_state_that_is_behind_or_ahead() {
        let since = Since::Leader(moment(1000, 5));
        assert_eq!(since.time_left(hours(980), moment(1001, 6)), Ok(hours(3)));
        assert_eq!(since.time_left(hours(5000), moment(1001, 6)), Ok(hours(23)));
    }

    #[test]
    fn a_restart_does_not_extend_the_time() {
        let since = Since::Start(moment(1020, 0));
        assert_eq!(since.time_left(hours(1000), moment(1021, 1)), Ok(hours(3)));
        assert_eq!(since.time_left(hours(1000), moment(1024, 4)), Err(Outdated::TooOld));
        let stopped_clock = since.time_left(hours(1000), moment(1020, 24));
        assert_eq!(stopped_clock, Err(Outdated::TooOld));
    }

    #[test]
    fn a_clock_that_is_wrong_at_the_start_counts_once_it_is_set() {
        for (wrong, refusal) in [(0, Outdated::ClockBehind), (9000, Outdated::TooOld)] {
            let since = Since::Start(moment(wrong, 0));
            assert_eq!(since.time_left(hours(1000), moment(wrong, 0)), Err(refusal));
            assert_eq!(since.time_left(hours(1000), moment(1004, 1)), Ok(hours(20)));
        }
    }
}
