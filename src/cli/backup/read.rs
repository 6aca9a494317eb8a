//! Opens and checks a backup file, with errors that name it.

use crate::cli::outcome::{Failure, Kind};
use rustchat_server::backup::{BackupError, Checked, check};
use rustchat_store::StoreError;
use std::fs::File;
use std::io::BufReader;
use std::path::Path;

pub(super) fn open(file: &Path) -> Result<BufReader<File>, Failure> {
    let file_name = file.display();
    let opened =
        File::open(file).map_err(|why| Failure::text(Kind::Io, format!("{file_name}: {why}")))?;
    Ok(BufReader::with_capacity(1 << 20, opened))
}

/// Reads a whole backup and checks it.
pub(super) fn verify(file: &Path) -> Result<Checked, Failure> {
    check(open(file)?).map_err(|why| about(file, why))
}

pub(super) fn about(file: &Path, error: BackupError) -> Failure {
    let failure = Failure::from(error);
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
            BackupError::Io(_) => Self::new(Kind::Io, error),
            BackupError::NoQuorum | BackupError::NoHolder(_) => Self::new(Kind::Unavailable, error),
        }
    }
}
