//! A file of checksummed records that is appended to, or replaced as a whole. Reading skips damaged
//! bytes and returns every intact record.
//!
//! ```text
//! record = length of the payload (u32), CRC-32 of the payload (u32), payload
//! ```

use bytes::{Buf, BufMut, Bytes};
use rustchat_os::files::sync_directory;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Size of length and checksum, in bytes.
const HEADER: usize = 8;
/// Longest payload, in bytes.
const PAYLOAD: usize = 256 * 1024;

/// The records of a file.
#[derive(Debug, Default)]
pub(super) struct Records {
    /// Every intact record, in order.
    pub payloads: Vec<Bytes>,
    /// Bytes that belong to no record, including the incomplete record of an interrupted write.
    pub damaged: usize,
    /// True if an intact record follows damaged bytes, which an interrupted write cannot cause.
    pub gap: bool,
}

/// Appends one record, whose payload `fill` writes.
pub(super) fn put(out: &mut Vec<u8>, fill: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len();
    out.put_u64(0);
    fill(out);
    let length = u32::try_from(out.len() - start - HEADER).unwrap_or(u32::MAX);
    let crc = crc32fast::hash(&out[start + HEADER..]);
    out[start..start + 4].copy_from_slice(&length.to_be_bytes());
    out[start + 4..start + HEADER].copy_from_slice(&crc.to_be_bytes());
}

/// Removes the record at the front. Leaves `bytes` unchanged if there is no intact one.
pub(super) fn take(bytes: &mut Bytes) -> Option<Bytes> {
    let mut rest = bytes.clone();
    let length = rest.try_get_u32().ok()? as usize;
    let crc = rest.try_get_u32().ok()?;
    if length == 0 || length > rest.len() || length > PAYLOAD {
        return None;
    }
    let payload = rest.split_to(length);
    if crc32fast::hash(&payload) != crc {
        return None;
    }
    *bytes = rest;
    Some(payload)
}

/// Returns every intact record in `bytes`.
pub(super) fn parse(mut bytes: Bytes) -> Records {
    let mut records = Records::default();
    while !bytes.is_empty() {
        if let Some(payload) = take(&mut bytes) {
            records.gap |= records.damaged > 0;
            records.payloads.push(payload);
        } else {
            bytes.advance(1);
            records.damaged += 1;
        }
    }
    records
}

/// Atomically replaces a file. The new contents are synced.
///
/// # Errors
/// The file cannot be written; the old one is unchanged.
fn create(path: &Path, bytes: &[u8]) -> io::Result<File> {
    let file = write_new(path, bytes, true)?;
    if let Some(dir) = path.parent() {
        sync_directory(dir)?;
    }
    Ok(file)
}

fn write_new(path: &Path, bytes: &[u8], sync: bool) -> io::Result<File> {
    let new = path.with_extension("new");
    let mut options = OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let written = options.open(&new).and_then(|mut file| {
        file.write_all(bytes)?;
        if sync {
            file.sync_data()?;
        }
        fs::rename(&new, path)?;
        Ok(file)
    });
    written.inspect_err(|_| drop(fs::remove_file(&new)))
}

/// An open file of records.
#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    /// `None` until the first write.
    file: Option<File>,
    length: u64,
    /// Records were appended since the last sync.
    unsynced: bool,
}

impl Journal {
    /// Opens and reads a file, which need not exist.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn open(path: &Path) -> io::Result<(Self, Records)> {
        let journal = Self { path: path.to_path_buf(), file: None, length: 0, unsynced: false };
        match fs::read(path) {
            Err(why) if why.kind() == io::ErrorKind::NotFound => Ok((journal, Records::default())),
            bytes => {
                let bytes = bytes?;
                let length = bytes.len() as u64;
                Ok((Self { length, ..journal }, parse(bytes.into())))
            }
        }
    }

    /// Creates or replaces a file, durably.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(super) fn create(path: &Path, records: &[u8]) -> io::Result<Self> {
        let file = Some(create(path, records)?);
        Ok(Self { path: path.to_path_buf(), file, length: records.len() as u64, unsynced: false })
    }

    /// Returns a handle to sync, if records were appended since the last sync or call.
    pub(super) fn take_unsynced(&mut self) -> Option<File> {
        if std::mem::take(&mut self.unsynced) { self.file.as_ref()?.try_clone().ok() } else { None }
    }

    /// Bytes in the file.
    pub(super) const fn length(&self) -> u64 {
        self.length
    }

    /// Appends records. With `sync` they are on disk when this returns.
    ///
    /// # Errors
    /// The file cannot be written. Its contents are unchanged then.
    pub(super) fn append(&mut self, records: &[u8], sync: bool) -> io::Result<()> {
        if self.file.is_none() && self.length == 0 {
            self.file = Some(create(&self.path, &[])?);
        }
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(OpenOptions::new().append(true).open(&self.path)?),
        };
        let written = file.write_all(records).and_then(|()| match sync {
            true => file.sync_data(),
            false => Ok(()),
        });
        if let Err(why) = written {
            // A partial record would look like damage, and no caller relies on a complete one yet.
            file.set_len(self.length)?;
            std::io::Seek::seek(file, io::SeekFrom::Start(self.length))?;
            return Err(why);
        }
        self.length += records.len() as u64;
        self.unsynced = !sync;
        Ok(())
    }

    /// Replaces all records without a sync, so a power failure may lose them.
    ///
    /// # Errors
    /// The file cannot be written. Its contents are unchanged then.
    pub(super) fn replace_loosely(&mut self, records: &[u8]) -> io::Result<()> {
        self.file = Some(write_new(&self.path, records, false)?);
        self.length = records.len() as u64;
        Ok(())
    }
}
