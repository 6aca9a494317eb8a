//! Arguments of `rustchat recover`.

use clap::Subcommand;
use rustchat_cli_core::machine::data_location::DataLocationArgs;
use std::path::PathBuf;

#[derive(Clone, Debug, Subcommand)]
pub enum RecoverCommand {
    /// Create a recovery plan that describes a stopped server's data. With --merge, find which
    /// server has the newest data
    Plan {
        #[command(flatten)]
        location: DataLocationArgs,
        /// Write the plan to this file, which must not already exist
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
        /// Compare the plans of all surviving servers, and choose the server to recover from
        #[arg(
            long,
            value_name = "PLAN",
            num_args = 1..,
            conflicts_with_all = ["data", "store", "store_file", "node"]
        )]
        merge: Vec<PathBuf>,
        /// Print one JSON document
        #[arg(long)]
        json: bool,
    },
    /// Make a stopped server the only voter in its cluster. Any data that this server does not have
    /// is lost
    Quorum {
        #[command(flatten)]
        location: DataLocationArgs,
        /// Recovery plan that selects this server: a merged plan, or the server's own plan if it is
        /// the only survivor
        #[arg(long, value_name = "PLAN")]
        plan: PathBuf,
        /// Confirm the loss of messages that only the lost servers had, by giving the cluster ID
        /// from the plan
        #[arg(long, alias = "accept-data-loss", value_name = "CLUSTER-ID")]
        accept_loss: String,
        /// Number of user and conversation IDs to skip, because the lost servers may have assigned
        /// them
        #[arg(long, value_name = "N", default_value_t = 1_000_000,
            value_parser = clap::value_parser!(u64).range(..=1 << 40))]
        bump: u64,
        /// Print one JSON document
        #[arg(long)]
        json: bool,
    },
}
