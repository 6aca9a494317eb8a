//! Who else is online and who is writing, and what the user shares.

use super::{Client, lock};
use crate::{Presence, PresenceSettings};
use rustchat_chat::ids::ConversationId;
use tokio::sync::watch;

impl Client {
    /// Who is online and who is writing now. Changes at most about once a second. Needs
    /// [`PresenceSettings::others`].
    #[must_use]
    pub fn presence(&self) -> watch::Receiver<Presence> {
        self.shared.presence.subscribe()
    }

    /// Changes the presence settings, on this and later connections.
    pub fn set_presence(&self, settings: PresenceSettings) {
        lock(&self.shared.presence_wishes).settings = Some(settings);
        self.shared.wake.notify_one();
    }

    /// Reports that the user is writing a message, if others may know it
    /// ([`PresenceSettings::visible`]). Call it on every keystroke: reports to the server are
    /// throttled to one every few seconds. The members of the conversation see it until the message
    /// arrives, or for some seconds.
    pub fn writing(&self, conversation: ConversationId) {
        lock(&self.shared.presence_wishes).writing = Some(conversation);
        self.shared.wake.notify_one();
    }
}
