//! The time of the last backup that was taken from this server and verified.

use super::config::ServerConfig;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Debug, Default)]
pub(crate) struct LastBackup {
    /// In milliseconds of UNIX time; 0 if none is known.
    at_ms: AtomicU64,
    file: Option<PathBuf>,
}

impl LastBackup {
    pub(super) fn load(config: &ServerConfig) -> Self {
        let file = config.local_dir().map(|dir| dir.join("last-backup"));
        let at_ms =
            file.as_ref().and_then(|file| fs::read_to_string(file).ok()?.trim().parse().ok());
        Self { at_ms: AtomicU64::new(at_ms.unwrap_or(0)), file }
    }

    pub(super) fn at_ms(&self) -> Option<u64> {
        Some(self.at_ms.load(Ordering::Relaxed)).filter(|at_ms| *at_ms > 0)
    }

    /// Blocks on the disk. Nothing is synced: a lost time only raises the alert early.
    pub(super) fn record(&self, at_ms: u64) -> io::Result<()> {
        self.at_ms.store(at_ms, Ordering::Relaxed);
        let Some(path) = &self.file else { return Ok(()) };
        let mut file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        writeln!(file, "{at_ms}")
    }
}
