//! When a client is pinged, and which log index its answer confirms.

use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_chat::limits;
use rustchat_chat::users::irc::ReplayGap;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Delay between a message and the `PING` that confirms it, so that one confirms many.
const CONFIRM_DELAY: Duration = Duration::from_secs(2);

/// A client that is silent for this long is disconnected. Phones sleep for minutes.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);

pub(crate) struct Keepalive {
    /// Whether a `PONG` advances the device's replay position.
    pub confirms: bool,
    /// Messages were written since the session last caught up.
    pub has_new_messages: bool,
    pub heard: Instant,
    /// A `PING` was sent after the client's last command.
    pub pinged: bool,
    /// All messages up to this log index are written, except those in `gaps`.
    pub written: LogIndex,
    pub confirm_at: Option<Instant>,
    gaps: BTreeMap<ConversationId, Gap>,
    unanswered_pings: u32,
    /// The answers that must still arrive to show that the client has read the last warning.
    pongs_until_warned: Option<u32>,
}

/// The messages of a room that were left out while it was hidden.
struct Gap {
    first: Seq,
    /// They were written after all, later than every `PING` with at most this index.
    filled_after: Option<LogIndex>,
}

impl Keepalive {
    pub(crate) const fn new(heard: Instant) -> Self {
        Self {
            confirms: false,
            has_new_messages: false,
            heard,
            pinged: false,
            written: LogIndex::ZERO,
            confirm_at: None,
            gaps: BTreeMap::new(),
            unanswered_pings: 0,
            pongs_until_warned: None,
        }
    }

    pub(crate) const fn on_heard(&mut self, now: Instant) {
        self.heard = now;
        self.pinged = false;
    }

    pub(crate) fn on_caught_up(&mut self, index: LogIndex, now: Instant) {
        if std::mem::take(&mut self.has_new_messages) && self.confirms {
            self.confirm_at.get_or_insert(now + CONFIRM_DELAY);
        }
        if self.confirm_at.is_some() && self.confirms {
            self.written = index;
        }
    }

    pub(crate) fn on_warning(&mut self, now: Instant) {
        self.pongs_until_warned = Some(self.unanswered_pings.saturating_add(1));
        self.confirm_at.get_or_insert(now + CONFIRM_DELAY);
    }

    pub(crate) const fn on_ping(&mut self) {
        self.pinged = true;
        self.confirm_at = None;
        self.unanswered_pings = self.unanswered_pings.saturating_add(1);
    }

    /// Returns whether this answer shows that the client has read the last warning.
    pub(crate) fn on_pong(&mut self) -> bool {
        self.unanswered_pings = self.unanswered_pings.saturating_sub(1);
        self.pongs_until_warned = self.pongs_until_warned.map(|count| count.saturating_sub(1));
        self.pongs_until_warned.take_if(|count| *count == 0).is_some()
    }

    pub(crate) fn on_skipped(&mut self, room: ConversationId, first: Seq) {
        self.gaps.entry(room).or_insert(Gap { first, filled_after: None }).filled_after = None;
    }

    pub(crate) fn on_filled(&mut self, room: ConversationId) {
        if let Some(gap) = self.gaps.get_mut(&room) {
            gap.filled_after = Some(self.written);
        }
    }

    /// Handles the answer to the `PING` with this index. Returns what the client lacks up to it.
    pub(crate) fn on_confirmed(&mut self, index: LogIndex) -> Vec<ReplayGap> {
        self.gaps.retain(|_, gap| gap.filled_after.is_none_or(|after| index <= after));
        let gaps = self.gaps.iter();
        gaps.map(|(id, gap)| ReplayGap { conversation: *id, first: gap.first }).collect()
    }

    pub(crate) fn next_tick(&self) -> Instant {
        let silence = self.heard + if self.pinged { TIMEOUT } else { limits::CLIENT_SILENCE };
        self.confirm_at.map_or(silence, |at| at.min(silence))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the time plays no part")]
    fn a_gap_stays_until_a_ping_after_its_messages_is_answered() {
        let room = ConversationId(1);
        let gaps = [ReplayGap { conversation: room, first: Seq(3) }];
        let mut keepalive = Keepalive::new(Instant::now());
        keepalive.on_skipped(room, Seq(3));
        keepalive.on_skipped(room, Seq(4));
        keepalive.written = LogIndex(10);
        assert_eq!(keepalive.on_confirmed(LogIndex(10)), gaps);
        keepalive.on_filled(room);
        assert_eq!(keepalive.on_confirmed(LogIndex(10)), gaps);
        assert_eq!(keepalive.on_confirmed(LogIndex(11)), []);
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the time plays no part")]
    fn only_the_answer_to_a_later_ping_confirms_a_warning() {
        let mut keepalive = Keepalive::new(Instant::now());
        keepalive.on_ping();
        keepalive.on_warning(Instant::now());
        keepalive.on_ping();
        assert_eq!([(); 3].map(|()| keepalive.on_pong()), [false, true, false]);
    }
}
