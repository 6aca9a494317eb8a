//! The report of the job with a long history, as JSON or text, and its verdict.

use super::plan::{Bounds, Plan};
use crate::figures::{ms_at, ns_to_ms, secured};
use crate::trials::numbers::{MIB, mib, nearest_rank};
use crate::verdict::{Verdict, above};
use hdrhistogram::Histogram;
use rustchat_wire::message::Status;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct HistoryReport {
    /// Always `rustchat`.
    pub system: &'static str,
    /// Always `history`.
    pub job: &'static str,
    /// Number of servers in the cluster.
    pub servers: usize,
    /// Kind of store.
    pub store: String,
    /// Whether connections were encrypted.
    pub tls: bool,
    /// Bytes of a body.
    pub size: usize,
    /// Messages stored, without those of the stream.
    pub stored: u64,
    /// Number of conversations that the stored messages are in.
    pub conversations: usize,
    /// Messages in the longest conversation.
    pub long: u64,
    /// Seconds that storing took, including logins.
    pub load_s: f64,
    /// Seconds until the servers were idle afterwards.
    pub settle_s: f64,
    /// Messages in each stream.
    pub messages: u64,
    /// Median of the messages acknowledged per second, before the history was stored.
    pub empty_per_s: f64,
    /// The same afterwards.
    pub full_per_s: f64,
    /// `full_per_s` divided by `empty_per_s`.
    pub ratio: f64,
    /// Each measurement before.
    pub empty_each_per_s: Vec<f64>,
    /// Each measurement afterwards.
    pub full_each_per_s: Vec<f64>,
    /// Pages of old messages that were read.
    pub pages: u64,
    /// Median time for a page, in milliseconds.
    pub page_p50_ms: f64,
    /// 99th percentile.
    pub page_p99_ms: f64,
    /// The longest time.
    pub page_max_ms: f64,
    /// Seconds from the restart of a killed follower until it was ready and had applied everything.
    pub restart_s: f64,
    pub resident_bytes: Memory,
    /// Disk usage of each server in bytes, ordered by node ID.
    pub disk_bytes: Vec<u64>,
    /// Whether the results meet the bounds; `None` without bounds.
    pub verdict: Option<Verdict>,
}

/// Resident memory of each server in bytes, ordered by node ID.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Memory {
    /// Before anything was sent.
    pub idle: Vec<u64>,
    /// The highest value while messages were stored.
    pub loading: Vec<u64>,
    /// When the servers were idle again.
    pub loaded: Vec<u64>,
    /// After one of the servers was restarted.
    pub restarted: Vec<u64>,
}

impl Memory {
    fn most(&self) -> u64 {
        let all = [&self.idle, &self.loading, &self.loaded, &self.restarted];
        all.into_iter().flatten().copied().max().unwrap_or_default()
    }
}

/// The measurements behind a [`HistoryReport`].
pub(super) struct Measured {
    pub conversations: usize,
    /// Messages in the longest conversation.
    pub long: u64,
    /// Seconds that storing took.
    pub load_s: f64,
    /// Seconds until the servers were idle.
    pub settle_s: f64,
    /// Rates of the stream before.
    pub empty_per_s: Vec<f64>,
    /// Rates of the stream afterwards.
    pub full_per_s: Vec<f64>,
    /// Nanoseconds for a page.
    pub pages: Histogram<u64>,
    /// Seconds until a killed follower had caught up.
    pub restart_s: f64,
    pub memory: Memory,
    /// Disk usage of each server, in bytes.
    pub disk: Vec<u64>,
    /// Each server's status at the end.
    pub nodes: Vec<Status>,
}

impl HistoryReport {
    pub(super) fn of(plan: &Plan, measured: Measured) -> Self {
        let Measured { pages, nodes, .. } = measured;
        let empty = median(&measured.empty_per_s);
        let full = median(&measured.full_per_s);
        let mut report = Self {
            system: "rustchat",
            job: "history",
            servers: nodes.len(),
            store: nodes.first().map(|node| node.store.clone()).unwrap_or_default(),
            tls: !plan.finding.security.plain,
            size: plan.size,
            stored: plan.stored,
            conversations: measured.conversations,
            long: measured.long,
            load_s: measured.load_s,
            settle_s: measured.settle_s,
            messages: plan.messages,
            empty_per_s: empty,
            full_per_s: full,
            ratio: if empty > 0.0 { full / empty } else { 0.0 },
            empty_each_per_s: measured.empty_per_s,
            full_each_per_s: measured.full_per_s,
            pages: pages.len(),
            page_p50_ms: ms_at(&pages, 0.5),
            page_p99_ms: ms_at(&pages, 0.99),
            page_max_ms: ns_to_ms(pages.max()),
            restart_s: measured.restart_s,
            resident_bytes: measured.memory,
            disk_bytes: measured.disk,
            verdict: None,
        };
        report.verdict = plan.bounds.judge(&report);
        report
    }

    pub fn text(&self) -> String {
        let Memory { idle, loading, loaded, restarted } = &self.resident_bytes;
        let text = format!(
            "history: {} messages of {} bytes in {} conversations, one with {} of them, through {} \
             servers ({}, {})\n\
             \x20 stored after {:.0} s, idle {:.0} s later; MiB on each disk: {}\n\
             \x20 stream of {}: {:.0}/s before, {:.0}/s afterwards ({:.0} %)\n\
             \x20 {} pages of old messages: p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms\n\
             \x20 a killed follower was up to date {:.2} s after its restart\n\
             \x20 MiB of memory of each server: {} before, up to {} while storing, {} afterwards, \
             {} at the end",
            self.stored,
            self.size,
            self.conversations,
            self.long,
            self.servers,
            self.store,
            secured(self.tls),
            self.load_s,
            self.settle_s,
            mib(&self.disk_bytes),
            self.messages,
            self.empty_per_s,
            self.full_per_s,
            self.ratio * 100.0,
            self.pages,
            self.page_p50_ms,
            self.page_p99_ms,
            self.page_max_ms,
            self.restart_s,
            mib(idle),
            mib(loading),
            mib(loaded),
            mib(restarted),
        );
        text + &Verdict::line(self.verdict.as_ref())
    }
}

fn median(rates: &[f64]) -> f64 {
    let mut sorted = rates.to_vec();
    sorted.sort_by(f64::total_cmp);
    nearest_rank(&sorted, 50).copied().unwrap_or_default()
}

impl Bounds {
    fn judge(&self, report: &HistoryReport) -> Option<Verdict> {
        if *self == Self::default() {
            return None;
        }
        let mut why = Vec::new();
        #[expect(clippy::cast_precision_loss, reason = "bytes of memory, far below 2^52")]
        let most = report.resident_bytes.most() as f64 / MIB as f64;
        for (what, is, most, unit) in [
            ("the 99th percentile of a page", report.page_p99_ms, self.max_page_p99_ms, "ms"),
            ("a restart", report.restart_s, self.max_restart_s, "s"),
            ("the memory of the largest server", most, self.max_resident_mib, "MiB"),
        ] {
            why.extend(above(what, is, most, unit));
        }
        if let Some(least) = self.min_ratio.filter(|least| report.ratio < *least) {
            let ratio = report.ratio;
            why.push(format!(
                "the stream has {ratio:.2} of its earlier rate, at least {least} wanted"
            ));
        }
        Some(why.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(bounds: Bounds) -> HistoryReport {
        let plan = Plan {
            stored: 1000,
            users: 2,
            messages: 10,
            pages: 1,
            size: 100,
            window: 1,
            finding: rustchat_client_core::Finding::default(),
            progress: false,
            bounds,
        };
        let mut pages = Histogram::new(3).unwrap();
        pages.record(2_000_000).unwrap();
        let memory = Memory { loading: vec![MIB, 200 * MIB], ..Memory::default() };
        HistoryReport::of(
            &plan,
            Measured {
                conversations: 2,
                long: 100,
                load_s: 1.0,
                settle_s: 1.0,
                empty_per_s: vec![90.0, 1000.0, 100.0],
                full_per_s: vec![85.0, 80.0, 1.0],
                pages,
                restart_s: 3.0,
                memory,
                disk: vec![MIB],
                nodes: Vec::new(),
            },
        )
    }

    #[test]
    fn medians_are_compared_and_every_bound_counts() {
        let none = report(Bounds::default());
        assert_eq!((none.empty_per_s, none.full_per_s, none.verdict), (100.0, 80.0, None));
        let wide = Bounds {
            max_page_p99_ms: Some(2.1),
            max_restart_s: Some(3.0),
            max_resident_mib: Some(200.0),
            min_ratio: Some(0.8),
        };
        assert_eq!(report(wide).verdict.map(|verdict| verdict.why), Some(Vec::new()));
        let tight = Bounds {
            max_page_p99_ms: Some(1.9),
            max_restart_s: Some(2.9),
            max_resident_mib: Some(199.0),
            min_ratio: Some(0.81),
        };
        let verdict = report(tight).verdict.unwrap();
        assert_eq!((verdict.passed, verdict.why.len()), (false, 4), "{verdict:?}");
    }
}
