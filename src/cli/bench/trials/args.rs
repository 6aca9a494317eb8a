//! Arguments of the long benchmark jobs.

use crate::cli::bench::load_args::{
    LoadArgs, WindowArgs, bound, milliseconds, seconds, whole_seconds,
};
use clap::{Args, Subcommand, value_parser};
use rustchat_chat::text::units;

#[derive(Clone, Debug, Subcommand)]
pub enum TrialArgs {
    /// Many idle clients: their memory, and how fast they reconnect when one server is killed, and
    /// then another; needs 1.5 times as many open files as clients (`ulimit -n`)
    Connections(ConnectionsArgs),
    /// Presence traffic (who is online, who is writing): bytes per second to clients and between
    /// servers
    Presence(PresenceArgs),
    /// Several linked clusters: one sender, and one receiver in each other cluster
    Links(LinksArgs),
    /// Kill the leader repeatedly while a client sends at a fixed rate
    Failover(FailoverArgs),
    /// Store many messages, and measure what that costs: sending speed, reading old messages,
    /// restart time, memory and disk
    History(HistoryArgs),
    /// Five servers with capacities 4, 4, 2, 1, 1: disk and speed with three copies of the history
    /// and with five, pages from other servers, and the cost of adding a sixth
    Shards(ShardsArgs),
    /// Store files while others chat: their speed, the delay of messages, elections and memory
    Files(FilesArgs),
    /// Push an @all to a service on this machine while others chat: the time until all have it,
    /// repeats, and the delay of messages
    Push(PushArgs),
}

#[derive(Clone, Debug, Args)]
pub struct PushArgs {
    /// Number of subscriptions, each of a user of its own
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=5000))]
    pub subscriptions: u32,
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Messages per second that others send
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// How long to measure them without pushes, and to wait for repeats at the end, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    /// Exit with 1 if the pushes raise the 99th percentile of messages by more than this factor
    #[arg(long, value_name = "FACTOR", value_parser = bound)]
    pub max_slowdown: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct ConnectionsArgs {
    /// Number of clients, with one connection each
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = value_parser!(u32).range(1..=20_000))]
    pub clients: u32,
    /// How long the clients are idle before memory is measured, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = whole_seconds::<u64>(86_400))]
    pub idle: u64,
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Exit with 1 if the servers together use more than this many bytes of memory per idle client
    #[arg(long, value_name = "BYTES", value_parser = value_parser!(u64).range(1..))]
    pub max_client_bytes: Option<u64>,
    /// Exit with 1 if clients of a killed server take more than this many seconds to reconnect
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_resume: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct PresenceArgs {
    /// Number of clients, each of a user of its own
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(2..=10_000))]
    pub clients: u32,
    /// How long to measure without changes, and then again with changes, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Exit with 1 if a client is sent more than this many bytes a second while others come, go and
    /// write
    #[arg(long, value_name = "BYTES", value_parser = bound)]
    pub max_client_rate: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct LinksArgs {
    /// Number of clusters to start
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = value_parser!(u32).range(2..=20))]
    pub clusters: u32,
    /// Number of servers per cluster
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u32).range(1..=9))]
    pub servers: u32,
    #[command(flatten)]
    pub load: LoadArgs,
    #[command(flatten)]
    pub window: WindowArgs,
}

#[derive(Clone, Debug, Args)]
pub struct FailoverArgs {
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// How often to kill the leader, as `kill -9` does
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u32).range(..=10_000))]
    pub rounds: u32,
    /// How often to transfer leadership
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u32).range(..=10_000))]
    pub planned: u32,
    /// Messages per second
    #[arg(long, value_name = "N", default_value_t = 5000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    /// Exit with 1 if the median time without acknowledgements after a kill exceeds this many
    /// seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_median: Option<f64>,
    /// Exit with 1 if the longest time without acknowledgements after a kill exceeds this many
    /// seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_longest: Option<f64>,
    /// Exit with 1 if acknowledgements pause for more than this many milliseconds during a
    /// leadership transfer
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_pause: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct HistoryArgs {
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Number of messages to store; a tenth of them go to one conversation
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = value_parser!(u64).range(100..))]
    pub stored: u64,
    /// Number of users; half of them write, each to ten others
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = value_parser!(u32).range(2..=1000))]
    pub users: u32,
    /// Number of messages to send for measuring the speed, before and after storing
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = value_parser!(u64).range(1..))]
    pub messages: u64,
    /// Number of pages to read, of 50 old messages each
    #[arg(long, value_name = "N", default_value_t = 2000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub pages: u32,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    #[command(flatten)]
    pub window: WindowArgs,
    /// Exit with 1 if the 99th percentile of the time to read a page exceeds this many milliseconds
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_page_p99: Option<f64>,
    /// Exit with 1 if a killed follower takes more than this many seconds to be back
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_restart: Option<f64>,
    /// Exit with 1 if a server uses more than this many MiB of memory
    #[arg(long, value_name = "MIB", value_parser = bound)]
    pub max_resident: Option<f64>,
    /// Exit with 1 if the speed after storing is less than this fraction of the speed before
    #[arg(long, value_name = "PART", value_parser = bound)]
    pub min_ratio: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct ShardsArgs {
    /// Number of messages to store in each cluster; a million take 1 GB of disk in all
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = value_parser!(u64).range(1000..))]
    pub stored: u64,
    /// Number of users; half of them write, each to ten others
    #[arg(long, value_name = "N", default_value_t = 24, value_parser = value_parser!(u32).range(16..=1000))]
    pub users: u32,
    /// Number of messages to send for measuring the speed, before and after storing
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = value_parser!(u64).range(1..))]
    pub messages: u64,
    /// How often to measure each speed; the median counts
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = value_parser!(u32).range(1..=100))]
    pub rounds: u32,
    /// Number of local pages to read, of 50 old messages each, and of remote ones
    #[arg(long, value_name = "N", default_value_t = 2000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub pages: u32,
    /// Messages per second before and while a server is added
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// How long to measure the latency before a server is added, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    #[command(flatten)]
    pub window: WindowArgs,
    /// Use no TLS
    #[arg(long)]
    pub insecure_plain: bool,
    /// Exit with 1 if a server's history differs from its share by more than this percentage
    #[arg(long, value_name = "PERCENT", value_parser = bound)]
    pub max_deviation: Option<f64>,
    /// Exit with 1 if the 99th percentile of remote pages exceeds that of local ones by more than
    /// this many milliseconds
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_remote: Option<f64>,
    /// Exit with 1 if adding a server raises the 99th percentile of messages by more than this
    /// factor
    #[arg(long, value_name = "FACTOR", value_parser = bound)]
    pub max_slowdown: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct FilesArgs {
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Size of each file that is stored while others chat
    #[arg(long, value_name = "SIZE", default_value = "25MiB", value_parser = units::size)]
    pub size: u64,
    /// Number of files to store one after another
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = value_parser!(u32).range(1..=1000))]
    pub files: u32,
    /// Number of files to store at once, each by another user
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u32).range(1..=100))]
    pub at_once: u32,
    /// Size of the first file for which memory is measured
    #[arg(long, value_name = "SIZE", default_value = "10MiB", value_parser = units::size)]
    pub small: u64,
    /// Size of the second one
    #[arg(long, value_name = "SIZE", default_value = "100MiB", value_parser = units::size)]
    pub large: u64,
    /// Messages per second that others send
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// How long to measure them without files, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    /// Exit with 1 if one file after another is stored at less than this fraction of `file_rate`.
    /// With any bound, an election fails the job, too
    #[arg(long, value_name = "PART", value_parser = bound)]
    pub min_pace: Option<f64>,
    /// Exit with 1 if those files raise the 99th percentile of messages by more than this factor
    #[arg(long, value_name = "FACTOR", value_parser = bound)]
    pub max_slowdown: Option<f64>,
    /// Exit with 1 if a process needs this many MiB more for the large file than for the small one
    #[arg(long, value_name = "MIB", value_parser = bound)]
    pub max_growth: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

/// Options of benchmarks that always start their own servers.
#[derive(Clone, Debug, Args)]
pub struct OwnServersArgs {
    /// Number of servers to start
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u32).range(3..=9))]
    pub servers: u32,
    /// Use no TLS
    #[arg(long)]
    pub insecure_plain: bool,
}
