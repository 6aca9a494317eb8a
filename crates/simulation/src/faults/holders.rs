//! Faults while a holder of a sharded history is away, so that the other servers' logs count as
//! copies of its new messages.

use super::claim::Claim;
use super::servers;
use crate::chance::{pick, seconds};
use crate::cluster::{Cluster, Server, Standing};
use crate::orders::order;
use crate::world::World;
use std::time::Duration;

/// The servers without history keep restarting under a leader that has all of it. A snapshot from
/// that leader would end their logs.
pub(super) async fn restart_others(world: &World, cluster: &'static Cluster) -> Option<()> {
    let (holders, others) = by_capacity(cluster);
    let restarts = async {
        order(cluster, "transfer", pick(holders.into_iter().filter(|it| it.is_running()))?).await?;
        while world.is_active() {
            servers::restart_in_turn(world, cluster, others.clone()).await;
        }
        Some(())
    };
    without_holder(world, cluster, restarts).await
}

/// The other servers are replaced by new ones, which lack their logs.
pub(super) async fn replace_others(world: &World, cluster: &'static Cluster) -> Option<()> {
    let migration = async {
        // It need not finish: the cluster must reject the removal of the last copy.
        servers::migrate(world, cluster).await;
        cluster.servers().iter().any(|it| it.standing.get() == Standing::Leaving).then_some(())
    };
    without_holder(world, cluster, migration).await
}

async fn without_holder(
    world: &World,
    cluster: &'static Cluster,
    fault: impl Future<Output = Option<()>>,
) -> Option<()> {
    // Until the logs have been purged once, no server gets a snapshot.
    world.last(Duration::from_secs(4)).await;
    let (holders, _) = by_capacity(cluster);
    let claim = Claim::one_of(cluster, holders)?;
    claim.0.power_off().await;
    let _trouble = claim.trouble(cluster, "holds history, and is down", 0);
    world.last(seconds(3.0, 5.0)).await;
    let outcome = fault.await;
    claim.0.machine.power_on().await;
    outcome
}

/// The servers that hold history, and the others.
fn by_capacity(cluster: &Cluster) -> (Vec<&'static Server>, Vec<&'static Server>) {
    cluster.servers().into_iter().partition(|server| server.settings.borrow().capacity > 0)
}
