//! Waits for a condition that must come true.

use std::time::Duration;
use tokio::time::sleep;

/// Waits until `problem` finds none, and fails with the last one after `limit`.
pub(crate) async fn until(limit: Duration, mut problem: impl AsyncFnMut() -> Option<String>) {
    let begin = tokio::time::Instant::now();
    while let Some(problem) = problem().await {
        ensure!(begin.elapsed() < limit, "after {limit:?}: {problem}");
        sleep((begin.elapsed() / 5).clamp(Duration::from_millis(400), Duration::from_secs(5)))
            .await;
    }
}
