//! The long jobs of `rustchat bench`. They always start their own servers, since they kill them,
//! fill them with data, or link several clusters.

pub(super) mod args;
mod cluster_control;

use super::cluster::{start, wait_until_ready};
use super::job::{plan, progress, show};
use super::open_files;
use crate::demo::servers::{CLUSTER, Layout, Servers};
use args::{
    ConnectionsArgs, FailoverArgs, FilesArgs, HistoryArgs, LinksArgs, OwnServersArgs, PresenceArgs,
    PushArgs, ShardsArgs, TrialArgs,
};
use rustchat_bench::Job;
use rustchat_bench::trials::{
    connections, failover, files, history, links, presence, push, shards,
};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::outcome::End;
use rustchat_client_core::Finding;
use rustchat_net::security::Security;
use std::time::Duration;

/// Default number of messages between clusters: 2,000 to each of five others.
const LINKS: u64 = 10_000;

/// Starts servers, runs the job and prints its report.
pub(super) async fn run(args: &TrialArgs) -> anyhow::Result<End> {
    match args {
        TrialArgs::Connections(args) => connections(args).await,
        TrialArgs::Presence(args) => presence(args).await,
        TrialArgs::Links(args) => links(args).await,
        TrialArgs::Failover(args) => failover(args).await,
        TrialArgs::History(args) => history(args).await,
        TrialArgs::Shards(args) => shards(args).await,
        TrialArgs::Files(args) => files(args).await,
        TrialArgs::Push(args) => push(args).await,
    }
}

async fn failover(args: &FailoverArgs) -> anyhow::Result<End> {
    let (mut servers, finding) = start_cluster(&args.own, Layout::default()).await?;
    let plan = failover::FailoverPlan {
        kills: args.rounds,
        planned: args.planned,
        per_second: args.rate,
        size: usize::try_from(args.size)?,
        finding,
        progress: progress(args.json),
        bounds: failover::FailoverBounds {
            max_median_s: args.max_median,
            max_longest_s: args.max_longest,
            max_pause_ms: args.max_pause,
        },
    };
    show(args.json, &failover::run(&plan, &mut servers).await?)
}

async fn history(args: &HistoryArgs) -> anyhow::Result<End> {
    let (mut servers, finding) = start_cluster(&args.own, Layout::default()).await?;
    let plan = history::HistoryPlan {
        stored: args.stored,
        users: args.users,
        messages: args.messages,
        pages: args.pages,
        size: usize::try_from(args.size)?,
        window: args.window.window,
        finding,
        progress: progress(args.json),
        bounds: history::HistoryBounds {
            max_page_p99_ms: args.max_page_p99,
            max_restart_s: args.max_restart,
            max_resident_mib: args.max_resident,
            min_ratio: args.min_ratio,
        },
    };
    show(args.json, &history::run(&plan, &mut servers).await?)
}

async fn shards(args: &ShardsArgs) -> anyhow::Result<End> {
    let servers = u32::try_from(shards::CAPACITIES.len())?;
    let start = async |copies| {
        let capacities = (1..).map(NodeId).zip(shards::CAPACITIES).collect();
        let layout = Layout { capacities, copies: Some(copies), ..Layout::default() };
        let own = OwnServersArgs { servers, insecure_plain: args.insecure_plain };
        let (servers, finding) = start_cluster(&own, layout).await?;
        let plan = history::HistoryPlan {
            stored: args.stored,
            users: args.users,
            messages: args.messages,
            pages: args.pages,
            size: usize::try_from(args.size)?,
            window: args.window.window,
            finding,
            progress: progress(args.json),
            bounds: history::HistoryBounds::default(),
        };
        anyhow::Ok((servers, plan))
    };
    let (mut control, plan) = start(shards::COPIES).await?;
    let sharded = shards::Cluster { plan, control: &mut control };
    let (mut control, plan) = start(servers).await?;
    let unsharded = shards::Cluster { plan, control: &mut control };
    let bounds = shards::ShardsBounds {
        max_deviation_percent: args.max_deviation,
        max_remote_ms: args.max_remote,
        max_slowdown: args.max_slowdown,
    };
    let traffic =
        shards::SteadyLoad { rate: args.rate, baseline: Duration::from_secs(args.seconds) };
    show(args.json, &shards::run(sharded, unsharded, args.rounds, traffic, bounds).await?)
}

async fn files(args: &FilesArgs) -> anyhow::Result<End> {
    let (servers, finding) = start_cluster(&args.own, Layout::default()).await?;
    cluster_control::allow_files(&servers, args.size.max(args.small).max(args.large)).await?;
    let plan = files::FilesPlan {
        size: args.size,
        files: args.files,
        at_once: args.at_once,
        memory_sizes: [args.small, args.large],
        per_second: args.rate,
        quiet: Duration::from_secs(args.seconds),
        directory: servers.dir().to_owned(),
        finding,
        progress: progress(args.json),
        bounds: files::FilesBounds {
            min_pace: args.min_pace,
            max_slowdown: args.max_slowdown,
            max_growth_mib: args.max_growth,
        },
    };
    show(args.json, &files::run(&plan).await?)
}

async fn push(args: &PushArgs) -> anyhow::Result<End> {
    let roots = tempfile::NamedTempFile::new()?;
    let service = push::Service::start(roots.path())?;
    let options = vec![
        "--push".to_owned(),
        format!("--push-hosts={}", service.address),
        format!("--https-roots={}", roots.path().display()),
    ];
    let (_servers, finding) =
        start_cluster(&args.own, Layout { options, ..Layout::default() }).await?;
    let plan = push::PushPlan {
        subscriptions: args.subscriptions,
        per_second: args.rate,
        quiet: Duration::from_secs(args.seconds),
        finding,
        progress: progress(args.json),
        max_slowdown: args.max_slowdown,
    };
    show(args.json, &push::run(&plan, &service).await?)
}

async fn connections(args: &ConnectionsArgs) -> anyhow::Result<End> {
    open_files::allow(args.clients, "--clients")?;
    let (mut servers, finding) = start_cluster(&args.own, Layout::default()).await?;
    let plan = connections::ConnectionsPlan {
        clients: args.clients,
        idle: Duration::from_secs(args.idle),
        finding,
        progress: progress(args.json),
        bounds: connections::ConnectionsBounds {
            max_client_bytes: args.max_client_bytes,
            max_resume_s: args.max_resume,
        },
    };
    show(args.json, &connections::run(&plan, &mut servers).await?)
}

async fn presence(args: &PresenceArgs) -> anyhow::Result<End> {
    open_files::allow(args.clients, "--clients")?;
    let (mut servers, finding) = start_cluster(&args.own, Layout::default()).await?;
    let plan = presence::PresencePlan {
        clients: args.clients,
        seconds: args.seconds,
        finding,
        progress: progress(args.json),
        bounds: presence::PresenceBounds { max_client_bytes_per_s: args.max_client_rate },
    };
    show(args.json, &presence::run(&plan, &mut servers).await?)
}

/// Starts several clusters on this machine, which find and trust each other.
async fn links(args: &LinksArgs) -> anyhow::Result<End> {
    let LinksArgs { clusters, servers, load, window } = args;
    let plan = plan(Job::Stream, LINKS, load, window.window)?;
    let stores = vec![StoreUrl::Embedded; *servers as usize];
    let mut own: Vec<Servers> = Vec::new();
    let mut linked = Vec::new();
    for number in 1..=*clusters {
        let layout = Layout {
            cluster: format!("c{number}"),
            plain: false,
            discovery: own.first().map(|first| first.discovery),
            trust_new_links: true,
            ..Layout::default()
        };
        let (servers, finding) = start(&layout, &stores, Security::default())?;
        linked.push(links::LinkedCluster { name: layout.cluster, finding });
        own.push(servers);
    }
    for (cluster, servers) in linked.iter().zip(&mut own) {
        wait_until_ready(&cluster.finding, Some(servers)).await?;
    }
    let report = links::run(&plan, &linked).await?;
    drop(own);
    show(load.bounds.json, &report)
}

/// Starts servers with the embedded store and an admin port. Dropping them stops them and removes
/// their data.
async fn start_cluster(
    args: &OwnServersArgs,
    layout: Layout,
) -> anyhow::Result<(Servers, Finding)> {
    let plain = args.insecure_plain;
    let layout = Layout { cluster: CLUSTER.to_owned(), plain, admin: true, ..layout };
    let stores = vec![StoreUrl::Embedded; args.servers as usize];
    let (mut servers, finding) =
        start(&layout, &stores, Security { plain, ..Security::default() })?;
    wait_until_ready(&finding, Some(&mut servers)).await?;
    Ok((servers, finding))
}
