//! The copies of the files that wait in the outbox, each under the ID of its upload.

use super::FileError;
use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::files::UploadId;
use rustchat_os::files::{PRIVATE, free_step, sync_directory};
use rustchat_os::threads::spawn_blocking;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// Lets other programs' syncs pass between two steps. Copies are still freed faster than sent.
const FREEING_PAUSE: Duration = Duration::from_millis(20);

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

    /// The copy keeps its space until the returned file is closed, which takes long for a large
    /// one; see [`free_copies`].
    pub(crate) fn remove(&self, upload: UploadId) -> Option<File> {
        match self {
            Self::Directory(dir) => {
                let path = path(dir, upload);
                let file = File::options().write(true).open(&path);
                remove(&path);
                file.ok()
            }
            Self::Unnamed(files) => files.lock().remove(&upload),
        }
    }
}

/// Frees the space of removed copies in small steps, outside the async threads.
pub(crate) async fn free_copies(mut removed: mpsc::Receiver<File>) {
    while let Some(file) = removed.recv().await {
        let mut rest = Some(file);
        while let Some(file) = rest {
            rest = spawn_blocking(move || free_step(&file).then_some(file)).await.ok().flatten();
            sleep(FREEING_PAUSE).await;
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
            drop(spool.remove(self.upload));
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

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_os::files::FREED_AT_ONCE;

    #[tokio::test]
    async fn a_removed_copy_loses_its_name_at_once_and_its_space_in_steps() {
        let temp = tempfile::tempdir().unwrap();
        let spool = Arc::new(Spool::open(Some(temp.path().to_owned()), std::iter::empty()));
        let draft = spool.create().unwrap();
        draft.file.set_len(3 * FREED_AT_ONCE).unwrap();
        let (removed, copies) = mpsc::channel(1);
        removed.try_send(spool.remove(draft.upload).unwrap()).unwrap();
        assert_eq!(fs::read_dir(temp.path()).unwrap().count(), 0);
        drop(removed);
        free_copies(copies).await;
        assert_eq!(draft.file.metadata().unwrap().len(), FREED_AT_ONCE);
    }
}
