//! Limits the requests to one host, and backs off when it is in trouble. One user's endpoints may
//! be at fault themselves, so only the trouble of several users counts as the host's.

use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_net::push::Answer;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// Ordinary pushes in flight. Urgent ones have as many further places.
pub(super) const WIDTH: usize = 16;
const _: () = assert!(WIDTH > limits::SUBSCRIPTIONS, "one user must not fill a lane");
const SEVERAL_USERS: usize = 3;
const FAILURE_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_FAILURE_PAUSE: Duration = Duration::from_secs(30);
/// By default, ntfy allows one further request in this time.
const THROTTLE_PAUSE: Duration = Duration::from_secs(5);
const LONGEST_THROTTLE_PAUSE: Duration = Duration::from_secs(600);
/// For how long trouble is remembered if no further request is made.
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
    /// The requests that may be in flight after throttling. Each success allows one more.
    window: Option<usize>,
    throttled_until: Option<Instant>,
    trouble: Option<Trouble>,
}

/// The setbacks since the host's last final answer.
struct Trouble {
    last: Answer,
    at: Instant,
    users: BTreeSet<UserId>,
    pauses: u32,
    paused_until: Instant,
}

impl Lane {
    pub(super) fn admits(&self, priority: Priority, now: Instant) -> bool {
        let is_paused = self.trouble.as_ref().is_some_and(|it| now < it.paused_until);
        let width = match priority {
            _ if Some(now) < self.throttled_until => 0,
            Priority::Urgent => 2 * WIDTH,
            _ if self.is_down() => usize::from(!is_paused),
            Priority::UrgentRetry | Priority::Ordinary => WIDTH,
            Priority::Retry => WIDTH / 2,
        };
        self.in_flight < width.min(self.window.unwrap_or(width))
    }

    /// Whether this server cannot reach the service. One that throttles is reached.
    pub(super) fn is_down(&self) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| {
            trouble.users.len() >= SEVERAL_USERS && matches!(trouble.last, Answer::Failed(_))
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
            // A request from before the throttling proves nothing.
            if Some(now) >= self.throttled_until {
                self.window = self.window.map(|window| window + 1).filter(|it| *it < WIDTH);
            }
            return;
        }
        let trouble = self.trouble.get_or_insert_with(|| Trouble {
            last: answer.clone(),
            at: now,
            users: BTreeSet::new(),
            pauses: 0,
            paused_until: now,
        });
        trouble.last = answer.clone();
        trouble.at = now;
        let is_throttled = matches!(answer, Answer::Throttled(_));
        // Otherwise a few broken endpoints would keep the lane closed.
        if is_retry && !is_throttled {
            return;
        }
        trouble.users.insert(user);
        let pause = backoff(answer, trouble.pauses);
        // Requests that were in flight together count as one setback.
        if trouble.users.len() >= SEVERAL_USERS && now >= trouble.paused_until {
            trouble.pauses += 1;
            trouble.paused_until = now + pause;
        }
        if is_throttled {
            let until = trouble.paused_until.max(now + pause.min(THROTTLE_PAUSE));
            self.throttled_until = self.throttled_until.max(Some(until));
            self.window = Some(1);
        }
    }
}
