//! Watches delivery: logs failing services, reports delayed pages and follows ntfy's quotas.

use super::courier::Courier;
use super::pusher::Pusher;
use crate::handle::ServerHandle;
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
