//! `rustchat setup`: creates everything that a new cluster needs, as one archive for each server,
//! and installs such an archive.

mod create;
mod install;
pub(super) mod invitations;
mod plan;

use super::outcome::Outcome;
use super::service::{CONFIG_DIR, STATE_DIR};
use crate::config::DISCOVERY_PORT;
use clap::{Args, Subcommand};
use std::path::PathBuf;

/// Files in a server's archive, besides its key and the invitations.
const SETTINGS: &str = "rustchat.toml";
const NODES: &str = "nodes.conf";
const AUTHORITY: &str = "keys/cluster.crt";
/// The mode of files without secrets: every user's `rustchat status` reads them.
const PUBLIC: u32 = 0o644;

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
    #[arg(long, value_name = "N", value_parser = plan::invitations)]
    pub invitations: Option<usize>,
    /// Directory to create [default: ./rustchat-NAME]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Directory on the servers under which they keep their data
    #[arg(long, value_name = "DIR", default_value = STATE_DIR)]
    pub data: PathBuf,
    /// UDP port on which clients find the cluster; 0 turns that off
    #[arg(long, value_name = "PORT", default_value_t = DISCOVERY_PORT)]
    pub discovery: u16,
}

#[derive(Clone, Debug, Subcommand)]
pub enum SetupCommand {
    /// Install a server's archive on this machine; overwrites nothing
    Install {
        /// Archive that `rustchat setup` made for this server, or - for standard input
        archive: PathBuf,
        /// Directory for the configuration
        #[arg(long, value_name = "DIR", default_value = CONFIG_DIR)]
        into: PathBuf,
    },
}

pub(super) fn run(args: &SetupArgs) -> Outcome {
    match &args.command {
        Some(SetupCommand::Install { archive, into }) => install::run(archive, into),
        None => create::run(&plan::Plan::of(args)?),
    }
}
