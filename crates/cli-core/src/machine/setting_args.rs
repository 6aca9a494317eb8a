//! Command line options that are also server settings, and their conversion to [`Sources`].

use super::unit::Unit;
use crate::config::founded::absolute;
use crate::config::secrets::hidden_in;
use crate::config::settings::{DEFAULT_FILE, Sources, check, flag};
use crate::console::shell;
use clap::Args;
use std::path::{Path, PathBuf};

/// Printed after the help of every command that takes settings.
pub const AFTER_HELP: &str = "\
Every setting is also available as a configuration file key and as an environment variable, such \
as RUSTCHAT_DATA or RUSTCHAT_LOG__LEVEL. The order of precedence, highest first, is: flags, \
environment variables, the configuration file, nodes.conf, defaults. Run \
`rustchat config show --origin` to see the effective settings and where each comes from.";

#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Settings")]
pub struct SettingArgs {
    /// Configuration file [env: RUSTCHAT_CONFIG] [default: /etc/rustchat/rustchat.toml if it
    /// exists]
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Node ID of this server in nodes.conf [default: detected from this machine's addresses]
    #[arg(long, value_name = "ID", value_parser = checked("node"))]
    pub node: Option<String>,
    /// File that lists the cluster's servers [env: RUSTCHAT_NODES] [default: ./nodes.conf if it
    /// exists]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<String>,
    /// Directory for this server's data [default: the user's data directory]
    #[arg(long, value_name = "DIR")]
    pub data: Option<String>,
    /// Storage backend: `embedded`, or a database URL (mongodb://…) [default: from nodes.conf]
    #[arg(long, value_name = "STORE")]
    pub store: Option<String>,
    /// Read the database URL from the first line of this file, to keep the URL secret
    #[arg(long, value_name = "FILE", conflicts_with = "store")]
    pub store_file: Option<String>,
    /// Directory containing this server's key [default: `keys` next to nodes.conf, or next to the
    /// data if there is no nodes.conf]
    #[arg(long, value_name = "DIR")]
    pub keys: Option<String>,
    /// Disable TLS. Anyone on the network can then read and modify all traffic
    #[arg(long)]
    pub insecure_plain: bool,
    /// Listen address of the admin port (health probes and metrics), or `off` [default: the port in
    /// nodes.conf, on loopback only]
    #[arg(long, value_name = "ADDRESS", value_parser = checked("admin"))]
    pub admin: Option<String>,
    /// Listen address for IRC clients, such as 0.0.0.0:6697 [default: off]
    #[arg(long, value_name = "ADDRESS", value_parser = checked("irc"))]
    pub irc: Option<String>,
    /// The server's name in IRC replies [default: CLUSTER.rustchat]
    #[arg(long, value_name = "HOST", value_parser = checked("irc_name"))]
    pub irc_name: Option<String>,
    /// Listen address for webhooks, such as 0.0.0.0:7443, or `off` [default: the same as --web]
    #[arg(long, value_name = "ADDRESS", value_parser = checked("hooks"))]
    pub hooks: Option<String>,
    /// Listen address for the web UI, such as 0.0.0.0:443 [default: off]
    #[arg(long, value_name = "ADDRESS", value_parser = checked("web"))]
    pub web: Option<String>,
    /// Comma-separated public URLs of this server's web UI. Invitation links use the first URL
    /// [default: the server's host and port]
    #[arg(long, value_name = "URL,…", value_parser = checked("web_urls"))]
    pub web_urls: Option<String>,
    /// Comma-separated addresses or networks of reverse proxies in front of --web whose
    /// X-Forwarded-For header is trusted
    #[arg(long, value_name = "NETWORK,…", value_parser = checked("web_proxies"))]
    pub web_proxies: Option<String>,
    /// TLS certificate chain for IRC, webhooks and the web UI. Reloaded automatically after renewal
    /// [default: the server's own certificate; no TLS on loopback]
    #[arg(long, value_name = "FILE")]
    pub tls_cert: Option<String>,
    /// Private key for --tls-cert
    #[arg(long, value_name = "FILE")]
    pub tls_key: Option<String>,
    /// Obtain the TLS certificate from this ACME certificate authority (CA), and accept its terms
    /// of service: letsencrypt, letsencrypt-staging, or an ACME directory URL [default: off]
    #[arg(long, value_name = "AUTHORITY", value_parser = checked("acme"))]
    pub acme: Option<String>,
    /// Email address for notices from the ACME CA
    #[arg(long, value_name = "ADDRESS", value_parser = checked("acme_email"))]
    pub acme_email: Option<String>,
    /// Additional root certificates to trust when connecting to the ACME CA and push services
    #[arg(long, value_name = "FILE")]
    pub https_roots: Option<String>,
    /// HTTP proxy for connections to the ACME CA and push services [default: off]
    #[arg(long, value_name = "URL")]
    pub https_proxy: Option<String>,
    /// Comma-separated hosts to connect to without the proxy
    #[arg(long, value_name = "HOST,…", value_parser = checked("no_proxy"))]
    pub no_proxy: Option<String>,
    /// Enable push notifications. Set this on all servers
    #[arg(long)]
    pub push: bool,
    /// Comma-separated allowlist of push service hosts. `default` covers Apple, Google, Mozilla,
    /// Microsoft, Goguma and ntfy.sh [default: default]
    #[arg(long, value_name = "HOST,…", value_parser = checked("push_hosts"))]
    pub push_hosts: Option<String>,
    /// Comma-separated ntfy servers whose rate limit and daily quota you have lifted
    #[arg(long, value_name = "HOST,…", value_parser = checked("push_unlimited"))]
    pub push_unlimited: Option<String>,
    /// A mailto: or https: URL where push service operators can contact you
    #[arg(long, value_name = "URL", value_parser = checked("push_contact"))]
    pub push_contact: Option<String>,
    /// How long a message must stay unread before a push notification is sent [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = checked("push_delay"))]
    pub push_delay: Option<String>,
    /// Interval between repeated notifications for an urgent message [default: 2m]
    #[arg(long, value_name = "TIME", value_parser = checked("urgent_interval"))]
    pub urgent_interval: Option<String>,
    /// Number of days to keep the audit log [default: 30]
    #[arg(long, value_name = "DAYS", value_parser = checked("audit_days"))]
    pub audit_days: Option<String>,
    /// Comma-separated servers of other clusters to federate with, if broadcast discovery does not
    /// find them
    #[arg(long, value_name = "HOST:PORT,…", value_parser = checked("links"))]
    pub links: Option<String>,
    /// Trust other clusters automatically on first contact. Use this only on a trusted network
    #[arg(long)]
    pub trust_new_links: bool,
    /// Make this server the leader whenever it is healthy
    #[arg(long)]
    pub preferred_leader: bool,
    /// Timeout for a graceful shutdown [default: 30s]
    #[arg(long, value_name = "TIME", value_parser = checked("shutdown_grace"))]
    pub shutdown_grace: Option<String>,
    /// Take a snapshot after the Raft log has grown by this size [default: 64MiB]
    #[arg(long, value_name = "SIZE", value_parser = checked("snapshot_log_bytes"))]
    pub snapshot_log_bytes: Option<String>,
    /// This server's share of the message history, as a weight relative to the other servers. With
    /// 0, it holds no shards [default: 1]
    #[arg(long, value_name = "N", value_parser = checked("capacity"))]
    pub capacity: Option<String>,
    /// Replication factor: the number of servers that store each message. Use the same value on all
    /// servers [default: 3]
    #[arg(long, value_name = "N", value_parser = checked("copies"))]
    pub copies: Option<String>,
    /// How long a server can be down before its shards are re-replicated to other servers
    /// [default: 10m]
    #[arg(long, value_name = "TIME", value_parser = checked("repair_after"))]
    pub repair_after: Option<String>,
    /// Rate limit for copying shards from other servers [default: 8MiB/s]
    #[arg(long, value_name = "RATE", value_parser = checked("move_rate"))]
    pub move_rate: Option<String>,
    /// Rate limit for file uploads to this server, across all its clients [default: 4MiB/s]
    #[arg(long, value_name = "RATE", value_parser = checked("file_rate"))]
    pub file_rate: Option<String>,
    /// Log level: off, error, warn, info, debug, trace, or filters like warn,rustchat::raft=debug
    /// [env: RUSTCHAT_LOG] [default: info]
    #[arg(long, value_name = "LEVEL", value_parser = checked("log.level"))]
    pub log_level: Option<String>,
    /// Log format: text, json, or auto (text on a terminal, otherwise JSON) [default: auto]
    #[arg(long, value_name = "FORMAT", value_parser = checked("log.format"))]
    pub log_format: Option<String>,
    /// Also log to files in this directory, one per day
    #[arg(long, value_name = "DIR")]
    pub log_dir: Option<String>,
    /// Number of days to keep log files [default: 14]
    #[arg(long, value_name = "DAYS", value_parser = checked("log.keep"))]
    pub log_keep: Option<String>,
}

/// A clap value parser that accepts valid values of the setting `key`.
pub fn checked(
    key: &'static str,
) -> impl Fn(&str) -> Result<String, String> + Clone + Send + Sync + 'static {
    move |text| check(key, text).map(|()| text.to_owned())
}

impl SettingArgs {
    /// These flags, the environment of this process, and the credential of the installed server.
    pub fn sources(&self) -> Sources {
        let plain = self.insecure_plain.then(|| "true".to_owned());
        let trust_new = self.trust_new_links.then(|| "true".to_owned());
        let preferred = self.preferred_leader.then(|| "true".to_owned());
        let push = self.push.then(|| "true".to_owned());
        let all = [
            ("node", &self.node),
            ("nodes", &self.nodes),
            ("data", &self.data),
            ("store", &self.store),
            ("store_file", &self.store_file),
            ("keys", &self.keys),
            ("insecure_plain", &plain),
            ("admin", &self.admin),
            ("irc", &self.irc),
            ("irc_name", &self.irc_name),
            ("hooks", &self.hooks),
            ("web", &self.web),
            ("web_urls", &self.web_urls),
            ("web_proxies", &self.web_proxies),
            ("tls_cert", &self.tls_cert),
            ("tls_key", &self.tls_key),
            ("acme", &self.acme),
            ("acme_email", &self.acme_email),
            ("https_roots", &self.https_roots),
            ("https_proxy", &self.https_proxy),
            ("no_proxy", &self.no_proxy),
            ("push", &push),
            ("push_hosts", &self.push_hosts),
            ("push_unlimited", &self.push_unlimited),
            ("push_contact", &self.push_contact),
            ("push_delay", &self.push_delay),
            ("urgent_interval", &self.urgent_interval),
            ("audit_days", &self.audit_days),
            ("links", &self.links),
            ("trust_new_links", &trust_new),
            ("preferred_leader", &preferred),
            ("shutdown_grace", &self.shutdown_grace),
            ("snapshot_log_bytes", &self.snapshot_log_bytes),
            ("capacity", &self.capacity),
            ("copies", &self.copies),
            ("repair_after", &self.repair_after),
            ("move_rate", &self.move_rate),
            ("file_rate", &self.file_rate),
            ("log.level", &self.log_level),
            ("log.format", &self.log_format),
            ("log.dir", &self.log_dir),
            ("log.keep", &self.log_keep),
        ];
        let given = all.into_iter().filter_map(|(key, text)| Some((key, text.clone()?)));
        // Lossy: text that is not UTF-8 is reported where the setting is parsed.
        let text = |name: std::ffi::OsString| name.to_string_lossy().into_owned();
        let environment = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
        let mut sources = Sources {
            file: self.config.clone(),
            flags: given.collect(),
            environment: environment.collect(),
            unit_credential: None,
        };
        if sources.file().is_some_and(|file| absolute(&file) == absolute(DEFAULT_FILE.as_ref())) {
            sources.unit_credential = Unit::installed().and_then(|unit| unit.store_credential());
        }
        sources
    }

    /// These flags for a command line, without secrets and without the default file.
    pub fn shell_options(&self) -> String {
        let config = self.config.as_deref().filter(|file| *file != Path::new(DEFAULT_FILE));
        let config = config.map(|file| format!("--config {}", shell::path(file)));
        let flags = self.sources().flags.into_iter().map(|(key, value)| match key {
            "insecure_plain" | "push" | "trust_new_links" | "preferred_leader" => flag(key),
            _ => format!("{} {}", flag(key), shell::word(&hidden_in(&value))),
        });
        config.into_iter().chain(flags).collect::<Vec<_>>().join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::settings::KEYS;
    use clap::{Command, FromArgMatches};

    #[test]
    fn every_key_has_its_flag() {
        let command = SettingArgs::augment_args(Command::new("x"));
        for key in KEYS.into_iter().filter(|key| !key.starts_with("backup_")) {
            let flag = key.replace(['.', '_'], "-");
            let known = command.get_arguments().any(|a| a.get_long() == Some(flag.as_str()));
            assert!(known, "--{flag}");
        }
        let words = ["x", "--insecure-plain", "--log-keep", "3", "--config", "f"];
        let matches = command.try_get_matches_from(words).unwrap();
        let sources = SettingArgs::from_arg_matches(&matches).unwrap().sources();
        assert_eq!(sources.file, Some("f".into()));
        let flags = [("insecure_plain", "true".to_owned()), ("log.keep", "3".to_owned())];
        assert_eq!(sources.flags, flags);
    }
}
