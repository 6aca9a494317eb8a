//! Tells a user how their IRC clients connect.

use crate::gateway::{GatewayAddress, GatewayTls};
use crate::handle::ServerHandle;
use futures::future::join_all;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_net::survey;
use rustchat_wire::message::{IrcAccess, IrcServer, Reply, ServerAddress};
use std::time::Duration;

/// Time limit for another server's settings.
const ASK_TIME: Duration = Duration::from_secs(2);

/// The address for IRC clients, according to this server's settings, and a user's tokens.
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
    let IrcServer { host, port, tls, fingerprint } = irc_server(server, address);
    let mut hosts = vec![host];
    // With its own certificate, this server's settings would not fit the others.
    if address.listen.ip().is_unspecified() && fingerprint.is_empty() {
        hosts.extend(others(server).map(|member| member.host));
        hosts.dedup();
    }
    IrcAccess { hosts, port, tls, fingerprint, tokens }
}

/// How IRC clients connect to this server.
pub(crate) fn irc_server(server: &ServerHandle, address: GatewayAddress) -> IrcServer {
    let ip = address.listen.ip();
    let member = if ip.is_unspecified() { server.address(server.node_id) } else { None };
    let fingerprint = match (&server.keys, address.tls) {
        (Some(keys), GatewayTls::Node) => keys.keys().certificate_hash(),
        _ => Vec::new(),
    };
    IrcServer {
        host: member.map_or_else(|| ip.to_string(), |member| member.host),
        port: address.listen.port(),
        tls: address.tls != GatewayTls::Plain,
        fingerprint,
    }
}

/// Asks the other members, because each has its own settings and certificate.
pub(crate) async fn irc_servers(
    server: &ServerHandle,
    gateway: Option<GatewayAddress>,
    request: u32,
) -> Reply {
    let ask = async |member: ServerAddress| {
        (survey::ask(member.for_clients(), ASK_TIME, None, server.security()).await, member.host)
    };
    let mut servers = Vec::from_iter(gateway.map(|address| irc_server(server, address)));
    let mut unknown = Vec::new();
    for (report, host) in join_all(others(server).map(ask)).await {
        if let Some(status) = report.status
            && status.known_format.is_some_and(|format| format.supports(Feature::IrcState))
        {
            servers.extend(status.irc);
        } else {
            unknown.push(host);
        }
    }
    Reply::IrcServers { request, servers, unknown }
}

fn others(server: &ServerHandle) -> impl Iterator<Item = ServerAddress> {
    server.servers().into_iter().filter(|member| member.node_id != server.node_id)
}
