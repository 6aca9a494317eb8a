//! A server's report about itself.

use super::consensus::{Elections, Event, MemberView, PeerView};
use super::gateways::GatewayStatus;
use super::links::LinkView;
use super::push::PushStatus;
use super::search::SearchIndexStatus;
use super::shards::ShardStatus;
use super::space::SpaceStatus;
use crate::address::ServerAddress;
use crate::code::{Code, Role};
use crate::irc_access::IrcServer;
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, Format, LogIndex, NodeId, RaftId};

/// A server's report about itself. `None` means unknown. A field that an older server does not
/// report has its default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    pub node_id: NodeId,
    pub role: Code<Role>,
    pub term: u64,
    /// Node ID of the server that it voted for in this term.
    pub vote: Option<NodeId>,
    /// Term of its last log entry.
    pub last_term: u64,
    /// Index of its last log entry.
    pub last_index: LogIndex,
    /// Its commit index.
    pub commit: LogIndex,
    /// Index of the last applied entry.
    pub applied: LogIndex,
    /// Node ID of the leader, if known.
    pub leader: Option<NodeId>,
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
    pub snapshot_index: LogIndex,
    /// Rolling hash of the state at `applied`.
    pub hash: Bytes,
    /// Milliseconds since it last heard the leader; `None` on the leader.
    pub heartbeat_age_ms: Option<u64>,
    /// Milliseconds since a majority last answered it; only on the leader.
    pub quorum_ack_age_ms: Option<u64>,
    pub raft_id: RaftId,
    /// Node IDs of the servers with which it has a live connection.
    pub links: Vec<NodeId>,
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
    /// Format of its state; `None` from version 0.1.0, and before its cluster is created.
    pub format: Option<Format>,
    /// Highest format that its program knows.
    pub known_format: Option<Format>,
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
    /// Directories or collections that were moved aside from the server's store.
    pub old_data: Vec<String>,
    /// How long the server has lacked an entry that another one has applied.
    pub lag_ms: Option<u64>,
    /// It lacks at least this much of the log.
    pub lag_bytes: Option<u64>,
    /// `None` if IRC is turned off.
    pub irc: Option<IrcServer>,
    /// The addresses at which browsers reach this server; empty if its page is turned off.
    pub web_urls: Vec<String>,
    /// Also those that are off, so it is empty only if the server does not report them.
    pub gateways: Vec<GatewayStatus>,
    /// The newest that the server knows of, from any server.
    pub last_backup: Option<BackupNote>,
    /// `None` from versions up to 0.4, and while the server waits for its database.
    pub backup_job: Option<super::BackupJobStatus>,
    /// `None` from versions without push, and while the server waits for its database.
    pub push: Option<PushStatus>,
    /// `None` from versions without one, and in the first second after a start.
    pub search_index: Option<SearchIndexStatus>,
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

/// When a verified backup was taken, and from which server. Ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BackupNote {
    pub at_ms: u64,
    pub node_id: NodeId,
}
