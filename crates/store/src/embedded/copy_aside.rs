//! Copies a data directory before an irreversible operation.

use super::{aside, dir};
use crate::{StoreError, files};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

/// Copies a stopped server's directory to `DIR.before-recovery-N`, durably. Files that never change
/// are hard-linked if the file system supports it.
///
/// # Errors
/// `NotOurs` if a process uses the directory, `Io` if it cannot be copied.
pub fn copy_aside(dir: &Path) -> Result<PathBuf, StoreError> {
    files::make_private();
    let lock = dir::lock(dir)?;
    let to = aside::free_path(dir, aside::BEFORE_RECOVERY)?;
    dir::copy(dir, &to, |from, to| std::fs::hard_link(from, to))?;
    sync_all(&to)?;
    to.parent().map_or(Ok(()), files::sync)?;
    // The copy has the permissions of the original.
    files::tighten(&to)?;
    drop(lock);
    Ok(to)
}

fn sync_all(dir: &Path) -> std::io::Result<()> {
    for file in fs::read_dir(dir)? {
        let file = file?;
        if file.file_type()?.is_dir() {
            sync_all(&file.path())?;
        } else {
            File::open(file.path())?.sync_all()?;
        }
    }
    files::sync(dir)
}
