//! The IRC gateway: runs a [`rustchat_gateways::irc::Translator`] and a session for each connection.

pub(super) mod bridge;
pub(super) mod history;
mod positions;
mod socket;
mod task;

use super::context::ServerContext;
use super::gateway::GatewayTls;
use super::listener::{ClientListener, Protocol, accept_for};
use super::session::task::Permits;
use positions::Positions;
use rustchat_chat::ids::UserId;
use rustchat_net::connection::ConnError;
use rustchat_net::tls::Stream;
use rustchat_wire::message::IrcAccess;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio_util::task::TaskTracker;

/// What the IRC connections of a server share.
#[derive(Clone)]
struct IrcGateway {
    name: Arc<str>,
    positions: Positions,
}

impl Protocol for IrcGateway {
    async fn serve(
        self,
        ctx: Arc<ServerContext>,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) {
        if let Err(error) = task::serve(self, ctx, stream, peer, permits).await {
            tracing::debug!(%peer, %error, "an IRC connection ended");
        }
    }

    async fn reject(stream: Stream) -> Result<(), ConnError> {
        let (mut reader, mut writer) = stream.split();
        let last = b"ERROR :too many connections: try again\r\n";
        Ok(socket::close(&mut reader, &mut writer, last).await?)
    }
}

/// Accepts IRC clients until the server stops. `name` is the server's name in IRC.
pub(super) async fn accept(
    ctx: Arc<ServerContext>,
    listener: ClientListener,
    name: String,
    tasks: TaskTracker,
) {
    let gateway = IrcGateway { name: name.into(), positions: Positions::default() };
    tasks.spawn(gateway.positions.clone().run(Arc::clone(&ctx)));
    accept_for(gateway, ctx, listener, tasks).await;
}

/// Where IRC clients connect, according to this server's settings, and a user's tokens.
pub(super) fn access(ctx: &ServerContext, user: UserId) -> IrcAccess {
    let tokens = ctx.setup.state.read(|r| {
        let rows = r.state.devices_of(user).map(|device| &device.row);
        let valid = rows.filter(|row| row.token.is_some() && row.hook().is_none() && !row.revoked);
        valid.map(|row| (row.id, row.label().to_owned())).collect()
    });
    let Some(address) = ctx.gateways.irc else {
        return IrcAccess { tokens, ..IrcAccess::default() };
    };
    let mut hosts = vec![address.listen.ip().to_string()];
    if address.listen.ip().is_unspecified() {
        let mut servers = ctx.servers();
        servers.sort_by_key(|server| server.seat != ctx.setup.node_id);
        hosts = servers.into_iter().map(|server| server.host).collect();
        hosts.dedup();
    }
    let mut fingerprint = Vec::new();
    if let Some(keys) = ctx.keys.as_ref().filter(|_| address.tls == GatewayTls::Node) {
        // The other servers have other certificates.
        hosts.truncate(1);
        fingerprint = keys.keys().certificate_hash();
    }
    let tls = address.tls != GatewayTls::Plain;
    IrcAccess { hosts, port: address.listen.port(), tls, fingerprint, tokens }
}
