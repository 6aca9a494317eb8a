//! A server's report about itself.

use crate::code::EventKind;
use crate::convert::{all, bytes_or_empty, cluster_or_zero, each, need};
use crate::status::{Elections, Event, LastLeader, LinkView, Load, MemberView, PeerView, Status};
use crate::{WireError, pb};

impl From<&Status> for pb::Status {
    fn from(s: &Status) -> Self {
        Self {
            seat: s.seat,
            role: s.role.to_string(),
            term: s.term,
            vote: s.vote,
            last_term: s.last_term,
            last_index: s.last_index,
            commit: s.commit,
            applied: s.applied,
            leader: s.leader,
            sessions: s.sessions,
            cluster: bytes_or_empty(&s.cluster.0),
            cluster_name: s.cluster_name.clone(),
            generation: s.generation,
            servers: each(&s.servers),
            voters: s.voters,
            live: s.live,
            store: s.store.clone(),
            version: s.version.clone(),
            snapshot_index: s.snapshot_index,
            hash: s.hash.clone(),
            heartbeat_age_ms: s.heartbeat_age_ms,
            quorum_ack_age_ms: s.quorum_ack_age_ms,
            raft_id: s.raft_id,
            links: s.links.clone(),
            fsyncs: s.fsyncs,
            resident_bytes: s.resident_bytes,
            ready: s.ready,
            reasons: s.reasons.clone(),
            why: s.why.clone(),
            now_ms: s.now_ms,
            uptime_ms: s.uptime_ms,
            draining: s.draining,
            peers: each(&s.peers),
            members: each(&s.members),
            elections: Some((&s.elections).into()),
            load: Some((&s.load).into()),
            events: each(&s.events),
            build: s.build.clone(),
            certificate_until_ms: s.certificate_until_ms,
            clusters: each(&s.clusters),
            format: s.format,
            known_format: s.known_format,
            format_since_ms: s.format_since_ms,
            space: s.space.map(Into::into),
            registration: s.registration.clone(),
            backup_at_ms: s.backup_at_ms,
            is_copy: s.is_copy,
            shards: s.shards.as_ref().map(Into::into),
            details: None,
        }
    }
}

impl TryFrom<pb::Status> for Status {
    type Error = WireError;

    fn try_from(s: pb::Status) -> Result<Self, WireError> {
        Ok(Self {
            seat: s.seat,
            role: s.role.into(),
            term: s.term,
            vote: s.vote,
            last_term: s.last_term,
            last_index: s.last_index,
            commit: s.commit,
            applied: s.applied,
            leader: s.leader,
            sessions: s.sessions,
            cluster: cluster_or_zero(&s.cluster)?,
            cluster_name: s.cluster_name,
            generation: s.generation,
            servers: all(s.servers)?,
            voters: s.voters,
            live: s.live,
            store: s.store,
            version: s.version,
            snapshot_index: s.snapshot_index,
            hash: s.hash,
            heartbeat_age_ms: s.heartbeat_age_ms,
            quorum_ack_age_ms: s.quorum_ack_age_ms,
            raft_id: s.raft_id,
            links: s.links,
            fsyncs: s.fsyncs,
            resident_bytes: s.resident_bytes,
            ready: s.ready,
            reasons: s.reasons,
            why: s.why,
            now_ms: s.now_ms,
            uptime_ms: s.uptime_ms,
            draining: s.draining,
            peers: s.peers.into_iter().map(Into::into).collect(),
            members: all(s.members)?,
            elections: s.elections.unwrap_or_default().into(),
            load: s.load.unwrap_or_default().into(),
            events: s.events.into_iter().map(Into::into).collect(),
            build: s.build,
            certificate_until_ms: s.certificate_until_ms,
            clusters: all(s.clusters)?,
            format: s.format,
            known_format: s.known_format,
            format_since_ms: s.format_since_ms,
            space: s.space.map(Into::into),
            registration: s.registration,
            backup_at_ms: s.backup_at_ms,
            is_copy: s.is_copy,
            shards: s.shards.map(TryInto::try_into).transpose()?,
        })
    }
}

/// Implements both conversions for a record whose fields have the same names and types on both
/// sides.
macro_rules! same {
    ($name:ident { $($field:ident),* $(,)? }) => {
        impl From<&$name> for pb::$name {
            fn from(v: &$name) -> Self {
                let v = v.clone();
                Self { $($field: v.$field),* }
            }
        }

        impl From<pb::$name> for $name {
            fn from(v: pb::$name) -> Self {
                Self { $($field: v.$field),* }
            }
        }
    };
}

same!(PeerView { seat, live, heard_ms, round_trip_us, matched, refusal });
same!(Load {
    cpu_ms,
    disk_free,
    disk_total,
    fsync_p99_us,
    fsync_pending_ms,
    commit_p99_us,
    log_bytes,
    snapshot_at_ms,
    accepted,
    delivered,
});

impl From<&LastLeader> for pb::LastLeader {
    fn from(l: &LastLeader) -> Self {
        Self { seat: l.seat, term: l.term, lost_at_ms: l.lost_at_ms, cause: l.cause.to_string() }
    }
}

impl From<pb::LastLeader> for LastLeader {
    fn from(l: pb::LastLeader) -> Self {
        Self { seat: l.seat, term: l.term, lost_at_ms: l.lost_at_ms, cause: l.cause.into() }
    }
}

impl From<&Event> for pb::Event {
    fn from(e: &Event) -> Self {
        Self {
            id: e.id,
            at_ms: e.at_ms,
            seat: e.seat,
            term: e.term,
            kind: e.kind.to_string(),
            peer: e.peer,
            granted: e.granted,
            cause: e.cause.to_string(),
            took_ms: e.took_ms,
            text: e.text.clone(),
            same_leader: e.same_leader,
        }
    }
}

impl From<pb::Event> for Event {
    fn from(e: pb::Event) -> Self {
        let same_leader = e.same_leader || is_same_leader_by_text(&e);
        Self {
            id: e.id,
            at_ms: e.at_ms,
            seat: e.seat,
            term: e.term,
            kind: e.kind.into(),
            peer: e.peer,
            granted: e.granted,
            cause: e.cause.into(),
            took_ms: e.took_ms,
            text: e.text,
            same_leader,
        }
    }
}

/// Version 0.1.0 has no `same_leader` field and says it only in the event's text. Needed as long as
/// servers, event files and recordings of that version are supported.
fn is_same_leader_by_text(e: &pb::Event) -> bool {
    e.kind == EventKind::NewLeader.code() && e.text.ends_with("leads again")
}

impl From<&LinkView> for pb::LinkView {
    fn from(v: &LinkView) -> Self {
        Self {
            name: v.name.clone(),
            announced: v.announced.clone(),
            cluster: bytes_or_empty(&v.cluster.0),
            key: v.key.clone(),
            address: v.address.clone(),
            heard_at_ms: v.heard_at_ms,
            trust: v.trust.to_string(),
            line: v.line.to_string(),
            why: v.why.clone(),
            round_trip_us: v.round_trip_us,
            imported: v.imported,
            theirs: v.theirs,
            exported: v.exported,
            taken: v.taken,
            taken_ms: v.taken_ms,
            turned_down: v.turned_down,
            broken: v.broken,
        }
    }
}

impl TryFrom<pb::LinkView> for LinkView {
    type Error = WireError;

    fn try_from(v: pb::LinkView) -> Result<Self, WireError> {
        Ok(Self {
            name: v.name,
            announced: v.announced,
            cluster: cluster_or_zero(&v.cluster)?,
            key: v.key,
            address: v.address,
            heard_at_ms: v.heard_at_ms,
            trust: v.trust.into(),
            line: v.line.into(),
            why: v.why,
            round_trip_us: v.round_trip_us,
            imported: v.imported,
            theirs: v.theirs,
            exported: v.exported,
            taken: v.taken,
            taken_ms: v.taken_ms,
            turned_down: v.turned_down,
            broken: v.broken,
        })
    }
}

impl From<&MemberView> for pb::MemberView {
    fn from(m: &MemberView) -> Self {
        Self { raft_id: m.raft_id, server: Some((&m.server).into()), voter: m.voter, held: m.held }
    }
}

impl TryFrom<pb::MemberView> for MemberView {
    type Error = WireError;

    fn try_from(m: pb::MemberView) -> Result<Self, WireError> {
        let server = need(m.server, "server")?.try_into()?;
        Ok(Self { raft_id: m.raft_id, server, voter: m.voter, held: m.held })
    }
}

impl From<&Elections> for pb::Elections {
    fn from(e: &Elections) -> Self {
        Self {
            started: e.started,
            won: e.won,
            changes: e.changes,
            changes_15m: e.changes_15m,
            leaderless_ms: e.leaderless_ms,
            leaderless_total_ms: e.leaderless_total_ms,
            last_leader: e.last_leader.as_ref().map(Into::into),
        }
    }
}

impl From<pb::Elections> for Elections {
    fn from(e: pb::Elections) -> Self {
        Self {
            started: e.started,
            won: e.won,
            changes: e.changes,
            changes_15m: e.changes_15m,
            leaderless_ms: e.leaderless_ms,
            leaderless_total_ms: e.leaderless_total_ms,
            last_leader: e.last_leader.map(Into::into),
        }
    }
}
