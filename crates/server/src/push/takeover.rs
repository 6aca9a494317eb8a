//! Asks the earlier servers which overdue pushes they leave to this one, and answers the later ones.

use super::pusher::Pusher;
use crate::handle::ServerHandle;
use crate::placement::Dismissal;
use rustchat_chat::ids::NodeId;
use rustchat_raft::Topic;
use rustchat_wire::peer::pushes::PushDevices;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// This is well below the first backoff, because a server cedes a device only between attempts.
pub(super) const ASK_INTERVAL: Duration = Duration::from_millis(300);
const ASK_TIME: Duration = Duration::from_secs(3);
/// Keeps a request below 80 KiB.
const ASKED_DEVICES: usize = 4096;

/// The leader, and then the connected servers with a lower ID. `None` while this server cannot
/// know what is due.
pub(super) fn earlier_servers(server: &ServerHandle) -> Option<Vec<NodeId>> {
    let leader = {
        let status = server.node.status();
        let status = status.borrow();
        if Dismissal::of(&status).is_some_and(Dismissal::is_unhealthy) {
            return None;
        }
        status.leader?
    };
    servers_before(server.node_id, leader, &server.node.presence_peers())
}

pub(super) fn servers_before(
    own: NodeId,
    leader: NodeId,
    connected: &BTreeSet<NodeId>,
) -> Option<Vec<NodeId>> {
    if leader == own {
        return Some(Vec::new());
    }
    // A push would wait for a quorum read by the next leader, which sends the same push itself.
    if !connected.contains(&leader) {
        return None;
    }
    let lower = connected.range(..own).copied().filter(|peer| *peer != leader);
    Some([leader].into_iter().chain(lower).collect())
}

pub(super) fn later_servers(server: &ServerHandle) -> u32 {
    let earlier = earlier_servers(server).unwrap_or_default();
    server.node.presence_peers().len().saturating_sub(earlier.len()) as u32
}

pub(super) async fn ask(server: &ServerHandle, pusher: &Pusher) {
    loop {
        pusher.wait_for_work().await;
        sleep(ASK_INTERVAL).await;
        let Some(earlier) = earlier_servers(server).filter(|it| !it.is_empty()) else { continue };
        let rank = earlier.len() as u32;
        let devices =
            pusher.schedule.lock().overdue(rank, Instant::now()).take(ASKED_DEVICES).collect();
        let mut asked = PushDevices { devices };
        for &peer in &earlier {
            // A server that declines or does not answer cedes them all.
            if !asked.devices.is_empty()
                && let Ok(answer) =
                    server.node.ask(peer, Topic::Pushes, asked.encode(), ASK_TIME).await
                && let Ok(ceded) = PushDevices::decode(answer)
            {
                asked = ceded;
            }
        }
        // A leader that was elected meanwhile has ceded nothing.
        if earlier_servers(server).is_some_and(|current| current.first() == earlier.first()) {
            pusher.schedule.lock().on_ceded(&asked.devices, Instant::now());
        }
    }
}

pub(super) async fn answer(server: &ServerHandle, pusher: &Pusher) {
    let mut requests = server.node.requests(Topic::Pushes);
    while let Some(request) = requests.recv().await {
        if earlier_servers(server).is_some()
            && let Ok(asked) = PushDevices::decode(request.payload.clone())
        {
            let devices = pusher.schedule.lock().cede(asked.devices, Instant::now());
            request.answer(PushDevices { devices }.encode());
        }
    }
}
