//! Arguments of `rustchat backup`.

use clap::builder::{FalseyValueParser, NonEmptyStringValueParser};
use clap::{Args, Subcommand};
use rustchat_backup::BackupRequest;
use rustchat_chat::text::units;
use rustchat_cli_core::machine::data_location::{DataLocationArgs, StoreLocationArgs};
use rustchat_cli_core::shared_args::AdminArgs;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum BackupCommand {
    /// Back up all users, conversations and messages from a running cluster or a stopped server
    Create(Box<CreateArgs>),
    /// Show where and when a backup was created, and how much data it contains
    Inspect {
        /// Backup file
        file: PathBuf,
        #[command(flatten)]
        read: ReadArgs,
    },
    /// Read an entire backup and check it for corruption
    Verify {
        /// Backup file
        file: PathBuf,
        #[command(flatten)]
        read: ReadArgs,
    },
    /// Restore a backup as a new single-server cluster. Other servers then join with
    /// `serve --rejoin`
    Restore(RestoreArgs),
    /// Merge missing messages from backups into a stopped server. Run this after `recover quorum`
    /// or `backup restore`, before other servers join
    Merge {
        /// Full or partial backups of the same cluster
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
    /// Private key file from `age-keygen`, for decrypting the backup (may be repeated)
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
    /// Replace the old cluster, so that its clients switch to the new cluster automatically.
    /// Without this option, the new cluster is a copy for inspection that clients do not use
    #[arg(long)]
    pub successor: bool,
    /// Move any existing data aside before restoring
    #[arg(long)]
    pub move_aside: bool,
    /// Allow a backup that contains only part of the message history. Add the other parts with
    /// `backup merge`
    #[arg(long)]
    pub partial_ok: bool,
    /// Number of user and conversation IDs to skip, because the old cluster may have assigned them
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
    /// Output file, which must not already exist
    #[arg(long, value_name = "FILE", required_unless_present = "dir")]
    pub out: Option<PathBuf>,
    /// Output directory. The file is named after the cluster and the current time. On a server, the
    /// settings backup_recipients, backup_compress and backup_copy apply
    #[arg(long, value_name = "DIR", conflicts_with = "out")]
    pub dir: Option<PathBuf>,
    /// Rotate backups: once the new backup is verified, keep only this many of the cluster's
    /// backups in --dir
    #[arg(long, value_name = "N", conflicts_with = "out")]
    pub keep: Option<std::num::NonZeroUsize>,
    /// Encrypt the backup to this public key from `age-keygen` (may be repeated) [env:
    /// RUSTCHAT_BACKUP_RECIPIENTS]
    #[arg(long, value_name = "age1…")]
    pub recipient: Vec<String>,
    /// Do not encrypt this backup, even if the cluster's nightly backups are encrypted
    #[arg(long, conflicts_with = "recipient")]
    pub no_encryption: bool,
    /// Shell command that copies the backup elsewhere, or `off`. It gets the paths of the file and
    /// of --dir in RUSTCHAT_BACKUP_FILE and RUSTCHAT_BACKUP_DIR [env: RUSTCHAT_BACKUP_COPY]
    #[arg(long, value_name = "COMMAND", conflicts_with = "out")]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    pub copy: Option<String>,
    /// Time after which the copy command is killed and counts as failed
    #[arg(long, value_name = "TIME", env = "RUSTCHAT_BACKUP_COPY_WITHIN")]
    #[arg(default_value = "6h", value_parser = time_limit)]
    pub copy_within: Duration,
    /// Compress the backup with zstd. Versions up to 0.4 can read it only after `zstd --decompress`
    #[arg(long, env = "RUSTCHAT_BACKUP_COMPRESS", value_parser = FalseyValueParser::new())]
    pub compress: bool,
    /// Allow a stale or incomplete backup. Use this if there is no quorum, if all replicas of a
    /// shard are down, or if a stopped server cannot apply the rest of its Raft log
    #[arg(long)]
    pub stale_ok: bool,
    /// Exclude file attachments. The messages they are attached to are still backed up
    #[arg(long)]
    pub without_files: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Back up the stopped server on this machine (implied by --data, --store and --store-file)
    #[arg(long)]
    pub stopped: bool,
    /// Node ID of the stopped server [default: detected from this machine's addresses]
    // For a running server, the earlier spelling of `--admin`.
    #[arg(long, value_name = "ID")]
    pub node: Vec<String>,
    #[command(flatten)]
    pub location: StoreLocationArgs,
    #[command(flatten)]
    pub admin: AdminArgs,
}

fn time_limit(text: &str) -> Result<Duration, String> {
    let limit = units::duration(text)?;
    let is_valid = !limit.is_zero() && limit <= Duration::from_hours(7 * 24);
    if is_valid { Ok(limit) } else { Err("write a time above 0 and up to 7d".to_owned()) }
}

impl CreateArgs {
    pub(super) const fn request(&self) -> BackupRequest {
        BackupRequest { stale_ok: self.stale_ok, without_files: self.without_files }
    }

    pub(super) const fn is_of_stopped(&self) -> bool {
        self.stopped || self.location.data.is_some() || self.location.names_store()
    }
}
