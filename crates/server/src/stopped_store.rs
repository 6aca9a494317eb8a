//! Reads the data of a stopped server, in either store, without changing it.

use crate::mongo;
use rustchat_store::check::{self, DataLocation, StoppedStore, Survey};
use rustchat_store::{StoreError, embedded};

/// Blocks.
///
/// # Errors
/// `NotOurs` if a process uses the data or there is none, `Corrupt` if it cannot be read, and
/// `Unavailable` if a database does not answer.
pub fn open(location: &DataLocation) -> Result<Box<dyn StoppedStore>, StoreError> {
    match location {
        DataLocation::Directory(dir) => Ok(Box::new(embedded::open_stopped(dir)?)),
        DataLocation::Database(database) => mongo::open_stopped(database),
    }
}

/// Opens the data and surveys it. Blocks.
///
/// # Errors
/// As [`open`].
pub fn survey(location: &DataLocation) -> Result<Survey, StoreError> {
    check::survey(&*open(location)?)
}
