//! Measures how long acknowledgements stop because of an event, such as the loss of the leader. It
//! distinguishes messages that were sent before the event from those sent afterwards.

use crate::sending::SendObserver;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::NodeId;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Notify;

/// Observes one sender's messages and acknowledgements. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct AckMonitor(Arc<WatchShared>);

#[derive(Default)]
struct WatchShared {
    ledger: Mutex<AckLedger>,
    over: Notify,
}

/// The interruption by an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DisruptionTimes {
    /// From the start of the event to the first acknowledgement of a message that was sent after
    /// it.
    pub took: Duration,
    /// Longest time between two consecutive acknowledgements, starting with the last one before the
    /// event.
    pub pause: Duration,
}

impl SendObserver for AckMonitor {
    fn on_sent(&self) {
        self.ledger().handed += 1;
    }

    fn on_acknowledged(&self, count: u64) {
        if self.ledger().acknowledge(count, Instant::now()) {
            self.0.over.notify_one();
        }
    }

    fn on_connected(&self, node_id: NodeId) {
        self.ledger().node_id = node_id;
    }
}

impl AckMonitor {
    /// The node ID of the sender's current or last server.
    pub(super) fn node_id(&self) -> NodeId {
        self.ledger().node_id
    }

    /// Notes that the event starts now.
    pub(super) fn begin(&self) {
        self.ledger().begin(Instant::now());
    }

    /// Notes that the event is over, so that messages count as new from now on. Waits until a new
    /// message is acknowledged.
    pub(super) async fn end(&self) -> DisruptionTimes {
        self.ledger().happened();
        loop {
            if let Some(seen) = self.ledger().seen() {
                return seen;
            }
            self.0.over.notified().await;
        }
    }

    fn ledger(&self) -> MutexGuard<'_, AckLedger> {
        self.0.ledger.lock()
    }
}

#[derive(Default)]
struct AckLedger {
    node_id: NodeId,
    handed: u64,
    acknowledged: u64,
    /// Time of the last acknowledgement.
    last: Option<Instant>,
    happening: Option<Disruption>,
}

struct Disruption {
    begin: Instant,
    /// Number of messages that were sent before the event was over.
    old: Option<u64>,
    pause: Duration,
    over: Option<Instant>,
}

impl AckLedger {
    fn begin(&mut self, now: Instant) {
        self.happening =
            Some(Disruption { begin: now, old: None, pause: Duration::ZERO, over: None });
    }

    fn happened(&mut self) {
        if let Some(happening) = &mut self.happening {
            happening.old = Some(self.handed);
        }
    }

    /// Returns whether these acknowledgements end the interruption.
    fn acknowledge(&mut self, count: u64, now: Instant) -> bool {
        self.acknowledged += count;
        let last = self.last.replace(now);
        let Some(happening) = self.happening.as_mut().filter(|all| all.over.is_none()) else {
            return false;
        };
        let since = now.saturating_duration_since(last.unwrap_or(happening.begin));
        happening.pause = happening.pause.max(since);
        if happening.old.is_some_and(|old| self.acknowledged > old) {
            happening.over = Some(now);
        }
        happening.over.is_some()
    }

    fn seen(&self) -> Option<DisruptionTimes> {
        let happening = self.happening.as_ref()?;
        let took = happening.over?.saturating_duration_since(happening.begin);
        Some(DisruptionTimes { took, pause: happening.pause })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_already_in_flight_do_not_count_as_new() {
        let mut ledger = AckLedger { handed: 5, ..AckLedger::default() };
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        assert!(!ledger.acknowledge(2, at(0)));
        ledger.begin(at(10));
        // This message was committed before the leader died.
        assert!(!ledger.acknowledge(1, at(11)));
        ledger.handed += 1;
        ledger.happened();
        ledger.handed += 4;
        // The new leader commits the old messages first.
        assert!(!ledger.acknowledge(3, at(1500)));
        assert_eq!(ledger.seen(), None);
        assert!(ledger.acknowledge(1, at(1510)));
        let pause = Duration::from_millis(1489);
        let seen = DisruptionTimes { took: Duration::from_millis(1500), pause };
        assert_eq!(ledger.seen(), Some(seen));
        // Later pauses do not count.
        assert!(!ledger.acknowledge(3, at(9000)));
        assert_eq!(ledger.seen(), Some(seen));
    }

    #[test]
    fn the_pause_begins_with_the_last_acknowledgement_before() {
        let mut ledger = AckLedger { handed: 9, ..AckLedger::default() };
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        ledger.acknowledge(1, at(0));
        ledger.begin(at(30));
        ledger.acknowledge(1, at(100));
        ledger.acknowledge(1, at(120));
        ledger.happened();
        ledger.handed += 1;
        assert!(ledger.acknowledge(7, at(125)));
        let seen = ledger.seen().unwrap();
        assert_eq!((seen.took.as_millis(), seen.pause.as_millis()), (95, 100));
    }

    #[tokio::test]
    async fn waiters_are_woken() {
        let watch = AckMonitor::default();
        watch.begin();
        let other = watch.clone();
        let waiting = tokio::spawn(async move { other.end().await });
        while watch.ledger().happening.as_ref().is_none_or(|all| all.old.is_none()) {
            tokio::task::yield_now().await;
        }
        watch.on_sent();
        watch.on_acknowledged(1);
        let seen = waiting.await.unwrap();
        assert!(seen.took >= seen.pause);
    }
}
