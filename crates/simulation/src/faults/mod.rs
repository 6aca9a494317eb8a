//! The faults. Each ends by itself, at the latest with the round.

mod backups;
mod claim;
mod disks;
pub(crate) mod elections;
mod gray;
mod holders;
mod lines;
mod losses;
mod push;
mod servers;

pub(crate) use backups::{back_up, restore_into};

use crate::audit::progress::LASTING;
use crate::chance::{around, one_in, pick, scoped, seconds, weighted};
use crate::cluster::{Cluster, Server, Trouble};
use crate::machines;
use crate::orders::order;
use crate::plan::Fault;
use crate::trace;
use crate::workload;
use crate::world::World;
use claim::Claim;
use elections::victim;
use futures::future::join_all;
use std::net::IpAddr;
use std::time::Duration;
use tokio::task::{JoinHandle, spawn_local};

pub(crate) async fn run(world: &'static World) {
    let mut begun: Vec<(Fault, JoinHandle<()>)> = Vec::new();
    loop {
        let busy = world.turn(around(world.plan.fault_pause)).await;
        let Some(drawn) = weighted(&world.plan.faults) else { return };
        begun.retain(|(_, task)| !task.is_finished());
        let is_running = |fault| begun.iter().any(|(other, _)| *other == fault);
        let is_due = |it: &Fault| !is_running(*it) && !trace::has_event(&trace::injected(it));
        let required = pick(world.plan.required_faults.iter().copied().filter(is_due));
        let fault = required.unwrap_or(drawn);
        let is_of_area = fault.weight() == 0;
        // Other faults could keep a required event from ever occurring.
        if world.is_extra_round.get() && required.is_none() && !is_of_area {
            continue;
        }
        let may_overlap = !world.plan.has_lasting_faults && (one_in(30) || !fault.is_long());
        if is_running(fault) && (is_of_area || !may_overlap) {
            continue;
        }
        let task = spawn_local(scoped(&format!("fault:{fault:?}"), async move {
            // An area prepares only the first cluster for its faults.
            let is_anywhere = !is_of_area && one_in(3);
            let cluster =
                if is_anywhere { pick(&world.clusters).unwrap() } else { world.clusters[0] };
            if inject(world, cluster, fault).await.is_some() {
                trace::record_event(trace::injected(fault));
            }
            drop(busy);
        }));
        begun.push((fault, task));
    }
}

/// `None` if the fault is not possible now.
async fn inject(world: &'static World, cluster: &'static Cluster, fault: Fault) -> Option<()> {
    let a_while = || world.last(duration(world, 12.0));
    match fault {
        Fault::Stop | Fault::Kill | Fault::PowerOff | Fault::Absence => {
            let claim = Claim::any(cluster)?;
            note!("fault: {fault:?} of {}", claim.0.machine.name);
            match fault {
                Fault::Stop => claim.0.stop().await,
                Fault::Kill => claim.0.kill().await,
                _ => claim.0.power_off().await,
            }
            let _trouble = claim.trouble(cluster, "is down", 0);
            if fault == Fault::Absence {
                world.last(seconds(10.0, 60.0)).await
            } else {
                a_while().await
            }
            claim.0.machine.power_on().await;
        }
        Fault::RollingRestart => servers::restart_in_turn(world, cluster, cluster.servers()).await,
        Fault::PowerOffAll => {
            let claims = Claim::all(cluster).await?;
            note!("fault: all of {} loses power", cluster.site);
            join_all(claims.iter().map(|claim| claim.0.power_off())).await;
            join_all(claims.into_iter().map(async |claim| {
                world.last(seconds(0.1, 4.0)).await;
                claim.0.machine.power_on().await;
            }))
            .await;
        }
        Fault::Outage => {
            let claims = Claim::all(cluster).await?;
            let survivor = pick(&claims)?.0;
            note!("fault: only {} is left", survivor.machine.name);
            let is_lost = |claim: &&Claim| claim.0.id != survivor.id || one_in(4);
            let lost: Vec<_> = claims.iter().filter(is_lost).collect();
            join_all(lost.iter().map(|claim| claim.0.power_off())).await;
            join_all(lost.iter().map(async |claim| {
                let longest = if claim.0.id == survivor.id { 2.0 } else { 15.0 };
                world.last(seconds(longest / 3.0, longest)).await;
                claim.0.machine.power_on().await;
            }))
            .await;
        }
        Fault::KillLaptop => {
            let laptop = pick(&world.laptops)?;
            note!("fault: {} crashes", laptop.name);
            laptop.restart(move || workload::start_on(world, laptop)).await;
        }
        Fault::Partition | Fault::CutOnePair => partition(world, cluster, fault).await,
        Fault::Delay => {
            let server = victim(cluster)?;
            let _hindrance = server.hinder();
            let server = server.machine;
            let others: Vec<_> =
                addresses(world).into_iter().filter(|ip| *ip != server.ip).collect();
            let most = seconds(0.02, 0.8);
            note!("fault: packets of {} take up to {most:?}", server.name);
            machines::set_delay(server.ip, others.clone(), most / 10, most).await;
            a_while().await;
            machines::set_delay(server.ip, others, Duration::ZERO, world.plan.tick * 2).await;
        }
        Fault::SlowDisk => {
            let server = victim(cluster)?;
            let _hindrance = server.hinder();
            server.sync_time.set(seconds(0.05, 3.0));
            note!("fault: syncs of {} take {:?}", server.machine.name, server.sync_time.get());
            a_while().await;
            server.sync_time.set(cluster.sync_time);
        }
        Fault::HungDisk => gray::hang_disk(world, cluster).await?,
        Fault::PacketLoss => gray::lose_packets(world, cluster).await?,
        Fault::SlowDisks => gray::slow_all_disks(cluster).await?,
        Fault::SlowPreferredDisk => gray::slow_preferred_disk(cluster).await?,
        Fault::Flood => gray::flood(world, cluster).await?,
        Fault::FullDisk => {
            let claim = Claim::any(cluster)?;
            claim.0.leave_free(1 << 20);
            let _trouble = claim.trouble(cluster, "has a full disk", 3);
            a_while().await;
            claim.0.leave_free(u64::MAX);
        }
        Fault::FailingDisk => {
            let claim = Claim::any(cluster)?;
            note!("fault: the disk of {} fails", claim.0.machine.name);
            claim.0.is_failing.set(true);
            let disk = claim.0.disk.borrow().clone();
            if one_in(2) {
                disk.fail_next_append()
            } else {
                disk.fail_next_commit()
            }
            a_while().await;
            claim.0.kill().await;
        }
        Fault::WrongClock => {
            let server = pick(cluster.servers())?;
            let _hindrance = server.hinder();
            let server = server.machine;
            // The log's time waits for clocks that a majority had ahead. They must catch up soon.
            let skew = i64::try_from(seconds(0.5, 30.0).as_millis()).ok()?;
            server.skew_ms.set(if one_in(2) { skew } else { -skew * pick([1, 100])? });
            note!("fault: the clock of {} is off by {} ms", server.name, server.skew_ms.get());
            a_while().await;
            server.skew_ms.set(0);
        }
        Fault::LoseDisk => servers::lose_disk(world, cluster).await?,
        Fault::Capacity | Fault::Copies => servers::change_settings(cluster, fault)?,
        Fault::Transfer => order(cluster, "transfer", pick(cluster.servers())?).await?,
        Fault::Drain => {
            let server = pick(cluster.servers())?;
            server.is_drained.set(true);
            order(cluster, "drain", server).await;
            a_while().await;
            order(cluster, "undrain", server).await?;
        }
        Fault::AddServer => servers::add(world, cluster).await?,
        Fault::RemoveServer => servers::remove(world, cluster, cluster.servers()).await?,
        Fault::ReplaceServer => {
            servers::add(world, cluster).await?;
            servers::remove(world, cluster, cluster.servers()).await?;
        }
        Fault::Migration => servers::migrate(world, cluster).await?,
        Fault::Backup => drop(back_up(cluster).await?),
        Fault::Restore => {
            backups::restore(world, cluster).await?;
            world.last(seconds(2.0, 60.0)).await;
        }
        Fault::Recover => backups::recover(world, cluster).await?,
        Fault::Isolation => lines::isolate(world, cluster).await?,
        Fault::Blackout => servers::black_out(world, cluster).await?,
        Fault::SlowLine | Fault::SlowLeader => lines::slow_down(world, cluster, fault).await?,
        Fault::InterruptedSnapshot => lines::interrupt_snapshot(world, cluster).await?,
        Fault::RestartsWithoutHolder => holders::restart_others(world, cluster).await?,
        Fault::MigrationWithoutHolder => holders::replace_others(world, cluster).await?,
        Fault::LastByte => disks::take_last_byte(world, cluster).await?,
        Fault::CrowdedDisks => disks::crowd(world, cluster).await?,
        Fault::Damage => disks::damage(world, cluster).await?,
        Fault::PushOutage => push::interrupt_service(world).await?,
        Fault::PushLines | Fault::OfflineLeader => push::cut_lines(world, cluster, fault).await?,
    }
    Some(())
}

/// Every fault sometimes lasts for so long that users cannot simply wait for its end.
fn duration(world: &World, usual_limit_s: f64) -> Duration {
    if world.plan.has_lasting_faults || one_in(8) { LASTING } else { seconds(0.2, usual_limit_s) }
}

fn addresses(world: &World) -> Vec<IpAddr> {
    let servers = world.clusters.iter().flat_map(|cluster| cluster.servers());
    servers
        .map(|server| server.machine)
        .chain(world.laptops.iter().copied())
        .map(|it| it.ip)
        .collect()
}

async fn partition(world: &'static World, cluster: &'static Cluster, fault: Fault) {
    let servers = cluster.servers();
    let first = pick(&servers).unwrap();
    let mut all = addresses(world);
    all.retain(|ip| *ip != first.machine.ip);
    let (mut near, far): (Vec<_>, Vec<_>) = match fault {
        Fault::CutOnePair => (Vec::new(), Vec::from_iter(pick(all))),
        _ => all.into_iter().partition(|_| one_in(3)),
    };
    near.push(first.machine.ip);
    let (is_out_cut, is_in_cut) =
        pick([(true, true), (true, true), (true, false), (false, true)]).unwrap();
    let pairs = near.iter().flat_map(|a| far.iter().map(|b| (*a, *b)));
    let mut directions = Vec::new();
    if is_out_cut {
        directions.extend(pairs.clone());
    }
    if is_in_cut {
        directions.extend(pairs.map(|(a, b)| (b, a)));
    }
    // Real TCP stops pushing to a client whose acknowledgements are lost. turmoil has none.
    let from_laptops =
        directions.iter().filter(|(from, _)| world.laptops.iter().any(|it| it.ip == *from));
    let back = from_laptops.map(|&(from, to)| (to, from)).filter(|it| !directions.contains(it));
    directions.extend(Vec::from_iter(back));
    note!("fault: cut between {near:?} and {far:?}: out {is_out_cut}, in {is_in_cut}");
    machines::set_cut(directions.clone(), true).await;
    let is_cut_off = |second: &&&Server| {
        first.is_member() && second.is_member() && far.contains(&second.machine.ip)
    };
    let _trouble = servers.iter().find(is_cut_off).map(|second| {
        let text = format!("{} is cut off from {}", first.machine.name, second.machine.name);
        Trouble::new(cluster, vec![*first, *second], text, Duration::from_secs(5))
    });
    world.last(duration(world, 20.0)).await;
    note!("the cut between {near:?} and {far:?} ends");
    machines::set_cut(directions, false).await;
}
