//! Runs the suite for all stores on MongoDB.

use crate::testing::Database;
use async_trait::async_trait;
use rustchat_store::conformance::Backend;
use rustchat_store::{Store, conformance_suite};
use std::sync::Arc;

#[async_trait]
impl Backend for Database {
    async fn open(&self) -> Arc<dyn Store> {
        Arc::new(self.open_patiently().await)
    }
}

conformance_suite! {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs a MongoDB server: tests/all"]
    mod in_mongo = super::Database::fresh();
}
