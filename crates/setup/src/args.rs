//! Arguments of `rustchat setup`.

use super::invitations::parse_count;
use super::values::{parse_on_off, parse_setting};
use super::web::{Certificate, parse_name};
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::DISCOVERY_PORT;
use rustchat_cli_core::connection::ssh::SshLogin;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::machine::setting_args::checked;
use rustchat_cli_core::outcome::Failure;
use rustchat_cli_core::shared_args::node_id_parser;
use std::path::{Path, PathBuf};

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

#[derive(Clone, Debug, Args)]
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

fn parse_user(text: &str) -> Result<String, String> {
    // In `setup upgrade --ssh 2`, a node ID is meant.
    if text.bytes().all(|byte| byte.is_ascii_digit()) || text.contains([',', ':', ' ']) {
        return Err("write a user's name; ports and keys belong in ~/.ssh/config".to_owned());
    }
    Ok(text.to_owned())
}
