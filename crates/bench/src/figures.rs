//! The figures that all jobs with senders and receivers report.

use crate::Plan;
use crate::numbers::{ms_at, ns_to_ms, spread};
use crate::report::Report;
use crate::verdict::Bounds;
use hdrhistogram::Histogram;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct Figures {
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
    pub fn of(plan: &Plan, counted: &Counted<'_>) -> Self {
        let Counted { messages, window, sent_s, received_s, ages } = *counted;
        Self {
            messages,
            deliveries: ages.len(),
            sent_s,
            received_s,
            messages_per_s: per_second(messages, sent_s),
            deliveries_per_s: per_second(ages.len(), received_s),
            p50_ms: ms_at(ages, 0.5),
            p99_ms: ms_at(ages, 0.99),
            max_ms: ns_to_ms(ages.max()),
            size: plan.size,
            window,
            tls: !plan.finding.security.plain,
        }
    }

    /// The figures as two lines of text. `begin` names the moment from which latency is measured.
    pub fn lines(&self, begin: &str) -> String {
        let Self { sent_s, messages_per_s, received_s, deliveries_per_s, .. } = self;
        format!(
            "all acknowledged after {sent_s:.2} s ({messages_per_s:.0}/s), all received after \
             {received_s:.2} s ({deliveries_per_s:.0}/s)\nfrom {begin} to receiving: {}",
            spread(self.p50_ms, self.p99_ms, self.max_ms)
        )
    }

    pub fn report(self, job: &'static str, lines: &[String], bounds: Bounds) -> Report<Self> {
        let verdict = bounds.judge(self.deliveries_per_s, self.p99_ms);
        Report::new(job, self, lines, verdict)
    }
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^52")]
fn per_second(count: u64, seconds: f64) -> f64 {
    if seconds > 0.0 { count as f64 / seconds } else { 0.0 }
}
