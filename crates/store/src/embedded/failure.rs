//! The errors of the embedded store. Nothing is written after the first failed write, and every
//! caller gets that error.

use crate::StoreError;
use crate::files::{self, with_path};
use fjall::LsmError;
use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Shared by everything that writes to one directory.
#[derive(Debug)]
pub(super) struct WriteFailure {
    dir: PathBuf,
    first: OnceLock<(ErrorKind, String)>,
}

impl WriteFailure {
    pub(super) fn none(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), first: OnceLock::new() }
    }

    pub(super) fn check(&self) -> Result<(), StoreError> {
        self.first
            .get()
            .map_or(Ok(()), |(kind, text)| Err(StoreError::Io(io::Error::new(*kind, text.clone()))))
    }

    /// Records a failed write; returns the error of the first one.
    pub(super) fn note(&self, error: io::Error) -> StoreError {
        let error = with_path("write to", &self.dir, error);
        self.first.get_or_init(|| (error.kind(), error.to_string()));
        self.check().err().unwrap_or(StoreError::Io(error))
    }
}

/// Classifies an error of `fjall`.
pub(super) fn failed(error: fjall::Error) -> StoreError {
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(LsmError::Io(error))
            if !files::is_damage(&error) =>
        {
            StoreError::Io(error)
        }
        fjall::Error::Locked => StoreError::NotOurs(
            "the state is used by another rustchat process: stop that one".to_owned(),
        ),
        fjall::Error::Poisoned => StoreError::Io(io::Error::other("an earlier write failed")),
        other => StoreError::needs_rejoin(format!("the state cannot be read ({other})")),
    }
}

pub(super) fn corrupt_state(what: &str) -> StoreError {
    StoreError::needs_rejoin(format!("the state on disk {what}"))
}

/// Runs a function of `fjall`, which panics on some damaged files.
pub(super) fn catching<T>(act: impl FnOnce() -> Result<T, StoreError>) -> Result<T, StoreError> {
    catch_unwind(AssertUnwindSafe(act)).unwrap_or_else(|_| Err(corrupt_state("is damaged")))
}

/// After an error in its own threads, `fjall` only reports that there was one.
pub(super) fn may_be_damage(error: &StoreError) -> bool {
    match error {
        StoreError::Io(error) => error.kind() == ErrorKind::Other,
        other => matches!(other, StoreError::Corrupt(_)),
    }
}

pub(super) fn closed() -> StoreError {
    StoreError::Io(io::Error::other("the store is closed"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_caller_gets_the_first_failure() {
        let failure = WriteFailure::none(Path::new("/data"));
        assert!(failure.check().is_ok());
        let full = io::Error::from(ErrorKind::StorageFull);
        let first = failure.note(full).to_string();
        assert_eq!(first, "the disk is full: cannot write to /data: no storage space");
        assert_eq!(
            failure.note(io::Error::other("sending on a closed channel")).to_string(),
            first
        );
        assert_eq!(failure.check().unwrap_err().to_string(), first);
    }
}
