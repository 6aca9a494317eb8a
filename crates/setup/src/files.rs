//! Names and modes of the files that `setup` writes and installs.

use rustchat_cli_core::machine::archive::{Files, PRIVATE};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Files in a server's archive, besides its key and the invitations.
pub(crate) const SETTINGS: &str = "rustchat.toml";
pub(crate) const NODES: &str = "nodes.conf";
pub(crate) const AUTHORITY: &str = "keys/cluster.crt";
pub(crate) const HTTPS_ROOTS: &str = "https-roots.pem";

/// Size limit of an unpacked archive, in bytes. A server's files have a few kilobytes.
pub(crate) const LARGEST_ARCHIVE: u64 = 1 << 20;

/// The administrator's own certificate.
pub(crate) const TLS_CERT: &str = "fullchain.pem";
pub(crate) const TLS_KEY: &str = "privkey.pem";

pub(crate) const SERVICE: &str = "rustchat.service";
pub(crate) const BACKUP_SERVICE: &str = "rustchat-backup.service";
pub(crate) const BACKUP_TIMER: &str = "rustchat-backup.timer";
/// The directory for an administrator's changes of these units.
pub(crate) const UNIT_CHANGES: &str = "/etc/systemd/system";

/// The mode of files without secrets: every user's `rustchat status` reads them.
pub(crate) const PUBLIC: u32 = 0o644;

/// Stands beside the key of a server that is added to a cluster that exists.
pub(crate) const ADDED_LATER: &str = "added-later";

/// Whether the server with its key in this directory joins at its first start.
pub fn is_added_later(keys: &Path) -> bool {
    keys.join(ADDED_LATER).exists()
}

pub(crate) type HostFiles = BTreeMap<PathBuf, HostFile>;

/// A file on a server's host.
#[derive(Clone, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct HostFile {
    #[serde(with = "as_base64")]
    pub bytes: Vec<u8>,
    pub mode: u32,
    /// It belongs to the service's user.
    pub is_for_service: bool,
}

impl HostFile {
    pub(crate) const fn public(bytes: Vec<u8>) -> Self {
        Self { bytes, mode: PUBLIC, is_for_service: false }
    }

    pub(crate) const fn private(bytes: Vec<u8>) -> Self {
        Self { bytes, mode: PRIVATE, is_for_service: true }
    }
}

/// The files of an archive, as they are installed in this directory.
pub(crate) fn placed(files: Files, into: &Path) -> HostFiles {
    let place = |(name, bytes): (String, Vec<u8>)| {
        let is_public = [NODES, SETTINGS, AUTHORITY, HTTPS_ROOTS].contains(&name.as_str());
        let file = if is_public { HostFile::public(bytes) } else { HostFile::private(bytes) };
        (into.join(name), file)
    };
    files.into_iter().map(place).collect()
}

/// Bytes as a JSON string.
pub(crate) mod as_base64 {
    use base64::prelude::{BASE64_STANDARD, Engine};
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&BASE64_STANDARD.encode(bytes))
    }

    pub(crate) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<Vec<u8>, D::Error> {
        BASE64_STANDARD.decode(String::deserialize(from)?).map_err(D::Error::custom)
    }
}
