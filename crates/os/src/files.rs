//! Replaces files so that a crash leaves them either as they were or whole, and frees deleted ones.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;

/// The mode of a file for its owner alone.
pub const PRIVATE: u32 = 0o600;
/// The mode of a file that the umask alone restricts.
pub const SHARED: u32 = 0o666;
/// The bytes that one [`free_step`] frees.
pub const FREED_AT_ONCE: u64 = 1 << 20;

/// Creates or replaces the file at `path`, and returns once the change is on the disk. The umask
/// applies to `mode`.
///
/// The content is first written to `PATH.tmp`. That name is fixed, so that the next call removes
/// what a crash left behind; so only one writer at a time may use a path.
pub fn replace(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?;
    let directory = directory_of(path);
    match std::fs::remove_file(path.with_added_extension("tmp")) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    // Opened here, because tempfile would hide the error's number, by which callers tell its cause.
    let create = |path: &Path| File::options().write(true).create_new(true).mode(mode).open(path);
    let mut builder = tempfile::Builder::new();
    let mut draft = builder.prefix(name).rand_bytes(0).suffix(".tmp").make_in(directory, create)?;
    draft.as_file_mut().write_all(content)?;
    draft.as_file().sync_all()?;
    draft.persist(path)?;
    sync_directory(directory)
}

/// Makes the creation, renaming and removal of a directory's files durable.
pub fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// Whether an open file is without any name.
pub fn is_deleted(file: &File) -> bool {
    file.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
}

/// Shortens a deleted file that is open for writing. Returns false once it should be closed.
///
/// A file system may tell its disk at once about all that a deletion frees, and every sync on that
/// disk waits for it.
pub fn free_step(file: &File) -> bool {
    let length = file.metadata().map_or(0, |metadata| metadata.len());
    is_deleted(file) && length > FREED_AT_ONCE && file.set_len(length - FREED_AT_ONCE).is_ok()
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_file_is_replaced_and_what_a_crash_left_is_removed() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys.json");
        replace(&path, b"the first", SHARED).unwrap();
        fs::write(directory.path().join("keys.json.tmp"), "torn").unwrap();
        replace(&path, b"second", PRIVATE).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"second");
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, PRIVATE);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_failure_keeps_its_cause_and_leaves_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let missing = replace(&directory.path().join("missing/file"), b"", PRIVATE);
        assert_eq!(
            missing.unwrap_err().raw_os_error(),
            Some(rustix::io::Errno::NOENT.raw_os_error())
        );
        let taken = directory.path().join("taken");
        fs::create_dir(&taken).unwrap();
        assert_eq!(replace(&taken, b"", PRIVATE).unwrap_err().kind(), io::ErrorKind::IsADirectory);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }
}
