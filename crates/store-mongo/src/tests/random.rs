//! Random lives of the store: its process ends between any two writes, and writes arrive late.

use crate::Mongo;
use crate::fields::CHUNK;
use crate::testing::{Database, doc};
use async_trait::async_trait;
use futures::TryStreamExt as _;
use mongodb::bson::Document;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::scripts::seeds;
use rustchat_store::Store;
use rustchat_store::conformance::random::{Rig, live, live_with_files};
use rustchat_testing::late_proxy::LateProxy;
use rustchat_testing::long::usual_or_long;
use rustchat_testing::mongod;
use std::sync::Arc;

struct Connected {
    database: Database,
    /// The store's own way to the database, if its writes can be late.
    proxied: Option<(Database, LateProxy)>,
    store: Option<Arc<Mongo>>,
}

impl Connected {
    fn line(&self) -> Option<&LateProxy> {
        self.proxied.as_ref().map(|(_, line)| line)
    }

    fn kill_after(&self, writes: u64) {
        self.store.as_ref().unwrap().tap().kill_after(writes);
    }
}

#[async_trait(?Send)]
impl Rig for Connected {
    async fn open(&mut self) -> Arc<dyn Store> {
        let database = self.proxied.as_ref().map_or(&self.database, |(database, _)| database);
        let store = Arc::new(database.open_patiently().await);
        self.store = Some(Arc::clone(&store));
        store
    }

    async fn crash(&mut self, store: Arc<dyn Store>, _: &mut StdRng) {
        self.kill_after(0);
        drop((store, self.store.take()));
        self.database.declare_free().await;
    }

    fn fail_after(&mut self, writes: u64) -> bool {
        // A process that has lost a write does not come back to life.
        if !self.store.as_ref().unwrap().tap().is_doomed() {
            self.kill_after(writes);
        }
        true
    }

    fn disturb(&mut self, rng: &mut StdRng) -> bool {
        let Some(line) = self.line() else { return false };
        match rng.random_range(0..4) {
            0 => line.disturb(rng.random()),
            _ => {
                line.calm();
                line.again(rng.random_range(0..3));
            }
        }
        true
    }

    fn calm(&mut self) {
        self.line().inspect(|line| line.calm());
    }

    async fn find_text(&mut self, texts: Vec<String>) -> Option<String> {
        let client = mongodb::Client::with_uri_str(&self.database.url).await.unwrap();
        let database = client.default_database().unwrap();
        for name in database.list_collection_names().await.unwrap() {
            let mut all = database.collection::<Document>(&name).find(doc! {}).await.unwrap();
            while let Some(document) = all.try_next().await.unwrap() {
                let chunk = document.get_binary_generic(CHUNK).cloned().unwrap_or_default();
                let document = format!("{document} {}", String::from_utf8_lossy(&chunk));
                if let Some(text) = texts.iter().find(|text| document.contains(*text)) {
                    return Some(format!("{text} in {name}: {document}"));
                }
            }
        }
        None
    }
}

fn lives(count: u64, has_late_writes: bool, live: impl AsyncFn(&mut dyn Rig, &mut StdRng)) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let database = Database::fresh();
    seeds(count, |rng| {
        let proxied = has_late_writes.then(|| {
            let line = LateProxy::start(mongod::host_of(&database.url));
            line.keep();
            (Database { url: mongod::through_proxy(&database.url, line.address()) }, line)
        });
        let database = Database { url: database.url.clone() };
        let mut rig = Connected { database, proxied, store: None };
        runtime.block_on(async {
            live(&mut rig, rng).await;
            rig.database.clear().await;
        });
    });
    runtime.block_on(database.remove());
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_store_survives_a_random_life() {
    lives(usual_or_long(4, 200), false, live);
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_store_survives_a_random_life_with_late_writes() {
    lives(usual_or_long(2, 100), true, live);
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_store_survives_a_life_with_files_and_late_writes() {
    lives(usual_or_long(2, 100), true, live_with_files);
}
