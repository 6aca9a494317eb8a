//! Arguments of `rustchat recover`.

use crate::cli::machine::data_location::DataLocationArgs;
use clap::Subcommand;
use std::path::PathBuf;

#[derive(Clone, Debug, Subcommand)]
pub enum RecoverCommand {
    /// Print what a stopped server has; with --merge, which of several servers has the newest data
    Plan {
        #[command(flatten)]
        location: DataLocationArgs,
        /// Write the plan to this file, which must not exist
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
        /// Plans of all remaining servers: choose the one to continue with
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
    /// Make a stopped server the only voter of its cluster; data that it does not have is lost
    Quorum {
        #[command(flatten)]
        location: DataLocationArgs,
        /// The plan that chooses this server: a merged one, or its own if no other server is left
        #[arg(long, value_name = "PLAN")]
        plan: PathBuf,
        /// ID of the cluster, as in the plan: confirms that messages only the lost servers had are
        /// gone
        #[arg(long, alias = "accept-data-loss", value_name = "CLUSTER-ID")]
        accept_loss: String,
        /// Skip this many user and conversation numbers, since the lost servers may have assigned
        /// them
        #[arg(long, value_name = "N", default_value_t = 1_000_000,
            value_parser = clap::value_parser!(u64).range(..=1 << 40))]
        bump: u64,
        /// Print one JSON document
        #[arg(long)]
        json: bool,
    },
}
