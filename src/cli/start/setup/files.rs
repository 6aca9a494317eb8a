//! Names and modes of the files that `setup` writes and installs.

use rustchat_cli_core::machine::archive::{Files, PRIVATE};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Files in a server's archive, besides its key and the invitations.
pub(super) const SETTINGS: &str = "rustchat.toml";
pub(super) const NODES: &str = "nodes.conf";
pub(super) const AUTHORITY: &str = "keys/cluster.crt";
pub(super) const HTTPS_ROOTS: &str = "https-roots.pem";

/// The administrator's own certificate.
pub(super) const TLS_CERT: &str = "fullchain.pem";
pub(super) const TLS_KEY: &str = "privkey.pem";

pub(super) const SERVICE: &str = "rustchat.service";
pub(super) const BACKUP_SERVICE: &str = "rustchat-backup.service";
pub(super) const BACKUP_TIMER: &str = "rustchat-backup.timer";
/// The directory for an administrator's changes of these units.
pub(super) const UNIT_CHANGES: &str = "/etc/systemd/system";

/// The mode of files without secrets: every user's `rustchat status` reads them.
pub(super) const PUBLIC: u32 = 0o644;

/// Stands beside the key of a server that is added to a cluster that exists.
pub(super) const ADDED_LATER: &str = "added-later";

/// Whether the server with its key in this directory joins at its first start.
pub(crate) fn is_added_later(keys: &Path) -> bool {
    keys.join(ADDED_LATER).exists()
}

pub(super) type HostFiles = BTreeMap<PathBuf, HostFile>;

/// A file on a server's host.
#[derive(Clone, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct HostFile {
    pub bytes: Vec<u8>,
    pub mode: u32,
    /// It belongs to the service's user.
    pub is_for_service: bool,
}

impl HostFile {
    pub(super) const fn public(bytes: Vec<u8>) -> Self {
        Self { bytes, mode: PUBLIC, is_for_service: false }
    }

    pub(super) const fn private(bytes: Vec<u8>) -> Self {
        Self { bytes, mode: PRIVATE, is_for_service: true }
    }
}

/// The files of an archive, as they are installed in this directory.
pub(super) fn placed(files: Files, into: &Path) -> HostFiles {
    let place = |(name, bytes): (String, Vec<u8>)| {
        let is_public = [NODES, SETTINGS, AUTHORITY, HTTPS_ROOTS].contains(&name.as_str());
        let file = if is_public { HostFile::public(bytes) } else { HostFile::private(bytes) };
        (into.join(name), file)
    };
    files.into_iter().map(place).collect()
}
