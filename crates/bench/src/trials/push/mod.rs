//! The job about push: how long an `@all` takes to reach many phones, and what it costs other
//! people's messages.

mod report;
mod service;

use super::cluster_control::settled;
use super::probe::Probe;
use crate::clients::{AT_ONCE, DEADLINE, account, log_in};
use crate::numbers::Latency;
use crate::progress::{Progress, print_line};
use crate::report::{Report, Setup};
use crate::room_members::wait_for_feature;
use anyhow::Context;
use futures::{StreamExt, TryStreamExt, stream};
use report::PushFigures;
use rustchat_chat::command::Attribute;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::Body;
use rustchat_client_core::Finding;
pub use service::Service;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

#[derive(Clone, Debug)]
pub struct PushPlan {
    pub subscriptions: u32,
    /// Other people's messages per second.
    pub per_second: u32,
    /// How long they are measured without pushes. Repeats are awaited as long after the last push.
    pub quiet: Duration,
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    pub max_slowdown: Option<f64>,
}

/// Runs the job on servers that push to `service`.
///
/// # Errors
/// A client cannot log in or subscribe, or a message or a push is lost.
pub async fn run(plan: &PushPlan, service: &Service) -> anyhow::Result<Report<PushFigures>> {
    wait_for_feature(&plan.finding, Feature::Push).await?;
    let name = format!("bench-{:08x}", rand::random::<u32>());
    let room = format!("#{name}");
    let mut owner = log_in(&plan.finding, account(name.clone())).await?;
    tokio::spawn(async move { while owner.events.recv().await.is_some() {} });
    owner.client.create_room(&room, "", false).await?;
    let mut probe = Probe::start(&plan.finding, NodeId::ZERO).await?.at_rate(plan.per_second);
    subscribe(plan, service, &name).await?;
    settled(&plan.finding, plan.quiet).await;

    print_line(plan.progress, "messages without pushes");
    let quiet = Latency::of(&probe.flow(sleep(plan.quiet)).await?);
    print_line(plan.progress, "messages during an @all");
    let begin = Instant::now();
    owner.client.write(room, Body::text("@all the database is down")).await?;
    let waiting = until_reached(&mut probe, service, 1).await?;
    let first_s = begin.elapsed().as_secs_f64();
    let sending = until_reached(&mut probe, service, plan.subscriptions).await?;
    let all_s = begin.elapsed().as_secs_f64();
    probe.end().await?;
    owner.client.close().await;

    print_line(plan.progress, "waiting for repeats");
    sleep(plan.quiet).await;
    let figures = PushFigures {
        subscriptions: plan.subscriptions,
        setup: Setup::of(&plan.finding),
        rate: plan.per_second,
        quiet,
        waiting,
        sending,
        slowdown: waiting.p99_ms.max(sending.p99_ms) / quiet.p99_ms,
        first_s,
        all_s,
        repeats: service.tally.borrow().repeats,
    };
    Ok(figures.report(plan.max_slowdown))
}

/// Registers users who join the room of this name, subscribe and disconnect.
async fn subscribe(plan: &PushPlan, service: &Service, name: &str) -> anyhow::Result<()> {
    let mut progress = Progress::new(plan.progress, plan.subscriptions.into(), "subscribed");
    let each = (1..=plan.subscriptions).map(|number| async move {
        let person = log_in(&plan.finding, account(format!("{name}-{number}"))).await?;
        person.client.set_attribute(Attribute::Subscribe(service.endpoint(number)?)).await?;
        person.client.join_room(&format!("#{name}")).await?;
        person.client.close().await;
        anyhow::Ok(number)
    });
    let mut subscribing = stream::iter(each).buffered(AT_ONCE);
    while let Some(number) = subscribing.try_next().await? {
        progress.update(number.into());
    }
    Ok(())
}

/// Times the probe's messages until this many subscriptions have had a push.
async fn until_reached(
    probe: &mut Probe,
    service: &Service,
    count: u32,
) -> anyhow::Result<Latency> {
    let mut tally = service.tally.clone();
    let reached = async { drop(tally.wait_for(|it| it.reached.len() >= count as usize).await) };
    let waits = timeout(DEADLINE, probe.flow(reached)).await;
    let pushed = service.tally.borrow().reached.len();
    let waits = waits.with_context(|| format!("only {pushed} pushes have arrived"))??;
    anyhow::ensure!(pushed >= count as usize, "the push service stopped after {pushed} pushes");
    Ok(Latency::of(&waits))
}
