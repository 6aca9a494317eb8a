//! The report of the job between clusters, as JSON or text.

use crate::figures::Figures;
use crate::trials::numbers::MIB;
use crate::verdict::Verdict;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct LinksReport {
    /// Messages are acknowledged in the sender's cluster, and received in the others.
    #[serde(flatten)]
    pub figures: Figures,
    /// Number of clusters, including the sender's.
    pub clusters: usize,
    /// Number of servers in all clusters.
    pub servers: usize,
    /// Memory of all servers at the end, in bytes.
    pub resident_bytes: u64,
    /// Memory of the largest server, in bytes.
    pub resident_max_bytes: u64,
}

impl LinksReport {
    pub fn text(&self) -> String {
        format!(
            "links: {} messages of {} bytes to one user in each of {} other clusters, {} servers \
             in all\n{}\n\
             \x20 memory of the servers: {} MiB in total, {} MiB for the largest",
            self.figures.messages,
            self.figures.size,
            self.clusters - 1,
            self.servers,
            self.figures.lines("sending"),
            self.resident_bytes / MIB,
            self.resident_max_bytes / MIB,
        ) + &Verdict::line(self.figures.verdict.as_ref())
    }
}
