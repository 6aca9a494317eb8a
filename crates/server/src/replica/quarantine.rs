//! Agrees with the other servers to leave out the commands of an entry that none can apply. The log
//! cannot carry that decision, since apply is blocked at the entry. So the servers compare the
//! hashes that they would have after it.

use crate::handle::ServerHandle;
use futures::future::join_all;
use rustchat_chat::ids::{LogIndex, RaftId};
use rustchat_raft::{PeerRequest, Topic};
use rustchat_wire::code::EventKind;
use rustchat_wire::peer::quarantine::{EntryResult, decode_question, encode_question};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

/// A majority waits this long for the other voters: one that runs another version may be able to
/// apply the entry.
const GRACE: Duration = Duration::from_secs(10);
/// For this long after a quarantine, only connected voters are waited for, because clients repeat
/// the failing commands.
const REPEATS: Duration = Duration::from_secs(60);
const ASK_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A poison entry at which apply waits for the other servers' agreement.
pub(crate) struct PoisonCase {
    pub(super) index: LogIndex,
    /// The rolling hash after the entry without the commands that fail.
    pub(super) hash: [u8; 32],
    /// Raft IDs; two sets while the membership changes.
    pub(super) voters: Vec<Vec<RaftId>>,
    pub(super) left_out: BTreeSet<String>,
    /// Dropped if the server must stop instead.
    pub(super) agreed: oneshot::Sender<()>,
}

/// Index and hash of the last case.
type Proposal = watch::Sender<Option<(LogIndex, [u8; 32])>>;

/// Decides this server's cases and answers for those of others, until the server stops.
pub(crate) async fn run(server: ServerHandle, cases: mpsc::Receiver<PoisonCase>) {
    let proposal = Proposal::default();
    let mut requests = server.node.requests(Topic::Quarantine);
    let answers = async {
        while let Some(request) = requests.recv().await {
            answer(&server, &proposal, request).await;
        }
    };
    let both = async { tokio::join!(answers, decide(&server, &proposal, cases)) };
    server.stop.run_until_cancelled(both).await;
}

async fn answer(server: &ServerHandle, proposal: &Proposal, request: PeerRequest) {
    let Ok(index) = decode_question(request.payload.clone()) else { return };
    let result = if server.store.checkpoint().applied.is_some_and(|id| id.index >= index) {
        server.store.hash_at(index).await.ok().flatten().map(EntryResult::Applied)
    } else {
        proposal
            .borrow()
            .filter(|(at, _)| *at == index)
            .map(|(_, hash)| EntryResult::Proposed(hash))
    };
    request.answer(result.unwrap_or(EntryResult::Unknown).encode());
}

async fn decide(server: &ServerHandle, proposal: &Proposal, mut cases: mpsc::Receiver<PoisonCase>) {
    let count = metrics::counter!("rustchat_raft_poison_entries_total");
    let mut last: Option<Instant> = None;
    while let Some(case) = cases.recv().await {
        let index = case.index;
        tracing::warn!(index = index.0, "an entry cannot be applied: asking the other servers");
        proposal.send_replace(Some((index, case.hash)));
        let is_repeat = last.is_some_and(|last| last.elapsed() < REPEATS);
        if !agree(server, &case, is_repeat).await {
            tracing::error!(
                index = index.0,
                "another server has applied the entry: install its version"
            );
            proposal.send_replace(None);
            continue;
        }
        if case.agreed.send(()).is_err() {
            return;
        }
        last = Some(Instant::now());
        count.increment(1);
        let left_out = Vec::from_iter(case.left_out).join(", ");
        let text = format!("entry {index} of the log is quarantined, left out: {left_out}");
        tracing::error!(event = "raft.quarantine", index = index.0, "{text}");
        if !is_repeat {
            server.node.record_event(EventKind::Storage, false, text);
        }
        // A program without the bug must not find the entry: it would apply all of it.
        server.node.discard_log(index);
    }
}

/// Asks until the answers suffice. Returns whether the commands may be left out.
async fn agree(server: &ServerHandle, case: &PoisonCase, is_repeat: bool) -> bool {
    let begin = Instant::now();
    loop {
        let connected = server.node.request_peers();
        let asked = connected.clone().into_iter().map(|raft_id| async move {
            let question = encode_question(case.index);
            let answer =
                server.node.ask(raft_id.node_id(), Topic::Quarantine, question, ASK_TIMEOUT).await;
            Some((raft_id, EntryResult::decode(answer.ok()?).ok()?))
        });
        let mut results: BTreeMap<_, _> = join_all(asked).await.into_iter().flatten().collect();
        results.insert(server.node.raft_id(), EntryResult::Proposed(case.hash));
        let is_awaited = |id| begin.elapsed() < GRACE && (!is_repeat || connected.contains(&id));
        if let Some(agreed) = verdict(case.hash, &case.voters, &results, is_awaited) {
            return agreed;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// `None` while too few servers have a result.
fn verdict(
    hash: [u8; 32],
    voters: &[Vec<RaftId>],
    results: &BTreeMap<RaftId, EntryResult>,
    is_awaited: impl Fn(RaftId) -> bool,
) -> Option<bool> {
    if results.values().any(|result| matches!(result, EntryResult::Applied(_))) {
        return Some(results.values().any(|result| *result == EntryResult::Applied(hash)));
    }
    let agrees = |id: &RaftId| results.get(id) == Some(&EntryResult::Proposed(hash));
    let suffice = |voters: &Vec<RaftId>| {
        voters.iter().filter(|id| agrees(id)).count() > voters.len() / 2
            && voters.iter().all(|id| agrees(id) || !is_awaited(*id))
    };
    voters.iter().all(suffice).then_some(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use EntryResult::{Applied, Proposed, Unknown};

    #[test]
    fn a_majority_decides_unless_a_server_has_applied_the_entry() {
        let own = [1; 32];
        let other = [2; 32];
        for (second, third, at_once, later) in [
            (Proposed(own), Proposed(own), Some(true), Some(true)),
            (Proposed(own), Unknown, None, Some(true)),
            (Proposed(other), Unknown, None, None),
            (Applied(own), Unknown, Some(true), Some(true)),
            (Proposed(own), Applied(other), Some(false), Some(false)),
        ] {
            let sent = [Proposed(own), second, third].map(|one| EntryResult::decode(one.encode()));
            let results = (1..).map(RaftId).zip(sent.map(Result::unwrap)).collect();
            let voters = [[1, 2, 3].map(RaftId).to_vec()];
            let found = [true, false].map(|all| verdict(own, &voters, &results, |_| all));
            assert_eq!(found, [at_once, later], "{results:?}");
        }
    }
}
