//! The queue of items in front of the log, and how batches are taken from it.

use super::errors::SubmitError;
use bytes::Bytes;
use rustchat_chat::limits;
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

pub(super) struct Proposal {
    pub item: Bytes,
    pub messages: usize,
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
    pub(super) async fn first(&mut self) -> Option<Proposal> {
        match self.leftover.take() {
            Some(proposal) => Some(proposal),
            None => self.queue.recv().await,
        }
    }

    /// Undoes [`Queue::first`].
    pub(super) fn put_back(&mut self, first: Proposal) {
        self.leftover = Some(first);
    }

    /// Takes `first` and the queued proposals that fit into the same entry.
    pub(super) fn gather(&mut self, first: Proposal) -> Vec<Proposal> {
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

    /// Like `gather`, but a small batch collects more items until its `turn` has come.
    pub(super) async fn fill(
        &mut self,
        first: Proposal,
        turn: impl Future<Output = ()>,
    ) -> Vec<Proposal> {
        let mut batch = EntryBuilder::of(first);
        let mut turn = pin!(turn);
        loop {
            self.add(&mut batch);
            if batch.messages >= limits::SMALL_ENTRY_MESSAGES || self.leftover.is_some() {
                return batch.items;
            }
            tokio::select! {
                () = &mut turn => return batch.items,
                next = self.queue.recv() => match next {
                    Some(next) => self.leftover = batch.push(next),
                    None => return batch.items,
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
