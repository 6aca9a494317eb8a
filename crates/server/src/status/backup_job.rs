//! Keeps the reports of this server's nightly backup job, in a file in the data directory.

use parking_lot::Mutex;
use rustchat_chat::state::State;
use rustchat_os::files;
use rustchat_wire::status::BackupJobStatus;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::{fs, io};

const FILE: &str = "backup-job";

/// Times are in milliseconds of UNIX time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct JobRecord {
    /// The keys of the nightly backups, until the replicated state has them. That needs a majority
    /// and [`rustchat_chat::feature::Feature::BackupJob`].
    pub pending_recipients: Option<Vec<String>>,
    /// Whether the job copies its backups, likewise until the replicated state has that.
    pub pending_copying: Option<bool>,
    pub lacks_recipients: bool,
    copied_at_ms: Option<u64>,
    /// The time and the description of a failed copy.
    copy_failure: Option<(u64, String)>,
    /// The end of a running copy's time limit. A job that is killed reports no result.
    copy_due_ms: Option<u64>,
}

impl JobRecord {
    pub fn start_copy(&mut self, now_ms: u64, limit_ms: u64) {
        self.copy_failure = self.failure(now_ms);
        self.copy_due_ms = Some(now_ms.saturating_add(limit_ms));
    }

    pub fn end_copy(&mut self, now_ms: u64, result: Result<(), String>) {
        self.copy_due_ms = None;
        if result.is_ok() {
            self.copied_at_ms = Some(now_ms);
        }
        self.copy_failure = result.err().map(|why| (now_ms, why));
    }

    pub fn stop_copying(&mut self) {
        self.pending_copying = Some(false);
        self.copied_at_ms = None;
        self.copy_failure = None;
        self.copy_due_ms = None;
    }

    fn failure(&self, now_ms: u64) -> Option<(u64, String)> {
        match self.copy_due_ms.filter(|due_ms| *due_ms <= now_ms) {
            Some(due_ms) => Some((due_ms, "the job reported no result".to_owned())),
            None => self.copy_failure.clone(),
        }
    }
}

#[derive(Debug)]
pub struct BackupJob {
    record: Mutex<JobRecord>,
    /// Locked during a change. Readers do not wait for the disk.
    dir: Mutex<Option<PathBuf>>,
}

impl BackupJob {
    /// Reads the record in a server's data directory.
    pub fn load(dir: Option<&Path>) -> Self {
        let bytes = dir.and_then(|dir| fs::read(dir.join(FILE)).ok());
        let record = bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        Self {
            record: Mutex::new(record.unwrap_or_default()),
            dir: Mutex::new(dir.map(Path::to_path_buf)),
        }
    }

    pub fn pending_recipients(&self) -> Option<Vec<String>> {
        self.record.lock().pending_recipients.clone()
    }

    pub fn pending_copying(&self) -> Option<bool> {
        self.record.lock().pending_copying
    }

    /// Blocks on the disk. After an error, the change lasts only until the server stops.
    pub fn change(&self, change: impl FnOnce(&mut JobRecord)) -> io::Result<()> {
        let dir = self.dir.lock();
        let mut record = self.record.lock().clone();
        change(&mut record);
        let before = std::mem::replace(&mut *self.record.lock(), record.clone());
        match dir.as_deref() {
            Some(dir) if before != record => {
                files::replace(&dir.join(FILE), &serde_json::to_vec(&record)?, files::PRIVATE)
            }
            _ => Ok(()),
        }
    }

    pub fn status(&self, state: &State, now_ms: u64) -> BackupJobStatus {
        let record = self.record.lock();
        let pending = record.pending_recipients.as_ref();
        let (copy_failed_at_ms, why) = record.failure(now_ms).unzip();
        BackupJobStatus {
            is_encrypted: !pending.unwrap_or(&state.meta().backup_recipients).is_empty(),
            lacks_recipients: record.lacks_recipients,
            copied_at_ms: record.copied_at_ms,
            copy_failed_at_ms,
            copy_failure: why.unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_without_a_result_counts_as_failed_until_one_succeeds() {
        let dir = tempfile::tempdir().unwrap();
        let load = || BackupJob::load(Some(dir.path()));
        let failed_at = |now_ms| load().status(&State::default(), now_ms).copy_failed_at_ms;
        load().change(|job| job.start_copy(100, 10)).unwrap();
        assert_eq!([failed_at(109), failed_at(110)], [None, Some(110)]);
        load().change(|job| job.start_copy(200, 10)).unwrap();
        assert_eq!(failed_at(201), Some(110));
        load().change(|job| job.end_copy(202, Ok(()))).unwrap();
        assert_eq!(failed_at(300), None);
    }
}
