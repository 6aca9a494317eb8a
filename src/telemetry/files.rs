//! Daily log files. The most recent ones are kept, and the current one can be reopened after it was
//! renamed or removed. The rolling files of `tracing_appender` cannot be given permissions.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tracing_appender::non_blocking::{NonBlocking, NonBlockingBuilder, WorkerGuard};

/// Maximum number of buffered lines. More are dropped, so that a slow disk does not slow the
/// program.
const WAITING_LINES: usize = 4096;

pub(super) struct Files {
    /// Buffers lines, which a background thread writes.
    pub lines: NonBlocking,
    /// Writes the buffered lines when dropped.
    pub guard: WorkerGuard,
    pub reopen: Reopen,
}

pub(super) struct Reopen {
    requested: Arc<AtomicBool>,
    lines: NonBlocking,
}

impl Reopen {
    /// Makes the writer reopen the file under its usual name.
    pub(super) fn now(&self) {
        self.requested.store(true, Ordering::Relaxed);
        // An empty write wakes the writer thread.
        drop(self.lines.clone().write(&[]));
    }
}

/// The files `NAME.DATE.log` in a directory. Dates are in UTC.
pub(super) struct Series {
    pub dir: PathBuf,
    pub name: String,
    /// Number of files that are kept.
    pub keep: usize,
    /// The permissions of a new file, before the umask.
    pub mode: u32,
}

impl Series {
    /// Opens the file of a day, and removes the oldest ones.
    fn open(&self, day: Date) -> io::Result<File> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.dir)?;
        let file =
            File::options().append(true).create(true).mode(self.mode).open(self.path(day))?;
        let entries = fs::read_dir(&self.dir).into_iter().flatten().flatten();
        let mut earlier: Vec<Date> =
            entries.filter_map(|entry| self.day_of(entry.file_name().to_str()?)).collect();
        earlier.retain(|other| *other < day);
        earlier.sort_unstable();
        for old in earlier.into_iter().rev().skip(self.keep.saturating_sub(1)) {
            // Another process may have removed it, and the next day tries again.
            drop(fs::remove_file(self.path(old)));
        }
        Ok(file)
    }

    fn path(&self, day: Date) -> PathBuf {
        self.dir.join(format!("{}.{day}.log", self.name))
    }

    fn day_of(&self, file: &str) -> Option<Date> {
        file.strip_prefix(&self.name)?.strip_prefix('.')?.strip_suffix(".log")?.parse().ok()
    }
}

impl Files {
    /// Opens today's file.
    ///
    /// # Errors
    /// If the directory or the file cannot be created.
    pub(super) fn open(series: Series) -> io::Result<Self> {
        let daily = Daily::open(series, today())?;
        let requested = Arc::clone(&daily.reopen);
        let waiting = NonBlockingBuilder::default().buffered_lines_limit(WAITING_LINES);
        let (lines, guard) = waiting.finish(daily);
        Ok(Self { reopen: Reopen { requested, lines: lines.clone() }, lines, guard })
    }
}

struct Daily {
    series: Series,
    day: Date,
    file: File,
    reopen: Arc<AtomicBool>,
}

impl Daily {
    fn open(series: Series, day: Date) -> io::Result<Self> {
        Ok(Self { file: series.open(day)?, series, day, reopen: Arc::default() })
    }

    /// The file for this day. If it cannot be opened, the old one continues.
    fn file(&mut self, today: Date) -> &File {
        let is_requested = self.reopen.swap(false, Ordering::Relaxed);
        if (is_requested || today != self.day)
            && let Ok(file) = self.series.open(today)
        {
            self.file = file;
            self.day = today;
        }
        &self.file
    }
}

impl Write for Daily {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file(today()).write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file(today()).flush()
    }
}

fn today() -> Date {
    Offset::UTC.to_datetime(Timestamp::now()).date()
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::civil::date;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn each_day_has_a_file_with_the_mode_and_only_old_ones_of_the_series_are_removed() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("n-10.2026-01-01.log"), "").unwrap();
        let series = Series { dir: dir.path().into(), name: "n-1".into(), keep: 2, mode: 0o600 };
        let mut daily = Daily::open(series, date(2026, 1, 1)).unwrap();
        for day in [1, 2, 3, 3] {
            write!(daily.file(date(2026, 1, day)), "{day}").unwrap();
        }
        let mut names: Vec<_> =
            fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        assert_eq!(names, ["n-1.2026-01-02.log", "n-1.2026-01-03.log", "n-10.2026-01-01.log"]);
        let newest = dir.path().join(&names[1]);
        assert_eq!(fs::read_to_string(&newest).unwrap(), "33");
        assert_eq!(fs::metadata(&newest).unwrap().permissions().mode() & 0o777, 0o600);
    }
}
