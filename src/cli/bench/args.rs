//! Arguments of `rustchat bench`: one subcommand per benchmark.

use super::load_args::{LoadArgs, WindowArgs, whole_seconds};
use super::trials::args::TrialArgs;
use clap::{Args, Subcommand, value_parser};
use rustchat_cli_core::shared_args::TrustArgs;

#[derive(Clone, Debug, Subcommand)]
pub enum JobArgs {
    /// Measure throughput from one sender to a receiver on another server, with a window of
    /// unacknowledged messages
    Stream {
        #[command(flatten)]
        messages: MessagesArgs,
        #[command(flatten)]
        window: WindowArgs,
    },
    /// Measure latency: like `stream`, but send one message at a time
    Latency {
        #[command(flatten)]
        messages: MessagesArgs,
    },
    /// Measure latency at a fixed rate: like `stream`, but send --rate messages per second, and
    /// time each from its scheduled send time
    Rate {
        #[command(flatten)]
        messages: MessagesArgs,
        /// Messages per second
        #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
        rate: u32,
    },
    /// Measure throughput with many senders, each sending to its own receiver
    Pairs {
        #[command(flatten)]
        messages: MessagesArgs,
        #[command(flatten)]
        window: WindowArgs,
        /// Number of sender and receiver pairs
        #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u32).range(1..=1000))]
        pairs: u32,
    },
    /// Measure fan-out from one sender to a user with many devices
    Fanout {
        #[command(flatten)]
        messages: MessagesArgs,
        #[command(flatten)]
        window: WindowArgs,
        /// Number of devices of the receiving user
        #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u32).range(1..=1000))]
        devices: u32,
    },
    /// Measure delivery from one sender to a room's connected members in two phases: at full speed,
    /// then at --rate messages per second. --min-rate applies to the first phase, and --max-p99 to
    /// the second
    Rooms {
        #[command(flatten)]
        messages: MessagesArgs,
        #[command(flatten)]
        window: WindowArgs,
        #[command(flatten)]
        room: RoomArgs,
    },
    /// Measure searches over --messages messages, both on an idle cluster and while other clients
    /// send --rate messages per second. --max-p99 applies to the messages sent during searches
    Search {
        #[command(flatten)]
        messages: MessagesArgs,
        #[command(flatten)]
        window: WindowArgs,
        /// Messages per second that other clients send during searches
        #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
        rate: u32,
        /// How long the other clients send messages, in seconds
        #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = whole_seconds::<u32>(3600))]
        seconds: u32,
    },
    /// Measure memory use per idle IRC client, then throughput to a receiver that uses IRC
    Irc(IrcJobArgs),
    #[command(flatten)]
    Trial(TrialArgs),
}

#[derive(Clone, Debug, Args)]
pub struct MessagesArgs {
    #[command(flatten)]
    pub cluster: ClusterArgs,
    #[command(flatten)]
    pub load: LoadArgs,
}

#[derive(Clone, Debug, Args)]
pub struct IrcJobArgs {
    /// Number of idle IRC clients, all on one of three servers
    #[arg(long, value_name = "N", default_value_t = 2000, value_parser = value_parser!(u32).range(1..=10_000))]
    pub clients: u32,
    /// For comparison, also measure IRC-to-IRC throughput on this IRC server of your own. It must
    /// not require TLS or an account, and must have no flood limits
    #[arg(long, value_name = "HOST:PORT")]
    pub other: Option<String>,
    /// Disable TLS
    #[arg(long)]
    pub insecure_plain: bool,
    #[command(flatten)]
    pub load: LoadArgs,
    #[command(flatten)]
    pub window: WindowArgs,
}

/// The room, and its messages after the stream.
#[derive(Clone, Debug, Args)]
pub struct RoomArgs {
    /// Number of room members, excluding the sender
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=9999))]
    pub members: u32,
    /// Comma-separated numbers of connected members. Both phases run once for each number
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "100,1000", value_parser = value_parser!(u32).range(1..=9999))]
    pub connected: Vec<u32>,
    /// Messages per second in the second phase
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// Duration of the second phase, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 5, value_parser = whole_seconds::<u32>(3600))]
    pub seconds: u32,
}

/// Which servers to run the benchmark on.
#[derive(Clone, Debug, Args)]
pub struct ClusterArgs {
    /// Number of servers to start
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u32).range(1..=9))]
    pub servers: u32,
    /// Storage backend: `embedded`, or a MongoDB URL. With MongoDB, each server gets its own
    /// database, which is dropped at the end
    #[arg(long, value_name = "STORE", default_value = "embedded")]
    pub store: String,
    /// Benchmark a running cluster through this server, instead of starting temporary servers
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["servers", "store"])]
    pub server: Option<String>,
    #[command(flatten)]
    pub trust: TrustArgs,
    /// Login attempts with a wrong password per second during the benchmark. With temporary
    /// servers, the attempts come from many loopback addresses
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = value_parser!(u32).range(..=10_000))]
    pub bad_logins: u32,
}
