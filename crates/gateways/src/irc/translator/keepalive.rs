//! Pings the client to detect a dead connection, and to learn what it has received: IRC has no
//! acknowledgements, but a client that answers a `PING` has read every line before it.

use super::{Action, Translator};
use crate::irc::input::Message;
use crate::irc::line::Line;
use rustchat_chat::limits;
use std::time::{Duration, Instant};

/// Delay between a message and the `PING` that confirms it, so that one confirms many.
const CONFIRM_DELAY: Duration = Duration::from_secs(2);
/// A client that is silent for this long is disconnected. Phones sleep for minutes.
const TIMEOUT: Duration = Duration::from_secs(300);

pub(super) struct Keepalive {
    /// Whether a `PONG` advances the device's replay position.
    pub confirms: bool,
    /// Messages were written since the session last caught up.
    pub has_new_messages: bool,
    heard: Instant,
    /// A `PING` was sent after the client's last command.
    pinged: bool,
    /// All messages up to this log index are written.
    written: u64,
    confirm_at: Option<Instant>,
}

impl Keepalive {
    pub(super) const fn new(heard: Instant) -> Self {
        Self {
            confirms: false,
            has_new_messages: false,
            heard,
            pinged: false,
            written: 0,
            confirm_at: None,
        }
    }

    pub(super) const fn on_heard(&mut self, now: Instant) {
        (self.heard, self.pinged) = (now, false);
    }

    pub(super) fn on_caught_up(&mut self, index: u64, now: Instant) {
        if std::mem::take(&mut self.has_new_messages) && self.confirms {
            self.confirm_at.get_or_insert(now + CONFIRM_DELAY);
        }
        if self.confirm_at.is_some() {
            self.written = index;
        }
    }

    pub(super) fn next_tick(&self) -> Instant {
        let silence = self.heard + if self.pinged { TIMEOUT } else { limits::CLIENT_SILENCE };
        self.confirm_at.map_or(silence, |at| at.min(silence))
    }
}

impl Translator {
    /// Returns whether something was due.
    pub(super) fn check_keepalive(&mut self, now: Instant) -> bool {
        let keepalive = &mut self.keepalive;
        if now < keepalive.next_tick() {
            return false;
        }
        if self.input.has_line() {
            // The client is not silent: the server has yet to process its input.
            keepalive.heard = now;
        }
        if keepalive.pinged && now >= keepalive.heard + TIMEOUT {
            self.close("Ping timeout");
        } else {
            (keepalive.pinged, keepalive.confirm_at) = (true, None);
            self.out.push(Line::bare("PING").text(&keepalive.written.to_string()));
        }
        true
    }

    pub(super) fn on_pong(&mut self, message: &Message) {
        let index = message.params.iter().find_map(|param| param.parse::<u64>().ok());
        if let Some(index) = index.filter(|index| (1..=self.keepalive.written).contains(index)) {
            self.actions.push(Action::Replayed(self.device, index));
        }
    }
}
