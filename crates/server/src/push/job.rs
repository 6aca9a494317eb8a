//! One push, as the schedule hands it out.

use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{Due, Occasion, Report, Status};
use rustchat_net::push::Host;

/// A device has at most one at a time.
#[derive(Clone, Debug)]
pub(super) struct Job {
    pub device: DeviceId,
    pub host: Host,
    pub since_ms: u64,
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
    use Occasion::{Test, Unread, Urgent};
    match (old.occasion, new.occasion) {
        (Urgent { conversation, seq, .. }, Urgent { conversation: id, seq: new_seq, .. }) => {
            conversation == id && seq == new_seq
        }
        (Test { .. }, Test { .. }) => true,
        (Unread { conversation, upto }, Unread { conversation: id, .. }) => {
            conversation == id
                && new.after < upto
                && old.last_ms == new.last_ms
                && old.gap_ms == new.gap_ms
        }
        _ => false,
    }
}
