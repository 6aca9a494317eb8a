//! A server's configuration, and why it may fail.

use crate::push::config::PushConfig;
use crate::web::config::WebConfig;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;
use rustchat_net::listener::ListenAddress;
use rustchat_net::security::Security;
use rustchat_net::tls::{PublicCertificate, TlsIdentity};
use rustchat_raft::{Founders, StartError, StopReason};
use rustchat_store::driver::DatabaseDriver;
use rustchat_store::{Store, StoreError};
use rustchat_wire::code::GatewayKind;
use rustchat_wire::message::ServerAddress;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// The store in which a server keeps its data.
#[derive(Clone)]
pub enum StoreSpec {
    /// In the data directory.
    Embedded,
    /// In the MongoDB database at this URL.
    Mongo { url: String, driver: &'static dyn DatabaseDriver },
    /// In a store that is already open. It is closed when the server stops.
    Open(Arc<dyn Store>),
}

#[derive(Clone)]
pub struct ServerConfig {
    pub cluster_name: String,
    /// The cluster's ID, if `nodes.conf` has one.
    pub cluster: Option<ClusterId>,
    /// Who may found the cluster if this server has no data.
    pub founders: Founders,
    /// The ID for a cluster founded by this server; `None`: a random one.
    pub founding_id: Option<ClusterId>,
    /// Commands to propose right after the founding, if this server founds the cluster.
    pub first_commands: Vec<rustchat_chat::command::Command>,
    pub node_id: NodeId,
    /// All servers, including this one.
    pub nodes: Vec<ServerAddress>,
    pub client_listen: ListenAddress,
    pub peer_listen: ListenAddress,
    /// HTTP address for probes, metrics and admin commands; `None`: disabled.
    pub admin_listen: Option<ListenAddress>,
    pub irc_listen: Option<SocketAddr>,
    /// The server's name in IRC replies.
    pub irc_name: String,
    pub hooks_listen: Option<SocketAddr>,
    /// The page for browsers; `None`: disabled.
    pub web: Option<Arc<WebConfig>>,
    pub push: PushConfig,
    /// The operator's certificate for IRC, webhooks and browsers.
    pub public_certificate: Option<Arc<PublicCertificate>>,
    /// The gateways whose setting is `off`. Others that are off may have been forgotten.
    pub gateways_off: Vec<GatewayKind>,
    /// How long the audit trail is kept.
    pub audit_days: u32,
    /// This server's keys; `None`: connections are neither encrypted nor authenticated.
    pub keys: Option<Arc<TlsIdentity>>,
    /// UDP port for discovery, by clients and between clusters; `None`: disabled.
    pub discovery_port: Option<u16>,
    /// `host:port` of servers of other clusters that discovery does not find.
    pub links: Vec<String>,
    /// Trust other clusters when they are first discovered.
    pub trust_new_links: bool,
    /// Directory of the embedded store, the events and the audit trail.
    pub data: PathBuf,
    pub store: StoreSpec,
    /// Move a rejected data directory aside and join as a new member.
    pub rejoin: bool,
    /// Log bytes since the last snapshot that trigger the next one.
    pub snapshot_log_bytes: u64,
    /// The leadership returns to this server.
    pub preferred_leader: bool,
    /// Size of one log file of the embedded store, in bytes.
    pub log_file_bytes: usize,
    /// Bytes of files that this server accepts in a second.
    pub file_rate: u64,
    /// The sharding settings, which may change while the server runs.
    pub shards: watch::Receiver<ShardSettings>,
    /// Whether the last attempt to load the configuration again has failed.
    pub reload_failed: watch::Receiver<bool>,
}

impl ServerConfig {
    /// How the servers prove their identity on their client ports.
    pub(crate) fn security(&self) -> Security {
        let key = self.keys.as_ref().map(|identity| identity.keys().fingerprint);
        key.map_or(Security::PLAIN, |key| Security::of(Some(key)))
    }

    /// The certificates that are shown to programs other than rustchat.
    pub(crate) fn public_certificates(&self) -> Vec<Arc<PublicCertificate>> {
        let for_browsers = self.web.iter().flat_map(|web| &web.certificate);
        self.public_certificate.iter().chain(for_browsers).cloned().collect()
    }

    /// The directory for files that may be lost, such as the events. A server with a database has
    /// one, too.
    pub(crate) fn local_dir(&self) -> Option<&Path> {
        match self.store {
            StoreSpec::Embedded | StoreSpec::Mongo { .. } => Some(&self.data),
            StoreSpec::Open(_) => None,
        }
    }
}

/// A server's settings for the placement of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShardSettings {
    /// Its share of the history, relative to the other servers'; 0: none.
    pub capacity: u32,
    /// Servers that hold each slot. The highest number of all members counts.
    pub copies: u32,
    /// How long a server is down before others take over its slots.
    pub repair_after: Duration,
    /// Rate limit for copying history, in bytes per second.
    pub move_rate: u64,
}

impl Default for ShardSettings {
    fn default() -> Self {
        Self {
            capacity: 1,
            copies: limits::COPIES,
            repair_after: limits::REPAIR_AFTER,
            move_rate: limits::MOVE_RATE,
        }
    }
}

/// Why a server did not start, or stopped. The text says what to do.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The configuration is wrong, or the data belongs to another server or cluster (exit 78).
    #[error("{0}")]
    Config(String),
    /// The data is damaged, rejected by the other servers, or of a newer program (exit 65).
    #[error("{0}")]
    Data(String),
    /// A write or a sync failed (exit 74).
    #[error("{0}")]
    Disk(String),
    /// The server cannot listen on an address (exit 69).
    #[error("cannot listen for {what} on {address}: {error}")]
    Listen {
        /// The purpose of the address, such as "clients".
        what: &'static str,
        address: SocketAddr,
        error: io::Error,
    },
    /// The database is unreachable (exit 69).
    #[error("{0}")]
    Unavailable(String),
    /// Raft or a thread failed: restart the process (exit 70).
    #[error("{0}")]
    Failed(String),
}

impl From<StoreError> for ServeError {
    fn from(error: StoreError) -> Self {
        let text = error.to_string();
        match error {
            StoreError::Io(_) => Self::Disk(text),
            StoreError::Corrupt(_) | StoreError::Damaged(_) | StoreError::NewerFormat(_) => {
                Self::Data(text)
            }
            StoreError::NotOurs(_) => Self::Config(text),
            StoreError::Unavailable(_) => Self::Unavailable(text),
        }
    }
}

impl ServeError {
    /// Converts the error of a node that was to listen on `address`.
    pub(crate) fn of_start(error: StartError, address: SocketAddr) -> Self {
        match error {
            StartError::Store(error) => error.into(),
            StartError::Listen(error) => Self::Listen { what: "the other servers", address, error },
            StartError::Config(text) => Self::Config(text),
        }
    }

    /// Converts a node's reason to stop; `None` for a regular shutdown.
    pub(crate) fn of_stop(reason: StopReason) -> Option<Self> {
        match reason {
            StopReason::Shutdown => None,
            StopReason::Disk(text) => Some(Self::Disk(text)),
            StopReason::Corrupt(text)
            | StopReason::NewerFormat(text)
            | StopReason::Refused(text) => Some(Self::Data(text)),
            StopReason::NotOurs(text) => Some(Self::Config(text)),
            StopReason::Unavailable(text) => Some(Self::Unavailable(text)),
            StopReason::Raft(text) => Some(Self::Failed(text)),
        }
    }
}
