//! The report of the job with a sharded history, as JSON or text, and its bounds.

use super::cluster::{CAPACITIES, COPIES, share};
use crate::figures::secured;
use crate::trials::DiskUse;
use crate::trials::history::Plan;
use crate::trials::numbers::{Latency, MIB, mib, nearest_rank};
use crate::verdict::{Verdict, above};
use serde::Serialize;

/// The limits that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Bounds {
    pub max_deviation_percent: Option<f64>,
    /// By how much the 99th percentile of remote pages may exceed that of local ones.
    pub max_remote_ms: Option<f64>,
    /// By which factor a move may raise the 99th percentile of messages.
    pub max_slowdown: Option<f64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct ShardsReport {
    /// Always `rustchat`.
    pub system: &'static str,
    /// Always `shards`.
    pub job: &'static str,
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
    /// Whether the results meet the bounds; `None` without bounds.
    pub verdict: Option<Verdict>,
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

/// What adding a server has cost.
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
        let mut sorted = each_per_s.clone();
        sorted.sort_by(f64::total_cmp);
        Self { median_per_s: nearest_rank(&sorted, 50).copied().unwrap_or(0.0), each_per_s }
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
             \x20   tables {} MiB; logs {} MiB",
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
        format!(
            "a new server of capacity {}: {} MiB in {} slots moved in {:.1} s; its share is {} MiB \
             in {:.0}\n\
             \x20   acknowledgements at {}/s: {} before; {} meanwhile",
            self.capacity,
            self.moved_bytes / MIB,
            self.moved_slots,
            self.move_s,
            self.share_bytes / MIB,
            self.share_slots,
            self.rate,
            self.before.text(),
            self.during.text(),
        )
    }
}

impl ShardsReport {
    pub(super) fn of(
        plan: &Plan,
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
            system: "rustchat",
            job: "shards",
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
            verdict: None,
        }
    }

    pub(super) fn judged(self, bounds: Bounds) -> Self {
        let deviation = self.deviation_percent.iter().map(|one| one.abs()).fold(0.0, f64::max);
        let remote_ms = self.pages.remote.p99_ms - self.pages.local.p99_ms;
        let slowdown = self.growth.during.p99_ms / self.growth.before.p99_ms;
        let why = [
            above("the deviation from a share", deviation, bounds.max_deviation_percent, "%"),
            above("the extra time for a remote page", remote_ms, bounds.max_remote_ms, "ms"),
            above("p99 during the move", slowdown, bounds.max_slowdown, "times as long"),
        ];
        let why: Vec<_> = why.into_iter().flatten().collect();
        Self { verdict: (bounds != Bounds::default()).then(|| why.into()), ..self }
    }

    pub fn text(&self) -> String {
        let capacities: Vec<_> = self.capacities.iter().map(u32::to_string).collect();
        let deviations = self.deviation_percent.iter().map(|percent| format!("{percent:+.1}"));
        format!(
            "shards: {} messages of {} bytes on servers with capacities {} ({})\n\
             \x20 {} copies: {}\n\
             \x20 {} copies: {}\n\
             \x20 disk: {:.2} of the tables, {:.2} with the logs; off the shares by {} %\n\
             \x20 a page: {} local; {} remote\n\
             \x20 {}{}",
            self.stored,
            self.size,
            capacities.join(", "),
            secured(self.tls),
            capacities.len(),
            self.unsharded.text(),
            self.copies,
            self.sharded.text(),
            self.tables_ratio,
            self.disk_ratio,
            deviations.collect::<Vec<_>>().join(", "),
            self.pages.local.text(),
            self.pages.remote.text(),
            self.growth.text(),
            Verdict::line(self.verdict.as_ref()),
        )
    }
}
