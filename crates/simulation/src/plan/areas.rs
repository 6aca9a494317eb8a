//! Faults that need a setting of their own: more clusters, more time, or more bytes. The last two
//! digits of a seed choose them, so that each area can be run by itself.

use super::{ClusterPlan, Plan, millis};
use crate::chance::Mix;
use crate::faults::Fault;
use crate::workload::{AdminOp, FileOp, UserOp};
use rand::Rng;
use std::time::Duration;

/// `None` if the seed belongs to no area.
pub(super) fn plan(seed: u64, rng: &mut impl Rng) -> Option<Plan> {
    Some(match seed % 100 {
        42..=49 => three_clusters(rng),
        _ => return None,
    })
}

fn three_clusters(rng: &mut impl Rng) -> Plan {
    let cluster = |_| ClusterPlan { people: 2, ..ClusterPlan::new(rng, &[1, 1, 1, 3]) };
    Plan {
        clusters: (0..3).map(cluster).collect(),
        has_keys: true,
        links_late: false,
        has_common_room: true,
        tick: Duration::from_millis(20),
        rounds: vec![millis(rng, &[12_000, 20_000])],
        user_pause: Duration::from_millis(500),
        admin_pause: Duration::from_secs(3),
        fault_pause: Duration::from_secs(4),
        faults: Mix::new(rng, Fault::ALL, 0.2, Fault::weight),
        admin_ops: Mix::new(rng, AdminOp::ALL, 0.3, AdminOp::weight),
        user_ops: Mix::new(rng, UserOp::ALL, 0.4, |_| 1)
            .plus(UserOp::Write, 30)
            .plus(UserOp::Join, 30)
            .plus(UserOp::Delete, 15),
        file_ops: Mix::new(rng, FileOp::ALL, 1.0, FileOp::weight),
        ..Plan::any(rng)
    }
}
