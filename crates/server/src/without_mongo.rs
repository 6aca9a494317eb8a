//! Replaces `mongo` in a program that was built without the feature `mongodb`: every function
//! fails, with an error that says what to do.

pub use rustchat_store::location::DatabaseLocation;

use rustchat_store::check::StoppedStore;
use rustchat_store::location::DatabaseSpace;
use rustchat_store::{NO_MONGODB, Store, StoreError};
use std::future::{Ready, ready};
use std::sync::Arc;

type Unsupported<T> = Ready<Result<T, StoreError>>;

fn refusal() -> StoreError {
    StoreError::NotOurs(NO_MONGODB.to_owned())
}

pub fn open(_: &DatabaseLocation) -> Unsupported<Arc<dyn Store>> {
    ready(Err(refusal()))
}

pub fn reopen(_: &DatabaseLocation) -> Unsupported<Arc<dyn Store>> {
    ready(Err(refusal()))
}

pub fn is_empty(_: &DatabaseLocation) -> Unsupported<bool> {
    ready(Err(refusal()))
}

pub fn move_aside(_: &DatabaseLocation) -> Unsupported<Option<String>> {
    ready(Err(refusal()))
}

pub fn copy_aside(_: &DatabaseLocation) -> Unsupported<String> {
    ready(Err(refusal()))
}

pub fn list_aside(_: &DatabaseLocation) -> Unsupported<Vec<String>> {
    ready(Err(refusal()))
}

pub fn disk_space(_: &DatabaseLocation) -> Unsupported<Option<DatabaseSpace>> {
    ready(Err(refusal()))
}

pub fn remove(_: &DatabaseLocation) -> Unsupported<()> {
    ready(Err(refusal()))
}

pub fn open_stopped(_: &DatabaseLocation) -> Result<Box<dyn StoppedStore>, StoreError> {
    Err(refusal())
}
