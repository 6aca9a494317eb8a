//! Lists a cluster's servers by asking the network.

use crate::ClientError;
use crate::server_finder::to_choose_from;
use rustchat_chat::ids::ClusterId;
use rustchat_net::discovery::ask::{
    self as discovery, AnswerUse, ResponseTimeout, broadcast_addresses,
};
use rustchat_net::discovery::datagram::{Answer, Asker};
use rustchat_net::security::Security;
use rustchat_wire::message::ServerAddress;
use std::collections::BTreeSet;

/// Finds the servers (`host:port` for clients) of the cluster that answers on the network: the one
/// with this name or ID, or the only one. Empty if there is no answer, because only leaders answer.
///
/// # Errors
/// [`ClientError::ChooseCluster`] if several clusters answer.
pub async fn discover_servers(
    port: u16,
    cluster: Option<&str>,
    security: Security,
) -> Result<Vec<String>, ClientError> {
    let trusted = |answer: &Answer| security.plain || answer.signer.is_some();
    let id = cluster.and_then(ClusterId::parse);
    let named = |answer: &Answer| match id {
        Some(id) => answer.cluster == id,
        None => cluster.is_none_or(|name| answer.cluster_name == name),
    };
    let meant = |answer: &Answer| {
        security.expected.is_none_or(|key| answer.signer == Some(key)) && named(answer)
    };
    let judge = |answer: &Answer| match (trusted(answer) && meant(answer), id) {
        (false, _) => AnswerUse::Ignore,
        // Several clusters may have the same name.
        (true, None) => AnswerUse::Keep,
        (true, Some(_)) => AnswerUse::Take,
    };
    let Ok(targets) = broadcast_addresses(port) else { return Ok(Vec::new()) };
    let answers = discovery::ask(&targets, Asker::Client, ResponseTimeout::default(), judge).await;
    // Without a network, no cluster can answer.
    let answers = answers.unwrap_or_default();
    let clusters: BTreeSet<_> = answers.iter().map(|answer| answer.cluster).collect();
    if clusters.len() > 1 {
        let all = answers.iter().map(|a| (a.cluster_name.clone(), a.cluster, &a.leader));
        return Err(ClientError::ChooseCluster(to_choose_from(all)));
    }
    let servers = answers.iter().flat_map(|answer| answer.members.iter().chain([&answer.leader]));
    let servers: BTreeSet<_> = servers.map(ServerAddress::for_clients).collect();
    Ok(servers.into_iter().collect())
}
