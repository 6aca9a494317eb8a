//! The user's own presence.

use super::Client;
use crate::PresenceSettings;
use rustchat_chat::ids::ConversationId;

impl Client {
    /// Changes the presence settings, on this and later connections.
    pub fn set_presence(&self, settings: PresenceSettings) {
        self.shared.presence_requests.lock().settings = Some(settings);
        self.shared.wake.notify_one();
    }

    /// Reports that the user is writing a message, if others may know it
    /// ([`PresenceSettings::visible`]). Call it on every keystroke: reports to the server are
    /// throttled to one every few seconds. The members of the conversation see it until the message
    /// arrives, or for some seconds.
    pub fn writing(&self, conversation: ConversationId) {
        self.shared.presence_requests.lock().writing = Some(conversation);
        self.shared.wake.notify_one();
    }
}
