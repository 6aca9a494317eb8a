//! The result of a lookup in the index, and the search of the store that it guides.

use super::seq_sets::SeqSets;
use crate::{HistoryStore, Matches, StoreError};
use rustchat_chat::ids::{ConversationId, SeqRange};
use rustchat_wire::history_filter::HistoryFilter;
use std::sync::Arc;

/// Requests to the store in one [`Candidates::find`]. It then returns, so that the first results
/// reach the user.
const READS: usize = 64;

/// The messages that a search has to read. It stays correct while the history grows, because
/// messages that were not indexed count as candidates. The default rules out nothing.
#[derive(Debug, Default)]
pub struct Candidates {
    pub(super) indexed: Arc<SeqSets>,
    /// The indexed messages that may match.
    pub(super) selected: SeqSets,
}

impl Candidates {
    /// The parts of `seqs` that may have matches, in ascending order.
    pub fn within(&self, conversation: ConversationId, seqs: SeqRange) -> Vec<SeqRange> {
        let mut all = SeqSets::default();
        let unindexed = self.indexed.gaps(conversation, seqs);
        for range in self.selected.within(conversation, seqs).chain(unindexed) {
            all.insert(conversation, range);
        }
        all.within(conversation, seqs).collect()
    }

    /// Like [`HistoryStore::find`], but reads only the candidates. `at_ms` is `u64::MAX` if there
    /// were none.
    pub async fn find(
        &self,
        store: &dyn HistoryStore,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        let mut all = Matches { runs: Vec::new(), from: seqs.from, at_ms: u64::MAX };
        let mut bytes = 0;
        for (reads, range) in self.within(conversation, seqs).into_iter().rev().enumerate() {
            if reads == READS || (reads > 0 && bytes >= max_bytes) {
                all.from = range.to.next();
                break;
            }
            let found = store.find(conversation, range, filter, max_bytes - bytes).await?;
            let bodies = found.runs.iter().flat_map(|run| &run.bodies);
            bytes += bodies.map(|body| body.data().len()).sum::<usize>();
            all.runs.extend(found.runs.into_iter().rev());
            // 0: the store has none of these messages, which says nothing about earlier ones.
            if found.at_ms > 0 {
                all.at_ms = found.at_ms;
            }
            if found.from > range.from {
                all.from = found.from;
                break;
            }
        }
        all.runs.reverse();
        Ok(all)
    }
}
