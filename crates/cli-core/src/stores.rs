//! The stores that this binary was built with.

use crate::config::Nodes;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_store::check::{self, DataLocation, StoppedStore, Survey};
use rustchat_store::driver::DatabaseDriver;
use rustchat_store::location::DatabaseLocation;
use rustchat_store::{StoreError, embedded};

/// Returns the MongoDB driver.
///
/// # Errors
/// `NotOurs` if this binary was built without the feature `mongodb`.
pub fn mongo() -> Result<&'static dyn DatabaseDriver, StoreError> {
    #[cfg(feature = "mongodb")]
    return Ok(&rustchat_store_mongo::driver::MongoDriver);
    #[cfg(not(feature = "mongodb"))]
    return Err(StoreError::NotOurs(rustchat_store::NO_MONGODB.to_owned()));
}

/// Whether a server would find no data at this URL. It may be running.
///
/// # Errors
/// The database does not answer, or rejects the login.
pub async fn is_database_empty(
    url: String,
    nodes: &Nodes,
    node_id: NodeId,
) -> Result<bool, StoreError> {
    let cluster_name = nodes.cluster.clone();
    let cluster = nodes.cluster_id.map(ClusterId);
    mongo()?.is_empty(&DatabaseLocation { url, cluster_name, cluster, node_id }).await
}

/// Opens the data of a stopped server read-only. Blocks.
///
/// # Errors
/// `NotOurs` if a process uses the data or there is none, `Corrupt` if it cannot be read, and
/// `Unavailable` if a database does not answer.
pub fn open_stopped(location: &DataLocation) -> Result<Box<dyn StoppedStore>, StoreError> {
    match location {
        DataLocation::Directory(dir) => Ok(Box::new(embedded::open_stopped(dir)?)),
        DataLocation::Database(database) => mongo()?.open_stopped(database),
    }
}

/// Opens the data and surveys it. Blocks.
///
/// # Errors
/// As [`open_stopped`].
pub fn survey(location: &DataLocation) -> Result<Survey, StoreError> {
    check::survey(&*open_stopped(location)?)
}
