//! Monitors free disk space. New messages are refused while some space is left, so that the log,
//! votes and tables can still be written.

use crate::poller::Poller;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

/// Bounds of the reserve, in bytes; between them it is a twentieth of the disk. The minimum covers
/// what is still written while messages are refused: the log until its next purge, the tables'
/// journal, and tables being merged. More than the maximum is never needed.
const MIN_RESERVE: u64 = 64 << 20;
const MAX_RESERVE: u64 = 1 << 30;
/// The reserve is at most this fraction (a quarter) of the disk, so that small disks stay usable.
const SMALL: u64 = 4;
/// The most bytes of the spare file: enough to rewrite a file of long values.
const SPARE: u64 = 32 << 20;
/// For a while, a new byte is in the log, in the tables' journal and in a table.
pub const COPIES_ON_DISK: u64 = 3;
/// With more free space than this many reserves, the disk is checked less often.
const PLENTY: u64 = 4;
/// Check intervals with plenty of free space and with little.
const SLOW_POLL: Duration = Duration::from_millis(500);
const FAST_POLL: Duration = Duration::from_millis(20);

/// Size and free space of a disk, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    /// Available to this user.
    pub free: u64,
    pub total: u64,
}

/// The writes that a disk still takes. The numbers are part of the protocol between servers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskSpace {
    #[default]
    Enough = 1,
    /// No new messages: the remaining space is reserved for what keeps the cluster running.
    Reserve = 2,
    /// The reserve is nearly used up, or a server has no space for what it has missed.
    Spent = 3,
}

impl DiskSpace {
    /// Decodes another server's value; unknown numbers count as `Enough`.
    pub const fn of_number(number: u32) -> Self {
        match number {
            2 => Self::Reserve,
            3 => Self::Spent,
            _ => Self::Enough,
        }
    }
}

impl From<rustix::fs::StatVfs> for Disk {
    fn from(stat: rustix::fs::StatVfs) -> Self {
        Self { free: stat.f_bavail * stat.f_frsize, total: stat.f_blocks * stat.f_frsize }
    }
}

impl Disk {
    /// Measures the disk that holds `path`; `None` if the system does not report it.
    pub fn of(path: &Path) -> Option<Self> {
        rustix::fs::statvfs(path).ok().map(Self::from)
    }

    /// Whether the disk that holds `path` has used up its reserve.
    pub fn is_spent(path: &Path) -> bool {
        Self::of(path).is_some_and(|disk| disk.space(DiskSpace::Spent) == DiskSpace::Spent)
    }

    /// Bytes that new messages must leave free.
    pub fn reserve(&self) -> u64 {
        (self.total / 20).clamp(MIN_RESERVE, MAX_RESERVE).min(self.total / SMALL)
    }

    /// Bytes that files may take. They leave twice the reserve free, so texts outlast them.
    pub fn file_space(&self) -> u64 {
        self.free.saturating_sub(2 * self.reserve())
    }

    /// Bytes that backups, snapshots and moves leave free. More than the reserve, so that messages
    /// go on. Less than uploads leave, so that copies fit on a disk that those have filled.
    pub fn kept_from_copies(&self) -> u64 {
        self.reserve() + self.reserve() / 2
    }

    /// Bytes that a server holds in a file. Too few to make room for new messages.
    pub(crate) fn spare(&self) -> u64 {
        (self.reserve() / 2).min(SPARE)
    }

    /// Bytes that a store needs to free the space of deleted files.
    pub fn working_space(&self) -> u64 {
        self.spare() / 4
    }

    /// Whether too little is free to run a store.
    pub fn is_exhausted(&self) -> bool {
        self.free < self.working_space() / 2
    }

    /// The current level, given the previous one. Returning to a better level takes an eighth of
    /// the reserve more, so that the level does not flap.
    pub fn space(&self, before: DiskSpace) -> DiskSpace {
        let reserve = self.reserve();
        let margin = |past: DiskSpace, part: u64| if before >= past { reserve / part } else { 0 };
        if self.free < reserve / 4 + margin(DiskSpace::Spent, 8) {
            DiskSpace::Spent
        } else if self.free < reserve + margin(DiskSpace::Reserve, 8) {
            DiskSpace::Reserve
        } else {
            DiskSpace::Enough
        }
    }
}

/// Measures a disk periodically.
pub(super) struct Gauge {
    seen: Arc<SeenDisk>,
    poller: Poller,
}

#[derive(Default)]
struct SeenDisk {
    free: AtomicU64,
    total: AtomicU64,
    space: AtomicU64,
    was_spent: AtomicBool,
    /// Keeps an older measurement from replacing a newer one.
    measuring: parking_lot::Mutex<()>,
}

impl Gauge {
    /// Measures the disk that holds `path` until closed.
    pub(super) fn start(path: &Path) -> std::io::Result<Self> {
        let seen = Arc::new(SeenDisk::default());
        seen.refresh(path);
        let theirs = Arc::clone(&seen);
        let path = path.to_owned();
        Ok(Self { seen, poller: Poller::start("disk", move || theirs.refresh(&path))? })
    }

    /// Measures now, after a bulk write. Its next part may arrive before the periodic measurement,
    /// and must not be admitted into space that is already taken.
    pub(super) fn refresh(&self, path: &Path) {
        self.seen.refresh(path);
    }

    /// Ends the periodic measurements, and forgets the last one.
    #[cfg(test)]
    pub(super) fn forget(&self) {
        self.close();
        self.seen.total.store(0, Ordering::Relaxed);
    }

    /// The last measurement; does not block.
    pub(super) fn disk(&self) -> Disk {
        let read = |value: &AtomicU64| value.load(Ordering::Relaxed);
        Disk { free: read(&self.seen.free), total: read(&self.seen.total) }
    }

    /// The last level; does not block.
    pub(super) fn space(&self) -> DiskSpace {
        DiskSpace::of_number(self.seen.space.load(Ordering::Relaxed) as u32)
    }

    /// Whether any measurement has found the reserve used up.
    pub(super) fn was_spent(&self) -> bool {
        self.seen.was_spent.load(Ordering::Relaxed)
    }

    pub(super) fn close(&self) {
        self.poller.close();
    }
}

impl SeenDisk {
    /// Measures once and returns the time until the next measurement.
    fn refresh(&self, path: &Path) -> Duration {
        let _measuring = self.measuring.lock();
        let Some(disk) = Disk::of(path).filter(|disk| disk.total > 0) else {
            return SLOW_POLL;
        };
        let before = DiskSpace::of_number(self.space.load(Ordering::Relaxed) as u32);
        self.free.store(disk.free, Ordering::Relaxed);
        self.total.store(disk.total, Ordering::Relaxed);
        let space = disk.space(before);
        self.space.store(space as u64, Ordering::Relaxed);
        self.was_spent.fetch_or(space == DiskSpace::Spent, Ordering::Relaxed);
        if disk.free > PLENTY * disk.reserve() { SLOW_POLL } else { FAST_POLL }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn the_reserve_has_sane_bounds() {
        let reserve = |total| Disk { free: 0, total: total * MIB }.reserve() / MIB;
        assert_eq!([24, 100, 1000, 10_240, 1 << 20].map(reserve), [6, 25, 64, 512, 1024]);
    }

    #[test]
    fn space_comes_back_only_with_a_margin() {
        let space = |free, before| Disk { free: free * MIB, total: 1000 * MIB }.space(before);
        let enough = DiskSpace::Enough;
        let reserve = DiskSpace::Reserve;
        let spent = DiskSpace::Spent;
        assert_eq!(
            [64, 63, 16, 15].map(|free| space(free, enough)),
            [enough, reserve, reserve, spent]
        );
        assert_eq!([71, 72].map(|free| space(free, reserve)), [reserve, enough]);
        assert_eq!(
            [23, 24, 71, 72].map(|free| space(free, spent)),
            [spent, reserve, reserve, enough]
        );
    }

    #[test]
    fn a_disk_is_measured_until_the_gauge_is_closed() {
        let temp = tempfile::tempdir().unwrap();
        let gauge = Gauge::start(temp.path()).unwrap();
        let disk = gauge.disk();
        assert!(disk.total > 0 && disk.free <= disk.total);
        assert_eq!(gauge.space(), disk.space(DiskSpace::Enough));
        gauge.close();
        gauge.close();
    }
}
