//! Watches the resident memory of this process and of the servers.

use crate::trials::cluster_control::resident;
use anyhow::ensure;
use rustchat_client_core::Finding;
use serde::Serialize;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(50);

/// The resident memory of the processes, in bytes.
#[derive(Clone, Debug, Serialize)]
pub struct Resident {
    /// The process with all clients; 0 if the system does not report it.
    pub client_bytes: u64,
    /// Ordered by node ID.
    pub server_bytes: Vec<u64>,
}

impl Resident {
    async fn now(finding: &Finding) -> anyhow::Result<Self> {
        let server_bytes = resident(&finding.servers, finding.security).await;
        ensure!(server_bytes.len() == finding.servers.len(), "a server does not answer");
        Ok(Self { client_bytes: own_bytes().unwrap_or(0), server_bytes })
    }

    fn raise_to(&mut self, other: Self) {
        self.client_bytes = self.client_bytes.max(other.client_bytes);
        for (own, other) in self.server_bytes.iter_mut().zip(other.server_bytes) {
            *own = other.max(*own);
        }
    }

    /// The most that any process has more than in `earlier`.
    pub(super) fn growth_since(&self, earlier: &Self) -> u64 {
        let servers = self.server_bytes.iter().zip(&earlier.server_bytes);
        let all = servers.chain([(&self.client_bytes, &earlier.client_bytes)]);
        all.map(|(now, before)| now.saturating_sub(*before)).max().unwrap_or(0)
    }
}

/// Returns the result of `work`, and the most memory that each process had meanwhile.
pub(super) async fn highest<T>(
    finding: &Finding,
    work: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<(T, Resident)> {
    let mut highest = Resident::now(finding).await?;
    let watch = async {
        loop {
            tokio::time::sleep(INTERVAL).await;
            match Resident::now(finding).await {
                Ok(now) => highest.raise_to(now),
                Err(error) => return error,
            }
        }
    };
    let result = tokio::select! {
        result = work => result?,
        error = watch => return Err(error),
    };
    Ok((result, highest))
}

fn own_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? * 1024)
}
