//! Keeps the last search for paging gaps, since anybody may poll a status.

use super::paging::PagingCheck;
use parking_lot::Mutex;
use rustchat_report::paging::Gap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A result is reused for this multiple of the time that it took. A small cluster's status is thus
/// current, and a large one spends about 2 % of a core on it.
const REUSE_FACTOR: u32 = 50;
const LONGEST_REUSE: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct GapCache(Mutex<Option<(Instant, Arc<[Gap]>)>>);

impl GapCache {
    pub(super) fn get(&self, check: PagingCheck<'_>) -> Arc<[Gap]> {
        let mut cached = self.0.lock();
        let start = Instant::now();
        cached.take_if(|(expiry, _)| *expiry <= start);
        let (_, gaps) = cached.get_or_insert_with(|| {
            let gaps = check.gaps(0).into();
            (start + (start.elapsed() * REUSE_FACTOR).min(LONGEST_REUSE), gaps)
        });
        Arc::clone(gaps)
    }
}
