//! Identity and failures of the store in memory.

use super::{Memory, unavailable};
use crate::{Identity, Lifecycle, StoreError};
use async_trait::async_trait;

#[async_trait]
impl Lifecycle for Memory {
    fn kind(&self) -> &'static str {
        "memory"
    }

    fn identity(&self) -> Identity {
        self.lock().identity
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.durable(|inner| inner.identity = identity).await
    }

    async fn failed(&self) -> StoreError {
        let mut now = self.unavailable.subscribe();
        // The sender lives as long as the store, so this cannot fail.
        drop(now.wait_for(|unavailable| *unavailable).await);
        unavailable()
    }

    fn owns_data(&self) -> bool {
        !self.lock().taken_over
    }

    async fn close(&self) -> Result<(), StoreError> {
        Ok(())
    }
}
