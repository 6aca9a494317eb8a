//! The report of the job with a long history, as JSON or text, and its verdict.

use super::plan::HistoryBounds;
use crate::numbers::{MIB, median, mib, spread};
use crate::report::{Report, Setup};
use crate::verdict::{Verdict, at_least, at_most};
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct HistoryFigures {
    #[serde(flatten)]
    pub setup: Setup,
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
    #[serde(flatten)]
    pub streams: Streams,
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
    fn phases(&self) -> [&[u64]; 4] {
        [&self.idle, &self.loading, &self.loaded, &self.restarted]
    }
}

/// Messages acknowledged per second before and after the history was stored: the medians, their
/// ratio, and each measurement.
#[derive(Clone, Debug, Serialize)]
pub struct Streams {
    empty_per_s: f64,
    full_per_s: f64,
    ratio: f64,
    empty_each_per_s: Vec<f64>,
    full_each_per_s: Vec<f64>,
}

impl Streams {
    pub(super) fn of(empty_each_per_s: Vec<f64>, full_each_per_s: Vec<f64>) -> Self {
        let empty_per_s = median(&empty_each_per_s);
        let full_per_s = median(&full_each_per_s);
        let ratio = if empty_per_s > 0.0 { full_per_s / empty_per_s } else { 0.0 };
        Self { empty_per_s, full_per_s, ratio, empty_each_per_s, full_each_per_s }
    }
}

impl HistoryFigures {
    pub(super) fn report(self, bounds: HistoryBounds) -> Report<Self> {
        let Self { stored, size, conversations, long, setup, load_s, settle_s, .. } = &self;
        let Streams { empty_per_s, full_per_s, ratio, .. } = self.streams;
        let [idle, loading, loaded, restarted] = self.resident_bytes.phases().map(mib);
        let page = spread(self.page_p50_ms, self.page_p99_ms, self.page_max_ms);
        let lines = [
            format!(
                "{stored} messages of {size} bytes in {conversations} conversations, one with \
                 {long} of them, through {setup}"
            ),
            format!(
                "stored after {load_s:.0} s, idle {settle_s:.0} s later; MiB on each disk: {}",
                mib(&self.disk_bytes)
            ),
            format!(
                "stream of {}: {empty_per_s:.0}/s before, {full_per_s:.0}/s afterwards ({:.0} %)",
                self.messages,
                ratio * 100.0
            ),
            format!("{} pages of old messages: {page}", self.pages),
            format!("a killed follower was up to date {:.2} s after its restart", self.restart_s),
            format!(
                "MiB of memory of each server: {idle} before, up to {loading} while storing, \
                 {loaded} afterwards, {restarted} at the end"
            ),
        ];
        let most = self.resident_bytes.phases().into_iter().flatten().max();
        let most_mib = most.map_or(0.0, |bytes| *bytes as f64 / MIB as f64);
        let stream = format!("the stream has {ratio:.2} of its earlier rate");
        let verdict = Verdict::all([
            at_most(
                "the 99th percentile of a page",
                self.page_p99_ms,
                bounds.max_page_p99_ms,
                "ms",
            ),
            at_most("a restart", self.restart_s, bounds.max_restart_s, "s"),
            at_most("the memory of the largest server", most_mib, bounds.max_resident_mib, "MiB"),
            at_least(&stream, ratio, bounds.min_ratio),
        ]);
        Report::new("history", self, &lines, verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{assert_json, assert_text, setup};

    fn report(bounds: HistoryBounds) -> Report<HistoryFigures> {
        let figures = HistoryFigures {
            setup: setup(Some("embedded")),
            size: 100,
            stored: 1000,
            conversations: 2,
            long: 99,
            load_s: 4.0,
            settle_s: 5.0,
            messages: 10,
            streams: Streams::of(vec![90.0, 1000.0, 100.0], vec![85.0, 80.0, 1.0]),
            pages: 6,
            page_p50_ms: 1.0,
            page_p99_ms: 2.0,
            page_max_ms: 2.5,
            restart_s: 3.0,
            resident_bytes: Memory {
                idle: vec![0],
                loading: vec![MIB, 200 * MIB],
                loaded: vec![2 * MIB],
                restarted: vec![MIB],
            },
            disk_bytes: vec![MIB],
        };
        figures.report(bounds)
    }

    #[test]
    fn medians_are_compared_and_every_bound_counts() {
        let none = report(HistoryBounds::default());
        let Streams { empty_per_s, full_per_s, .. } = none.figures.streams;
        assert_eq!((empty_per_s, full_per_s, none.verdict), (100.0, 80.0, None));
        let wide = HistoryBounds {
            max_page_p99_ms: Some(2.1),
            max_restart_s: Some(3.0),
            max_resident_mib: Some(200.0),
            min_ratio: Some(0.8),
        };
        assert_eq!(report(wide).verdict.map(|verdict| verdict.why), Some(Vec::new()));
        let tight = HistoryBounds {
            max_page_p99_ms: Some(1.9),
            max_restart_s: Some(2.9),
            max_resident_mib: Some(199.0),
            min_ratio: Some(0.81),
        };
        let verdict = report(tight).verdict.unwrap();
        assert_eq!((verdict.passed, verdict.why.len()), (false, 4), "{verdict:?}");
    }

    #[test]
    fn the_report_has_its_released_form() {
        let report = report(HistoryBounds { min_ratio: Some(0.5), ..HistoryBounds::default() });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"history", "servers":3, "store":"embedded",
                "tls":false, "size":100, "stored":1000, "conversations":2, "long":99,
                "load_s":4.0, "settle_s":5.0, "messages":10, "empty_per_s":100.0,
                "full_per_s":80.0, "ratio":0.8, "empty_each_per_s":[90.0,1000.0,100.0],
                "full_each_per_s":[85.0,80.0,1.0], "pages":6, "page_p50_ms":1.0,
                "page_p99_ms":2.0, "page_max_ms":2.5, "restart_s":3.0,
                "resident_bytes":{"idle":[0], "loading":[1048576,209715200],
                "loaded":[2097152], "restarted":[1048576]}, "disk_bytes":[1048576],
                "verdict":{"passed":true, "why":[]}}"#,
        );
        assert_text(
            &report,
            &[
                "history: 1000 messages of 100 bytes in 2 conversations, one with 99 of them, \
                 through 3 servers (embedded, no TLS)",
                "  stored after 4 s, idle 5 s later; MiB on each disk: 1",
                "  stream of 10: 100/s before, 80/s afterwards (80 %)",
                "  6 pages of old messages: p50 1.00 ms, p99 2.00 ms, max 2.50 ms",
                "  a killed follower was up to date 3.00 s after its restart",
                "  MiB of memory of each server: 0 before, up to 1, 200 while storing, 2 \
                 afterwards, 1 at the end",
                "  passed",
            ],
        );
    }
}
