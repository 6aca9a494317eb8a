//! Daily log files. The most recent ones are kept, and the current one can be reopened after it was
//! renamed or removed.

use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tracing_appender::non_blocking::{NonBlocking, NonBlockingBuilder, WorkerGuard};
use tracing_appender::rolling::{Builder, RollingFileAppender, Rotation};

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

impl Files {
    /// Opens today's file in `dir` and keeps those of the last `keep` days.
    ///
    /// # Errors
    /// If the directory or the file cannot be created.
    pub(super) fn open(dir: &Path, name: &str, keep: usize) -> io::Result<Self> {
        // Created here, because the library prints an error to the terminal if the directory is
        // missing.
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        let requested = Arc::new(AtomicBool::new(false));
        let dir = dir.to_path_buf();
        let name = name.to_owned();
        let file = appender(&dir, &name, keep)?;
        let daily = Daily { dir, name, keep, file, reopen: Arc::clone(&requested) };
        let waiting = NonBlockingBuilder::default().buffered_lines_limit(WAITING_LINES);
        let (lines, guard) = waiting.finish(daily);
        Ok(Self { reopen: Reopen { requested, lines: lines.clone() }, lines, guard })
    }
}

struct Daily {
    dir: PathBuf,
    name: String,
    keep: usize,
    file: RollingFileAppender,
    reopen: Arc<AtomicBool>,
}

impl Daily {
    fn refresh(&mut self) {
        // If the file cannot be opened, continue with the old one.
        if self.reopen.swap(false, Ordering::Relaxed)
            && let Ok(file) = appender(&self.dir, &self.name, self.keep)
        {
            self.file = file;
        }
    }
}

impl Write for Daily {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.refresh();
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.refresh();
        self.file.flush()
    }
}

fn appender(dir: &Path, name: &str, keep: usize) -> io::Result<RollingFileAppender> {
    let files = Builder::new().rotation(Rotation::DAILY).max_log_files(keep);
    files.filename_prefix(name).filename_suffix("log").build(dir).map_err(io::Error::other)
}
