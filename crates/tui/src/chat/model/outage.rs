//! Decides why messages wait. The reason changes only after a new one has lasted for a while.

use super::Model;
use super::network::{Outage, PendingOutage, quorum};
use rustchat_wire::message::ClusterState;

/// A lost connection is shown after this time: most are replaced sooner.
const GRACE_MS: u64 = 500;
/// A different reason for the outage is shown once it has lasted this long.
const STEADY_MS: u64 = 3_000;
/// Without an answer for this long, all servers count as unreachable.
const SILENCE_MS: u64 = 5_000;
/// How long a cluster state stays valid that a server reported while refusing the login.
const CLUSTER_STATE_VALID_MS: u64 = 15_000;

/// Updates the reason for the outage. A new connection shows at once. Without one, the reason may
/// change with every attempt, so it must last before it is shown.
pub(crate) fn watch(model: &mut Model) {
    let now = model.now_ms;
    if model.ready() {
        model.network.offline_ms = now;
    }
    let seen = outage(model);
    if seen == model.network.outage {
        model.network.pending_outage = None;
        return;
    }
    let since = match model.network.pending_outage {
        Some(pending) if pending.outage == seen => pending.since_ms,
        _ => now,
    };
    let time_limit = match (model.network.outage, seen) {
        (_, None) => 0,
        (None | Some(Outage::Looking), Some(Outage::NoMajority { .. })) => 0,
        (None | Some(Outage::Looking), Some(_)) => GRACE_MS,
        (Some(_), Some(_)) => STEADY_MS,
    };
    if now.saturating_sub(since) >= time_limit {
        model.network.outage = seen;
        model.network.pending_outage = None;
    } else {
        model.network.pending_outage = Some(PendingOutage { outage: seen, since_ms: since });
    }
}

fn outage(model: &Model) -> Option<Outage> {
    if model.ready() {
        return None;
    }
    let is_recent =
        model.now_ms.saturating_sub(model.network.cluster_reported_ms) < CLUSTER_STATE_VALID_MS;
    let cluster = if is_recent { model.network.cluster } else { None };
    match cluster {
        Some(state) if !quorum(state) => {
            Some(Outage::NoMajority { live: state.live, voters: state.voters })
        }
        Some(ClusterState { leader: None, voters: 1.., .. }) => Some(Outage::NoLeader),
        _ if model.now_ms.saturating_sub(model.network.offline_ms) < SILENCE_MS => {
            Some(Outage::Looking)
        }
        _ => Some(Outage::Silence),
    }
}
