//! The directory that holds the segments of the index, as numbered files.

use super::segment::Segment;
use crate::disk::{Disk, DiskSpace};
use crate::files::{self, with_path};
use rustchat_os::files::PRIVATE;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The name of the index's directory in the data directory.
pub const DIRECTORY: &str = "search-index";
/// Bytes that are written and synced at a time. The log's syncs wait for all other writes.
const WRITE_BYTES: usize = 1 << 20;

#[derive(Debug)]
pub(super) struct Directory {
    data: PathBuf,
    path: PathBuf,
}

impl Directory {
    pub(super) fn new(data: &Path) -> Self {
        Self { data: data.to_owned(), path: data.join(DIRECTORY) }
    }

    /// The bytes that may still be written. Like uploads, the index leaves twice the reserve free.
    pub(super) fn space(&self) -> u64 {
        Disk::of(&self.data)
            .filter(|disk| disk.total > 0)
            .map_or(u64::MAX, |disk| disk.file_space())
    }

    /// Whether the disk is so full that new messages are rejected.
    pub(super) fn is_in_reserve(&self) -> bool {
        let disk = Disk::of(&self.data).filter(|disk| disk.total > 0);
        disk.is_some_and(|disk| disk.space(DiskSpace::Enough) != DiskSpace::Enough)
    }

    /// The paths of all files, in the order in which they were written.
    pub(super) fn list(&self) -> io::Result<Vec<PathBuf>> {
        let entries = match fs::read_dir(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(|error| with_path("read", &self.path, error))?,
        };
        let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        paths.sort();
        Ok(paths)
    }

    /// Writes a segment under a name that sorts after all others. The name appears only once the
    /// content is on the disk.
    pub(super) fn write(&self, content: &[u8]) -> io::Result<Segment> {
        files::make_dir(&self.path)?;
        let number_of = |path: &PathBuf| path.file_name()?.to_str()?.parse::<u32>().ok();
        let last = self.list()?.iter().filter_map(number_of).max().unwrap_or(0);
        let path = self.path.join(format!("{:010}", last.saturating_add(1)));
        let draft = self.path.join("draft");
        let written = write_synced(&draft, content).and_then(|()| fs::rename(&draft, &path));
        if let Err(error) = written {
            drop(fs::remove_file(&draft));
            return Err(with_path("write", &path, error));
        }
        Segment::open(path)
    }

    /// Deletes the directory with all files. Durable on return.
    pub(super) fn remove(&self) -> io::Result<()> {
        let removed = match fs::symlink_metadata(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            Ok(about) if about.is_file() => fs::remove_file(&self.path),
            // `remove_dir_all` would delete only the link, and leave the words where it points.
            Ok(about) if about.is_symlink() => self.list()?.iter().try_for_each(fs::remove_file),
            _ => fs::remove_dir_all(&self.path),
        };
        removed.map_err(|error| with_path("delete", &self.path, error))?;
        files::sync(&self.data)
    }
}

fn write_synced(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut options = File::options();
    let mut file = options.write(true).create(true).truncate(true).mode(PRIVATE).open(path)?;
    for part in content.chunks(WRITE_BYTES) {
        file.write_all(part)?;
        file.sync_data()?;
    }
    Ok(())
}
