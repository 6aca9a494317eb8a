//! Tracks the items that were submitted on this node until it applies them, so that nobody submits
//! an item again while it is still in flight.
//!
//! Items keep their order on the way through the log, so only the oldest one is looked for. Whatever
//! may lose an item calls [`Submissions::on_loss`].

use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::limits;
use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// An item counts as lost after this time. A leader of an earlier release reports no losses.
const EXPIRY: Duration = Duration::from_secs(10);
/// A long wait stays in the status for this time.
const MEMORY: Duration = Duration::from_secs(5);
/// More than the queues on the way to the log hold.
const MAX_ITEMS: usize = 16 * limits::PROPOSALS;

/// Tells whether a submitted item is still in flight. The default one is not.
#[derive(Clone, Debug, Default)]
pub struct Submission(Weak<()>);

impl Submission {
    /// A submission that is in flight until `tracked` is dropped.
    pub fn of(tracked: &Arc<()>) -> Self {
        Self(Arc::downgrade(tracked))
    }

    /// False once this node has applied the item, or if the item may be lost.
    pub fn is_in_flight(&self) -> bool {
        self.0.strong_count() > 0
    }
}

#[derive(Debug)]
struct Tracked {
    item: Bytes,
    since: Instant,
    _handle: Arc<()>,
}

#[derive(Debug, Default)]
struct State {
    in_flight: VecDeque<Tracked>,
    /// The longest recent wait, and when it ended.
    longest: Option<(Duration, Instant)>,
    /// The oldest item that may be lost and the time of its submission, until one gets through.
    lost: Option<(Bytes, Instant)>,
}

impl State {
    fn oldest_wait(&self) -> Duration {
        self.in_flight.front().map_or(Duration::ZERO, |oldest| oldest.since.elapsed())
    }

    fn recent_wait(&self) -> Duration {
        self.longest
            .filter(|(_, at)| at.elapsed() < MEMORY)
            .map_or(Duration::ZERO, |(wait, _)| wait)
    }

    fn lose_all(&mut self) {
        self.lost.take_if(|(_, since)| since.elapsed() >= MEMORY);
        if let Some(oldest) = self.in_flight.pop_front() {
            self.lost.get_or_insert((oldest.item, oldest.since));
        }
        self.in_flight.clear();
    }

    fn record(&mut self, wait: Duration) {
        if wait >= self.recent_wait() {
            self.longest = Some((wait, Instant::now()));
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Submissions(Mutex<State>);

impl Submissions {
    /// Queues an item with `enqueue`, and tracks it. The lock keeps both in the same order.
    pub(super) fn track<E>(
        &self,
        item: Bytes,
        enqueue: impl FnOnce(Bytes) -> Result<(), E>,
    ) -> Result<Submission, E> {
        let mut state = self.0.lock();
        enqueue(item.clone())?;
        if state.in_flight.len() >= MAX_ITEMS {
            state.in_flight.pop_front();
        }
        let handle = Arc::new(());
        let submission = Submission::of(&handle);
        state.in_flight.push_back(Tracked { item, since: Instant::now(), _handle: handle });
        Ok(submission)
    }

    pub(super) fn contains(&self, item: &Bytes) -> bool {
        self.0.lock().in_flight.iter().any(|tracked| tracked.item == *item)
    }

    /// Ends the flight of this node's own items among `items`.
    pub(super) fn on_apply<'a>(&self, items: impl Iterator<Item = &'a Bytes>) {
        let mut state = self.0.lock();
        let wait = state.oldest_wait();
        let before = state.in_flight.len();
        for item in items {
            state.lost.take_if(|(lost, _)| lost == item);
            if state.in_flight.front().is_some_and(|oldest| oldest.item == *item) {
                state.in_flight.pop_front();
            }
        }
        if state.in_flight.len() < before {
            state.lost = None;
            state.record(wait);
        }
    }

    /// Ends all flights, because some of the items may be lost.
    pub(super) fn on_loss(&self) {
        self.0.lock().lose_all();
    }

    /// This term's leader was lost or found again. Also forgets the recent waits.
    pub(super) fn on_leader_change(&self) {
        let mut state = self.0.lock();
        state.lose_all();
        state.longest = None;
    }

    /// Forgets everything, since no wait says anything about the new leader.
    pub(super) fn on_new_term(&self) {
        *self.0.lock() = State::default();
    }

    pub(super) fn expire(&self) {
        let mut state = self.0.lock();
        let wait = state.oldest_wait();
        if wait >= EXPIRY {
            state.record(wait);
            state.in_flight.clear();
        }
    }

    /// How long a recently lost item has waited, counted from its first submission.
    pub(super) fn wait_since_loss(&self) -> Option<Duration> {
        let wait = self.0.lock().lost.as_ref().map(|(_, since)| since.elapsed());
        wait.filter(|wait| *wait < MEMORY)
    }

    /// The longest wait of the last few seconds, including waits that have not ended.
    pub(super) fn longest_wait(&self) -> Duration {
        let state = self.0.lock();
        state.oldest_wait().max(state.recent_wait())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    fn submit(all: &Submissions, item: &'static str) -> Submission {
        all.track(item.into(), |_| Ok::<_, ()>(())).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn an_item_is_in_flight_until_it_is_applied_lost_or_expired() {
        let all = Submissions::default();
        let [first, second] = ["a", "b"].map(|item| submit(&all, item));
        assert!(all.track("rejected".into(), |_| Err(())).is_err());
        assert!(all.contains(&"b".into()) && !all.contains(&"rejected".into()));

        advance(Duration::from_secs(3)).await;
        all.expire();
        all.on_apply(["of another server", "a"].map(Bytes::from).iter());
        assert!(!first.is_in_flight() && second.is_in_flight());
        all.on_loss();
        assert!(!second.is_in_flight());
        assert_eq!(all.longest_wait(), Duration::from_secs(3));
        advance(MEMORY).await;
        assert_eq!(all.longest_wait(), Duration::ZERO);

        let third = submit(&all, "c");
        advance(EXPIRY).await;
        all.expire();
        assert!(!third.is_in_flight());
        assert_eq!(all.longest_wait(), EXPIRY);
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_outlasts_repeated_losses_until_an_item_is_applied() {
        for applied in ["a", "b"] {
            let all = Submissions::default();
            for _ in 0..2 {
                submit(&all, "a");
                advance(Duration::from_secs(1)).await;
                all.on_leader_change();
            }
            submit(&all, "b");
            assert_eq!(all.wait_since_loss(), Some(Duration::from_secs(2)));
            all.on_apply([Bytes::from(applied)].iter());
            assert_eq!(all.wait_since_loss(), None);
        }
    }
}
