//! A client's presence settings, and the updates not yet sent to it.

use rustchat_wire::message::PresenceNews;
use tokio::time::Instant;

#[derive(Debug)]
pub(super) struct PresenceFeed {
    /// The client has subscribed to presence updates.
    pub is_subscribed: bool,
    /// The user may be seen by others.
    pub visible: bool,
    /// Not sent yet; `None` if there is nothing to send.
    pub updates: Option<Box<PresenceNews>>,
    /// No frame before this time.
    pub ready: Instant,
    /// The client's reports that its user is writing are ignored until then.
    pub quiet_until: Instant,
}

impl PresenceFeed {
    pub(super) fn new(now: Instant) -> Self {
        Self { is_subscribed: false, visible: false, updates: None, ready: now, quiet_until: now }
    }

    pub(super) fn add(&mut self, updates: PresenceNews) {
        if self.is_subscribed && !updates.is_empty() {
            self.updates.get_or_insert_default().merge(updates);
        }
    }
}
