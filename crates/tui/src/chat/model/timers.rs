//! When the screen must be updated although nothing happens. An idle chat sleeps.

use super::network::Outage;
use super::overlay::Layer;
use super::{Chat, Model, QuoteRequest};

/// Interval of updates while a short timeout runs, in milliseconds.
pub(crate) const TICK_MS: u64 = 250;

impl Model {
    /// Milliseconds until the time alone may change something; `None` if it never does. What only
    /// matters once something happens, such as whether the user is still there, needs no update.
    pub(crate) fn next_update_in(&self) -> Option<u64> {
        if let Some(until_ms) = self.letters.held_until_ms() {
            return Some(until_ms.saturating_sub(self.now_ms));
        }
        if self.has_short_timeout() {
            return Some(TICK_MS);
        }
        let mutes = self.chats.iter().map(|chat| chat.muted_until_ms).filter(|until| *until > 0);
        mutes.min().map(|until_ms| until_ms.saturating_sub(self.now_ms))
    }

    fn has_short_timeout(&self) -> bool {
        let network = &self.network;
        let has_gone = |chat: &Chat| chat.pending.values().any(|it| it.gone_ms.is_some());
        self.flash.is_some()
            || self.unsaved.is_some()
            || self.is_selecting()
            || self.notifier.pending_since_ms.is_some()
            || self.overlays.has(Layer::Search)
            || self.activity.viewing.is_some_and(|viewing| !self.has_seen(viewing.chat))
            || network.pending_outage.is_some()
            || !self.ready() && network.outage != Some(Outage::Silence)
            || network.recent_takeover(self.now_ms)
            || self.chats.iter().any(has_gone)
            || self.current().is_some_and(|chat| chat.waits_to_retry(self.now_ms))
    }
}

impl Chat {
    fn waits_to_retry(&self, now_ms: u64) -> bool {
        let is_soon = |request: &QuoteRequest| matches!(request, QuoteRequest::Failed(until_ms) if (now_ms + 1..u64::MAX).contains(until_ms));
        self.fetch_after_ms > now_ms || self.quote_requests.values().any(is_soon)
    }
}
