//! The budget of the work that can wait: searches, moves, backups, retention, scrubs and `verify`.
//!
//! Such work runs on threads of low priority, in steps. A step counts with all its time, whether it
//! computes or waits for a disk or a database. While messages flow, the steps of all jobs together
//! get at most half of the time, and one job alone a third. Otherwise they do not pause. A
//! simulation has no budget, since work takes no time there.

use crate::{priority, simulation, threads};
use parking_lot::Mutex;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A step is followed by a pause of this many times its length.
const PAUSE_FACTOR: u32 = 2;
/// The longest pause for one step. A longer step has waited for something, not worked.
const LONGEST_PAUSE: Duration = Duration::from_millis(200);

/// For how long after a pause the next one is expected.
const SCARCE_TIME: Duration = Duration::from_secs(1);

/// One for the process, which has one disk and one server.
static BUDGET: Budget = Budget::new();

struct Budget {
    /// Counts the entries that were applied.
    entries: AtomicU64,
    /// The earliest beginning of the next step.
    due: Mutex<Option<Instant>>,
}

struct Step {
    begin: Instant,
    entries: u64,
}

impl Budget {
    const fn new() -> Self {
        Self { entries: AtomicU64::new(0), due: Mutex::new(None) }
    }

    fn pause(&self, now: Instant) -> Option<Duration> {
        self.due.lock().filter(|due| *due > now).map(|due| due - now)
    }

    fn begin(&self, now: Instant) -> Step {
        Step { begin: now, entries: self.entries.load(Ordering::Relaxed) }
    }

    /// A step is free if no entry was applied during it.
    fn end(&self, step: &Step, now: Instant) {
        if step.entries != self.entries.load(Ordering::Relaxed) {
            let pause = ((now - step.begin) * PAUSE_FACTOR).min(LONGEST_PAUSE);
            let mut due = self.due.lock();
            *due = Some(due.map_or(now, |due| due.max(now)) + pause);
        }
    }
}

/// Notes that a log entry was applied, for which somebody has waited.
pub fn note_entry() {
    if !simulation::is_active() {
        BUDGET.entries.fetch_add(1, Ordering::Relaxed);
    }
}

/// Whether steps have lately had to pause. They should be short then: a message may wait for all
/// that a step has asked of the disk, whatever its priority.
pub fn is_scarce() -> bool {
    BUDGET.due.lock().is_some_and(|due| due.elapsed() < SCARCE_TIME)
}

/// Runs one step when the budget allows it. The caller must hold no lock that messages need.
pub async fn step<T>(work: impl Future<Output = T>) -> T {
    if let Some(pause) = BUDGET.pause(Instant::now()) {
        sleep(pause).await;
    }
    let step = BUDGET.begin(Instant::now());
    let done = work.await;
    BUDGET.end(&step, Instant::now());
    done
}

/// Like [`step`], for work that blocks its thread.
#[expect(clippy::disallowed_methods, reason = "a simulation never pauses here")]
pub fn blocking_step<T>(work: impl FnOnce() -> T) -> T {
    if let Some(pause) = BUDGET.pause(Instant::now()) {
        std::thread::sleep(pause);
    }
    let step = BUDGET.begin(Instant::now());
    let done = work();
    BUDGET.end(&step, Instant::now());
    done
}

/// Runs `work` on its own thread, of moderately low priority. It continues if this future is
/// dropped.
///
/// # Errors
/// The system cannot create another thread, or the work has panicked.
pub async fn run<T: Send + 'static>(
    name: &str,
    work: impl Future<Output = T> + Send + 'static,
) -> io::Result<T> {
    let done = threads::spawn(name, priority::lower_priority_moderately, Box::pin(work));
    let done =
        done.map_err(|why| io::Error::other(format!("cannot start the thread `{name}`: {why}")))?;
    done.await.map_err(|_| io::Error::other(format!("the thread `{name}` has failed")))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Jobs that each take steps of 5 ms for ten seconds. Returns the time of all their steps.
    fn work_done(jobs: usize, has_messages: bool) -> Duration {
        let budget = Budget::new();
        let begin = Instant::now();
        let mut next: Vec<(Instant, Option<Step>)> = (0..jobs).map(|_| (begin, None)).collect();
        let mut worked = Duration::ZERO;
        for now in (0..10_000).map(|ms| begin + MS * ms) {
            budget.entries.fetch_add(u64::from(has_messages), Ordering::Relaxed);
            for (at, step) in &mut next {
                if let Some(ended) = step.take_if(|_| *at <= now) {
                    budget.end(&ended, now);
                    worked += now - ended.begin;
                    *at = now + budget.pause(now).unwrap_or_default();
                }
                if *at <= now {
                    *step = Some(budget.begin(now));
                    *at = now + 5 * MS;
                }
            }
        }
        worked
    }

    #[test]
    fn all_jobs_share_one_budget_while_messages_flow() {
        assert!((3300..3400).contains(&work_done(1, true).as_millis()));
        // The steps of one job overlap with the pauses that the others have caused.
        for jobs in [2, 4, 8] {
            let worked = work_done(jobs, true).as_millis();
            assert!((3300..5100).contains(&worked), "{jobs} jobs worked for {worked} ms");
        }
    }

    #[test]
    fn nothing_pauses_on_a_quiet_server() {
        assert_eq!(work_done(2, false), 2 * 9995 * MS);
    }

    #[test]
    fn a_step_that_has_hung_does_not_hold_up_the_others() {
        let budget = Budget::new();
        let step = budget.begin(Instant::now());
        budget.entries.fetch_add(1, Ordering::Relaxed);
        let end = step.begin + Duration::from_secs(60);
        budget.end(&step, end);
        assert_eq!(budget.pause(end), Some(LONGEST_PAUSE));
    }

    #[tokio::test]
    async fn work_runs_at_a_lower_priority_than_its_caller() {
        assert!(run("test", async { priority::is_lowered() }).await.unwrap());
        assert!(!priority::is_lowered());
    }
}
