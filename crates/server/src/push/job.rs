//! One push, as the schedule hands it out.

use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{Due, Occasion, Report, Status, Subscription};
use rustchat_chat::state::State;
use rustchat_net::push::Host;

/// Pushes start in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    FirstPage,
    /// Tells a sender that nobody has acknowledged.
    Unanswered,
    Repeat,
    Ordinary,
    Drill,
    DrillRepeat,
}

impl Priority {
    pub(super) fn of(state: &State, subscription: &Subscription, occasion: Occasion) -> Self {
        let (conversation, seq) = match occasion {
            Occasion::Urgent { conversation, seq, .. } => (conversation, seq),
            Occasion::Unanswered { .. } => return Self::Unanswered,
            _ => return Self::Ordinary,
        };
        let is_drill = state.urgent(conversation, seq).is_some_and(|urgent| urgent.is_drill);
        match (is_drill, subscription.rung_round(conversation, seq)) {
            (false, 0) => Self::FirstPage,
            (false, _) => Self::Repeat,
            (true, 0) => Self::Drill,
            (true, _) => Self::DrillRepeat,
        }
    }

    /// Whether this is a real page. One push covers all real pages that are due for its device.
    pub(super) const fn is_page(self) -> bool {
        matches!(self, Self::FirstPage | Self::Repeat)
    }
}

/// A device has at most one at a time.
#[derive(Clone, Debug)]
pub(super) struct Job {
    pub device: DeviceId,
    pub host: Host,
    pub since_ms: u64,
    pub priority: Priority,
    pub due: Due,
}

impl Job {
    pub(super) const fn report(&self, occasion: Occasion, status: Status) -> Report {
        Report { device: self.device, since_ms: self.since_ms, occasion, status }
    }
}

/// Whether the wait for `old` also counts for `new`. It does not once the user has read the
/// messages that began it, so nothing is pushed to somebody who follows a busy conversation.
pub(super) fn continues(old: &Due, new: &Due) -> bool {
    use Occasion::{Caution, Test, Unread, Urgent};
    match (old.occasion, new.occasion) {
        (Urgent { conversation, seq, .. }, Urgent { conversation: id, seq: new_seq, .. }) => {
            conversation == id && seq == new_seq
        }
        (Caution { conversation, .. }, Caution { conversation: id, .. }) => conversation == id,
        (Test { .. }, Test { .. }) => true,
        (Unread { conversation, upto }, Unread { conversation: id, .. }) => {
            conversation == id
                && new.after < upto
                && old.last_ms == new.last_ms
                && old.gap_ms == new.gap_ms
        }
        (old, new) => old == new,
    }
}
