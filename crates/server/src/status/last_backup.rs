//! The last verified backups: that of this server, and the newest one of any server.

use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_os::files;
use rustchat_wire::status::BackupNote;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// Files in the data directory: with a time, and with a time and a node ID.
const OWN_FILE: &str = "last-backup";
const NEWEST_FILE: &str = "last-backup-of-cluster";

#[derive(Debug)]
pub struct LastBackup {
    node_id: NodeId,
    own_ms: Mutex<Option<u64>>,
    newest: Mutex<Option<BackupNote>>,
    /// Locked during a change. Readers do not wait for the disk.
    dir: Mutex<Option<PathBuf>>,
}

impl LastBackup {
    pub(crate) fn load(dir: Option<&Path>, node_id: NodeId) -> Self {
        let read = |name| fs::read_to_string(dir?.join(name)).ok();
        let own_ms = read(OWN_FILE).and_then(|text| text.trim().parse().ok());
        let own = own_ms.map(|at_ms| BackupNote { at_ms, node_id });
        let newest = read(NEWEST_FILE).and_then(|text| decode(&text)).or(own);
        Self {
            node_id,
            own_ms: Mutex::new(own_ms),
            newest: Mutex::new(newest),
            dir: Mutex::new(dir.map(Path::to_path_buf)),
        }
    }

    /// The time of this server's, in milliseconds of UNIX time.
    pub fn at_ms(&self) -> Option<u64> {
        *self.own_ms.lock()
    }

    pub fn newest(&self) -> Option<BackupNote> {
        *self.newest.lock()
    }

    /// Records a backup of any server. Blocks on the disk.
    pub fn record(&self, note: BackupNote, now_ms: u64) -> io::Result<()> {
        // A time from a clock that was ahead would hide all later backups.
        let is_past = |note: &BackupNote| {
            Duration::from_millis(note.at_ms.saturating_sub(now_ms)) <= limits::CLOCK_JUMP
        };
        let dir = self.dir.lock();
        let mut changed = Vec::new();
        let is_newer =
            |recorded: Option<BackupNote>| is_past(&note) && recorded.filter(is_past) < Some(note);
        let own = self.at_ms().map(|at_ms| BackupNote { at_ms, node_id: self.node_id });
        if note.node_id == self.node_id && is_newer(own) {
            *self.own_ms.lock() = Some(note.at_ms);
            changed.push((OWN_FILE, format!("{}\n", note.at_ms)));
        }
        if is_newer(self.newest()) {
            *self.newest.lock() = Some(note);
            changed.push((NEWEST_FILE, format!("{} {}\n", note.at_ms, note.node_id)));
        }
        let Some(dir) = dir.as_deref() else { return Ok(()) };
        for (name, text) in changed {
            files::replace(&dir.join(name), text.as_bytes(), files::PRIVATE)?;
        }
        Ok(())
    }
}

fn decode(text: &str) -> Option<BackupNote> {
    let (at_ms, node_id) = text.trim().split_once(' ')?;
    Some(BackupNote { at_ms: at_ms.parse().ok()?, node_id: node_id.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = 24 * 3600 * 1000;

    #[test]
    fn the_newest_backup_outlasts_restarts_late_notes_and_wrong_clocks() {
        let dir = tempfile::tempdir().unwrap();
        let load = || LastBackup::load(Some(dir.path()), NodeId(1));
        let note = |day, node_id| BackupNote { at_ms: day * DAY_MS, node_id: NodeId(node_id) };
        for (today, told, newest) in [
            (1, note(1, 1), note(1, 1)),
            (3, note(3, 2), note(3, 2)),
            (3, note(2, 3), note(3, 2)),
            (900, note(900, 3), note(900, 3)),
            (4, note(4, 2), note(4, 2)),
            (4, note(900, 3), note(4, 2)),
        ] {
            load().record(told, today * DAY_MS).unwrap();
            assert_eq!(load().newest(), Some(newest));
            assert_eq!(load().at_ms(), Some(DAY_MS));
        }
    }
}
