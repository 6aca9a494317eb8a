//! Says where a server's data is, whether or not this program can open it.

use crate::disk::Disk;
use rustchat_chat::ids::{ClusterId, NodeId};
use std::path::PathBuf;

/// A database, and the node that it belongs to.
#[derive(Clone, Debug)]
pub struct DatabaseLocation {
    /// A `mongodb://…` URL, with or without a database name.
    pub url: String,
    /// The cluster's name. If the URL names no database, its name is made of this and the node ID.
    pub cluster_name: String,
    /// The cluster ID given in `nodes.conf`, if any.
    pub cluster: Option<ClusterId>,
    /// The node ID in `nodes.conf`.
    pub node_id: NodeId,
}

/// Why a program without the feature `mongodb` refuses a database.
pub const NO_MONGODB: &str =
    "this program was built without MongoDB: build it with the default features";

#[derive(Clone, Debug)]
pub enum DataLocation {
    Directory(PathBuf),
    Database(DatabaseLocation),
}

#[derive(Clone, Copy, Debug)]
pub struct DatabaseSpace {
    pub disk: Disk,
    /// The size of all documents, without compression.
    pub data_bytes: u64,
}
