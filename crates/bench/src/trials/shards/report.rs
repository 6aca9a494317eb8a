//! The report of the job with a sharded history, as JSON or text, and its bounds.

use super::cluster::{CAPACITIES, COPIES, share};
use crate::numbers::{Latency, MIB, list, median, mib};
use crate::report::{Report, secured};
use crate::trials::DiskUse;
use crate::trials::history::HistoryPlan;
use crate::verdict::{Verdict, at_most};
use serde::Serialize;

/// The limits that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ShardsBounds {
    pub max_deviation_percent: Option<f64>,
    /// By how much the 99th percentile of remote pages may exceed that of local ones.
    pub max_remote_ms: Option<f64>,
    /// By which factor a move may raise the 99th percentile of messages.
    pub max_slowdown: Option<f64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct ShardsFigures {
    pub tls: bool,
    /// Bytes of a body.
    pub size: usize,
    /// Messages stored in each cluster, without those of the streams.
    pub stored: u64,
    /// Messages in each stream.
    pub messages: u64,
    pub capacities: Vec<u32>,
    pub copies: u32,
    pub sharded: ClusterFigures,
    /// The same servers with a copy on each.
    pub unsharded: ClusterFigures,
    /// How far each server's tables are from its share of an unsharded server's.
    pub deviation_percent: Vec<f64>,
    /// The tables of all sharded servers, divided by those of all unsharded ones.
    pub tables_ratio: f64,
    /// The same with the logs.
    pub disk_ratio: f64,
    pub pages: Pages,
    pub growth: Growth,
}

#[derive(Clone, Debug, Serialize)]
pub struct ClusterFigures {
    /// The streams before the history was stored.
    pub empty: Rates,
    /// Seconds that storing took.
    pub load_s: f64,
    /// The streams afterwards.
    pub full: Rates,
    /// Ordered by node ID.
    pub disks: Vec<DiskUse>,
}

/// Messages acknowledged per second in several streams.
#[derive(Clone, Debug, Serialize)]
pub struct Rates {
    pub median_per_s: f64,
    pub each_per_s: Vec<f64>,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Pages {
    /// Pages that the client's server holds.
    pub local: Latency,
    /// Pages that it gets from another server.
    pub remote: Latency,
}

/// The cost of adding a server.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Growth {
    pub capacity: u32,
    /// The new server's share of an unsharded server's tables.
    pub share_bytes: u64,
    /// Bytes of messages that all servers have copied. Indexes are rebuilt, not copied.
    pub moved_bytes: u64,
    pub share_slots: f64,
    pub moved_slots: u32,
    /// Seconds from adding the server until every server held what was planned.
    pub move_s: f64,
    /// Messages sent per second.
    pub rate: u32,
    /// The time from being due to being acknowledged, before the server was added.
    pub before: Latency,
    /// The same during the move.
    pub during: Latency,
}

impl Rates {
    pub(super) fn of(each_per_s: Vec<f64>) -> Self {
        Self { median_per_s: median(&each_per_s), each_per_s }
    }
}

impl ClusterFigures {
    fn sum(&self, bytes: fn(&DiskUse) -> u64) -> f64 {
        self.disks.iter().map(bytes).sum::<u64>().max(1) as f64
    }

    /// The mean size of the tables.
    pub(super) fn bytes_of_a_server(&self) -> f64 {
        self.sum(|disk| disk.table_bytes) / self.disks.len() as f64
    }

    fn text(&self) -> String {
        let each = |bytes: fn(&DiskUse) -> u64| mib(&Vec::from_iter(self.disks.iter().map(bytes)));
        format!(
            "stored in {:.1} s; a stream has {:.0}/s before, {:.0}/s after\n\
             \x20 tables {} MiB; logs {} MiB",
            self.load_s,
            self.empty.median_per_s,
            self.full.median_per_s,
            each(|disk| disk.table_bytes),
            each(|disk| disk.log_bytes),
        )
    }
}

impl Growth {
    fn text(&self) -> String {
        let Self { capacity, moved_slots, move_s, share_slots, rate, before, during, .. } = self;
        format!(
            "a new server of capacity {capacity}: {} MiB in {moved_slots} slots moved in \
             {move_s:.1} s; its share is {} MiB in {share_slots:.0}\n  \
             acknowledgements at {rate}/s: {before} before; {during} meanwhile",
            self.moved_bytes / MIB,
            self.share_bytes / MIB
        )
    }
}

impl ShardsFigures {
    pub(super) fn of(
        plan: &HistoryPlan,
        sharded: ClusterFigures,
        unsharded: ClusterFigures,
        pages: Pages,
        growth: Growth,
    ) -> Self {
        let deviation = |(disk, capacity): (&DiskUse, u32)| {
            let expected = share(capacity, 0) * unsharded.bytes_of_a_server();
            (disk.table_bytes as f64 / expected - 1.0) * 100.0
        };
        let ratio = |bytes: fn(&DiskUse) -> u64| sharded.sum(bytes) / unsharded.sum(bytes);
        Self {
            tls: !plan.finding.security.plain,
            size: plan.size,
            stored: plan.stored,
            messages: plan.messages,
            capacities: CAPACITIES.to_vec(),
            copies: COPIES,
            deviation_percent: sharded.disks.iter().zip(CAPACITIES).map(deviation).collect(),
            tables_ratio: ratio(|disk| disk.table_bytes),
            disk_ratio: ratio(|disk| disk.table_bytes + disk.log_bytes),
            sharded,
            unsharded,
            pages,
            growth,
        }
    }

    pub(super) fn report(self, bounds: ShardsBounds) -> Report<Self> {
        let Self { stored, size, tables_ratio, disk_ratio, pages, growth, .. } = self;
        let servers = format!("servers with capacities {}", list(&self.capacities));
        let deviations = list(self.deviation_percent.iter().map(|one| format!("{one:+.1}")));
        let lines = [
            format!("{stored} messages of {size} bytes on {servers} ({})", secured(self.tls)),
            format!("{} copies: {}", self.capacities.len(), self.unsharded.text()),
            format!("{} copies: {}", self.copies, self.sharded.text()),
            format!(
                "disk: {tables_ratio:.2} of the tables, {disk_ratio:.2} with the logs; off the \
                 shares by {deviations} %"
            ),
            format!("a page: {} local; {} remote", pages.local, pages.remote),
            growth.text(),
        ];
        let deviation = self.deviation_percent.iter().map(|one| one.abs()).fold(0.0, f64::max);
        let remote_ms = pages.remote.p99_ms - pages.local.p99_ms;
        let slowdown = growth.during.p99_ms / growth.before.p99_ms;
        let verdict = Verdict::all([
            at_most("the deviation from a share", deviation, bounds.max_deviation_percent, "%"),
            at_most("the extra time for a remote page", remote_ms, bounds.max_remote_ms, "ms"),
            at_most("p99 during the move", slowdown, bounds.max_slowdown, "times as long"),
        ]);
        Report::new("shards", self, &lines, verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FAST, SLOW, assert_json, assert_text};

    #[test]
    fn the_report_has_its_released_form() {
        let cluster = |table_bytes| ClusterFigures {
            empty: Rates::of(vec![9.0]),
            load_s: 1.5,
            full: Rates::of(vec![8.0]),
            disks: vec![DiskUse { table_bytes, log_bytes: 0 }],
        };
        let figures = ShardsFigures {
            tls: true,
            size: 100,
            stored: 1000,
            messages: 10,
            capacities: vec![4, 1],
            copies: 3,
            sharded: cluster(MIB),
            unsharded: cluster(2 * MIB),
            deviation_percent: vec![1.0, -2.0],
            tables_ratio: 0.5,
            disk_ratio: 0.75,
            pages: Pages { local: FAST, remote: SLOW },
            growth: Growth {
                capacity: 1,
                share_bytes: 2 * MIB,
                moved_bytes: MIB,
                share_slots: 59.0,
                moved_slots: 60,
                move_s: 2.5,
                rate: 5,
                before: FAST,
                during: SLOW,
            },
        };
        let report = figures.report(ShardsBounds {
            max_deviation_percent: Some(1.0),
            max_remote_ms: Some(3.0),
            max_slowdown: Some(2.0),
        });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"shards", "tls":true, "size":100,
                "stored":1000, "messages":10, "capacities":[4,1], "copies":3,
                "sharded":{"empty":{"median_per_s":9.0, "each_per_s":[9.0]}, "load_s":1.5,
                "full":{"median_per_s":8.0, "each_per_s":[8.0]},
                "disks":[{"table_bytes":1048576, "log_bytes":0}]},
                "unsharded":{"empty":{"median_per_s":9.0, "each_per_s":[9.0]},
                "load_s":1.5, "full":{"median_per_s":8.0, "each_per_s":[8.0]},
                "disks":[{"table_bytes":2097152, "log_bytes":0}]},
                "deviation_percent":[1.0,-2.0], "tables_ratio":0.5, "disk_ratio":0.75,
                "pages":{"local":{"count":7, "p50_ms":1.0, "p99_ms":2.0},
                "remote":{"count":8, "p50_ms":3.0, "p99_ms":6.0}}, "growth":{"capacity":1,
                "share_bytes":2097152, "moved_bytes":1048576, "share_slots":59.0,
                "moved_slots":60, "move_s":2.5, "rate":5, "before":{"count":7,
                "p50_ms":1.0, "p99_ms":2.0}, "during":{"count":8, "p50_ms":3.0,
                "p99_ms":6.0}}, "verdict":{"passed":false, "why":["the deviation from a
                share is 2.00 %, at most 1 % wanted", "the extra time for a remote page is
                4.00 ms, at most 3 ms wanted", "p99 during the move is 3.00 times as long,
                at most 2 times as long wanted"]}}"#,
        );
        assert_text(
            &report,
            &[
                "shards: 1000 messages of 100 bytes on servers with capacities 4, 1 (TLS)",
                "  2 copies: stored in 1.5 s; a stream has 9/s before, 8/s after",
                "    tables 2 MiB; logs 0 MiB",
                "  3 copies: stored in 1.5 s; a stream has 9/s before, 8/s after",
                "    tables 1 MiB; logs 0 MiB",
                "  disk: 0.50 of the tables, 0.75 with the logs; off the shares by +1.0, -2.0 %",
                "  a page: p50 1.00 ms, p99 2.00 ms local; p50 3.00 ms, p99 6.00 ms remote",
                "  a new server of capacity 1: 1 MiB in 60 slots moved in 2.5 s; its share is 2 \
                 MiB in 59",
                "    acknowledgements at 5/s: p50 1.00 ms, p99 2.00 ms before; p50 3.00 ms, p99 \
                 6.00 ms meanwhile",
                "  not passed: the deviation from a share is 2.00 %, at most 1 % wanted; the \
                 extra time for a remote page is 4.00 ms, at most 3 ms wanted; p99 during the \
                 move is 3.00 times as long, at most 2 times as long wanted",
            ],
        );
    }
}
