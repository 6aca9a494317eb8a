//! Replaces `mongo` in a program that was built without the feature `mongodb`: every function
//! fails, with an error that says what to do.

pub(crate) use super::location::DatabaseLocation;

use super::check::StoppedStore;
use super::{NO_MONGODB, Store, StoreError};
use std::future::{Ready, ready};
use std::sync::Arc;

type Refusal<T> = Ready<Result<T, StoreError>>;

fn refusal() -> StoreError {
    StoreError::NotOurs(NO_MONGODB.to_owned())
}

pub(crate) fn open(_: &DatabaseLocation) -> Refusal<Arc<dyn Store>> {
    ready(Err(refusal()))
}

pub(crate) fn reopen(_: &DatabaseLocation) -> Refusal<Arc<dyn Store>> {
    ready(Err(refusal()))
}

pub(crate) fn is_empty(_: &DatabaseLocation) -> Refusal<bool> {
    ready(Err(refusal()))
}

pub(crate) fn move_aside(_: &DatabaseLocation) -> Refusal<Option<String>> {
    ready(Err(refusal()))
}

pub(crate) fn copy_aside(_: &DatabaseLocation) -> Refusal<String> {
    ready(Err(refusal()))
}

pub(crate) fn list_aside(_: &DatabaseLocation) -> Refusal<Vec<String>> {
    ready(Err(refusal()))
}

pub(crate) fn remove(_: &DatabaseLocation) -> Refusal<()> {
    ready(Err(refusal()))
}

pub(super) fn open_stopped(_: &DatabaseLocation) -> Result<Box<dyn StoppedStore>, StoreError> {
    Err(refusal())
}
