//! The content of `device.json`: a device's ID, and the cluster that it belongs to.

use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct StoredIdentity {
    pub device: String,
    #[serde(default)]
    pub cluster: Option<String>,
    #[serde(default)]
    pub generation: Option<u64>,
    #[serde(flatten)]
    pub binding: ClusterBinding,
}

/// A device's stored record of its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClusterBinding {
    #[serde(default)]
    pub cluster_name: Option<String>,
    /// IDs of earlier clusters that this one has replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<String>,
    /// `host:port` of its servers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub servers: Vec<String>,
    /// Its servers are at several sites.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub far_apart: bool,
    /// Use the device only if its cluster is named by ID: the user has left the cluster, or has
    /// devices of another cluster with the same name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub aside: bool,
}
