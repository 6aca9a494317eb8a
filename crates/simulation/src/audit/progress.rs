//! Users are served during the faults, as long as they reach a healthy majority. This check only
//! watches the devices, so it does not change the course of a seed.

use crate::cluster::{Cluster, Server};
use crate::device::Awaited;
use crate::device::Device;
use crate::machines::{self, Machine};
use crate::world::World;
use rustchat_chat::ids::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::sleep;

/// The guarantee: the longest wait of a user who can reach a healthy majority.
pub(crate) const BOUND: Duration = Duration::from_secs(5);
/// The duration of a lasting fault: several times as long as users may wait.
pub(crate) const LASTING: Duration = Duration::from_secs(30);
/// The guarantee includes round trips up to this long.
const INCLUDED_ROUND_TRIP: Duration = Duration::from_millis(80);
/// Round trips to detect a fault, elect a leader, connect to another server, log in and commit.
const RECOVERY_ROUND_TRIPS: u32 = 20;
/// After an outage, a client with nothing to send may need this much longer to find a working
/// server. It searches rarely, and turmoil has no TCP keepalive.
const IDLE_RECOVERY: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_millis(200);

/// The servers of all majorities that are healthy, and connected with each other and with a
/// machine. Empty if the cluster owes that machine nothing.
pub(crate) fn healthy_majority(cluster: &Cluster, from: Option<&Machine>) -> BTreeSet<NodeId> {
    let servers = cluster.servers();
    let margin = cluster.margin.get();
    // Until the cluster has healed from these, it is not known who votes.
    if margin.voters == 0 || margin.lost_disks > 0 || !servers.iter().all(|it| it.is_member()) {
        return BTreeSet::new();
    }
    let mut needed = servers.len() / 2 + 1;
    if cluster.shards.borrow().is_sharded() {
        // Unread messages and snapshots need a holder of each slot.
        needed = needed.max((servers.len() + 1).saturating_sub(margin.copies as usize));
    }
    let is_usable = |server: &&Server| {
        server.is_healthy() && from.is_none_or(|from| from.reaches(server.machine))
    };
    let mut groups: Vec<Vec<&Server>> = vec![Vec::new()];
    for server in servers.into_iter().filter(is_usable) {
        let fitting =
            groups.iter().filter(|group| group.iter().all(|it| it.machine.reaches(server.machine)));
        let larger = Vec::from_iter(fitting.map(|group| [&group[..], &[server]].concat()));
        groups.extend(larger);
    }
    groups.iter().filter(|group| group.len() >= needed).flatten().map(|server| server.id).collect()
}

/// A device logs in, sends and receives within the bound. A further fault starts the time anew.
pub(crate) async fn of_device(world: &'static World, device: &'static Device) {
    let mut serving = BTreeSet::new();
    let mut waits = BTreeMap::new();
    let mut idle_until = Duration::ZERO;
    let distance = machines::longest_round_trip().saturating_sub(INCLUDED_ROUND_TRIP);
    let bound = BOUND + RECOVERY_ROUND_TRIPS * distance;
    loop {
        sleep(INTERVAL).await;
        let majority = healthy_majority(device.cluster, Some(device.laptop));
        if majority.is_empty() {
            idle_until = machines::now() + IDLE_RECOVERY;
        }
        let awaited = device.awaited(world);
        waits.retain(|what, _| awaited.contains(what));
        if awaited.is_empty() || world.flooder.get() == Some(device.person) {
            continue;
        }

        if majority.is_empty() || !majority.is_superset(&serving) {
            waits.clear();
        }
        serving = majority;
        for what in awaited {
            let since = *waits.entry(what).or_insert_with(machines::now);
            let since =
                if matches!(what, Awaited::Push { .. }) { since.max(idle_until) } else { since };
            ensure!(
                machines::now() < since + bound,
                "progress: {} has waited {bound:?} for {what:?}, although it reaches {serving:?}",
                device.label()
            );
        }
    }
}
