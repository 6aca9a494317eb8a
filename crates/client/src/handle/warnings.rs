//! The server's warnings about this device's messages.

use super::{Client, ClientShared, lock};

/// Warnings that wait for the program. Further ones are dropped.
const WAITING: usize = 64;

impl ClientShared {
    pub(crate) fn add_warning(&self, text: String) {
        let mut warnings = lock(&self.warnings);
        if warnings.len() < WAITING && !warnings.contains(&text) {
            warnings.push(text);
        }
    }
}

impl Client {
    /// Takes the warnings about committed messages, such as that their recipient is disabled. Each
    /// is here before its message's [`Committed`](crate::ClientEvent::Committed). They are
    /// untrusted texts for people.
    #[must_use]
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *lock(&self.shared.warnings))
    }
}
