//! Runs a job: logs in all clients, starts the clock, sends the messages and collects the results.

use crate::bad_logins::BadLoginLoad;
use crate::commits::CommitTimes;
use crate::count::{Finished, ReceiptCounts, receive};
use crate::figures::{Counted, Figures};
use crate::numbers::{Acks, ms_at};
use crate::participants::{self, Participants};
use crate::sending::{Pace, Sender};
use crate::statuses::statuses;
use crate::steal_time::CpuTicks;
use crate::stream::{SinceCommit, StreamDetails, StreamReport, UsedServers};
use crate::{Job, Plan, room_members};
use anyhow::Context;
use hdrhistogram::Histogram;
use rustchat_chat::limits;
use rustchat_wire::message::Status;
use std::sync::Arc;
use std::time::Instant;
use tokio::task::JoinHandle;

/// The task of a sender or receiver.
type ClientTask<T> = JoinHandle<anyhow::Result<Finished<T>>>;

/// Runs the job.
///
/// # Errors
/// Clients cannot register, or fail later. The error names the step.
pub async fn run(plan: &Plan) -> anyhow::Result<StreamReport> {
    let participants = log_in(plan).await?;
    let (report, participants) = measure(plan, participants).await?;
    participants.close().await;
    Ok(report)
}

/// Sends and receives all messages. Returns the participants, too, for another measurement.
pub(super) async fn measure(
    plan: &Plan,
    participants: Participants,
) -> anyhow::Result<(StreamReport, Participants)> {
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
            let Finished { after_s, client } = received.await?;
            anyhow::Ok(Finished { after_s, client: (client, messages) })
        })
    });
    let receiving: Vec<ClientTask<_>> = receiving.collect();
    let sending = senders.into_iter().map(|(sender, messages)| {
        let mut sender = sender.observed_by(Arc::clone(&tally));
        tokio::spawn(async move {
            sender.run(messages, pace).await?;
            anyhow::Ok(Finished {
                after_s: start.elapsed().as_secs_f64(),
                client: (sender, messages),
            })
        })
    });
    let sending: Vec<ClientTask<_>> = sending.collect();
    let (sent_s, mut senders) = all(sending).await?;
    let (received_s, receivers) = all(receiving).await?;
    let stolen = ticks.zip(CpuTicks::now()).map(|(before, now)| now.stolen_since(before));
    let bad_logins = flood.end().await;

    let after = statuses(&server, plan.finding.security).await;
    let waits = waits(plan.job, &mut senders).await?;
    let window = match pace {
        Pace::Window(window) => window,
        Pace::Rate(_) => limits::WINDOW_MESSAGES.into(),
    };
    let counted =
        Counted { messages: waits.len(), window, sent_s, received_s, ages: &tally.ages() };
    let details = StreamDetails {
        acks: Acks::of(&waits),
        job: plan.job,
        since_commit: tally.since_commit().map(|times| SinceCommit {
            commit_p50_ms: ms_at(&times, 0.5),
            commit_p99_ms: ms_at(&times, 0.99),
        }),
        servers: after.len(),
        store: after.first().map(|status| status.store.clone()).unwrap_or_default(),
        fsyncs: after.iter().map(|now| syncs_since(&before, now)).collect(),
        node_ids: UsedServers { senders: from.clone(), receivers: to.clone() },
        stolen_percent: stolen,
        bad_logins,
    };
    let report = details.report(Figures::of(plan, &counted), plan.bounds);
    Ok((report, Participants { senders, receivers, from, to }))
}

/// A server that came up during the measurement counts from its start.
fn syncs_since(before: &[Status], now: &Status) -> u64 {
    let then = before.iter().find(|then| then.node_id == now.node_id);
    now.fsyncs.saturating_sub(then.map_or(0, |then| then.fsyncs))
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
        let Finished { after_s, client } = part.await??;
        last_s = last_s.max(after_s);
        done.push(client);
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

/// Registers and logs in the clients that the job needs.
pub(super) async fn log_in(plan: &Plan) -> anyhow::Result<Participants> {
    match plan.job {
        Job::Fanout { devices } => participants::one_with_devices(plan, devices).await,
        Job::Room { members, connected, .. } => room_members::enter(plan, members, connected).await,
        job => participants::pairs(plan, job.senders()).await,
    }
}
