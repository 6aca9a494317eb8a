//! The part of the sender that its tasks share with the status and the metrics.

use super::config::PushConfig;
use super::job::Job;
use super::schedule::Schedule;
use parking_lot::Mutex;
use rustchat_chat::push::Status;
use rustchat_net::push::{Answer, Host, Reply};
use tokio::sync::Notify;
use tokio::time::Instant;

/// This server's requests, by their results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PushCounts {
    pub accepted: u64,
    pub rejected: u64,
    pub gone: u64,
    /// These are tried again.
    pub failed: u64,
    /// The subscriptions for which something is due at present.
    pub waiting: u64,
}

pub struct Pusher {
    pub config: PushConfig,
    pub(super) schedule: Mutex<Schedule>,
    /// Wakes all tasks that wait for something to be due.
    pub(super) has_work: Notify,
    counts: Mutex<PushCounts>,
}

impl Pusher {
    pub(crate) fn new(config: PushConfig) -> Self {
        let schedule = Mutex::new(Schedule::new(config.clone()));
        Self { config, schedule, has_work: Notify::new(), counts: Mutex::default() }
    }

    /// The push services that fail, reject or hold up pushes, each with the reason.
    pub fn failing(&self) -> Vec<(Host, String)> {
        let schedule = self.schedule.lock();
        let failing = schedule.failing(Instant::now()).into_iter();
        failing.map(|(host, why)| (host.clone(), why.to_owned())).collect()
    }

    pub fn counts(&self) -> PushCounts {
        let waiting = self.schedule.lock().devices().count() as u64;
        PushCounts { waiting, ..*self.counts.lock() }
    }

    pub(super) async fn wait_for_work(&self) {
        let notified = self.has_work.notified();
        if self.schedule.lock().devices().next().is_none() {
            notified.await;
        }
    }

    /// See [`Schedule::on_reply`].
    pub(super) fn on_reply(&self, job: &Job, reply: &Reply, later: u32) -> Answer {
        let answer = self.schedule.lock().on_reply(job, reply, later, Instant::now());
        let is_error = !matches!(answer, Answer::Final(Status::Accepted | Status::Gone));
        if is_error && self.schedule.lock().may_log(&job.host, Instant::now()) {
            tracing::warn!(host = %job.host, reason = reply.reason, "a push was not accepted");
        }
        let mut counts = self.counts.lock();
        match answer {
            Answer::Final(Status::Gone) => counts.gone += 1,
            Answer::Final(Status::Rejected(_)) => counts.rejected += 1,
            Answer::Final(_) => counts.accepted += 1,
            Answer::Throttled(_) | Answer::Absent | Answer::Failed(_) => counts.failed += 1,
        }
        answer
    }
}
