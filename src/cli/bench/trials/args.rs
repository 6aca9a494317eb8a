//! Arguments of the long benchmark jobs.

use crate::cli::bench::load_args::{
    LoadArgs, WindowArgs, bound, milliseconds, seconds, whole_seconds,
};
use clap::{Args, Subcommand, value_parser};
use rustchat_chat::text::units;

#[derive(Clone, Debug, Subcommand)]
pub enum TrialArgs {
    /// Measure memory use with many idle clients, and how fast they reconnect when two servers are
    /// killed in turn. The open file limit (`ulimit -n`) must be at least 1.5 times the number of
    /// clients
    Connections(ConnectionsArgs),
    /// Measure presence traffic (online status and typing indicators) to clients and between
    /// servers, in bytes per second
    Presence(PresenceArgs),
    /// Measure delivery over federation links, from one sender to a receiver in each other cluster
    Links(LinksArgs),
    /// Measure failover time by repeatedly killing the leader while a client sends at a fixed rate
    Failover(FailoverArgs),
    /// Measure how a large message history affects throughput, history reads, restart time, memory
    /// and disk usage
    History(HistoryArgs),
    /// Measure sharding on five servers with capacities 4, 4, 2, 1, 1: disk usage and throughput
    /// with three and five replicas, history reads from remote shards, and the cost of adding a
    /// sixth server
    Shards(ShardsArgs),
    /// Upload files while other clients chat, and measure upload speed, message latency, elections
    /// and memory use
    Files(FilesArgs),
    /// Push an @all mention to a local push service while other clients chat, and measure delivery
    /// time, duplicates and message latency
    Push(PushArgs),
}

#[derive(Clone, Debug, Args)]
pub struct PushArgs {
    /// Number of push subscriptions, one per user
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=5000))]
    pub subscriptions: u32,
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Messages per second that other clients send
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// How long to measure baseline latency without push notifications, and how long to wait for
    /// duplicates at the end, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    /// Exit with code 1 if push notifications increase p99 message latency by more than this factor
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
    /// Exit with code 1 if the servers together use more than this many bytes of memory per idle
    /// client
    #[arg(long, value_name = "BYTES", value_parser = value_parser!(u64).range(1..))]
    pub max_client_bytes: Option<u64>,
    /// Exit with code 1 if the clients of a killed server take more than this many seconds to
    /// reconnect
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_resume: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct PresenceArgs {
    /// Number of clients, one per user
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(2..=10_000))]
    pub clients: u32,
    /// Duration of each phase (without presence changes, then with them), in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    #[command(flatten)]
    pub own: OwnServersArgs,
    /// Exit with code 1 if a client receives more than this many bytes per second while other
    /// clients connect, disconnect and type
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
    /// Number of times to kill the leader, as with `kill -9`
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u32).range(..=10_000))]
    pub rounds: u32,
    /// Number of planned leadership transfers
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u32).range(..=10_000))]
    pub planned: u32,
    /// Messages per second
    #[arg(long, value_name = "N", default_value_t = 5000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    /// Exit with code 1 if the median failover time (the gap in acknowledgements after a kill)
    /// exceeds this many seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_median: Option<f64>,
    /// Exit with code 1 if the longest failover time exceeds this many seconds
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_longest: Option<f64>,
    /// Exit with code 1 if acknowledgements stall for more than this many milliseconds during a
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
    /// Number of messages to store. A tenth of them go to a single conversation
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = value_parser!(u64).range(100..))]
    pub stored: u64,
    /// Number of users. Half of them send messages, each to ten other users
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = value_parser!(u32).range(2..=1000))]
    pub users: u32,
    /// Number of messages per throughput measurement, taken before and after storing the history
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = value_parser!(u64).range(1..))]
    pub messages: u64,
    /// Number of history pages to read, with 50 messages per page
    #[arg(long, value_name = "N", default_value_t = 2000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub pages: u32,
    /// Message size in bytes
    #[arg(long, value_name = "B", default_value_t = 100, value_parser = value_parser!(u32).range(17..=16_384))]
    pub size: u32,
    #[command(flatten)]
    pub window: WindowArgs,
    /// Exit with code 1 if the p99 latency of reading a history page exceeds this many milliseconds
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_page_p99: Option<f64>,
    /// Exit with code 1 if a killed follower takes more than this many seconds to recover
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    pub max_restart: Option<f64>,
    /// Exit with code 1 if a server uses more than this many MiB of memory
    #[arg(long, value_name = "MIB", value_parser = bound)]
    pub max_resident: Option<f64>,
    /// Exit with code 1 if throughput with the stored history is below this fraction of the initial
    /// throughput
    #[arg(long, value_name = "PART", value_parser = bound)]
    pub min_ratio: Option<f64>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
pub struct ShardsArgs {
    /// Number of messages to store in each cluster. A million messages use 1 GB of disk in total
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = value_parser!(u64).range(1000..))]
    pub stored: u64,
    /// Number of users. Half of them send messages, each to ten other users
    #[arg(long, value_name = "N", default_value_t = 24, value_parser = value_parser!(u32).range(16..=1000))]
    pub users: u32,
    /// Number of messages per throughput measurement, taken before and after storing the history
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = value_parser!(u64).range(1..))]
    pub messages: u64,
    /// Number of times to repeat each throughput measurement. The median is reported
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = value_parser!(u32).range(1..=100))]
    pub rounds: u32,
    /// Number of history pages to read from local shards, and again from remote shards, with 50
    /// messages per page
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
    /// Disable TLS
    #[arg(long)]
    pub insecure_plain: bool,
    /// Exit with code 1 if the amount of history on a server deviates from its target share by more
    /// than this percentage
    #[arg(long, value_name = "PERCENT", value_parser = bound)]
    pub max_deviation: Option<f64>,
    /// Exit with code 1 if the p99 latency of remote history reads exceeds that of local reads by
    /// more than this many milliseconds
    #[arg(long, value_name = "MS", value_parser = milliseconds)]
    pub max_remote: Option<f64>,
    /// Exit with code 1 if adding a server increases p99 message latency by more than this factor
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
    /// Size of each file uploaded while other clients chat
    #[arg(long, value_name = "SIZE", default_value = "25MiB", value_parser = units::size)]
    pub size: u64,
    /// Number of files to upload sequentially
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = value_parser!(u32).range(1..=1000))]
    pub files: u32,
    /// Number of files to upload concurrently, each by a different user
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u32).range(1..=100))]
    pub at_once: u32,
    /// Size of the small file in the memory measurement
    #[arg(long, value_name = "SIZE", default_value = "10MiB", value_parser = units::size)]
    pub small: u64,
    /// Size of the large file in the memory measurement
    #[arg(long, value_name = "SIZE", default_value = "100MiB", value_parser = units::size)]
    pub large: u64,
    /// Messages per second that other clients send
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub rate: u32,
    /// How long to measure baseline latency without uploads, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = whole_seconds::<u64>(86_400))]
    pub seconds: u64,
    /// Exit with code 1 if sequential uploads run at less than this fraction of `file_rate`. If any
    /// threshold is set, an election also fails the benchmark
    #[arg(long, value_name = "PART", value_parser = bound)]
    pub min_pace: Option<f64>,
    /// Exit with code 1 if sequential uploads increase p99 message latency by more than this factor
    #[arg(long, value_name = "FACTOR", value_parser = bound)]
    pub max_slowdown: Option<f64>,
    /// Exit with code 1 if a process's memory use grows by more than this many MiB from the small
    /// file to the large file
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
    /// Disable TLS
    #[arg(long)]
    pub insecure_plain: bool,
}
