//! Limits the requests to one host, and backs off when it is in trouble. One user's endpoints may
//! be at fault themselves, so only the trouble of several users counts as the host's.

use super::budget::{Budget, REFILL, Shortage};
use super::health::{MEMORY, SEVERAL_USERS, Subscriber};
use super::job::Priority;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::push::Status;
use rustchat_net::push::{Answer, Failure};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// This many ordinary pushes may be in flight. First pages have as many further places.
pub(super) const WIDTH: usize = 16;
const _: () = assert!(WIDTH > limits::SUBSCRIPTIONS, "one user must not fill a lane");
const FAILURE_PAUSE: Duration = Duration::from_secs(1);
/// The longest backoff for a whole service or a page, unless the service asks for more.
pub(super) const SHORT_BACKOFF: Duration = Duration::from_secs(30);
const LONGEST_ASKED_PAUSE: Duration = Duration::from_secs(600);
/// The first pause after an error that will last. ntfy.sh bans senders that keep retrying.
const LASTING_ERROR_PAUSE: Duration = Duration::from_secs(300);
/// A reopened lane gains one place in this time. It awaits no answer, since a request may hang.
const WIDENING_STEP: Duration = Duration::from_millis(500);

/// The pause after an answer that follows so many failed attempts.
pub(super) fn backoff(answer: Answer, failed_attempts: u32, longest: Duration) -> Duration {
    let first = match answer {
        Answer::Final(_) => Duration::ZERO,
        Answer::Absent | Answer::Failed(Failure::QuotaExhausted) => LASTING_ERROR_PAUSE,
        Answer::Failed(_) => FAILURE_PAUSE,
        Answer::Throttled(None) => REFILL,
        Answer::Throttled(Some(asked)) => return asked.clamp(FAILURE_PAUSE, LONGEST_ASKED_PAUSE),
    };
    first.saturating_mul(2_u32.saturating_pow(failed_attempts)).min(longest)
}

/// The part of the backoff that a new page does not cancel. Without it, the later servers could
/// never take over during a storm.
pub(super) fn least_backoff(answer: Answer) -> Duration {
    backoff(answer, 0, FAILURE_PAUSE)
}

#[derive(Default)]
pub(super) struct Lane {
    pub in_flight: usize,
    /// `None` if the host is in `push_unlimited`.
    pub budget: Option<Budget>,
    /// Whether the host has answered in ntfy's format.
    pub is_ntfy: bool,
    /// When the host last gave a final answer.
    pub progress_at: Option<Instant>,
    /// The service reported an exhausted quota. Cleared by an accepted push, or on the next day.
    pub is_quota_exhausted: bool,
    /// When an error was last logged.
    logged_at: Option<Instant>,
    /// Only urgent pushes start before this time.
    reserved_until: Option<Instant>,
    /// No push starts before this time, and afterwards the lane widens step by step.
    closed_until: Option<Instant>,
    trouble: Option<Trouble>,
}

/// The errors since the host's last final answer.
struct Trouble {
    last: Answer,
    at: Instant,
    failed: BTreeSet<UserId>,
    /// How often failures have paused the lane.
    pauses: u32,
    paused_until: Instant,
    /// The end of each throttled user's pause.
    throttled: BTreeMap<UserId, Instant>,
    /// How often throttling has closed the lane.
    closures: u32,
}

impl Lane {
    pub(super) fn new(budget: Option<Budget>) -> Self {
        Self { budget, ..Self::default() }
    }

    pub(super) fn shortage(&self, priority: Priority, now: Instant) -> Option<Shortage> {
        self.budget.as_ref()?.shortage(priority, self.in_flight, now)
    }

    /// Whether a push may start. `has_failed` tells whether its device's last request failed.
    pub(super) fn admits(&self, priority: Priority, has_failed: bool, now: Instant) -> bool {
        let is_paused = self.trouble.as_ref().is_some_and(|it| now < it.paused_until);
        let is_urgent = priority < Priority::Ordinary;
        let width = match priority {
            _ if self.shortage(priority, now).is_some() => 0,
            _ if !is_urgent && Some(now) < self.reserved_until => 0,
            _ if self.is_down() && (has_failed || priority == Priority::Ordinary) => {
                usize::from(!is_paused)
            }
            Priority::FirstPage if !has_failed => 2 * WIDTH,
            _ if is_urgent => WIDTH + WIDTH / 2,
            Priority::Ordinary if has_failed => WIDTH / 2,
            _ => WIDTH,
        };
        let widening = WIDENING_STEP * self.in_flight as u32;
        self.in_flight < width && self.closed_until.is_none_or(|end| now >= end + widening)
    }

    /// Whether this server cannot reach the service. One that throttles is reached.
    pub(super) fn is_down(&self) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| {
            trouble.failed.len() >= SEVERAL_USERS && matches!(trouble.last, Answer::Failed(_))
        })
    }

    /// Whether to log an error now, which limits the lines about one host.
    pub(super) fn may_log(&mut self, now: Instant) -> bool {
        let may_log = self.logged_at.is_none_or(|at| now >= at + MEMORY);
        if may_log {
            self.logged_at = Some(now);
        }
        may_log
    }

    pub(super) fn is_in_trouble(&self, now: Instant) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| now < trouble.at + MEMORY)
    }

    /// Whether throttling has closed the whole lane recently.
    pub(super) fn is_throttled(&self, now: Instant) -> bool {
        self.closed_until.is_some_and(|end| now < end + REFILL)
    }

    pub(super) fn on_answer(
        &mut self,
        to: &Subscriber,
        is_retry: bool,
        answer: Answer,
        now: Instant,
    ) {
        match answer {
            Answer::Final(status) => {
                self.trouble = None;
                self.progress_at = Some(now);
                self.is_quota_exhausted &= status != Status::Accepted;
            }
            Answer::Absent => {}
            Answer::Throttled(_) | Answer::Failed(_) => {
                self.is_quota_exhausted |= answer == Answer::Failed(Failure::QuotaExhausted);
                self.on_trouble(to.user, is_retry, answer, now);
            }
        }
        self.update_budget(to, answer, now);
    }

    fn update_budget(&mut self, to: &Subscriber, answer: Answer, now: Instant) {
        let Some(budget) = &mut self.budget else { return };
        if self.is_ntfy {
            budget.on_ntfy_recognised();
        }
        let is_closed_ntfy = Some(now) < self.closed_until && (self.is_ntfy || to.is_ntfy_topic);
        match answer {
            Answer::Final(Status::Accepted) => budget.on_accepted(now),
            Answer::Final(_) | Answer::Absent => budget.on_rejected(now),
            // ntfy sends no Retry-After. One user's answer suffices if our own count agrees.
            Answer::Throttled(None) if is_closed_ntfy || budget.lacks(1, now) => {
                budget.on_bucket_empty(now);
                self.closed_until = self.closed_until.max(Some(now + REFILL));
            }
            Answer::Throttled(_) | Answer::Failed(_) => {}
        }
    }

    fn on_trouble(&mut self, user: UserId, is_retry: bool, answer: Answer, now: Instant) {
        let trouble = self.trouble.get_or_insert_with(|| Trouble {
            last: answer,
            at: now,
            failed: BTreeSet::new(),
            pauses: 0,
            paused_until: now,
            throttled: BTreeMap::new(),
            closures: 0,
        });
        trouble.last = answer;
        trouble.at = now;
        if let Answer::Failed(_) = answer {
            // If retries counted, a few broken endpoints would keep the lane paused.
            if !is_retry {
                trouble.on_failure(user, now);
            }
            return;
        }
        // Requests that were in flight when the lane closed must not lengthen their own pause.
        let is_closed = Some(now) < self.closed_until;
        let pause =
            backoff(answer, trouble.closures.saturating_sub(is_closed.into()), SHORT_BACKOFF);
        let is_new_user = trouble.throttled.insert(user, now + pause).is_none();
        // The answer does not say whether the limit is the endpoint's or the whole service's.
        if is_new_user && !is_retry {
            self.reserved_until = self.reserved_until.max(Some(now + pause.min(REFILL)));
        }
        let end = trouble.end_of_common_pause();
        if Some(now) < end {
            trouble.closures += u32::from(!is_closed);
            self.closed_until = self.closed_until.max(end);
        }
    }
}

impl Trouble {
    fn on_failure(&mut self, user: UserId, now: Instant) {
        self.failed.insert(user);
        // Requests that were in flight together count as one failure.
        if self.failed.len() >= SEVERAL_USERS && now >= self.paused_until {
            self.paused_until = now + backoff(self.last, self.pauses, SHORT_BACKOFF);
            self.pauses += 1;
        }
    }

    /// The time until which several users are throttled, so that no single one decides it.
    fn end_of_common_pause(&self) -> Option<Instant> {
        let mut ends: Vec<Instant> = self.throttled.values().copied().collect();
        ends.sort_unstable();
        ends.into_iter().nth_back(SEVERAL_USERS - 1)
    }
}
