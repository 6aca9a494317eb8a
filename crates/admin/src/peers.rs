//! Requests to other servers of the cluster on an administrator's behalf, over their client ports.

use crate::progress::read_answer;
use bytes::Bytes;
use rustchat_admin_api::progress::{MEDIA_TYPE, Progress};
use rustchat_admin_api::{Answer, Request};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_net::admin::Greeted;
use rustchat_net::survey::ask_and_confirm;
use rustchat_report::NodeReport;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use rustchat_wire::{message, proof};
use serde::de::DeserializeOwned;
use std::io;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Asks all servers for their status.
pub(crate) async fn survey(state: &AdminState) -> Vec<NodeReport> {
    let farthest = state.node().and_then(|admin| {
        let members = admin.server.node_status().members;
        members.iter().filter_map(|it| admin.server.node.round_trip(it.server.node_id)).max()
    });
    // The handshakes of TCP and TLS take a round trip each.
    let limit = limits::ADMIN_STATUS_TIMEOUT + 2 * farthest.unwrap_or_default();
    ask_and_confirm(vec![state.client().to_owned()], limit, None, state.security()).await
}

/// Sends a request to a route for servers.
pub(crate) async fn ask<T: DeserializeOwned>(
    server: &ServerHandle,
    node_id: NodeId,
    request: Request,
    limit: Duration,
) -> io::Result<T> {
    ask_long(server, node_id, request, limit, |_| ()).await
}

/// Like [`ask`]. The time limit begins anew whenever the server reports that it has advanced.
pub(crate) async fn ask_long<T: DeserializeOwned>(
    server: &ServerHandle,
    node_id: NodeId,
    Request { path, body }: Request,
    limit: Duration,
    on_progress: impl Fn(&Progress),
) -> io::Result<T> {
    let peer = server.address(node_id).ok_or_else(|| io::Error::other("it is not a member"))?;
    let address = peer.for_clients();
    let greeted = Box::pin(Greeted::connect(&address, server.security())).await;
    let greeted = greeted.map_err(io::Error::other)?;
    let welcome = &greeted.welcome;
    if server.state.identity() != Some((welcome.cluster, welcome.generation))
        || welcome.node_id != node_id
    {
        return Err(io::Error::other(format!("another server answers at {address}")));
    }
    let text = proof::server_login(welcome.cluster, node_id, &welcome.challenge);
    let signature = server.keys.as_ref().map(|identity| identity.keys().hint.sign(&text).to_vec());
    let login = message::Request::Token {
        name: server.node_id.to_string(),
        token: Bytes::new(),
        signature: signature.unwrap_or_default().into(),
    };
    let mut connection = Box::pin(greeted.log_in(&login)).await.map_err(io::Error::other)?;
    let sent = connection.send_accepting(&address, &path, body.as_ref(), Some(MEDIA_TYPE));
    let response = timeout(limit, sent).await??;
    let mut latest = Progress::default();
    let mut advanced_at = Instant::now();
    let check_progress = move |progress| {
        if progress != latest {
            on_progress(&progress);
            latest = progress;
            advanced_at = Instant::now();
        }
        if advanced_at.elapsed() > limit { Err(io::ErrorKind::TimedOut.into()) } else { Ok(()) }
    };
    let (status, body) = read_answer(response, check_progress).await?;
    if status.is_success() {
        return Ok(serde_json::from_slice(&body)?);
    }
    let refusal = serde_json::from_slice::<Answer>(&body);
    Err(io::Error::other(refusal.map_or_else(|_| status.as_str().to_owned(), |answer| answer.text)))
}
