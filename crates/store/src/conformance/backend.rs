//! A kind of store, as the suite sees it.

use crate::Store;
use crate::memory::Memory;
use async_trait::async_trait;
use std::sync::Arc;

/// Keeps the data of server 1 across restarts. Each case gets an empty one.
#[async_trait]
pub trait Backend: Sync {
    async fn open(&self) -> Arc<dyn Store>;

    async fn reopen(&self, store: Arc<dyn Store>) -> Arc<dyn Store> {
        store.close().await.unwrap();
        drop(store);
        self.open().await
    }
}

#[async_trait]
impl Backend for Arc<Memory> {
    async fn open(&self) -> Arc<dyn Store> {
        Self::clone(self)
    }
}
