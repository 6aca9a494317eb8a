//! Frees the space of deleted journals and log files in [small steps](free_step).
//!
//! `fjall` and `raft-log` delete these files themselves. So they are held open here, which keeps
//! their space, and are shortened once they have no name. After a crash the system frees them.

use super::dir::{LOG, STATE};
use crate::poller::Poller;
use rustchat_os::background::blocking_step;
use rustchat_os::files::{free_step, is_deleted};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirEntryExt as _;
use std::path::Path;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The most files that are held. Further ones are freed at once.
const HELD: usize = 32;

/// Frees the files of a data directory. Closing the poller frees the rest at once.
pub(super) fn start(dir: &Path) -> io::Result<Poller> {
    let dir = dir.to_owned();
    let mut held = HeldFiles::default();
    Poller::start("freeing", move || {
        if held.free_some() {
            return Duration::ZERO;
        }
        // The directory itself is gone, and the server may still use its open files.
        if held.follow(&dir).is_err() {
            held = HeldFiles::default();
        }
        POLL_INTERVAL
    })
}

/// By their inode numbers.
#[derive(Default)]
struct HeldFiles(BTreeMap<u64, File>);

impl HeldFiles {
    /// Holds the new files, and lets go of those that live on under another name: that of a hard
    /// link, or the one that NFS gives to a deleted file while it is open.
    fn follow(&mut self, dir: &Path) -> io::Result<()> {
        let mut listed = BTreeSet::new();
        for entry in fs::read_dir(dir.join(STATE))?.chain(fs::read_dir(dir.join(LOG))?) {
            let entry = entry?;
            let path = entry.path();
            if path.extension().is_none_or(|end| end != "jnl" && end != "wal") {
                continue;
            }
            listed.insert(entry.ino());
            if self.0.len() < HELD && !self.0.contains_key(&entry.ino()) {
                // It may have been deleted meanwhile.
                let file = File::options().write(true).open(path);
                self.0.extend(file.map(|file| (entry.ino(), file)));
            }
        }
        self.0.retain(|inode, file| listed.contains(inode) || is_deleted(file));
        Ok(())
    }

    /// Takes one step. Returns false if all files have a name.
    fn free_some(&mut self) -> bool {
        let Some((&inode, file)) = self.0.iter().find(|(_, file)| is_deleted(file)) else {
            return false;
        };
        if !blocking_step(|| free_step(file)) {
            self.0.remove(&inode);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_os::files::FREED_AT_ONCE as STEP;

    #[test]
    fn only_a_file_without_any_name_is_shortened() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        [LOG, STATE].iter().for_each(|name| fs::create_dir(dir.join(name)).unwrap());
        let paths = ["state/0.jnl", "log/0.wal", "log/1.wal"].map(|name| dir.join(name));
        let files = paths.each_ref().map(|path| File::create(path).unwrap());
        files.iter().for_each(|file| file.set_len(3 * STEP).unwrap());
        let steps = || files.each_ref().map(|file| file.metadata().unwrap().len() / STEP);
        let mut held = HeldFiles::default();
        held.follow(dir).unwrap();
        assert!(!held.free_some());

        fs::hard_link(&paths[1], dir.join("a copy")).unwrap();
        paths[..2].iter().for_each(|path| fs::remove_file(path).unwrap());
        held.follow(dir).unwrap();
        assert!(held.free_some());
        assert_eq!(steps(), [2, 3, 3]);
        while held.free_some() {}
        assert_eq!(steps(), [1, 3, 3]);
        assert_eq!(held.0.len(), 1);
    }
}
