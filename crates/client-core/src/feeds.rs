//! Keeps the details of the user's conversations and the directory as the server reports them.

use rustchat_chat::ids::{ClusterId, ConversationId, UserId};
use rustchat_wire::additions::{DETAILS, Details, HAS_ADDITIONS, Person, Request};
use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};
use tokio::sync::watch;

type AllDetails = BTreeMap<ConversationId, Details>;

/// The channels that the program reads. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct Feeds {
    pub details: watch::Sender<Option<AllDetails>>,
    /// The client subscribes to the directory while this has a receiver.
    pub people: watch::Sender<BTreeMap<UserId, Person>>,
}

// A panic leaves the values in the channels usable.
impl UnwindSafe for Feeds {}
impl RefUnwindSafe for Feeds {}

/// A session's end of the [`Feeds`].
#[derive(Debug)]
pub(super) struct FeedTracker {
    feeds: Feeds,
    /// The details that a server has sent before its `Ready`, which then replace all earlier ones.
    first_details: Option<AllDetails>,
    /// The cluster and generation that the directory is of.
    origin: (ClusterId, u64),
    /// The directory has all changes up to this log time.
    complete_ms: u64,
    /// This connection has subscribed to the directory.
    is_watching: bool,
    device_name: Option<String>,
}

impl FeedTracker {
    pub(super) fn new(feeds: Feeds, device_name: Option<String>) -> Self {
        Self {
            feeds,
            first_details: None,
            origin: Default::default(),
            complete_ms: 0,
            is_watching: false,
            device_name,
        }
    }

    /// Begins a connection. Returns the feature bits of the hello.
    pub(super) fn hello(&mut self) -> u64 {
        self.first_details = Some(BTreeMap::new());
        self.is_watching = false;
        DETAILS
    }

    /// Handles the `Ready` of a server with these features.
    pub(super) fn ready(&mut self, origin: (ClusterId, u64), features: u64) {
        let details = self.first_details.take();
        self.feeds.details.send_replace(if features & HAS_ADDITIONS == 0 { None } else { details });
        if std::mem::replace(&mut self.origin, origin) != origin {
            self.complete_ms = 0;
            self.feeds.people.send_if_modified(|people| !std::mem::take(people).is_empty());
        }
    }

    /// The frames that are due for a server with these features.
    pub(super) fn requests(&mut self, features: u64) -> Vec<Request> {
        let mut requests = Vec::new();
        if features & HAS_ADDITIONS != 0 {
            requests.extend(self.device_name.take().map(Request::SuggestDeviceName));
            if !self.is_watching && self.feeds.people.receiver_count() > 0 {
                self.is_watching = true;
                requests.push(Request::WatchPeople { since_ms: self.complete_ms });
            }
        }
        requests
    }

    pub(super) fn on_details(&mut self, details: Details) {
        let put = |all: &mut AllDetails| {
            if details.is_empty() {
                all.remove(&details.conversation);
            } else {
                all.insert(details.conversation, details);
            }
        };
        match &mut self.first_details {
            Some(all) => put(all),
            None => self.feeds.details.send_modify(|all| put(all.get_or_insert_default())),
        }
    }

    pub(super) fn on_people(&mut self, changed: Vec<Person>, complete_ms: Option<u64>) {
        self.complete_ms = complete_ms.unwrap_or(self.complete_ms);
        self.feeds.people.send_if_modified(|people| {
            let has_changes = !changed.is_empty();
            for person in changed {
                if person.name.is_empty() {
                    people.remove(&person.user);
                } else {
                    people.insert(person.user, person);
                }
            }
            has_changes
        });
    }
}
