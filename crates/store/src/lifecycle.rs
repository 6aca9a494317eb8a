//! The part of a store that concerns it as a whole, from opening to closing.

use super::disk::{Disk, DiskSpace};
use super::{Identity, StoreError};
use async_trait::async_trait;

/// Whose data a store has, and whether it can still be used.
#[async_trait]
pub trait Lifecycle: Send + Sync + 'static {
    /// The backend, as status shows it: `embedded` or `mongodb`.
    fn kind(&self) -> &'static str;

    /// The name that messages use for the disk or database that holds the data.
    fn medium(&self) -> &'static str {
        "database"
    }

    fn identity(&self) -> Identity;

    /// Replaces the identity; durable on return.
    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError>;

    /// Resolves when the store itself detects a fatal error (another process took over the data,
    /// the database does not answer). Never resolves for stores that only fail when called.
    async fn failed(&self) -> StoreError {
        std::future::pending().await
    }

    /// The last measurement of the disk that holds the data; `None` if the data is not on this
    /// machine. Does not block.
    fn disk(&self) -> Option<(Disk, DiskSpace)> {
        None
    }

    /// Whether that disk has run out of space since the store was opened. An error does not tell:
    /// after a write fails in the background, the next ones only report that one has failed.
    fn ran_out_of_space(&self) -> bool {
        false
    }

    /// Frees this much of the space that the store holds for a full disk. Returns false, and frees
    /// nothing, if it holds less.
    fn draw_spare(&self, _bytes: u64) -> bool {
        false
    }

    /// The space that the data can grow into, also on another machine; `None` if that is unknown.
    /// Does not block.
    fn usable_disk(&self) -> Option<Disk> {
        self.disk().map(|(disk, _)| disk)
    }

    /// The bytes that files may still take, as last measured; `None` if that is unknown. Does not
    /// block.
    fn file_space(&self) -> Option<u64> {
        self.disk().map(|(disk, _)| disk.file_space())
    }

    /// Whether this process still owns the data. A store that another process can take over returns
    /// false if its lease was not renewed in time. Checked before every answer to another server.
    fn owns_data(&self) -> bool {
        true
    }

    /// Makes everything durable and stops the store's own threads.
    async fn close(&self) -> Result<(), StoreError>;
}
