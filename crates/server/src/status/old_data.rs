//! Tracks the data that a restore, a recovery or a rejoin has left beside this server's. No
//! deletion reaches it, so administrators must know about it.

use crate::config::{ServerConfig, StoreSpec};
use crate::open_store::database_location;
use parking_lot::Mutex;
use rustchat_os::threads::spawn_blocking;
use rustchat_store::driver::DatabaseDriver;
use rustchat_store::location::DatabaseLocation;
use rustchat_store::{StoreError, embedded};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const DIRECTORY_INTERVAL: Duration = Duration::from_secs(2);
/// Longer, because each look opens a connection.
const DATABASE_INTERVAL: Duration = Duration::from_secs(15);

pub(crate) struct OldData {
    /// `None` for a store that the server was given.
    location: Option<Location>,
    found: Mutex<Vec<String>>,
}

#[derive(Clone)]
enum Location {
    Directory(PathBuf),
    Database(&'static dyn DatabaseDriver, DatabaseLocation),
}

impl OldData {
    pub(crate) fn of(config: &ServerConfig) -> Self {
        let location = match &config.store {
            StoreSpec::Open(_) => None,
            StoreSpec::Embedded => Some(Location::Directory(config.data.clone())),
            StoreSpec::Mongo { url, driver } => {
                Some(Location::Database(*driver, database_location(config, url)))
            }
        };
        Self { location, found: Mutex::default() }
    }

    /// The directories or collections that the last look has found.
    pub(crate) fn names(&self) -> Vec<String> {
        self.found.lock().clone()
    }

    /// A sentence for the answer to a scrub; empty if there is no old data.
    pub(crate) async fn warning(&self) -> String {
        match self.look().await {
            Err(_) => ". Data that was moved aside cannot be listed, and may have it".to_owned(),
            Ok(found) if found.is_empty() => String::new(),
            Ok(found) => format!(
                ". Data that was moved aside may still have it: delete {} once the cluster is \
                 healthy and has a new backup",
                found.join(", ")
            ),
        }
    }

    async fn look(&self) -> Result<Vec<String>, StoreError> {
        let found = match self.location.clone() {
            None => Vec::new(),
            Some(Location::Directory(dir)) => {
                let listed = spawn_blocking(move || embedded::list_aside(&dir)).await;
                listed.map_err(io::Error::other)??
            }
            Some(Location::Database(driver, location)) => driver.list_aside(&location).await?,
        };
        self.found.lock().clone_from(&found);
        Ok(found)
    }
}

/// Keeps the names current until there are none: no old data appears while a store is open.
pub(crate) async fn watch(old_data: Arc<OldData>) {
    let interval = match old_data.location {
        Some(Location::Database(..)) => DATABASE_INTERVAL,
        _ => DIRECTORY_INTERVAL,
    };
    while !old_data.look().await.is_ok_and(|found| found.is_empty()) {
        sleep(interval).await;
    }
}
