//! The log indices of the newest messages, as far as the server reports them. The chat shows them
//! on request.

use rustchat_chat::event::Outcome;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::message::Run;
use rustchat_wire::message::Ack;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Maximum number of runs that are remembered.
const RUNS: usize = 4096;

/// The log entry of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LogPlace {
    pub index: u64,
    /// The index is only an upper bound, because an acknowledgement may cover several entries.
    pub at_most: bool,
}

#[derive(Clone, Copy, Debug)]
struct RunPlace {
    conversation: ConversationId,
    first_seq: u64,
    count: u64,
    place: LogPlace,
}

/// The log indices, newest last. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct LogPlaces(Arc<Mutex<VecDeque<RunPlace>>>);

impl LogPlaces {
    fn lock(&self) -> MutexGuard<'_, VecDeque<RunPlace>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, placed: RunPlace) {
        let mut all = self.lock();
        if all.len() == RUNS {
            all.pop_front();
        }
        all.push_back(placed);
    }

    /// Notes messages that were pushed with the index of their entry.
    pub(super) fn on_push(&self, runs: &[Run], index: u64) {
        let place = LogPlace { index, at_most: false };
        for run in runs {
            let conversation = run.conversation;
            let first_seq = run.first_seq;
            let count = run.count();
            self.add(RunPlace { conversation, first_seq, count, place });
        }
    }

    /// Notes own messages that were committed.
    pub(super) fn on_ack(&self, ack: &Ack) {
        let place = LogPlace { index: ack.index, at_most: true };
        for run in &ack.outcomes {
            if let Outcome::Committed { conversation, first_seq, .. } = run.outcome {
                let count = u64::from(run.count);
                self.add(RunPlace { conversation, first_seq, count, place });
            }
        }
    }

    #[must_use]
    pub(super) fn get(&self, conversation: ConversationId, seq: u64) -> Option<LogPlace> {
        let all = self.lock();
        let mut newest = all.iter().rev().filter(|placed| placed.conversation == conversation);
        let found = newest.find(|placed| {
            seq.checked_sub(placed.first_seq).is_some_and(|offset| offset < placed.count)
        });
        found.map(|placed| placed.place)
    }

    /// Forgets everything: after a recovery, other entries have the same indices.
    pub(super) fn clear(&self) {
        self.lock().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::message::OutcomeRun;

    #[test]
    fn the_newest_messages_have_their_places() {
        let places = LogPlaces::default();
        let here = ConversationId(1);
        let elsewhere = ConversationId(2);
        let committed = |conversation, first_seq, at_ms| {
            let outcome = Outcome::Committed { conversation, first_seq, at_ms };
            Ack {
                outcomes: vec![OutcomeRun { first_number: 1, count: 2, outcome }],
                index: first_seq * 10,
                ..Ack::default()
            }
        };
        places.on_ack(&committed(here, 5, 0));
        let place = Some(LogPlace { index: 50, at_most: true });
        let seqs = [4, 5, 6, 7].map(|seq| places.get(here, seq));
        assert_eq!(seqs, [None, place, place, None]);
        assert_eq!(places.get(elsewhere, 5), None);
        for seq in 0..RUNS as u64 {
            places.on_ack(&committed(elsewhere, seq * 2, 0));
        }
        assert_eq!(places.lock().len(), RUNS);
        assert_eq!(places.get(here, 5), None);
        places.clear();
        assert_eq!(places.get(elsewhere, 2), None);
    }
}
