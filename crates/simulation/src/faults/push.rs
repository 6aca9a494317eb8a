//! Trouble with the push service, and with the lines to it.

use crate::audit::{health, notifications};
use crate::chance::{one_in, pick, seconds};
use crate::cluster::Cluster;
use crate::machines;
use crate::plan::Fault;
use crate::push_service::Outage;
use crate::world::World;

pub(super) async fn interrupt_service(world: &World) -> Option<()> {
    let outage = &world.push_service.as_ref()?.outage;
    outage.set(pick(Outage::ALL).copied());
    note!("fault: the push service is {:?}", outage.get()?);
    world.last(seconds(1.0, 12.0)).await;
    note!("the push service is back");
    outage.set(None);
    Some(())
}

pub(super) async fn cut_lines(world: &World, cluster: &Cluster, fault: Fault) -> Option<()> {
    let service = world.push_service.as_ref()?.machine.ip;
    let leader = health::leader(cluster).await?;
    let is_lasting = fault == Fault::OfflineLeader;
    let mut servers = cluster.servers();
    let spared = pick(servers.iter().filter(|server| server.id != leader))?.id;
    servers.retain(|it| it.id == leader || (one_in(3) && !(is_lasting && it.id == spared)));
    let addresses = Vec::from_iter(servers.iter().map(|server| server.machine.ip));
    note!("fault: {addresses:?} cannot reach the push service");
    let lines = Vec::from_iter(addresses.iter().flat_map(|ip| [(*ip, service), (service, *ip)]));
    machines::set_cut(lines.clone(), true).await;
    if is_lasting {
        world.last(health::HEALING).await;
        notifications::settle(world).await;
    } else {
        world.last(seconds(1.0, 20.0)).await;
    }
    note!("{addresses:?} reach the push service again");
    machines::set_cut(lines, false).await;
    Some(())
}
