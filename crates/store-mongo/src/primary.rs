//! Detects when another server of the replica set has become primary. For a moment, majority reads
//! from it may lack writes that were acknowledged before.

use mongodb::ServerType;
use mongodb::event::EventHandler;
use mongodb::event::sdam::SdamEvent;
use mongodb::options::{ClientOptions, ServerAddress};
use parking_lot::Mutex;
use std::sync::Arc;

#[derive(Debug, Default)]
struct SeenPrimary {
    primary: Option<ServerAddress>,
    changed: bool,
}

impl SeenPrimary {
    fn note(&mut self, primary: Option<ServerAddress>) {
        let Some(now) = primary else { return };
        let before = self.primary.replace(now);
        self.changed |= before.is_some() && before != self.primary;
    }
}

/// The replica set's primary, as reported by the driver.
#[derive(Debug, Default)]
pub(super) struct Primary(Arc<Mutex<SeenPrimary>>);

impl Primary {
    /// Watches the driver that is created with these options.
    pub(super) fn follow(options: &mut ClientOptions) -> Self {
        let primary = Self::default();
        let seen = Arc::clone(&primary.0);
        options.sdam_event_handler = Some(EventHandler::callback(move |event| {
            if let SdamEvent::TopologyDescriptionChanged(event) = event {
                let servers = event.new_description.servers();
                let mut servers = servers.into_values();
                let primary = servers.find(|server| server.server_type() == ServerType::RsPrimary);
                let address = primary.map(|server| server.address().clone());
                seen.lock().note(address);
            }
        }));
        primary
    }

    /// Whether the primary has changed since the last call.
    pub(super) fn changed(&self) -> bool {
        let mut seen = self.0.lock();
        std::mem::take(&mut seen.changed)
    }

    /// Makes the next call of [`Primary::changed`] return true.
    pub(super) fn set_changed(&self) {
        self.0.lock().changed = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_primary_is_a_change() {
        let address = |host: &str| ServerAddress::parse(host).ok();
        let mut seen = SeenPrimary::default();
        for (primary, changed) in [
            (None, false),
            (address("a"), false),
            (None, false),
            (address("a"), false),
            (address("b"), true),
        ] {
            seen.note(primary);
            assert_eq!(std::mem::take(&mut seen.changed), changed);
        }
    }
}
