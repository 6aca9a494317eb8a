//! The figures that all jobs with senders and receivers report.

use super::Plan;
use super::verdict::Verdict;
use hdrhistogram::Histogram;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct Figures {
    /// `rustchat`, unless the figures are those of a server that it is compared with.
    pub system: &'static str,
    pub job: &'static str,
    /// Messages sent.
    pub messages: u64,
    /// Messages received.
    pub deliveries: u64,
    /// Seconds until the last message was acknowledged.
    pub sent_s: f64,
    /// Seconds until the last message was received.
    pub received_s: f64,
    /// Messages acknowledged per second.
    pub messages_per_s: f64,
    /// Messages received per second.
    pub deliveries_per_s: f64,
    /// Median latency from being due to being received, in milliseconds.
    pub p50_ms: f64,
    /// 99th percentile of the latency.
    pub p99_ms: f64,
    /// Highest latency.
    pub max_ms: f64,
    /// Bytes of a body.
    pub size: usize,
    /// Limit for each sender's unacknowledged messages.
    pub window: u64,
    /// Whether connections were encrypted.
    pub tls: bool,
    /// Whether the results meet the bounds; `None` without bounds.
    pub verdict: Option<Verdict>,
}

/// The measurements behind [`Figures`].
pub struct Counted<'a> {
    /// Messages acknowledged.
    pub messages: u64,
    /// Limit for each sender's unacknowledged messages.
    pub window: u64,
    /// Seconds until the last message was acknowledged.
    pub sent_s: f64,
    /// Seconds until the last message was received.
    pub received_s: f64,
    /// Latencies in nanoseconds, from being due to being received.
    pub ages: &'a Histogram<u64>,
}

impl Figures {
    pub fn of(job: &'static str, plan: &Plan, counted: &Counted<'_>) -> Self {
        let Counted { messages, window, sent_s, received_s, ages } = *counted;
        let deliveries_per_s = per_second(ages.len(), received_s);
        let p99_ms = ms_at(ages, 0.99);
        Self {
            system: "rustchat",
            job,
            messages,
            deliveries: ages.len(),
            sent_s,
            received_s,
            messages_per_s: per_second(messages, sent_s),
            deliveries_per_s,
            p50_ms: ms_at(ages, 0.5),
            p99_ms,
            max_ms: ns_to_ms(ages.max()),
            size: plan.size,
            window,
            tls: !plan.finding.security.plain,
            verdict: plan.bounds.judge(deliveries_per_s, p99_ms),
        }
    }

    /// The figures as two lines of text. `begin` names the moment from which latency is measured.
    pub fn lines(&self, begin: &str) -> String {
        format!(
            "  all acknowledged after {:.2} s ({:.0}/s), all received after {:.2} s ({:.0}/s)\n\
             \x20 from {begin} to receiving: p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms",
            self.sent_s,
            self.messages_per_s,
            self.received_s,
            self.deliveries_per_s,
            self.p50_ms,
            self.p99_ms,
            self.max_ms,
        )
    }
}

/// A quantile of a histogram in nanoseconds, converted to milliseconds.
pub(super) fn ms_at(histogram: &Histogram<u64>, quantile: f64) -> f64 {
    ns_to_ms(histogram.value_at_quantile(quantile))
}

#[expect(clippy::cast_precision_loss, reason = "times far below 2^52 ns")]
pub(super) fn ns_to_ms(ns: u64) -> f64 {
    ns as f64 / 1e6
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
fn per_second(count: u64, seconds: f64) -> f64 {
    if seconds > 0.0 { count as f64 / seconds } else { 0.0 }
}

pub(super) const fn secured(tls: bool) -> &'static str {
    if tls { "TLS" } else { "no TLS" }
}
