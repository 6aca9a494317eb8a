//! Counts received messages, checks that each arrives once and in order, and records latencies.

use crate::body::{age_ns, now_ns};
use crate::clients::{BenchClient, DEADLINE};
use crate::commits::CommitTimes;
use crate::progress::Progress;
use crate::sending::SendObserver;
use anyhow::{Context, bail};
use hdrhistogram::Histogram;
use parking_lot::Mutex;
use rustchat_chat::ids::{NodeId, Seq};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_client_core::{ClientEvent, Connection};
use std::sync::Arc;
use std::time::Instant;
use tokio::time::timeout;

/// The messages of all receivers.
pub(super) struct ReceiptCounts {
    counted: Mutex<Totals>,
    /// Set if the time since each commit is measured, too.
    commits: Option<CommitTimes>,
}

struct Totals {
    ages: Histogram<u64>,
    since_commit: Histogram<u64>,
    progress: Progress,
}

impl ReceiptCounts {
    /// Starts to count up to `expected`.
    pub(super) fn new(
        expected: u64,
        commits: Option<CommitTimes>,
        progress: bool,
    ) -> anyhow::Result<Arc<Self>> {
        let progress = Progress::new(progress, expected, "received");
        let ages = Histogram::new(3)?;
        let since_commit = Histogram::new(3)?;
        let counted = Mutex::new(Totals { ages, since_commit, progress });
        Ok(Arc::new(Self { counted, commits }))
    }

    /// Latencies in nanoseconds, from being due to being received.
    pub(super) fn ages(&self) -> Histogram<u64> {
        self.counted.lock().ages.clone()
    }

    /// Nanoseconds from each commit to the message being received, if that was measured.
    pub(super) fn since_commit(&self) -> Option<Histogram<u64>> {
        self.commits.as_ref().map(|_| self.counted.lock().since_commit.clone())
    }

    /// Counts a run. Returns how many of its messages are from the benchmark.
    fn take(&self, run: &Run) -> anyhow::Result<u64> {
        let mut counted = self.counted.lock();
        let before = counted.ages.len();
        for age in run.bodies.iter().filter_map(age_ns) {
            counted.ages.record(age.max(1))?;
        }
        if let Some(commits) = &self.commits {
            let now_ns = now_ns();
            for number in run.first_number..run.first_number + run.count() {
                counted.since_commit.record(commits.age_ns(number, now_ns).max(1))?;
            }
        }
        let after = counted.ages.len();
        counted.progress.update(after);
        Ok(after - before)
    }
}

impl SendObserver for Arc<ReceiptCounts> {
    fn on_sent(&self) {}

    fn on_acknowledged(&self, count: u64) {
        if let Some(commits) = &self.commits {
            commits.on_acknowledged(count, now_ns());
        }
    }

    fn on_connected(&self, _: NodeId) {}
}

/// A sender or receiver that has done its part.
pub(super) struct Finished<T> {
    /// Seconds since the start.
    pub after_s: f64,
    pub client: T,
}

/// Receives `messages` messages of one sender and marks them as delivered.
pub(super) async fn receive(
    mut person: BenchClient,
    messages: u64,
    tally: Arc<ReceiptCounts>,
    start: Instant,
) -> anyhow::Result<Finished<BenchClient>> {
    let mut got = 0;
    let mut last = 0;
    while got < messages {
        let event = timeout(DEADLINE, person.events.recv()).await;
        let event = event.with_context(|| format!("{}: {got} of {messages}", person.name))?;
        let run = match event.with_context(|| format!("{} ended", person.name))? {
            // Others are notes, such as that somebody has joined the room.
            ClientEvent::Messages(run) if run.bodies.iter().any(|b| b.kind != BodyKind::Note) => {
                run
            }
            ClientEvent::Connection(Connection::Failed(error)) => return Err(error.into()),
            _ => continue,
        };
        if run.first_number <= last {
            bail!("{}: message {} came after {last}", person.name, run.first_number);
        }
        last = run.first_number + run.count() - 1;
        got += tally.take(&run)?;
        person.client.mark(run.conversation, run.last_seq(), Seq::ZERO);
    }
    Ok(Finished { after_s: start.elapsed().as_secs_f64(), client: person })
}
