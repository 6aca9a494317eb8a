//! Types that stand in released signatures, but that no release has exported by name.

use crate::convert::{Convert, convert};
use crate::event::ClientEvent;
use crate::messages::Run;
use crate::shared::{ClusterId, ConversationId, Seq};
use rustchat_chat as chat;
use rustchat_client_core as inner;
use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// Positions at which a device continues, regardless of what the user has read elsewhere.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartPositions {
    /// The last sequence number that the device has, per conversation.
    pub at: BTreeMap<ConversationId, u64>,
    /// `at` covers all conversations, so any other is new and starts at its first message. If
    /// false, other conversations start with their unread messages.
    pub complete: bool,
}

convert!(struct StartPositions = inner::session::StartPositions {
    at, complete,
} and { ..Default::default() });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    inner: inner::session::Question,
}

convert!(handle Question = inner::session::Question);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    inner: inner::session::Answer,
}

convert!(handle Answer = inner::session::Answer);

/// The recent conversations of a device. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Recent {
    inner: inner::recent::RecentCache,
}

convert!(handle Recent = inner::recent::RecentCache);

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Recent {}
impl RefUnwindSafe for Recent {}

impl Recent {
    /// Returns the cached data as events, and the last sequence number of each conversation.
    #[must_use]
    pub fn events(&self) -> (Vec<ClientEvent>, BTreeMap<ConversationId, u64>) {
        let events = self.inner.events().into_iter().filter_map(Convert::convert).collect();
        (events, self.inner.positions().convert())
    }

    /// Records an event that was sent to the program.
    pub fn note(&self, event: &ClientEvent) {
        self.inner.record(&event.clone().convert());
    }

    /// Records a page of history.
    pub fn note_history(&self, runs: &[Run]) {
        let runs: Vec<chat::messages::Run> = runs.to_vec().convert();
        self.inner.record_history(&runs);
    }

    /// Records the user's own markers, which the servers may not know yet.
    pub fn note_marks(&self, conversation: ConversationId, delivered: u64, read: u64) {
        self.inner.record_markers(conversation, Seq(delivered), Seq(read));
    }

    /// Sets the cluster generation that the device belongs to.
    pub fn belongs_to(&self, of: Option<(ClusterId, u64)>) {
        self.inner
            .belongs_to(of.map(|(cluster, number)| inner::recent::Generation { cluster, number }));
    }

    /// Discards everything, because the device belongs to another cluster.
    pub fn forget(&self) {
        self.inner.forget();
    }

    /// Writes pending records and closes the file, because another process may take the device.
    pub fn close(&self) {
        self.inner.close();
    }

    /// Writes pending records without a sync, so a power failure may lose them.
    pub fn flush(&self) {
        self.inner.flush();
    }
}
