//! A server's report about itself.

use super::code::{Cause, Code, EventKind, LinkConnection, LinkTrust, Role};
use super::shards::ShardStatus;
use crate::convert::{Convert, convert};
use crate::servers::ServerAddress;
use crate::shared::{ClusterId, LogIndex, NodeId};
use bytes::Bytes;
use rustchat_wire as wire;

/// A server's report about itself. `None` means unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// Its node ID.
    pub seat: u32,
    pub role: Code<Role>,
    pub term: u64,
    /// Node ID of the server that it voted for in this term.
    pub vote: Option<u32>,
    /// Term of its last log entry.
    pub last_term: u64,
    /// Index of its last log entry.
    pub last_index: u64,
    /// Its commit index.
    pub commit: u64,
    /// Index of the last applied entry.
    pub applied: u64,
    /// Node ID of the leader, if known.
    pub leader: Option<u32>,
    /// Clients that are logged in here.
    pub sessions: u32,
    pub cluster: ClusterId,
    pub cluster_name: String,
    pub generation: u64,
    /// The members that it knows.
    pub servers: Vec<ServerAddress>,
    /// Number of voters.
    pub voters: u32,
    /// Voters that it can reach, itself included.
    pub live: u32,
    /// Kind of store.
    pub store: String,
    /// Version of the program.
    pub version: String,
    /// Log index of its last snapshot.
    pub snapshot_index: u64,
    /// Rolling hash of the state at `applied`.
    pub hash: Bytes,
    /// Milliseconds since it last heard the leader; `None` on the leader.
    pub heartbeat_age_ms: Option<u64>,
    /// Milliseconds since a majority last answered it; only on the leader.
    pub quorum_ack_age_ms: Option<u64>,
    pub raft_id: u64,
    /// Node IDs of the servers with which it has a live connection.
    pub links: Vec<u32>,
    /// How often it has synced its log to disk.
    pub fsyncs: u64,
    /// Resident memory, in bytes; 0 if unknown.
    pub resident_bytes: u64,
    /// Whether it serves clients; `None` from versions that do not report it.
    pub ready: Option<bool>,
    /// Why it is not ready: codes such as `storage_unavailable`. Newer versions may report others.
    pub reasons: Vec<String>,
    /// The reasons as text for people; may be empty.
    pub why: String,
    /// Its clock, in milliseconds of UNIX time.
    pub now_ms: u64,
    /// Milliseconds since its process started.
    pub uptime_ms: u64,
    /// An administrator has drained it: it accepts no new clients and does not lead.
    pub draining: bool,
    /// Its view of the other servers.
    pub peers: Vec<PeerView>,
    /// The current membership by Raft IDs; empty until there is one.
    pub members: Vec<MemberView>,
    pub elections: Elections,
    pub load: Load,
    /// Its events after the requested one, oldest first.
    pub events: Vec<Event>,
    /// The first bytes of its executable's build ID or hash, in hexadecimal; empty if unknown.
    pub build: String,
    /// When its certificate expires, in milliseconds of UNIX time; `None` without TLS.
    pub certificate_until_ms: Option<u64>,
    /// The other clusters that it knows.
    pub clusters: Vec<LinkView>,
    /// Format of its state; 0 from versions that do not report it.
    pub format: u32,
    /// Highest format that its program knows.
    pub known_format: u32,
    /// When the format began, in milliseconds of UNIX time; 0 for the first one.
    pub format_since_ms: u64,
    pub space: Option<SpaceStatus>,
    /// Who may register: `open`, `invite` or `closed`; empty from versions that do not report it.
    pub registration: String,
    /// When the last verified backup was taken from it, in milliseconds of UNIX time.
    pub backup_at_ms: Option<u64>,
    /// Its cluster is a restored copy for inspection.
    pub is_copy: bool,
    /// `None` from versions without sharding.
    pub shards: Option<ShardStatus>,
}

convert!(struct Status = wire::status::Status {
    seat = node_id, role, term, vote, last_term, last_index, commit, applied, leader, sessions,
    cluster, cluster_name, generation, servers, voters, live, store, version, snapshot_index, hash,
    heartbeat_age_ms, quorum_ack_age_ms, raft_id, links, fsyncs, resident_bytes, ready, reasons,
    why, now_ms, uptime_ms, draining, peers, members, elections, load, events, build,
    certificate_until_ms, clusters, format, known_format, format_since_ms, space, registration,
    backup_at_ms, is_copy, shards,
} and { ..Default::default() });

impl Status {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }

    #[must_use]
    pub fn leader_id(&self) -> Option<NodeId> {
        self.leader.map(NodeId)
    }

    #[must_use]
    pub const fn last_log_index(&self) -> LogIndex {
        LogIndex(self.last_index)
    }

    #[must_use]
    pub const fn commit_index(&self) -> LogIndex {
        LogIndex(self.commit)
    }

    #[must_use]
    pub const fn applied_index(&self) -> LogIndex {
        LogIndex(self.applied)
    }
}

/// Another cluster as one server sees it. Most of this is in the log, but only the leader has a
/// connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkView {
    /// The name after the `@` in user names here; empty until the cluster is trusted.
    pub name: String,
    /// The name that the cluster gives itself.
    pub announced: String,
    pub cluster: ClusterId,
    /// Fingerprint of its certificate authority's key, `SHA256:…`.
    pub key: String,
    /// `host:port` of its server that answered last.
    pub address: String,
    /// Time of that answer, in milliseconds of UNIX time.
    pub heard_at_ms: u64,
    pub trust: Code<LinkTrust>,
    pub line: Code<LinkConnection>,
    /// Why the link is stopped or the connection is down; else empty.
    pub why: String,
    /// Duration of the last request to it, in microseconds.
    pub round_trip_us: Option<u64>,
    /// Position of its last imported export.
    pub imported: u64,
    /// Position of its last export, as it last reported.
    pub theirs: Option<u64>,
    /// Position of the last export to it.
    pub exported: u64,
    /// Position of the last export that it has imported, as it last reported to this server.
    pub taken: Option<u64>,
    /// Milliseconds since that report.
    pub taken_ms: Option<u64>,
    /// Number of its exports that broke a rule.
    pub turned_down: u64,
    /// Number of its unreadable answers since this server started.
    pub broken: u64,
}

convert!(struct LinkView = wire::status::LinkView {
    name, announced, cluster, key, address, heard_at_ms, trust, line, why, round_trip_us, imported,
    theirs, exported, taken, taken_ms, turned_down, broken,
} and { ..Default::default() });

/// Another server as one server sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerView {
    /// Its node ID.
    pub seat: u32,
    /// There is a live connection to it.
    pub live: bool,
    /// Milliseconds since it was last heard.
    pub heard_ms: Option<u64>,
    /// The last round trip, in microseconds.
    pub round_trip_us: Option<u64>,
    /// On the leader: the last log index that it is known to have.
    pub matched: Option<u64>,
    /// Why one of the two refuses the connection; else empty.
    pub refusal: String,
}

convert!(struct PeerView = wire::status::PeerView {
    seat = node_id, live, heard_ms, round_trip_us, matched, refusal,
} and { ..Default::default() });

impl PeerView {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}

/// A member of the cluster, as recorded in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberView {
    /// Node ID + 1000 · g, where g rises with each new data directory.
    pub raft_id: u64,
    pub server: ServerAddress,
    pub voter: bool,
    /// A learner that only an administrator promotes.
    pub held: bool,
}

convert!(struct MemberView = wire::status::MemberView {
    raft_id, server, voter, held,
} and { ..Default::default() });

/// Counts and times of a server's elections.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Elections {
    /// Elections that it started.
    pub started: u64,
    /// Elections that it won.
    pub won: u64,
    /// How often it saw the leader change.
    pub changes: u64,
    /// The same in the last 15 minutes.
    pub changes_15m: u64,
    /// How long there has been no known leader, in milliseconds; `None` if there is one.
    pub leaderless_ms: Option<u64>,
    /// Total time without a leader since the server started, in milliseconds.
    pub leaderless_total_ms: u64,
    /// The leader before the current one; the last leader if there is none now.
    pub last_leader: Option<LastLeader>,
}

convert!(struct Elections = wire::status::Elections {
    started, won, changes, changes_15m, leaderless_ms, leaderless_total_ms, last_leader,
} and { ..Default::default() });

/// A former leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastLeader {
    /// Its node ID.
    pub seat: u32,
    /// The term in which it led.
    pub term: u64,
    /// When it was lost, in milliseconds of UNIX time.
    pub lost_at_ms: u64,
    pub cause: Code<Cause>,
}

convert!(struct LastLeader = wire::status::LastLeader {
    seat = node_id, term, lost_at_ms, cause,
} and { ..Default::default() });

impl LastLeader {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}

/// A server's load and resource use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Processor time of its process, in milliseconds.
    pub cpu_ms: u64,
    /// Free space on the disk with its data, in bytes; 0 if it keeps none on its own disk.
    pub disk_free: u64,
    /// Size of that disk, in bytes.
    pub disk_total: u64,
    /// 99th percentile of the sync times of the last ten seconds, in microseconds.
    pub fsync_p99_us: Option<u64>,
    /// How long the current sync has taken so far, in milliseconds.
    pub fsync_pending_ms: Option<u64>,
    /// On the leader: 99th percentile of the commit times of the last ten seconds, in microseconds.
    pub commit_p99_us: Option<u64>,
    /// Size of the log since the last snapshot, in bytes.
    pub log_bytes: u64,
    /// Time of its last snapshot, in milliseconds of UNIX time.
    pub snapshot_at_ms: Option<u64>,
    /// Committed messages from its clients, since it started.
    pub accepted: u64,
    /// Messages pushed to its clients, since it started.
    pub delivered: u64,
}

convert!(struct Load = wire::status::Load {
    cpu_ms, disk_free, disk_total, fsync_p99_us, fsync_pending_ms, commit_p99_us, log_bytes,
    snapshot_at_ms, accepted, delivered,
} and { ..Default::default() });

/// An event in a server's history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Event {
    /// Rises with every event of a server, also across restarts.
    pub id: u64,
    /// Time by that server's clock, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// Node ID of the reporting server.
    pub seat: u32,
    /// The term that the event is about; 0 if none.
    pub term: u64,
    pub kind: Code<EventKind>,
    /// Node ID of the other server, if there is one.
    pub peer: Option<u32>,
    /// For an answer: whether it was positive.
    pub granted: Option<bool>,
    /// Only for elections, lost leaders and refusals.
    pub cause: Code<Cause>,
    /// Duration in milliseconds: for a new leader the time without one, for an answer its round
    /// trip.
    pub took_ms: Option<u64>,
    /// A description for people.
    pub text: String,
    /// For [`EventKind::NewLeader`]: it is the same leader as before, heard again.
    pub same_leader: bool,
}

convert!(struct Event = wire::status::Event {
    id, at_ms, seat = node_id, term, kind, peer, granted, cause, took_ms, text, same_leader,
} and { ..Default::default() });

impl Event {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }

    #[must_use]
    pub fn peer_id(&self) -> Option<NodeId> {
        self.peer.map(NodeId)
    }
}

/// How much space the messages take, and their limits. A limit of 0 is not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SpaceStatus {
    /// Bytes of all messages, as limits count them.
    pub bytes: u64,
    pub max_bytes: u64,
    pub max_age_s: u64,
    /// Rooms with a retention of their own.
    pub rooms_with_retention: u64,
    /// Messages that retention has removed since the cluster was founded.
    pub removed: u64,
    /// Bytes for each user without a quota of their own.
    pub quota: u64,
    /// Users who have used 90% of their quota or more.
    pub users_near_quota: u64,
    /// For how many seconds this server's store has had text that is to be removed; 0: it has none.
    pub removal_lag_s: u64,
}

convert!(struct SpaceStatus = wire::status::SpaceStatus {
    bytes, max_bytes, max_age_s, rooms_with_retention, removed, quota, users_near_quota,
    removal_lag_s,
} and { ..Default::default() });
