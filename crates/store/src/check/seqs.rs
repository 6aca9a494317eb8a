//! Checks that a history has every message of its slots that retention has not removed.

use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::shards::{SLOTS, Slot, Slots, ranges, slot_of};
use rustchat_chat::state::State;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
struct SeenSeqs {
    last: Seq,
    /// The last gap that touches each slot.
    gaps: BTreeMap<Slot, SeqRange>,
    repeated: Option<Seq>,
}

/// The seqs found in each conversation.
#[derive(Debug, Default)]
pub struct Seqs(BTreeMap<ConversationId, SeenSeqs>);

impl Seqs {
    /// Adds the next messages of a conversation.
    pub fn take(&mut self, run: &Run) {
        let seen = self.0.entry(run.conversation).or_default();
        if run.first_seq <= seen.last {
            seen.repeated.get_or_insert(run.first_seq);
        } else if run.first_seq - 1 > seen.last {
            let gap = SeqRange::new(seen.last + 1, run.first_seq - 1);
            let slots = ranges(gap).take(SLOTS).map(|range| slot_of(run.conversation, range.from));
            seen.gaps.extend(slots.map(|slot| (slot, gap)));
        }
        seen.last = run.last_seq();
    }

    /// The first inconsistency within the history, or between it and the state. Messages may be
    /// missing outside these slots, and in those that the state calls incomplete.
    pub fn end(&self, state: &State, slots: Slots) -> Option<String> {
        let slots = slots - state.shards().incomplete;
        let none = SeenSeqs::default();
        let wrong = state.histories().find_map(|(id, last, space)| {
            let seen = self.0.get(&id).unwrap_or(&none);
            let cut = space.removed_upto;
            let what = if id.is_shelf() { "the file on shelf" } else { "conversation" };
            let first_missing = |seqs: SeqRange| {
                let parts = ranges(SeqRange::new(seqs.from.max(cut.next()), seqs.to)).take(SLOTS);
                parts.map(|part| part.from).find(|seq| slots.contains(slot_of(id, *seq)))
            };
            if let Some(seq) = seen.gaps.values().copied().filter_map(first_missing).min() {
                return Some(format!("{what} {id} has no seq {seq}"));
            }
            if let Some(seq) = seen.repeated {
                return Some(format!("{what} {id} has seq {seq} twice"));
            }
            let has = seen.last.max(cut);
            let is_wrong = has > last || first_missing(SeqRange::new(has.next(), last)).is_some();
            is_wrong.then(|| format!("{what} {id} ends at seq {has}, not {last}"))
        });
        wrong.or_else(|| {
            let id = self.0.keys().find(|id| state.last_seq(**id).is_none())?;
            Some(format!("there are messages of the unknown conversation {id}"))
        })
    }
}
