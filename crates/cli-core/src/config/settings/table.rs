//! The table in which each server setting is declared. Reading, checking, the flags, `config show`,
//! reloading and `assets/rustchat.toml` are derived from it. A doc comment is also the help text.

use super::declaration::{Applies, Declaration, SettingRow};
use super::declare::{entry, settings};
use super::layers::Layers;
use super::syntax::{self, LogFormat, address};
use crate::config::error::Given;
use crate::config::store_url::StoreUrl;
use ipnet::IpNet;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_net::acme::Directory;
use rustchat_net::https::{Proxy, ProxyExceptions};
use rustchat_net::push::{Contact, Hosts};
use rustchat_server::push::PushConfig;
use rustchat_server::web;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// Node ID of this server in nodes.conf
    node: Option<Given<NodeId>> {
        key: "node",
        syntax: syntax::NODE_ID,
        default_in_words: Some("detected from this machine's addresses"),
        example: Some("1"),
    }
    /// File that lists the cluster's servers
    nodes: Option<Given<PathBuf>> {
        key: "nodes",
        syntax: syntax::FILE,
        shared_variable: Some("RUSTCHAT_NODES"),
        default_in_words: Some("./nodes.conf if it exists"),
        example: Some("nodes.conf"),
    }
    /// Directory for this server's data
    data: Option<Given<PathBuf>> {
        key: "data",
        syntax: syntax::DIRECTORY,
        default_in_words:
            Some("/var/lib/rustchat/CLUSTER/ID under systemd, else the user's data directory"),
        example: Some("/var/lib/rustchat"),
    }
    /// Storage backend: `embedded`, or a database URL (mongodb://…). Keep a URL with a password in
    /// a systemd credential or a separate file
    store: Option<Given<StoreUrl>> {
        key: "store",
        syntax: syntax::STORE,
        default_in_words: Some("from nodes.conf"),
        example: Some("embedded"),
    }
    /// Read the database URL from the first line of this file, to keep the URL secret
    store_file: Option<Given<PathBuf>> {
        key: "store_file",
        syntax: syntax::STORE_FILE,
        example: Some("store.url"),
        is_file: true,
        conflicts_with: Some("store"),
        is_listed: false,
    }
    /// Directory containing this server's key
    keys: Option<Given<PathBuf>> {
        key: "keys",
        syntax: syntax::DIRECTORY,
        default_in_words:
            Some("`keys` next to nodes.conf, or next to the data if there is no nodes.conf"),
        example: Some("/etc/rustchat/keys"),
    }
    /// Disable TLS. Anyone on the network can then read and modify all traffic
    insecure_plain: Given<bool> {
        key: "insecure_plain",
        syntax: syntax::SWITCH,
        default: false,
    }
    /// Listen address of the admin port (health probes and metrics), or `off`
    admin: Option<Given<Option<SocketAddr>>> {
        key: "admin",
        syntax: syntax::listener(|text| address(text, "127.0.0.1:7301")),
        default_in_words: Some("the port in nodes.conf, on loopback only"),
        example: Some("127.0.0.1:7301"),
    }
    /// Listen address for IRC clients, such as 0.0.0.0:6697
    irc: Given<Option<SocketAddr>> {
        key: "irc",
        syntax: syntax::listener(|text| address(text, "0.0.0.0:6697")),
        default: None,
        example: Some("0.0.0.0:6697"),
    }
    /// The server's name in IRC replies
    irc_name: Option<Given<String>> {
        key: "irc_name",
        syntax: syntax::IRC_NAME,
        default_in_words: Some("CLUSTER.rustchat"),
        example: Some("chat.example"),
    }
    /// Listen address for webhooks, such as 0.0.0.0:7443, or `off`
    hooks: Given<Option<SocketAddr>> {
        key: "hooks",
        syntax: syntax::listener(|text| address(text, "0.0.0.0:7443")),
        default: None,
        default_in_words: Some("the web UI's address"),
        example: Some("0.0.0.0:7443"),
    }
    /// Listen address for the web UI, such as 0.0.0.0:443
    web: Given<Option<SocketAddr>> {
        key: "web",
        syntax: syntax::listener(|text| address(text, "0.0.0.0:443")),
        default: None,
        example: Some("0.0.0.0:443"),
    }
    /// Public URLs of this server's web UI, of which invitation links use the first
    web_urls: Given<Vec<web::Origin>> {
        key: "web_urls",
        syntax: syntax::WEB_URLS,
        default: Vec::new(),
        default_in_words: Some("the server's host and port"),
        example: Some("https://chat.example,https://n1.chat.example"),
    }
    /// Addresses or networks of reverse proxies in front of the web UI whose X-Forwarded-For header
    /// is trusted
    web_proxies: Given<Vec<IpNet>> {
        key: "web_proxies",
        syntax: syntax::NETWORKS,
        default: Vec::new(),
        example: Some("127.0.0.1"),
    }
    /// Days for which browsers insist on HTTPS and a valid certificate for the names in web_urls and
    /// all names below them (HSTS). 0 makes browsers forget this
    web_hsts: Given<Option<u16>> {
        key: "web_hsts",
        syntax: syntax::HSTS,
        default: None,
        example: Some("180d"),
        since: 5,
    }
    /// TLS certificate chain for IRC, webhooks and the web UI. Reloaded automatically after renewal
    tls_cert: Option<Given<PathBuf>> {
        key: "tls_cert",
        syntax: syntax::FILE,
        default_in_words: Some("the server's own certificate; no TLS on loopback"),
        example: Some("fullchain.pem"),
        is_file: true,
    }
    /// Private key for the TLS certificate
    tls_key: Option<Given<PathBuf>> {
        key: "tls_key",
        syntax: syntax::FILE,
        example: Some("privkey.pem"),
        is_file: true,
    }
    /// Obtain the TLS certificate from this ACME certificate authority (CA), and accept its terms
    /// of service: letsencrypt, letsencrypt-staging, or an ACME directory URL
    acme: Given<Option<Directory>> {
        key: "acme",
        syntax: syntax::ACME,
        default: None,
        example: Some("letsencrypt"),
    }
    /// Email address for notices from the ACME CA
    acme_email: Given<Option<String>> {
        key: "acme_email",
        syntax: syntax::EMAIL,
        default: None,
        example: Some("ops@chat.example"),
    }
    /// Additional root certificates to trust when connecting to the ACME CA and push services
    https_roots: Option<Given<PathBuf>> {
        key: "https_roots",
        syntax: syntax::FILE,
        example: Some("roots.pem"),
        is_file: true,
    }
    /// HTTP proxy for connections to the ACME CA and push services
    https_proxy: Given<Option<Proxy>> {
        key: "https_proxy",
        syntax: syntax::PROXY,
        default: None,
        example: Some("http://proxy.example:3128"),
    }
    /// Hosts to connect to without the proxy
    no_proxy: Given<ProxyExceptions> {
        key: "no_proxy",
        syntax: syntax::PROXY_EXCEPTIONS,
        default: ProxyExceptions::default(),
        example: Some("ntfy.example"),
        since: 5,
    }
    group push: PushSettings {
        /// Enable push notifications. Set this on all servers
        is_on: Given<bool> {
            key: "push",
            syntax: syntax::SWITCH,
            default: PushConfig::default().is_on,
        }
        /// Allowed push service hosts, where `default` covers Apple, Google, Mozilla, Microsoft,
        /// Goguma and ntfy.sh
        hosts: Given<Hosts> {
            key: "push_hosts",
            syntax: syntax::PUSH_ALLOWLIST,
            default: PushConfig::default().hosts,
            example: Some("default,ntfy.example"),
        }
        /// ntfy servers whose rate limit and daily quota you have lifted
        unlimited: Given<Hosts> {
            key: "push_unlimited",
            syntax: syntax::PUSH_HOSTS,
            default: PushConfig::default().unlimited,
            example: Some("ntfy.example"),
            since: 5,
        }
        /// A mailto: or https: URL where push service operators can contact you
        contact: Given<Contact> {
            key: "push_contact",
            syntax: syntax::CONTACT,
            default: PushConfig::default().contact,
            example: Some("mailto:ops@example.org"),
        }
        /// How long a message must stay unread before a push notification is sent
        delay: Given<Duration> {
            key: "push_delay",
            syntax: syntax::PUSH_WAIT,
            default: PushConfig::default().delay,
        }
        /// Interval between repeated notifications for an urgent message
        urgent_interval: Given<Duration> {
            key: "urgent_interval",
            syntax: syntax::PUSH_WAIT,
            default: PushConfig::default().urgent_interval,
        }
    }
    /// Number of days to keep the audit log
    audit_days: Given<u32> {
        key: "audit_days",
        syntax: syntax::days::<u32>(),
        default: limits::AUDIT_DAYS,
    }
    /// Servers of other clusters to federate with, if broadcast discovery does not find them
    links: Given<Vec<String>> {
        key: "links",
        syntax: syntax::LINKS,
        default: Vec::new(),
        example: Some("chat.east.example:7101"),
    }
    /// Trust other clusters automatically on first contact. Use this only on a trusted network
    trust_new_links: Given<bool> {
        key: "trust_new_links",
        syntax: syntax::SWITCH,
        default: false,
    }
    /// Make this server the leader whenever it is healthy
    preferred_leader: Given<bool> {
        key: "preferred_leader",
        syntax: syntax::SWITCH,
        default: false,
    }
    /// Timeout for a graceful shutdown
    shutdown_grace: Given<Duration> {
        key: "shutdown_grace",
        syntax: syntax::DURATION,
        default: limits::SHUTDOWN_GRACE,
    }
    /// Take a snapshot after the Raft log has grown by this size
    snapshot_log_bytes: Given<u64> {
        key: "snapshot_log_bytes",
        syntax: syntax::SIZE,
        default: limits::SNAPSHOT_LOG_BYTES,
    }
    /// This server's share of the message history, as a weight relative to the other servers. With
    /// 0, it holds no shards
    capacity: Given<u32> {
        key: "capacity",
        syntax: syntax::CAPACITY,
        default: 1,
        applies: Applies::Reload,
    }
    /// Replication factor: the number of servers that store each message. Use the same value on all
    /// servers
    copies: Given<u32> {
        key: "copies",
        syntax: syntax::COPIES,
        default: limits::COPIES,
        applies: Applies::Reload,
    }
    /// How long a server can be down before its shards are re-replicated to other servers
    repair_after: Given<Duration> {
        key: "repair_after",
        syntax: syntax::REPAIR_DELAY,
        default: limits::REPAIR_AFTER,
        applies: Applies::Reload,
    }
    /// Rate limit for copying shards from other servers
    move_rate: Given<u64> {
        key: "move_rate",
        syntax: syntax::RATE,
        default: limits::MOVE_RATE,
        applies: Applies::Reload,
    }
    /// Rate limit for file uploads to this server, across all its clients
    file_rate: Given<u64> {
        key: "file_rate",
        syntax: syntax::RATE,
        default: limits::FILE_RATE,
    }
    group backup: BackupSettings {
        /// Encrypt the nightly backups to these public keys from `age-keygen`
        recipients: Given<Vec<String>> {
            key: "backup_recipients",
            syntax: syntax::RECIPIENTS,
            default: Vec::new(),
            example: Some("age1…"),
            applies: Applies::NextBackup,
            since: 5,
        }
        /// Compress the nightly backups with zstd
        compress: Given<bool> {
            key: "backup_compress",
            syntax: syntax::LENIENT_SWITCH,
            default: false,
            applies: Applies::NextBackup,
            since: 5,
        }
        /// Shell command that copies each nightly backup off this host
        copy: Given<Option<String>> {
            key: "backup_copy",
            syntax: syntax::COMMAND,
            default: None,
            applies: Applies::NextBackup,
            since: 5,
        }
    }
    group log: LogSettings {
        /// Log level: off, error, warn, info, debug, trace, or filters like
        /// warn,rustchat::raft=debug
        level: Given<String> {
            key: "log.level",
            syntax: syntax::LOG_LEVEL,
            default: "info".to_owned(),
            shared_variable: Some("RUSTCHAT_LOG"),
            applies: Applies::Reload,
        }
        /// Log format: text, json, or auto (text on a terminal, otherwise JSON)
        format: Given<LogFormat> {
            key: "log.format",
            syntax: syntax::LOG_FORMAT,
            default: LogFormat::Auto,
        }
        /// Also log to files in this directory, one per day
        dir: Option<Given<PathBuf>> {
            key: "log.dir",
            syntax: syntax::DIRECTORY,
            example: Some("/var/log/rustchat"),
        }
        /// Number of days to keep log files
        keep: Given<usize> {
            key: "log.keep",
            syntax: syntax::days::<usize>(),
            default: limits::LOG_FILES,
        }
    }
}
