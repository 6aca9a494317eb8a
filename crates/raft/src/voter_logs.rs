//! Saves a new leader the search for the end of its voters' logs.
//!
//! openraft bisects the whole log for that, with a round trip for each step, and commits nothing
//! meanwhile. But a granted vote names the voter's last entry, and is stored after it. So the steps
//! up to that entry are answered here. They concern earlier terms, and therefore commit nothing.

use parking_lot::Mutex;
use rustchat_chat::ids::RaftId;
use rustchat_wire::record::LogId;
use std::collections::BTreeMap;

/// The last entries of the servers that have voted for this node, by term and voter.
#[derive(Default)]
pub(super) struct VoterLogs(Mutex<BTreeMap<(u64, RaftId), LogId>>);

impl VoterLogs {
    pub(super) fn record(&self, term: u64, voter: RaftId, last: LogId) {
        let mut ends = self.0.lock();
        ends.retain(|(earlier, _), _| *earlier >= term);
        ends.insert((term, voter), last);
    }

    /// The last of these entries of the leader's log that the voter is known to have. `applied` is
    /// this node's last applied entry.
    pub(super) fn last_held(
        &self,
        term: u64,
        voter: RaftId,
        mut entries: impl DoubleEndedIterator<Item = LogId>,
        applied: Option<LogId>,
    ) -> Option<LogId> {
        let end = *self.0.lock().get(&(term, voter))?;
        // Two logs with entries of one term are equal up to the earlier of those entries.
        let shared =
            applied.filter(|applied| applied.term == end.term).map(|applied| applied.index);
        entries
            .rfind(|id| id.index <= end.index && (id.term == end.term || Some(id.index) <= shared))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::LogIndex;

    const VOTER: RaftId = RaftId(2);

    fn id(term: u64, index: u64) -> LogId {
        LogId { term, index: LogIndex(index) }
    }

    #[test]
    fn a_voter_holds_only_what_its_last_entry_proves() {
        let log = [id(1, 1), id(1, 2), id(3, 3), id(3, 4), id(5, 5)];
        for (end, sent, applied, expected) in [
            (id(3, 4), 0..5, None, Some(id(3, 4))),
            (id(3, 3), 0..5, Some(id(3, 4)), Some(id(3, 3))),
            (id(3, 4), 0..2, Some(id(3, 3)), Some(id(1, 2))),
            (id(3, 4), 4..5, Some(id(3, 4)), None),
            // These voters have entries that the leader will replace.
            (id(1, 9), 0..5, Some(id(1, 2)), Some(id(1, 2))),
            (id(2, 9), 0..5, Some(id(3, 4)), None),
        ] {
            let logs = VoterLogs::default();
            logs.record(5, VOTER, end);
            let entries = log[sent].iter().copied();
            assert_eq!(logs.last_held(5, VOTER, entries.clone(), applied), expected, "{end:?}");
            assert_eq!(logs.last_held(6, VOTER, entries.clone(), applied), None);
            assert_eq!(logs.last_held(5, RaftId(3), entries, applied), None);
        }
    }
}
