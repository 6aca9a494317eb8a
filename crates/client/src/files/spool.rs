//! The copies of the files that wait in the outbox, each under the ID of its upload.

use super::FileError;
use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::files::UploadId;
use rustchat_os::files::{PRIVATE, sync_directory};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Debug)]
pub(crate) enum Spool {
    /// In the device's directory.
    Directory(PathBuf),
    /// For an in-memory device: temporary files without a name, which end with the process.
    Unnamed(Mutex<BTreeMap<UploadId, File>>),
}

/// A copy that is removed again unless it is kept.
pub(crate) struct Draft {
    pub file: File,
    pub upload: UploadId,
    /// `None` once it is kept.
    spool: Option<Arc<Spool>>,
}

impl Spool {
    /// Removes what a process has left of other files than the `waiting` ones.
    pub(crate) fn open(dir: Option<PathBuf>, waiting: impl Iterator<Item = UploadId>) -> Self {
        let Some(dir) = dir else { return Self::Unnamed(Mutex::default()) };
        let waiting: BTreeSet<_> = waiting.map(|upload| path(&dir, upload)).collect();
        let found = fs::read_dir(&dir).into_iter().flatten().flatten().map(|entry| entry.path());
        found.filter(|path| !waiting.contains(path)).for_each(|path| remove(&path));
        Self::Directory(dir)
    }

    pub(super) fn create(self: &Arc<Self>) -> io::Result<Draft> {
        let upload = UploadId(rand::random());
        let file = match &**self {
            Self::Directory(dir) => {
                // Not with its parents: the user may have logged out meanwhile.
                match DirBuilder::new().mode(0o700).create(dir) {
                    Err(why) if why.kind() != io::ErrorKind::AlreadyExists => return Err(why),
                    _ => {}
                }
                let mut options = File::options();
                options.read(true).write(true).create_new(true).mode(PRIVATE);
                options.open(path(dir, upload))?
            }
            Self::Unnamed(files) => {
                let file = tempfile::tempfile()?;
                files.lock().insert(upload, file.try_clone()?);
                file
            }
        };
        Ok(Draft { file, upload, spool: Some(self.clone()) })
    }

    pub(super) fn sync_bytes(&self, draft: &Draft) -> io::Result<()> {
        if matches!(self, Self::Directory(_)) { draft.file.sync_data() } else { Ok(()) }
    }

    /// Makes a copy and its name durable.
    pub(super) fn sync(&self, draft: &Draft) -> io::Result<()> {
        let Self::Directory(dir) = self else { return Ok(()) };
        self.sync_bytes(draft)?;
        dir.ancestors().take(2).try_for_each(sync_directory)
    }

    pub(super) fn not_written(&self, why: &io::Error) -> FileError {
        match self {
            Self::Directory(dir) => FileError::writing(dir, why),
            Self::Unnamed(_) => FileError::writing(&std::env::temp_dir(), why),
        }
    }

    /// These bytes of a copy.
    pub(crate) fn read(&self, upload: UploadId, range: Range<u64>) -> Result<Bytes, FileError> {
        let file = match self {
            Self::Directory(dir) => File::open(path(dir, upload)).ok(),
            Self::Unnamed(files) => files.lock().get(&upload).and_then(|f| f.try_clone().ok()),
        };
        let mut data = vec![0; (range.end - range.start) as usize];
        let read = file.and_then(|file| file.read_exact_at(&mut data, range.start).ok());
        read.map(|()| data.into()).ok_or(FileError::CopyLost)
    }

    pub(crate) fn remove(&self, upload: UploadId) {
        match self {
            Self::Directory(dir) => remove(&path(dir, upload)),
            Self::Unnamed(files) => drop(files.lock().remove(&upload)),
        }
    }
}

impl Draft {
    pub(crate) fn keep(mut self) {
        self.spool = None;
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        if let Some(spool) = &self.spool {
            spool.remove(self.upload);
        }
    }
}

fn path(dir: &Path, upload: UploadId) -> PathBuf {
    dir.join(hex::encode(upload.0))
}

/// After a failure, the device's next process tries again.
fn remove(path: &Path) {
    drop(fs::remove_file(path));
}
