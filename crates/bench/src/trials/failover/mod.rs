//! The failover job: how long acknowledgements stop when the leader is killed, and when it
//! transfers leadership. One client sends at a fixed rate, and another one counts what arrives.

mod count;
mod plan;
mod report;
mod rounds;
mod watch;

use super::cluster_control::ClusterControl;
use crate::clients::{account, close_all, log_in};
use crate::numbers::{ms_at, ns_to_ms};
use crate::report::{Report, Setup};
use crate::sending::{SendObserver, Sender};
use crate::statuses::statuses_of;
use anyhow::Context;
pub use plan::{FailoverBounds, FailoverPlan};
use report::{FailoverFigures, Times};
use rustchat_chat::command::Target;
use tokio::sync::watch as channel;
use tokio_util::sync::CancellationToken;
use watch::AckMonitor;

/// Runs the job.
///
/// # Errors
/// Clients cannot register, or a server is not back in time.
pub async fn run(
    plan: &FailoverPlan,
    control: &mut dyn ClusterControl,
) -> anyhow::Result<Report<FailoverFigures>> {
    let tag = rand::random::<u32>();
    let receiver = log_in(&plan.finding, account(format!("bench-r-{tag:08x}"))).await?;
    let sender = log_in(&plan.finding, account(format!("bench-s-{tag:08x}"))).await?;
    let watch = AckMonitor::default();
    watch.on_connected(sender.node_id);
    let to = vec![Target::User(receiver.user)];
    let mut sender = Sender::new(sender, to, plan.size)?.observed_by(watch.clone());

    let (total, expected) = channel::channel(None);
    let receiving = tokio::spawn(count::receive(receiver, expected));
    let stop = CancellationToken::new();
    let per_second = plan.per_second;
    let stopped = stop.clone();
    let sending = tokio::spawn(async move {
        let waits = sender.flow(per_second, stopped.cancelled()).await?;
        anyhow::Ok((sender.sent(), waits, sender))
    });
    let rounds = rounds::run(plan, control, &watch).await;
    stop.cancel();
    // If both failed, the sender's error is the cause: the rounds only waited for it.
    let (sent, waits, sender) = sending.await?.context("the sender")?;
    let rounds = rounds?;
    total.send_replace(Some(sent));
    let (received, person) = receiving.await??;
    let nodes = statuses_of(&plan.finding.servers, plan.finding.security).await;
    close_all([sender.client, person.client]).await;
    let figures = FailoverFigures {
        rate: plan.per_second,
        size: plan.size,
        setup: Setup::answering(&plan.finding, &nodes),
        messages: sent,
        received,
        ack_p99_ms: ms_at(&waits, 0.99),
        ack_max_ms: ns_to_ms(waits.max()),
        kills: Times::of(&rounds.kills),
        kills_of_senders_server: rounds.kills_of_senders_server,
        back: Times::of(&rounds.back),
        planned: Times::of(&rounds.planned),
    };
    Ok(figures.report(plan.bounds))
}
