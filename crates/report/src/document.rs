//! The report as a JSON document: sorted keys, IDs as strings, times in seconds, `null` for unknown
//! values. Adding keys is compatible; any other change raises `schema`.

use super::judge::Judgement;
use super::links::LinkState;
use super::reason::Reason;
use super::standstill::Standstill;
use super::{NodeReport, gateways, paging, push, search, shards, space, summary, upgrade};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_wire::code::Role;
use rustchat_wire::status::{Elections, Event, Load, MemberView, PeerView, Status};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

pub use crate::format::time;

/// Raised when a change would break programs that read the document.
const SCHEMA: u32 = 1;

/// The whole document. `now_ms` is the local time in milliseconds of UNIX time; `from` is the ID of
/// the node that created it, or `None` for a program that asked all nodes.
pub fn document(
    rows: &[NodeReport],
    judgement: &Judgement,
    now_ms: u64,
    from: Option<NodeId>,
) -> Value {
    let statuses = || rows.iter().filter_map(NodeReport::fresh);
    let named =
        statuses().find(|s| s.cluster != ClusterId::default()).or_else(|| statuses().next());
    let nodes: Vec<_> = (0..rows.len()).map(|index| node(rows, index, judgement)).collect();
    // The node that has seen the most leader changes, and then the one with the longest uptime, has
    // the most complete history.
    let history = statuses().max_by_key(|s| (s.elections.changes, s.uptime_ms));
    let newest = summary::newest(rows);
    json!({
        "at": time(now_ms),
        "cause": Standstill::of(rows, judgement).map(|standstill| standstill.reason().code()),
        "cluster": {
            "copy": named.map(|s| s.is_copy),
            "generation": named.map(|s| s.generation),
            "id": named.filter(|s| s.cluster != ClusterId::default()).map(|s| s.cluster.to_string()),
            "name": named.map(|s| s.cluster_name.clone()),
        },
        "copies_after_upgrade": upgrade::fewer_copies(rows).map(|copies| copies.after),
        "elections": history.map(|s| elections(&s.elections, judgement)),
        "from": from.map(node_id),
        "last_backup": summary::last_backup(rows).map(|backup| json!({
            "at": time(backup.at_ms),
            "from": node_id(backup.node_id),
        })),
        "last_leader": history.and_then(|s| s.elections.last_leader.as_ref()).map(|last| json!({
            "cause": last.cause.as_str(),
            "id": node_id(last.node_id),
            "lost_at": time(last.lost_at_ms),
            "term": last.term,
        })),
        "leader": leader(rows, judgement),
        "links": links(rows),
        "nodes": nodes,
        "paging": paging::document(rows),
        "quorum": {
            "can_lose": judgement.can_lose(),
            "live": judgement.live,
            "needed": judgement.needed(),
            "voters": judgement.voters,
        },
        "reasons": codes(&judgement.reasons),
        "registration": newest.map(|s| &s.registration).filter(|word| !word.is_empty()),
        "schema": SCHEMA,
        "shards": shards::document(rows),
        "space": newest.and_then(|s| s.space.as_ref()).map(space::document),
        "verdict": judgement.verdict.word(),
    })
}

/// The leader's address, ID and term.
pub fn leader(rows: &[NodeReport], judgement: &Judgement) -> Option<Value> {
    let leader = judgement.known_leader?;
    let addr = &rows.get(leader.index)?.addr;
    Some(json!({ "addr": addr, "id": node_id(leader.node_id), "term": leader.term }))
}

/// The links to other clusters, one object for each.
pub fn links(rows: &[NodeReport]) -> Vec<Value> {
    super::links::links(rows).iter().map(link).collect()
}

fn link(link: &LinkState) -> Value {
    let view = &link.view;
    json!({
        "addr": view.address,
        "announced": view.announced,
        "broken": view.broken,
        "cluster": link.name(),
        "exported": view.exported,
        "fingerprint": view.key,
        "heard_seconds": link.heard.as_secs_f64(),
        "id": view.cluster.to_string(),
        "imported": view.imported,
        "oldest_seconds": link.oldest.map(|oldest| oldest.as_secs_f64()),
        "queued": link.queued,
        "refused": link.refused,
        "rtt_seconds": micros(view.round_trip_us),
        "state": link.state.word(),
        "theirs": view.theirs,
        "turned_down": view.turned_down,
        "why": Some(&view.why).filter(|why| !why.is_empty()),
    })
}

pub fn event(event: &Event) -> Value {
    json!({
        "at": time(event.at_ms),
        "cause": Some(event.cause.as_str()).filter(|cause| !cause.is_empty()),
        "granted": event.granted,
        "id": event.id.to_string(),
        "kind": event.kind.as_str(),
        "node": node_id(event.node_id),
        "peer": event.peer.map(node_id),
        "term": Some(event.term).filter(|term| *term > 0),
        "text": event.text,
        "took_seconds": event.took_ms.map(|ms| Duration::from_millis(ms).as_secs_f64()),
    })
}

fn elections(e: &Elections, judgement: &Judgement) -> Value {
    json!({
        "flapping": judgement.reasons.contains(&Reason::Flapping),
        "last_15m": e.changes_15m,
        "leaderless_seconds": seconds(e.leaderless_ms),
        "leaderless_total_seconds": seconds(Some(e.leaderless_total_ms)),
        "total": e.changes,
    })
}

/// One node. Every key is present, whether the node answered or not.
fn node(rows: &[NodeReport], index: usize, judgement: &Judgement) -> Value {
    let Some(row) = rows.get(index) else { return Value::Null };
    let mut node = process(row, judgement.of_node.get(&index));
    if let (Value::Object(node), Value::Object(raft)) =
        (&mut node, raft(row.fresh(), judgement.lag(rows, index)))
    {
        node.extend(raft);
        node.insert("backup_job".to_owned(), super::backup_job::document(row));
        node.insert("gateways".to_owned(), gateways::document(rows, gateways::of(row)));
        node.insert("moved_aside".to_owned(), json!(row.fresh().map(|s| &s.old_data)));
        node.insert("push".to_owned(), push::document(row));
    }
    node
}

/// Facts about the process, its machine and its answer.
fn process(row: &NodeReport, reasons: Option<&BTreeSet<Reason>>) -> Value {
    let s = row.fresh();
    let load = s.map(|s| &s.load);
    json!({
        "addr": row.addr,
        "build": s.map(|s| &s.build).filter(|build| !build.is_empty()),
        "certificate_until_ms": s.and_then(|s| s.certificate_until_ms),
        "clock_skew_seconds": s.and(row.skew_ms).map(signed_seconds),
        "cpu_seconds": load.and_then(|l| seconds(Some(l.cpu_ms))),
        "draining": s.map(|s| s.draining),
        "error": row.error.as_ref().map(|error| &error.text),
        "error_code": row.error.as_ref().map(|error| error.cause.code()),
        "format": s.filter(|s| s.format.is_some()).map(|s| json!({
            "current": s.format,
            "known": s.known_format.unwrap_or_default(),
            "since": Some(s.format_since_ms).filter(|at| *at > 0).map(time),
        })),
        "fsync_p99_seconds": load.and_then(|l| micros(l.fsync_p99_us)),
        "fsyncs": s.map(|s| s.fsyncs),
        "hash": s.filter(|s| !s.hash.is_empty()).map(|s| hex::encode(&s.hash)),
        "id": row.node_id.map(node_id),
        "lag_bytes": s.and_then(|s| s.lag_bytes),
        "lag_seconds": s.and_then(|s| seconds(s.lag_ms)),
        "messages_accepted": load.map(|l| l.accepted),
        "messages_delivered": load.map(|l| l.delivered),
        "reachable": s.is_some(),
        "ready": s.and_then(|s| s.ready),
        "reasons": reasons.map(codes),
        "resident_bytes": s.map(|s| s.resident_bytes).filter(|bytes| *bytes > 0),
        "rtt_seconds": row.round_trip.map(|rtt| rtt.as_secs_f64()),
        "search_index": s.and_then(|s| s.search_index.as_ref()).map(search::document),
        "seen_seconds": row.status.as_ref().map(|_| row.age.as_secs_f64()),
        "sessions": s.map(|s| s.sessions),
        "shards": s.and_then(|s| s.shards.as_ref()).map(shards::node_document),
        "storage": s.map(storage),
        "uptime_seconds": s.and_then(|s| seconds(Some(s.uptime_ms))),
        "version": s.map(|s| s.version.clone()),
        "why": s.map(|s| &s.why).filter(|why| !why.is_empty()),
    })
}

/// The node's Raft state.
fn raft(s: Option<&Status>, lag: Option<u64>) -> Value {
    json!({
        "applied": s.map(|s| s.applied),
        "commit": s.map(|s| s.commit),
        "commit_p99_seconds": s.and_then(|s| micros(s.load.commit_p99_us)),
        "elections_started": s.map(|s| s.elections.started),
        "elections_won": s.map(|s| s.elections.won),
        "heartbeat_age_seconds": s.and_then(|s| seconds(s.heartbeat_age_ms)),
        "lag_entries": lag,
        "last_log": s.map(|s| json!({ "index": s.last_index, "term": s.last_term })),
        "leader": s.and_then(|s| s.leader).map(node_id),
        "log_bytes": s.map(|s| s.load.log_bytes),
        "members": s.map(|s| s.members.iter().map(member).collect::<Vec<_>>()),
        "peers": s.map(|s| s.links.iter().copied().map(node_id).collect::<Vec<_>>()),
        "quorum_ack_age_seconds": s.and_then(|s| seconds(s.quorum_ack_age_ms)),
        "raft_id": s.map(|s| s.raft_id.to_string()),
        "reachability": s.map(|s| s.peers.iter().map(peer).collect::<Vec<_>>()),
        "replication_per_second": null,
        "role": s.map(|s| s.role.as_str()),
        "snapshot": s.map(|s| json!({
            "at": s.load.snapshot_at_ms.map(time),
            "index": s.snapshot_index,
        })),
        "term": s.map(|s| s.term),
        "vote": s.and_then(|s| s.vote).map(node_id),
        "voter": s.map(|s| s.role != Role::Learner),
    })
}

fn peer(peer: &PeerView) -> Value {
    json!({
        "heard_seconds": seconds(peer.heard_ms),
        "id": node_id(peer.node_id),
        "live": peer.live,
        "match": peer.matched,
        "refusal": Some(&peer.refusal).filter(|text| !text.is_empty()),
        "rtt_seconds": micros(peer.round_trip_us),
    })
}

fn member(member: &MemberView) -> Value {
    json!({
        "addr": member.server.for_clients(),
        "held": member.held,
        "id": node_id(member.server.node_id),
        "raft_id": member.raft_id.to_string(),
        "voter": member.voter,
    })
}

fn storage(status: &Status) -> Value {
    json!({
        "applied": status.applied,
        "disk_free_ratio": free_ratio(&status.load),
        "kind": status.store,
        "ok": status.ready.map(|_| !Reason::StorageUnavailable.is_reported_by(status)),
    })
}

/// The free part of the data disk, from 0 to 1; `None` if the data is not on a local disk.
#[expect(clippy::cast_precision_loss, reason = "an approximate ratio is enough")]
pub fn free_ratio(load: &Load) -> Option<f64> {
    (load.disk_total > 0).then(|| load.disk_free as f64 / load.disk_total as f64)
}

fn codes(reasons: &BTreeSet<Reason>) -> Vec<&'static str> {
    let mut codes: Vec<_> = reasons.iter().map(|reason| reason.code()).collect();
    codes.sort_unstable();
    codes
}

fn node_id(node_id: NodeId) -> String {
    node_id.to_string()
}

fn seconds(ms: Option<u64>) -> Option<f64> {
    ms.map(|ms| Duration::from_millis(ms).as_secs_f64())
}

#[expect(clippy::cast_precision_loss, reason = "it is far from 2^52")]
fn signed_seconds(ms: i64) -> f64 {
    ms as f64 / 1000.0
}

fn micros(us: Option<u64>) -> Option<f64> {
    us.map(|us| Duration::from_micros(us).as_secs_f64())
}
