//! Arguments of `rustchat selftest`.

use clap::{Args, Subcommand};
use rustchat_chat::text::units::duration;
use rustchat_cli_core::shared_args::TrustArgs;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum SelftestCommand {
    /// Test disk speed by writing and syncing a temporary file, as a server does with its Raft log.
    /// Exits with code 1 if a check fails
    Disk {
        /// A directory on the disk to test [default: the local server's data directory]
        dir: Option<PathBuf>,
        /// Minimum throughput for large writes, per second
        #[arg(long, value_name = "SIZE", default_value = "10MiB", value_parser = rustchat_chat::text::units::size)]
        min_rate: u64,
        #[command(flatten)]
        options: TestOptions,
    },
    /// Check every server's DNS name, ports, round-trip time, MTU, key and clock from this machine.
    /// Exits with code 1 if a check fails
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
    /// Maximum p99 latency of disk syncs or network round trips [default: 75ms; for round trips, up
    /// to 450ms, depending on their median]
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub max_p99: Option<Duration>,
    /// File that lists the cluster's servers [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// otherwise the installed server's nodes.conf]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}
