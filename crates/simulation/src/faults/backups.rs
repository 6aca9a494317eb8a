//! Backups, and the two ways out of a disaster: a restore and a recovery.

use super::claim::Claim;
use super::losses;
use crate::chance::{one_in, pick, seconds};
use crate::cluster::{Cluster, Margin, Server, Standing};
use crate::machines::between_steps;
use crate::world::World;
use bytes::Bytes;
use futures::future::join_all;
use rustchat_backup::{self as backup, Merge, NewCluster};
use rustchat_chat::command::Command;
use rustchat_chat::shards::ShardCommand;
use rustchat_os::clock::now_ms;
use rustchat_raft::recovery;
use rustchat_server::succession;
use rustchat_store::memory::Memory;
use rustchat_store::{Lifecycle, StateStore};
use rustchat_wire::log::encode_command;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The numbers of users and conversations that a restore or a recovery skips.
const SKIPPED: u64 = 1_000_000;

/// Makes a backup through any server, and keeps it if it is whole.
pub(crate) async fn back_up(cluster: &Cluster) -> Option<Bytes> {
    let kept = cluster.id.get();
    let (status, file) = cluster.request("/v1/backup", None).await?;
    if status != 200 || kept != cluster.id.get() {
        return None;
    }
    let head =
        backup::check(&file[..]).unwrap_or_else(|why| fail!("a backup is damaged: {why}")).head;
    note!("{} has a backup of entry {}", cluster.site, head.applied.index);
    if head.is_partial() {
        return None;
    }
    cluster.backups.borrow_mut().push(file.clone());
    Some(file)
}

/// Runs a command for stopped servers, which blocks and has a runtime of its own.
async fn offline<T: 'static>(command: impl FnOnce() -> T + 'static) -> T {
    between_steps(|_| {
        // Its tasks need a thread, while this one waits for them.
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(1).enable_time().build().unwrap();
        let _entered = runtime.enter();
        command()
    })
    .await
}

/// Makes a stopped server the only one of `cluster`, with a backup's data. Returns its log index.
pub(crate) async fn restore_into(cluster: &Cluster, server: &Server, file: Bytes) -> u64 {
    let new = NewCluster {
        id: cluster.id.get(),
        name: cluster.site.to_string(),
        own: server.node(),
        skip: SKIPPED,
    };
    let disk = Memory::new(server.id);
    let (restored, disk) = offline(move || (backup::restore(&file[..], &disk, &new), disk)).await;
    server.replace_disk(disk);
    restored.unwrap_or_else(|why| fail!("a backup cannot be restored: {why}")).head.applied.index.0
}

pub(super) async fn restore(world: &'static World, cluster: &'static Cluster) -> Option<()> {
    if cluster.backups.borrow().is_empty() {
        back_up(cluster).await?;
        world.last(seconds(1.0, 8.0)).await;
    }
    let claims = Claim::all(cluster).await?;
    let file = pick(cluster.backups.take())?;
    let first = pick(&claims)?.0;
    note!("fault: {} is lost, and restored on {}", cluster.site, first.machine.name);
    destroy(world, cluster, &claims, first).await;
    cluster.id.set(succession::successor());
    // A backup may have ended meanwhile, and clients do not follow a second successor.
    cluster.backups.take();
    let index = restore_into(cluster, first, file).await;
    rewind(world, cluster, index);
    start_again(world, cluster, claims, first).await;
    Some(())
}

pub(super) async fn recover(world: &'static World, cluster: &'static Cluster) -> Option<()> {
    let claims = Claim::all(cluster).await?;
    let has_data = |server: &&Server| {
        let disk = server.disk.borrow();
        server.is_member()
            && disk.checkpoint().applied.is_some()
            && disk.identity().cluster.is_some()
    };
    let is_whole = cluster.margin.get().lost_disks == 0 && claims.len() > 1;
    let first = pick(claims.iter().map(|claim| claim.0).filter(has_data))?;
    if !is_whole {
        return None;
    }
    note!("fault: only {} is left, and is recovered", first.machine.name);
    destroy(world, cluster, &claims, first).await;
    let disk = first.disk.borrow().clone();
    let is_sharded = world.model.borrow().at(cluster.site).was_sharded();
    rewind(world, cluster, first.applied());
    let generation = disk.identity().generation + 1;
    let collapse = ShardCommand::Collapse { raft_id: disk.identity().raft_id };
    let commands = [Command::Recover { generation, skip: SKIPPED }, Command::Shards(collapse)];
    let items = commands.iter().map(encode_command).collect();
    recovery::recover(&*disk, generation, items, now_ms()).await.unwrap();
    if is_sharded {
        losses::record(world, cluster);
    }
    if let Some(file) = cluster.backups.take().pop()
        && !one_in(4)
    {
        note!("merge: {:?}", offline(move || merge(disk, &file)).await);
    }
    start_again(world, cluster, claims, first).await;
    Some(())
}

fn merge(disk: Arc<Memory>, file: &[u8]) -> Result<backup::Merged, backup::BackupError> {
    let mut merge = Merge::begin(disk)?;
    merge.accepts(&backup::check(file)?.head)?;
    merge.add(file)?;
    merge.finish()
}

/// Ends all servers, and loses all disks but one.
async fn destroy(world: &World, cluster: &Cluster, claims: &[Claim], spared: &Server) {
    {
        let mut model = world.model.borrow_mut();
        model.break_links_of(cluster.site);
        model.disturbed.extend(
            world.devices.iter().map(|it| it.person).filter(|it| it.site() == cluster.site),
        );
    }
    cluster.margin.set(Margin::default());
    join_all(claims.iter().map(|claim| claim.0.power_off())).await;
    for Claim(server) in claims {
        server.standing.set(Standing::Joining);
        if server.id != spared.id {
            server.replace_disk(Memory::new(server.id));
        }
    }
    spared.standing.set(Standing::Member);
    // Clients handle what has reached them.
    sleep(Duration::from_secs(1)).await;
}

fn rewind(world: &World, cluster: &Cluster, index: u64) {
    note!("{} continues from entry {index}", cluster.site);
    let mut model = world.model.borrow_mut();
    *model.at_mut(cluster.site) = model.at(cluster.site).continued_from(index);
    model.break_links_of(cluster.site);
}

async fn start_again(world: &'static World, cluster: &Cluster, claims: Vec<Claim>, first: &Server) {
    for added in cluster.servers() {
        if claims.iter().all(|claim| claim.0.id != added.id) && added.is_running() {
            // It was started meanwhile, with the earlier cluster's ID.
            added.kill().await;
        }
    }
    join_all(claims.into_iter().map(async |claim| {
        if claim.0.id != first.id {
            world.last(seconds(0.5, 8.0)).await;
        }
        claim.0.machine.power_on().await;
    }))
    .await;
    if world.is_linked.get() {
        for other in world.clusters_besides(cluster.site) {
            crate::audit::health::trust(other, cluster).await;
        }
    }
}
