//! When a client is pinged, and which log index its answer confirms.

use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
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
    /// All messages up to this log index are written.
    pub written: LogIndex,
    pub confirm_at: Option<Instant>,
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
        if self.confirm_at.is_some() {
            self.written = index;
        }
    }

    pub(crate) fn next_tick(&self) -> Instant {
        let silence = self.heard + if self.pinged { TIMEOUT } else { limits::CLIENT_SILENCE };
        self.confirm_at.map_or(silence, |at| at.min(silence))
    }
}
