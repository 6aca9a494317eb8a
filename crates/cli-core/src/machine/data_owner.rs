//! Gives the files that root creates among a server's data to the owner of that data, so that the
//! server can open them afterwards.

use super::archive::failed;
use super::installed::STATE_DIR;
use super::service_user::{User, user};
use crate::config::founded::absolute;
use crate::console::shell;
use crate::outcome::Failure;
use rustchat_store::check::DataLocation;
use rustix::fs::{CWD, Dir, Mode, OFlags, openat};
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, fchown};
use std::path::{Path, PathBuf};

/// Creates a directory of the service and gives it to its user, as systemd does at a start. On a
/// new disk it is missing, or belongs to root.
pub(crate) fn give_directory(user: &User, dir: &Path) -> Result<(), Failure> {
    DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(|why| failed(dir, &why))?;
    if fs::metadata(dir)?.uid() == 0 {
        drop(KeepOwner { top: absolute(dir), uid: user.uid, gid: user.gid });
    }
    Ok(())
}

/// Whether the user owns this directory, or the one in which it would be created.
pub(crate) fn is_within_own(user: &User, dir: &Path) -> bool {
    let existing = absolute(dir).ancestors().find_map(|dir| fs::metadata(dir).ok());
    existing.is_some_and(|metadata| metadata.uid() == user.uid)
}

/// Changes the owner when dropped, so also after a command that failed.
pub struct KeepOwner {
    top: PathBuf,
    uid: u32,
    gid: u32,
}

impl KeepOwner {
    /// `None` unless root works on the data of another user.
    pub fn of_data(location: &DataLocation) -> Option<Self> {
        let DataLocation::Directory(dir) = location else { return None };
        if !rustix::process::geteuid().is_root() {
            return None;
        }
        let dir = std::path::absolute(dir).ok()?;
        // Elsewhere, a parent directory may belong to an unrelated user.
        let top = if dir.starts_with(STATE_DIR) { PathBuf::from(STATE_DIR) } else { dir };
        if let Some(new) = top.ancestors().take_while(|dir| !dir.exists()).last() {
            let User { uid, gid, .. } = user().filter(|user| is_within_own(user, new))?;
            return Some(Self { top: absolute(new.parent()?).join(new.file_name()?), uid, gid });
        }
        let top = top.canonicalize().ok()?;
        let metadata = fs::metadata(&top).ok()?;
        (metadata.uid() != 0).then(|| Self { top, uid: metadata.uid(), gid: metadata.gid() })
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
