//! Names a node's database, whether or not this program can open it.

use rustchat_chat::ids::ClusterId;

/// Where a node's database is, and which node it belongs to.
#[derive(Clone, Debug)]
pub struct DatabaseLocation {
    /// A `mongodb://…` URL, with or without a database name.
    pub url: String,
    /// The cluster's name. If the URL names no database, its name is made of this and the node ID.
    pub cluster_name: String,
    /// The cluster ID given in `nodes.conf`, if any.
    pub cluster: Option<ClusterId>,
    /// The node ID in `nodes.conf`.
    pub node_id: u32,
}
