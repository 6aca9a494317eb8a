//! The lease on the database: its periodic renewal, the numbers of the owner's writes, and the
//! first fatal error, which all parts of the store share.

use super::db::Db;
use super::fields::{NODE, NODE_KEY, int};
use mongodb::bson::{Document, doc};
use parking_lot::Mutex;
use rustchat_chat::limits::{STORE_LEASE, STORE_LEASE_RENEWAL};
use rustchat_store::StoreError;
use rustix::time::{ClockId, clock_gettime};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The first fatal error of the store; cheap to clone.
#[derive(Clone)]
pub(super) struct FatalError {
    first: Arc<watch::Sender<Option<StoreError>>>,
    closed: CancellationToken,
}

impl FatalError {
    pub(super) fn new(closed: CancellationToken) -> Self {
        Self { first: Arc::new(watch::Sender::new(None)), closed }
    }

    /// Records a fatal error, if it is the first, and returns it.
    pub(super) fn note(&self, error: StoreError) -> StoreError {
        self.first.send_if_modified(|first| {
            let is_first = first.is_none();
            // When this process reopens the database, the closed store's late writes are rejected
            // as if another process had taken over.
            if is_first && !self.closed.is_cancelled() {
                tracing::error!(%error, "the store has stopped");
            }
            if is_first {
                *first = Some(error.clone());
            }
            is_first
        });
        error
    }

    /// Returns the first error, if there was one.
    pub(super) fn check(&self) -> Result<(), StoreError> {
        self.first.borrow().clone().map_or(Ok(()), Err)
    }

    pub(super) async fn wait(&self) -> StoreError {
        let mut seen = self.first.subscribe();
        match seen.wait_for(Option::is_some).await {
            Ok(first) => first.clone().unwrap_or_else(closed_error),
            Err(_) => closed_error(),
        }
    }
}

fn closed_error() -> StoreError {
    StoreError::Io(std::io::Error::other("the store is closed"))
}

/// The value of `beat` after a clean shutdown: higher than that of any late renewal.
pub(super) const LAST_RENEWAL: u64 = 1 << 40;

/// Low bits of a write number, which count the writes of one owner: enough for 30 years at 1000 a
/// second.
const COUNT_BITS: u32 = 40;

/// The number below the first write of an owner.
pub(super) const fn first_of(epoch: u64) -> u64 {
    epoch << COUNT_BITS
}

/// The epoch of the owner that made a write.
pub(super) const fn epoch_of(number: u64) -> u64 {
    number >> COUNT_BITS
}

/// The lease of the process that owns the database.
pub(super) struct Lease {
    /// The epoch of this owner, which every write names.
    pub(super) epoch: u64,
    /// The number of the latest write.
    latest: AtomicU64,
    renewed: Mutex<BootTime>,
}

/// A time since boot. Unlike `Instant` it includes time spent in suspend, after which another
/// process may own the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BootTime(Duration);

#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

impl BootTime {
    pub(super) fn now() -> Self {
        // Neither part is negative, because the clock starts at boot.
        let now = clock_gettime(CLOCK);
        let seconds = now.tv_sec.unsigned_abs();
        let nanos = now.tv_nsec.unsigned_abs();
        Self(Duration::from_secs(seconds) + Duration::from_nanos(nanos))
    }

    fn elapsed(self) -> Duration {
        Self::now().0.saturating_sub(self.0)
    }
}

impl Lease {
    pub(super) const fn new(epoch: u64, renewed: BootTime) -> Self {
        let latest = AtomicU64::new(first_of(epoch));
        Self { epoch, latest, renewed: Mutex::new(renewed) }
    }

    /// Returns the next write number, higher than all earlier ones.
    pub(super) fn number(&self) -> u64 {
        self.latest.fetch_add(1, Ordering::Relaxed) + 1
    }

    /// Extends the lease: the database confirmed the ownership in answer to a command sent at
    /// `asked`.
    fn renew(&self, asked: BootTime) {
        let mut renewed = self.renewed.lock();
        *renewed = asked.max(*renewed);
    }

    /// Whether the lease is valid, so that no other process can have taken over yet.
    pub(super) fn is_valid(&self) -> bool {
        self.renewed.lock().elapsed() < STORE_LEASE
    }

    /// Renews the lease for the `count`th time and writes `hints` with it.
    async fn request_renewal(
        &self,
        db: &Db,
        count: u64,
        hints: Document,
    ) -> Result<(), StoreError> {
        let asked = BootTime::now();
        let own =
            doc! { "_id": NODE_KEY, "epoch": int(self.epoch), "beat": { "$lte": int(count) } };
        let mut fields = hints;
        fields.insert("beat", int(count));
        let statement = doc! { "q": own, "u": { "$set": fields } };
        let matched = db.update(NODE, vec![statement]).await?.matched;
        self.renewed_by(db, matched, asked)
    }

    pub(super) fn renewed_by(
        &self,
        db: &Db,
        matched: u64,
        asked: BootTime,
    ) -> Result<(), StoreError> {
        if matched == 0 {
            return Err(taken_over(db.name()));
        }
        self.renew(asked);
        Ok(())
    }
}

/// The error for a process that no longer owns the data.
pub(super) fn taken_over(name: &str) -> StoreError {
    StoreError::NotOurs(format!(
        "another rustchat process has taken database {name} over: only one may use it"
    ))
}

/// Renews the lease until `closed`; `hints` returns fields to write with each renewal.
pub(super) async fn renew_loop(
    db: Arc<Db>,
    lease: Arc<Lease>,
    fatal: FatalError,
    closed: CancellationToken,
    hints: impl Fn() -> Document + Send,
) {
    let mut ticks = tokio::time::interval(STORE_LEASE_RENEWAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    for count in 1.. {
        tokio::select! {
            () = closed.cancelled() => return,
            _ = ticks.tick() => {}
        }
        if let Err(error) = lease.request_renewal(&db, count, hints()).await {
            drop(fatal.note(error));
            return;
        }
    }
}
