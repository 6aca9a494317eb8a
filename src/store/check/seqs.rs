//! Checks that a history has every message that retention has not removed.

use crate::chat::ids::ConversationId;
use crate::chat::message::Run;
use crate::chat::state::State;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    last: u64,
    /// The first and last seq of the last gap.
    gap: Option<(u64, u64)>,
    repeated: Option<u64>,
}

/// The seqs found in each conversation.
#[derive(Debug, Default)]
pub(crate) struct Seqs(BTreeMap<ConversationId, Seen>);

impl Seqs {
    /// Adds the next messages of a conversation.
    pub(crate) fn take(&mut self, run: &Run) {
        let seen = self.0.entry(run.conversation).or_default();
        if run.first_seq <= seen.last {
            seen.repeated.get_or_insert(run.first_seq);
        } else if run.first_seq - 1 > seen.last {
            seen.gap = Some((seen.last + 1, run.first_seq - 1));
        }
        seen.last = run.last_seq();
    }

    /// The first inconsistency within the history, or between it and the state.
    pub(crate) fn end(&self, state: &State) -> Option<String> {
        let wrong = state.histories().find_map(|(id, last, space)| {
            let (seen, cut) = (self.0.get(&id).copied().unwrap_or_default(), space.removed_upto);
            if let Some((first, _)) = seen.gap.filter(|(_, end)| *end > cut) {
                return Some(format!("conversation {id} has no seq {}", first.max(cut + 1)));
            }
            if let Some(seq) = seen.repeated {
                return Some(format!("conversation {id} has seq {seq} twice"));
            }
            let has = seen.last.max(cut);
            (has != last).then(|| format!("conversation {id} ends at seq {has}, not {last}"))
        });
        wrong.or_else(|| {
            let id = self.0.keys().find(|id| state.last_seq(**id).is_none())?;
            Some(format!("there are messages of the unknown conversation {id}"))
        })
    }
}
