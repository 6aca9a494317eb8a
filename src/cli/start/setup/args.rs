//! Arguments of `rustchat setup`.

use super::invitations::parse_count;
use super::web::{Certificate, parse_name};
use crate::cli::machine::installed::{CONFIG_DIR, STATE_DIR};
use crate::cli::shared_args::node_id_parser;
use crate::config::DISCOVERY_PORT;
use clap::{Args, Subcommand};
use rustchat_chat::ids::NodeId;
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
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
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Subcommand)]
pub enum SetupCommand {
    /// Make the archive for a further server of a cluster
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
}

#[derive(Clone, Debug, Args)]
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
    #[arg(long, value_name = "DIR", default_value = STATE_DIR)]
    pub data: PathBuf,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}
