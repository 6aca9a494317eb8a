//! Disks that are slow to sync. Messages that arrive during a sync share the next one, so that a
//! stream needs few syncs.

use crate::harness::{Cluster, texts};
use crate::operators::get;
use crate::support::slow_fsync;
use serde_json::Value;
use std::process::Stdio;
use std::time::Duration;

/// Added to each sync. The metrics count syncs below 4 ms separately.
const ADDED: Duration = Duration::from_millis(5);
const MESSAGES: u64 = 4000;
/// Minimum number of messages per sync, on average. A thousand is usual, but on a busy machine only
/// a few may be waiting when a sync begins.
const PER_SYNC: u64 = 10;

#[test]
fn a_stream_over_slow_disks_arrives_once_and_shares_its_syncs() {
    let library = slow_fsync::library();
    let cluster = Cluster::setup()
        .variable("LD_PRELOAD", library.to_str().unwrap())
        .variable(slow_fsync::DELAY, &ADDED.as_micros().to_string())
        .start(3);
    let leader = cluster.healthy().node_id;
    let syncs_of = |node_id: u32| cluster.status_of(node_id).unwrap().fsyncs;
    let before = [1, 2, 3].map(|node_id| (node_id, syncs_of(node_id)));

    let mut bench = cluster.program();
    bench.args(["bench", "stream", "--json", "--messages", &MESSAGES.to_string(), "--server"]);
    bench.arg(cluster.address(leader).to_string()).stdin(Stdio::null());
    let output = bench.output().unwrap();
    let (out, err) = texts(&output);
    // The benchmark itself fails if a message arrives twice or out of order.
    assert!(output.status.success(), "{out}{err}");
    let report: Value = serde_json::from_str(&out).unwrap();
    let carried = (report["messages"].as_u64(), report["deliveries"].as_u64());
    assert_eq!(carried, (Some(MESSAGES), Some(MESSAGES)), "{report}");

    // The stream needs only a majority, so one server may sync it after the report.
    cluster.same_state();
    for (node_id, before) in before {
        let n = syncs_of(node_id) - before;
        assert!(0 < n && n * PER_SYNC < MESSAGES, "{n} syncs of server {node_id}");
        let fast = syncs_within(&cluster, node_id, "0.004");
        let all = syncs_within(&cluster, node_id, "+Inf");
        assert!(fast == 0 && all > 0, "{fast} of {all} syncs of server {node_id} were not slowed");
    }
    let syncs: Vec<_> = report["fsyncs"].as_array().unwrap().iter().map(Value::as_u64).collect();
    assert_eq!(syncs.len(), 3, "{report}");
    let shared = syncs.iter().all(|n| n.is_some_and(|n| n * PER_SYNC < MESSAGES));
    let synced = syncs.iter().filter(|n| **n > Some(0)).count();
    assert!(shared && synced >= 2, "{syncs:?} syncs for {MESSAGES} messages");
}

/// How many of a server's appends were synced within this many seconds.
fn syncs_within(cluster: &Cluster, node_id: u32, seconds: &str) -> u64 {
    let (_, metrics) = get(cluster.admin(node_id), "/metrics").unwrap();
    let name = format!("rustchat_storage_fsync_duration_seconds_bucket{{le=\"{seconds}\"}} ");
    let value = metrics.lines().find_map(|line| line.strip_prefix(&name));
    value.and_then(|value| value.parse().ok()).unwrap_or_else(|| panic!("no {name}in {metrics}"))
}
