//! Batches queued items into log entries. A follower forwards the same queue to the leader. No
//! timer delays a batch: it gets whatever is queued when the next entry can be written.

use super::conditions::Conditions;
use super::consensus::{Consensus, Leader};
use super::errors::SubmitError;
use super::peers::{CallError, Mesh};
use super::stop::StopSignal;
use super::timing::Timing;
use super::type_config::{LogData, ProposalResponder};
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{Batch, Forward, ForwardedItem, decode_forward_answer};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// Deadline for the leader to queue forwarded items. After it they are lost.
const FORWARD_TIME: Duration = Duration::from_secs(5);
/// Delay before items are offered again to a leader that did not accept them.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);
const MAX_IN_FLIGHT: u32 = limits::ENTRIES_IN_FLIGHT as u32;

struct Proposal {
    item: Bytes,
    messages: usize,
    _permit: OwnedSemaphorePermit,
}

/// The sending end of the queue in front of the log; cheap to clone.
#[derive(Clone)]
pub(super) struct Proposals {
    queue: mpsc::Sender<Proposal>,
    free_bytes: Arc<Semaphore>,
}

/// The receiving end of the queue.
pub(super) struct Queue {
    queue: mpsc::Receiver<Proposal>,
    /// A proposal that did not fit into the last entry.
    leftover: Option<Proposal>,
}

/// A queue for at most `limits::PROPOSALS` items and `limits::PROPOSAL_BYTES` bytes.
pub(super) fn queue() -> (Proposals, Queue) {
    let (send, receive) = mpsc::channel(limits::PROPOSALS);
    let free_bytes = Arc::new(Semaphore::new(limits::PROPOSAL_BYTES));
    (Proposals { queue: send, free_bytes }, Queue { queue: receive, leftover: None })
}

/// An item's share of the queue's byte limit, in permits.
fn cost(item: &Bytes) -> u32 {
    let cost = item.len().clamp(1, limits::PROPOSAL_BYTES);
    u32::try_from(cost).unwrap_or(u32::MAX)
}

/// Proposals for one log entry.
struct EntryBuilder {
    items: Vec<Proposal>,
    messages: usize,
    bytes: usize,
}

impl EntryBuilder {
    fn of(first: Proposal) -> Self {
        Self { messages: first.messages, bytes: first.item.len(), items: vec![first] }
    }

    /// Adds a proposal, or returns it if it does not fit.
    fn push(&mut self, next: Proposal) -> Option<Proposal> {
        let messages = self.messages + next.messages;
        let bytes = self.bytes + next.item.len();
        if messages > limits::ENTRY_MESSAGES || bytes > limits::ENTRY_BYTES {
            return Some(next);
        }
        self.messages = messages;
        self.bytes = bytes;
        self.items.push(next);
        None
    }
}

impl Proposals {
    /// Queues an item that was submitted on this node.
    ///
    /// # Errors
    /// [`SubmitError::Busy`] or [`SubmitError::Stopped`].
    pub(super) fn submit(&self, item: Bytes, messages: usize) -> Result<(), SubmitError> {
        let permit = Arc::clone(&self.free_bytes).try_acquire_many_owned(cost(&item));
        let permit = permit.map_err(|_| SubmitError::Busy)?;
        self.queue.try_send(Proposal { item, messages, _permit: permit }).map_err(|e| match e {
            mpsc::error::TrySendError::Full(_) => SubmitError::Busy,
            mpsc::error::TrySendError::Closed(_) => SubmitError::Stopped,
        })
    }

    /// Queues a forwarded item as soon as there is space; false when the node has stopped.
    pub(super) async fn wait_and_submit(&self, item: Bytes, messages: usize) -> bool {
        let permit = Arc::clone(&self.free_bytes).acquire_many_owned(cost(&item)).await;
        let Ok(permit) = permit else { return false };
        self.queue.send(Proposal { item, messages, _permit: permit }).await.is_ok()
    }
}

impl Queue {
    async fn first(&mut self) -> Option<Proposal> {
        match self.leftover.take() {
            Some(proposal) => Some(proposal),
            None => self.queue.recv().await,
        }
    }

    /// Takes `first` and the queued proposals that fit into the same entry.
    fn gather(&mut self, first: Proposal) -> Vec<Proposal> {
        let mut batch = EntryBuilder::of(first);
        self.add(&mut batch);
        batch.items
    }

    /// Adds queued proposals as long as they fit.
    fn add(&mut self, batch: &mut EntryBuilder) {
        while self.leftover.is_none()
            && let Ok(next) = self.queue.try_recv()
        {
            self.leftover = batch.push(next);
        }
    }

    /// Like `gather`, but a small batch waits for more items while other entries are in flight, as
    /// Nagle's algorithm (RFC 896) does with segments.
    async fn fill(&mut self, first: Proposal, in_flight: &Semaphore) -> Vec<Proposal> {
        let mut batch = EntryBuilder::of(first);
        let mut idle = pin!(in_flight.acquire_many(MAX_IN_FLIGHT));
        loop {
            self.add(&mut batch);
            if batch.messages >= limits::SMALL_ENTRY_MESSAGES || self.leftover.is_some() {
                return batch.items;
            }
            tokio::select! {
                _ = &mut idle => return batch.items,
                next = self.queue.recv() => match next {
                    Some(next) => self.leftover = batch.push(next),
                    None => return batch.items,
                }
            }
        }
    }
}

/// Batches or forwards queued items for as long as the node runs.
pub(super) async fn run(
    mut queue: Queue,
    consensus: Arc<Consensus>,
    conditions: Arc<Conditions>,
    commits: Timing,
    stop: StopSignal,
) {
    let in_flight = Arc::new(Semaphore::new(limits::ENTRIES_IN_FLIGHT));
    let mut at_ms = 0;
    while let Some(first) = queue.first().await {
        if stop.reason().is_some() {
            // Queued items are lost; their submitters retry.
            return;
        }
        match consensus.leader() {
            Leader::ThisNode => {
                let batch = queue.fill(first, &in_flight).await;
                let Ok(permit) = Arc::clone(&in_flight).acquire_owned().await else { return };
                at_ms = next_time(&consensus, &conditions, at_ms);
                let items = batch.into_iter().map(|p| p.item).collect();
                let data = LogData(Batch { at_ms, items }.encode());
                let Some(raft) = consensus.raft() else { continue };
                if raft
                    .write(data)
                    .responder(ProposalResponder::new(permit, commits.begin()))
                    .await
                    .is_err()
                {
                    return;
                }
            }
            Leader::NotReady => {
                queue.leftover = Some(first);
                wait_for_own_entry(&consensus).await;
            }
            Leader::Other(node_id) => {
                let batch = queue.gather(first);
                forward(&consensus, node_id, batch).await;
            }
            // Dropped: the submitters retry.
            Leader::None => drop(queue.gather(first)),
        }
    }
}

/// Sends one message at a time. This keeps the items in order, and batches grow while the leader is
/// slow.
async fn forward(consensus: &Consensus, node_id: NodeId, batch: Vec<Proposal>) {
    let Some(mesh) = consensus.mesh() else { return };
    let item = |p: Proposal| ForwardedItem {
        bytes: p.item,
        messages: u32::try_from(p.messages).unwrap_or(u32::MAX),
    };
    let payload = Forward { items: batch.into_iter().map(item).collect() }.encode();
    let ask = || forwarded(mesh.clone(), node_id, payload.clone());
    if let Err(error) =
        retry_while_leading(|| consensus.leader() == Leader::Other(node_id), ask).await
    {
        tracing::debug!(seat = node_id.0, %error, "the leader may not have received some items");
    }
}

/// Returns whether the leader accepted the items. An unreadable answer counts as a lost one.
async fn forwarded(mesh: Mesh, node_id: NodeId, payload: Bytes) -> Result<bool, CallError> {
    let answer = mesh.call(node_id, MessageKind::Forward, payload, FORWARD_TIME).await?;
    decode_forward_answer(answer).map_err(|_| CallError::Lost)
}

/// Retries until the items are accepted, for as long as that server leads. This server may learn
/// the result of an election before the new leader does, which accepts nothing until then. Dropping
/// the items would delay them: their submitters see no further change of leader, so they do not
/// retry soon.
async fn retry_while_leading<F: Future<Output = Result<bool, CallError>>>(
    leads: impl Fn() -> bool,
    mut ask: impl FnMut() -> F,
) -> Result<(), CallError> {
    while !ask().await? {
        tokio::time::sleep(RETRY_INTERVAL).await;
        if !leads() {
            return Err(CallError::NotConnected);
        }
    }
    Ok(())
}

/// The time for the next entry, later than that of every earlier entry.
fn next_time(consensus: &Consensus, conditions: &Conditions, last_ms: u64) -> u64 {
    let before = last_ms.max(consensus.applied.facts().time_ms);
    conditions.time().now_ms().max(before.saturating_add(1))
}

async fn wait_for_own_entry(consensus: &Consensus) {
    let applied = consensus.applied.wait(consensus.applied.next_index());
    drop(tokio::time::timeout(Duration::from_millis(50), applied).await);
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::ready;

    #[test]
    fn an_entry_takes_what_is_queued_within_its_limits() {
        let (send, mut queue) = queue();
        for _ in 0..10 {
            send.submit(Bytes::from_static(b"x"), 100).unwrap();
        }
        let first = queue.queue.try_recv().unwrap();
        assert_eq!(queue.gather(first).len(), limits::ENTRY_MESSAGES / 100);
        assert!(queue.leftover.is_some(), "what did not fit is kept for the next one");
        let first = queue.leftover.take().unwrap();
        assert_eq!(queue.gather(first).len(), 5);
    }

    #[tokio::test]
    async fn forwarding_is_retried_until_the_new_leader_accepts() {
        let mut asked = 0;
        let ask = || {
            asked += 1;
            ready(Ok(asked == 3))
        };
        assert_eq!(retry_while_leading(|| true, ask).await, Ok(()));
        assert_eq!(asked, 3);
        let left = retry_while_leading(|| false, || ready(Ok(false))).await;
        assert_eq!(left, Err(CallError::NotConnected), "it leads no longer");
        let lost = retry_while_leading(|| true, || ready(Err(CallError::Lost))).await;
        assert_eq!(lost, Err(CallError::Lost));
    }

    #[test]
    fn a_full_queue_says_busy() {
        let (send, queue) = queue();
        let item = Bytes::from(vec![0; limits::PROPOSAL_BYTES / 4]);
        for _ in 0..4 {
            send.submit(item.clone(), 1).unwrap();
        }
        assert_eq!(send.submit(item.clone(), 1), Err(SubmitError::Busy));
        drop(queue);
        assert_eq!(send.submit(Bytes::new(), 1), Err(SubmitError::Stopped));
    }
}
