//! The log indices of the newest messages, as far as the server reports them. The chat shows them
//! on request.

use parking_lot::Mutex;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_chat::messages::Run;
use rustchat_wire::message::Ack;
use std::collections::VecDeque;
use std::sync::Arc;

/// Maximum number of runs that are remembered.
const RUNS: usize = 4096;

/// The log entry of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LogEntry {
    pub index: LogIndex,
    /// The index is only an upper bound, because an acknowledgement may cover several entries.
    pub at_most: bool,
}

#[derive(Clone, Copy, Debug)]
struct RunEntry {
    conversation: ConversationId,
    first_seq: Seq,
    count: u64,
    entry: LogEntry,
}

/// The log indices, newest last. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct LogEntries(Arc<Mutex<VecDeque<RunEntry>>>);

impl LogEntries {
    fn add(&self, run: RunEntry) {
        let mut all = self.0.lock();
        if all.len() == RUNS {
            all.pop_front();
        }
        all.push_back(run);
    }

    /// Notes messages that were pushed with the index of their entry.
    pub(super) fn on_push(&self, runs: &[Run], index: LogIndex) {
        let entry = LogEntry { index, at_most: false };
        for run in runs {
            self.add(RunEntry {
                conversation: run.conversation,
                first_seq: run.first_seq,
                count: run.count(),
                entry,
            });
        }
    }

    /// Notes own messages that were committed.
    pub(super) fn on_ack(&self, ack: &Ack) {
        let entry = LogEntry { index: ack.index, at_most: true };
        for run in &ack.outcomes {
            if let Outcome::Committed { conversation, first_seq, .. } = run.outcome {
                self.add(RunEntry { conversation, first_seq, count: run.count.into(), entry });
            }
        }
    }

    pub(super) fn get(&self, conversation: ConversationId, seq: Seq) -> Option<LogEntry> {
        let all = self.0.lock();
        let mut newest = all.iter().rev().filter(|run| run.conversation == conversation);
        let found = newest.find(|run| seq >= run.first_seq && seq.since(run.first_seq) < run.count);
        found.map(|run| run.entry)
    }

    /// Forgets everything: after a recovery, other entries have the same indices.
    pub(super) fn clear(&self) {
        self.0.lock().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::message::OutcomeRun;

    #[test]
    fn the_log_entries_of_the_newest_messages_are_known() {
        let entries = LogEntries::default();
        let here = ConversationId(1);
        let elsewhere = ConversationId(2);
        let committed = |conversation, first_seq, at_ms| {
            let outcome = Outcome::Committed { conversation, first_seq: Seq(first_seq), at_ms };
            Ack {
                outcomes: vec![OutcomeRun { first_number: 1, count: 2, outcome }],
                index: LogIndex(first_seq * 10),
                ..Ack::default()
            }
        };
        entries.on_ack(&committed(here, 5, 0));
        let entry = Some(LogEntry { index: LogIndex(50), at_most: true });
        let seqs = [4, 5, 6, 7].map(|seq| entries.get(here, Seq(seq)));
        assert_eq!(seqs, [None, entry, entry, None]);
        assert_eq!(entries.get(elsewhere, Seq(5)), None);
        for seq in 0..RUNS as u64 {
            entries.on_ack(&committed(elsewhere, seq * 2, 0));
        }
        assert_eq!(entries.0.lock().len(), RUNS);
        assert_eq!(entries.get(here, Seq(5)), None);
        entries.clear();
        assert_eq!(entries.get(elsewhere, Seq(2)), None);
    }
}
