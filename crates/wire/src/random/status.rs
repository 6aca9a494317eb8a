//! Random statuses of servers.

use super::parts::{address, irc_server, log_index, node_id};
use super::{blob, cluster, list, number, small, some, text};
use crate::code::{
    Cause, Code, EventKind, GatewayFault, GatewayKind, GatewayState, KnownCode, LinkConnection,
    LinkTrust, Role,
};
use crate::status::{
    BackupJobStatus, BackupNote, Elections, Event, FailingHost, GatewayProblem, GatewayStatus,
    HolderView, LastLeader, LinkView, Load, MemberView, PagingGap, PeerView, PushStatus,
    SearchIndexStatus, ShardStatus, SpaceStatus, Status, Undelivered,
};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::ids::{Format, LogIndex, NodeId, RaftId};
use rustchat_chat::shards::Slots;

fn link_view(rng: &mut StdRng) -> LinkView {
    LinkView {
        name: text(rng),
        announced: text(rng),
        cluster: cluster(rng),
        key: text(rng),
        address: text(rng),
        heard_at_ms: number(rng),
        trust: code(rng, &LinkTrust::ALL),
        line: code(rng, &LinkConnection::ALL),
        why: text(rng),
        round_trip_us: some(rng, number),
        imported: number(rng),
        theirs: some(rng, number),
        exported: number(rng),
        taken: some(rng, number),
        taken_ms: some(rng, number),
        turned_down: number(rng),
        broken: number(rng),
        undelivered: some(rng, |rng| Undelivered { refused: number(rng), last_ms: number(rng) }),
    }
}

fn shards(rng: &mut StdRng) -> ShardStatus {
    ShardStatus {
        capacity: rng.random(),
        copies: rng.random(),
        version: rng.random(),
        planned_copies: rng.random(),
        needed_copies: rng.random(),
        copied_bytes: rng.random(),
        servers: (0..rng.random_range(0..3)).map(|_| holder(rng)).collect(),
        incomplete: Slots(rng.random()),
        log_held_for: some(rng, node_id),
    }
}

fn holder(rng: &mut StdRng) -> HolderView {
    HolderView {
        raft_id: RaftId(rng.random()),
        node_id: NodeId(rng.random()),
        capacity: rng.random(),
        is_up: rng.random(),
        is_away: rng.random(),
        is_leaving: rng.random(),
        held_bytes: rng.random(),
        wanted_bytes: rng.random(),
        missing_bytes: rng.random(),
        surplus_bytes: rng.random(),
        held: Slots(rng.random()),
        wanted: Slots(rng.random()),
    }
}

/// A code that this version knows, or another text.
fn code<T: KnownCode>(rng: &mut StdRng, codes: &[T]) -> Code<T> {
    if rng.random() { codes[rng.random_range(0..codes.len())].into() } else { text(rng).into() }
}

fn peer_view(rng: &mut StdRng) -> PeerView {
    PeerView {
        node_id: node_id(rng),
        live: rng.random(),
        heard_ms: some(rng, number),
        round_trip_us: some(rng, number),
        matched: some(rng, log_index),
        refusal: text(rng),
    }
}

fn member_view(rng: &mut StdRng) -> MemberView {
    MemberView {
        raft_id: RaftId(number(rng)),
        server: address(rng),
        voter: rng.random(),
        held: rng.random(),
    }
}

fn elections(rng: &mut StdRng) -> Elections {
    let last = |rng: &mut StdRng| LastLeader {
        node_id: node_id(rng),
        term: number(rng),
        lost_at_ms: number(rng),
        cause: code(rng, &Cause::ALL),
    };
    Elections {
        started: number(rng),
        won: number(rng),
        changes: number(rng),
        changes_15m: number(rng),
        leaderless_ms: some(rng, number),
        leaderless_total_ms: number(rng),
        last_leader: some(rng, last),
    }
}

fn load(rng: &mut StdRng) -> Load {
    Load {
        cpu_ms: number(rng),
        disk_free: number(rng),
        disk_total: number(rng),
        fsync_p99_us: some(rng, number),
        fsync_pending_ms: some(rng, number),
        commit_p99_us: some(rng, number),
        log_bytes: number(rng),
        snapshot_at_ms: some(rng, number),
        accepted: number(rng),
        delivered: number(rng),
    }
}

fn event(rng: &mut StdRng) -> Event {
    Event {
        id: number(rng),
        at_ms: number(rng),
        node_id: node_id(rng),
        term: number(rng),
        kind: code(rng, &EventKind::ALL),
        peer: some(rng, node_id),
        granted: some(rng, |rng| rng.random()),
        cause: code(rng, &Cause::ALL),
        took_ms: some(rng, number),
        text: text(rng),
        same_leader: rng.random(),
    }
}

fn gateway(rng: &mut StdRng) -> GatewayStatus {
    let problem =
        |rng: &mut StdRng| GatewayProblem { cause: code(rng, &GatewayFault::ALL), text: text(rng) };
    GatewayStatus {
        kind: code(rng, &GatewayKind::ALL),
        state: code(rng, &GatewayState::ALL),
        listen: some(rng, text),
        certificate_until_ms: some(rng, number),
        problems: list(rng, 0, problem),
        urls: list(rng, 0, text),
        advice: text(rng),
        follows_page: rng.random(),
    }
}

fn push(rng: &mut StdRng) -> PushStatus {
    let failing = list(rng, 0, |rng| FailingHost { host: text(rng), why: text(rng) });
    let gap = |rng: &mut StdRng| PagingGap {
        kind: text(rng),
        name: text(rng),
        pages_nobody: rng.random(),
        unreached: list(rng, 0, |rng| super::push_log::unreached(rng).into()),
    };
    PushStatus {
        is_on: rng.random(),
        is_paused: rng.random(),
        failing,
        gaps: list(rng, 0, gap),
        more_gaps: rng.random(),
        old_key_subscriptions: rng.random(),
    }
}

fn space_status(rng: &mut StdRng) -> SpaceStatus {
    SpaceStatus {
        bytes: rng.random(),
        max_bytes: rng.random(),
        max_age_s: rng.random(),
        rooms_with_retention: rng.random(),
        removed: rng.random(),
        quota: rng.random(),
        users_near_quota: rng.random(),
        removal_lag_s: rng.random(),
    }
}

pub(super) fn status(rng: &mut StdRng) -> Status {
    Status {
        node_id: node_id(rng),
        role: code(rng, &Role::ALL),
        term: rng.random(),
        vote: some(rng, node_id),
        last_term: rng.random(),
        last_index: LogIndex(rng.random()),
        commit: LogIndex(rng.random()),
        applied: LogIndex(rng.random()),
        leader: some(rng, node_id),
        sessions: rng.random(),
        cluster: cluster(rng),
        cluster_name: text(rng),
        generation: rng.random(),
        servers: list(rng, 0, address),
        voters: small(rng),
        live: small(rng),
        store: text(rng),
        version: text(rng),
        snapshot_index: LogIndex(rng.random()),
        hash: blob(rng, 32),
        heartbeat_age_ms: some(rng, |rng| rng.random_range(0..3)),
        quorum_ack_age_ms: some(rng, |rng| rng.random_range(0..3)),
        raft_id: RaftId(rng.random()),
        links: list(rng, 0, node_id),
        fsyncs: rng.random(),
        resident_bytes: rng.random(),
        ready: some(rng, |rng| rng.random()),
        reasons: list(rng, 0, text),
        why: text(rng),
        now_ms: rng.random(),
        uptime_ms: rng.random(),
        draining: rng.random(),
        peers: list(rng, 0, peer_view),
        members: list(rng, 0, member_view),
        elections: elections(rng),
        load: load(rng),
        events: list(rng, 0, event),
        build: text(rng),
        certificate_until_ms: rng.random::<bool>().then(|| rng.random()),
        clusters: list(rng, 0, link_view),
        format: some(rng, |rng| Format(small(rng))),
        known_format: some(rng, |rng| Format(small(rng))),
        format_since_ms: rng.random(),
        space: rng.random::<bool>().then(|| space_status(rng)),
        registration: rng.random::<u8>().to_string(),
        backup_at_ms: rng.random::<bool>().then(|| rng.random()),
        is_copy: rng.random(),
        shards: rng.random::<bool>().then(|| shards(rng)),
        old_data: list(rng, 0, text),
        lag_ms: some(rng, number),
        lag_bytes: some(rng, number),
        irc: some(rng, irc_server),
        web_urls: list(rng, 0, text),
        gateways: list(rng, 0, gateway),
        push: some(rng, push),
        search_index: some(rng, |rng| SearchIndexStatus {
            bytes: rng.random(),
            unindexed: rng.random(),
            obstacle: text(rng),
        }),
        backup_job: some(rng, |rng| BackupJobStatus {
            is_encrypted: rng.random(),
            lacks_recipients: rng.random(),
            copied_at_ms: some(rng, number),
            copy_failed_at_ms: some(rng, number),
            copy_failure: text(rng),
        }),
        last_backup: some(rng, |rng| BackupNote { at_ms: number(rng), node_id: node_id(rng) }),
    }
}
