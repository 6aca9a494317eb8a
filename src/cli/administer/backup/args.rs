//! Arguments of `rustchat backup`.

use crate::cli::machine::data_location::{DataLocationArgs, StoreLocationArgs};
use crate::cli::shared_args::AdminArgs;
use clap::{Args, Subcommand};
use rustchat_backup::BackupRequest;
use std::path::PathBuf;

#[derive(Clone, Debug, Subcommand)]
pub enum BackupCommand {
    /// Back up users, conversations and all messages of a running cluster, or of a stopped server
    Create(Box<CreateArgs>),
    /// Print where and when a backup was made, and how much it contains
    Inspect {
        /// Backup file
        file: PathBuf,
        #[command(flatten)]
        read: ReadArgs,
    },
    /// Read a whole backup and check it for damage
    Verify {
        /// Backup file
        file: PathBuf,
        #[command(flatten)]
        read: ReadArgs,
    },
    /// Start a new cluster from a backup, with one server; others join with `serve --rejoin`
    Restore(RestoreArgs),
    /// Add the messages of backups to a stopped server that lacks them after `recover quorum` or
    /// `backup restore`, before other servers join it
    Merge {
        /// Backups of the same cluster, partial or whole
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        #[command(flatten)]
        read: ReadArgs,
        #[command(flatten)]
        location: DataLocationArgs,
    },
}

/// Options of all commands that read backups.
#[derive(Clone, Debug, Args)]
pub struct ReadArgs {
    /// File with the private key for an encrypted backup, from `age-keygen` (may be repeated)
    #[arg(long, value_name = "FILE")]
    pub identity: Vec<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct RestoreArgs {
    /// Backup file
    pub file: PathBuf,
    /// Replace the old cluster: its clients switch to the new one by themselves. Without this
    /// option the new cluster is a copy for inspection, which clients do not use
    #[arg(long)]
    pub successor: bool,
    /// Move existing data aside first
    #[arg(long)]
    pub move_aside: bool,
    /// Restore a backup that has only a part of the history; `backup merge` adds other parts
    #[arg(long)]
    pub partial_ok: bool,
    /// Skip this many user and conversation numbers, since the old cluster may have assigned them
    /// after the backup
    #[arg(long, value_name = "N", default_value_t = 1_000_000,
        value_parser = clap::value_parser!(u64).range(..=1 << 40))]
    pub bump: u64,
    #[command(flatten)]
    pub read: ReadArgs,
    #[command(flatten)]
    pub location: DataLocationArgs,
}

#[derive(Clone, Debug, Args)]
pub struct CreateArgs {
    /// File to write, which must not exist
    #[arg(long, value_name = "FILE", required_unless_present = "dir")]
    pub out: Option<PathBuf>,
    /// Directory for a file that is named by cluster and time
    #[arg(long, value_name = "DIR", conflicts_with = "out")]
    pub dir: Option<PathBuf>,
    /// After a verified backup, delete all but this many of the cluster's backups in --dir
    #[arg(long, value_name = "N", conflicts_with = "out")]
    pub keep: Option<std::num::NonZeroUsize>,
    /// Encrypt the backup to this public key from `age-keygen` (may be repeated) [env:
    /// RUSTCHAT_BACKUP_RECIPIENTS]
    #[arg(long, value_name = "age1…")]
    pub recipient: Vec<String>,
    /// Back up what the server has even if no majority can confirm that it is up to date, if all
    /// holders of some history are down, or if a stopped server cannot apply the rest of its log
    #[arg(long)]
    pub stale_ok: bool,
    /// Leave out the files that were sent; their messages stay
    #[arg(long)]
    pub without_files: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Back up this machine's stopped server; implied by --data, --store and --store-file
    #[arg(long)]
    pub stopped: bool,
    /// Node ID of the stopped server [default: found by this machine's addresses]
    // For a running server, the earlier spelling of `--admin`.
    #[arg(long, value_name = "ID")]
    pub node: Vec<String>,
    #[command(flatten)]
    pub location: StoreLocationArgs,
    #[command(flatten)]
    pub admin: AdminArgs,
}

impl CreateArgs {
    pub(super) const fn request(&self) -> BackupRequest {
        BackupRequest { stale_ok: self.stale_ok, without_files: self.without_files }
    }

    pub(super) const fn is_of_stopped(&self) -> bool {
        self.stopped || self.location.data.is_some() || self.location.names_store()
    }
}
