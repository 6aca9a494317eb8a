//! Watches delivery: logs failing services, reports delayed pages and follows ntfy's quotas.

use super::courier::Courier;
use super::pusher::Pusher;
use super::reports;
use crate::handle::ServerHandle;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{Report, Status};
use rustchat_chat::state::State;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const TICK: Duration = Duration::from_millis(500);
const HEALTH_INTERVAL: Duration = Duration::from_secs(2);
const QUOTA_INTERVAL: Duration = Duration::from_secs(60);

/// Logs when a service begins and ceases to fail, and expires the schedule's old entries.
pub(super) async fn follow_health(server: &ServerHandle, pusher: &Pusher) {
    let mut known = BTreeSet::new();
    loop {
        let now_ms = server.node.now_ms();
        pusher.schedule.lock().expire(now_ms);
        let before = std::mem::take(&mut known);
        for (host, reason) in pusher.failing() {
            if !before.contains(&host) {
                tracing::warn!(%host, reason, "a push service is failing");
            }
            known.insert(host);
        }
        for host in before.difference(&known) {
            tracing::info!(%host, "a push service is no longer failing");
        }
        sleep(HEALTH_INTERVAL).await;
    }
}

/// Asks the ntfy servers for their quotas while there are pushes to send.
pub(super) async fn follow_quotas(pusher: &Pusher, courier: &Courier<'_>) {
    let mut asked_at = BTreeMap::new();
    loop {
        pusher.wait_for_work().await;
        sleep(TICK).await;
        asked_at.retain(|_, at: &mut Instant| at.elapsed() < QUOTA_INTERVAL);
        let mut hosts = pusher.schedule.lock().ntfy_hosts();
        hosts.retain(|host| !asked_at.contains_key(host));
        for host in hosts {
            if let Some(quota) = courier.ntfy_quota(&host).await {
                pusher.schedule.lock().on_quota(&host, quota);
            }
            asked_at.insert(host, Instant::now());
        }
    }
}

/// Records in the log whose pages are held up, so that their senders see it.
pub(super) async fn report_delays(server: &ServerHandle, pusher: &Pusher) {
    loop {
        pusher.wait_for_work().await;
        sleep(TICK).await;
        let devices: Vec<_> = pusher.schedule.lock().delayed(Instant::now()).collect();
        for batch in devices.chunks(reports::BATCH) {
            let delays: Vec<_> = server
                .state
                .read(|r| batch.iter().filter_map(|id| new_delay(&r.state, *id)).collect());
            if delays.is_empty() {
                continue;
            }
            if !reports::submit(server, &delays).await {
                break;
            }
            sleep(reports::PAUSE).await;
        }
    }
}

/// `None` if the state already has the delay, or the device's pages were sent in the meantime.
fn new_delay(state: &State, device: DeviceId) -> Option<Report> {
    let (_, subscription) = state.subscription(device)?;
    if subscription.is_delayed || !state.supports(Feature::Paging) {
        return None;
    }
    let mut occasions = state.due(device).into_iter().map(|due| due.occasion);
    let occasion = occasions.find(|occasion| state.is_pending(subscription, *occasion))?;
    Some(Report { device, since_ms: subscription.since_ms, occasion, status: Status::Delayed })
}
