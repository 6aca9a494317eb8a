//! The presence of other users, and the settings for the user's own.

use super::Client;
use crate::{Presence, PresenceSettings};
use rustchat_chat::ids::ConversationId;
use tokio::sync::watch;

impl Client {
    /// The users who are online or writing. Changes at most about once a second. Needs
    /// [`PresenceSettings::others`]. What is known already counts as the first change.
    pub fn presence(&self) -> watch::Receiver<Presence> {
        let mut receiver = self.shared.presence.subscribe();
        // The server reports only changes, so its first report may be its last.
        if receiver.borrow().known {
            receiver.mark_changed();
        }
        receiver
    }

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Account, ClientConfig, Finding};

    #[tokio::test]
    async fn a_report_from_before_the_subscription_is_not_missed() {
        let finding = Finding { servers: vec!["127.0.0.1:1".into()], ..Finding::default() };
        let account =
            Account { name: "alice".into(), password: None, register: false, invite: None };
        let config = ClientConfig { finding, account, state_dir: None, device: None };
        let (client, _events) = Client::start(config).unwrap();
        assert!(!client.presence().has_changed().unwrap());
        client.shared.presence.send_replace(Presence { known: true, ..Presence::default() });
        assert!(client.presence().has_changed().unwrap());
    }
}
