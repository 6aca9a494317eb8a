//! Group commit for the log: appends that arrive during a sync share the next one.
//!
//! `raft-log` groups only what it can dequeue within a few microseconds. On a slow disk, its queue
//! would grow faster than it drains.

use super::records::SyncCallback;
use crate::poller::Waker;
use parking_lot::Mutex;
use raft_log::Callback as _;
use std::io;
use std::sync::{Arc, OnceLock};

#[derive(Default)]
struct State {
    running: usize,
    waiting: Vec<SyncCallback>,
}

/// The log must be locked from a call of a method until the returned sync is queued.
#[derive(Default)]
pub(super) struct SyncQueue {
    state: Mutex<State>,
    /// Woken when [`SyncQueue::begin_if_idle`] has a sync to return.
    pub waker: OnceLock<Waker>,
}

impl SyncQueue {
    pub(super) fn push(&self, done: SyncCallback) {
        self.state.lock().waiting.push(done);
    }

    /// Like [`SyncQueue::begin`], if a change waits and no sync is running.
    pub(super) fn begin_if_idle(self: &Arc<Self>) -> Option<SyncCallback> {
        let state = self.state.lock();
        let is_due = state.running == 0 && !state.waiting.is_empty();
        drop(state);
        is_due.then(|| self.begin())
    }

    /// The callback for a sync that covers all waiting changes.
    pub(super) fn begin(self: &Arc<Self>) -> SyncCallback {
        let mut state = self.state.lock();
        state.running += 1;
        let covered = std::mem::take(&mut state.waiting);
        let queue = Arc::clone(self);
        SyncCallback::new(move |result| {
            queue.on_synced();
            let copy = |error: &io::Error| io::Error::new(error.kind(), error.to_string());
            for done in covered {
                done.send(result.as_ref().copied().map_err(copy));
            }
        })
    }

    fn on_synced(&self) {
        let mut state = self.state.lock();
        state.running -= 1;
        if !state.waiting.is_empty()
            && let Some(waker) = self.waker.get()
        {
            waker.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn appends_during_a_sync_share_the_next_one_and_its_result() {
        let queue = Arc::new(SyncQueue::default());
        let results = Arc::new(Mutex::new(Vec::new()));
        let append = |number: u32| {
            let results = Arc::clone(&results);
            queue.push(SyncCallback::new(move |it| results.lock().push((number, it.is_ok()))));
            queue.begin_if_idle()
        };
        let first = append(1).unwrap();
        assert!(append(2).is_none() && append(3).is_none());
        first.send(Ok(()));
        assert_eq!(*results.lock(), [(1, true)]);
        // A sync thread that has died drops its callbacks.
        drop(queue.begin_if_idle().unwrap());
        assert_eq!(*results.lock(), [(1, true), (2, false), (3, false)]);
        assert!(queue.begin_if_idle().is_none());
    }
}
