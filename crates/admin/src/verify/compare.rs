//! Compares the digests of all servers, and finds those that no majority agrees with.

use futures::future::join_all;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::shards::Slot;
use rustchat_report::verification::{NodeResult, Verification};
use rustchat_server::integrity::digest::DigestRequest;
use rustchat_server::integrity::{Digests, WRITES};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The history is compared in this many ranges of log entries, which locates a difference.
const RANGES: u64 = 16;
/// Attempts to read a range before it is skipped because its messages keep being removed.
const ROUNDS: usize = 8;

pub(crate) trait Servers: Sync {
    fn ask(
        &self,
        node_id: NodeId,
        question: DigestRequest,
    ) -> impl Future<Output = io::Result<Digests>> + Send;
}

type Results = BTreeMap<NodeId, NodeResult>;
type Answers = BTreeMap<NodeId, Digests>;
/// The parts of a range on which servers disagree, with the hash of each server that has the part.
/// `None` is the part that all servers have.
type Disputes = BTreeMap<Option<Slot>, BTreeMap<NodeId, String>>;

/// Compares the servers at the marked entry `index`, and sends each its result.
pub(crate) async fn compare(
    servers: &impl Servers,
    node_ids: &[NodeId],
    index: LogIndex,
) -> Verification {
    let result = |id: &NodeId| (*id, NodeResult { id: id.to_string(), ..NodeResult::default() });
    let mut results: Results = node_ids.iter().map(result).collect();
    let states = ask_all(servers, &mut results, DigestRequest::State { index }).await;
    let parts: BTreeSet<_> = states.values().flat_map(|state| state.parts.keys()).collect();
    for (id, own) in &states {
        let result = results.entry(*id).or_default();
        result.hash = own.parts.get(WRITES).cloned();
        result.rows = own.rows;
        for part in &parts {
            if !has_majority(&states, |other| other.parts.get(*part) == own.parts.get(*part)) {
                result.differs.push((*part).clone());
            }
        }
    }
    let mut skipped = Vec::new();
    let width = index.0 / RANGES + 1;
    let mut has_tie = false;
    for range in 0..=index.0 / width {
        let from = LogIndex(range * width);
        let to = index.min(from + (width - 1));
        let Some(answers) =
            settled(servers, &mut results, DigestRequest::History { from, to }).await
        else {
            skipped.push((from, to));
            continue;
        };
        let disputes = disputes(&answers);
        has_tie |= disputes.values().any(|all| all.keys().all(|id| is_outvoted(all, *id)));
        for (id, own) in &answers {
            let result = results.entry(*id).or_default();
            result.rows += own.rows;
            if own.parts.is_empty() || disputes.values().any(|all| is_outvoted(all, *id)) {
                result.differs.push(format!("messages of log entries {from} to {to}"));
            } else if own.has_deleted_text {
                result.differs.push(format!("deleted text of log entries {from} to {to}"));
            }
        }
    }
    let compared = results.values().filter(|result| result.error.is_none()).count();
    for (id, result) in &results {
        // A server that was compared with too few others keeps an earlier finding.
        if result.error.is_none() && (2 * compared > results.len() || !result.differs.is_empty()) {
            drop(
                servers.ask(*id, DigestRequest::Verdict { differs: result.differs.clone() }).await,
            );
        }
    }
    Verification { has_tie, ..Verification::new(index, results.into_values().collect(), skipped) }
}

fn disputes(answers: &Answers) -> Disputes {
    let mut all = Disputes::new();
    for (id, answer) in answers {
        all.entry(None).or_default().insert(*id, answer.parts.values().cloned().collect());
        for (slot, hash) in &answer.slots {
            all.entry(Some(*slot)).or_default().insert(*id, hash.clone());
        }
    }
    all.retain(|_, hashes| hashes.values().min() != hashes.values().max());
    all
}

fn is_outvoted(hashes: &BTreeMap<NodeId, String>, id: NodeId) -> bool {
    hashes.get(&id).is_some_and(|own| !has_majority(hashes, |other| other == own))
}

fn has_majority<T>(answers: &BTreeMap<NodeId, T>, agrees: impl Fn(&T) -> bool) -> bool {
    2 * answers.values().filter(|other| agrees(other)).count() > answers.len()
}

/// Reads a range until all servers agree, or their differences repeat.
///
/// Deletions and retention change old rows, and reach the servers at different times. But each
/// round begins with a quorum read, so it sees every change that any server saw in the round
/// before. A difference that two rounds have in common is therefore real.
async fn settled(
    servers: &impl Servers,
    results: &mut Results,
    range: DigestRequest,
) -> Option<Answers> {
    let mut before = Disputes::new();
    for _ in 0..ROUNDS {
        let answers = ask_all(servers, results, range.clone()).await;
        let disputes = disputes(&answers);
        if disputes.is_empty() || disputes == before {
            return Some(answers);
        }
        before = disputes;
    }
    None
}

/// Asks the servers that have answered so far.
async fn ask_all(
    servers: &impl Servers,
    results: &mut Results,
    question: DigestRequest,
) -> Answers {
    let mut ids: Vec<NodeId> = results.keys().copied().collect();
    ids.retain(|id| results.get(id).is_some_and(|result| result.error.is_none()));
    let asked: Vec<_> = ids.iter().map(|id| servers.ask(*id, question.clone())).collect();
    let mut answers = Answers::new();
    for (answer, id) in join_all(asked).await.into_iter().zip(ids) {
        match answer {
            Ok(digests) => drop(answers.insert(id, digests)),
            Err(why) => results.entry(id).or_default().error = Some(why.to_string()),
        }
    }
    answers
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_report::verification::Agreement;
    use std::sync::atomic::{AtomicU32, Ordering};

    /// Three servers. The function gives the content of log entry 100, by round and node ID.
    struct Scripted(fn(u32, u32) -> Option<u32>, AtomicU32);

    impl Servers for Scripted {
        async fn ask(
            &self,
            NodeId(node_id): NodeId,
            question: DigestRequest,
        ) -> io::Result<Digests> {
            let content = match question {
                DigestRequest::History { from, to } if (from..=to).contains(&LogIndex(100)) => {
                    self.0(self.1.fetch_add(1, Ordering::Relaxed) / 3, node_id)
                }
                _ => Some(0),
            };
            let hash = content.ok_or(io::ErrorKind::TimedOut)?.to_string();
            Ok(Digests {
                parts: BTreeMap::from([(String::new(), hash)]),
                rows: 1,
                ..Digests::default()
            })
        }
    }

    /// The verdict, the servers that differ, and the number of ranges left out.
    async fn outcome(content: fn(u32, u32) -> Option<u32>) -> (Agreement, String, usize) {
        let found =
            compare(&Scripted(content, AtomicU32::new(0)), &[1, 2, 3].map(NodeId), LogIndex(100))
                .await;
        let differ = found.nodes.iter().filter(|node| !node.differs.is_empty());
        (found.verdict, differ.map(|node| node.id.as_str()).collect(), found.skipped.len())
    }

    /// Five servers with these hashes of one slot; `-`: the server does not hold it. A final `!`:
    /// server 4 has deleted text.
    struct OneSlot(&'static str);

    impl Servers for OneSlot {
        async fn ask(&self, NodeId(node_id): NodeId, _: DigestRequest) -> io::Result<Digests> {
            let hash = self.0.chars().nth(node_id as usize - 1).filter(|hash| *hash != '-');
            let slots = hash.map(|hash| (7, hash.to_string())).into_iter().collect();
            let has_deleted_text = hash.is_none() && self.0.ends_with('!') && node_id == 4;
            let parts = [Default::default()].into();
            Ok(Digests { parts, rows: node_id.into(), slots, has_deleted_text })
        }
    }

    #[tokio::test]
    async fn the_holders_of_a_slot_decide_and_a_tie_replaces_none() {
        for (hashes, differ, replaces) in [
            ("aa---", "", false),
            ("aa---!", "4", true),
            ("-ab-a", "3", true),
            ("a--b-", "14", false),
        ] {
            let found =
                compare(&OneSlot(hashes), &[1, 2, 3, 4, 5].map(NodeId), LogIndex(100)).await;
            let nodes = found.nodes.iter().filter(|node| !node.differs.is_empty());
            assert_eq!(nodes.map(|node| node.id.as_str()).collect::<String>(), differ);
            assert_eq!(found.to_string().contains("replace the data"), replaces, "{found}");
        }
    }

    #[tokio::test]
    async fn a_lasting_difference_counts_and_a_deletion_in_progress_does_not() {
        let late = outcome(|round, id| Some(u32::from(round > 0 || id == 1))).await;
        assert_eq!(late, (Agreement::Equal, String::new(), 0));
        let moving = outcome(|round, id| Some(3 * round + id)).await;
        assert_eq!(moving, (Agreement::Equal, String::new(), 1));
        let lasting = outcome(|_, id| Some(u32::from(id == 2))).await;
        assert_eq!(lasting, (Agreement::Diverged, "2".to_owned(), 0));
        let tie = outcome(|_, id| (id < 3).then_some(id)).await;
        assert_eq!(tie, (Agreement::Diverged, "12".to_owned(), 0));
        let silent = outcome(|_, id| (id < 3).then_some(0)).await;
        assert_eq!(silent, (Agreement::Incomplete, String::new(), 0));
    }
}
