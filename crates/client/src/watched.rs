//! The state that programs read beside the events. It is current even if they read no event.

use crate::conversations::Details;
use crate::convert::Convert;
use crate::factor::FactorError;
use crate::shared::{ConversationId, UserId};
use crate::users::{Person, Presence};
use parking_lot::Mutex;
use rustchat_client_core as inner;
use rustchat_client_core::{DetailsUpdate, PeopleUpdate};
use std::collections::BTreeMap;
use tokio::sync::watch;

/// Warnings that wait for the program. Further ones are dropped.
const MOST_WARNINGS: usize = 64;

#[derive(Default)]
pub(crate) struct Watched {
    pub details: watch::Sender<Option<BTreeMap<ConversationId, Details>>>,
    pub people: watch::Sender<BTreeMap<UserId, Person>>,
    pub presence: watch::Sender<Presence>,
    pub factor_error: Mutex<Option<FactorError>>,
    pub warnings: Mutex<Vec<String>>,
}

impl Watched {
    pub(crate) fn on_event(&self, event: &inner::ClientEvent) {
        match event {
            inner::ClientEvent::Details(update) => self.on_details(update.clone()),
            inner::ClientEvent::People(update) => self.on_people(update.clone()),
            inner::ClientEvent::Presence(presence) => {
                self.presence.send_replace(presence.clone().convert());
            }
            inner::ClientEvent::Connection(inner::Connection::Failed(error)) => {
                *self.factor_error.lock() = FactorError::of(error);
            }
            inner::ClientEvent::Warning(text) => {
                let mut warnings = self.warnings.lock();
                if warnings.len() < MOST_WARNINGS && !warnings.contains(text) {
                    warnings.push(text.clone());
                }
            }
            _ => {}
        }
    }

    pub(crate) fn subscribe_to_presence(&self) -> watch::Receiver<Presence> {
        let mut receiver = self.presence.subscribe();
        // The server reports only changes, so its first report may be its last.
        if receiver.borrow().known {
            receiver.mark_changed();
        }
        receiver
    }

    fn on_details(&self, update: DetailsUpdate) {
        self.details.send_modify(|all| match update {
            DetailsUpdate::All(new) => *all = new.map(Details::all),
            DetailsUpdate::One(details) => {
                let details: Details = details.convert();
                if details.is_empty() {
                    all.get_or_insert_default().remove(&details.conversation);
                } else {
                    all.get_or_insert_default().insert(details.conversation, details);
                }
            }
        });
    }

    fn on_people(&self, update: PeopleUpdate) {
        self.people.send_if_modified(|people| {
            let PeopleUpdate::Changed(changed) = update else {
                return !std::mem::take(people).is_empty();
            };
            for person in changed {
                if person.is_deleted() {
                    people.remove(&person.user);
                } else {
                    people.insert(person.user, person.convert());
                }
            }
            true
        });
    }
}
