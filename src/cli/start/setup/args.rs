//! Arguments of `rustchat setup`.

use super::invitations::parse_count;
use super::values::{parse_on_off, parse_setting};
use super::web::{Certificate, parse_name};
use crate::cli::connection::ssh::SshLogin;
use crate::cli::machine::installed::{CONFIG_DIR, STATE_DIR};
use crate::cli::machine::setting_args::checked;
use crate::cli::outcome::Failure;
use crate::cli::shared_args::node_id_parser;
use crate::config::DISCOVERY_PORT;
use clap::{ArgGroup, Args, Subcommand};
use rustchat_chat::ids::NodeId;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true, group = only_with_ssh(["tls_cert", "tls_key"]))]
pub struct SetupArgs {
    #[command(subcommand)]
    pub command: Option<SetupCommand>,
    /// Name of the cluster [default: ask]
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Addresses or host names of the servers, separated by commas [default: ask]
    #[arg(long, value_name = "HOST,…", value_delimiter = ',')]
    pub hosts: Vec<String>,
    /// Number of invitation codes; with 0, anybody may register [default: 10]
    #[arg(long, value_name = "N", value_parser = parse_count)]
    pub invitations: Option<usize>,
    /// The page for browsers, and its certificate [default: off]
    #[arg(long, value_name = "CERTIFICATE")]
    pub web: Option<Certificate>,
    /// One host name for the page, which you point at all servers [default: each server's own]
    #[arg(long, value_name = "HOST", value_parser = parse_name, requires = "web")]
    pub web_name: Option<String>,
    /// Let the servers notify phones through Apple, Google, Mozilla, Microsoft or ntfy [default:
    /// off, unless you choose it when asked]
    #[arg(long, value_name = "on|off", num_args = 0..=1, default_missing_value = "on")]
    #[arg(value_parser = parse_on_off)]
    pub push: Option<bool>,
    /// For --web acme: letsencrypt, letsencrypt-staging, or the URL of another authority
    #[arg(long, value_name = "AUTHORITY", env = "RUSTCHAT_ACME", default_value = "letsencrypt")]
    #[arg(value_parser = checked("acme"))]
    pub acme: String,
    /// For --web acme: your mail address for the authority
    #[arg(long, value_name = "ADDRESS", value_parser = checked("acme_email"))]
    pub acme_email: Option<String>,
    /// For --web acme: root certificates for connecting to a private authority
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_HTTPS_ROOTS")]
    pub https_roots: Option<PathBuf>,
    /// For --web public with --ssh: your certificate, valid for all names
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,
    /// Its private key
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
    /// Directory to create [default: ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Directory on the servers under which they keep their data
    #[arg(long, value_name = "DIR", default_value = STATE_DIR)]
    pub data: PathBuf,
    /// UDP port on which clients find the cluster; 0 turns that off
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
    /// Add a server to a cluster: make its archive, or with --ssh do all steps
    #[command(alias = "create")]
    Add(AddServerArgs),
    /// Install a server's archive on this machine; overwrites nothing
    Install {
        /// Archive that `rustchat setup` made for this server, or - for standard input
        archive: PathBuf,
        /// Directory for the configuration
        #[arg(long, value_name = "DIR", default_value = CONFIG_DIR)]
        into: PathBuf,
    },
    /// Over SSH, put a server with the settings of the others in place of a lost one
    Replace(ReplaceArgs),
    /// Over SSH, install this version on one server after the other
    Upgrade(UpgradeArgs),
    /// Carry out the requests of `setup` on another machine
    #[command(hide = true)]
    Agent {
        /// Package that this program is from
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
    /// Address or host name of the server
    #[arg(long, value_name = "HOST")]
    pub host: String,
    /// Its node ID [default: the next one]
    #[arg(long, value_name = "ID", value_parser = node_id_parser())]
    pub node: Option<NodeId>,
    /// Directory with the cluster's nodes.conf and keys [default: this one, or ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Directory on the server under which it keeps its data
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
    /// Address or host name of the new machine [default: that of the old one]
    #[arg(long, value_name = "HOST")]
    pub host: Option<String>,
    /// Directory with the cluster's nodes.conf and keys [default: this one, or ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    #[command(flatten)]
    pub join: JoinArgs,
}

#[derive(Clone, Debug, Args)]
pub struct UpgradeArgs {
    /// Node IDs of the servers [default: all]
    #[arg(value_name = "ID", value_parser = node_id_parser())]
    pub node_ids: Vec<NodeId>,
    /// Do not make a backup first
    #[arg(long)]
    pub no_backup: bool,
    /// Directory with the cluster's nodes.conf and keys [default: this one, or ./rustchat-NAME]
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
    /// A setting in which this server differs from the others (may be repeated)
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, toml::Value)>,
    /// File with the URL of this server's database, if the others do not share one URL
    #[arg(long, value_name = "FILE")]
    pub store_file: Option<PathBuf>,
}

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = OVER_SSH)]
pub struct RemoteArgs {
    /// Install with ssh, as root or a user with sudo [default USER: the last one, else ssh's own]
    #[arg(long, value_name = "USER", value_parser = parse_user)]
    pub ssh: Option<Option<String>>,
    /// Program, package or archive of this version; one for each kind of processor [default: the
    /// running program]
    #[arg(long, value_name = "FILE")]
    pub program: Vec<PathBuf>,
    /// Only check the hosts, and print the steps
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    pub yes: bool,
    /// Go on although ports, names, clocks or settings seem wrong
    #[arg(long)]
    pub skip_checks: bool,
}

impl RemoteArgs {
    pub(super) fn login(&self, dir: &Path) -> Result<SshLogin, Failure> {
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
