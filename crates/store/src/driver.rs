//! Opens and manages the databases of an external store. The binary passes its driver to the server,
//! so the server is compiled the same way with and without MongoDB.

use crate::check::StoppedStore;
use crate::error::StoreError;
use crate::location::{DatabaseLocation, DatabaseSpace};
use crate::store::Store;
use async_trait::async_trait;
use std::sync::Arc;

/// Operations on a node's database as a whole. They fail with `Unavailable` if the database does not
/// answer, and with `NotOurs` if it belongs to another process, node or cluster.
#[async_trait]
pub trait DatabaseDriver: Send + Sync {
    /// Opens the database, or creates it.
    async fn open(&self, location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError>;

    /// Opens a database that this process has used and closed before.
    async fn reopen(&self, location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError>;

    /// Opens the database of a stopped server read-only. Blocks.
    fn open_stopped(
        &self,
        location: &DatabaseLocation,
    ) -> Result<Box<dyn StoppedStore>, StoreError>;

    /// Whether a new node can be created in the database.
    async fn is_empty(&self, location: &DatabaseLocation) -> Result<bool, StoreError>;

    /// Renames the node's data, and returns the new name. Returns `None` if there was no data.
    async fn move_aside(&self, location: &DatabaseLocation) -> Result<Option<String>, StoreError>;

    /// Copies the node's data, and returns the name of the copy.
    async fn copy_aside(&self, location: &DatabaseLocation) -> Result<String, StoreError>;

    /// Lists the data that was moved or copied aside.
    async fn list_aside(&self, location: &DatabaseLocation) -> Result<Vec<String>, StoreError>;

    /// Measures the database's disk. Returns `None` if the database does not report it.
    async fn disk_space(
        &self,
        location: &DatabaseLocation,
    ) -> Result<Option<DatabaseSpace>, StoreError>;

    /// Deletes the database.
    async fn remove(&self, location: &DatabaseLocation) -> Result<(), StoreError>;
}
