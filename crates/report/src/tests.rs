//! Tests of the verdict, its reasons, and the formats of the report.

use super::document::document;
use super::indirect::is_undecided;
use super::judge::{Judgement, Verdict, judge};
use super::links::{LinkCondition, links};
use super::reason::Reason;
use super::table::table;
use super::{Failure, FailureCause, NodeReport};
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, Format, LogIndex, NodeId, RaftId};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::status::{
    FailingHost, GatewayProblem, GatewayStatus, LinkView, MemberView, PagingGap, PeerView,
    PushStatus, ShardStatus, Status, Undelivered,
};
use std::time::Duration;

fn up(node_id: u32, role: &str) -> NodeReport {
    let status = Status {
        node_id: NodeId(node_id),
        role: role.into(),
        term: 4,
        last_term: 4,
        last_index: LogIndex(90),
        commit: LogIndex(90),
        applied: LogIndex(90),
        leader: Some(NodeId(2)),
        cluster: ClusterId([7; 16]),
        cluster_name: "west".into(),
        generation: 1,
        voters: 3,
        live: 3,
        version: "0.1.0".into(),
        hash: Bytes::from_static(&[1, 2]),
        links: (1..=3).filter(|other| *other != node_id).map(NodeId).collect(),
        quorum_ack_age_ms: (role == "leader").then_some(200),
        servers: vec![ServerAddress::default()],
        ..Status::default()
    };
    let addr = format!("127.0.0.1:710{node_id}");
    NodeReport {
        addr,
        node_id: Some(NodeId(node_id)),
        status: Some(Box::new(status)),
        round_trip: Some(Duration::from_millis(1)),
        ..NodeReport::default()
    }
}

fn down(node_id: u32) -> NodeReport {
    let addr = format!("127.0.0.1:710{node_id}");
    let error =
        Some(Failure { cause: FailureCause::Refused, text: "\u{1b}[31mConnection refused".into() });
    NodeReport { addr, node_id: Some(NodeId(node_id)), error, ..NodeReport::default() }
}

/// A node that answers but waits for its database.
fn waiting(node_id: u32) -> NodeReport {
    change(up(node_id, "down"), |s| {
        s.live = 0;
        s.leader = None;
        s.links = Vec::new();
        s.ready = Some(false);
        s.reasons = vec!["storage_unavailable".into(), "of_a_newer_program".into()];
        s.why = "the database\u{7} is away".into();
    })
}

fn change(mut node: NodeReport, change: impl Fn(&mut Status)) -> NodeReport {
    if let Some(status) = &mut node.status {
        change(status);
    }
    node
}

fn reasons(judgement: &Judgement) -> Vec<&'static str> {
    let mut codes: Vec<_> = judgement.reasons.iter().map(|reason| reason.code()).collect();
    codes.sort_unstable();
    codes
}

#[test]
fn the_verdict_follows_from_what_the_nodes_say() {
    let f = "follower";
    let l = "leader";
    let led_by_none = |node_id| change(up(node_id, f), |s| s.leader = None);
    let table: Vec<(Vec<NodeReport>, Verdict, &[&str])> = vec![
        (vec![up(1, f), up(2, l), up(3, f)], Verdict::Healthy, &[]),
        (vec![up(1, f), up(2, l), down(3)], Verdict::Degraded, &["voter_down"]),
        (
            vec![led_by_none(1), led_by_none(2), down(3)],
            Verdict::Electing,
            &["no_leader", "voter_down"],
        ),
        (
            vec![led_by_none(1), down(2), down(3)],
            Verdict::NoQuorum,
            &["no_leader", "no_quorum", "voter_down"],
        ),
        (vec![down(1), down(2), down(3)], Verdict::Unreachable, &["voter_down"]),
        (
            vec![up(1, f), up(2, l), change(up(3, f), |s| s.applied = LogIndex(90 - 89))],
            Verdict::Healthy,
            &[],
        ),
        (
            vec![up(1, f), up(2, l), change(up(3, f), |s| s.hash = Bytes::from_static(&[9]))],
            Verdict::Degraded,
            &["diverged"],
        ),
        (
            vec![up(1, f), up(2, l), change(up(3, f), |s| s.cluster = ClusterId([8; 16]))],
            Verdict::Degraded,
            &["cluster_mismatch"],
        ),
        (
            vec![up(1, f), up(2, l), change(up(3, f), |s| s.links = vec![NodeId(2)])],
            Verdict::Degraded,
            &["partial_partition"],
        ),
    ];
    let table = table.into_iter().chain([
        (vec![up(1, f), up(2, l), waiting(3)], Verdict::Degraded, &["storage_unavailable"][..]),
        (
            vec![led_by_none(1), waiting(2), waiting(3)],
            Verdict::NoQuorum,
            &["no_leader", "no_quorum", "storage_unavailable"],
        ),
    ]);
    for (nodes, verdict, expected) in table {
        let judgement = judge(&nodes);
        assert_eq!((judgement.verdict, reasons(&judgement).as_slice()), (verdict, expected));
    }
}

#[test]
fn a_leader_may_wait_longer_for_a_majority_with_slow_disks() {
    for (claimed, expected) in [(Some(NodeId(1)), Some(0)), (None, None)] {
        let leader = change(up(1, "leader"), |s| {
            s.leader = claimed;
            s.quorum_ack_age_ms = Some(6000);
        });
        assert_eq!(judge(&[leader, up(2, "follower"), up(3, "follower")]).leader, expected);
    }
}

#[test]
fn the_newer_of_two_leaders_counts_unless_it_has_no_majority() {
    let old = change(up(1, "leader"), |s| {
        s.term = 3;
        s.quorum_ack_age_ms = Some(60_000);
    });
    assert_eq!(judge(&[old.clone(), up(2, "leader"), up(3, "follower")]).leader, Some(1));
    assert_eq!(judge(&[old, up(3, "follower"), down(2)]).leader, None);
}

#[test]
fn the_document_has_every_key_and_null_for_the_unknown() {
    let nodes = [up(1, "follower"), up(2, "leader"), down(3)];
    let json = document(&nodes, &judge(&nodes), 0, None);
    assert_eq!(json["schema"], 1);
    assert_eq!(json["verdict"], "degraded");
    assert_eq!(json["cluster"]["id"], "07".repeat(16));
    assert_eq!(json["leader"]["id"], "2");
    assert_eq!(json["quorum"]["needed"], 2);
    assert_eq!(json["quorum"]["can_lose"], 0);
    let answered = &json["nodes"][0];
    let silent = &json["nodes"][2];
    assert_eq!(answered["last_log"]["index"], 90);
    assert_eq!(answered["heartbeat_age_seconds"], serde_json::Value::Null);
    assert_eq!(silent["reachable"], false);
    assert_eq!(silent["term"], serde_json::Value::Null);
    let keys = |node: &serde_json::Value| node.as_object().unwrap().keys().cloned().collect();
    let with: Vec<_> = keys(answered);
    let without: Vec<_> = keys(silent);
    assert_eq!(with, without);
    assert!(with.is_sorted(), "{with:?}");
}

#[test]
fn the_headline_names_the_leader_if_only_one_server_has_none() {
    let mut nodes = [up(1, "follower"), up(2, "leader"), up(3, "follower")];
    nodes[2].status.as_mut().unwrap().leader = None;
    let text = table(&nodes, &judge(&nodes));
    assert!(
        text.starts_with("west: degraded (no_leader), but server 2 is the leader; 3 of 3"),
        "{text}"
    );
}

#[test]
fn the_table_has_no_control_characters() {
    let nodes = [up(1, "follower"), up(2, "leader"), down(3)];
    let text = table(&nodes, &judge(&nodes));
    let lines: Vec<_> = text.lines().collect();
    assert_eq!(lines[0], "west: degraded (voter_down); 2 of 3 servers are up, 2 are needed");
    assert!(lines[1].starts_with("ID  ADDRESS"), "{text}");
    assert!(lines[4].ends_with("␛[31mConnection refused"), "{text}");
    assert!(lines[5].starts_with("version: ") && lines[5].ends_with("on n1, n2"), "{text}");
    assert_eq!(lines.len(), 6);
}

#[test]
fn a_node_that_waits_for_its_database_says_so_and_why() {
    let nodes = [up(1, "follower"), up(2, "leader"), waiting(3)];
    let judgement = judge(&nodes);
    let json = document(&nodes, &judgement, 0, None);
    let old = &json["nodes"][0];
    let down = &json["nodes"][2];
    assert_eq!((&down["ready"], &down["role"]), (&false.into(), &"down".into()));
    assert_eq!(down["reasons"], serde_json::json!(["storage_unavailable"]));
    assert_eq!(down["storage"]["ok"], false);
    assert_eq!(down["why"], "the database\u{7} is away");
    assert_eq!(old["ready"], serde_json::Value::Null, "a program that does not know the field");
    assert_eq!(old["storage"]["ok"], serde_json::Value::Null);
    let ready = change(up(1, "follower"), |s| s.ready = Some(true));
    let json = document(&[ready], &judgement, 0, None);
    assert_eq!(json["nodes"][0]["storage"]["ok"], true);
    let text = table(&nodes, &judgement);
    assert!(text.contains("storage_unavailable (the database␇ is away)\n"), "{text}");
}

/// A cluster with a link to another one.
fn linked(trust: &str, line: &str) -> Vec<NodeReport> {
    let view = |line: &str| LinkView {
        name: "east".into(),
        cluster: ClusterId([9; 16]),
        trust: trust.into(),
        line: line.into(),
        exported: 9,
        ..LinkView::default()
    };
    let row = |node_id, role, line| change(up(node_id, role), |s| s.clusters = vec![view(line)]);
    vec![row(1, "follower", "idle"), row(2, "leader", line), row(3, "follower", "idle")]
}

/// The linked cluster has turned down two messages, the last one this long ago.
fn turned_down(ago_ms: u64) -> Vec<NodeReport> {
    let mut rows = linked("trusted", "up");
    for row in &mut rows {
        row.status.as_mut().unwrap().clusters[0].undelivered =
            Some(Undelivered { refused: 2, last_ms: 1 });
        row.status.as_mut().unwrap().now_ms = 1 + ago_ms;
    }
    rows
}

#[test]
fn turned_down_messages_and_old_data_are_named_in_a_healthy_cluster() {
    let mut rows = turned_down(3_600_000);
    rows[2] = change(rows[2].clone(), |s| s.format = Some(Format(6)));
    rows[2].status.as_mut().unwrap().old_data = vec!["/data/3.damaged-1".to_owned()];
    let text = table(&rows, &judge(&rows));
    for part in ["all is well", "turned down there: 2", "aside on n3: /data/3.damaged-1;"] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn link_state_comes_from_the_leader_and_progress_from_any_server() {
    let mut rows = linked("trusted", "up");
    let take = |row: &mut NodeReport, taken, ms| {
        let view = &mut row.status.as_mut().unwrap().clusters[0];
        view.taken = Some(taken);
        view.taken_ms = Some(ms);
    };
    let one = |rows: &[NodeReport]| links(rows).remove(0);
    let unknown = one(&rows);
    assert_eq!((unknown.state, unknown.queued, unknown.oldest), (LinkCondition::Up, None, None));
    take(&mut rows[0], 4, 9000);
    take(&mut rows[2], 7, 2000);
    let reported = one(&rows);
    assert_eq!((reported.queued, reported.oldest), (Some(2), Some(Duration::from_secs(2))));
    take(&mut rows[2], 9, 2000);
    assert_eq!(one(&rows).oldest, Some(Duration::ZERO), "nothing waits");
    // The link's data comes from the node that has applied most.
    rows[1] = change(rows[1].clone(), |s| {
        s.applied = s.applied.next();
        s.clusters[0].exported = 20;
    });
    assert_eq!(one(&rows).queued, Some(11));
    let age = |trust: &str, seconds: u64| {
        let mut rows = linked(trust, "down");
        for row in &mut rows {
            row.status.as_mut().unwrap().now_ms = seconds * 1000;
        }
        one(&rows).state
    };
    assert_eq!(
        (age("trusted", 179), age("trusted", 181)),
        (LinkCondition::Down, LinkCondition::Silent)
    );
    assert_eq!((age("seen", 179), age("seen", 181)), (LinkCondition::Seen, LinkCondition::Silent));
    assert_eq!(age("distrusted", 181), LinkCondition::Distrusted);
    assert!(table(&rows, &judge(&rows)).contains("\nlinks: east up\n"));
    assert_eq!(document(&rows, &judge(&rows), 0, None)["links"][0]["queued"], 11);
}

#[test]
fn a_removed_server_that_is_still_listed_is_no_fault() {
    let member = |node_id: u32| MemberView {
        raft_id: RaftId(node_id.into()),
        server: ServerAddress { node_id: NodeId(node_id), ..ServerAddress::default() },
        voter: true,
        held: false,
    };
    let of = |voters: u32, node_id: u32, role: &str| {
        change(up(node_id, role), |s| {
            s.voters = voters;
            s.live = 2;
            s.raft_id = RaftId(node_id.into());
            s.members = (1..=voters).map(member).collect();
        })
    };
    let silent = || NodeReport { node_id: None, ..down(3) };
    let removed = judge(&[of(2, 1, "follower"), of(2, 2, "leader"), silent()]);
    assert_eq!(reasons(&removed), Vec::<&str>::new());
    let missing = judge(&[of(3, 1, "follower"), of(3, 2, "leader"), silent()]);
    assert_eq!(reasons(&missing), ["voter_down"]);
}

/// Three voters that all report this placement.
fn sharded(shards: &ShardStatus) -> Vec<NodeReport> {
    let member = |id| MemberView { raft_id: RaftId(id), voter: true, ..MemberView::default() };
    let report = |s: &mut Status| {
        s.raft_id = RaftId(s.node_id.0.into());
        s.members = (1..=3).map(member).collect();
        s.shards = Some(shards.clone());
    };
    [up(1, "follower"), up(2, "leader"), up(3, "follower")].map(|row| change(row, report)).into()
}

#[test]
fn the_notes_say_why_history_cannot_be_read() {
    let mut shards = ShardStatus::example(1, &["01", "2", "3"]);
    shards.servers[2].is_away = true;
    let notes = |rows: &[NodeReport]| super::shards::notes(rows).join("\n");
    let text = notes(&sharded(&shards));
    assert!(text.starts_with("behind: 64 of 256") && !text.contains("start"), "{text}");
    shards.servers[0].is_up = false;
    let rows = sharded(&shards);
    assert!(notes(&rows).contains("128 of 256 slots are only on servers that are down or cut off"));
    let text = notes(&rows[1..]);
    assert!(
        text.contains("that are down\n") && text.contains("the history of n1: start"),
        "{text}"
    );
}

#[test]
fn the_history_is_settled_only_when_the_plan_is_current_and_carried_out() {
    let is_settled = |shards: &ShardStatus| super::shards::is_settled(&sharded(shards));
    assert!(is_settled(&ShardStatus::example(3, &[])));
    let settled = ShardStatus::example(2, &["012", "013", "23"]);
    assert!(is_settled(&settled));
    let changes: [fn(&mut ShardStatus); 7] = [
        |s| s.capacity = 2,
        |s| s.copies = 1,
        |s| s.servers.clear(),
        |s| s.servers[2].is_up = false,
        |s| s.servers[2].is_leaving = true,
        |s| s.servers[2].wanted.set(0, true),
        |s| s.servers[2].held.set(0, true),
    ];
    for (case, change) in changes.into_iter().enumerate() {
        let mut shards = settled.clone();
        change(&mut shards);
        assert!(!is_settled(&shards), "{case}");
    }
}

#[test]
fn doubtful_settings_are_named_but_do_not_stop_a_rolling_restart() {
    let shards = ShardStatus { capacity: 0, ..ShardStatus::example(2, &["012", "013", "23"]) };
    let mut rows = sharded(&shards);
    rows[2] = change(rows[2].clone(), |s| s.shards.as_mut().unwrap().copies = 1);
    let text = table(&rows, &judge(&rows));
    for part in ["all is well", "copies: 2 on n1, 2 on n2, 1 on n3;", "capacity: 0 on every"] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    assert_eq!(super::shards::lines(&sharded(&ShardStatus::example(3, &[]))), [""; 0]);
}

/// The only member of a cluster, and an address of `nodes.conf` at which nothing answers.
fn restored(reasons: &[&str]) -> Vec<NodeReport> {
    let only = change(up(2, "leader"), |s| {
        let server = ServerAddress { node_id: NodeId(2), ..ServerAddress::default() };
        s.members = vec![MemberView { raft_id: RaftId(0), server, voter: true, held: false }];
        s.voters = 1;
        s.reasons = reasons.iter().map(|code| (*code).to_owned()).collect();
    });
    vec![only, NodeReport { node_id: None, ..down(3) }]
}

fn shown(rows: &[NodeReport]) -> String {
    table(rows, &judge(rows))
}

#[test]
fn a_server_that_is_no_member_is_a_fault_only_after_a_restore() {
    let rows = restored(&["not_joined"]);
    assert!(shown(&rows).starts_with("west: degraded (not_joined)"));
    assert!(shown(&rows).contains("`rustchat serve --rejoin`"));
    assert_eq!(judge(&rows[..1]).verdict, Verdict::Healthy, "it was deleted from nodes.conf");
    let removed = shown(&restored(&[]));
    assert!(removed.contains("all is well") && removed.contains("not a member"), "{removed}");
}

#[test]
fn the_headline_blames_a_database_only_if_that_costs_the_majority() {
    let rows = [waiting(1), waiting(2), down(3)];
    assert!(shown(&rows).starts_with("west: no majority while 2 of 3 servers wait for their data"));
    let json = document(&rows, &judge(&rows), 0, None);
    assert_eq!([&json["verdict"], &json["cause"]], ["no_quorum", "storage_unavailable"]);
    assert!(shown(&[waiting(1), down(2), down(3)]).starts_with("west: no majority; 0 of 3"));
    assert!(shown(&[up(1, "follower"), up(2, "leader"), waiting(3)]).starts_with("west: degraded"));
}

#[test]
fn an_upgrade_that_lowers_the_copies_is_announced() {
    let old = |node_id, voters| change(up(node_id, "follower"), |s| s.voters = voters);
    let new = |node_id, format, copies, capacity| {
        change(old(node_id, 5), |s| {
            s.format = Some(Format(format));
            s.known_format = Some(Format(6));
            s.shards = Some(ShardStatus { copies, capacity, ..ShardStatus::default() });
        })
    };
    for (rows, after) in [
        (vec![old(1, 5), old(2, 5)], Some(3)),
        (vec![old(1, 3), old(2, 3)], None),
        (vec![old(1, 5), new(2, 1, 2, 1)], Some(3)),
        (vec![down(1), new(2, 1, 4, 1)], Some(4)),
        (vec![old(1, 5), new(2, 1, 9, 1)], None),
        (vec![old(1, 5), new(2, 1, 9, 0)], Some(4)),
        (vec![down(1), new(2, 5, 3, 1)], None),
    ] {
        let json = document(&rows, &judge(&rows), 0, None);
        assert_eq!(json["copies_after_upgrade"].as_u64(), after, "{}", shown(&rows));
        assert_eq!(shown(&rows).contains("copies of each message become"), after.is_some());
    }
}

/// A cluster in which a reason applies. Every new reason needs a case here.
fn provoked(reason: Reason) -> Vec<NodeReport> {
    let f = "follower";
    let l = "leader";
    let third = |alter: &dyn Fn(&mut Status)| vec![up(1, f), up(2, l), change(up(3, f), alter)];
    let reporting = |code: &str| third(&|s: &mut Status| s.reasons = vec![code.to_owned()]);
    match reason {
        Reason::SplitView => vec![up(1, l), up(2, l), up(3, f)],
        Reason::Diverged => third(&|s| s.hash = Bytes::from_static(&[9])),
        Reason::PoisonEntry => reporting("poison_entry"),
        Reason::HistoryDamaged => reporting("history_damaged"),
        Reason::NoQuorum => vec![up(2, f), down(1), down(3)],
        Reason::NoLeader => third(&|s| s.leader = None),
        Reason::VoterDown => vec![up(1, f), up(2, l), down(3)],
        Reason::UnreachableFromHere => vec![witness(1, f, 3, &[2, 3]), silent(2), silent(3)],
        Reason::NotJoined => restored(&["not_joined"]),
        Reason::ClusterMismatch => third(&|s| s.cluster = ClusterId([8; 16])),
        Reason::GenerationMismatch => third(&|s| s.generation = 2),
        Reason::Stray => {
            let mut rows = third(&|s| s.raft_id = RaftId(77));
            for row in &mut rows {
                let member = |node_id: u32| MemberView {
                    raft_id: RaftId(node_id.into()),
                    server: ServerAddress { node_id: NodeId(node_id), ..ServerAddress::default() },
                    voter: true,
                    held: false,
                };
                let status = row.status.as_mut().unwrap();
                status.members = (1..=3).map(member).collect();
                if status.raft_id == RaftId(0) {
                    status.raft_id = RaftId(status.node_id.0.into());
                }
            }
            rows
        }
        Reason::PartialPartition => third(&|s| s.links = vec![NodeId(2)]),
        Reason::Lagging => {
            let mut rows = third(&|s| s.applied = LogIndex(10));
            rows[1] = change(rows[1].clone(), |s| {
                s.commit = LogIndex(5000);
                s.applied = LogIndex(5000);
            });
            rows
        }
        Reason::HistoryUnreachable => sharded(&ShardStatus::example(1, &["0", "1", "2"])),
        Reason::HistoryBehind => {
            let mut shards = ShardStatus::example(1, &["01", "2", "3"]);
            shards.servers[2].is_away = true;
            sharded(&shards)
        }
        Reason::LastCopy => sharded(&ShardStatus::example(2, &["0123", "01", "2"])),
        Reason::CopiesMissing => sharded(&ShardStatus::example(3, &["0123", "0123", "2"])),
        Reason::LinkStopped => linked("stopped", "idle"),
        Reason::LinkDown => linked("trusted", "down"),
        Reason::LinkTurnedDown => turned_down(1_000),
        Reason::Flapping => third(&|s| s.elections.changes_15m = 4),
        Reason::ClockSkew => {
            let mut rows = third(&|_| {});
            rows.iter_mut().for_each(|row| row.skew_ms = Some(3));
            rows[2].skew_ms = Some(-5000);
            rows
        }
        Reason::CertExpiring => third(&|s| {
            s.now_ms = 1 << 41;
            s.certificate_until_ms = Some((1 << 41) + 29 * 24 * 3_600_000);
        }),
        Reason::GatewayMissing => with_pages(["on", "on", "unset"]),
        Reason::HookPagesNobody => with_push(|push| push.gaps.push(gap("webhook", true))),
        Reason::PushPaused => with_push(|push| push.is_paused = true),
        Reason::PushMissing => with_push(|push| push.is_on = false),
        Reason::PushFailing => with_push(|push| {
            push.failing.push(FailingHost { host: "ntfy.sh".into(), why: "429\u{1b}".into() });
        }),
        Reason::BackupCopyFailed => {
            third(&|s| s.backup_job.get_or_insert_default().copy_failed_at_ms = Some(1))
        }
        Reason::BackupRecipientsMissing => {
            third(&|s| s.backup_job.get_or_insert_default().lacks_recipients = true)
        }
        Reason::VersionSkew => third(&|s| s.version = "0.2.0".into()),
        Reason::StorageUnavailable => vec![up(1, f), up(2, l), waiting(3)],
        Reason::DiskFull
        | Reason::DiskLow
        | Reason::SlowDisk
        | Reason::SlowCommits
        | Reason::CommitsStalled
        | Reason::ApplyBacklog
        | Reason::Learner
        | Reason::LogAhead
        | Reason::NotCreated
        | Reason::ReloadFailed
        | Reason::TlsCertExpiring
        | Reason::TlsRenewalFailed
        | Reason::CertificatePending
        | Reason::OrderFailed
        | Reason::GatewayUnusable
        | Reason::Draining => reporting(reason.code()),
    }
}

#[test]
fn every_reason_is_found_where_it_is_provoked_and_nowhere_else() {
    for reason in Reason::ALL {
        let judgement = judge(&provoked(reason));
        assert!(judgement.reasons.contains(&reason), "{reason:?}: {judgement:?}");
        let same_code = Reason::ALL.into_iter().filter(|other| other.code() == reason.code());
        assert_eq!(same_code.count(), 1, "{reason:?}");
        assert!(!reason.advice().is_empty());
        for other in Reason::ALL.into_iter().filter(|other| *other != reason) {
            // Reasons that follow from this one, or always occur with it.
            let follows = matches!(
                (reason, other),
                (Reason::NoQuorum, Reason::VoterDown | Reason::NoLeader)
                    | (Reason::HistoryUnreachable | Reason::LastCopy, Reason::CopiesMissing)
                    | (Reason::HistoryBehind, Reason::CopiesMissing)
                    | (Reason::ClusterMismatch | Reason::Stray, Reason::VersionSkew)
            );
            let also = judgement.reasons.contains(&other);
            assert!(!also || follows, "{reason:?} brings {other:?}");
        }
    }
    let healthy = [up(1, "follower"), up(2, "leader"), up(3, "follower")];
    assert!(judge(&healthy).reasons.is_empty());
}

/// The first server is of a release without push, and the third has this difference.
fn with_push(differ: fn(&mut PushStatus)) -> Vec<NodeReport> {
    let on = || PushStatus { is_on: true, ..PushStatus::default() };
    let second = change(up(2, "leader"), |s| s.push = Some(on()));
    vec![up(1, "follower"), second, change(up(3, "follower"), |s| differ(s.push.insert(on())))]
}

fn gap(kind: &str, pages_nobody: bool) -> PagingGap {
    PagingGap { kind: kind.to_owned(), pages_nobody, ..PagingGap::default() }
}

#[test]
fn only_a_webhook_that_pages_nobody_degrades_but_no_gap_reads_as_well() {
    let rows = with_push(|push| push.gaps = vec![gap("team", true), gap("webhook", false)]);
    assert_eq!(judge(&rows).verdict, Verdict::Healthy);
    let text = shown(&rows);
    assert!(text.contains("not everyone can be paged") && !text.contains("all is well"), "{text}");
    assert!(text.contains("\npaging: 1 webhook, 1 team cannot page everyone"), "{text}");

    let mut rows = provoked(Reason::HookPagesNobody);
    assert_eq!(judge(&rows).verdict, Verdict::Degraded);
    assert!(judge(&rows).allows_restart());
    // A later state closes the gap, unless its server is too old to report gaps.
    rows[1] = change(rows[1].clone(), |s| s.applied.0 += 1);
    assert_eq!(judge(&rows).verdict, Verdict::Healthy);
    rows[2] = change(rows[2].clone(), |s| s.known_format = Some(Format::CURRENT));
    assert_eq!(judge(&rows).verdict, Verdict::Degraded);
}

#[test]
fn push_is_shown_only_where_it_is_used_and_a_copy_may_stay_paused() {
    let text = |rows: &[NodeReport]| table(rows, &judge(rows));
    let failing = text(&provoked(Reason::PushFailing));
    assert!(failing.contains("\npush: n1 unknown, n2 on, n3 on\npush on n3: ntfy.sh: 429"));
    assert!(!failing.contains('\u{1b}'));
    let paused = |also: fn(&mut Status)| {
        text(&Vec::from_iter(provoked(Reason::PushPaused).into_iter().map(|it| change(it, also))))
    };
    assert!(paused(|_| {}).contains("rustchat push resume"));
    assert!(paused(|s| s.is_copy = true).contains("all is well"));
    assert!(!paused(|s| s.push.get_or_insert_default().is_on = false).contains("push"));
}

/// A server with an empty state reports no gateways, like one of an earlier release.
fn with_pages(states: [&str; 3]) -> Vec<NodeReport> {
    let mut rows = vec![up(1, "follower"), up(2, "leader"), up(3, "follower")];
    for (row, state) in rows.iter_mut().zip(states).filter(|(_, state)| !state.is_empty()) {
        row.status.as_mut().unwrap().gateways.push(GatewayStatus {
            kind: "web".into(),
            state: state.into(),
            listen: (state == "on").then(|| "0.0.0.0:443".to_owned()),
            ..GatewayStatus::default()
        });
    }
    rows
}

#[test]
fn a_forgotten_gateway_is_reported_and_stops_no_rolling_restart() {
    for (states, expected) in [
        (["on", "on", "unset"], Some("missing")),
        (["on", "off", "unset"], Some("missing")),
        (["on", "on", "off"], Some("off")),
        (["on", "unset", "unset"], Some("unset")),
        (["", "", "unset"], Some("unset")),
        (["on", "on", ""], None),
    ] {
        let rows = with_pages(states);
        let judgement = judge(&rows);
        let third = &document(&rows, &judgement, 0, None)["nodes"][2];
        assert_eq!(third["gateways"]["web"]["state"].as_str(), expected, "{states:?}");
        let is_missing = expected == Some("missing");
        assert_eq!(judgement.verdict == Verdict::Degraded, is_missing, "{states:?}");
        assert_eq!(table(&rows, &judgement).contains("web on n3: not set"), is_missing);
        assert!(judgement.allows_restart(), "{states:?}");
    }
    for reason in Reason::ALL {
        let is_excused = matches!(
            reason,
            Reason::GatewayMissing
                | Reason::OrderFailed
                | Reason::HookPagesNobody
                | Reason::PushPaused
                | Reason::PushFailing
                | Reason::PushMissing
                | Reason::BackupCopyFailed
                | Reason::BackupRecipientsMissing
        );
        assert_eq!(judge(&provoked(reason)).allows_restart(), is_excused, "{reason:?}");
    }
}

#[test]
fn the_page_does_not_stand_in_for_a_port_of_webhooks_that_others_have() {
    for (ports, expected) in [
        ([None, None, None], "hooks: n1 on, n2 on, n3 on"),
        ([Some(443), Some(443), None], "hooks: n1 on, n2 on, n3 on"),
        ([Some(7443), Some(7443), Some(443)], "hooks: n1 on, n2 on, n3 on"),
        ([Some(7443), Some(7443), None], "hooks: n1 on, n2 on, n3 missing"),
    ] {
        let mut rows = with_pages(["on"; 3]);
        for (row, port) in rows.iter_mut().zip(ports) {
            row.status.as_mut().unwrap().gateways.push(GatewayStatus {
                kind: "hooks".into(),
                state: "on".into(),
                listen: Some(format!("0.0.0.0:{}", port.unwrap_or(443))),
                follows_page: port.is_none(),
                ..GatewayStatus::default()
            });
        }
        assert!(table(&rows, &judge(&rows)).contains(expected), "{ports:?}");
        rows[2].status.as_mut().unwrap().gateways.clear();
        assert!(table(&rows, &judge(&rows)).contains("hooks: n1 on, n2 on, n3 unknown"));
    }
}

#[test]
fn a_problem_of_several_gateways_and_servers_is_one_printable_line() {
    let mut rows = with_pages(["on", "on", "off"]);
    for row in &mut rows[..2] {
        let web = &mut row.status.as_mut().unwrap().gateways[0];
        web.problems.push(GatewayProblem { cause: "newer".into(), text: "no key\u{1b}".into() });
        web.certificate_until_ms = Some(86_400_000);
        let irc = GatewayStatus { kind: "irc".into(), ..web.clone() };
        row.status.as_mut().unwrap().gateways.push(irc);
    }
    let text = table(&rows, &judge(&rows));
    assert!(text.contains("\nweb, irc on n1, n2: no key"), "{text}");
    assert!(text.contains("\nweb: n1 on, n2 on, n3 off; certificate expiry 1970-01-02"), "{text}");
    assert!(!text.contains('\u{1b}') && !text.contains("hooks"), "{text}");
}

#[test]
fn entries_that_pass_while_a_distant_leader_is_asked_are_no_lag() {
    let is_lagging = |ahead: u64, round_trip_ms| {
        let mut leader = change(up(2, "leader"), |s| {
            s.commit = LogIndex(s.commit.0 + ahead);
            s.applied = s.commit;
        });
        leader.round_trip = Some(Duration::from_millis(round_trip_ms));
        judge(&[up(1, "follower"), leader, up(3, "follower")]).reasons.contains(&Reason::Lagging)
    };
    assert!(is_lagging(1001, 1));
    assert!(!is_lagging(4000, 300));
    assert!(is_lagging(4001, 300));
}

/// One of `voters` servers, which has just heard from the `connected` ones.
fn witness(node_id: u32, role: &str, voters: u32, connected: &[u32]) -> NodeReport {
    let member = |id: u32| MemberView {
        raft_id: RaftId(id.into()),
        server: ServerAddress { node_id: NodeId(id), ..ServerAddress::default() },
        voter: true,
        held: false,
    };
    let peer = |&node_id: &NodeId| PeerView {
        node_id,
        live: true,
        heard_ms: Some(200),
        ..PeerView::default()
    };
    change(up(node_id, role), |s| {
        s.raft_id = RaftId(node_id.into());
        s.voters = voters;
        s.members = (1..=voters).map(member).collect();
        s.links = connected.iter().copied().map(NodeId).collect();
        s.peers = s.links.iter().map(peer).collect();
    })
}

/// A server whose request timed out a second ago.
fn silent(node_id: u32) -> NodeReport {
    let error = Some(Failure { cause: FailureCause::Timeout, text: "timed out".into() });
    NodeReport { error, silent_for: Duration::from_secs(1), ..down(node_id) }
}

#[test]
fn one_follower_shows_that_the_cluster_works_but_allows_no_restart() {
    let rows = provoked(Reason::UnreachableFromHere);
    let text = shown(&rows);
    assert!(text.starts_with("west: working; servers 2, 3 are unreachable from here; 3 of 3"));
    assert!(!text.contains("down"), "{text}");
    let json = document(&rows, &judge(&rows), 0, None);
    assert_eq!([&json["verdict"], &json["leader"]["id"]], ["degraded", "2"]);
    assert_eq!([&json["quorum"]["live"], &json["quorum"]["can_lose"]], [3, 0]);
    assert!(!judge(&rows).allows_restart() && !is_undecided(&rows));

    let only_leader = [witness(1, "follower", 5, &[2]), silent(2), silent(3), silent(4), silent(5)];
    assert!(shown(&only_leader).starts_with("west: working; server 2 is unreachable from here"));
}

#[test]
fn a_server_that_was_last_heard_before_it_fell_silent_is_down() {
    let killed = |node_id| NodeReport { silent_for: Duration::from_millis(200), ..down(node_id) };
    let follower = witness(1, "follower", 3, &[2, 3]);
    let old_answer = NodeReport { age: Duration::from_secs(1), ..follower.clone() };
    for rows in [[follower, killed(2), killed(3)], [old_answer, silent(2), silent(3)]] {
        assert_eq!(reasons(&judge(&rows)), ["no_leader", "no_quorum", "voter_down"]);
        assert!(is_undecided(&rows));
    }
}

#[test]
fn an_unreachable_leader_of_a_later_term_replaces_the_one_that_answers() {
    let deposed = change(witness(1, "leader", 3, &[]), |s| s.term = 3);
    let judgement = judge(&[deposed, silent(2), witness(3, "follower", 3, &[2])]);
    assert_eq!(judgement.known_leader.map(|leader| leader.node_id), Some(NodeId(2)));
    assert_eq!(judgement.leader, None);
}

#[test]
fn an_unreachable_server_counts_once_and_only_as_a_voter() {
    let leader = witness(2, "leader", 3, &[3]);
    assert_eq!(judge(&[leader.clone(), silent(3), silent(3)]).live, 2);
    assert_eq!(judge(&[leader.clone(), silent(3), witness(3, "follower", 3, &[2])]).live, 2);
    let rejoining = change(leader, |s| {
        s.members.push(MemberView { raft_id: RaftId(1003), voter: false, ..s.members[2].clone() });
    });
    assert_eq!(judge(&[rejoining, silent(3)]).live, 1);
}

#[test]
fn an_isolated_server_cannot_show_that_the_others_have_stopped() {
    let alone = || change(witness(1, "follower", 3, &[]), |s| s.leader = None);
    assert!(shown(&[alone(), silent(2), silent(3)]).contains("may still be working"));
    assert!(!shown(&[alone(), down(2), silent(3)]).contains("may still be working"));
}

#[test]
fn stalled_commits_are_an_outage_only_if_no_server_makes_progress() {
    for (index, codes, uncommitted, verdict) in [
        (1, &["slow_commits"][..], 5, Verdict::Degraded),
        (1, &["commits_stalled"], 0, Verdict::Stalled),
        (1, &["commits_stalled", "lagging"], 5, Verdict::Degraded),
        (0, &["commits_stalled"], 5, Verdict::Stalled),
        (0, &["commits_stalled"], 0, Verdict::Degraded),
        (0, &["commits_stalled", "lagging"], 5, Verdict::Degraded),
    ] {
        let leader = change(up(2, "leader"), |s| s.last_index = LogIndex(90 + uncommitted));
        let mut rows = [up(1, "follower"), leader, up(3, "follower")];
        let reasons = codes.iter().copied().map(String::from).collect();
        rows[index].status.as_mut().unwrap().reasons = reasons;
        assert_eq!(judge(&rows).verdict, verdict, "{index} {codes:?} {uncommitted}");
    }
}
