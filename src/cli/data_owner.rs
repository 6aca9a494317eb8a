//! Gives the files that root creates among a server's data to the owner of that data, so that the
//! server can open them afterwards.

use super::installed::STATE_DIR;
use super::shell;
use rustchat_store::check::DataLocation;
use rustix::fs::{CWD, Dir, Mode, OFlags, openat};
use rustix::io::Errno;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::PathBuf;

/// Changes the owner when dropped, so also after a command that failed.
pub(super) struct KeepOwner {
    top: PathBuf,
    uid: u32,
    gid: u32,
}

impl KeepOwner {
    /// `None` unless root works on the data of another user.
    pub(super) fn of_data(location: &DataLocation) -> Option<Self> {
        let DataLocation::Directory(dir) = location else { return None };
        let dir = std::path::absolute(dir).ok()?;
        // Elsewhere, a parent directory may belong to an unrelated user.
        let top = if dir.starts_with(STATE_DIR) { PathBuf::from(STATE_DIR) } else { dir };
        let top = top.canonicalize().ok()?;
        let metadata = fs::metadata(&top).ok()?;
        let foreign = rustix::process::geteuid().is_root() && metadata.uid() != 0;
        foreign.then(|| Self { top, uid: metadata.uid(), gid: metadata.gid() })
    }

    /// Does not follow symbolic links: with one, the owner could make root chown any file.
    fn give(&self, parent: BorrowedFd<'_>, name: impl rustix::path::Arg) -> io::Result<()> {
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = match openat(parent, name, flags, Mode::empty()) {
            Err(Errno::LOOP | Errno::NOENT | Errno::NXIO) => return Ok(()),
            opened => File::from(opened?),
        };
        let metadata = file.metadata()?;
        if metadata.is_dir() {
            for entry in Dir::read_from(&file)? {
                let entry = entry?;
                if ![c".", c"..", c"lost+found"].contains(&entry.file_name()) {
                    self.give(file.as_fd(), entry.file_name())?;
                }
            }
        }
        if metadata.uid() == 0 && (metadata.is_dir() || metadata.nlink() == 1) {
            fchown(&file, Some(self.uid), Some(self.gid))?;
        }
        Ok(())
    }
}

impl Drop for KeepOwner {
    fn drop(&mut self) {
        if let Err(why) = self.give(CWD, &self.top) {
            let top = shell::path(&self.top);
            let uid = self.uid;
            let text = format!("files in {top} belong to root ({why}): chown -R {uid} {top}");
            drop(writeln!(io::stderr().lock(), "rustchat: warning: {text}"));
        }
    }
}
