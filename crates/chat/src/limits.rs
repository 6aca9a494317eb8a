//! The program's limits, with their units and reasons.

use std::time::Duration;

/// Largest message body, in bytes.
pub const BODY_BYTES: usize = 16 * 1024;
/// Largest reaction to a message, in bytes: room for an emoji of several parts, or a word.
pub const REACTION_BYTES: usize = 64;
/// Refused messages that a device may leave unconfirmed in a group. Bounds the state that is kept
/// for it.
pub const REFUSALS: usize = 64;
/// Messages of a device that may be in flight without an acknowledgement.
pub const WINDOW_MESSAGES: u32 = 4096;
/// Bytes of message bodies of a device that may be in flight without an acknowledgement.
pub const WINDOW_BYTES: u32 = 1024 * 1024;

/// Bytes of a file in one message of its shelf. Part of the format. Small, because the texts that
/// follow a chunk in the log wait for it.
pub const FILE_CHUNK: u64 = 64 * 1024;
/// Bytes of a file in one frame: what fits into `FRAME_CLIENT`.
pub const FILE_PART: u64 = 4 * FILE_CHUNK;
/// Default of the largest file, in bytes: a long log, or any screenshot.
pub const FILE_BYTES: u64 = 25 << 20;
/// The most that this can be set to. A client keeps a copy of what it sends.
pub const LARGEST_FILE: u64 = 1 << 30;
/// Default of the bytes of all files.
pub const ALL_FILES_BYTES: u64 = 5 << 30;
/// Files in a cluster. Each has a row in the memory of every server.
pub const FILES: usize = 100_000;
/// Bytes of a file's name: what file systems allow.
pub const FILE_NAME_BYTES: usize = 255;
/// Open uploads of one device. A further one replaces the one that has been idle longest.
pub const DEVICE_UPLOADS: usize = 8;
/// An upload that is idle for this long is removed. Its device then begins it again.
pub const UPLOAD_TIME: Duration = Duration::from_secs(24 * 3600);
/// An upload that is idle for this long gives way to one that needs its space. That outlasts a
/// change of server, and a chunk on the slowest connection.
pub const UPLOAD_PAUSE: Duration = Duration::from_secs(15);
/// Default rate at which a server accepts files, in bytes per second: a small part of a disk.
pub const FILE_RATE: u64 = 4 << 20;

/// Largest frame from a client that has not logged in, in bytes.
pub const FRAME_BEFORE_LOGIN: usize = 4 * 1024;
/// Largest frame from a client after login, in bytes: a full batch and its envelope.
pub const FRAME_CLIENT: usize = 320 * 1024;
/// Largest frame from a server to a client, in bytes.
pub const FRAME_SERVER: usize = 1024 * 1024;
/// Largest frame between two servers, in bytes: small, so that bulk never delays a heartbeat.
pub const FRAME_PEER: usize = 64 * 1024;
/// Largest message between two servers, put together from fragments, in bytes.
pub const MESSAGE_PEER: usize = 8 * 1024 * 1024;
/// A read buffer grows by at most this much ahead of the bytes received.
pub const READ_STEP: usize = 16 * 1024;

/// A frame's payload of at least this many bytes is shared between its receivers, not copied.
pub const OUT_SHARED: usize = 4 * 1024;
/// Smaller outgoing frames are collected in buffers of about this many bytes.
pub const OUT_PIECE: usize = 16 * 1024;

/// Messages in one entry of the log.
pub const ENTRY_MESSAGES: usize = 512;
/// Bytes of commands in one entry of the log, unless one command alone is larger.
pub const ENTRY_BYTES: usize = 256 * 1024;
/// An entry with fewer messages waits for those in flight, and collects further messages meanwhile.
/// The fixed cost of an entry, syncs and wake-ups on every server, outweighs that of this many
/// messages.
pub const SMALL_ENTRY_MESSAGES: usize = 64;
/// Entries proposed and not yet committed.
pub const ENTRIES_IN_FLIGHT: usize = 16;
/// Entries applied in one write of the state.
pub const APPLY_ENTRIES: usize = 64;
/// Bytes of commands applied in one write of the state, unless one entry alone is larger.
pub const APPLY_BYTES: usize = 1024 * 1024;
/// Largest step from the time in one entry to that in the next when the leader's clock jumps.
pub const CLOCK_JUMP: Duration = Duration::from_secs(5);
/// Events that a server keeps in memory. The same number of election details is kept separately.
pub const EVENTS: usize = 2048;
/// Events that a server returns at a time.
pub const EVENTS_PAGE: usize = 512;
/// How long events are kept on disk.
pub const EVENTS_TIME: Duration = Duration::from_secs(7 * 86_400);
/// Bytes of one file of events. There are two files of each kind.
pub const EVENTS_FILE: u64 = 1024 * 1024;
/// Callers that may wait for one node's quorum reads.
pub const READS_WAITING: usize = 4096;
/// Deadline of a quorum read.
pub const READ_TIME: Duration = Duration::from_secs(5);
/// Bytes of rows in one page of a snapshot, unless one value alone is larger.
pub const SNAPSHOT_PAGE: usize = 512 * 1024;
/// Time for which a backup or another long admin command may make no progress.
pub const BACKUP_TIME: Duration = Duration::from_secs(6 * 3600);
/// Size of all public keys that a cluster remembers for its backups, in bytes. A classic key has 62,
/// and a post-quantum key about 2,000.
pub const BACKUP_RECIPIENTS: usize = 32 * 1024;
/// Largest piece of a backup, in bytes. It is a page of a snapshot, which may be larger than
/// `SNAPSHOT_PAGE` because of one value.
pub const BACKUP_PIECE: usize = 64 * 1024 * 1024;
/// User and conversation numbers that a recovery may skip. Bounded, so that numbers never run out.
pub(crate) const RECOVERY_SKIP: u64 = 1 << 40;
/// Earlier IDs of a cluster, one for each restore from a backup. Its users keep these IDs, so none
/// is forgotten. Bounded, because they are in a row that each entry writes.
pub const FORMER_CLUSTERS: usize = 64;
/// Versions up to 0.2.0 cannot read more earlier IDs than this.
pub const FORMER_CLUSTERS_OF_OLD_PROGRAMS: usize = 8;
/// Other clusters that are known, including those that were only discovered.
pub const LINKS: usize = 64;
/// Bytes that are kept of the name that another cluster announces.
pub const ANNOUNCED_NAME: usize = 64;
/// Longest host name in DNS, in bytes.
pub const HOST_NAME: usize = 253;
/// How often the leader searches for other clusters.
pub const DISCOVERY_INTERVAL: Duration = Duration::from_secs(3);
/// A cluster that keeps answering is recorded again after this time.
pub const ANNOUNCEMENT_REFRESH: Duration = Duration::from_secs(60);
/// A cluster that was only discovered is forgotten after this time of silence.
pub const LINK_FORGET: Duration = Duration::from_secs(600);
/// An address at which another cluster answered is checked again after this time.
pub const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// Addresses that are checked at a time.
pub const PROBES_AT_ONCE: usize = 4;
/// Untrusted clusters logged per discovery round. Bounded, since anyone can announce one.
pub const ANNOUNCEMENTS_PER_ROUND: usize = 8;
/// Servers that are remembered of one other cluster.
pub const LINK_SERVERS: usize = 16;
/// Users, devices and conversations that one other cluster may create here.
pub(crate) const LINK_ROWS: u64 = 1_000_000;
/// Ranges of unread messages that a conversation with a user of another cluster remembers, half of
/// them for each of the two users.
pub(crate) const UNSEEN_RUNS: usize = 128;
/// Messages in one request that asks a room's owner whether their deletion reaches all copies. The
/// request must fit [`FRAME_BEFORE_LOGIN`].
pub const CHECKED_DELETIONS: usize = 64;
/// How long a deletion waits for the answers to those requests. After that its author is warned.
pub const DELETION_CHECK_TIME: Duration = Duration::from_secs(3);
/// Messages in one export to another cluster.
pub(crate) const EXPORT_MESSAGES: usize = 512;
/// Bytes of bodies in one export, unless one body alone is larger.
pub(crate) const EXPORT_BYTES: usize = 64 * 1024;
/// Exports in one answer to another cluster.
pub const EXPORTS_PER_FRAME: usize = 4_096;
/// Bytes of exports in one answer to another cluster, unless one alone is larger. They become one
/// entry of that cluster's log.
pub const EXPORTS_BYTES: u32 = 256 * 1024;
/// Deadline for a connection to another cluster. After it the connection is tried again.
pub const LINK_CONNECT: Duration = Duration::from_secs(3);
/// A pull that finds nothing is answered after this time. So an idle link costs little, and a lost
/// connection is noticed within this time.
pub const LINK_WAIT: Duration = Duration::from_secs(4);
/// The longest time that a pull may wait for exports.
pub const LINK_WAIT_MAX: Duration = Duration::from_secs(30);
/// Deadline for an answer of another cluster, after the wait that the pull asked for.
pub const LINK_ANSWER: Duration = Duration::from_secs(4);
/// Deadline for applying a proposal for another cluster. After it the proposal is repeated.
pub const LINK_COMMIT: Duration = Duration::from_secs(3);
/// The shortest wait before a connection to another cluster is tried again.
pub const LINK_RETRY: Duration = Duration::from_millis(200);
/// The longest wait before a connection to another cluster is tried again.
pub const LINK_RETRY_MAX: Duration = Duration::from_secs(5);
/// Bytes per second that another cluster may read on one connection.
pub const LINK_BYTES_PER_SECOND: f64 = 32.0 * 1024.0 * 1024.0;
/// Guest devices of one other cluster on one server, and devices of this cluster that another
/// cluster relays to one server.
pub const GUESTS_PER_LINK: usize = 1024;
/// Like `GUESTS_PER_LINK`, for one user.
pub const GUESTS_PER_USER: usize = 16;
/// Bytes that are buffered between a guest and its own cluster, in each direction, in addition to
/// the buffers of the two connections.
pub const COPY_BUFFER: usize = 16 * 1024;
/// How long a device's certificate for other clusters is valid.
pub const CERTIFICATE_TIME: Duration = Duration::from_secs(30 * 86_400);
/// A device requests a new certificate when its own is valid for less than this.
pub const CERTIFICATE_RENEW: Duration = Duration::from_secs(23 * 86_400);
/// How long a server without a leader lets users read. It misses revocations and deletions, so this
/// bounds their delay; it is long enough to repair a cluster.
pub const READING_WITHOUT_LEADER: Duration = Duration::from_secs(24 * 3600);
/// An idle log gets an empty entry after this time, so that its time shows when it had a leader.
pub const IDLE_LOG: Duration = Duration::from_secs(600);
/// Commands that may wait at the leader for a log entry.
pub const PROPOSALS: usize = 4096;
/// Bytes of the waiting commands.
pub const PROPOSAL_BYTES: usize = 16 * 1024 * 1024;

/// Bytes that an entry counts towards the next snapshot in addition to its payload: several times
/// the memory that it uses until it is purged (about 450 bytes). So one-message entries trigger a
/// snapshot about every 20,000 entries, before they use tens of MiB.
pub const LOG_ENTRY_COST: u64 = 3_000;
/// Bytes of one file of the log. The entries of the newest file stay in memory, so this bounds
/// memory as well.
pub const LOG_FILE_BYTES: usize = 8 * 1024 * 1024;
/// Log bytes after which the next snapshot is built.
pub const SNAPSHOT_LOG_BYTES: u64 = 64 * 1024 * 1024;

/// The embedded store writes committed rows to its tables this long after its last write. So rows
/// that every entry changes are written only once.
pub const WRITE_BUFFER_INTERVAL: Duration = Duration::from_millis(20);
/// Bytes of committed rows that the embedded store writes without waiting for that pause.
pub const WRITE_BUFFER_STEP: usize = 1024 * 1024;
/// The tables' journal is synced after this many bytes. Syncing megabytes at once would also delay
/// the log, which is on the same disk.
pub const WRITE_BUFFER_SYNC: usize = 256 * 1024;
/// Bytes of rows that may wait while others are written. Beyond this the next commit waits.
pub const WRITE_BUFFER_BYTES: usize = 8 * 1024 * 1024;

/// Deadline of one request to a database. After it the request is repeated.
pub const STORE_ATTEMPT: Duration = Duration::from_secs(2);
/// A database that gives no clear answer for this long is unavailable.
pub const STORE_TIMEOUT: Duration = Duration::from_secs(5);
/// How often a process renews its ownership of a database.
pub const STORE_LEASE_RENEWAL: Duration = Duration::from_millis(500);
/// Ownership lease, counted from the last successful renewal request. Longer than
/// `STORE_LEASE_RENEWAL` and the slowest answer together.
pub const STORE_LEASE: Duration = Duration::from_secs(3);
/// An owner that is silent for this long may be replaced. Longer than `STORE_LEASE`, so that the
/// old owner has stopped answering. The new one's connections replace its own.
pub const STORE_CLAIM_WATCH: Duration = Duration::from_secs(5);
/// Pause between two flushes of the state to a database, unless a caller waits for the flush.
pub const STORE_FLUSH_PAUSE: Duration = Duration::from_millis(20);
/// Log writes that may wait for a database.
pub const STORE_QUEUE: usize = 4096;
/// Log entries that are written to a database together.
pub const STORE_GROUP: usize = 1024;
/// Bytes of entries that are written to a database together, unless one entry alone is larger.
pub const STORE_GROUP_BYTES: usize = 8 * 1024 * 1024;
/// Bytes of the newest log entries kept in memory beside a database.
pub const STORE_LOG_CACHE: usize = 16 * 1024 * 1024;
/// Applied entries that a database has not stored yet. Beyond this the next entry waits.
pub const STORE_BACKLOG: usize = 2048;
/// Bytes of the rows of these entries.
pub const STORE_BACKLOG_BYTES: usize = 16 * 1024 * 1024;

/// Sessions per server, logged in or not.
pub const SESSIONS: usize = 20_000;
/// Those among them that are logged in as one user.
pub const USER_SESSIONS: usize = SESSIONS / 10;
/// Pending logins per server.
pub const PENDING_LOGINS: usize = 512;
/// Pending logins from one IPv4 address or one IPv6 /64. Many users may share an address. Eight
/// addresses can use up `PENDING_LOGINS`.
pub const PENDING_LOGINS_PER_ADDRESS: usize = 64;
/// Connections that wait for one of these pending logins to end, before their handshake.
pub const QUEUED_LOGINS: usize = 4096;
/// How long they wait. A client gives up after 2 s, in which its handshake must end, too.
pub const LOGIN_QUEUE_TIME: Duration = Duration::from_millis(1400);
/// How much longer those wait whose client has said that it is patient.
pub const PATIENT_QUEUE_TIME: Duration = Duration::from_secs(20);
/// Connections of browsers that fetch the page's files or have not logged in, per server.
pub const WEB_CONNECTIONS: usize = 4096;
/// Those from one address. A first visit opens seven, and an office has a few hundred people.
pub const WEB_CONNECTIONS_PER_ADDRESS: usize = WEB_CONNECTIONS / 2;
/// Connections over the limit that get an answer that asks them to retry. Few, because each costs a
/// handshake while the server is already full. Further ones are closed without an answer.
pub const REJECTED_CONNECTIONS: usize = 16;
/// Events that may wait for one session. Beyond this the session catches up from the store.
pub const SESSION_EVENTS: usize = 64;
/// Renames that may wait for one IRC client. They cannot be read from the state later.
pub const SESSION_RENAMES: usize = 1024;
/// Bytes that may wait for one client's socket. Beyond this nothing more is encoded or read for the
/// client. Small, because a client that has stopped reading costs this much, in addition to one
/// page of history. For clients that read, the kernel holds more than this in transit anyway.
pub const SESSION_OUT_BYTES: usize = 64 * 1024;
/// Deadline for hello, login and registration together.
pub const LOGIN_TIME: Duration = Duration::from_secs(10);
/// The part of that time within which the client must identify itself. Until then the server only
/// waits for it.
pub const LOGIN_STEP_TIME: Duration = Duration::from_secs(5);
/// A frame from a client must be complete this long after its first byte. In a long frame, the
/// bytes must not pause for longer than this.
pub const FRAME_TIME: Duration = Duration::from_secs(10);
/// A frame of more than this many bytes is long and has more time, for slow connections.
pub const FRAME_LONG: usize = 64 * 1024;
/// A long frame must be complete this long after its first byte.
pub const FRAME_TIME_LONG: Duration = Duration::from_secs(30);
/// A client that sends nothing for this long is disconnected. Clients ping every 15 s.
pub const CLIENT_SILENCE: Duration = Duration::from_secs(60);
/// How often a browser gets an empty message, which it answers with a ping. The timers of a hidden
/// tab run only once a minute.
pub const WEB_NUDGE: Duration = Duration::from_secs(15);
/// Addresses of the page that one server may have. A page tries all those of all servers.
pub const WEB_URLS: usize = 8;
/// Maximum size of a browser's WebSocket message, which is read as a whole even before the login.
pub const WEB_MESSAGE: usize = 16 * 1024;
/// A client that reads nothing for this long, although data waits for it, is disconnected.
pub const CLIENT_WRITE_TIMEOUT: Duration = Duration::from_secs(120);

/// A client whose buffer stays full for this long is disconnected, even if it reads a byte now and
/// then.
pub const CLIENT_SLOW: Duration = Duration::from_secs(600);

/// A connection between servers that is silent for this long is dead. A long, lossy or loaded line
/// gets more time.
pub const PEER_SILENCE: Duration = Duration::from_millis(1200);
/// Payload of one frame between servers, in bytes: the most that a heartbeat may have to wait for.
pub const PEER_FRAGMENT: usize = 32 * 1024;
/// The same while a round trip takes longer than `PEER_SLOW_ROUND_TRIP`, and the most that may wait
/// unsent in the kernel. With 2 % loss, such a connection carries only about 50 KB a second.
pub const PEER_SMALL_FRAGMENT: usize = 4 * 1024;
pub const PEER_SLOW_ROUND_TRIP: Duration = Duration::from_millis(40);
/// Lane credit that each fragment costs in addition to its payload, in bytes. So messages without
/// payload are bounded, too.
pub const PEER_FRAGMENT_COST: usize = 128;
/// Credit of the control lane, in bytes and per direction. Its messages are small.
pub const PEER_CONTROL_BYTES: usize = 512 * 1024;
/// Credit of every other lane between servers, in bytes and per direction: one message of the
/// greatest length and the cost of its fragments. The send queue has the same limit.
pub const PEER_LANE_BYTES: usize =
    MESSAGE_PEER + (MESSAGE_PEER / PEER_FRAGMENT + 1) * PEER_FRAGMENT_COST;
/// Messages of one kind in the control lane that are handled at once for one server.
pub const PEER_CONTROL_HANDLERS: usize = 32;
/// Messages with log entries that are in flight to one server. While its disk syncs, the next ones
/// arrive, and with them the commit index.
pub const PEER_APPENDS: usize = 4;
/// Calls to one server that may wait for their answer.
pub const PEER_CALLS: usize = 4096;
/// Unauthenticated connections to the port for servers.
pub const UNKNOWN_PEERS: usize = 64;
/// Unauthenticated connections to that port from one address: enough for nine servers behind one
/// address, and some more.
pub const UNKNOWN_PEERS_PER_ADDRESS: usize = 16;
/// Unauthenticated connections to that port are logged at most this often.
pub const UNKNOWN_PEERS_LOG: Duration = Duration::from_secs(5);
/// Interval of pings, so that no live connection is silent.
pub const PEER_PING: Duration = Duration::from_millis(300);
/// While a server that was dialled does not answer, another attempt begins after this time. With
/// `PEER_BACKOFF_MAX` it is less than 1 s, so that a path that works again is used within that time.
pub const PEER_REDIAL: Duration = Duration::from_millis(550);
/// The host name of an unreachable server is looked up again after this time.
pub const PEER_LOOKUP_INTERVAL: Duration = Duration::from_secs(1);
/// A look-up of a host name that takes longer is logged as a warning.
pub const PEER_LOOKUP_SLOW: Duration = Duration::from_secs(1);
/// A server that waits for one with a lower node ID to dial it announces its address this often.
pub const PEER_ANNOUNCE_INTERVAL: Duration = Duration::from_secs(2);
/// Deadline for the handshake between two servers, which takes three round trips.
pub const PEER_HELLO: Duration = Duration::from_secs(3);
/// The shortest wait before a server is dialled again.
pub const PEER_BACKOFF_MIN: Duration = Duration::from_millis(50);
/// The longest wait before a server is dialled again.
pub const PEER_BACKOFF_MAX: Duration = Duration::from_millis(400);
/// The kernel closes a connection to another server if data stays unacknowledged for this long.
pub const PEER_TCP_USER_TIMEOUT: Duration = Duration::from_secs(10);
/// The shortest wait before a store that did not answer is reopened. It doubles each time, up to
/// `REOPEN_MAX`.
pub const REOPEN_MIN: Duration = Duration::from_millis(200);
/// The longest wait before a store that did not answer is reopened.
pub const REOPEN_MAX: Duration = Duration::from_secs(2);
/// Highest node ID in `nodes.conf`. Raft IDs are node IDs plus thousands.
pub const MAX_NODE_ID: u32 = 999;
/// Deadline for an orderly shutdown of a server, unless its settings say otherwise.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(30);
/// Days for which a server's log files are kept, unless its settings say otherwise.
pub const LOG_FILES: usize = 14;
/// How often a server checks whether its key was renewed.
pub const KEYS_POLL_INTERVAL: Duration = Duration::from_secs(10);
/// How often a running node reports that its Raft loop still responds.
pub const LIVENESS_INTERVAL: Duration = Duration::from_millis(500);
/// Servers in a cluster.
pub const NODES: usize = 9;
/// Size of a discovery question, in bytes. It is padded, because no answer is longer than its
/// question.
pub const QUESTION_BYTES: usize = 1024;
/// Discovery questions with fewer bytes get no answer.
pub const DISCOVERY_MIN_BYTES: usize = 512;

/// Bytes of pushed data that may wait for one session. Beyond this the session reads it from the
/// store.
pub const SESSION_QUEUE_BYTES: usize = 256 * 1024;
/// Bytes of one page of history read for a session (at least one value).
pub const PAGE_BYTES: usize = 128 * 1024;
/// Missed messages that are pushed to an interactive client, over all its conversations. The server
/// skips older ones, but never the last message of a conversation.
pub const CATCH_UP_MESSAGES: u64 = 200;
/// Bytes of those messages: a third of a second at 1.6 Mbit/s.
pub const CATCH_UP_BYTES: usize = 64 * 1024;
/// Bytes that the kernel may hold unsent for a client. New messages cannot overtake them.
pub const CLIENT_UNSENT_BYTES: u32 = 64 * 1024;
/// Later reactions that come with a page of history. With the longest names they fill half a frame.
pub const PAGE_REACTIONS: usize = 2048;
/// Conversations that are sent to a client in one frame.
pub const CONVERSATIONS_PER_FRAME: usize = 64;
/// Users that one command adds. Each gets a note in the default rooms, so they fit into
/// [`ENTRY_MESSAGES`].
pub const ADDED_USERS: usize = 500;
/// Digests in an account's identity: enough for the IDs of two directories, an address and names.
pub const IDENTITY_DIGESTS: usize = 8;
/// Bytes of each, so that [`ADDED_USERS`] with their identities fit into a log entry.
pub const IDENTITY_DIGEST_BYTES: usize = 32;
/// Unused invitations. Bounded, because they are in a row that every log entry writes.
pub const INVITATIONS: usize = 64;
/// The longest time for which an invitation is valid.
pub const INVITATION_TIME: Duration = Duration::from_secs(365 * 86_400);
/// How long the link for a new device is valid. It stays on a screen, and replaces the password.
pub const DEVICE_LINK_TIME: Duration = Duration::from_secs(10 * 60);
/// Bytes of the page's URL in such a link: the longest DNS name, with a scheme and a port.
pub const DEVICE_LINK_URL_BYTES: usize = 300;
/// New devices of which a user is told at a time.
pub const NEW_DEVICES_LISTED: usize = 100;
/// Devices that are listed for a user: the newest ones, and current ones before revoked ones. A
/// frame could hold more.
pub const DEVICES_LISTED: usize = 1024;
/// Members of one room.
pub const ROOM_MEMBERS: usize = 10_000;
/// Rows of members in all rooms together: about 170 MB of memory.
pub const ROOM_ROWS: usize = 1_000_000;
/// Rows of [`ROOM_ROWS`] that one user adds by inviting or banning people who then do not join.
pub(crate) const USER_ADDED_ROWS: usize = ROOM_ROWS / 20;
/// Rooms that have not ended, including archived ones.
pub const ROOMS: usize = 100_000;
/// Those among them that one user has created.
pub const USER_ROOMS: usize = ROOMS / 20;
/// Ended rooms of one user whose rows are kept. Beyond this, the user's next room takes the place of
/// the oldest: so many rooms later, no client still writes to that one.
pub(crate) const USER_ENDED_ROOMS: usize = 1_000;
/// Former names of a room or a user. Few, because each entry with a message writes its room's row.
pub(crate) const FORMER_NAMES: usize = 8;
/// Rooms that two clusters share, in each direction.
pub(crate) const LINK_ROOMS: usize = 1_000;
/// Those among them that one user has created.
pub(crate) const USER_LINK_ROOMS: usize = LINK_ROOMS / 4;
/// Copies of one other cluster's rooms, including ended ones: a copy stays, with its history, when
/// its room is no longer shared.
pub(crate) const LINK_ROOMS_EVER: usize = 10_000;
/// Users of other clusters can join while there are fewer rows of members than this: the rest of
/// [`ROOM_ROWS`] is for users of this cluster.
pub(crate) const GUEST_ROWS: usize = ROOM_ROWS / 2;
/// Ranges of one device's messages for other clusters' rooms that are pending or were refused
/// there; a refusal may add one more. Bounded, because they are in a row that each of the device's
/// messages writes.
pub(crate) const UNPLACED: usize = 64;
/// How long a command waits for the cluster that owns a room to confirm a deletion. Outlasts an
/// election there.
pub const OWNER_ANSWER_TIME: Duration = Duration::from_secs(10);
/// Rooms that new users join automatically.
pub const DEFAULT_ROOMS: usize = 16;
/// Bytes of a room's topic. Bounded, because each log entry with a message writes the room's row.
pub const TOPIC_BYTES: usize = 400;
/// Boundaries of runs of notes that a room's row remembers, two per run. Unread counts are exact
/// while at most half this many runs of notes interrupt the unread messages.
pub(crate) const ROOM_NOTES: usize = 32;
/// Unread mentions that a room's description counts, and users that one message can mention.
pub const ROOM_MENTIONS: usize = 16;
/// Mentions of a member that their row remembers, also read ones, and as many of everybody in the
/// room's row. Each read marker writes the member's row.
pub const KEPT_MENTIONS: usize = 50;
/// The row remembers up to this many mentions while they are unread.
pub const UNREAD_MENTIONS: usize = 500;
/// Mentions that a message's metadata lists.
pub const MENTION_SPANS: usize = 64;
/// Threads that a member's row lists as followed, and as many unfollowed ones.
pub const FOLLOWED_THREADS: usize = 128;
/// Earlier writers in a thread that a reply names, the most recent ones.
pub const THREAD_WRITERS: usize = 200;
/// Replies that one request reads, in one thread or in all that it counts.
pub const THREAD_REPLIES: usize = 50_000;
/// An invitation includes the mentions of the invitee within this time before it. It is short,
/// because the invitee can then read the later messages too.
pub const INVITATION_PROMPT_MS: u64 = 15 * 60 * 1000;
/// A message that reaches the log this long after it was written stores both times.
pub const DELAYED_MS: u64 = 60 * 1000;
/// Ranges of deleted messages that a room's row remembers. Older ones count as unread again.
pub const ROOM_DELETED: usize = 64;
/// Conversations in which a client looks for the message of a link. Each costs a request.
pub const MESSAGE_LINK_LOOKUPS: usize = 256;
/// Pinned messages of a room. Each log entry with a message writes the room's row.
pub const ROOM_PINS: usize = 20;
/// Conversations in which one user has marked messages as unread. They are in the user's row.
pub(crate) const UNREAD_MARKS: usize = 256;
/// Favourite conversations of one user. They are in the user's row.
pub const FAVOURITES: usize = 100;
/// Requests that a user's row remembers, so that a delayed duplicate undoes no later one: twice as
/// many as one session can have open.
pub(crate) const PROFILE_CHANGES: usize = 2 * REQUESTS;
/// Users that are scanned for one frame of the directory.
pub const DIRECTORY_PAGE: usize = 500;
/// In rooms with at most this many members, everybody may use `@all`, and all members see how far
/// the others have read.
pub const ROOM_SHARED_MARKERS: usize = 20;
/// Unread messages of a room that are pushed at login. Clients fetch earlier ones on demand.
pub const ROOM_BACKLOG: u64 = 200;
/// Rooms or members in one page of a list.
pub const ROOM_PAGE: usize = 500;

/// Devices of one user that get push. Each costs a request for every mention.
pub const SUBSCRIPTIONS: usize = 10;
/// Replaced push keys that subscriptions still use. They are in the cluster's row.
pub const OLD_PUSH_KEYS: usize = 4;
/// Length of an endpoint's URL, which is in its device's row.
pub const ENDPOINT_BYTES: usize = 2048;
/// Length of an endpoint's access token, and of its page's origin, which is in every push.
pub const ENDPOINT_FIELD_BYTES: usize = 300;
/// The pause between two pushes for one conversation, since iPhones do not merge them.
pub const PUSH_GAP_MS: u64 = 30_000;
/// The time in which the daily limits count.
pub const RINGING_WINDOW_MS: u64 = 86_400_000;
/// How long after a restore or a recovery logins are told of its effects: a weekend and a day.
pub(crate) const RESTORE_NOTICE_MS: u64 = 3 * 24 * 60 * 60 * 1000;
/// How often an urgent message rings.
pub const URGENT_ROUNDS: u32 = 15;
/// People whom one urgent message calls. Each answer writes them all.
pub const URGENT_RECIPIENTS: usize = 2000;
/// Open urgent messages of one sender.
pub const OPEN_URGENT: usize = 3;
/// Urgent messages of one sender in a day. The sender's row keeps as many.
pub const DAILY_URGENT: usize = 20;
/// Open urgent messages in one room, without alerts. Each member gets all of them with every change.
pub const ROOM_URGENT: usize = 16;
/// Ended urgent messages of a conversation whose answers clients still get.
pub const ENDED_URGENT: usize = 8;
/// How long a webhook request waits for its post. Outlasts an election, and is shorter than the
/// timeouts of senders.
pub const HOOK_COMMIT_TIME: Duration = Duration::from_secs(5);
/// Firing alerts that one webhook tracks. Each request rewrites the row that holds them.
pub const FIRING_ALERTS: usize = 2048;
/// Terms of one alert's description that are compared. Enough for a list of 200 hosts.
pub const ALERT_TERMS: usize = 256;
/// Terms of all descriptions in one request or one webhook's row, which each post writes.
pub const FIRING_TERMS: usize = 32_768;
/// A falling count, as in `[FIRING:2]`, is a partial recovery for this long after its group has paged.
/// Later it pages: a sender that reports no recoveries may have begun a new incident.
pub const COUNTED_RECOVERY_MS: u64 = 3_600_000;
/// A recovery with unlisted alerts is deduplicated for this long, which covers a retry in a failover.
pub const RECOVERY_COPY_MS: u64 = 10_000;
/// Open urgent messages of one webhook. Further alerts are merged into the newest.
pub const OPEN_ALERTS: usize = 8;
/// Open urgent messages up to which a response to a merged message separates it from the others.
pub(crate) const SEPARATED_ALERTS: usize = 24;
/// Length of a field's path, or of a state's value, in a webhook's settings.
pub const ALERT_FIELD_BYTES: usize = 256;
/// Values of a webhook's state field that end an alert.
pub const RESOLVED_VALUES: usize = 16;
/// Owners of a room who stand in for a webhook's unreachable recipients.
pub(crate) const FALLBACK_OWNERS: usize = 16;
/// Urgent messages of a conversation that a client gets at a time.
pub(crate) const LISTED_URGENT: usize = 64;
/// Names that a client gets with all urgent messages of a conversation, which must fit into a frame.
pub const LISTED_NAMES: usize = 2400;
/// Names of one urgent message that those get who neither sent it nor moderate its room. Otherwise
/// the traffic would be quadratic in the number of recipients.
pub const BYSTANDER_NAMES: usize = 100;
/// Names that an urgent message's record lists as excluded. It counts the rest.
pub(crate) const EXCLUDED_NAMES: usize = 100;
/// Enough for `name@cluster`.
pub(crate) const EXCLUDED_NAME_BYTES: usize = 65;
/// Names in one message that apply writes.
pub(crate) const NOTE_NAMES: usize = 100;
/// Up to this many recipients, each acknowledgement enters the history at once.
pub(crate) const PROMPT_ACKNOWLEDGEMENTS: usize = 20;
/// Urgent messages that one `ack all` covers. Its author is told how many are left.
pub(crate) const ACKNOWLEDGED_AT_ONCE: usize = 32;
/// Nobody reads a page and types a response to it in less time.
pub(crate) const REACTION_TIME_MS: u64 = 3_000;
/// For this long after a page has ended, a user who is typing a response may not have noticed.
pub(crate) const CROSSED_RESPONSE_MS: u64 = 10_000;
/// For this long after a page has ended, a response may still be meant for it.
pub(crate) const LATE_RESPONSE_MS: u64 = 120_000;
/// Pushes that wait in a subscription's row. Pages are not among them.
pub(crate) const QUEUED_PUSHES: usize = 64;
/// A message's metadata lists this many alerts and labels, and more in proportion to its text.
pub(crate) const METADATA_ITEMS: usize = 4;
pub(crate) const BYTES_PER_METADATA_ITEM: usize = 24;
/// Teams of a cluster. They share one row.
pub const TEAMS: usize = 100;
/// Members of a team. A mention of the team writes the row of each.
pub const TEAM_MEMBERS: usize = 50;
/// Conversations that one user has muted.
pub const MUTES: usize = 500;
/// The end of a mute without a time limit: the start of the year 9999.
pub const FOREVER_MS: u64 = 253_370_764_800_000;

/// Appends an item, and forgets the oldest ones beyond `most`.
pub(crate) fn push<T>(list: &mut Vec<T>, item: T, most: usize) {
    list.push(item);
    list.drain(..list.len().saturating_sub(most));
}

/// Searches that run at a time on a server. Each has up to two threads of low priority, which share
/// the processor's cores with all others.
pub const SEARCHES: usize = 4;
/// Those among them that are one user's. A search that was replaced counts until it has stopped.
pub const USER_SEARCHES: usize = SEARCHES - 1;
/// Messages that a search returns. People look for a few, and narrow the search if there are more.
/// They are buffered until no newer match can be found: at most 16 MB.
pub const SEARCH_RESULTS: usize = 1000;
/// Words of a search.
pub const SEARCH_WORDS: usize = 16;
/// Bytes of the words and names of a search: several times the longest realistic query.
pub const SEARCH_BYTES: usize = 4 * 1024;
/// Messages in the first step of a search through a conversation. Few, so that the first results
/// come at once. Each further step has four times as many, up to `SEARCH_STEP`.
pub const SEARCH_FIRST_STEP: u64 = 256;
/// Messages in one step of a search. Between two steps a search notices that it was stopped, and
/// that the user may no longer read the conversation.
pub const SEARCH_STEP: u64 = 131_072;
/// Messages in one step while new messages flow: about one read from the disk.
pub const SEARCH_SHORT_STEP: u64 = 4096;
/// Bytes of results that one step returns. A step with more is cut, and the next one continues
/// there.
pub const SEARCH_STEP_BYTES: usize = 1024 * 1024;
/// Bytes of results in one frame, unless one message alone is larger.
pub const SEARCH_FRAME: usize = 64 * 1024;
/// A search reports its progress at most this often.
pub const SEARCH_PROGRESS: Duration = Duration::from_millis(200);
/// Minimum interval between presence updates (who is online, who is writing) to a client or another
/// server.
pub const PRESENCE_INTERVAL: Duration = Duration::from_secs(1);
/// Users in one presence update. The rest follow in later ones.
pub const PRESENCE_USERS: usize = 4096;
/// Writing users in one presence update. Others are left out.
pub const PRESENCE_WRITERS: usize = 256;
/// Without changes, servers compare their presence checksums this often, in case an update was
/// lost.
pub const PRESENCE_CHECK: Duration = Duration::from_secs(10);
/// Users stay online for this long after their last connection or its server has ended, because
/// most connect again at once.
pub const PRESENCE_LINGER: Duration = Duration::from_secs(10);
/// How long a user is shown as writing after a report. Twice `WRITING_INTERVAL`, so that one report
/// may be late.
pub const WRITING_TIME: Duration = Duration::from_secs(6);
/// A client reports at most this often that its user is writing.
pub const WRITING_INTERVAL: Duration = Duration::from_secs(3);
/// The online members of a larger room are counted at most this often, because each count goes to
/// all members.
pub const ROOM_ONLINE_INTERVAL: Duration = Duration::from_secs(10);
/// Users of another cluster that are known to be online.
pub const LINK_PRESENCE: usize = 1024;
/// Users of another cluster whose conversations are searched for local contacts, whose presence
/// that cluster may see.
pub const LINK_CONTACTS: usize = 4096;
/// Users of another cluster stay online for this long after its last report: several pulls.
pub const LINK_PRESENCE_TIME: Duration = Duration::from_secs(15);
/// Presence updates from other servers that may wait to be handled. Others are dropped, and sent
/// again after the next comparison.
pub const PRESENCE_QUEUE: usize = 64;
/// Unanswered requests of one session.
pub const REQUESTS: usize = 8;
/// Bytes of message bodies that all sessions of a server hold until they are committed.
pub const PENDING_BYTES: usize = 128 * 1024 * 1024;
/// Those among them that are one user's.
pub const USER_PENDING_BYTES: usize = PENDING_BYTES / 4;
/// Passwords that wait to be hashed. One is hashed at a time, which takes about 30 ms.
pub const PASSWORDS: usize = 512;
/// Waiting passwords from one IPv4 address or one IPv6 /64: those of an office.
pub const PASSWORDS_PER_ADDRESS: usize = PASSWORDS / 2;
/// Added to `LOGIN_TIME` for a login with a password: the time of a full queue.
pub const PASSWORD_QUEUE_TIME: Duration = Duration::from_secs(20);
/// Longest password, in bytes.
pub const PASSWORD_BYTES: usize = 1024;
/// The most that the minimum length of passwords can be set to, in characters. The passwords that
/// admin commands generate have this length in all versions, so they are always accepted.
pub const MIN_PASSWORD_CHARS: u32 = 29;
/// Recovery codes that come with a second factor.
pub const RECOVERY_CODES: usize = 10;
/// Wrong codes of a second factor before the first delay: people mistype.
pub const FREE_CODES: u32 = 5;
/// The delay after the last of them. Each further wrong code doubles it.
pub const FIRST_CODE_DELAY_MS: u64 = 30_000;
/// The longest delay. Three of a million codes are valid at a time, so guessing for a month at this
/// rate succeeds with a chance of 0.2 %.
pub const MAX_CODE_DELAY_MS: u64 = 3_600_000;
/// How long a device may repeat its login with the same code, in case the answer was lost. After a
/// recovery code, it may also replace the factor for this long.
pub const CODE_RETRY_MS: u64 = 600_000;
/// Devices that a first login adds besides its own, for commands that run beside the chat. They need
/// no code of their own.
pub const SPARE_DEVICES: usize = 2;
/// Pairs of name and address whose failed logins are remembered.
pub const FAILED_LOGINS: usize = 4096;
/// Read markers in one frame of a client: several times what a well-behaved client sends at once.
pub const MARKS_PER_FRAME: usize = 4096;
/// Servers, events and similar items in one frame of a server.
pub const STATUS_ITEMS: usize = 1024;
/// Runs of messages, read markers and similar items in one frame of a server. Four times what a
/// page of history can hold.
pub const RUNS_PER_FRAME: usize = 8192;
/// Messages in one frame of a server. A page of the shortest messages reaches two thirds of this.
pub const BODIES_PER_FRAME: usize = 32_768;
/// Positions (one for each group of conversations) that a client names in `Resume`.
pub const CLIENT_POSITIONS: usize = 1024;
/// Read markers on a server that are not applied yet. Further ones are dropped.
pub const MARKS: usize = 65_536;
/// Read markers in one command.
pub const MARKS_PER_COMMAND: usize = 1024;
/// Read markers are replicated at most this often.
pub const MARKS_INTERVAL: Duration = Duration::from_millis(200);
/// Messages without an outcome in a client's outbox. If there are more, `send` waits.
pub const OUTBOX_MESSAGES: u64 = 16_384;
/// Bytes of the bodies of these messages.
pub const OUTBOX_BYTES: usize = 16 * 1024 * 1024;
/// An outbox file is rewritten when it has more bytes than this and most of its messages are done.
pub const OUTBOX_FILE: u64 = 4 * 1024 * 1024;
/// Events of a client that the application has not received yet. If there are more, the client
/// stops reading its socket.
pub const CLIENT_EVENTS: usize = 1024;
/// Bytes of messages in those events.
pub const CLIENT_EVENT_BYTES: usize = 4 * 1024 * 1024;
/// Requests of a client (history, look-ups) that may wait for their answer.
pub const CLIENT_REQUESTS: usize = 64;
/// Bytes of messages that a client holds back because an earlier one of their conversation is
/// missing.
pub const CLIENT_REORDER_BYTES: usize = 1024 * 1024;
/// Conversations that a client lists in `Resume`. A frame cannot hold more.
pub const RESUME_CONVERSATIONS: usize = 16_384;
/// Messages of each conversation in the terminal client's offline cache.
pub const CACHED_MESSAGES: u64 = 100;
/// Messages that a client requests in one `Fetch`.
pub const FETCH_MESSAGES: u64 = 512;
/// Devices of one user on one machine, for processes that chat at the same time.
pub const DEVICES: u32 = 64;
/// Redirects in a row that a client follows before it backs off.
pub const REDIRECTS: u32 = 5;
/// Round trips that differ by no more than this count as equal: the zones of one region do.
pub const NEAR_MARGIN: Duration = Duration::from_millis(5);

/// Worker threads of the runtime. A machine with fewer cores has fewer, and a server leaves one core
/// to consensus.
pub const WORKERS: usize = 4;
/// Threads for blocking calls: disk, name resolution, standard input.
pub const BLOCKING_THREADS: usize = 16;
/// Texts that wait between the chat screen and the outbox, and answers that wait for the screen.
pub const UI_WAITING: usize = 64;
/// Events of the client or the terminal that a screen handles before it is drawn again.
pub const UI_BATCH: usize = 512;

/// HTTP connections of probes and administrators that are served at once.
pub const ADMIN_CONNECTIONS: usize = 32;
/// Deadline for the head of an HTTP request.
pub const ADMIN_HEADER: Duration = Duration::from_secs(5);
/// An HTTP connection is closed after this time, or after the long command that it runs then.
pub const ADMIN_TIME: Duration = Duration::from_secs(120);
/// Largest body of an HTTP request, in bytes.
pub const ADMIN_BODY: usize = 16 * 1024;
/// The same for a request that adds up to [`ADDED_USERS`].
pub const ADDED_USERS_BODY: usize = 256 * 1024;
/// Deadline for each server's status when an admin request asks all of them.
pub const ADMIN_STATUS_TIMEOUT: Duration = Duration::from_millis(900);
/// How often the metrics recorder drains its histogram samples.
pub const METRICS_UPKEEP: Duration = Duration::from_secs(5);

/// Default of `audit_days`: long enough for a post-mortem that begins late.
pub const AUDIT_DAYS: u32 = 30;

/// Default number of servers that hold each part of the history: two disks may be lost.
pub const COPIES: u32 = 3;
/// Largest `capacity`. Finer ratios would not change how the 256 slots are shared.
pub const MAX_CAPACITY: u32 = 1000;
/// Default time for which a server is down before others take over its history: longer than a
/// reboot.
pub const REPAIR_AFTER: Duration = Duration::from_secs(600);
/// Default rate at which a server copies history, in bytes per second: a small part of a disk or a
/// gigabit network.
pub const MOVE_RATE: u64 = 8 << 20;
