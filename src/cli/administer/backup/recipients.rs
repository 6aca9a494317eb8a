//! Carries the encryption of the nightly backups over to a restored cluster.

use rustchat_backup::Header;
use rustchat_chat::state::State;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::outcome::Failure;
use rustchat_server::administration::BackupJob;
use rustchat_store::check::DataLocation;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

/// The keys for the new cluster's backups. `opening` are the public keys of the identities that
/// decrypt the file, and `replaced` is the later state that the restore moves aside.
pub(super) fn choose(head: &Header, opening: Vec<String>, replaced: Option<&State>) -> Vec<String> {
    let later = replaced.map(|state| &state.meta().backup_recipients);
    let remembered = &head.backup_recipients;
    match later.filter(|keys| !keys.is_empty()) {
        Some(keys) => keys.clone(),
        None if opening.iter().all(|key| remembered.contains(key)) => remembered.clone(),
        // The first backup with a new key still names the old one, which may be lost or stolen.
        None => opening,
    }
}

/// Leaves the keys in the data directory. The backup's format may have no place for them yet.
pub(super) fn record(dir: &Path, keys: &[String]) -> Result<(), Failure> {
    // A server with a database may have no directory so far.
    let _owner = KeepOwner::of_data(&DataLocation::Directory(dir.to_owned()));
    DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(|why| failed(dir, &why))?;
    BackupJob::load(Some(dir))
        .change(|record| record.pending_recipients = Some(keys.to_vec()))
        .map_err(|why| failed(dir, &why))
}

pub(super) fn advice(keys: &[String]) -> String {
    format!(
        "unless it is set, add this to rustchat.toml on each server: backup_recipients = {keys:?}"
    )
}
