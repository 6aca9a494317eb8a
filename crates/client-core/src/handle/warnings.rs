//! The server's warnings for this device.

use super::Client;

impl Client {
    /// Takes the warnings about committed messages, such as that their recipient is disabled. Each
    /// is here before its message's [`Committed`](crate::ClientEvent::Committed). With
    /// [`read_in_outage`](crate::StartOptions::read_in_outage), they also say why a server without
    /// a leader refuses the device. They are untrusted texts for people.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.shared.warnings.lock())
    }
}
