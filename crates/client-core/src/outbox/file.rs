//! Places the outbox's journal so that earlier versions either understand it or cannot open it.
//!
//! Without written messages the journal is the file `outbox`, in the format of 0.1.0 and 0.2.0.
//! These versions rewrite that file and would drop written messages. So with those the journal is
//! `outbox.journal`, and `outbox` is a *guard*: a symbolic link that cannot be followed. A rename
//! onto `outbox` switches between the two atomically, and completes the migration of `unsent`, in
//! which 0.2.0 kept its written messages.

use super::record::Record;
use crate::journal::{self, Journal};
use rustchat_os::files::sync_directory;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The journal, its location and whether it is up to date.
#[derive(Debug)]
pub(super) struct OutboxFile {
    path: PathBuf,
    /// The file `unsent`, until it is removed.
    unsent: Option<PathBuf>,
    pub is_guarded: bool,
    /// `None` while the file is out of date and must be replaced.
    pub journal: Option<Journal>,
}

/// The location of the journal while `path` is its guard.
fn guarded(path: &Path) -> PathBuf {
    path.with_extension("journal")
}

impl OutboxFile {
    /// Returns the intact records, and whether it is certain that none is missing. Changes nothing.
    pub(super) fn read(
        path: &Path,
        unsent: Option<PathBuf>,
    ) -> io::Result<(Self, Vec<Record>, bool)> {
        let is_guarded = !path.is_file() && guarded(path).exists();
        let unsent = unsent.filter(|unsent| unsent.exists());
        let file = Self { path: path.to_path_buf(), unsent, is_guarded, journal: None };
        let mut records = Vec::new();
        if !is_guarded && let Some(unsent) = &file.unsent {
            let (_, found) = Journal::open(unsent)?;
            records.extend(found.payloads.into_iter().filter_map(Record::parse_unsent));
        }
        let (_, found) = Journal::open(&file.location())?;
        records.extend(found.payloads.into_iter().filter_map(Record::parse));
        let boot = boot_id();
        let of_this_boot =
            |r: &Record| matches!(r, Record::Start { boot: b, .. } if *b == boot && boot != 0);
        let is_complete = matches!(records.last(), Some(Record::Closed))
            || records.iter().any(of_this_boot)
            || !file.location().exists();
        Ok((file, records, is_complete && found.damaged == 0))
    }

    fn location(&self) -> PathBuf {
        if self.is_guarded { guarded(&self.path) } else { self.path.clone() }
    }

    /// Copies the journal, if possible, for manual inspection.
    pub(super) fn keep_copy(&self, extension: &str) {
        drop(fs::copy(self.location(), self.path.with_extension(extension)));
    }

    /// Replaces the journal, atomically and durably.
    pub(super) fn replace(&mut self, records: &[u8], needs_guard: bool) -> io::Result<()> {
        self.journal = None;
        let mut journal = None;
        if needs_guard || self.unsent.is_some() {
            journal = Some(Journal::create(&guarded(&self.path), records)?);
            self.put_guard()?;
        }
        if !needs_guard {
            journal = Some(Journal::create(&self.path, records)?);
            drop(fs::remove_file(guarded(&self.path)));
        }
        self.is_guarded = needs_guard;
        self.journal = journal;
        Ok(())
    }

    /// Makes `outbox.journal` the journal, then removes `unsent`, whose messages it has.
    fn put_guard(&mut self) -> io::Result<()> {
        let dir = self.path.parent().unwrap_or(Path::new("."));
        let draft = self.path.with_extension("guard");
        drop(fs::remove_file(&draft));
        std::os::unix::fs::symlink("outbox.journal/needs-rustchat-0.3.0", &draft)?;
        fs::rename(&draft, &self.path)?;
        sync_directory(dir)?;
        if let Some(unsent) = self.unsent.as_ref().filter(|unsent| unsent.exists()) {
            if journal::parse(fs::read(unsent)?.into()).gap {
                // For manual inspection: only the intact messages were taken.
                fs::rename(unsent, unsent.with_extension("damaged"))?;
            } else {
                fs::remove_file(unsent)?;
            }
        }
        if self.unsent.is_some() {
            sync_directory(dir)?;
            self.unsent = None;
        }
        Ok(())
    }
}

/// Boot ID of this machine; 0 if unknown.
pub(super) fn boot_id() -> u128 {
    let text = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    u128::from_str_radix(&text.trim().replace('-', ""), 16).unwrap_or(0)
}
