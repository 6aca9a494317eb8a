//! The parameters and bounds of the failover job.

use rustchat_client_core::Finding;

#[derive(Clone, Debug)]
pub struct FailoverPlan {
    /// How many times the leader is killed.
    pub kills: u32,
    /// How many times leadership is transferred.
    pub planned: u32,
    /// Messages due per second.
    pub per_second: u32,
    /// Bytes of a body; at least 17.
    pub size: usize,
    /// How to find the cluster: all servers, ordered by node ID.
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    /// The limits that the results must meet.
    pub bounds: FailoverBounds,
}

/// The limits that the results must meet. Every message must be received exactly once in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct FailoverBounds {
    /// Highest median of the time from a kill to the next new acknowledgement, in seconds.
    pub max_median_s: Option<f64>,
    /// Longest such time, in seconds.
    pub max_longest_s: Option<f64>,
    /// Longest time without an acknowledgement during a leadership transfer, in milliseconds.
    pub max_pause_ms: Option<f64>,
}
