//! Presence in a session: sends the user's own, and passes on that of others.

use super::{Output, Phase, Session};
use crate::presence::{Presence, PresenceSettings};
use rustchat_chat::ids::ConversationId;

impl Session {
    pub fn set_presence(&mut self, settings: PresenceSettings) {
        self.presence.set(settings);
        self.send_presence();
    }

    /// Reports that the user is writing, if others may know it. May be called on every keystroke.
    pub fn on_writing(&mut self, now: u64, conversation: ConversationId) {
        if self.phase == Phase::Live && self.presence.on_writing(now, conversation) {
            self.send_presence();
        }
    }

    /// The presence of other users, if it has changed since the last call.
    pub fn take_presence(&mut self) -> Option<Presence> {
        self.presence.take_change()
    }

    /// Sends what the server does not know yet.
    pub(crate) fn send_presence(&mut self) {
        if self.phase == Phase::Live {
            let frames = self.presence.pump(self.features);
            self.out.extend(frames.into_iter().map(Output::Send));
        }
    }
}
