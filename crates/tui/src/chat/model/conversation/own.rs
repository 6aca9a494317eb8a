//! The user's own messages in a conversation.

use super::message::MessageText;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_client_core::LocalId;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of committed own messages per conversation whose time of writing is kept.
const WRITTEN: usize = 1_000;

/// An own message that is not committed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pending {
    /// When it was written, by the local clock. Unix time in milliseconds.
    pub at_ms: u64,
    pub text: MessageText,
    /// The message that this one answers or changes.
    pub about: Option<MessageId>,
    /// It is a reply in a thread that quotes nothing.
    pub is_unquoted: bool,
    /// The message is an edit, deletion or reaction, so `text` only describes it.
    pub is_change: bool,
    /// A server may have received it, so it can no longer be withdrawn.
    pub sent: bool,
    /// The local cluster has committed it, and the cluster that owns the room has yet to order it.
    pub accepted: bool,
    /// The reason that it waits for a retry: it was rejected, or it is overdue.
    pub refused: Option<String>,
    /// It was queued for so long that the user must confirm it.
    pub is_overdue: bool,
    /// The outbox does not know when it was written, so `at_ms` is the current time.
    pub is_undated: bool,
}

/// Counts of own messages that are not committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnsentCounts {
    pub waiting: usize,
    pub failed: usize,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct OwnMessages {
    /// Own messages that are not committed yet, in the order they were written.
    pub pending: BTreeMap<LocalId, Pending>,
    /// The last ones that another cluster has appended to its room while this client was away.
    /// They have left the outbox at the login, and get their seqs when they arrive.
    placed: BTreeMap<LocalId, Pending>,
    /// Sequence number of the last own message among the loaded ones.
    pub last: Seq,
    /// The time at which each committed own message was written, by sequence number.
    written: BTreeMap<Seq, u64>,
}

impl OwnMessages {
    /// Keeps the messages that the client still has.
    pub(crate) fn keep_waiting(&mut self, ids: &BTreeSet<LocalId>) {
        let gone = self.pending.extract_if(.., |id, _| !ids.contains(id));
        let placed: BTreeMap<_, _> = gone.filter(|(_, pending)| pending.accepted).collect();
        if !placed.is_empty() {
            self.placed = placed;
        }
    }

    /// Removes a message that has got its seq.
    pub(crate) fn take(&mut self, id: LocalId) -> Option<Pending> {
        self.pending.remove(&id).or_else(|| self.placed.remove(&id))
    }

    /// Records the time of writing of an own message that was just committed.
    pub(crate) fn note_written(&mut self, seq: Seq, written_ms: u64) {
        self.written.insert(seq, written_ms);
        if self.written.len() > WRITTEN {
            self.written.pop_first();
        }
    }

    /// `None` unless the message was written on this screen.
    pub(crate) fn written_ms(&self, seq: Seq) -> Option<u64> {
        self.written.get(&seq).copied()
    }

    pub(super) fn forget_committed(&mut self) {
        self.last = Seq::ZERO;
        self.written.clear();
    }
}
