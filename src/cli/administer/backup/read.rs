//! Opens and checks a backup file, with errors that name it.

use super::encryption::Identities;
use crate::cli::outcome::{Failure, Kind};
use rustchat_backup::{BackupError, Checked, check};
use rustchat_store::StoreError;
use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind, Read};
use std::path::Path;

/// The first bytes of an encrypted file, and of one that `age --armor` wrote.
const ENCRYPTED: &[u8] = b"age-encryption.org/";
const ARMORED: &[u8] = b"-----BEGIN AGE ENCRYPTED FILE-----";

/// Decrypts the file while it is read, if it is encrypted.
pub(super) fn open(file: &Path, identities: &Identities) -> Result<Box<dyn Read + Send>, Failure> {
    let open = || -> Result<Box<dyn Read + Send>, Failure> {
        let mut reader = BufReader::with_capacity(1 << 20, File::open(file)?);
        let start = reader.fill_buf()?;
        if start.starts_with(ARMORED) {
            return Err(Failure::usage("it is encrypted as text: use `age --decrypt` first"));
        }
        if start.starts_with(ENCRYPTED) { identities.decrypt(reader) } else { Ok(Box::new(reader)) }
    };
    open().map_err(|why| about(file, why))
}

/// Reads a whole backup and checks it.
pub(super) fn verify(file: &Path, identities: &Identities) -> Result<Checked, Failure> {
    check(open(file, identities)?).map_err(|why| about(file, why))
}

pub(super) fn about(file: &Path, error: impl Into<Failure>) -> Failure {
    let failure = error.into();
    Failure { kind: failure.kind, error: failure.error.context(file.display().to_string()) }
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        match error {
            BackupError::Store(StoreError::NotOurs(text)) | BackupError::Refused(text) => {
                Self::text(Kind::Refused, text)
            }
            BackupError::Store(error) => error.into(),
            BackupError::Damaged(_) => Self::new(Kind::Data, error),
            // Decryption reports changed and missing bytes as errors of the read.
            BackupError::Io(why)
                if matches!(why.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) =>
            {
                BackupError::Damaged(why.to_string()).into()
            }
            BackupError::Io(why) if why.kind() == ErrorKind::StorageFull => {
                Self::new(Kind::Refused, why)
            }
            BackupError::Io(_) => Self::new(Kind::Io, error),
            BackupError::NoQuorum | BackupError::NoHolder(_) => Self::new(Kind::Unavailable, error),
        }
    }
}
