//! Detects that a server's data differs from that of the others, and log entries that cannot be
//! applied.

pub mod digest;
pub(super) mod findings;
mod verdict;

pub use findings::{Digests, WRITES};

use super::handle::ServerHandle;
use findings::Check;
use futures::future::join_all;
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_os::threads::spawn_blocking;
use rustchat_wire::code::EventKind;
use rustchat_wire::message::{ServerAddress, Status};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// How often a server compares its rolling hash with those of the others.
const CHECK_INTERVAL: Duration = Duration::from_secs(15);
/// Time limit for another server's hash, and for catching up with it.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// Records the result of a check: the parts in which the data differs, if any.
fn set_diverged(server: &ServerHandle, check: Check, parts: Option<String>) {
    let text = parts.map(|parts| format!("this server's data differs from the others': {parts}"));
    let mut found = server.state.integrity.findings.lock();
    let before = found.diverged.remove(&check);
    found.diverged.extend(text.clone().map(|text| (check, text)));
    drop(found);
    if let (None, Some(text)) = (before, text) {
        tracing::error!("{text}");
        server.node.record_event(EventKind::Storage, false, text);
    }
}

/// Reports what `rustchat verify` found before this server was restarted.
pub(super) fn load_verdict(server: &ServerHandle, dir: Option<&Path>) {
    let file = &server.state.integrity.verdict;
    set_diverged(server, Check::Verify, dir.and_then(|dir| file.open(dir, server.node.raft_id())));
}

/// Records the result of `rustchat verify`: the parts in which the data differs, if any.
async fn set_verdict(server: &ServerHandle, parts: Option<String>) {
    set_diverged(server, Check::Verify, parts.clone());
    let integrity = Arc::clone(&server.state.integrity);
    let raft_id = server.node.raft_id();
    let saved = spawn_blocking(move || integrity.verdict.save(raft_id, parts)).await;
    if let Err(error) = saved.map_err(io::Error::other).flatten() {
        tracing::warn!(%error, "the result of `verify` is not saved: run it again after a restart");
    }
}

/// Compares the rolling hash with those of the other servers, until this one stops.
pub(super) async fn watch(server: ServerHandle) {
    loop {
        sleep(CHECK_INTERVAL).await;
        let mut others = server.servers();
        let peers = server.node_status().peers;
        others.retain(|other| peers.iter().any(|peer| peer.live && peer.node_id == other.node_id));
        let answers = join_all(others.iter().map(|other| agrees(&server, other))).await;
        let count = |same| answers.iter().filter(|answer| **answer == Some(same)).count();
        if answers.iter().any(Option::is_some) {
            // This server counts too, so it has a majority if the others are split evenly.
            let differs = count(false) > count(true);
            set_diverged(&server, Check::RollingHash, differs.then(|| WRITES.to_owned()));
        }
    }
}

/// Whether another server had the same hash at the index that it has applied; `None` if unknown.
async fn agrees(server: &ServerHandle, other: &ServerAddress) -> Option<bool> {
    let theirs = status(&other.for_clients(), CHECK_TIMEOUT, server.security()).await.ok()?;
    if server.state.identity()? != (theirs.cluster, theirs.generation)
        || !server.node.wait_applied(theirs.applied, CHECK_TIMEOUT).await
    {
        return None;
    }
    let own = server.store.hash_at(theirs.applied).await.ok()??;
    Some(own[..] == theirs.hash[..])
}

/// The status of each of these servers that answers, except `own`.
pub(super) async fn statuses_of_others(
    servers: &[ServerAddress],
    own: NodeId,
    security: Security,
) -> Vec<Status> {
    let others = servers.iter().filter(|server| server.node_id != own);
    let addresses: Vec<_> = others.map(ServerAddress::for_clients).collect();
    let asked: Vec<_> =
        addresses.iter().map(|address| status(address, CHECK_TIMEOUT, security)).collect();
    join_all(asked).await.into_iter().flatten().collect()
}
