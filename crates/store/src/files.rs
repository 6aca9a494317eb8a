//! Files that only their owner may access, and I/O errors that name the operation and the path.

use rustix::fs::Mode;
use std::fs::{self, DirBuilder, File, Metadata, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Permission bits of group and others.
const OTHERS: u32 = 0o077;
/// Name of the program's base directory, by the conventions of the operating system.
const OWN: &str = "rustchat";

/// An I/O error with the operation and the path that failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} {}: {error}", path.display())]
struct PathError {
    action: &'static str,
    path: PathBuf,
    error: io::Error,
}

/// Adds operation and path to an error, unless it has them already. `action` is a verb, such as
/// "open" in "cannot open PATH".
pub(crate) fn with_path(action: &'static str, path: &Path, error: io::Error) -> io::Error {
    if file_error_of(&error).is_some() {
        return error;
    }
    io::Error::new(error.kind(), PathError { action, path: path.to_owned(), error })
}

fn file_error_of(error: &io::Error) -> Option<&PathError> {
    error.get_ref()?.downcast_ref()
}

/// The operating system's error number.
fn number(error: &io::Error) -> Option<i32> {
    file_error_of(error).map_or(error, |file| &file.error).raw_os_error()
}

/// A prefix for the error's text that says whether the disk is full or failing; empty if it is
/// neither.
pub(super) fn disk_prefix(error: &io::Error) -> &'static str {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "the disk is full: ",
        ErrorKind::PermissionDenied
        | ErrorKind::ReadOnlyFilesystem
        | ErrorKind::NotFound
        | ErrorKind::AlreadyExists
        | ErrorKind::NotADirectory
        | ErrorKind::IsADirectory => "",
        // A time limit of this program, whose text says what was too slow.
        ErrorKind::TimedOut if number(error).is_none() => "",
        _ if has_too_many_open(error) => "",
        _ => "the disk failed: ",
    }
}

/// Whether the process or the system may open no more files.
pub(super) fn has_too_many_open(error: &io::Error) -> bool {
    let too_many = [rustix::io::Errno::MFILE, rustix::io::Errno::NFILE];
    too_many.iter().any(|errno| number(error) == Some(errno.raw_os_error()))
}

/// Whether a read failed because of the data, not because of the disk or permissions.
pub(super) fn is_damage(error: &io::Error) -> bool {
    match error.kind() {
        ErrorKind::UnexpectedEof
        | ErrorKind::InvalidData
        | ErrorKind::InvalidInput
        | ErrorKind::NotFound
        | ErrorKind::AlreadyExists
        | ErrorKind::IsADirectory
        | ErrorKind::NotADirectory
        | ErrorKind::DirectoryNotEmpty => true,
        // Errors without a number come from the storage crates, which found damage.
        ErrorKind::Other => number(error).is_none(),
        _ => false,
    }
}

/// Sets the umask so that only the owner can access new files. Applies to the whole process,
/// because the storage crates create files themselves, at any time.
pub(super) fn make_private() {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}

/// Syncs a directory, so that created and removed names survive a power loss.
pub(super) fn sync(dir: &Path) -> io::Result<()> {
    let dir = if dir.as_os_str().is_empty() { Path::new(".") } else { dir };
    let synced = File::open(dir).and_then(|dir| dir.sync_all());
    synced.map_err(|error| with_path("sync", dir, error))
}

/// Creates a directory and its missing parents, durably and accessible to the owner only.
pub(super) fn make_dir(dir: &Path) -> io::Result<()> {
    let missing = dir.ancestors().take_while(|dir| !dir.as_os_str().is_empty() && !dir.exists());
    for dir in missing.collect::<Vec<_>>().into_iter().rev() {
        match DirBuilder::new().mode(0o700).create(dir) {
            Ok(()) => sync(dir.parent().unwrap_or(dir))?,
            // Another process created it concurrently.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && dir.is_dir() => {}
            // A dangling link: its target may be on a disk that is not mounted.
            Err(_) if dir.is_symlink() => {
                return Err(with_path("follow the link", dir, ErrorKind::NotFound.into()));
            }
            Err(error) => return Err(with_path("make the directory", dir, error)),
        }
    }
    Ok(())
}

/// Removes group and other permissions from a data directory, its contents, and the parent
/// directories that hold only this program's data.
pub(super) fn tighten(dir: &Path) -> io::Result<()> {
    tighten_tree(dir)?;
    // …/rustchat/CLUSTER/NODE_ID
    let above: Vec<&Path> = dir.ancestors().skip(1).take(2).collect();
    if above.last().is_some_and(|base| base.file_name().is_some_and(|name| name == OWN)) {
        for dir in above {
            // Fails if another user owns the directory: its permissions are theirs to set.
            drop(fs::metadata(dir).and_then(|about| tighten_one(dir, &about)));
        }
    }
    Ok(())
}

fn tighten_tree(path: &Path) -> io::Result<()> {
    let about = fs::symlink_metadata(path).map_err(|error| with_path("inspect", path, error))?;
    if about.is_symlink() {
        return Ok(());
    }
    tighten_one(path, &about)?;
    if about.is_dir() {
        let files =
            fs::read_dir(path).map_err(|error| with_path("read the directory", path, error))?;
        for file in files {
            tighten_tree(&file?.path())?;
        }
    }
    Ok(())
}

fn tighten_one(path: &Path, about: &Metadata) -> io::Result<()> {
    let mode = about.permissions().mode();
    if mode & OTHERS == 0 {
        return Ok(());
    }
    let changed = fs::set_permissions(path, Permissions::from_mode(mode & 0o7777 & !OTHERS));
    changed.map_err(|error| with_path("change the permissions of", path, error))
}

/// The first file below `path` that this process has no permission to read or write, as an error.
pub(super) fn forbidden(path: &Path) -> Option<io::Error> {
    let forbids = |error: &io::Error| error.kind() == ErrorKind::PermissionDenied;
    if path.is_dir() {
        return match fs::read_dir(path) {
            Ok(files) => files.flatten().find_map(|file| forbidden(&file.path())),
            Err(error) => forbids(&error).then(|| with_path("read the directory", path, error)),
        };
    }
    let opened = fs::OpenOptions::new().read(true).write(true).open(path);
    opened.err().filter(forbids).map(|error| with_path("open", path, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn an_error_names_its_operation_once() {
        let path = Path::new("/a/b");
        let full = || io::Error::from_raw_os_error(rustix::io::Errno::NOSPC.raw_os_error());
        let error = with_path("open", Path::new("/other"), with_path("write", path, full()));
        assert_eq!(error.to_string(), "cannot write /a/b: No space left on device (os error 28)");
        assert_eq!(
            (error.kind(), disk_prefix(&error)),
            (ErrorKind::StorageFull, "the disk is full: ")
        );
    }

    #[test]
    fn damage_is_distinguished_from_disk_failure() {
        let raw = |errno: rustix::io::Errno| io::Error::from_raw_os_error(errno.raw_os_error());
        use rustix::io::Errno;
        for errno in
            [Errno::IO, Errno::NOSPC, Errno::ACCESS, Errno::MFILE, Errno::ROFS, Errno::NOMEM]
        {
            assert!(!is_damage(&raw(errno)), "{errno}");
            assert!(!is_damage(&with_path("read", Path::new("x"), raw(errno))), "{errno}");
        }
        for errno in [Errno::NOENT, Errno::ISDIR, Errno::NOTDIR, Errno::EXIST] {
            assert!(is_damage(&raw(errno)), "{errno}");
        }
        assert!(is_damage(&io::Error::other("checksum")));
        assert_eq!(disk_prefix(&raw(Errno::MFILE)), "");
        assert_eq!(disk_prefix(&raw(Errno::IO)), "the disk failed: ");
    }

    #[test]
    fn new_and_existing_files_are_private_to_the_owner() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("rustchat/west/1");
        make_dir(&dir).unwrap();
        for dir in dir.ancestors().take(3) {
            assert_eq!(mode(dir), 0o700, "{dir:?}");
            fs::set_permissions(dir, Permissions::from_mode(0o755)).unwrap();
        }
        fs::create_dir(dir.join("log")).unwrap();
        fs::write(dir.join("log/1.wal"), "x").unwrap();
        for (path, open) in [("log", 0o755), ("log/1.wal", 0o644)] {
            fs::set_permissions(dir.join(path), Permissions::from_mode(open)).unwrap();
        }
        fs::set_permissions(temp.path(), Permissions::from_mode(0o755)).unwrap();
        tighten(&dir).unwrap();
        for dir in dir.ancestors().take(3).chain([&*dir.join("log")]) {
            assert_eq!(mode(dir), 0o700, "{dir:?}");
        }
        assert_eq!(mode(&dir.join("log/1.wal")), 0o600);
        assert_eq!(mode(temp.path()), 0o755, "that is not this program's");
    }
}
