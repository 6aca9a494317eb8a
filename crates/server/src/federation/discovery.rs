//! Discovers other clusters, by UDP and at configured addresses while this node leads.
//! [`rustchat_federation::discovery`] decides what to do with the answers.

use super::handle::Federation;
use crate::succession::is_copy;
use futures::future::join_all;
use rustchat_chat::limits;
use rustchat_chat::links::LinkNumber;
use rustchat_federation::announcement::announcement;
use rustchat_federation::dial::probe_address;
use rustchat_federation::discovery::{Announcement, ClusterDiscovery, LocalView, Probe};
use rustchat_federation::{ConnectionState, LocalCluster};
use rustchat_net::discovery::ask::{AnswerUse, ResponseTimeout, ask, broadcast_addresses};
use rustchat_net::discovery::datagram::{Answer, Asker};
use rustchat_net::security::Security;
use rustchat_wire::message::ServerAddress;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long to wait for UDP answers: for the first one, and for more after it.
const RESPONSE_TIMEOUT: ResponseTimeout =
    ResponseTimeout { silence: Duration::from_millis(500), others: Duration::from_millis(300) };

/// How to discover other clusters.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiscoveryConfig {
    /// UDP port for discovery; `None`: disabled.
    pub port: Option<u16>,
    /// `host:port` of servers of other clusters.
    pub addresses: Vec<String>,
    /// Trust other clusters when they are first discovered.
    pub trust_new: bool,
}

/// Looks for other clusters until the server stops.
pub(crate) async fn run(federation: Arc<Federation>, config: DiscoveryConfig) {
    let mut status = federation.server.node.status();
    let mut discovery = ClusterDiscovery::new(config.addresses, config.trust_new, Instant::now());
    loop {
        while !status.borrow().leads_with_quorum {
            let elected = status.wait_for(|status| status.leads_with_quorum);
            let follow = async {
                learn_servers(&federation, &mut discovery).await;
                sleep(limits::DISCOVERY_INTERVAL).await;
            };
            tokio::select! {
                has_stopped = async { elected.await.is_err() } => if has_stopped { return },
                () = follow => {}
            }
        }
        discovery.on_elected(Instant::now());
        while status.borrow().leads_with_quorum {
            round(&federation, &mut discovery, config.port).await;
            sleep(limits::DISCOVERY_INTERVAL).await;
        }
    }
}

/// This cluster's identity and links; `None` if it cannot have links.
fn local_view(federation: &Federation) -> Option<LocalView> {
    let key = federation.keys()?.fingerprint.into();
    let name = federation.server.cluster_name.clone();
    let mut view = federation.server.state.read(|r| {
        let meta = r.state.meta();
        let ids = std::iter::once(meta.cluster).chain(meta.former.iter().copied()).collect();
        let links = r.state.links().cloned().collect();
        LocalView {
            ids,
            name,
            key,
            links,
            down: Default::default(),
            now_ms: federation.server.node.now_ms(),
        }
    });
    // A restored copy must not act for the original cluster.
    view.ids.first().filter(|id| **id != Default::default() && !is_copy(**id))?;
    let is_down = |number: &LinkNumber| {
        matches!(federation.link_statuses.of(*number).connection, ConnectionState::Down(_))
    };
    view.down = view.links.iter().map(|link| link.number).filter(is_down).collect();
    Some(view)
}

async fn learn_servers(federation: &Federation, discovery: &mut ClusterDiscovery) {
    let Some(view) = local_view(federation) else { return };
    let probes = discovery.probes_of_follower(&view, Instant::now());
    let found = probe_all(discovery, &probes).await;
    // Only the leader proposes what it finds.
    discovery.on_round(view, found, Instant::now());
}

async fn round(federation: &Federation, discovery: &mut ClusterDiscovery, port: Option<u16>) {
    let Some(before) = local_view(federation) else { return };
    let probes = discovery.probes(&before, Instant::now());
    let (mut all, probed) =
        tokio::join!(announced_clusters(&before, port), probe_all(discovery, &probes));
    all.extend(probed);
    // The state may have changed meanwhile.
    let Some(now) = local_view(federation) else { return };
    for command in discovery.on_round(now, all, Instant::now()) {
        if !federation.propose(&command) {
            return;
        }
    }
}

/// Asks for other clusters by UDP.
async fn announced_clusters(view: &LocalView, port: Option<u16>) -> Vec<Announcement> {
    let Some(port) = port else { return Vec::new() };
    let judge = |answer: &Answer| match answer.signer {
        Some(_) if !view.ids.contains(&answer.cluster) => AnswerUse::Keep,
        _ => AnswerUse::Ignore,
    };
    let answers =
        async { ask(&broadcast_addresses(port)?, Asker::Cluster, RESPONSE_TIMEOUT, judge).await };
    let answers = answers.await.inspect_err(|why| {
        tracing::debug!(event = "seek.failed", %why, "cannot search the network for clusters");
    });
    let read = |answer: Answer| {
        let key = answer.signer?;
        let at = answer.leader.for_clients();
        let cluster = announcement(answer.cluster, &answer.cluster_name, key, &at)?;
        Some(Announcement { cluster, by_answer: true, others: addresses(&answer.members) })
    };
    answers.unwrap_or_default().into_iter().filter_map(read).collect()
}

async fn probe_all(discovery: &mut ClusterDiscovery, probes: &[Probe]) -> Vec<Announcement> {
    let probed = join_all(probes.iter().map(probe)).await;
    for (probe, announcement) in probes.iter().zip(&probed) {
        discovery.on_probe(probe, announcement.is_some(), Instant::now());
    }
    probed.into_iter().flatten().collect()
}

/// Finds out which cluster is at an address. Sends it only a hello.
async fn probe(target: &Probe) -> Option<Announcement> {
    let (cluster, key) = target.expected.unzip();
    let probed = probe_address(&target.address, Security::of(key), cluster);
    let connection = match timeout(limits::LINK_CONNECT, probed).await {
        Ok(Ok(connection)) => connection,
        Ok(Err(why)) => {
            let address = &target.address;
            tracing::debug!(event = "seek.unseen", address, %why, "no cluster at this address");
            return None;
        }
        Err(_) => return None,
    };
    let welcome = &connection.welcome;
    tracing::debug!(
        event = "seek.met",
        address = target.address,
        name = welcome.cluster_name,
        "found a cluster"
    );
    let observed =
        announcement(welcome.cluster, &welcome.cluster_name, connection.key()?, &target.address)?;
    Some(Announcement { cluster: observed, by_answer: false, others: addresses(&welcome.servers) })
}

fn addresses(servers: &[ServerAddress]) -> Vec<String> {
    servers.iter().take(limits::LINK_SERVERS).map(ServerAddress::for_clients).collect()
}
