//! Arguments of `member`, `leader`, `drain` and `undrain`.

use crate::cli::administer::survey::SurveyArgs;
use clap::{Args, Subcommand};
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::shared_args::{CallArgs, node_id_parser};
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum MemberCommand {
    /// List the servers in the cluster. Works even when there is no leader
    List(SurveyArgs),
    /// Add a server as a learner. It does not vote or count towards the quorum until you promote it
    #[command(alias = "create")]
    Add {
        /// Unused node ID for the new server, from 1 to 999
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// IP address or host name that clients and the other servers use to reach the new server
        host: String,
        /// TCP port for client connections
        #[arg(long, value_name = "PORT", default_value_t = 7101)]
        client: u16,
        /// TCP port for connections from the other servers
        #[arg(long, value_name = "PORT", default_value_t = 7201)]
        peer: u16,
        /// Accept a host name that does not resolve on this machine
        #[arg(long)]
        unresolved: bool,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Change a server's address, and announce it to all servers and clients
    Address {
        /// Node ID of the server
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// New IP address or host name
        host: String,
        /// TCP port for client connections [default: unchanged]
        #[arg(long, value_name = "PORT")]
        client: Option<u16>,
        /// TCP port for connections from the other servers [default: unchanged]
        #[arg(long, value_name = "PORT")]
        peer: Option<u16>,
        /// Accept a host name that does not resolve on this machine
        #[arg(long)]
        unresolved: bool,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Promote a learner that has caught up to a voter
    Promote {
        /// Node ID of the learner
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Remove a server from the cluster after moving its shards to other servers. Rejected if the
    /// remaining servers would have no quorum
    Remove {
        /// Node ID of the server
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
        /// Remove the server even if it is down and holds the last replica of a shard. The messages
        /// in that shard are lost
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        order: OrderArgs,
    },
}

/// Options of every command that changes the cluster.
#[derive(Clone, Debug, Args)]
pub struct OrderArgs {
    #[command(flatten)]
    pub call: CallArgs,
    /// Show what would happen without changing anything
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Clone, Debug, Subcommand)]
pub enum LeaderCommand {
    /// Show the current leader and its term
    Show(SurveyArgs),
    /// Transfer leadership, and wait until the new leader is elected
    Transfer {
        /// Node ID of the new leader [default: the server with the most complete log]
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: Option<NodeId>,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Transfer leadership to any other server
    #[command(hide = true)]
    StepDown(OrderArgs),
}

#[derive(Clone, Debug, Args)]
pub struct DrainArgs {
    /// Node ID of the server
    #[arg(value_name = "ID", value_parser = node_id_parser())]
    pub node_id: NodeId,
    /// Wait until the server has no clients and is not the leader
    #[arg(long)]
    pub wait: bool,
    /// Timeout for --wait
    #[arg(long, alias = "timeout", value_name = "TIME", default_value = "30s")]
    #[arg(value_parser = duration)]
    pub within: Duration,
    #[command(flatten)]
    pub order: OrderArgs,
}
