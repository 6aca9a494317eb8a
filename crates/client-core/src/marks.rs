//! The user's own delivery and read markers on their way to the server. The first change is sent at
//! once. Later changes are merged into at most one frame every 200 ms.

use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::rows::MarkerPair;
use rustchat_wire::message::MarkEntry;
use std::collections::{BTreeMap, BTreeSet};

/// Minimum interval between two frames, in milliseconds.
const EVERY_MS: u64 = 200;
/// Maximum number of markers in one frame.
const FRAME_MARKS: usize = 1024;

/// The user's own markers.
#[derive(Debug, Default)]
pub(super) struct Marks {
    /// Markers as the server knows them.
    confirmed: BTreeMap<ConversationId, MarkerPair>,
    /// Markers to send, if they are ahead of `confirmed`.
    pending: BTreeMap<ConversationId, MarkerPair>,
    /// Not sent yet on this connection.
    unsent: BTreeSet<ConversationId>,
    sent_at: Option<u64>,
}

impl Marks {
    /// Records what the server knows.
    pub(super) fn learn(&mut self, id: ConversationId, markers: MarkerPair) {
        let confirmed = advance(self.confirmed.entry(id).or_default(), markers);
        if self.pending.get(&id).is_some_and(|pending| covers(confirmed, *pending)) {
            self.pending.remove(&id);
            self.unsent.remove(&id);
        }
    }

    /// Moves the markers over the user's own messages, as the server does, but only if nothing
    /// before them is unread.
    pub(super) fn wrote(&mut self, id: ConversationId, seqs: SeqRange) {
        if self.confirmed.get(&id).map_or(Seq::ZERO, |confirmed| confirmed.read) + 1 >= seqs.from {
            self.learn(id, MarkerPair { delivered: seqs.to, read: seqs.to });
        }
    }

    /// Removes a room that the user has left.
    pub(super) fn forget(&mut self, id: ConversationId) {
        self.confirmed.remove(&id);
        self.pending.remove(&id);
        self.unsent.remove(&id);
    }

    /// Advances the user's markers, to be sent to the server.
    pub(super) fn set(&mut self, id: ConversationId, markers: MarkerPair) {
        let confirmed = self.confirmed.get(&id).copied().unwrap_or_default();
        let markers = MarkerPair { delivered: markers.delivered.max(markers.read), ..markers };
        if covers(confirmed, markers) {
            return;
        }
        let pending = self.pending.entry(id).or_default();
        let before = *pending;
        if advance(pending, markers) != before {
            self.unsent.insert(id);
        }
    }

    /// Handles a new connection: everything that the server does not know is sent again.
    pub(super) fn ready(&mut self) {
        self.unsent = self.pending.keys().copied().collect();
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
            let MarkerPair { delivered, read } = *self.pending.get(id)?;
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
    pub(super) fn wake(&self) -> Option<u64> {
        let waits = !self.unsent.is_empty();
        waits.then(|| self.sent_at.map_or(0, |at| at + EVERY_MS))
    }
}

/// Moves each marker forward to that of `other`, and returns the result.
pub(super) fn advance(markers: &mut MarkerPair, other: MarkerPair) -> MarkerPair {
    markers.delivered = markers.delivered.max(other.delivered);
    markers.read = markers.read.max(other.read);
    *markers
}

/// True if no marker of `other` is ahead.
fn covers(markers: MarkerPair, other: MarkerPair) -> bool {
    other.delivered <= markers.delivered && other.read <= markers.read
}

#[cfg(test)]
mod tests {
    use super::*;

    const C: ConversationId = ConversationId(1);

    fn pair(delivered: u64, read: u64) -> MarkerPair {
        MarkerPair { delivered: Seq(delivered), read: Seq(read) }
    }

    fn sent(marks: &mut Marks, now: u64) -> Option<(u64, u64)> {
        marks.flush(now).map(|m| (m[0].delivered.0, m[0].read.0))
    }

    #[test]
    fn the_first_marker_is_sent_at_once_and_later_ones_are_batched() {
        let mut marks = Marks::default();
        marks.set(C, pair(1, 0));
        assert_eq!(sent(&mut marks, 1000), Some((1, 0)));
        marks.set(C, pair(2, 0));
        marks.set(C, pair(3, 1));
        assert_eq!(sent(&mut marks, 1199), None);
        assert_eq!(marks.wake(), Some(1200));
        assert_eq!(sent(&mut marks, 1200), Some((3, 1)));
        assert_eq!(marks.wake(), None);
    }

    #[test]
    fn unconfirmed_markers_are_sent_on_the_next_connection() {
        let mut marks = Marks::default();
        marks.set(C, pair(5, 5));
        assert_eq!(sent(&mut marks, 0), Some((5, 5)));
        marks.ready();
        assert_eq!(sent(&mut marks, 10), Some((5, 5)));
        marks.learn(C, pair(5, 5));
        marks.ready();
        assert_eq!(sent(&mut marks, 20), None);
        marks.set(C, pair(4, 4));
        assert_eq!(marks.wake(), None, "marks never go back");
    }

    #[test]
    fn own_messages_move_marks_only_over_what_is_read() {
        let mut marks = Marks::default();
        marks.learn(C, pair(3, 2));
        marks.wrote(C, SeqRange::new(Seq(4), Seq(4)));
        marks.set(C, pair(4, 0));
        assert_eq!(sent(&mut marks, 0), Some((4, 0)), "seq 3 is unread");
        marks.learn(C, pair(4, 4));
        marks.wrote(C, SeqRange::new(Seq(5), Seq(6)));
        marks.set(C, pair(6, 6));
        assert_eq!(marks.wake(), None);
    }
}
