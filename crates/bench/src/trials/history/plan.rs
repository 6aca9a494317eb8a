//! The parameters and bounds of the history job.

use rustchat_client_core::Finding;

#[derive(Clone, Debug)]
pub struct HistoryPlan {
    /// Messages to store before the second measurement; at least 10.
    pub stored: u64,
    /// Users, half of them writers and half of them readers; at least 2.
    pub users: u32,
    /// Messages in each stream.
    pub messages: u64,
    /// Pages of old messages to read.
    pub pages: u32,
    /// Bytes of a body; at least 17.
    pub size: usize,
    /// Limit for unacknowledged messages in the stream.
    pub window: u64,
    /// How to find the cluster: all servers, ordered by node ID.
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    /// The limits that the results must meet.
    pub bounds: HistoryBounds,
}

/// The limits that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct HistoryBounds {
    /// Highest 99th percentile of the time for a page, in milliseconds.
    pub max_page_p99_ms: Option<f64>,
    /// Longest time until a killed follower is ready again, in seconds.
    pub max_restart_s: Option<f64>,
    /// Most memory of any server at any time, in MiB.
    pub max_resident_mib: Option<f64>,
    /// Lowest ratio of the stream's rate with the history to that without.
    pub min_ratio: Option<f64>,
}
