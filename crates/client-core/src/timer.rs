//! Waits for a time that may not be set.

use tokio::time::{Instant, sleep_until};

/// Resolves at `time`, or never if there is none.
pub(super) async fn until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}
