//! A server's report about itself.

use crate::code::EventKind;
use crate::convert::conversion;
use crate::convert::with::{cluster_or_zero, or_default, required};
use crate::status::{Elections, Event, LastLeader, LinkView, Load, MemberView, PeerView, Status};
use crate::{WireError, pb};

conversion!(struct Status = pb::Status {
    seat,
    role: _,
    term,
    vote,
    last_term,
    last_index,
    commit,
    applied,
    leader,
    sessions,
    cluster: cluster_or_zero,
    cluster_name,
    generation,
    servers: _,
    voters,
    live,
    store,
    version,
    snapshot_index,
    hash,
    heartbeat_age_ms,
    quorum_ack_age_ms,
    raft_id,
    links,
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
    format,
    known_format,
    format_since_ms,
    space: _,
    registration,
    backup_at_ms,
    is_copy,
    shards: _,
} except { details: None });

conversion!(struct PeerView = pb::PeerView {
    seat,
    live,
    heard_ms,
    round_trip_us,
    matched,
    refusal,
});
conversion!(struct MemberView = pb::MemberView {
    raft_id,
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
conversion!(struct LastLeader = pb::LastLeader { seat, term, lost_at_ms, cause: _ });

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
    seat,
    term,
    kind: _,
    peer,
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
});
