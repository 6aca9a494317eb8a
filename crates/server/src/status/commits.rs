//! Reports commits that are slow or have stopped. Neither makes a server unready: they usually
//! affect all servers at once, and a load balancer would then remove them all.

use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_report::reason::Reason;
use std::time::Duration;
use tokio::time::Instant;

/// Commits are slow once commands wait this long. A failover takes less.
const SLOW: Duration = Duration::from_secs(2);
/// Commits have stalled once commands wait this long, and nothing was applied meanwhile.
const STALLED: Duration = Duration::from_secs(5);

/// The last applied index, and when a status first showed it. The server builds its own status
/// every few seconds, even if nobody asks.
#[derive(Debug, Default)]
pub(crate) struct CommitProgress(Mutex<Option<(LogIndex, Instant)>>);

impl CommitProgress {
    /// The findings for a server on which commands `wait` this long.
    pub(super) fn findings(
        &self,
        wait: Duration,
        applied: LogIndex,
        now: Instant,
    ) -> [Option<(Reason, String)>; 2] {
        let stalled_for = self.unchanged_for(applied, now).min(wait);
        let slow = (wait >= SLOW).then(|| {
            (Reason::SlowCommits, format!("messages wait {:.1} s for a commit", wait.as_secs_f64()))
        });
        let stalled = (stalled_for >= STALLED).then(|| {
            (Reason::CommitsStalled, format!("nothing was applied for {} s", stalled_for.as_secs()))
        });
        [slow, stalled]
    }

    fn unchanged_for(&self, applied: LogIndex, now: Instant) -> Duration {
        let mut last = self.0.lock();
        last.take_if(|(index, _)| *index != applied);
        now.saturating_duration_since(last.get_or_insert((applied, now)).1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commits_stall_only_if_commands_wait_and_nothing_is_applied() {
        let progress = CommitProgress::default();
        let start = Instant::now();
        for (second, wait_s, applied, expected) in [
            (0, 0, 1, &[][..]),
            (60, 1, 1, &[]),
            (61, 2, 1, &[Reason::SlowCommits]),
            (64, 5, 1, &[Reason::SlowCommits, Reason::CommitsStalled]),
            (65, 6, 2, &[Reason::SlowCommits]),
            (80, 0, 2, &[]),
        ] {
            let now = start + Duration::from_secs(second);
            let found = progress.findings(Duration::from_secs(wait_s), LogIndex(applied), now);
            let reasons: Vec<_> = found.into_iter().flatten().map(|(reason, _)| reason).collect();
            assert_eq!(reasons, expected, "at {second} s");
        }
    }
}
