//! Retention and quotas in a server's status.

use crate::convert::conversion;
use crate::pb;

/// How much space the messages take, and their limits. A limit of 0 is not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SpaceStatus {
    /// Bytes of all messages, as limits count them.
    pub bytes: u64,
    pub max_bytes: u64,
    pub max_age_s: u64,
    /// Rooms with a retention of their own.
    pub rooms_with_retention: u64,
    /// Messages that retention has removed since the cluster was founded.
    pub removed: u64,
    /// Bytes for each user without a quota of their own.
    pub quota: u64,
    /// Users who have used 90% of their quota or more.
    pub users_near_quota: u64,
    /// For how many seconds this server's store has had text that is to be removed; 0: it has none.
    pub removal_lag_s: u64,
}

conversion!(struct SpaceStatus = pb::SpaceStatus {
    bytes,
    max_bytes,
    max_age_s,
    rooms_with_retention,
    removed,
    quota,
    users_near_quota,
    removal_lag_s,
});
