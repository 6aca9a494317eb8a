//! Client library for the rustchat protocol. The chat screen, `--send`, `--tail`, the benchmark and
//! the tests use it.
//!
//! [`Client::start`] takes a [`ClientConfig`] and returns the client together with a channel of
//! [`ClientEvent`]s.

pub mod device;
pub mod key;
pub mod outbox;
pub mod security;
pub mod session;
pub mod status;

mod backoff;
mod connecting;
mod driver;
mod event_queue;
pub mod export;
mod guest_access;
mod handle;
mod inbox;
mod journal;
mod keepalive;
mod live;
mod log_places;
mod login;
mod marks;
mod options;
mod outbox_file;
mod presence;
mod reachability;
mod recent;
mod requests;
mod search;
mod send_queue;
mod sends;
mod server_finder;
mod server_selector;
mod unsent;
mod unsent_file;
mod waiting;

#[cfg(test)]
mod tests;

pub use handle::Saved;
pub use handle::{Client, Search, SearchError};
pub use options::StartOptions;
pub use presence::{Presence, PresenceSettings};
pub use requests::{NewPassword, SearchPart};
pub use rustchat_net::{dial, dns as names};
pub use rustchat_wire::message::{
    ClusterState, ConversationInfo, DeviceInfo, MarkEntry, Member, ServerAddress, Status,
};
pub use search::point_in_time;
pub use search::{QueryError, SearchQuery};
pub use server_finder::stand_in;
pub use waiting::{LocalId, Recipient, WaitingMessage, WaitingState, Withdrawal};

use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::message::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_net::tls::Fingerprint;
use security::Security;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;

/// How a client finds its cluster.
#[derive(Clone, Debug, Default)]
pub struct Finding {
    /// Server addresses (`host:port`, `--server`). If empty, the client asks the network by UDP.
    pub servers: Vec<String>,
    /// The cluster to use (`--cluster`), by name or ID.
    pub cluster: Option<String>,
    /// Name of the user's home cluster, where they are registered. If set, the client may connect
    /// as a guest of another cluster.
    pub home: Option<String>,
    /// UDP port for discovery.
    pub discovery_port: u16,
    /// Addresses to send discovery requests to. Empty means the broadcast addresses of all
    /// interfaces.
    pub ask: Vec<std::net::SocketAddr>,
    /// TLS settings, and which clusters to trust.
    pub security: Security,
    /// Local address to connect from; `None` lets the system choose.
    pub from: Option<IpAddr>,
}

/// The user and their credentials.
#[derive(Clone)]
pub struct Account {
    /// User name in its folded form.
    pub name: String,
    /// Needed if the device has no token.
    pub password: Option<String>,
    /// Register the user if it is new.
    pub register: bool,
    /// Invitation code, for servers that require one from new users.
    pub invite: Option<String>,
}

/// Configuration of a [`Client`].
#[derive(Clone)]
pub struct ClientConfig {
    /// How to find the cluster.
    pub finding: Finding,
    pub account: Account,
    /// The program's state directory, which holds the devices of each user ([`device`]). `None`
    /// uses an in-memory device (benchmarks, tests).
    pub state_dir: Option<PathBuf>,
    /// ID of the in-memory device if `state_dir` is `None`; random if not given. A given ID may
    /// have sent messages before, so the first message waits until a server has reported the last
    /// send number.
    pub device: Option<DeviceId>,
}

/// A server of another cluster that relays the connection to the user's home cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Via {
    /// Name of the other cluster.
    pub cluster: String,
    /// Node ID of the server in that cluster.
    pub seat: u32,
}

/// State of a client's connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Connection {
    /// Searching for the leader.
    Discovering,
    /// Connecting or logging in.
    Connecting {
        /// `host:port`.
        to: String,
    },
    /// Logged in; messages flow.
    Ready {
        /// `host:port` of the server.
        server: String,
        /// Node ID of the server.
        seat: u32,
        cluster: String,
        user: UserId,
        /// Set if the user is a guest: the server of another cluster that relays the connection.
        via: Option<Via>,
    },
    /// The other cluster cannot reach the guest's home cluster at the moment. The client retries.
    Away {
        /// Name of the home cluster.
        home: String,
        /// Name of the other cluster.
        via: String,
        /// Milliseconds until the next attempt.
        retry_ms: u64,
    },
    /// Disconnected. The client retries.
    Waiting {
        /// Milliseconds until the next attempt.
        retry_ms: u64,
        /// The reason, as text for people.
        why: String,
    },
    /// The client has given up, for example after a wrong password, a taken name or a wrong
    /// cluster.
    Failed(ClientError),
}

/// Why a client, or one of its requests, failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The server refused, and a retry would not help.
    #[error("{0}")]
    Refused(Refusal),
    /// The device has no valid token, and no password was given.
    #[error("this device is not logged in: a password is needed")]
    PasswordNeeded,
    /// Several clusters answered and none was chosen.
    #[error(
        "several clusters answer: {}; choose with --cluster NAME or --server HOST:PORT",
        .0.join(", ")
    )]
    ChooseCluster(Vec<String>),
    /// Several clusters with the same name but different keys answered.
    #[error(
        "several clusters are called {}: {}; choose with --fingerprint KEY or --server HOST:PORT",
        printable(.name),
        .keys.iter().map(|(key, server)| format!("{key} at {}", printable(server))).collect::<Vec<_>>().join(", ")
    )]
    ChooseKey {
        /// The name that they share.
        name: String,
        /// Each key, with the address of a server that uses it.
        keys: Vec<(Fingerprint, String)>,
    },
    /// A cluster on another machine whose key is unknown here. A person must compare its
    /// fingerprint. No credentials were sent.
    #[error(
        "the cluster at {server} is new here; its key is {key}. Compare it with the key that its \
         administrator sees in `rustchat keys show`, then add --fingerprint {key} (or --trust-new \
         to trust any key)"
    )]
    NewCluster {
        /// `host:port`.
        server: String,
        /// Fingerprint of the cluster's key.
        key: Fingerprint,
    },
    /// The cluster shows another key than the remembered one, possibly because of a man in the
    /// middle. No credentials were sent.
    #[error(
        "THE KEY HAS CHANGED at {server}: it is {found}, and was {expected}. Either somebody \
         intercepts the connection, or the cluster was set up again with new keys. Nothing was \
         sent to it. If you want another cluster: --fingerprint {found}. If the administrator \
         confirms the new key: rustchat keys forget {expected}"
    )]
    KeyChanged {
        /// `host:port`.
        server: String,
        /// The remembered key.
        expected: Fingerprint,
        /// The key that the server showed.
        found: Fingerprint,
    },
    /// A server without TLS claims to belong to a cluster whose key is remembered. No credentials
    /// were sent.
    #[error(
        "this server uses no TLS, but the cluster {} is known here by its key {expected}: start \
         without --insecure-plain. Nothing was sent to it. If the administrator confirms that the \
         cluster no longer uses TLS: rustchat keys forget {expected}",
        printable(.name)
    )]
    NoKey {
        /// Name of the cluster.
        name: String,
        /// The remembered key of the cluster.
        expected: Fingerprint,
    },
    /// Only another cluster answers, and this machine has no device certificate with which the user
    /// could be its guest.
    #[error(
        "the cluster {} does not answer, and no free device of {user} on this machine has its \
         certificate, which guests of other clusters need: log in to it once with --user {user} \
         --cluster {}; passwords are never sent to another cluster",
        printable(.home), printable(.home)
    )]
    NoCertificate {
        /// Name of the user.
        user: String,
        /// Name of the home cluster.
        home: String,
    },
    /// The other cluster or the user's home cluster refuses the guest, and a retry would not help.
    #[error("{} accepts no guest from {}: {}", printable(.via), printable(.home), printable(.why))]
    NoGuest {
        /// Name of the other cluster.
        via: String,
        /// Name of the home cluster.
        home: String,
        why: String,
    },
    /// The device is no longer logged in at its home cluster. The user must log in there directly,
    /// because passwords are never sent through another cluster.
    #[error(
        "this device is no longer logged in: log in to your own cluster once, with --cluster {}",
        printable(.home)
    )]
    GoHome {
        /// Name of the home cluster.
        home: String,
    },
    /// The state directory cannot be used.
    #[error("{0}")]
    State(String),
    #[error("the client is closed")]
    Closed,
    /// No answer in time; the outcome is unknown.
    #[error("no answer in time")]
    Timeout,
}

/// A user found by [`Client::lookup`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundUser {
    pub user: UserId,
    /// The user's name in its folded form.
    pub name: String,
    /// The direct conversation with this user, if there is one.
    pub conversation: Option<ConversationId>,
}

/// A message sent from this device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    /// Send number. Together with the device ID it identifies the message.
    pub number: u64,
    pub to: Target,
    pub body: Body,
}

/// Events of a client, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEvent {
    /// The state of the connection changed.
    Connection(Connection),
    /// State of the cluster and its leader, as the server sees it.
    Cluster(ClusterState),
    /// A new conversation, or the full state of a known one, as after a login.
    Conversation(ConversationInfo),
    /// Messages, each exactly once and without gaps within a conversation: first the unread ones,
    /// then live ones. Messages of this device appear here too, after `Committed`.
    Messages(Run),
    /// A message of this device is in the outbox. Also sent at start for messages of earlier
    /// processes.
    Queued(Outgoing),
    /// Messages of this device are committed.
    Committed {
        /// Send number of the first message.
        first_number: u64,
        count: u64,
        /// ID of the first message; the others have consecutive numbers.
        id: MessageId,
        /// The conversation that contains the messages.
        conversation: ConversationId,
        /// Sequence number of the first message in the conversation. 0 in a room of another
        /// cluster: that cluster orders the messages, which then appear as `Messages`.
        first_seq: u64,
        /// Time of the commit, in milliseconds of UNIX time.
        at_ms: u64,
    },
    /// A message of this device was refused permanently.
    Refused {
        /// Send number of the message.
        number: u64,
        refusal: Refusal,
    },
    /// The delivery and read markers of a user moved.
    Marked(MarkEntry),
    /// The cluster continued from an earlier state. Messages that were shown may be gone or
    /// replaced by others. Unread messages are sent again; the rest is in the history.
    Restored {
        /// True after a restore from a backup, false after a recovery from the data of one server.
        backup: bool,
        /// Time of the restore, in milliseconds of UNIX time. Messages with an earlier time come
        /// from the restored data.
        began_ms: u64,
        /// Sequence number up to which this device had printed messages, per conversation.
        had: BTreeMap<ConversationId, u64>,
    },
    /// The messages without an outcome got new send numbers. This is the full list.
    Renumbered(Vec<Outgoing>),
}
