//! Opens and checks a backup file, which may be compressed and encrypted. Errors name the file.

mod compression;
mod encryption;
mod label;

pub use compression::Compressor;
pub use encryption::{Encrypter, Identities, check_recipients};
pub use label::Omissions;

use crate::console::progress::Meter;
use crate::outcome::Failure;
use compression::decompress;
use rustchat_admin_api::progress::Progress;
use rustchat_backup::{BackupError, Checked, check};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

/// The first bytes of an encrypted file, and of one that `age --armor` wrote.
const ENCRYPTED: &[u8] = b"age-encryption.org/";
const ARMORED: &[u8] = b"-----BEGIN AGE ENCRYPTED FILE-----";

/// Opens a file, and decrypts and decompresses it as needed while it is read. `identities` are
/// files with private keys.
pub fn open(file: &Path, identities: &[PathBuf]) -> Result<Box<dyn Read + Send>, Failure> {
    open_with(file, &Identities::read(identities)?, "reading")
}

/// Like [`open`]. Until the reader is dropped, the terminal shows `activity` and how much has been
/// read.
pub fn open_with(
    file: &Path,
    identities: &Identities,
    activity: &str,
) -> Result<Box<dyn Read + Send>, Failure> {
    let open = || -> Result<Box<dyn Read + Send>, Failure> {
        let from = File::open(file)?;
        let size = from.metadata()?.len();
        let meter = Meter::start(Progress::part(format!("{activity} the backup"), 0, size));
        let mut reader = BufReader::with_capacity(1 << 20, Metered { from, meter });
        let start = reader.fill_buf()?;
        if start.starts_with(ARMORED) {
            return Err(Failure::usage("it is encrypted as text: use `age --decrypt` first"));
        }
        let decrypted = if start.starts_with(ENCRYPTED) {
            identities.decrypt(reader)?
        } else {
            Box::new(reader)
        };
        Ok(decompress(decrypted).map_err(BackupError::Io)?)
    };
    open().map_err(|why| about(file, why))
}

struct Metered {
    from: File,
    meter: Meter,
}

impl Read for Metered {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.from.read(buffer).inspect(|count| self.meter.advance(*count as u64))
    }
}

/// A backup file that has passed the check.
pub struct Verified {
    pub checked: Checked,
    /// The size without compression, from which the space for a restore is estimated.
    pub bytes: u64,
}

/// Reads a whole backup and checks it.
pub fn verify(file: &Path, identities: &Identities) -> Result<Verified, Failure> {
    // The limit only counts the bytes.
    let mut from = open_with(file, identities, "verifying")?.take(u64::MAX);
    let checked = check(&mut from).map_err(|why| about(file, why))?;
    Ok(Verified { checked, bytes: u64::MAX - from.limit() })
}

/// Adds the name of the file to an error.
pub fn about(file: &Path, error: impl Into<Failure>) -> Failure {
    let failure = error.into();
    Failure { kind: failure.kind, error: failure.error.context(file.display().to_string()) }
}
