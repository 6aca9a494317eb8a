//! `rustchat bench`: starts servers if none are given, runs a benchmark, and prints its report.
//! [`trials`] has the long jobs, which always start their own servers.

pub(super) mod args;
mod cluster;
mod job;
mod load_args;
mod open_files;
mod trials;

use super::outcome::{End, Failure, Kind, Outcome};
use crate::demo::servers::{CLUSTER, Layout};
use args::{IrcJobArgs, JobArgs, MessagesArgs, RoomArgs};
use cluster::Cluster;
use job::{plan, show};
use rustchat_bench as bench;
use rustchat_bench::irc::{self, IrcPlan};
use rustchat_bench::rooms::{self, RoomPlan};
use rustchat_bench::search::{self, SearchPlan};
use rustchat_bench::{Job, Plan, Report};
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::console::signals::Signals;
use rustchat_net::security::Security;
use serde::Serialize;

/// Default numbers of messages.
const STREAM: u64 = 100_000;
const RATE: u64 = 10_000;
const FANOUT: u64 = 2_000;
const ROOMS: u64 = 10_000;
/// For jobs that do not use a window.
const NO_WINDOW: u64 = 1;

/// Runs the benchmark until it is done or a signal stops it.
pub(super) async fn run(job: &JobArgs) -> Outcome {
    let mut signals = Signals::new()?;
    tokio::select! {
        ended = Box::pin(measure(job)) => {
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
            let plan = plan(Job::Stream, STREAM, &messages.load, window.window)?;
            on_cluster(messages, plan, async |plan| search::run(plan, search).await).await
        }
        JobArgs::Irc(args) => over_irc(args).await,
        JobArgs::Trial(args) => trials::run(args).await,
    }
}

/// Runs a job that sends messages through one cluster. `count` is the default number of messages.
async fn through(args: &MessagesArgs, job: Job, count: u64, window: u64) -> anyhow::Result<End> {
    on_cluster(args, plan(job, count, &args.load, window)?, bench::run).await
}

async fn in_room(args: &MessagesArgs, room: &RoomArgs, window: u64) -> anyhow::Result<End> {
    let room = RoomPlan {
        members: room.members,
        connected: room.connected.clone(),
        per_second: room.rate,
        seconds: room.seconds,
    };
    open_files::allow(room.most_connected(), "--connected")?;
    let plan = plan(Job::Stream, ROOMS, &args.load, window)?;
    on_cluster(args, plan, async |plan| rooms::run(plan, &room).await).await
}

async fn over_irc(args: &IrcJobArgs) -> anyhow::Result<End> {
    open_files::allow(args.clients, "--clients")?;
    let plain = args.insecure_plain;
    let stores = vec![StoreUrl::Embedded; 3];
    let layout = Layout { cluster: CLUSTER.to_owned(), plain, irc: true, ..Layout::default() };
    let security = Security { plain, ..Security::default() };
    let (mut servers, finding) = cluster::start(&layout, &stores, security)?;
    cluster::wait_until_ready(&finding, Some(&mut servers)).await?;
    let plan = Plan { finding, ..plan(Job::Stream, STREAM, &args.load, args.window.window)? };
    let irc =
        IrcPlan { gateways: servers.irc.clone(), clients: args.clients, other: args.other.clone() };
    show(args.load.bounds.json, &irc::run(&plan, &irc).await?)
}

/// Connects to the cluster or starts one, and runs a job there. `plan` has no cluster yet.
async fn on_cluster<F: Serialize, D: Serialize>(
    args: &MessagesArgs,
    mut plan: Plan,
    run: impl AsyncFnOnce(&Plan) -> anyhow::Result<Report<F, D>>,
) -> anyhow::Result<End> {
    let cluster = Cluster::of(&args.cluster).await?;
    plan.finding = cluster.finding.clone();
    plan.own_servers = cluster.servers.is_some();
    plan.bad_logins = args.cluster.bad_logins;
    let report = run(&plan).await;
    cluster.end().await?;
    show(args.load.bounds.json, &report?)
}
