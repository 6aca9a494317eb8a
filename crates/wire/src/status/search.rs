//! The search index in a server's status.

use crate::convert::conversion;
use crate::pb;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchIndexStatus {
    /// The size of its files.
    pub bytes: u64,
    /// Messages that a search has to read from the store.
    pub unindexed: u64,
    /// Why the index cannot grow, for people; empty if it can.
    pub obstacle: String,
}

conversion!(struct SearchIndexStatus = pb::SearchIndexStatus { bytes, unindexed, obstacle });
