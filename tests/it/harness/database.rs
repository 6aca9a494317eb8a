//! Reads a server's database with the driver alone, like a person with a shell.

use super::node::Node;
use mongodb::Client;
use mongodb::bson::{Document, doc};
use tokio::runtime::Runtime;

pub struct Documents {
    runtime: Runtime,
    database: mongodb::Database,
}

impl Documents {
    /// The database of a server that stores its data in one.
    pub fn of(node: &Node) -> Self {
        let url = node.store().unwrap_or_else(|| panic!("server {} has no database", node.node_id));
        let runtime = Runtime::new().unwrap();
        let client = runtime.block_on(Client::with_uri_str(url)).unwrap();
        let database = client.default_database().expect("the URL names a database");
        Self { runtime, database }
    }

    /// The documents that match `filter`, sorted by `_id`.
    pub fn find(&self, collection: &str, filter: Document) -> Vec<Document> {
        use futures::TryStreamExt as _;
        let collection = self.database.collection::<Document>(collection);
        self.runtime.block_on(async {
            let found = collection.find(filter).sort(doc! { "_id": 1 }).await.unwrap();
            found.try_collect().await.unwrap()
        })
    }

    /// The only document of a collection.
    #[track_caller]
    pub fn only(&self, collection: &str) -> Document {
        let mut all = self.find(collection, doc! {});
        assert_eq!(all.len(), 1, "{collection}: {all:?}");
        all.remove(0)
    }

    /// The names of all collections, sorted.
    pub fn collections(&self) -> Vec<String> {
        let mut names = self.runtime.block_on(async {
            let names = self.database.list_collection_names().await;
            names.unwrap()
        });
        names.sort();
        names
    }

    pub fn empty(&self, collection: &str) {
        self.delete(collection, doc! {});
    }

    pub fn delete(&self, collection: &str, filter: Document) {
        let collection = self.database.collection::<Document>(collection);
        self.runtime.block_on(async { collection.delete_many(filter).await }).unwrap();
    }

    pub fn unset(&self, collection: &str, filter: Document, field: &str) {
        let collection = self.database.collection::<Document>(collection);
        let change = ::mongodb::bson::doc! { "$unset": { field: "" } };
        self.runtime.block_on(async { collection.update_many(filter, change).await }).unwrap();
    }

    pub fn drop_all(&self) {
        self.runtime.block_on(async { self.database.drop().await }).unwrap();
    }
}
