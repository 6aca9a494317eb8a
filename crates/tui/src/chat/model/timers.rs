//! When the screen must be updated although nothing happens. An idle chat sleeps.

use super::overlay::Layer;
use super::unread::SEEN_MS;
use super::{Model, NewGroup};

/// Interval of updates while a short timeout runs, in milliseconds.
pub(crate) const TICK_MS: u64 = 250;

impl Model {
    /// Milliseconds until the time alone may change something; `None` if it never does. What only
    /// matters once something happens, such as whether the user is still there, needs no update.
    pub(crate) fn next_update_in(&self) -> Option<u64> {
        if self.has_short_timeout() {
            return Some(TICK_MS);
        }
        let mutes = self.chats.iter().filter_map(|chat| chat.attention.mute_end_ms());
        let absences = self.people.all().filter_map(|person| person.away_until_ms);
        let absences = absences.filter(|until_ms| *until_ms > self.now_ms);
        let unsent =
            self.chats.iter().flat_map(|it| [it.read.mark.due_ms(), it.listing.favourite.due_ms()]);
        let unsent = unsent.chain(self.chats.iter().map(|it| it.attention.seen.retry_ms()));
        // An overdue change waits for a server, not for a time.
        let counts = self.chats.current().into_iter().flat_map(|chat| chat.thread_sizes.due_ms());
        let poll = self.chats.current().and_then(|chat| chat.preview?.due_ms);
        let retries = unsent.flatten().chain(counts).chain(self.backfill.due_ms()).chain(poll);
        let retries = retries.filter(|due_ms| *due_ms > self.now_ms);
        mutes
            .chain(retries)
            .chain(absences)
            .min()
            .map(|until_ms| until_ms.saturating_sub(self.now_ms))
    }

    fn has_short_timeout(&self) -> bool {
        self.flash.is_some()
            || self.saved.is_behind()
            || self.notifier.is_pending()
            || self
                .chats
                .iter()
                .any(|it| matches!(it.listing.new_group, Some(NewGroup::Created { .. })))
            || self.overlays.has(Layer::Search)
            || self.activity.viewing.is_some_and(|viewing| !self.has_seen(viewing.chat))
            || self
                .activity
                .mentions_in_view
                .values()
                .any(|since_ms| self.now_ms < since_ms + SEEN_MS)
            || self.network.is_changing(self.now_ms)
            || self.chats.current().is_some_and(|chat| chat.paging.waits_to_retry(self.now_ms))
    }
}
