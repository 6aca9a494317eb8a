//! The host and the ports of a server.

use rustchat_chat::ids::NodeId;

/// The addresses of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerAddress {
    /// Its node ID in `nodes.conf`.
    pub node_id: NodeId,
    /// Host name or address.
    pub host: String,
    /// TCP port for clients.
    pub client: u16,
    /// TCP port for the other servers; 0 if not disclosed.
    pub peer: u16,
}

impl ServerAddress {
    /// The address for clients, as `host:port`.
    pub fn for_clients(&self) -> String {
        host_port(&self.host, self.client)
    }
}

/// Joins a host and a port as people write them: `host:port`, `[fd00::1]:port`.
pub fn host_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
