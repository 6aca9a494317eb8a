//! An administrator's orders about servers.

use crate::cluster::{CLIENT_PORT, Cluster, PEER_PORT, Server};
use rustchat_chat::ids::NodeId;
use serde_json::{Value, json};

/// Gives a command about a server. `None` unless it was carried out.
pub(crate) async fn order(cluster: &Cluster, order: &str, server: &Server) -> Option<()> {
    cluster.command("/v1/orders", request(order, server)).await.map(drop)
}

pub(crate) fn removal(id: NodeId) -> Value {
    json!({ "order": "remove", "seat": id.0 })
}

pub(crate) fn request(order: &str, server: &Server) -> Value {
    let mut body = json!({ "order": order, "seat": server.id.0 });
    if order == "add" {
        body["host"] = json!(server.machine.ip);
        body["client"] = json!(CLIENT_PORT);
        body["peer"] = json!(PEER_PORT);
    }
    body
}
