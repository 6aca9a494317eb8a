//! Follows the details of the user's conversations, and the directory.

use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_wire::message::{Details, Person, Request, ServerFeatures};
use std::collections::BTreeMap;

/// The details of the conversations that have any. `None` until the first login, and with a server
/// before version 0.3.0.
pub type AllDetails = Option<BTreeMap<ConversationId, Details>>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DetailsUpdate {
    /// Replaces all earlier details, at each login.
    All(AllDetails),
    One(Details),
}

impl DetailsUpdate {
    pub fn apply_to(self, all: &mut AllDetails) {
        match self {
            Self::All(new) => *all = new,
            Self::One(details) if details.is_empty() => {
                all.get_or_insert_default().remove(&details.conversation);
            }
            Self::One(details) => {
                all.get_or_insert_default().insert(details.conversation, details);
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeopleUpdate {
    /// The cluster was restored or recovered, so the directory is sent again.
    Cleared,
    /// New, changed and deleted users.
    Changed(Vec<Person>),
}

impl PeopleUpdate {
    pub fn apply_to(self, people: &mut BTreeMap<UserId, Person>) {
        let Self::Changed(changed) = self else { return people.clear() };
        for person in changed {
            if person.is_deleted() {
                people.remove(&person.user);
            } else {
                people.insert(person.user, person);
            }
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct FeedTracker {
    /// The details that a server sends before its `Ready`.
    first_details: AllDetails,
    pub wants_people: bool,
    pub wants_security: bool,
    /// The program was told a state of the account.
    pub has_security: bool,
    /// This connection has subscribed to the directory.
    is_watching: bool,
    /// The directory has all changes up to this log time.
    complete_ms: u64,
    /// The directory is of an earlier generation. It stays in use until the next login.
    pub is_outdated: bool,
    /// A name for the device, until it is sent.
    pub device_name: Option<String>,
}

impl FeedTracker {
    pub(super) fn on_hello(&mut self) {
        self.first_details = Some(BTreeMap::new());
        self.is_watching = false;
    }

    pub(super) fn details_at_login(&mut self, features: ServerFeatures) -> DetailsUpdate {
        let details = self.first_details.take();
        DetailsUpdate::All(if features.contains(ServerFeatures::ATTRIBUTES) {
            details
        } else {
            None
        })
    }

    pub(super) fn people_at_login(&mut self) -> Option<PeopleUpdate> {
        if !std::mem::take(&mut self.is_outdated) {
            return None;
        }
        self.complete_ms = 0;
        self.wants_people.then_some(PeopleUpdate::Cleared)
    }

    /// The frames that are due for a server with these features.
    pub(super) fn requests(&mut self, features: ServerFeatures) -> Vec<Request> {
        let mut requests = Vec::new();
        if features.contains(ServerFeatures::ATTRIBUTES) {
            requests.extend(self.device_name.take().map(Request::SuggestDeviceName));
            if self.wants_people && !self.is_watching {
                self.is_watching = true;
                requests.push(Request::WatchPeople { since_ms: self.complete_ms });
            }
        }
        requests
    }

    pub(super) fn on_details(&mut self, details: Details) -> Option<DetailsUpdate> {
        let update = DetailsUpdate::One(details);
        if self.first_details.is_none() {
            return Some(update);
        }
        update.apply_to(&mut self.first_details);
        None
    }

    pub(super) fn on_people(
        &mut self,
        changed: Vec<Person>,
        complete_ms: Option<u64>,
    ) -> Option<PeopleUpdate> {
        self.complete_ms = complete_ms.unwrap_or(self.complete_ms);
        (!changed.is_empty()).then_some(PeopleUpdate::Changed(changed))
    }
}
