//! Feeds the schedule from the state, and runs the jobs that it starts.

use super::courier::Courier;
use super::health::Subscriber;
use super::job::Priority;
use super::pusher::Pusher;
use super::schedule::Backlog;
use super::{monitor, reports, rounds, takeover};
use crate::handle::ServerHandle;
use crate::history::History;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{PushCommand, PushKind, Secret};
use rustchat_chat::state::State;
use rustchat_net::keygen::new_push_key;
use rustchat_net::push::{Host, Vapid};
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::task::TaskTracker;

/// How often the schedule is asked while something is due, and the least time between two scans.
const TICK: Duration = Duration::from_millis(100);
/// A scan pauses after so many subscriptions, so that its share of the time does not grow with them.
const SCAN_STEP: usize = 16;
const SCAN_PAUSE: Duration = Duration::from_millis(5);
const KEY_TIME: Duration = Duration::from_secs(5);

pub(crate) fn start(
    server: &ServerHandle,
    history: History,
    pusher: Arc<Pusher>,
    tasks: &TaskTracker,
) {
    tasks.spawn(server.until_stop(rounds::run(server.clone(), pusher.config.urgent_interval)));
    if pusher.config.is_on {
        let own = server.clone();
        tasks.spawn(server.until_stop(async move {
            if let Err(error) = Box::pin(run(&own, &history, &pusher)).await {
                tracing::error!(%error, "this server sends no pushes until it is restarted");
            }
        }));
    }
}

async fn run(server: &ServerHandle, history: &History, pusher: &Pusher) -> io::Result<()> {
    let (reporter, submit_reports) = reports::start(server.clone());
    wait_for_key(server).await?;
    let courier = Courier::new(server, history, pusher, reporter)?;
    tokio::join!(
        scan(server, pusher),
        dispatch(server, pusher, &courier),
        submit_reports,
        monitor::follow_health(server, pusher),
        monitor::report_delays(server, pusher),
        monitor::follow_quotas(pusher, &courier),
        takeover::ask(server, pusher),
        takeover::answer(server, pusher),
    );
    Ok(())
}

/// Waits for the cluster's key, and proposes one if there is none.
async fn wait_for_key(server: &ServerHandle) -> io::Result<()> {
    let is_supported = |state: &State| state.supports(Feature::Push).then_some(());
    while server.propose_until(&[], KEY_TIME, is_supported).await.is_none() {}
    let proposal = [Command::Push(PushCommand::SetKey(Secret(new_push_key()?)))];
    let stored = |state: &State| Some(state.meta().push.key.0.clone()).filter(|it| !it.is_empty());
    loop {
        if let Some(key) = server.propose_until(&proposal, KEY_TIME, stored).await {
            let invalid = || io::Error::other("the push key is invalid");
            return Vapid::load(&key).map(drop).ok_or_else(invalid);
        }
    }
}

/// Looks at all subscriptions whenever the state has changed. Apply does no work for this.
async fn scan(server: &ServerHandle, pusher: &Pusher) {
    loop {
        let next = server.node.next_index();
        let subscribed: Vec<DeviceId> =
            server.state.read(|r| r.state.subscriptions().map(|(row, _)| row.id).collect());
        let devices: BTreeSet<_> =
            pusher.schedule.lock().health.devices().chain(subscribed).collect();
        for (count, device) in (1..).zip(devices) {
            refresh(server, pusher, device);
            if count % SCAN_STEP == 0 {
                sleep(SCAN_PAUSE).await;
            }
        }
        sleep(TICK).await;
        server.node.wait_applied(next, Duration::MAX).await;
    }
}

fn refresh(server: &ServerHandle, pusher: &Pusher, device: DeviceId) {
    let backlog = server.state.read(|r| {
        let (row, subscription) = r.state.subscription(device)?;
        let subscriber = Subscriber {
            user: row.user,
            host: Host::of(&subscription.endpoint.url.0)?,
            since_ms: subscription.since_ms,
            is_ntfy_topic: subscription.endpoint.kind == PushKind::Ntfy,
        };
        let due = r.state.due(device).into_iter();
        let due = due.map(|due| (Priority::of(&r.state, subscription, due.occasion), due));
        Some(Backlog { subscriber, accepted_ms: subscription.accepted_ms, due: due.collect() })
    });
    let has_work = backlog.as_ref().is_some_and(|backlog| !backlog.due.is_empty());
    let now_ms = server.node.now_ms();
    pusher.schedule.lock().on_backlog(device, backlog, Instant::now(), now_ms);
    if has_work {
        pusher.has_work.notify_waiters();
    }
}

async fn dispatch(server: &ServerHandle, pusher: &Pusher, courier: &Courier<'_>) {
    let mut running = FuturesUnordered::new();
    loop {
        pusher.wait_for_work().await;
        if let Some(earlier) = takeover::earlier_servers(server) {
            let jobs = pusher.schedule.lock().start(earlier.len() as u32, Instant::now());
            for job in jobs {
                running.push(courier.deliver(job).boxed());
            }
        }
        let mut done = tokio::select! {
            Some(job) = running.next() => Some(job),
            () = sleep(TICK) => None,
        };
        // Jobs whose reports were applied together end together, and their successors then share
        // one quorum read.
        while let Some(job) = done {
            pusher.schedule.lock().on_done(&job);
            refresh(server, pusher, job.device);
            done = running.next().now_or_never().flatten();
        }
    }
}
