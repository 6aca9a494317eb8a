//! Arguments of `rustchat setup`.

use super::invitations::parse_count;
use super::values::{parse_key, parse_on_off, parse_setting};
use super::web::{Certificate, parse_name};
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::units;
use rustchat_cli_core::config::DISCOVERY_PORT;
use rustchat_cli_core::connection::ssh::SshLogin;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::machine::setting_args::checked;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::node_id_parser;
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true, group = only_with_ssh(["tls_cert", "tls_key"]))]
pub struct SetupArgs {
    #[command(subcommand)]
    pub command: Option<SetupCommand>,
    /// Name of the cluster [default: prompt]
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Comma-separated IP addresses or host names of the servers [default: prompt]
    #[arg(long, value_name = "HOST,…", value_delimiter = ',')]
    pub hosts: Vec<String>,
    /// Number of invitation codes to create. With 0, anyone can register [default: 10]
    #[arg(long, value_name = "N", value_parser = parse_count)]
    pub invitations: Option<usize>,
    /// Enable the web UI, and choose where its TLS certificate comes from [default: off]
    #[arg(long, value_name = "CERTIFICATE")]
    pub web: Option<Certificate>,
    /// Shared host name for the web UI, which you point at all servers in DNS [default: each
    /// server's own name]
    #[arg(long, value_name = "HOST", value_parser = parse_name, requires = "web")]
    pub web_name: Option<String>,
    /// Enable push notifications through Apple, Google, Mozilla, Microsoft or ntfy [default: off,
    /// unless you enable them at the prompt]
    #[arg(long, value_name = "on|off", num_args = 0..=1, default_missing_value = "on")]
    #[arg(value_parser = parse_on_off)]
    pub push: Option<bool>,
    /// For --web acme: letsencrypt, letsencrypt-staging, or the ACME directory URL of another
    /// certificate authority (CA)
    #[arg(long, value_name = "AUTHORITY", env = "RUSTCHAT_ACME", default_value = "letsencrypt")]
    #[arg(value_parser = checked("acme"))]
    pub acme: String,
    /// For --web acme: your email address, for notices from the CA
    #[arg(long, value_name = "ADDRESS", value_parser = checked("acme_email"))]
    pub acme_email: Option<String>,
    /// For --web acme: root certificates to trust when connecting to a private CA
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_HTTPS_ROOTS")]
    pub https_roots: Option<PathBuf>,
    /// For --web public with --ssh: your TLS certificate, which must cover all host names
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,
    /// Private key for --tls-cert
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
    /// Output directory to create [default: ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Base data directory on the servers
    #[arg(long, value_name = "DIR", default_value = STATE_DIR)]
    pub data: PathBuf,
    /// UDP port for cluster discovery, or 0 to disable discovery
    #[arg(long, value_name = "PORT", default_value_t = DISCOVERY_PORT)]
    pub discovery: u16,
    /// Print one JSON document
    #[arg(long, conflicts_with = "ssh")]
    pub json: bool,
    #[command(flatten)]
    pub remote: RemoteArgs,
}

#[derive(Clone, Debug, Subcommand)]
pub enum SetupCommand {
    /// Add a server to a cluster: create its installation archive, or perform all steps with --ssh
    #[command(alias = "create")]
    Add(AddServerArgs),
    /// Install a server's archive on this machine. Existing files are never overwritten
    Install {
        /// Archive that `rustchat setup` created for this server, or - for standard input
        archive: PathBuf,
        /// Configuration directory
        #[arg(long, value_name = "DIR", default_value = CONFIG_DIR)]
        into: PathBuf,
    },
    /// Replace a lost server over SSH. The new server gets the same settings as the other servers
    Replace(ReplaceArgs),
    /// Perform a rolling upgrade over SSH: install this version on one server at a time
    Upgrade(UpgradeArgs),
    /// Change settings or setup choices on all servers over SSH, and roll back if a server fails.
    /// Without changes, report the differences between the hosts
    Set(Box<SetArgs>),
    /// Recover from a lost majority over SSH: continue from the surviving servers, and bring back
    /// the others
    Recover(RecoverArgs),
    /// Restore a backup onto empty hosts over SSH, with the cluster's latest settings
    Restore(RestoreArgs),
    /// Create or update the cluster directory from one of the hosts, using only SSH access
    Connect(ConnectArgs),
    /// Execute requests from a `setup` command that runs on another machine
    #[command(hide = true)]
    Agent {
        /// Package that this binary came from
        #[arg(long)]
        package: Option<PathBuf>,
    },
    /// Connect standard input and output to the admin port
    #[command(hide = true)]
    Relay,
}

#[derive(Clone, Debug, Args)]
#[command(group = only_with_ssh(["set", "store_file"]))]
pub struct AddServerArgs {
    /// IP address or host name of the new server
    #[arg(long, value_name = "HOST")]
    pub host: String,
    /// Node ID of the new server [default: the next ID]
    #[arg(long, value_name = "ID", value_parser = node_id_parser())]
    pub node: Option<NodeId>,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Base data directory on the new server
    #[arg(long, value_name = "DIR", default_value = STATE_DIR, conflicts_with = "ssh")]
    pub data: PathBuf,
    /// Print one JSON document
    #[arg(long, conflicts_with = "ssh")]
    pub json: bool,
    #[command(flatten)]
    pub join: JoinArgs,
}

#[derive(Clone, Debug, Args)]
pub struct ReplaceArgs {
    /// Node ID of the lost server
    #[arg(value_name = "ID", value_parser = node_id_parser())]
    pub node_id: NodeId,
    /// IP address or host name of the new machine [default: the same as the lost server]
    #[arg(long, value_name = "HOST")]
    pub host: Option<String>,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub join: JoinArgs,
}

#[derive(Clone, Debug, Args)]
pub struct UpgradeArgs {
    /// Node IDs of the servers to upgrade [default: all]
    #[arg(value_name = "ID", value_parser = node_id_parser())]
    pub node_ids: Vec<NodeId>,
    /// Skip the backup before the upgrade
    #[arg(long)]
    pub no_backup: bool,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub remote: RemoteArgs,
}

#[derive(Clone, Debug, Args)]
pub struct SetArgs {
    /// Settings of rustchat.toml to change, such as audit_days=90
    #[arg(value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub settings: Vec<(String, toml::Value)>,
    /// Return a setting to its default (may be repeated)
    #[arg(long, value_name = "KEY", value_parser = parse_key)]
    pub unset: Vec<String>,
    /// Install a file that a setting names into /etc/rustchat, readable only by the service (may be
    /// repeated)
    #[arg(long, value_name = "FILE")]
    pub file: Vec<PathBuf>,
    /// Comma-separated node IDs of the servers to change [default: all]
    #[arg(long, value_name = "ID", value_delimiter = ',', value_parser = node_id_parser())]
    pub node: Vec<NodeId>,
    /// Where the web UI's TLS certificate comes from. `own` also renews that certificate
    #[arg(long, value_name = "CERTIFICATE")]
    pub web: Option<Certificate>,
    /// Shared host name for the web UI, or '' for none
    #[arg(long, value_name = "HOST", value_parser = parse_name)]
    pub web_name: Option<String>,
    /// Enable or disable push notifications
    #[arg(long, value_name = "on|off", num_args = 0..=1, default_missing_value = "on")]
    #[arg(value_parser = parse_on_off)]
    pub push: Option<bool>,
    /// For --web acme: letsencrypt, letsencrypt-staging, or the ACME directory URL of another
    /// certificate authority (CA)
    #[arg(long, value_name = "AUTHORITY", value_parser = checked("acme"))]
    pub acme: Option<String>,
    /// For --web acme: your email address, for notices from the CA
    #[arg(long, value_name = "ADDRESS", value_parser = checked("acme_email"))]
    pub acme_email: Option<String>,
    /// For --web acme: root certificates to trust when connecting to a private CA
    #[arg(long, value_name = "FILE")]
    pub https_roots: Option<PathBuf>,
    /// For --web public: your new or renewed TLS certificate
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,
    /// Private key for --tls-cert
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
    /// UDP port for cluster discovery, or 0 to disable discovery
    #[arg(long, value_name = "PORT")]
    pub discovery: Option<u16>,
    /// File containing a new URL of the same database, such as one with a new password
    #[arg(long, value_name = "FILE")]
    pub store_file: Option<PathBuf>,
    /// Add a new private key to backup.key, and encrypt all further nightly backups only to it
    #[arg(long, conflicts_with = "node")]
    pub new_backup_key: bool,
    /// Roll back if a restarted server is not healthy within this time
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = units::duration)]
    pub within: Duration,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub remote: RemoteArgs,
}

#[derive(Clone, Debug, Args)]
pub struct RecoverArgs {
    /// Backup from which to take the shards that only the lost servers had (may be repeated)
    #[arg(long, value_name = "FILE")]
    pub merge: Vec<PathBuf>,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub rebuild: RebuildArgs,
}

#[derive(Clone, Debug, Args)]
pub struct RestoreArgs {
    /// Backup file on this machine
    #[arg(value_name = "FILE")]
    pub backup: PathBuf,
    /// Also use hosts that still have data: stop their servers, and move the data aside
    #[arg(long)]
    pub move_aside: bool,
    /// Do not resume push notifications, so that you can first revoke devices again
    #[arg(long)]
    pub keep_push_paused: bool,
    /// Directory containing the cluster's nodes.conf and keys [default: the current directory, or
    /// ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub rebuild: RebuildArgs,
}

#[derive(Clone, Debug, Args)]
pub struct RebuildArgs {
    /// Put a lost server on another host, such as 1=n4.chat.example (may be repeated)
    #[arg(long, value_name = "ID=HOST", value_parser = parse_for_server)]
    pub host: Vec<(NodeId, String)>,
    /// Further private key for an encrypted backup. It stays on this machine [default: backup.key
    /// in the cluster directory]
    #[arg(long, value_name = "FILE")]
    pub identity: Vec<PathBuf>,
    /// Continue even if a part of the message history is lost
    #[arg(long)]
    pub partial_ok: bool,
    /// Override a setting on the hosts that are installed (may be repeated)
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, toml::Value)>,
    /// File containing one server's database URL (may be repeated)
    #[arg(long, value_name = "ID=FILE", value_parser = parse_for_server)]
    pub store_file: Vec<(NodeId, String)>,
    /// Install this in place of the certificate or credential file of the same name (may be
    /// repeated)
    #[arg(long, value_name = "FILE")]
    pub file: Vec<PathBuf>,
    #[command(flatten)]
    pub remote: RemoteArgs,
}

#[derive(Clone, Debug, Args)]
pub struct ConnectArgs {
    /// IP address or host name of any server of the cluster
    #[arg(value_name = "HOST")]
    pub host: String,
    /// Cluster directory to create or update [default: the current directory if it is the
    /// cluster's, otherwise ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Log in as this user, who must be root or have sudo access [default: the one used last time,
    /// otherwise ssh's default]
    #[arg(long, value_name = "USER", value_parser = parse_user)]
    pub ssh: Option<String>,
    /// Binary, package or release archive of this version, for hosts that have another version and
    /// cannot run this machine's binary. Nothing is installed
    #[arg(long, value_name = "FILE")]
    pub program: Vec<PathBuf>,
}

impl ConnectArgs {
    pub(crate) fn remote(&self) -> RemoteArgs {
        RemoteArgs {
            ssh: Some(self.ssh.clone()),
            program: self.program.clone(),
            ..RemoteArgs::default()
        }
    }
}

const OVER_SSH: &str = "Over SSH";

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = OVER_SSH)]
pub struct JoinArgs {
    #[command(flatten)]
    pub remote: RemoteArgs,
    /// Override a setting for this server (may be repeated)
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, toml::Value)>,
    /// File containing this server's database URL. Needed if the other servers do not all use the
    /// same URL
    #[arg(long, value_name = "FILE")]
    pub store_file: Option<PathBuf>,
}

#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = OVER_SSH)]
pub struct RemoteArgs {
    /// Install over SSH as this user, who must be root or have sudo access [default USER: the one
    /// used last time, otherwise ssh's default]
    #[arg(long, value_name = "USER", value_parser = parse_user)]
    pub ssh: Option<Option<String>>,
    /// Binary, package or release archive of this version to install. Pass one per CPU architecture
    /// [default: the running binary]
    #[arg(long, value_name = "FILE")]
    pub program: Vec<PathBuf>,
    /// Check the hosts and print the steps without performing them
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    pub yes: bool,
    /// Continue even if the checks of ports, host names, clocks or settings fail
    #[arg(long)]
    pub skip_checks: bool,
}

impl RemoteArgs {
    pub(crate) fn login(&self, dir: &Path) -> Result<SshLogin, Failure> {
        match self.ssh.clone().flatten() {
            None => Ok(SshLogin::read(dir)?.unwrap_or_default()),
            user => Ok(SshLogin { user }),
        }
    }
}

/// Without `--ssh`, a command writes archives, and would ignore these options.
fn only_with_ssh(further: [&'static str; 2]) -> ArgGroup {
    let group = ArgGroup::new("with_ssh").args(["program", "dry_run", "yes", "skip_checks"]);
    group.args(further).multiple(true).requires("ssh")
}

fn parse_for_server(text: &str) -> Result<(NodeId, String), String> {
    let parts = text.split_once('=').filter(|(_, value)| !value.is_empty());
    let parsed = parts.and_then(|(id, value)| Some((NodeId(id.parse().ok()?), value.to_owned())));
    parsed.ok_or_else(|| "begin with the server's node ID, as in 1=VALUE".to_owned())
}

fn parse_user(text: &str) -> Result<String, String> {
    // In `setup upgrade --ssh 2`, a node ID is meant.
    if text.bytes().all(|byte| byte.is_ascii_digit()) || text.contains([',', ':', ' ']) {
        return Err("write a user's name; ports and keys belong in ~/.ssh/config".to_owned());
    }
    Ok(text.to_owned())
}
