//! Tells a user how their IRC clients connect.

use crate::gateway::{GatewayAddress, GatewayTls};
use crate::handle::ServerHandle;
use rustchat_chat::ids::UserId;
use rustchat_wire::message::IrcAccess;

/// Where IRC clients connect, according to this server's settings, and a user's tokens.
pub(crate) fn irc_access(
    server: &ServerHandle,
    gateway: Option<GatewayAddress>,
    user: UserId,
) -> IrcAccess {
    let tokens = server.state.read(|r| {
        let rows = r.state.devices_of(user).map(|device| &device.row);
        let valid = rows.filter(|row| row.token.is_some() && row.hook().is_none() && !row.revoked);
        valid.map(|row| (row.id, row.label().to_owned())).collect()
    });
    let Some(address) = gateway else {
        return IrcAccess { tokens, ..IrcAccess::default() };
    };
    let mut hosts = vec![address.listen.ip().to_string()];
    if address.listen.ip().is_unspecified() {
        let mut servers = server.servers();
        servers.sort_by_key(|member| member.node_id() != server.node_id);
        hosts = servers.into_iter().map(|member| member.host).collect();
        hosts.dedup();
    }
    let mut fingerprint = Vec::new();
    if let Some(keys) = &server.keys
        && address.tls == GatewayTls::Node
    {
        // The other servers have other certificates.
        hosts.truncate(1);
        fingerprint = keys.keys().certificate_hash();
    }
    let tls = address.tls != GatewayTls::Plain;
    IrcAccess { hosts, port: address.listen.port(), tls, fingerprint, tokens }
}
