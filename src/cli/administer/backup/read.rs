//! Opens and checks a backup file, with errors that name it.

use super::compression::decompress;
use super::encryption::Identities;
use rustchat_admin_api::progress::Progress;
use rustchat_backup::{BackupError, Checked, check};
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::outcome::Failure;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

/// The first bytes of an encrypted file, and of one that `age --armor` wrote.
const ENCRYPTED: &[u8] = b"age-encryption.org/";
const ARMORED: &[u8] = b"-----BEGIN AGE ENCRYPTED FILE-----";

/// Opens a file, and decrypts and decompresses it as needed while it is read. Until the reader is
/// dropped, the terminal shows `activity` and how much has been read.
pub(super) fn open(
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
pub(super) struct Verified {
    pub checked: Checked,
    /// The size without compression, from which the space for a restore is estimated.
    pub bytes: u64,
}

/// Reads a whole backup and checks it.
pub(super) fn verify(file: &Path, identities: &Identities) -> Result<Verified, Failure> {
    // The limit only counts the bytes.
    let mut from = open(file, identities, "verifying")?.take(u64::MAX);
    let checked = check(&mut from).map_err(|why| about(file, why))?;
    Ok(Verified { checked, bytes: u64::MAX - from.limit() })
}

pub(super) fn about(file: &Path, error: impl Into<Failure>) -> Failure {
    let failure = error.into();
    Failure { kind: failure.kind, error: failure.error.context(file.display().to_string()) }
}
