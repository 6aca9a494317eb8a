//! Temporary databases on the MongoDB server that the tests use.

use super::{DatabaseLocation, Mongo, open_with};
use crate::db::Db;
use crate::fields::NODE;
use mongodb::bson::Document;
pub(crate) use mongodb::bson::doc;
use mongodb::options::ClientOptions;
use rustchat_chat::ids::NodeId;
use rustchat_store::StoreError;
use rustchat_testing::late_proxy::LateProxy;
use rustchat_testing::mongod;

/// Number of attempts to open a store over a disturbed connection.
const TRIES: u32 = 20;

/// A test's own database. It remains until the server ends, unless it is removed.
pub(crate) struct Database {
    pub(crate) url: String,
}

impl Database {
    pub(crate) fn fresh() -> Self {
        Self { url: mongod::fresh_database("store") }
    }

    /// An empty database, and the proxy in front of it.
    pub(crate) fn behind_proxy() -> (Self, LateProxy) {
        let url = mongod::fresh_database("late");
        let line = LateProxy::start(mongod::host_of(&url));
        (Self { url: mongod::through_proxy(&url, line.address()) }, line)
    }

    /// The location of a node's data.
    pub(crate) fn location(&self, node_id: NodeId) -> DatabaseLocation {
        DatabaseLocation {
            url: self.url.clone(),
            cluster_name: "test".into(),
            cluster: None,
            node_id,
        }
    }

    pub(crate) async fn open(&self, node_id: NodeId) -> Result<Mongo, StoreError> {
        let options = Db::parse(&self.url).await?;
        open_with(Db::new(options, "")?, &self.location(node_id)).await
    }

    /// Opens the store of server 1. Like a server, it tries again while the database is
    /// unavailable.
    pub(crate) async fn open_patiently(&self) -> Mongo {
        for _ in 0..TRIES {
            match self.open(NodeId(1)).await {
                Err(StoreError::Unavailable(_)) => {}
                store => return store.unwrap_or_else(|why| panic!("{}: {why}", self.url)),
            }
        }
        panic!("{} could not be opened in {TRIES} tries", self.url)
    }

    /// Drops the database. Many of them make a server slow.
    pub(crate) async fn remove(self) {
        let client = mongodb::Client::with_uri_str(&self.url).await.unwrap();
        client.default_database().unwrap().drop().await.unwrap();
    }

    /// Deletes all documents. Much faster than a new database, whose indexes are files to create.
    pub(crate) async fn clear(&self) {
        let client = mongodb::Client::with_uri_str(&self.url).await.unwrap();
        let database = client.default_database().unwrap();
        for name in database.list_collection_names().await.unwrap() {
            database.collection::<Document>(&name).delete_many(doc! {}).await.unwrap();
        }
    }

    /// Marks the owner's process as ended. A later process detects this by itself where it can see
    /// the earlier one.
    pub(crate) async fn declare_free(&self) {
        let client = mongodb::Client::with_uri_str(&self.url).await.unwrap();
        let node = client.default_database().unwrap().collection::<Document>(NODE);
        node.update_one(doc! {}, doc! { "$set": { "released": true } }).await.unwrap();
    }

    /// Deletes a document or changes fields of it, as an administrator with a shell might.
    pub(crate) async fn edit(&self, collection: &str, filter: Document, change: Option<Document>) {
        let client = mongodb::Client::with_uri_str(&self.url).await.unwrap();
        let collection = client.default_database().unwrap().collection::<Document>(collection);
        let count = match change {
            Some(fields) => {
                let update = doc! { "$set": fields };
                collection.update_one(filter, update).await.unwrap().modified_count
            }
            None => collection.delete_one(filter).await.unwrap().deleted_count,
        };
        assert_eq!(count, 1);
    }

    /// Opens the store with other driver options.
    pub(crate) async fn open_with(
        &self,
        change: impl FnOnce(&mut ClientOptions),
    ) -> Result<Mongo, StoreError> {
        let mut options = Db::parse(&self.url).await?;
        change(&mut options);
        open_with(Db::new(options, "")?, &self.location(NodeId(1))).await
    }
}
