//! Runs a job: logs in all clients, starts the clock, sends the messages and collects the results.

use super::bad_logins::BadLoginLoad;
use super::commits::CommitTimes;
use super::count::{ReceiptCounts, receive};
use super::participants::{self, Participants};
use super::report::{Measured, UsedServers};
use super::sending::Sender;
use super::steal_time::CpuTicks;
use super::{Job, Plan, Report};
use anyhow::Context;
use futures::future::join_all;
use hdrhistogram::Histogram;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_wire::message::Status;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// Deadline for a server's status.
pub(super) const STATUS_TIME: Duration = Duration::from_secs(2);

/// The task of a sender or receiver. It returns when it was done, in seconds since the start.
type ClientTask<T> = JoinHandle<anyhow::Result<(f64, T)>>;

pub(super) async fn run(plan: &Plan) -> anyhow::Result<Report> {
    let participants = participants::log_in(plan).await?;
    let (report, participants) = measure(plan, participants).await?;
    participants.close().await;
    Ok(report)
}

/// Sends and receives all messages. Returns the participants, too, for another measurement.
pub(super) async fn measure(
    plan: &Plan,
    participants: Participants,
) -> anyhow::Result<(Report, Participants)> {
    let Participants { senders, receivers, from, to } = participants;
    let server = receivers.first().map(|(person, _)| person.server.clone()).unwrap_or_default();
    let before = statuses(&server, plan.finding.security).await;
    let pace = plan.pace();
    let expected = receivers.iter().map(|(_, messages)| messages).sum();
    let tally = ReceiptCounts::new(expected, commit_times(plan, &senders), plan.progress)?;

    let flood = BadLoginLoad::start(plan, &before).context("starting the bad logins")?;
    let ticks = CpuTicks::now();
    let start = Instant::now();
    let receiving = receivers.into_iter().map(|(person, messages)| {
        let received = receive(person, messages, Arc::clone(&tally), start);
        tokio::spawn(async move {
            let (took_s, person) = received.await?;
            anyhow::Ok((took_s, (person, messages)))
        })
    });
    let receiving: Vec<ClientTask<_>> = receiving.collect();
    let sending = senders.into_iter().map(|(sender, messages)| {
        let mut sender = sender.observed_by(Arc::clone(&tally));
        tokio::spawn(async move {
            sender.run(messages, pace).await?;
            anyhow::Ok((start.elapsed().as_secs_f64(), (sender, messages)))
        })
    });
    let sending: Vec<ClientTask<_>> = sending.collect();
    let (sent_s, mut senders) = all(sending).await?;
    let (received_s, receivers) = all(receiving).await?;
    let stolen = ticks.zip(CpuTicks::now()).map(|(before, now)| now.stolen_since(before));
    let bad_logins = flood.end().await;

    let after = statuses(&server, plan.finding.security).await;
    let waits = waits(plan.job, &mut senders).await?;
    let node_ids = UsedServers {
        senders: from.iter().copied().collect(),
        receivers: to.iter().copied().collect(),
    };
    let measured = Measured {
        sent_s,
        received_s,
        ages: tally.ages(),
        since_commit: tally.since_commit(),
        waits,
        before,
        after,
        seats: node_ids,
        stolen,
        bad_logins,
    };
    Ok((Report::of(plan, pace, &measured), Participants { senders, receivers, from, to }))
}

/// For messages in a room at a fixed rate. A stream would only measure how long they queue.
fn commit_times(plan: &Plan, senders: &[(Sender, u64)]) -> Option<CommitTimes> {
    match (plan.job, senders) {
        (Job::Room { per_second: Some(_), .. }, [(sender, messages)]) => {
            Some(CommitTimes::new(sender.sent() + 1, *messages))
        }
        _ => None,
    }
}

/// Waits for all tasks. Returns when the last one was done, in seconds since the start.
async fn all<T>(parts: Vec<ClientTask<T>>) -> anyhow::Result<(f64, Vec<T>)> {
    let mut last_s = 0_f64;
    let mut done = Vec::new();
    for part in parts {
        let (took_s, one) = part.await??;
        last_s = last_s.max(took_s);
        done.push(one);
    }
    Ok((last_s, done))
}

/// Waits until all messages are marked as delivered, except in a room, where the sender gets no
/// delivery markers. Returns how long each message waited for its acknowledgement.
async fn waits(job: Job, senders: &mut [(Sender, u64)]) -> anyhow::Result<Histogram<u64>> {
    let mut waits = Histogram::new(3)?;
    for (sender, _) in senders {
        if !matches!(job, Job::Room { .. }) {
            sender.all_delivered().await?;
        }
        waits.add(sender.take_waits()?)?;
    }
    Ok(waits)
}

/// The status of each of these servers that answers, in order.
pub(super) async fn statuses_of(servers: &[String], security: Security) -> Vec<Status> {
    let all = join_all(servers.iter().map(|server| status(server, STATUS_TIME, security))).await;
    all.into_iter().filter_map(Result::ok).collect()
}

/// The status of each server of the cluster, ordered by node ID. `server` provides the list.
pub(super) async fn statuses(server: &str, security: Security) -> Vec<Status> {
    let Ok(one) = status(server, STATUS_TIME, security).await else { return Vec::new() };
    let servers: Vec<_> = one.servers.iter().map(|node| node.for_clients()).collect();
    statuses_of(&servers, security).await
}
