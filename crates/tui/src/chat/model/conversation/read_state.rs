//! How far the user has read a conversation, and which messages they have marked as unread.

use super::synced::Synced;
use super::viewport::Scroll;
use rustchat_chat::ids::{Seq, SeqRange};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default)]
pub(crate) struct ReadState {
    /// The user has read up to this sequence number.
    pub upto: Seq,
    /// Messages above `upto` that do not count as unread: own and deleted ones, notes and changes.
    pub(super) quiet: u64,
    pub line: Option<UnreadLine>,
    pub mark: Synced<UnreadAgain>,
    /// The first message that the server has skipped while the view followed the end. The user has
    /// not chosen to pass it, so it stays unread until they go there.
    skipped: Option<Seq>,
}

impl ReadState {
    pub(crate) fn first_skipped(&self) -> Option<Seq> {
        self.skipped.filter(|seq| *seq > self.upto)
    }

    pub(crate) fn on_skipped(&mut self, seqs: SeqRange) {
        let first = Some(seqs.from.max(self.upto.next())).filter(|first| *first <= seqs.to);
        self.skipped = self.first_skipped().or(first);
    }

    pub(crate) const fn on_skipped_shown(&mut self) {
        self.skipped = None;
    }
}

/// The line `── n new ──`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnreadLine {
    /// The message below it.
    pub first: Seq,
    pub count: u64,
}

impl UnreadLine {
    /// The position that shows the line, below one row of what was read.
    pub(crate) const fn scroll(self) -> Scroll {
        Scroll::At { seq: self.first, line: -2 }
    }
}

/// Messages that count as unread again. Read markers never move back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnreadAgain {
    /// Sequence number of the first one.
    pub first: Seq,
    pub count: u64,
}

impl Synced<UnreadAgain> {
    /// A mark from another device needs a later key, or a screen that was left open would undo it.
    pub(crate) fn ends_when_seen(&self, key_at_ms: u64) -> bool {
        self.get().count > 0 && self.received_ms.is_none_or(|received_ms| received_ms < key_at_ms)
    }
}
