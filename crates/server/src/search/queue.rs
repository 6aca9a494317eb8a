//! Limits the searches that run at a time. The others wait their turn, and none is rejected: a
//! session has only one search, so the limit on sessions bounds the queue.

use parking_lot::Mutex;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

#[derive(Debug)]
pub(super) struct SearchQueue {
    all: Arc<Semaphore>,
    /// Of the users who have a search, running or waiting.
    by_user: Mutex<BTreeMap<UserId, Weak<Semaphore>>>,
}

/// The permission to run one search. Dropping it lets the next one start.
pub(super) struct Turn {
    _permits: [OwnedSemaphorePermit; 2],
}

impl Default for SearchQueue {
    fn default() -> Self {
        Self { all: Arc::new(Semaphore::new(limits::SEARCHES)), by_user: Mutex::default() }
    }
}

impl SearchQueue {
    /// Resolves when a search of this user may run. Never to `None`, since no semaphore is closed.
    pub(super) fn turn(&self, user: UserId) -> impl Future<Output = Option<Turn>> + use<> {
        let own = self.semaphore_of(user);
        let all = Arc::clone(&self.all);
        async move {
            // In this order, a user's many searches wait without holding up those of others.
            let own = own.acquire_owned().await.ok()?;
            let shared = all.acquire_owned().await.ok()?;
            Some(Turn { _permits: [own, shared] })
        }
    }

    fn semaphore_of(&self, user: UserId) -> Arc<Semaphore> {
        let mut by_user = self.by_user.lock();
        by_user.retain(|_, semaphore| semaphore.strong_count() > 0);
        by_user.get(&user).and_then(Weak::upgrade).unwrap_or_else(|| {
            let semaphore = Arc::new(Semaphore::new(limits::USER_SEARCHES));
            by_user.insert(user, Arc::downgrade(&semaphore));
            semaphore
        })
    }

    /// Resolves when no search runs.
    pub(super) async fn idle(&self) {
        let all = u32::try_from(limits::SEARCHES).unwrap_or(u32::MAX);
        drop(self.all.acquire_many(all).await);
    }
}
