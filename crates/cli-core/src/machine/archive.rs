//! Small `.tar.gz` archives, held in memory, and files that are never overwritten.

use crate::outcome::{Failure, Kind};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use rustchat_os::clock::now_ms;
use std::collections::BTreeMap;
use std::fs::{File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use tempfile::NamedTempFile;

/// Contents by their paths in the archive.
pub type Files = BTreeMap<String, Vec<u8>>;

/// The mode of a file that only its owner may read.
pub const PRIVATE: u32 = 0o600;

/// Writes a new archive that only its owner may read.
pub fn write(path: &Path, files: &Files) -> Result<(), Failure> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for (name, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(PRIVATE);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(now_ms() / 1000);
        archive.append_data(&mut header, name, bytes.as_slice())?;
    }
    write_new(path, &archive.into_inner()?.finish()?, PRIVATE).map(drop)
}

/// Reads the regular files of an archive that has at most `limit` bytes when unpacked.
pub fn read(from: impl Read, limit: u64) -> io::Result<Files> {
    // Read to the end first: the checksum is there.
    let mut unpacked = Vec::new();
    if GzDecoder::new(from).take(limit + 1).read_to_end(&mut unpacked)? as u64 > limit {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let mut files = Files::new();
    for entry in tar::Archive::new(unpacked.as_slice()).entries()? {
        let mut entry = entry?;
        if entry.header().entry_type().is_file() {
            let name = entry.path()?.to_string_lossy().trim_start_matches("./").to_owned();
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes)?;
            files.insert(name, bytes);
        }
    }
    Ok(files)
}

/// Creates a file with this mode, whatever the umask. It appears only when it is complete.
pub fn write_new(path: &Path, bytes: &[u8], mode: u32) -> Result<File, Failure> {
    let write = || {
        let mut file = NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
        file.write_all(bytes)?;
        file.as_file().set_permissions(Permissions::from_mode(mode))?;
        file.as_file().sync_all()?;
        file.persist_noclobber(path).map_err(|failed| failed.error)
    };
    write().map_err(|why| failed(path, &why))
}

/// Converts an error from reading or creating `path`.
pub fn failed(path: &Path, why: &io::Error) -> Failure {
    match why.kind() {
        io::ErrorKind::AlreadyExists => already_exists(path),
        _ => Failure::text(Kind::Io, format!("{}: {why}", path.display())),
    }
}

pub fn already_exists(path: &Path) -> Failure {
    let text = format!("{} is there already and is not overwritten", path.display());
    Failure::text(Kind::Refused, text)
}
