//! Waits for prerequisites of a server that may be late at boot: host names, addresses, disks, keys
//! and the right time. Logs what is missing.

pub(crate) mod keys;

use super::systemd::Manager;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::machine::unready::Unready;
use rustchat_cli_core::outcome::{Failure, Kind};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::spawn_blocking;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(500);
/// Minimum time before the same warning is repeated.
const REPEAT: Duration = Duration::from_secs(600);
/// An attempt that takes longer causes a warning of its own.
const SLOW_ATTEMPT: Duration = Duration::from_secs(5);

/// A server that is starting, and can be told to stop meanwhile.
pub(super) struct Start<'a> {
    /// The service manager, which is asked for more start-up time while the server waits.
    pub manager: &'a mut Manager,
    pub signals: &'a mut Signals,
    /// Cancelled when standard input closes, if the server runs with that option.
    pub stop: &'a CancellationToken,
    /// Whether the log is set up.
    pub logs: bool,
}

impl Start<'_> {
    /// Repeats `attempt` until it succeeds. Returns `None` if the server is told to stop. `what`
    /// describes the attempt in the warning about a slow attempt.
    ///
    /// # Errors
    ///
    /// An attempt fails for a reason that does not resolve itself.
    pub(super) async fn until<T: Send + 'static>(
        &mut self,
        what: &str,
        attempt: impl Fn() -> Result<T, Unready> + Send + Sync + 'static,
    ) -> Result<Option<T>, Failure> {
        let attempt = Arc::new(attempt);
        let mut last_warning: Option<(String, Instant)> = None;
        loop {
            let again = Arc::clone(&attempt);
            let begun = Instant::now();
            let mut tried = spawn_blocking(move || again());
            let late = loop {
                tokio::select! {
                    done = &mut tried => match done {
                        Ok(Ok(done)) => {
                            if last_warning.is_some() {
                                self.print_line("the server has stopped waiting and starts");
                            }
                            return Ok(Some(done));
                        }
                        Ok(Err(Unready::Late(why))) => break why,
                        Ok(Err(Unready::Wrong(failure))) => return Err(failure),
                        Err(why) => return Err(Failure::new(Kind::Bug, why)),
                    },
                    () = self.stopped() => return Ok(None),
                    () = sleep(PAUSE) => match begun.elapsed() > SLOW_ATTEMPT {
                        true => self.warn(&mut last_warning, &format!("{what} is taking long")),
                        false => self.manager.waiting(what),
                    },
                }
            };
            self.warn(&mut last_warning, &late);
            tokio::select! {
                () = self.stopped() => return Ok(None),
                () = sleep(PAUSE) => {}
            }
        }
    }

    async fn stopped(&mut self) {
        tokio::select! {
            () = self.signals.next() => self.stop.cancel(),
            () = self.stop.cancelled() => {}
        }
        self.manager.stopping();
    }

    fn warn(&mut self, last_warning: &mut Option<(String, Instant)>, why: &str) {
        self.manager.waiting(why);
        let is_repeated = |(old, at): &(String, Instant)| old == why && at.elapsed() < REPEAT;
        if !last_warning.as_ref().is_some_and(is_repeated) {
            self.print_line(&format!("the server waits: {why}"));
            *last_warning = Some((why.to_owned(), Instant::now()));
        }
    }

    /// Writes a warning to the log, or to standard error if the log is not set up yet.
    fn print_line(&self, text: &str) {
        if self.logs {
            tracing::warn!("{text}");
        } else {
            warn(&format!("warning: {text}"));
        }
    }
}
