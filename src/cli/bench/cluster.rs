//! The servers that a benchmark runs on: a running cluster, or servers that are started for it and
//! removed afterwards.

use super::args::ClusterArgs;
use crate::demo::servers::{CLUSTER, Layout, Servers};
use anyhow::Context;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::stores;
use rustchat_client_core::Finding;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_store::NO_MONGODB;
use rustchat_store::location::DatabaseLocation;
use std::time::{Duration, Instant};

/// Time limit for the first election; far more than it needs.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// Poll interval while waiting for a leader.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A cluster that has a leader.
pub(super) struct Cluster {
    /// Its addresses and its key.
    pub finding: Finding,
    /// The servers, if the benchmark started them.
    pub servers: Option<Servers>,
    stores: Vec<StoreUrl>,
}

impl Cluster {
    /// Connects to the cluster that the options name, or starts one.
    pub(super) async fn of(args: &ClusterArgs) -> anyhow::Result<Self> {
        let security = args.trust.security();
        let mut cluster = match &args.server {
            Some(server) => {
                let security = Security { trust_new: true, ..security };
                let servers = vec![server.clone()];
                let finding = Finding { servers, security, ..Finding::default() };
                Self { finding, servers: None, stores: Vec::new() }
            }
            None => {
                let stores = stores(&args.store, args.servers)?;
                let layout = Layout {
                    cluster: CLUSTER.to_owned(),
                    plain: security.plain,
                    ..Layout::default()
                };
                let (servers, finding) = start(&layout, &stores, security)?;
                Self { finding, servers: Some(servers), stores }
            }
        };
        wait_until_ready(&cluster.finding, cluster.servers.as_mut()).await?;
        Ok(cluster)
    }

    /// Stops the servers if the benchmark started them, and removes their data.
    pub(super) async fn end(self) -> anyhow::Result<()> {
        if self.servers.is_some() {
            drop(self.servers);
            remove(&self.stores).await?;
        }
        Ok(())
    }
}

/// Starts servers and returns how to reach them. They may have no leader yet.
pub(super) fn start(
    layout: &Layout,
    stores: &[StoreUrl],
    security: Security,
) -> anyhow::Result<(Servers, Finding)> {
    let own = Servers::start_as(layout, stores, false).context("starting the servers")?;
    let security = Security { trust_new: true, ..security }.expecting(own.key);
    let finding = Finding { servers: own.addresses.clone(), security, ..Finding::default() };
    Ok((own, finding))
}

/// The store of each server. On a MongoDB server, each gets its own database.
fn stores(store: &str, servers: u32) -> anyhow::Result<Vec<StoreUrl>> {
    let store = StoreUrl::parse(store).map_err(|why| anyhow::anyhow!("--store: {why}"))?;
    if cfg!(not(feature = "mongodb")) && store != StoreUrl::Embedded {
        anyhow::bail!(NO_MONGODB);
    }
    let run = rand::random::<u32>();
    let store_of = |node_id| store.with_database(&format!("rustchat_bench_{run:08x}_{node_id}"));
    let stores: Result<Vec<_>, String> = (1..=servers).map(store_of).collect();
    stores.map_err(|why| anyhow::anyhow!("--store: {why}"))
}

/// Removes the databases of stopped servers.
async fn remove(stores: &[StoreUrl]) -> anyhow::Result<()> {
    for (node_id, store) in (1..).map(NodeId).zip(stores) {
        if let StoreUrl::Mongo(url) = store {
            let url = url.clone();
            let cluster_name = CLUSTER.to_owned();
            let database = DatabaseLocation { url, cluster_name, cluster: None, node_id };
            stores::mongo()?.remove(&database).await.context("removing the servers' databases")?;
        }
    }
    Ok(())
}

/// Waits until each of the servers knows a leader, and each of our `own` also serves clients. With
/// only a majority, the benchmark would measure a smaller cluster than it was asked to.
pub(super) async fn wait_until_ready(
    finding: &Finding,
    mut own: Option<&mut Servers>,
) -> anyhow::Result<()> {
    let start = Instant::now();
    let mut ask = tokio::time::interval(POLL_INTERVAL);
    for server in &finding.servers {
        loop {
            ask.tick().await;
            own.as_mut().map_or(Ok(()), |own| own.check())?;
            let node = status(server, POLL_INTERVAL * 5, finding.security).await;
            let has_leader = node.as_ref().is_ok_and(|node| node.leader.is_some());
            if has_leader && (own.is_none() || node.is_ok_and(|node| node.ready == Some(true))) {
                break;
            }
            if start.elapsed() >= ELECTION_TIMEOUT {
                let lack = if has_leader { "serves no clients" } else { "has no leader" };
                anyhow::bail!("{server} {lack} after {ELECTION_TIMEOUT:?}");
            }
        }
    }
    Ok(())
}
