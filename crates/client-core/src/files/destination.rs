//! Saves a file. It gets its name once it is complete, and never replaces another one.

use super::{FileError, blocking};
use bytes::Bytes;
use ring::digest::{Context, SHA256};
use rustchat_chat::files::{FileInfo, safe_name};
use rustchat_chat::limits;
use rustchat_os::files::SHARED;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// These extensions stay together with the one before them, as in `logs.tar.gz`.
const COMPRESSED: [&str; 6] = [".gz", ".bz2", ".xz", ".zst", ".lz4", ".z"];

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

    /// A file with the same content, under one of the names that saving it in `directory` gives.
    pub(crate) async fn find_copy(directory: &Path, info: &FileInfo) -> Option<PathBuf> {
        let directory = directory.to_owned();
        let info = info.clone();
        let finding = blocking(move || {
            let name = safe_name(&info.name);
            let paths = (0..).map(|number| directory.join(numbered(&name, number)));
            let mut taken = paths.take_while(|path| path.symlink_metadata().is_ok());
            Ok(taken.find(|path| is_copy(path, &info).unwrap_or(false)))
        });
        finding.await.ok()?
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

/// A link or an executable file is not what was saved, and a desktop might run it.
fn is_copy(path: &Path, info: &FileInfo) -> io::Result<bool> {
    let metadata = path.symlink_metadata()?;
    let is_executable = metadata.mode() & 0o111 != 0;
    if !metadata.is_file() || is_executable || metadata.len() != info.size {
        return Ok(false);
    }
    Ok(sha256(&File::open(path)?)? == info.sha256)
}

/// The hash of a file from its present position.
pub(super) fn sha256(file: &File) -> io::Result<[u8; 32]> {
    let mut reader = BufReader::new(file);
    let mut hash = Context::new(&SHA256);
    while let data @ [_, ..] = reader.fill_buf()? {
        hash.update(data);
        let length = data.len();
        reader.consume(length);
    }
    hash.finish().as_ref().try_into().map_err(io::Error::other)
}

/// `trace.txt`, `trace (1).txt` and so on, no longer than file systems allow.
fn numbered(name: &str, number: u64) -> String {
    if number == 0 {
        return name.to_owned();
    }
    let dot_before = |end: usize| {
        let dot = name[..end].rfind('.');
        dot.filter(|dot| name.len() - dot < limits::FILE_NAME_BYTES / 2).unwrap_or(end)
    };
    let last = dot_before(name.len());
    let is_compressed = COMPRESSED.iter().any(|end| name[last..].eq_ignore_ascii_case(end));
    let (stem, extension) = name.split_at(if is_compressed { dot_before(last) } else { last });
    let end = format!(" ({number}){extension}");
    let kept = stem.floor_char_boundary(limits::FILE_NAME_BYTES - end.len());
    format!("{}{end}", &stem[..kept])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_precedes_the_whole_extension() {
        assert_eq!(
            ["logs.tar.gz", "db.1.log.XZ", "dump.gz", "v1.2.txt", "syslog"]
                .map(|it| numbered(it, 1)),
            ["logs (1).tar.gz", "db.1 (1).log.XZ", "dump (1).gz", "v1.2 (1).txt", "syslog (1)"]
        );
    }

    #[tokio::test]
    async fn a_copy_is_known_by_its_content() {
        let dir = tempfile::tempdir().unwrap();
        let hash = ring::digest::digest(&SHA256, b"ours");
        let info = FileInfo::new("a.log", 4, hash.as_ref().try_into().unwrap());
        std::fs::write(dir.path().join("a.log"), "else").unwrap();
        assert_eq!(Destination::find_copy(dir.path(), &info).await, None);
        let copy = dir.path().join("a (1).log");
        std::fs::write(&copy, "ours").unwrap();
        assert_eq!(Destination::find_copy(dir.path(), &info).await, Some(copy));
    }
}
