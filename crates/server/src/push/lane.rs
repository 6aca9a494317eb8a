//! Limits the requests to one host, and backs off when it is in trouble. One user's endpoints may
//! be at fault themselves, so only the trouble of several users counts as the host's.

use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_net::push::Answer;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// This many ordinary pushes may be in flight. Urgent ones have as many further places.
pub(super) const WIDTH: usize = 16;
const _: () = assert!(WIDTH > limits::SUBSCRIPTIONS, "one user must not fill a lane");
const SEVERAL_USERS: usize = 3;
const FAILURE_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_FAILURE_PAUSE: Duration = Duration::from_secs(30);
/// By default, ntfy allows one further request in this time.
const THROTTLE_PAUSE: Duration = Duration::from_secs(5);
const LONGEST_THROTTLE_PAUSE: Duration = Duration::from_secs(600);
/// A reopened lane gains one place in this time. It awaits no answer, since a request may hang.
const WIDENING_STEP: Duration = Duration::from_millis(500);
/// Trouble is forgotten after this time if no further request is made.
const MEMORY: Duration = Duration::from_secs(900);

/// Pushes start in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    Urgent,
    UrgentRetry,
    Ordinary,
    Retry,
}

/// The pause after an answer that follows so many other setbacks.
pub(super) fn backoff(answer: &Answer, setbacks: u32) -> Duration {
    let doubled = |first: Duration| first.saturating_mul(2_u32.saturating_pow(setbacks));
    match answer {
        Answer::Final(_) => Duration::ZERO,
        Answer::Failed(_) => doubled(FAILURE_PAUSE).min(LONGEST_FAILURE_PAUSE),
        Answer::Throttled(asked) => {
            asked.unwrap_or(doubled(THROTTLE_PAUSE)).clamp(FAILURE_PAUSE, LONGEST_THROTTLE_PAUSE)
        }
    }
}

#[derive(Default)]
pub(super) struct Lane {
    pub in_flight: usize,
    /// Only urgent pushes start before this time.
    reserved_until: Option<Instant>,
    /// No push starts before this time, and afterwards the lane widens step by step.
    closed_until: Option<Instant>,
    trouble: Option<Trouble>,
}

/// The setbacks since the host's last final answer.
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
    pub(super) fn admits(&self, priority: Priority, now: Instant) -> bool {
        let is_paused = self.trouble.as_ref().is_some_and(|it| now < it.paused_until);
        let width = match priority {
            Priority::Urgent => 2 * WIDTH,
            Priority::Ordinary | Priority::Retry if Some(now) < self.reserved_until => 0,
            _ if self.is_down() => usize::from(!is_paused),
            Priority::UrgentRetry | Priority::Ordinary => WIDTH,
            Priority::Retry => WIDTH / 2,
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

    pub(super) fn problem(&self, now: Instant) -> Option<&str> {
        match &self.trouble.as_ref().filter(|trouble| now < trouble.at + MEMORY)?.last {
            Answer::Failed(why) => Some(why),
            Answer::Throttled(_) => Some("it asks for fewer requests"),
            Answer::Final(_) => None,
        }
    }

    pub(super) fn on_answer(
        &mut self,
        user: UserId,
        is_retry: bool,
        answer: &Answer,
        now: Instant,
    ) {
        if let Answer::Final(_) = answer {
            self.trouble = None;
            return;
        }
        let trouble = self.trouble.get_or_insert_with(|| Trouble {
            last: answer.clone(),
            at: now,
            failed: BTreeSet::new(),
            pauses: 0,
            paused_until: now,
            throttled: BTreeMap::new(),
            closures: 0,
        });
        trouble.last = answer.clone();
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
        let pause = backoff(answer, trouble.closures.saturating_sub(is_closed.into()));
        let is_new_user = trouble.throttled.insert(user, now + pause).is_none();
        // The answer does not say whether the limit is the endpoint's or the whole service's.
        if is_new_user && !is_retry {
            self.reserved_until = self.reserved_until.max(Some(now + pause.min(THROTTLE_PAUSE)));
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
        // Requests that were in flight together count as one setback.
        if self.failed.len() >= SEVERAL_USERS && now >= self.paused_until {
            self.paused_until = now + backoff(&self.last, self.pauses);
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
