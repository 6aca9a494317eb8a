//! The failover job: how long acknowledgements stop when the leader is killed, and when it
//! transfers leadership. One client sends at a fixed rate, and another one counts what arrives.

mod count;
mod plan;
mod report;
mod rounds;
mod watch;

pub use plan::{Bounds, Plan};
pub(crate) use report::FailoverReport;

use super::cluster_control::ClusterControl;
use crate::clients::{account, close_all, log_in};
use crate::sending::{SendObserver, Sender};
use crate::statuses::statuses_of;
use anyhow::Context;
use report::Measured;
use rustchat_chat::command::Target;
use tokio::sync::watch as channel;
use tokio_util::sync::CancellationToken;
use watch::AckMonitor;

/// Runs the job.
///
/// # Errors
/// Clients cannot register, or a server is not back in time.
pub async fn run(plan: &Plan, control: &mut dyn ClusterControl) -> anyhow::Result<FailoverReport> {
    let tag = rand::random::<u32>();
    let receiver = log_in(&plan.finding, account(format!("bench-r-{tag:08x}"))).await?;
    let sender = log_in(&plan.finding, account(format!("bench-s-{tag:08x}"))).await?;
    let watch = AckMonitor::default();
    watch.on_connected(sender.node_id);
    let to = vec![Target::User(receiver.user)];
    let mut sender = Sender::new(sender, to, plan.size)?.observed_by(watch.clone());

    let (total, known) = channel::channel(None);
    let receiving = tokio::spawn(count::receive(receiver, known));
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
    Ok(FailoverReport::of(plan, &Measured { rounds, sent, received, waits, nodes }))
}
