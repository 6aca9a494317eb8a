//! Sample figures, and the check of a report's released text and JSON.

use crate::bad_logins::BadLogins;
use crate::figures::Figures;
use crate::numbers::{Acks, Latency};
use crate::plan::Job;
use crate::report::{Report, Setup};
use crate::stream::{StreamDetails, UsedServers};
use rustchat_chat::ids::NodeId;
use serde::Serialize;

pub(crate) const ACKS: Acks = Acks { ack_p50_ms: 0.25, ack_p99_ms: 0.5, ack_max_ms: 0.75 };
pub(crate) const FAST: Latency = Latency { count: 7, p50_ms: 1.0, p99_ms: 2.0 };
pub(crate) const SLOW: Latency = Latency { count: 8, p50_ms: 3.0, p99_ms: 6.0 };
pub(crate) const FIGURES: Figures = Figures {
    messages: 10,
    deliveries: 24,
    sent_s: 2.0,
    received_s: 4.0,
    messages_per_s: 5.0,
    deliveries_per_s: 6.0,
    p50_ms: 1.5,
    p99_ms: 2.5,
    max_ms: 3.5,
    size: 100,
    window: 64,
    tls: true,
};
pub(crate) const FIGURES_JSON: &str = r#""messages":10, "deliveries":24, "sent_s":2.0,
    "received_s":4.0, "messages_per_s":5.0, "deliveries_per_s":6.0, "p50_ms":1.5, "p99_ms":2.5,
    "max_ms":3.5, "size":100, "window":64, "tls":true"#;

pub(crate) fn setup(store: Option<&str>) -> Setup {
    Setup { servers: 3, store: store.map(str::to_owned), tls: false }
}

pub(crate) fn details(job: Job) -> StreamDetails {
    StreamDetails {
        acks: ACKS,
        job,
        since_commit: None,
        servers: 3,
        store: "embedded".to_owned(),
        fsyncs: vec![7, 8],
        node_ids: UsedServers {
            senders: [NodeId(1)].into(),
            receivers: [NodeId(2), NodeId(3)].into(),
        },
        stolen_percent: None,
        bad_logins: BadLogins::default(),
    }
}

/// Compares the order of the keys, too, but no white space.
#[track_caller]
pub(crate) fn assert_json(report: &impl Serialize, expected: &str) {
    let dense = |text: &str| text.split_whitespace().collect::<String>();
    assert_eq!(dense(&serde_json::to_string(report).unwrap()), dense(expected));
}

#[track_caller]
pub(crate) fn assert_text<F, D>(report: &Report<F, D>, expected: &[&str]) {
    assert_eq!(report.text, expected.join("\n"));
}
