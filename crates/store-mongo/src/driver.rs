//! MongoDB as a [`DatabaseDriver`].

use crate::{aside, disk, inspect, open, reopen};
use async_trait::async_trait;
use rustchat_store::check::StoppedStore;
use rustchat_store::driver::DatabaseDriver;
use rustchat_store::location::{DatabaseLocation, DatabaseSpace};
use rustchat_store::{Store, StoreError};
use std::sync::Arc;

pub struct MongoDriver;

#[async_trait]
impl DatabaseDriver for MongoDriver {
    async fn open(&self, location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
        open(location).await
    }

    async fn reopen(&self, location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
        reopen(location).await
    }

    fn open_stopped(
        &self,
        location: &DatabaseLocation,
    ) -> Result<Box<dyn StoppedStore>, StoreError> {
        inspect::open_stopped(location)
    }

    async fn is_empty(&self, location: &DatabaseLocation) -> Result<bool, StoreError> {
        aside::is_empty(location).await
    }

    async fn move_aside(&self, location: &DatabaseLocation) -> Result<Option<String>, StoreError> {
        aside::move_aside(location).await
    }

    async fn copy_aside(&self, location: &DatabaseLocation) -> Result<String, StoreError> {
        aside::copy_aside(location).await
    }

    async fn list_aside(&self, location: &DatabaseLocation) -> Result<Vec<String>, StoreError> {
        aside::list_aside(location).await
    }

    async fn disk_space(
        &self,
        location: &DatabaseLocation,
    ) -> Result<Option<DatabaseSpace>, StoreError> {
        disk::disk_space(location).await
    }

    async fn remove(&self, location: &DatabaseLocation) -> Result<(), StoreError> {
        aside::remove(location).await
    }
}
