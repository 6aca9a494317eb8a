//! Measures how much of the database's disk is left.

use super::db::{Db, database_name};
use super::fields::number;
use mongodb::bson::{Document, doc};
use rustchat_chat::limits::STORE_ATTEMPT;
use rustchat_store::StoreError;
use rustchat_store::disk::Disk;
use rustchat_store::location::{DatabaseLocation, DatabaseSpace};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// With fewer free bytes, MongoDB builds no index, so a server cannot begin a database.
const MONGODB_NEEDS: u64 = 500 << 20;
/// Files cannot fill this many bytes between two of the rarer measurements.
const PLENTY: u64 = 1 << 30;
/// Intervals with plenty of free space and with little.
const POLL_INTERVAL: (Duration, Duration) = (Duration::from_secs(10), Duration::from_secs(1));

/// `None` if the database does not report its disk.
#[derive(Clone, Copy, Default)]
pub(super) struct Space {
    pub for_files: Option<u64>,
    pub usable: Option<Disk>,
}

impl Space {
    /// Counts written bytes until the next measurement. A snapshot can fill a disk before that.
    pub(super) const fn take(&mut self, bytes: u64) {
        if let Some(disk) = &mut self.usable {
            disk.free = disk.free.saturating_sub(bytes);
        }
    }
}

/// Runs until it is dropped.
pub(super) async fn measure(db: Arc<Db>, space: watch::Sender<Space>) {
    loop {
        if let Some(stats) = stats(&db.database).await {
            space.send_replace(Space {
                for_files: file_space_in(&stats),
                usable: usable_in(&stats),
            });
        }
        let is_tight = space.borrow().for_files.is_some_and(|bytes| bytes < PLENTY);
        sleep(if is_tight { POLL_INTERVAL.1 } else { POLL_INTERVAL.0 }).await;
    }
}

/// Measures once; `None` if the database does not report its disk.
///
/// # Errors
/// The URL is invalid.
pub(crate) async fn disk_space(
    location: &DatabaseLocation,
) -> Result<Option<DatabaseSpace>, StoreError> {
    let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
    let Some(own) = stats(&db.database).await else { return Ok(None) };
    let disk = match disk_in(&own) {
        Some(disk) => Some(disk),
        // A database that does not exist yet reports no disk.
        None => stats(&db.database.client().database("admin")).await.as_ref().and_then(disk_in),
    };
    let data_bytes = number(&own, "dataSize").unwrap_or(0);
    Ok(disk.map(|disk| DatabaseSpace { disk, data_bytes }))
}

/// Not repeated: a failure here must not count as one of the database.
async fn stats(database: &mongodb::Database) -> Option<Document> {
    let ask = database.run_command(doc! { "dbStats": 1, "freeStorage": 1 });
    timeout(STORE_ATTEMPT, ask).await.ok()?.ok()
}

fn whole_disk_in(stats: &Document) -> Option<Disk> {
    let total = number(stats, "fsTotalSize").filter(|total| *total > 0)?;
    Some(Disk { free: total.saturating_sub(number(stats, "fsUsedSize")?), total })
}

fn disk_in(stats: &Document) -> Option<Disk> {
    whole_disk_in(stats).map(|disk| Disk { free: disk.free.saturating_sub(MONGODB_NEEDS), ..disk })
}

/// Leaves MongoDB at most half of the free space, since the log must go on while it can write.
fn usable_in(stats: &Document) -> Option<Disk> {
    let disk = whole_disk_in(stats)?;
    let free = disk.free - MONGODB_NEEDS.min(disk.free / 2);
    Some(Disk { free: free.saturating_add(number(stats, "freeStorageSize").unwrap_or(0)), ..disk })
}

/// MongoDB keeps the space of removed documents for new ones. It counts as free, unless the disk
/// itself is down to its reserve.
fn file_space_in(stats: &Document) -> Option<u64> {
    let disk = disk_in(stats)?;
    if disk.free <= disk.reserve() {
        return Some(0);
    }
    let kept = number(stats, "freeStorageSize").unwrap_or(0);
    Some(Disk { free: disk.free.saturating_add(kept), ..disk }.file_space())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_space_of_removed_documents_is_free_for_files() {
        const MIB: f64 = (1 << 20) as f64;
        // The reserve is 100 MiB.
        let space = |used: f64, kept: f64| {
            let stats = doc! {
                "fsTotalSize": 2000.0 * MIB, "fsUsedSize": used * MIB, "freeStorageSize": kept * MIB,
            };
            file_space_in(&stats).map(|bytes| bytes >> 20)
        };
        assert_eq!(space(1000.0, 0.0), Some(300));
        assert_eq!(space(1350.0, 0.0), Some(0));
        assert_eq!(space(1350.0, 500.0), Some(450));
        assert_eq!(space(1400.0, 500.0), Some(0));
        assert_eq!(file_space_in(&doc! { "fsTotalSize": 0, "fsUsedSize": 0 }), None);
        assert_eq!(file_space_in(&doc! { "ok": 1 }), None);
    }
}
