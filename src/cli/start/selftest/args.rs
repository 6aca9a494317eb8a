//! Arguments of `rustchat selftest`.

use crate::cli::shared_args::TrustArgs;
use clap::{Args, Subcommand};
use rustchat_chat::text::units::duration;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum SelftestCommand {
    /// Write and sync a temporary file as a server writes its log; exit code 1 if a check fails
    Disk {
        /// A directory on the disk [default: where this machine's server keeps its data]
        dir: Option<PathBuf>,
        /// Minimum rate of large writes, per second
        #[arg(long, value_name = "SIZE", default_value = "10MiB", value_parser = rustchat_chat::text::units::size)]
        min_rate: u64,
        #[command(flatten)]
        options: TestOptions,
    },
    /// Check names, ports, round trips, keys and clocks of all servers, as seen from this machine;
    /// exit code 1 if a check fails
    Network {
        #[command(flatten)]
        options: TestOptions,
        #[command(flatten)]
        trust: TrustArgs,
    },
}

#[derive(Clone, Debug, Args)]
pub struct TestOptions {
    /// How long to measure
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = duration)]
    pub duration: Duration,
    /// Time within which 99 of 100 syncs or round trips must end [default: 75ms; for round trips,
    /// up to 450ms, depending on their median]
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub max_p99: Option<Duration>,
    /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// else that of the installed server]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}
