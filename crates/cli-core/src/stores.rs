//! The stores that this binary was built with.

use rustchat_store::check::{self, DataLocation, StoppedStore, Survey};
use rustchat_store::driver::DatabaseDriver;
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
