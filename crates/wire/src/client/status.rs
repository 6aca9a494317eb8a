//! A server's report about itself.

use crate::code::EventKind;
use crate::convert::with::{cluster_or_zero, or_default, or_none, required};
use crate::convert::{Convert, conversion};
use crate::status::{
    BackupNote, Elections, Event, FailingHost, GatewayProblem, GatewayStatus, LastLeader, LinkView,
    Load, MemberView, PagingGap, PeerView, PushStatus, Status, Undelivered,
};
use crate::{WireError, pb};
use rustchat_chat::ids::ClusterId;

conversion!(struct Status = pb::Status {
    node_id as seat: _,
    role: _,
    term,
    vote: _,
    last_term,
    last_index: _,
    commit: _,
    applied: _,
    leader: _,
    sessions,
    cluster: cluster_or_zero,
    cluster_name,
    generation,
    servers: _,
    voters,
    live,
    store,
    version,
    snapshot_index: _,
    hash,
    heartbeat_age_ms,
    quorum_ack_age_ms,
    raft_id: _,
    links: _,
    fsyncs,
    resident_bytes,
    ready,
    reasons,
    why,
    now_ms,
    uptime_ms,
    draining,
    peers: _,
    members: _,
    elections: or_default,
    load: or_default,
    events: _,
    build,
    certificate_until_ms,
    clusters: _,
    format: or_none,
    known_format: or_none,
    format_since_ms,
    space: _,
    registration,
    backup_at_ms,
    is_copy,
    shards: _,
} except { details: None } + pb::StatusDetails {
    old_data,
    lag_ms,
    lag_bytes,
    irc: _,
    web_urls,
    gateways: _,
    last_backup: _,
    backup_job: _,
    push: _,
    search_index: _,
} except { links: Vec::new() });

/// Protobuf has some fields in a nested message, which lists the links a second time.
impl Convert<pb::Status> for Status {
    fn to_pb(&self) -> pb::Status {
        let (status, mut details): (pb::Status, pb::StatusDetails) = self.to_pb();
        details.links = self.clusters.iter().filter_map(link_details).collect();
        let has_details = details != pb::StatusDetails::default();
        pb::Status { details: has_details.then_some(details), ..status }
    }

    fn from_pb(mut message: pb::Status) -> Result<Self, WireError> {
        let mut details = message.details.take().unwrap_or_default();
        let links = std::mem::take(&mut details.links);
        let mut status = Self::from_pb((message, details))?;
        for pb::LinkDetails { cluster, refused, undelivered_ms } in links {
            let cluster = ClusterId::from_pb(cluster)?;
            for link in status.clusters.iter_mut().filter(|link| link.cluster == cluster) {
                link.undelivered.get_or_insert(Undelivered { refused, last_ms: undelivered_ms });
            }
        }
        Ok(status)
    }
}

fn link_details(link: &LinkView) -> Option<pb::LinkDetails> {
    let Undelivered { refused, last_ms } = link.undelivered?;
    Some(pb::LinkDetails { cluster: link.cluster.to_pb(), refused, undelivered_ms: last_ms })
}

conversion!(struct PeerView = pb::PeerView {
    node_id as seat: _,
    live,
    heard_ms,
    round_trip_us,
    matched: _,
    refusal,
});
conversion!(struct MemberView = pb::MemberView {
    raft_id: _,
    server: required("server"),
    voter,
    held,
});

conversion!(struct Elections = pb::Elections {
    started,
    won,
    changes,
    changes_15m,
    leaderless_ms,
    leaderless_total_ms,
    last_leader: _,
});
conversion!(struct LastLeader = pb::LastLeader { node_id as seat: _, term, lost_at_ms, cause: _ });

conversion!(struct Load = pb::Load {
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

conversion!(struct Event = pb::Event {
    id,
    at_ms,
    node_id as seat: _,
    term,
    kind: _,
    peer: _,
    granted,
    cause: _,
    took_ms,
    text,
    same_leader,
} before(read_same_leader_from_text));

/// Version 0.1.0 has no `same_leader` field and says it only in the event's text. Needed as long as
/// servers, event files and recordings of that version are supported.
fn read_same_leader_from_text(e: &mut pb::Event) -> Result<(), WireError> {
    e.same_leader |= e.kind == EventKind::NewLeader.code() && e.text.ends_with("leads again");
    Ok(())
}

conversion!(struct LinkView = pb::LinkView {
    name,
    announced,
    cluster: cluster_or_zero,
    key,
    address,
    heard_at_ms,
    trust: _,
    line: _,
    why,
    round_trip_us,
    imported,
    theirs,
    exported,
    taken,
    taken_ms,
    turned_down,
    broken,
} plus undelivered = None);

conversion!(struct GatewayStatus = pb::GatewayStatus {
    kind: _,
    state: _,
    listen,
    certificate_until_ms,
    problems: _,
    urls,
    advice,
    follows_page,
});
conversion!(struct GatewayProblem = pb::GatewayProblem { cause: _, text });
conversion!(struct BackupNote = pb::BackupNote { at_ms, node_id as seat: _ });
conversion!(struct PushStatus = pb::PushStatus {
    is_on,
    is_paused,
    failing: _,
    gaps: _,
    more_gaps,
    old_key_subscriptions,
});
conversion!(struct PagingGap = pb::PagingGap { kind, name, pages_nobody, unreached: _ });
conversion!(struct FailingHost = pb::FailingHost { host, why });
