//! The signal to stop the node. Only the first reason is kept. If the store is unavailable,
//! leadership is transferred first: openraft cannot do that after it has seen an error, so errors
//! are held back until then.

use super::errors::StopReason;
use rustchat_store::StoreError;
use std::io;
use std::sync::Arc;
use tokio::sync::watch;

/// Holds the reason to stop; cheap to clone.
#[derive(Clone, Debug)]
pub(super) struct StopSignal {
    reason: Arc<watch::Sender<Option<StopReason>>>,
    ended: Arc<watch::Sender<bool>>,
}

impl StopSignal {
    pub(super) fn new() -> Self {
        Self { reason: Arc::default(), ended: Arc::default() }
    }

    /// Stops the node. Has no effect if it is stopping already.
    pub(super) fn stop(&self, reason: StopReason) {
        self.reason.send_if_modified(|current| {
            let first = current.is_none();
            if first {
                tracing::info!(%reason, "the server stops");
                *current = Some(reason);
            }
            first
        });
    }

    /// Stops the node because of its store, and converts the error for openraft.
    pub(super) fn stop_for_store(&self, error: StoreError) -> io::Error {
        self.stop(StopReason::from(&error));
        match error {
            StoreError::Io(error) => error,
            other => io::Error::other(other),
        }
    }

    /// Like [`StopSignal::stop_for_store`], for callers that may wait: if the store is unavailable,
    /// the error is returned only when openraft may end.
    pub(super) async fn stop_for_store_and_wait(&self, error: StoreError) -> io::Error {
        let waits = matches!(error, StoreError::Unavailable(_));
        let error = self.stop_for_store(error);
        if waits {
            self.wait_for_end().await;
        }
        error
    }

    /// Waits for [`StopSignal::end`].
    pub(super) async fn wait_for_end(&self) {
        // An error means that no handle is left to call it.
        drop(self.ended.subscribe().wait_for(|over| *over).await);
    }

    /// Fails if the store was found unavailable. The store is not used again even if it answers
    /// again, because it may have been reopened by then.
    ///
    /// # Errors
    /// The store was found unavailable.
    pub(super) fn check_store(&self) -> io::Result<()> {
        match &*self.reason.borrow() {
            Some(StopReason::Unavailable(text)) => Err(io::Error::other(text.clone())),
            _ => Ok(()),
        }
    }

    /// Lets openraft end, after leadership was transferred if possible. Nothing is written after
    /// this.
    pub(super) fn end(&self) {
        self.ended.send_replace(true);
    }

    /// Whether [`StopSignal::end`] was called.
    pub(super) fn has_ended(&self) -> bool {
        *self.ended.borrow()
    }

    pub(super) fn reason(&self) -> Option<StopReason> {
        self.reason.borrow().clone()
    }

    /// Waits until there is a reason to stop.
    pub(super) async fn wait(&self) -> StopReason {
        let mut seen = self.reason.subscribe();
        match seen.wait_for(Option::is_some).await {
            Ok(reason) => reason.clone().unwrap_or(StopReason::Shutdown),
            Err(_) => StopReason::Shutdown,
        }
    }
}
