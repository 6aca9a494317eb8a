//! Saves a file. It gets its name once it is complete, and never replaces another one.

use super::{FileError, blocking};
use bytes::Bytes;
use rustchat_chat::files::safe_name;
use rustchat_chat::limits;
use rustchat_os::files::SHARED;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// A file that is being saved. Dropping it removes what was written.
pub(crate) struct Destination {
    draft: NamedTempFile,
    /// The path that the program has named.
    path: PathBuf,
    /// The file's own name, if `path` is a directory.
    name: Option<String>,
}

impl Destination {
    /// `path` is a directory, in which the file gets its `name`, or the path of a new file.
    pub(crate) async fn create(path: &Path, name: &str) -> Result<Self, FileError> {
        let path = path.to_owned();
        let name = safe_name(name);
        blocking(move || {
            let is_directory = path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/");
            if !is_directory && path.symlink_metadata().is_ok() {
                return Err(FileError::Exists(path));
            }
            let directory = if is_directory { &path } else { path.parent().unwrap_or(&path) };
            let create = |draft: &Path| {
                File::options().write(true).create_new(true).mode(SHARED).open(draft)
            };
            let draft = tempfile::Builder::new().prefix(".rustchat-").make_in(directory, create);
            let draft = draft.map_err(|why| FileError::writing(&path, &why))?;
            Ok(Self { draft, path, name: is_directory.then_some(name) })
        })
        .await
    }

    pub(crate) async fn append(mut self, data: Bytes) -> Result<Self, FileError> {
        blocking(move || match self.draft.as_file_mut().write_all(&data) {
            Ok(()) => Ok(self),
            Err(why) => Err(FileError::writing(&self.path, &why)),
        })
        .await
    }

    /// Returns the path of the file.
    pub(crate) async fn finish(self) -> Result<PathBuf, FileError> {
        let Self { mut draft, path, name } = self;
        blocking(move || {
            draft.as_file().sync_data().map_err(|why| FileError::writing(&path, &why))?;
            let mut taken = 0;
            loop {
                let own = name.as_ref().map(|name| path.join(numbered(name, taken)));
                let target = own.unwrap_or_else(|| path.clone());
                let Err(failed) = draft.persist_noclobber(&target) else { return Ok(target) };
                if failed.error.kind() != io::ErrorKind::AlreadyExists {
                    return Err(FileError::writing(&target, &failed.error));
                }
                if name.is_none() {
                    return Err(FileError::Exists(target));
                }
                draft = failed.file;
                taken += 1;
            }
        })
        .await
    }
}

/// `trace.txt`, `trace (1).txt` and so on, no longer than file systems allow.
fn numbered(name: &str, number: u64) -> String {
    if number == 0 {
        return name.to_owned();
    }
    let dot = name.rfind('.').filter(|dot| name.len() - dot < limits::FILE_NAME_BYTES / 2);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let end = format!(" ({number}){extension}");
    let kept = stem.floor_char_boundary(limits::FILE_NAME_BYTES - end.len());
    format!("{}{end}", &stem[..kept])
}
