//! Arguments of `member`, `leader`, `drain` and `undrain`.

use crate::cli::administer::survey::SurveyArgs;
use crate::cli::shared_args::{CallArgs, node_id_parser};
use clap::{Args, Subcommand};
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::units::duration;
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum MemberCommand {
    /// List the members of the cluster; works without a leader
    List(SurveyArgs),
    /// Add a server as a learner: it has no vote, and changes no majority, until it is promoted
    #[command(alias = "create")]
    Add {
        /// Node ID of the new server: from 1 to 999, and not in use
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// Address or host name at which clients and the other servers reach it
        host: String,
        /// Its TCP port for clients
        #[arg(long, value_name = "PORT", default_value_t = 7101)]
        client: u16,
        /// Its TCP port for the other servers
        #[arg(long, value_name = "PORT", default_value_t = 7201)]
        peer: u16,
        /// Accept a host name that cannot be looked up on this machine
        #[arg(long)]
        unresolved: bool,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Tell all servers and clients the new address of a member
    Address {
        /// Node ID of the member
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// Its new address or host name
        host: String,
        /// Its TCP port for clients [default: unchanged]
        #[arg(long, value_name = "PORT")]
        client: Option<u16>,
        /// Its TCP port for the other servers [default: unchanged]
        #[arg(long, value_name = "PORT")]
        peer: Option<u16>,
        /// Accept a host name that cannot be looked up on this machine
        #[arg(long)]
        unresolved: bool,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Give a learner that has caught up a vote
    Promote {
        /// Node ID of the learner
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// Remove a server from the cluster, once it has handed its history over; refused if the
    /// others would have no majority
    Remove {
        /// Node ID of the server
        #[arg(value_name = "ID", value_parser = node_id_parser())]
        node_id: NodeId,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
        /// Even if it is down and has the last copy of some history: these messages are lost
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
    /// Only print what would happen
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Clone, Debug, Subcommand)]
pub enum LeaderCommand {
    /// Show which server leads, and in which term
    Show(SurveyArgs),
    /// Transfer leadership; waits until the new leader is elected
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
    /// Wait until it has no clients and does not lead
    #[arg(long)]
    pub wait: bool,
    /// Time limit for --wait
    #[arg(long, alias = "timeout", value_name = "TIME", default_value = "30s")]
    #[arg(value_parser = duration)]
    pub within: Duration,
    #[command(flatten)]
    pub order: OrderArgs,
}
