//! Names and modes of the files that `setup` writes and installs.

/// Files in a server's archive, besides its key and the invitations.
pub(super) const SETTINGS: &str = "rustchat.toml";
pub(super) const NODES: &str = "nodes.conf";
pub(super) const AUTHORITY: &str = "keys/cluster.crt";

/// The mode of files without secrets: every user's `rustchat status` reads them.
pub(super) const PUBLIC: u32 = 0o644;
