//! The user's own delivery and read markers on their way to the server. The first change is sent at
//! once. Later changes are merged into at most one frame every 200 ms.

use rustchat_chat::ids::ConversationId;
use rustchat_wire::message::MarkEntry;
use std::collections::{BTreeMap, BTreeSet};

/// Minimum interval between two frames, in milliseconds.
const EVERY_MS: u64 = 200;
/// Maximum number of markers in one frame.
const FRAME_MARKS: usize = 1024;

/// `(delivered, read)`.
type Mark = (u64, u64);

/// The user's own markers.
#[derive(Debug, Default)]
pub(super) struct Marks {
    /// Markers as the server knows them.
    known: BTreeMap<ConversationId, Mark>,
    /// Markers to send, if they are ahead of `known`.
    wanted: BTreeMap<ConversationId, Mark>,
    /// Not sent yet on this connection.
    unsent: BTreeSet<ConversationId>,
    sent_at: Option<u64>,
}

impl Marks {
    /// Records what the server knows.
    pub(super) fn learn(&mut self, id: ConversationId, delivered: u64, read: u64) {
        let known = merge(self.known.entry(id).or_default(), (delivered, read));
        if self.wanted.get(&id).is_some_and(|w| w.0 <= known.0 && w.1 <= known.1) {
            self.wanted.remove(&id);
            self.unsent.remove(&id);
        }
    }

    /// Moves the markers over the user's own messages, as the server does, but only if nothing
    /// before them is unread.
    pub(super) fn wrote(&mut self, id: ConversationId, first_seq: u64, last_seq: u64) {
        if self.known.get(&id).map_or(0, |k| k.1) + 1 >= first_seq {
            self.learn(id, last_seq, last_seq);
        }
    }

    /// Removes a room that the user has left.
    pub(super) fn forget(&mut self, id: ConversationId) {
        self.known.remove(&id);
        self.wanted.remove(&id);
        self.unsent.remove(&id);
    }

    /// Advances the user's markers, to be sent to the server.
    pub(super) fn want(&mut self, id: ConversationId, delivered: u64, read: u64) {
        let known = self.known.get(&id).copied().unwrap_or_default();
        let delivered = delivered.max(read);
        if delivered <= known.0 && read <= known.1 {
            return;
        }
        let wanted = self.wanted.entry(id).or_default();
        let before = *wanted;
        if merge(wanted, (delivered, read)) != before {
            self.unsent.insert(id);
        }
    }

    /// Handles a new connection: everything that the server does not know is sent again.
    pub(super) fn ready(&mut self) {
        self.unsent = self.wanted.keys().copied().collect();
        self.sent_at = None;
    }

    /// Returns the next frame if it may be sent now.
    pub(super) fn flush(&mut self, now: u64) -> Option<Vec<MarkEntry>> {
        if self.wake().is_none_or(|at| now < at) {
            return None;
        }
        let ids: Vec<_> = self.unsent.iter().copied().take(FRAME_MARKS).collect();
        self.sent_at = Some(now);
        let entry = |id: &ConversationId| {
            self.unsent.remove(id);
            let (delivered, read) = *self.wanted.get(id)?;
            Some(MarkEntry { conversation: *id, user: None, delivered, read })
        };
        Some(ids.iter().filter_map(entry).collect())
    }

    /// Returns the next frame without a delay, because the client ends.
    pub(super) fn last(&mut self) -> Option<Vec<MarkEntry>> {
        self.sent_at = None;
        self.flush(0)
    }

    /// When [`Marks::flush`] has a frame.
    #[must_use]
    pub(super) fn wake(&self) -> Option<u64> {
        let waits = !self.unsent.is_empty();
        waits.then(|| self.sent_at.map_or(0, |at| at + EVERY_MS))
    }
}

fn merge(mark: &mut Mark, other: Mark) -> Mark {
    *mark = (mark.0.max(other.0), mark.1.max(other.1));
    *mark
}

#[cfg(test)]
mod tests {
    use super::*;

    const C: ConversationId = ConversationId(1);

    fn sent(marks: &mut Marks, now: u64) -> Option<(u64, u64)> {
        marks.flush(now).map(|m| (m[0].delivered, m[0].read))
    }

    #[test]
    fn the_first_marker_is_sent_at_once_and_later_ones_are_batched() {
        let mut marks = Marks::default();
        marks.want(C, 1, 0);
        assert_eq!(sent(&mut marks, 1000), Some((1, 0)));
        marks.want(C, 2, 0);
        marks.want(C, 3, 1);
        assert_eq!(sent(&mut marks, 1199), None);
        assert_eq!(marks.wake(), Some(1200));
        assert_eq!(sent(&mut marks, 1200), Some((3, 1)));
        assert_eq!(marks.wake(), None);
    }

    #[test]
    fn unconfirmed_markers_are_sent_on_the_next_connection() {
        let mut marks = Marks::default();
        marks.want(C, 5, 5);
        assert_eq!(sent(&mut marks, 0), Some((5, 5)));
        marks.ready();
        assert_eq!(sent(&mut marks, 10), Some((5, 5)));
        marks.learn(C, 5, 5);
        marks.ready();
        assert_eq!(sent(&mut marks, 20), None);
        marks.want(C, 4, 4);
        assert_eq!(marks.wake(), None, "marks never go back");
    }

    #[test]
    fn own_messages_move_marks_only_over_what_is_read() {
        let mut marks = Marks::default();
        marks.learn(C, 3, 2);
        marks.wrote(C, 4, 4);
        marks.want(C, 4, 0);
        assert_eq!(sent(&mut marks, 0), Some((4, 0)), "seq 3 is unread");
        marks.learn(C, 4, 4);
        marks.wrote(C, 5, 6);
        marks.want(C, 6, 6);
        assert_eq!(marks.wake(), None);
    }
}
