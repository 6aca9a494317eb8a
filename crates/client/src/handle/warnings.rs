//! The server's warnings about this device's messages.

use super::Client;

impl Client {
    /// Takes the warnings about committed messages, such as that their recipient is disabled. Each
    /// is here before its message's [`Committed`](crate::ClientEvent::Committed). They are
    /// untrusted texts for people.
    #[must_use]
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.shared.warnings.lock())
    }
}
