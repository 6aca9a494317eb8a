//! Arguments of `rustchat backup`.

use crate::cli::data_location::DataLocationArgs;
use crate::cli::operate::args::OperatorArgs;
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
pub struct BackupArgs {
    #[command(subcommand)]
    pub command: BackupCommand,
}

#[derive(Clone, Debug, Subcommand)]
pub enum BackupCommand {
    /// Back up users, conversations and all messages of a running cluster, or of a stopped server
    /// with --data or --store
    Create(CreateArgs),
    /// Print where and when a backup was made, and how much it contains
    Inspect {
        /// Backup file
        file: PathBuf,
        /// Print one JSON document
        #[arg(long)]
        json: bool,
    },
    /// Read a whole backup and check it for damage
    Verify {
        /// Backup file
        file: PathBuf,
    },
    /// Start a new cluster from a backup, with one server; others join with `serve --rejoin`
    Restore {
        /// Backup file
        file: PathBuf,
        #[command(flatten)]
        location: DataLocationArgs,
        /// Replace the old cluster: its clients switch to the new one by themselves. Without this
        /// option the new cluster is a copy for inspection, which clients do not use
        #[arg(long)]
        successor: bool,
        /// Move existing data aside first
        #[arg(long)]
        move_aside: bool,
        /// Restore a backup that has only a part of the history; `backup merge` adds other parts
        #[arg(long)]
        partial_ok: bool,
        /// Skip this many user and conversation numbers, since the old cluster may have assigned
        /// them after the backup
        #[arg(long, value_name = "N", default_value_t = 1_000_000,
            value_parser = clap::value_parser!(u64).range(..=1 << 40))]
        bump: u64,
    },
    /// Add the messages of backups to a stopped server that lacks them after `recover quorum` or
    /// `backup restore`, before other servers join it
    Merge {
        /// Backups of the same cluster, partial or whole
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        #[command(flatten)]
        location: DataLocationArgs,
    },
}

#[derive(Clone, Debug, Args)]
pub struct CreateArgs {
    /// Running server to ask, by its admin port; with --store, the node ID of the stopped server
    #[arg(long, value_name = "HOST:PORT")]
    pub node: Vec<String>,
    /// File that lists the servers; the first that answers is asked [env: RUSTCHAT_NODES] [default:
    /// ./nodes.conf, else that of the installed server]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
    /// Data directory of a stopped server
    #[arg(long, value_name = "DIR", conflicts_with_all = ["node", "store"])]
    pub data: Option<PathBuf>,
    /// Database of a stopped server, as given to `serve`: mongodb://…
    #[arg(long, value_name = "STORE")]
    pub store: Option<String>,
    /// File to write, which must not exist
    #[arg(long, value_name = "FILE", required_unless_present = "dir")]
    pub out: Option<PathBuf>,
    /// Directory for a file that is named by cluster and time
    #[arg(long, value_name = "DIR", conflicts_with = "out")]
    pub dir: Option<PathBuf>,
    /// After a verified backup, delete all but this many of the cluster's backups in --dir
    #[arg(long, value_name = "N", conflicts_with = "out")]
    pub keep: Option<std::num::NonZeroUsize>,
    /// Back up what the server has even if no majority can confirm that it is up to date, if all
    /// holders of some history are down, or if a stopped server cannot apply the rest of its log
    #[arg(long)]
    pub stale_ok: bool,
    #[command(flatten)]
    pub operator: OperatorArgs,
}
