//! The server's metrics for Prometheus. Most are taken from the node's status at each scrape;
//! durations are recorded as they occur.

mod shards;

use crate::file_limits;
use metrics::{counter, gauge};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_raft::NodeStatus;
use rustchat_report::gateways::{has_port_for, is_unset};
use rustchat_report::links::{self, LinkCondition};
use rustchat_report::reason::Reason;
use rustchat_server::administration::{AdminServices, AdminState, Recipients};
use rustchat_server::succession::is_copy;
use rustchat_wire::code::{GatewayFault, GatewayState, Role};
use rustchat_wire::status::Status;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::time::Duration;
use tokio::time::MissedTickBehavior;

static HANDLE: OnceLock<PrometheusHandle> = OnceLock::new();

/// Histogram buckets for durations, in seconds: 0.5 ms, doubled thirteen times.
const BOUNDS: [f64; 14] = [
    0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048,
    4.096,
];

/// Starts to record metrics in this process. Must be called once, before a server starts.
///
/// # Errors
/// The process already has another recorder.
pub fn install_metrics() -> Result<(), String> {
    let builder = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("duration_seconds".to_owned()), &BOUNDS)
        .map_err(|error| error.to_string())?;
    let recorder = builder.build_recorder();
    let handle = recorder.handle();
    metrics::set_global_recorder(recorder).map_err(|error| error.to_string())?;
    describe_gauges();
    describe_counters_and_times();
    drop(HANDLE.set(handle));
    Ok(())
}

/// Drains recorded durations regularly, so that they do not pile up without scrapes. Never returns.
pub(crate) async fn run_upkeep() {
    let mut every = tokio::time::interval(limits::METRICS_UPKEEP);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        every.tick().await;
        if let Some(handle) = HANDLE.get() {
            handle.run_upkeep();
        }
    }
}

/// All metrics as text; `None` if this process records none.
pub(crate) fn text(state: &AdminState) -> Option<String> {
    let handle = HANDLE.get()?;
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        let tasks = runtime.metrics().num_alive_tasks();
        gauge!("rustchat_tasks", "runtime" => "main").set(float(tasks as u64));
    }
    if let Some(status) = state.current_status(None) {
        record_status(&status);
    }
    if let Some(admin) = state.node() {
        let node = admin.server.node_status();
        record_elections(&node);
        gauge!("rustchat_raft_lag_seconds").set(node.lag.time.as_secs_f64());
        gauge!("rustchat_raft_lag_bytes").set(float(node.lag.bytes));
        gauge!("rustchat_raft_commit_wait_seconds")
            .set(admin.server.node.commit_wait().as_secs_f64());
        record_presence(&admin);
        if let Some(files) = admin.server.state.read(|r| file_limits::usage(&r.state)) {
            gauge!("rustchat_files").set(float(files.count as u64));
            gauge!("rustchat_files_bytes").set(float(files.bytes));
            gauge!("rustchat_files_max_bytes").set(float(files.max_bytes.unwrap_or(0)));
        }
        let backup = seconds(admin.last_backup().at_ms().unwrap_or(0));
        gauge!("rustchat_backup_last_success_timestamp_seconds").set(backup);
        record_backup_job(&admin);
        record_gateways(&admin);
        record_push(&admin);
    }
    Some(in_seconds(&handle.render()))
}

/// Counters of seconds. They are kept in milliseconds, because counters are integers.
const SECONDS: [&str; 2] = ["process_cpu_seconds_total", "rustchat_raft_leaderless_seconds_total"];

/// Converts these counters to seconds.
fn in_seconds(text: &str) -> String {
    let line = |line: &str| match line.split_once(' ') {
        Some((name, ms)) if SECONDS.contains(&name) => {
            format!("{name} {}\n", seconds(ms.parse().unwrap_or_default()))
        }
        _ => format!("{line}\n"),
    };
    text.lines().map(line).collect()
}

#[expect(clippy::cast_precision_loss, reason = "metrics are floats")]
const fn float(number: u64) -> f64 {
    number as f64
}

fn seconds(ms: u64) -> f64 {
    Duration::from_millis(ms).as_secs_f64()
}

/// Increases a counter to the total `now`. The source restarts at 0 with each Raft node, and one
/// process may run several in turn.
fn raise_counter(name: &'static str, label: Option<(&'static str, &'static str)>, now: u64) {
    static SEEN: Mutex<BTreeMap<(&str, &str), u64>> = Mutex::new(BTreeMap::new());
    let counter = match label {
        None => counter!(name),
        Some((key, value)) => counter!(name, key => value),
    };
    let key = (name, label.map_or("", |(_, value)| value));
    let mut seen = SEEN.lock();
    let before = seen.insert(key, now).unwrap_or(0);
    counter.increment(if now < before { now } else { now - before });
}

fn record_status(s: &Status) {
    // The hash of the executable is computed shortly after the start.
    if !s.build.is_empty() {
        let version = s.version.clone();
        let build = s.build.clone();
        gauge!("rustchat_build_info", "version" => version, "build" => build).set(1.0);
    }
    for role in Role::ALL {
        gauge!("rustchat_raft_role", "role" => role.code()).set(f64::from(s.role == role));
    }
    gauge!("rustchat_ready").set(f64::from(s.ready == Some(true)));
    let has = |reason: Reason| f64::from(reason.is_reported_by(s));
    gauge!("rustchat_state_diverged").set(has(Reason::Diverged));
    gauge!("rustchat_history_damaged").set(has(Reason::HistoryDamaged));
    gauge!("rustchat_raft_poison_entry").set(has(Reason::PoisonEntry));
    gauge!("rustchat_draining").set(f64::from(s.draining));
    gauge!("rustchat_raft_has_leader").set(f64::from(s.leader.is_some()));
    gauge!("rustchat_raft_is_leader").set(f64::from(s.role == Role::Leader));
    gauge!("rustchat_raft_term").set(float(s.term));
    let needed = s.voters / 2 + 1;
    for (state, voters) in [("live", s.live), ("needed", needed), ("configured", s.voters)] {
        gauge!("rustchat_raft_quorum_voters", "state" => state).set(f64::from(voters));
    }
    gauge!("rustchat_raft_last_log_index").set(float(s.last_index.0));
    gauge!("rustchat_raft_commit_index").set(float(s.commit.0));
    gauge!("rustchat_raft_applied_index").set(float(s.applied.0));
    gauge!("rustchat_raft_snapshot_index").set(float(s.snapshot_index.0));
    gauge!("rustchat_raft_log_bytes").set(float(s.load.log_bytes));
    record_peers(s);
    record_links(s);
    record_space(s);
    let index = s.search_index.clone().unwrap_or_default();
    gauge!("rustchat_search_index_bytes").set(float(index.bytes));
    gauge!("rustchat_search_unindexed_messages").set(float(index.unindexed));
    record_shards(s);
    raise_counter("rustchat_raft_leader_changes_seen_total", None, s.elections.changes);
    raise_counter("rustchat_raft_elections_won_total", None, s.elections.won);
    raise_counter("rustchat_raft_leaderless_seconds_total", None, s.elections.leaderless_total_ms);
    let up = !Reason::StorageUnavailable.is_reported_by(s);
    gauge!("rustchat_storage_up", "kind" => s.store.clone()).set(f64::from(up));
    raise_counter("rustchat_storage_fsyncs_total", None, s.fsyncs);
    gauge!("rustchat_storage_fsync_pending_seconds")
        .set(seconds(s.load.fsync_pending_ms.unwrap_or(0)));
    if s.load.disk_total > 0 {
        gauge!("rustchat_storage_disk_free_bytes").set(float(s.load.disk_free));
        gauge!("rustchat_storage_disk_total_bytes").set(float(s.load.disk_total));
    }
    if let Some(until) = s.certificate_until_ms {
        gauge!("rustchat_certificate_expiry_timestamp_seconds").set(seconds(until));
    }
    gauge!("rustchat_sessions").set(f64::from(s.sessions));
    raise_counter("rustchat_messages_accepted_total", None, s.load.accepted);
    raise_counter("rustchat_messages_delivered_total", None, s.load.delivered);
    raise_counter("process_cpu_seconds_total", None, s.load.cpu_ms);
    gauge!("process_resident_memory_bytes").set(float(s.resident_bytes));
    gauge!("rustchat_clock_seconds").set(seconds(s.now_ms));
    gauge!("process_start_time_seconds").set(seconds(s.now_ms.saturating_sub(s.uptime_ms)));
}

fn record_gateways(admin: &AdminServices) {
    let all = admin.gateways();
    for gateway in &all {
        let kind = || gateway.kind.to_string();
        for state in GatewayState::ALL {
            gauge!("rustchat_gateway_state", "gateway" => kind(), "state" => state.code())
                .set(f64::from(gateway.state == state));
        }
        for (port, is_so) in [("own", has_port_for(&all, gateway)), ("unset", is_unset(gateway))] {
            gauge!("rustchat_gateway_port", "gateway" => kind(), "port" => port)
                .set(f64::from(is_so));
        }
        for fault in GatewayFault::ALL {
            gauge!("rustchat_gateway_problem", "gateway" => kind(), "cause" => fault.code())
                .set(f64::from(gateway.has(fault)));
        }
    }
    let certificates = || admin.public_certificates().iter();
    if let Some(at_s) = certificates().filter_map(|it| it.expires_at_s()).min() {
        gauge!("rustchat_tls_cert_expiry_timestamp_seconds").set(float(at_s));
    }
    if let Some(at_s) = certificates().filter_map(|it| it.overdue_at_s()).min() {
        gauge!("rustchat_tls_cert_overdue_timestamp_seconds").set(float(at_s));
    }
}

fn record_backup_job(admin: &AdminServices) {
    let now_ms = rustchat_os::clock::now_ms();
    let job = admin.server.state.read(|r| admin.backup_job().status(&r.state, now_ms));
    for (name, is_set, text) in [
        (
            "rustchat_backup_copy_failed",
            job.copy_failed_at_ms.is_some(),
            "Whether the last copy of a nightly backup has failed",
        ),
        (
            "rustchat_backup_recipients_missing",
            job.lacks_recipients,
            "Whether the nightly backup job has lost its encryption keys",
        ),
    ] {
        metrics::describe_gauge!(name, text);
        gauge!(name).set(float(is_set.into()));
    }
}

fn record_push(admin: &AdminServices) {
    let is_paused = admin.server.state.read(|r| r.state.meta().push.is_paused);
    let subscriptions = admin.server.state.read(|r| r.state.subscriptions().count());
    let counts = admin.push.counts();
    let failing = admin.push.failing().len();
    let gaps = admin.recent_gaps();
    // A copy for inspection is meant to stay silent.
    let is_live = !admin.server.state.read(|r| is_copy(r.state.meta().cluster));
    let silent = gaps.iter().filter(|gap| is_live && gap.is_silent_webhook()).count();
    for (name, value, text) in [
        ("rustchat_push_enabled", admin.push.config.is_on.into(), "Whether it has push on"),
        ("rustchat_push_paused", is_paused.into(), "Whether push is paused in the cluster"),
        ("rustchat_push_subscriptions", subscriptions as u64, "Devices that get push"),
        ("rustchat_push_waiting", counts.waiting, "Subscriptions for which a push is due"),
        ("rustchat_push_failing_hosts", failing as u64, "Push services at which it fails"),
        ("rustchat_hooks_paging_nobody", silent as u64, "Urgent webhooks that can page nobody"),
        (
            "rustchat_paging_gaps",
            gaps.len() as u64,
            "Webhooks, teams and urgent messages that cannot page everyone",
        ),
    ] {
        metrics::describe_gauge!(name, text);
        gauge!(name).set(float(value));
    }
    for (result, total) in [
        ("accepted", counts.accepted),
        ("rejected", counts.rejected),
        ("gone", counts.gone),
        ("failed", counts.failed),
    ] {
        raise_counter("rustchat_push_requests_total", Some(("result", result)), total);
    }
}

fn record_space(s: &Status) {
    let Some(space) = &s.space else { return };
    gauge!("rustchat_history_bytes").set(float(space.bytes));
    gauge!("rustchat_retention_max_bytes").set(float(space.max_bytes));
    gauge!("rustchat_retention_max_age_seconds").set(float(space.max_age_s));
    counter!("rustchat_retention_removed_messages_total").absolute(space.removed);
    gauge!("rustchat_retention_lag_seconds").set(float(space.removal_lag_s));
    gauge!("rustchat_quota_bytes").set(float(space.quota));
    gauge!("rustchat_quota_users_near_limit").set(float(space.users_near_quota));
}

fn record_shards(s: &Status) {
    let Some(shards) = &s.shards else { return };
    for (name, value, text) in shards::gauges(s, shards) {
        metrics::describe_gauge!(name, text);
        gauge!(name).set(float(value));
    }
    raise_counter("rustchat_shard_copied_bytes_total", None, shards.copied_bytes);
}

fn record_peers(s: &Status) {
    static REPORTED: Mutex<BTreeSet<NodeId>> = Mutex::new(BTreeSet::new());
    let mut reported = REPORTED.lock();
    reported.extend(s.peers.iter().map(|peer| peer.node_id));
    // A series never disappears, so a former peer is reported as down.
    for node_id in
        reported.iter().filter(|node_id| s.peers.iter().all(|peer| peer.node_id != **node_id))
    {
        gauge!("rustchat_raft_peer_up", "peer" => node_id.to_string()).set(0.0);
    }
    for peer in &s.peers {
        let node_id = peer.node_id.to_string();
        gauge!("rustchat_raft_peer_up", "peer" => node_id.clone()).set(f64::from(peer.live));
        if let Some(index) = peer.matched {
            gauge!("rustchat_raft_peer_match_index", "peer" => node_id.clone()).set(float(index.0));
        }
        if let Some(ms) = peer.heard_ms {
            gauge!("rustchat_raft_peer_last_contact_seconds", "peer" => node_id.clone())
                .set(seconds(ms));
        }
        if let Some(us) = peer.round_trip_us {
            gauge!("rustchat_raft_peer_rtt_seconds", "peer" => node_id)
                .set(Duration::from_micros(us).as_secs_f64());
        }
    }
}

/// The links to trusted clusters. Only the leader pulls, so links are not up on other servers.
fn record_links(s: &Status) {
    static REPORTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut reported = REPORTED.lock();
    let all = links::of_node(s);
    let trusted = || all.iter().filter(|link| link.is_open());
    reported.extend(trusted().map(|link| link.name().to_owned()));
    // A series never disappears, so links to clusters that are no longer trusted are reported as
    // NaN.
    for name in reported.iter().filter(|name| trusted().all(|link| link.name() != name.as_str())) {
        gauge!("rustchat_link_up", "cluster" => name.clone()).set(f64::NAN);
        gauge!("rustchat_link_stopped", "cluster" => name.clone()).set(f64::NAN);
        gauge!("rustchat_link_queue_depth", "cluster" => name.clone()).set(f64::NAN);
    }
    for link in trusted() {
        let name = || link.name().to_owned();
        let up = link.state == LinkCondition::Up;
        let stopped = link.state == LinkCondition::Stopped;
        gauge!("rustchat_link_up", "cluster" => name()).set(f64::from(up));
        gauge!("rustchat_link_stopped", "cluster" => name()).set(f64::from(stopped));
        if let Some(queued) = link.queued {
            gauge!("rustchat_link_queue_depth", "cluster" => name()).set(float(queued));
        }
        counter!("rustchat_link_turned_down_total", "cluster" => name())
            .absolute(link.view.turned_down);
    }
}

fn record_elections(node: &NodeStatus) {
    for (cause, number) in &node.election_causes.started {
        let label = ("cause", cause.code());
        raise_counter("rustchat_raft_elections_started_total", Some(label), *number);
    }
    for (reason, number) in &node.election_causes.refused {
        let label = ("reason", reason.code());
        raise_counter("rustchat_raft_prevotes_rejected_total", Some(label), *number);
    }
}

fn record_presence(admin: &AdminServices) {
    for (to, receiver) in [("clients", Recipients::Clients), ("servers", Recipients::Servers)] {
        raise_counter(
            "rustchat_presence_bytes_total",
            Some(("to", to)),
            admin.presence_bytes(receiver),
        );
    }
}

fn describe_gauges() {
    let gauges = [
        ("rustchat_build_info", "Version and executable of this server"),
        ("rustchat_raft_role", "1 for the role that this server has"),
        (
            "rustchat_certificate_expiry_timestamp_seconds",
            "When this server's certificate expires, in seconds of UNIX time",
        ),
        (
            "rustchat_tls_cert_expiry_timestamp_seconds",
            "When the first certificate of the gateways expires, in seconds of UNIX time",
        ),
        (
            "rustchat_tls_cert_overdue_timestamp_seconds",
            "From when the renewal of a certificate of the gateways is overdue, in UNIX time",
        ),
        ("rustchat_gateway_port", "1 if a gateway has its own port, or if no setting names one"),
        ("rustchat_gateway_state", "1 for the state of its page, its webhooks or its IRC"),
        ("rustchat_gateway_problem", "Whether that gateway has a problem with this cause"),
        ("rustchat_ready", "Whether clients should be sent to this server"),
        ("rustchat_state_diverged", "Whether its data differs from that of the other servers"),
        ("rustchat_history_damaged", "Whether a part of its history waits for a repair"),
        ("rustchat_raft_poison_entry", "Whether it has stopped at an entry that it cannot apply"),
        ("rustchat_raft_lag_seconds", "How long this server has lacked a committed entry"),
        ("rustchat_raft_lag_bytes", "Bytes of the log that this server lacks, at least"),
        ("rustchat_draining", "Whether this server is drained"),
        ("rustchat_raft_has_leader", "Whether this server knows a leader"),
        ("rustchat_raft_is_leader", "Whether this server leads"),
        ("rustchat_raft_term", "Its term"),
        (
            "rustchat_raft_quorum_voters",
            "Voters that are connected, needed for a majority, and in all",
        ),
        ("rustchat_raft_last_log_index", "Index of its last log entry"),
        ("rustchat_raft_commit_index", "Its commit index"),
        ("rustchat_raft_applied_index", "Index of the last entry that it applied"),
        ("rustchat_raft_snapshot_index", "Log index of its last snapshot"),
        ("rustchat_raft_log_bytes", "Bytes of its log since the last snapshot"),
        ("rustchat_raft_peer_up", "Whether it has a live connection with that server"),
        ("rustchat_raft_peer_match_index", "On the leader: last log index of that server"),
        ("rustchat_raft_peer_last_contact_seconds", "Time since the last message from that server"),
        ("rustchat_raft_peer_rtt_seconds", "The last round trip to that server"),
        ("rustchat_link_up", "On the leader: whether that cluster's messages are pulled"),
        ("rustchat_link_stopped", "Whether the link waits for `rustchat link resume`"),
        ("rustchat_link_queue_depth", "Messages and marks that it has not copied yet"),
        ("rustchat_raft_commit_wait_seconds", "How long commands currently wait for a commit"),
        ("rustchat_storage_up", "Whether its store answers"),
        ("rustchat_storage_fsync_pending_seconds", "How long the current sync has taken"),
        ("rustchat_storage_disk_free_bytes", "Free space on the data disk"),
        ("rustchat_storage_disk_total_bytes", "Size of the data disk"),
        (
            "rustchat_backup_last_success_timestamp_seconds",
            "When the last verified backup was taken from this server, in UNIX time; 0: none known",
        ),
        ("rustchat_history_bytes", "Size of all messages, as retention counts it"),
        ("rustchat_retention_max_bytes", "The cluster's limit for that size; 0: none"),
        ("rustchat_files", "Files in the cluster, with open uploads"),
        ("rustchat_files_bytes", "Size of these files"),
        ("rustchat_files_max_bytes", "The cluster's limit for that size; 0: none"),
        ("rustchat_retention_max_age_seconds", "How long the cluster keeps messages; 0: for ever"),
        ("rustchat_retention_lag_seconds", "How long expired text has waited for removal here"),
        ("rustchat_search_index_bytes", "Size of the files of this server's search index"),
        ("rustchat_search_unindexed_messages", "Messages that its search index lacks"),
        ("rustchat_quota_bytes", "The default quota of a user; 0: none"),
        ("rustchat_quota_users_near_limit", "Users who have nearly used up their quota"),
        ("rustchat_sessions", "Clients that are logged in here"),
        ("rustchat_tasks", "Asynchronous tasks that have not ended; steady growth is a leak"),
        ("rustchat_clock_seconds", "This server's clock, in UNIX time"),
        ("process_resident_memory_bytes", "Resident memory"),
        ("process_start_time_seconds", "When the process started, in UNIX time"),
    ];
    for (name, text) in gauges {
        metrics::describe_gauge!(name, text);
    }
}

fn describe_counters_and_times() {
    let counters = [
        ("rustchat_raft_leader_changes_seen_total", "Times that it saw a new leader"),
        ("rustchat_raft_poison_entries_total", "Poison entries whose failing commands it skipped"),
        ("rustchat_raft_elections_started_total", "Elections that it started, by cause"),
        ("rustchat_raft_elections_won_total", "Elections that it won"),
        ("rustchat_raft_prevotes_rejected_total", "Its pre-votes that were rejected, by reason"),
        ("rustchat_raft_leaderless_seconds_total", "Time without a leader"),
        ("rustchat_link_turned_down_total", "Invalid messages and marks from that cluster"),
        ("rustchat_storage_fsyncs_total", "Times that it synced its log"),
        ("rustchat_messages_accepted_total", "Messages of its clients that were committed"),
        ("rustchat_messages_delivered_total", "Messages pushed to its clients"),
        ("rustchat_presence_bytes_total", "Bytes sent about who is online or writing, by receiver"),
        ("rustchat_push_requests_total", "Its requests to push services, by result"),
        ("rustchat_retention_removed_messages_total", "Messages that retention has removed"),
        ("rustchat_shard_copied_bytes_total", "History that it has copied from other servers"),
        ("process_cpu_seconds_total", "Processor time"),
    ];
    for (name, text) in counters {
        metrics::describe_counter!(name, text);
    }
    let times = [
        ("rustchat_storage_fsync_duration_seconds", "Time until log entries are durable here"),
        ("rustchat_raft_commit_duration_seconds", "Time until entries of this leader are applied"),
        ("rustchat_raft_apply_duration_seconds", "Time to apply a batch of committed entries"),
    ];
    for (name, text) in times {
        metrics::describe_histogram!(name, text);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_of_seconds_have_fractions() {
        let text = "# TYPE process_cpu_seconds_total counter\nprocess_cpu_seconds_total 1230\n\n\
                    rustchat_raft_leaderless_seconds_total 0\nrustchat_sessions 1500\n";
        let expected = "# TYPE process_cpu_seconds_total counter\nprocess_cpu_seconds_total 1.23\n\n\
                        rustchat_raft_leaderless_seconds_total 0\nrustchat_sessions 1500\n";
        assert_eq!(in_seconds(text), expected);
    }
}
