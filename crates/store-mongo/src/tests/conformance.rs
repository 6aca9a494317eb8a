//! Runs the suite for all stores on MongoDB.

use crate::testing::Database;
use async_trait::async_trait;
use rustchat_store::conformance::Backend;
use rustchat_store::{Store, conformance_suite};
use rustchat_testing::late_proxy::LateProxy;
use std::sync::Arc;

#[async_trait]
impl Backend for Database {
    async fn open(&self) -> Arc<dyn Store> {
        Arc::new(self.open_patiently().await)
    }
}

/// A database behind a connection that delivers writes late, repeatedly and out of order.
struct Disturbed {
    database: Database,
    line: LateProxy,
}

impl Disturbed {
    fn new() -> Self {
        let (database, line) = Database::behind_proxy();
        line.disturb(1);
        Self { database, line }
    }
}

#[async_trait]
impl Backend for Disturbed {
    async fn open(&self) -> Arc<dyn Store> {
        Arc::new(self.database.open_patiently().await)
    }

    fn restarting(&self) {
        self.line.again(1);
    }

    fn calm(&self) -> bool {
        self.line.calm();
        true
    }
}

conformance_suite! {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs a MongoDB server: tests/all"]
    mod in_mongo = super::Database::fresh();
}

conformance_suite! {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs a MongoDB server: tests/all"]
    mod in_mongo_on_a_disturbed_line = super::Disturbed::new();
}
