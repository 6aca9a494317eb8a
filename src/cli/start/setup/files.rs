//! Names and modes of the files that `setup` writes and installs.

use std::path::Path;

/// Files in a server's archive, besides its key and the invitations.
pub(super) const SETTINGS: &str = "rustchat.toml";
pub(super) const NODES: &str = "nodes.conf";
pub(super) const AUTHORITY: &str = "keys/cluster.crt";

/// The mode of files without secrets: every user's `rustchat status` reads them.
pub(super) const PUBLIC: u32 = 0o644;

/// Stands beside the key of a server that is added to a cluster that exists.
pub(super) const ADDED_LATER: &str = "added-later";

/// Whether the server with its key in this directory joins at its first start.
pub(crate) fn is_added_later(keys: &Path) -> bool {
    keys.join(ADDED_LATER).exists()
}
