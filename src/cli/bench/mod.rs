//! `rustchat bench`: starts servers if none are given, runs a benchmark, and prints its report.
//! [`trials`] has the long jobs, which always start their own servers.

pub(super) mod args;
mod cluster;
mod files;
mod trials;

use super::outcome::{End, Failure, Kind, Outcome};
use super::output::output;
use super::signals::Signals;
use crate::config::StoreUrl;
use crate::demo::servers::{CLUSTER, Layout};
use args::{BenchArgs, BoundArgs, ClusterArgs, IrcArgs, JobArgs, LoadArgs, MessagesArgs, RoomArgs};
use cluster::Cluster;
use rustchat_bench::irc::{self, IrcPlan};
use rustchat_bench::rooms::{self, RoomPlan};
use rustchat_bench::search::{self, SearchPlan};
use rustchat_bench::{self as bench, Bounds, Job, Plan, Verdict};
use rustchat_chat::text::{printable_json, printable_lines};
use rustchat_client::Finding;
use rustchat_net::security::Security;
use serde::Serialize;
use std::io::{IsTerminal, Write};

/// Default numbers of messages.
const STREAM: u64 = 100_000;
const RATE: u64 = 10_000;
const FANOUT: u64 = 2_000;
const ROOMS: u64 = 10_000;
/// For jobs that do not use a window.
const NO_WINDOW: u64 = 1;

/// Runs the benchmark until it is done or a signal stops it.
pub(super) async fn run(args: &BenchArgs) -> Outcome {
    let mut signals = Signals::new()?;
    tokio::select! {
        ended = Box::pin(measure(&args.job)) => {
            ended.map_err(|why| Failure::new(Kind::Again, why))
        }
        () = signals.next() => Err(Failure::text(Kind::Again, "stopped by a signal")),
    }
}

async fn measure(job: &JobArgs) -> anyhow::Result<End> {
    match job {
        JobArgs::Stream { messages, window } => {
            through(messages, Job::Stream, STREAM, window.window).await
        }
        JobArgs::Latency { messages } => through(messages, Job::Latency, STREAM, NO_WINDOW).await,
        JobArgs::Rate { messages, rate } => {
            through(messages, Job::Rate { per_second: *rate }, RATE, NO_WINDOW).await
        }
        JobArgs::Pairs { messages, window, pairs } => {
            through(messages, Job::Pairs { pairs: *pairs }, STREAM, window.window).await
        }
        JobArgs::Fanout { messages, window, devices } => {
            through(messages, Job::Fanout { devices: *devices }, FANOUT, window.window).await
        }
        JobArgs::Rooms { messages, window, room } => in_room(messages, room, window.window).await,
        JobArgs::Search { messages, window, rate, seconds } => {
            let search = SearchPlan { per_second: *rate, seconds: *seconds };
            searching(messages, search, window.window).await
        }
        JobArgs::Irc(args) => over_irc(args).await,
        JobArgs::Trial(args) => trials::run(args).await,
    }
}

/// Runs a job that sends messages through one cluster. `count` is the default number of messages.
async fn through(args: &MessagesArgs, job: Job, count: u64, window: u64) -> anyhow::Result<End> {
    let MessagesArgs { place, load } = args;
    let (cluster, plan) = on_cluster(place, plan(job, count, load, window)?).await?;
    let report = bench::run(&plan).await;
    cluster.end().await?;
    let report = report?;
    show(load.bounds.json, &report, &report.text(), report.figures.verdict.as_ref())
}

async fn in_room(args: &MessagesArgs, room: &RoomArgs, window: u64) -> anyhow::Result<End> {
    let MessagesArgs { place, load } = args;
    let room = RoomPlan {
        members: room.members,
        connected: room.connected.clone(),
        per_second: room.rate,
        seconds: room.seconds,
    };
    files::allow(room.most_connected(), "--connected")?;
    let (cluster, plan) = on_cluster(place, plan(Job::Stream, ROOMS, load, window)?).await?;
    let report = rooms::run(&plan, &room).await;
    cluster.end().await?;
    let report = report?;
    show(load.bounds.json, &report, &report.text(), report.verdict.as_ref())
}

async fn searching(args: &MessagesArgs, search: SearchPlan, window: u64) -> anyhow::Result<End> {
    let MessagesArgs { place, load } = args;
    let (cluster, plan) = on_cluster(place, plan(Job::Stream, STREAM, load, window)?).await?;
    let report = search::run(&plan, search).await;
    cluster.end().await?;
    let report = report?;
    show(load.bounds.json, &report, &report.text(), report.verdict.as_ref())
}

async fn over_irc(args: &IrcArgs) -> anyhow::Result<End> {
    files::allow(args.clients, "--clients")?;
    let plain = args.insecure_plain;
    let stores = vec![StoreUrl::Embedded; 3];
    let layout = Layout { cluster: CLUSTER.to_owned(), plain, irc: true, ..Layout::default() };
    let security = Security { plain, ..Security::default() };
    let (servers, finding) = cluster::start(&layout, &stores, security)?;
    cluster::wait_for_leader(&finding).await?;
    let plan = Plan { finding, ..plan(Job::Stream, STREAM, &args.load, args.window.window)? };
    let gateways = servers.irc.clone();
    let other = args.other.clone();
    let report = irc::run(&plan, &IrcPlan { gateways, clients: args.clients, other }).await?;
    show(args.load.bounds.json, &report, &report.text(), report.figures.verdict.as_ref())
}

/// Connects to the cluster or starts one, and completes the plan with it.
async fn on_cluster(place: &ClusterArgs, plan: Plan) -> anyhow::Result<(Cluster, Plan)> {
    let cluster = Cluster::of(place).await?;
    let finding = cluster.finding.clone();
    let own_servers = cluster.servers.is_some();
    let bad_logins = place.bad_logins;
    Ok((cluster, Plan { own_servers, bad_logins, finding, ..plan }))
}

/// Converts the options into a plan that has no cluster yet. `messages` is the default number.
fn plan(job: Job, messages: u64, load: &LoadArgs, window: u64) -> anyhow::Result<Plan> {
    Ok(Plan {
        job,
        messages: load.messages.unwrap_or(messages),
        size: usize::try_from(load.size)?,
        window,
        bad_logins: 0,
        own_servers: true,
        finding: Finding::default(),
        progress: progress(load.bounds.json),
        bounds: bounds(&load.bounds),
    })
}

fn progress(json: bool) -> bool {
    !json && std::io::stderr().is_terminal()
}

const fn bounds(args: &BoundArgs) -> Bounds {
    Bounds { min_rate: args.min_rate, max_p99_ms: args.max_p99 }
}

fn show(
    json: bool,
    report: &impl Serialize,
    text: &str,
    verdict: Option<&Verdict>,
) -> anyhow::Result<End> {
    let mut out = output();
    if json {
        writeln!(out, "{}", printable_json(&serde_json::to_string(report)?))?;
    } else {
        for line in printable_lines(text) {
            writeln!(out, "{line}")?;
        }
    }
    let enough = verdict.is_none_or(|verdict| verdict.passed);
    Ok(if enough { End::Done } else { End::Degraded })
}
