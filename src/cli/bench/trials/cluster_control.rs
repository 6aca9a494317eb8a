//! Lets a benchmark control the servers that it started.

use crate::demo::servers::Servers;
use async_trait::async_trait;
use rustchat_admin_api::cluster::{OrderKind, OrderRequest};
use rustchat_admin_api::{Empty, RETENTION, Request};
use rustchat_bench::trials::{ClusterControl, DiskUse};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::connection::api;
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_store::embedded::SPARE;
use serde_json::json;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Time limit for a new server to catch up.
const JOIN_TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

#[async_trait]
impl ClusterControl for Servers {
    fn kill(&mut self, node_id: NodeId) -> anyhow::Result<()> {
        self.kill(node_id)
    }

    fn restart(&mut self, node_id: NodeId) -> anyhow::Result<()> {
        self.restart(node_id)
    }

    async fn transfer(&mut self, to: NodeId) -> anyhow::Result<()> {
        order(self.conf(), &OrderRequest::new(OrderKind::Transfer, to)).await
    }

    fn disk_bytes(&self, node_id: NodeId) -> anyhow::Result<u64> {
        Ok(files(&self.data(node_id))?.iter().map(|(_, data)| data.len()).sum())
    }

    fn disk_use(&self, node_id: NodeId) -> anyhow::Result<DiskUse> {
        let mut disk = DiskUse::default();
        for (path, data) in files(&self.data(node_id))? {
            let is_log = path.extension().is_some_and(|kind| kind == "wal" || kind == "jnl");
            let sum = if is_log { &mut disk.log_bytes } else { &mut disk.table_bytes };
            *sum += data.blocks() * BLOCK_BYTES;
        }
        Ok(disk)
    }

    async fn add(&mut self, capacity: u32) -> anyhow::Result<String> {
        let address = self.prepare(capacity)?;
        let node_id = address.node_id;
        let add = OrderRequest {
            host: Some(address.host.clone()),
            client: Some(address.client),
            peer: Some(address.peer),
            ..OrderRequest::new(OrderKind::Add, node_id)
        };
        order_until_done(self, &add).await?;
        self.join(node_id)?;
        order_until_done(self, &OrderRequest::new(OrderKind::Promote, node_id)).await?;
        Ok(address.for_clients())
    }

    async fn counter(&mut self, series: &str) -> anyhow::Result<u64> {
        let admin = AdminArgs { nodes: Some(self.conf()), ..AdminArgs::default() };
        let pages = api::metrics(&admin).await.map_err(|failure| failure.error)?;
        let value = |line: &str| line.strip_prefix(series)?.trim().parse::<u64>().ok();
        Ok(pages.iter().filter_map(|page| page.lines().find_map(value)).sum())
    }
}

/// Lets the servers accept any number of files of this size.
pub(super) async fn allow_files(servers: &Servers, size: u64) -> anyhow::Result<()> {
    let admin = AdminArgs { nodes: Some(servers.conf()), ..AdminArgs::default() };
    let request =
        Request::post(RETENTION, &json!({ "file_bytes": size, "files_max_bytes": "none" }));
    api::ask::<Empty>(&admin, &request).await.map(drop).map_err(|failure| failure.error)
}

async fn order(nodes: PathBuf, request: &OrderRequest) -> anyhow::Result<()> {
    let admin = AdminArgs { nodes: Some(nodes), ..AdminArgs::default() };
    api::send_order(&admin, request, |_| ()).await.map(drop).map_err(|failure| failure.error)
}

/// Retries an admin command, which is refused until the server has caught up.
async fn order_until_done(servers: &mut Servers, request: &OrderRequest) -> anyhow::Result<()> {
    let begin = Instant::now();
    loop {
        let result = order(servers.conf(), request).await;
        if result.is_ok() || begin.elapsed() > JOIN_TIMEOUT {
            return result;
        }
        servers.check()?;
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// The files below a directory, without those that are deleted meanwhile.
fn files(dir: &Path) -> std::io::Result<Vec<(PathBuf, Metadata)>> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        match entry.metadata() {
            Ok(data) if data.is_dir() => all.extend(files(&entry.path())?),
            Ok(_) if entry.file_name() == SPARE => {}
            Ok(data) => all.push((entry.path(), data)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(all)
}
