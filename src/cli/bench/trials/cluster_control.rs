//! Lets a benchmark control the servers that it started.

use crate::bench::trials::ClusterControl;
use crate::cli::operate::{self, AdminReply, args::AdminArgs};
use crate::demo::servers::Servers;
use anyhow::bail;
use async_trait::async_trait;
use serde_json::json;
use std::path::Path;

#[async_trait]
impl ClusterControl for Servers {
    fn kill(&mut self, node_id: u32) -> anyhow::Result<()> {
        self.kill(node_id)
    }

    fn restart(&mut self, node_id: u32) -> anyhow::Result<()> {
        self.restart(node_id)
    }

    async fn transfer(&mut self, to: u32) -> anyhow::Result<()> {
        let admin = AdminArgs { nodes: Some(self.conf()), ..AdminArgs::default() };
        match operate::send_order(&admin, &json!({ "order": "transfer", "seat": to })).await {
            Ok(AdminReply::Done(_)) => Ok(()),
            Ok(AdminReply::Failed(failure)) | Err(failure) => Err(failure.error),
            Ok(AdminReply::Nobody(why) | AdminReply::Confirm { text: why, .. }) => bail!(why),
        }
    }

    fn disk_bytes(&self, node_id: u32) -> anyhow::Result<u64> {
        Ok(bytes(&self.data(node_id))?)
    }

    async fn counter(&mut self, series: &str) -> anyhow::Result<u64> {
        let admin = AdminArgs { nodes: Some(self.conf()), ..AdminArgs::default() };
        let pages = operate::metrics(&admin).await.map_err(|failure| failure.error)?;
        let value = |line: &str| line.strip_prefix(series)?.trim().parse::<u64>().ok();
        Ok(pages.iter().filter_map(|page| page.lines().find_map(value)).sum())
    }
}

/// Total size of the files below a directory. Ignores files that are deleted meanwhile.
fn bytes(dir: &Path) -> std::io::Result<u64> {
    let mut sum = 0;
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        match entry.metadata() {
            Ok(data) if data.is_dir() => sum += bytes(&entry.path())?,
            Ok(data) => sum += data.len(),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(sum)
}
