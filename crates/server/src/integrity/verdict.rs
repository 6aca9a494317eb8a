//! Keeps the finding of `rustchat verify` in the data directory. Unlike the rolling hash, that check
//! does not run again by itself after a restart.

use parking_lot::Mutex;
use rustchat_chat::ids::RaftId;
use rustchat_os::files;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::{fs, io};

const FILE: &str = "diverged";

#[derive(Deserialize, Serialize)]
struct Verdict {
    /// The data that differs. With MongoDB, the directory outlasts a replaced database.
    raft_id: RaftId,
    parts: String,
}

/// The path is locked during a change.
#[derive(Debug, Default)]
pub(super) struct VerdictFile(Mutex<Option<PathBuf>>);

impl VerdictFile {
    /// Returns the parts in which this data was last found to differ, if any.
    pub(super) fn open(&self, dir: &Path, raft_id: RaftId) -> Option<String> {
        let bytes = fs::read(self.0.lock().insert(dir.join(FILE))).ok()?;
        let verdict: Verdict = serde_json::from_slice(&bytes).ok()?;
        (verdict.raft_id == raft_id).then_some(verdict.parts)
    }

    /// Blocks on the disk.
    pub(super) fn save(&self, raft_id: RaftId, parts: Option<String>) -> io::Result<()> {
        let path = self.0.lock();
        match (path.as_deref(), parts) {
            (Some(path), Some(parts)) => {
                let bytes = serde_json::to_vec(&Verdict { raft_id, parts })?;
                files::replace(path, &bytes, files::PRIVATE)
            }
            (Some(path), None) if path.exists() => fs::remove_file(path),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_verdict_lasts_until_the_data_is_replaced_or_found_equal() {
        let dir = tempfile::tempdir().unwrap();
        let reopened = |id| VerdictFile::default().open(dir.path(), RaftId(id));
        let file = VerdictFile::default();
        assert_eq!(file.open(dir.path(), RaftId(1)), None);
        file.save(RaftId(1), Some("users".to_owned())).unwrap();
        assert_eq!([reopened(1), reopened(2)], [Some("users".to_owned()), None]);
        file.save(RaftId(1), None).unwrap();
        assert_eq!(reopened(1), None);
    }
}
