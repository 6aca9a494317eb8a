//! Nodes whose stores are MongoDB databases, each named after a directory.

use rustchat_chat::ids::NodeId;
use rustchat_store::Store;
use rustchat_store::driver::DatabaseDriver;
use rustchat_store_mongo::DatabaseLocation;
use rustchat_store_mongo::driver::MongoDriver;
use rustchat_testing::mongod;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::sync::Arc;

fn location(node_id: NodeId, dir: &Path) -> DatabaseLocation {
    let name = format!("raft_{:016x}", xxhash_rust::xxh3::xxh3_64(dir.as_os_str().as_bytes()));
    let url = mongod::in_database(mongod::mongo_uri(), &name);
    DatabaseLocation { url, cluster_name: "test".into(), cluster: None, node_id }
}

#[expect(clippy::disallowed_methods, reason = "it opens a real database")]
pub(super) fn open(node_id: NodeId, dir: &Path) -> Arc<dyn Store> {
    let location = location(node_id, dir);
    let opened = tokio::task::block_in_place(|| {
        tokio::runtime::Handle::current().block_on(MongoDriver.open(&location))
    });
    opened.unwrap()
}

pub(super) async fn remove(node_id: NodeId, dir: &Path) {
    MongoDriver.remove(&location(node_id, dir)).await.unwrap();
}
