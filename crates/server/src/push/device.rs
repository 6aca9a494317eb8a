//! The pushes that wait for one device, and its backoff.

use super::config::PushConfig;
use super::health::Subscriber;
use super::job::{Job, Priority, continues};
use super::lane::{SHORT_BACKOFF, backoff, least_backoff};
use super::pace::Pace;
use rustchat_chat::push::{Due, Occasion};
use rustchat_net::push::{Answer, Failure};
use std::time::Duration;
use tokio::time::Instant;

/// The longest backoff for a device that fails while its service works.
const LONG_BACKOFF: Duration = Duration::from_secs(3600);

/// How much longer a server waits than the one before it.
pub(super) fn turn(config: &PushConfig, occasion: Occasion) -> Duration {
    match occasion {
        Occasion::Unread { .. } => 3 * config.delay,
        // Each of seven servers gets its turn within one round.
        _ => config.delay.min(config.urgent_interval / 8),
    }
}

#[derive(Clone)]
pub(super) struct Waiting {
    pub priority: Priority,
    pub due: Due,
    /// When the leader sends it.
    pub ready_at: Instant,
}

pub(super) struct Device {
    pub subscriber: Subscriber,
    pub is_listed: bool,
    pub waiting: Vec<Waiting>,
    /// Set while a job runs.
    pub started_at: Option<Instant>,
    pub failed_attempts: u32,
    /// Whether the last attempt failed in a way that another server might not.
    pub has_failed: bool,
    /// Whether the other servers were already given time to retry a rejected push.
    pub has_deferred_rejection: bool,
    pub retry_at: Instant,
    pub ceded_until: Instant,
    pub leased_until: Instant,
    /// A new page shortens the backoff to this time.
    earliest_retry: Instant,
    /// Whether a first page has become due since the last attempt to page.
    has_new_page: bool,
    pace: Pace,
}

impl Device {
    pub(super) fn new(config: &PushConfig, subscriber: Subscriber, now: Instant) -> Self {
        Self {
            is_listed: config.hosts.allows(&subscriber.host),
            subscriber,
            waiting: Vec::new(),
            started_at: None,
            failed_attempts: 0,
            has_failed: false,
            has_deferred_rejection: false,
            retry_at: now,
            ceded_until: now,
            leased_until: now,
            earliest_retry: now,
            has_new_page: false,
            pace: Pace::new(config.urgent_interval, now),
        }
    }

    pub(super) fn has_work(&self) -> bool {
        !self.waiting.is_empty() || self.started_at.is_some()
    }

    /// Whether nothing about the device needs to be remembered.
    pub(super) fn is_idle(&self, now: Instant) -> bool {
        !self.has_work() && self.pace.is_idle(now)
    }

    /// Replaces the waiting pushes. `now_ms` is the log's time.
    pub(super) fn set_due(
        &mut self,
        config: &PushConfig,
        due: Vec<(Priority, Due)>,
        now: Instant,
        now_ms: u64,
    ) {
        if due.is_empty() {
            *self = Self { pace: self.pace, ..Self::new(config, self.subscriber.clone(), now) };
        }
        let before = std::mem::take(&mut self.waiting);
        let first_pages = before.iter().filter(|old| old.priority == Priority::FirstPage);
        let paging_since = first_pages.map(|old| old.ready_at).min();
        for (priority, due) in due {
            if let Some(old) = before.iter().find(|old| continues(&old.due, &due)) {
                self.waiting.push(Waiting { priority, ..old.clone() });
                continue;
            }
            self.has_deferred_rejection = false;
            let mut ready_at = now;
            if let Occasion::Unread { .. } = due.occasion {
                let gap_ms = due.gap_ms.saturating_sub(now_ms.saturating_sub(due.last_ms));
                ready_at += config.delay.max(Duration::from_millis(gap_ms));
            } else if let Occasion::Caution { .. } = due.occasion {
                // The cautions of a storm share one push.
                ready_at += config.urgent_interval / 4;
            } else {
                self.retry_at = self.retry_at.min(now.max(self.earliest_retry));
            }
            if priority == Priority::FirstPage {
                self.has_new_page = true;
                // A storm keeps replacing its newest page, which must not restart the wait.
                ready_at = paging_since.unwrap_or(now);
            }
            self.waiting.push(Waiting { priority, due, ready_at });
        }
    }

    /// The waiting pushes that the device's pace allows.
    pub(super) fn unpaced(&self, now: Instant) -> impl Iterator<Item = &Waiting> {
        self.waiting.iter().filter(move |waiting| match waiting.priority {
            Priority::FirstPage => !self.has_new_page || self.pace.allows_new_page(now),
            Priority::Repeat => self.pace.allows_repeat(now),
            _ => true,
        })
    }

    /// The most important push for which this server's turn has come.
    pub(super) fn next(&self, config: &PushConfig, rank: u32, now: Instant) -> Option<&Waiting> {
        if self.started_at.is_some() || !self.is_listed || now < self.retry_at.max(self.ceded_until)
        {
            return None;
        }
        self.unpaced(now)
            .filter(|it| it.ready_at + rank * turn(config, it.due.occasion) <= now)
            .min_by_key(|it| (it.priority, it.ready_at))
    }

    pub(super) fn longest_backoff(
        &self,
        config: &PushConfig,
        answer: Answer,
        is_service_at_fault: bool,
    ) -> Duration {
        let is_paged =
            self.waiting.iter().any(|it| matches!(it.due.occasion, Occasion::Urgent { .. }));
        let will_last = matches!(answer, Answer::Absent | Answer::Failed(Failure::QuotaExhausted));
        match (is_paged, will_last) {
            (true, true) => config.urgent_interval,
            (true, false) => SHORT_BACKOFF,
            (false, false) if is_service_at_fault => SHORT_BACKOFF,
            (false, _) => LONG_BACKOFF,
        }
    }

    pub(super) fn on_answer(
        &mut self,
        job: &Job,
        answer: Answer,
        longest_backoff: Duration,
        now: Instant,
    ) {
        let has_failed = matches!(answer, Answer::Failed(_));
        // Otherwise the first 429 after an outage would get the longest pause.
        if self.has_failed && !has_failed {
            self.failed_attempts = 0;
        }
        self.has_failed = has_failed;
        self.earliest_retry = now + least_backoff(answer);
        let pause = backoff(answer, self.failed_attempts, longest_backoff);
        self.retry_at = self.retry_at.max(self.earliest_retry).max(now + pause);
        self.failed_attempts += 1;
        if job.priority.is_page() && std::mem::take(&mut self.has_new_page) {
            self.pace.on_new_page(now);
        }
        if let Answer::Final(_) = answer {
            self.failed_attempts = 0;
            if job.priority.is_page() {
                self.pace.on_paged(self.started_at.unwrap_or(now));
                // Pages that are still due afterwards queue behind those of other devices.
                self.waiting.retain(|waiting| !waiting.priority.is_page());
            } else if let Occasion::Caution { .. } = job.due.occasion {
                // One that has arrived in the meantime starts a new wait.
                self.waiting.retain(|waiting| !continues(&job.due, &waiting.due));
            }
        }
    }
}
