//! Durable storage of a server: log, vote, applied state and history.
//!
//! Start at [`Store`], the sum of one trait for each job. [`embedded`] implements them in a
//! directory, and `rustchat-store-mongo` in a database. The other modules work on any store: they
//! carry out deletions, retention and sharding, keep a [`search_index`], and [`check`] a stopped
//! server's data. With the feature `testing`, `memory` is a store for tests, and `conformance` the suite for all stores.

mod change_index;
pub mod changes;
pub mod check;
#[cfg(any(test, feature = "testing"))]
pub mod conformance;
pub mod damage;
pub mod deletions;
pub mod disk;
pub mod driver;
mod edits;
pub mod embedded;
mod error;
mod files;
pub mod format;
mod history;
mod history_row;
mod identity;
mod late_writes;
mod lifecycle;
pub mod location;
mod log;
#[cfg(any(test, feature = "testing"))]
pub mod memory;
mod pages;
mod poller;
pub mod received;
pub mod repair;
mod replies;
mod retention;
#[cfg(any(test, feature = "testing"))]
pub mod samples;
pub mod search_index;
pub mod shards;
mod snapshots;
mod state;
mod store;
pub mod tables;
pub mod transfer;
mod upkeep;

pub use deletions::{clear_deleted, keeps_deleted_text};
pub use edits::{is_edit_of, last_edit, reactions, with_last_texts};
pub use error::{Corruption, StoreError, unreadable};
pub use history::{ChangePosition, HistoryPosition, HistoryStore, Lookup, Matches};
pub use identity::Identity;
pub use late_writes::Recheck;
pub use lifecycle::Lifecycle;
pub use location::NO_MONGODB;
pub use log::{LogStore, OnDurable, follows};
pub use pages::{readable_page, reliable_page};
pub use replies::{REPLIES_PER_READ, replies};
pub use retention::{Removals, Sweeper};
pub use rustchat_wire::record;
pub use snapshots::{SnapshotPage, SnapshotStore};
pub use state::StateStore;
pub use store::Store;
pub use upkeep::{Cleared, Extent, HistoryPin, Remains, Removal, Upkeep, UpkeepStore};

/// Brings all methods into scope, for a backend that is not behind `dyn Store`.
pub mod prelude {
    pub use crate::{
        HistoryStore as _, Lifecycle as _, LogStore as _, SnapshotStore as _, StateStore as _,
        UpkeepStore as _,
    };
}
