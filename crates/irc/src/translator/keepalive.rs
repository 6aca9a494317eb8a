//! Pings the client to detect a dead connection, and to learn what it has received: IRC has no
//! acknowledgements, but a client that answers a `PING` has read every line before it.

use super::{Action, Translator};
use crate::input::Message;
use crate::line::Line;
use crate::model::keepalive::TIMEOUT;
use rustchat_chat::ids::LogIndex;
use rustchat_wire::message::Request;
use std::time::Instant;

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
            keepalive.on_ping();
            self.out.push(Line::bare("PING").text(&keepalive.written.to_string()));
        }
        true
    }

    pub(super) fn on_pong(&mut self, message: &Message) {
        if self.keepalive.on_pong() {
            // The session takes a ping as proof that its warnings have arrived.
            self.send(Request::Ping(0));
        }
        let index = message.params.iter().find_map(|param| param.parse::<LogIndex>().ok());
        if let Some(index) =
            index.filter(|index| (LogIndex(1)..=self.keepalive.written).contains(index))
        {
            let gaps = self.keepalive.on_confirmed(index);
            self.actions.push(Action::Replayed(self.device, index, gaps));
        }
    }
}
