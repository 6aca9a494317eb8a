//! Requests and answers about members, links, the audit trail, backups and `verify`.

use rustchat_chat::ids::NodeId;
use rustchat_report::verification::Verification;
use serde::{Deserialize, Serialize};

/// A command about members or leadership.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OrderRequest {
    pub order: OrderKind,
    #[serde(rename = "seat")]
    pub node_id: Option<NodeId>,
    pub host: Option<String>,
    pub client: Option<u16>,
    pub peer: Option<u16>,
    #[serde(default)]
    pub dry_run: bool,
    /// Drain a server that has the last live copy of some history.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
    /// Remove a server although some history may be lost with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_loss: bool,
}

impl OrderRequest {
    pub fn new(order: OrderKind, node_id: impl Into<Option<NodeId>>) -> Self {
        Self {
            order,
            node_id: node_id.into(),
            host: None,
            client: None,
            peer: None,
            dry_run: false,
            force: false,
            accept_loss: false,
        }
    }
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderKind {
    Add,
    Address,
    Promote,
    Remove,
    Transfer,
    Drain,
    Undrain,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LinkRequest {
    pub order: LinkAction,
    /// A name, an ID, `SHA256:…` or `host:port`.
    pub who: String,
    /// The name after the `@` of the cluster's users.
    pub name: Option<String>,
    /// The key that the cluster must have. The administrator has compared it.
    pub fingerprint: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LinkAction {
    Trust,
    Distrust,
    Resume,
    Rekey,
}

#[derive(Deserialize, Serialize)]
pub struct AuditQuery {
    /// The node ID of the server; by default this one.
    pub node: Option<NodeId>,
    /// The ID of the last record that the caller has.
    #[serde(default)]
    pub after: u64,
}

#[derive(Deserialize, Serialize)]
pub struct BackupQuery {
    /// Back up what this server has, even if no majority can confirm that it is current.
    pub stale: Option<String>,
    pub without_files: Option<String>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct Verified {
    pub verification: Verification,
}
