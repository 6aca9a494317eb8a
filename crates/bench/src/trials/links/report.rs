//! The report of the job between clusters, as JSON or text.

use crate::figures::Figures;
use crate::numbers::MIB;
use crate::report::Report;
use crate::verdict::Bounds;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct LinksDetails {
    /// Number of clusters, including the sender's.
    pub clusters: usize,
    /// Number of servers in all clusters.
    pub servers: usize,
    /// Memory of all servers at the end, in bytes.
    pub resident_bytes: u64,
    /// Memory of the largest server, in bytes.
    pub resident_max_bytes: u64,
}

impl LinksDetails {
    pub(super) fn report(self, figures: Figures, bounds: Bounds) -> Report<Figures, Self> {
        let others = self.clusters - 1;
        let total = self.resident_bytes / MIB;
        let largest = self.resident_max_bytes / MIB;
        let lines = [
            format!(
                "{} messages of {} bytes to one user in each of {others} other clusters, {} \
                 servers in all",
                figures.messages, figures.size, self.servers
            ),
            figures.lines("sending"),
            format!("memory of the servers: {total} MiB in total, {largest} MiB for the largest"),
        ];
        figures.report("links", &lines, bounds).with(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FIGURES, FIGURES_JSON, assert_json, assert_text};

    #[test]
    fn the_report_has_its_released_form() {
        let details = LinksDetails {
            clusters: 4,
            servers: 12,
            resident_bytes: 2 * MIB,
            resident_max_bytes: MIB,
        };
        let report = details.report(FIGURES, Bounds::default());
        assert_json(
            &report,
            &format!(
                r#"{{"system":"rustchat", "job":"links", {FIGURES_JSON}, "verdict":null,
                "clusters":4, "servers":12, "resident_bytes":2097152,
                "resident_max_bytes":1048576}}"#
            ),
        );
        assert_text(
            &report,
            &[
                "links: 10 messages of 100 bytes to one user in each of 3 other clusters, 12 \
                 servers in all",
                "  all acknowledged after 2.00 s (5/s), all received after 4.00 s (6/s)",
                "  from sending to receiving: p50 1.50 ms, p99 2.50 ms, max 3.50 ms",
                "  memory of the servers: 2 MiB in total, 1 MiB for the largest",
            ],
        );
    }
}
