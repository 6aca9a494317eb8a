//! Once the faults have ended, everybody reads everything through every server, on every path.
//! [`watch`] and [`progress`] have the checks that run before.

pub(crate) mod feeds;
pub(crate) mod health;
pub(crate) mod notifications;
pub(crate) mod progress;
mod shelves;
mod visit;
pub(crate) mod watch;

use crate::chance::{pick, scoped};
use crate::cluster::{Cluster, Standing};
use crate::faults::{back_up, restore_into};
use crate::machines::{self, Machine};
use crate::model::{Person, Site, Token};
use crate::wait::until;
use crate::workload::{password_links, second_factor};
use crate::world::World;
use futures::future::join_all;
use health::HEALING;
use rustchat_server::succession;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::sleep;
use visit::Visit;

/// So many deleted texts are looked for on the disks.
const DISK_SAMPLES: usize = 8;
/// The time until a user restarts a client that finds no server.
const USERS_PATIENCE: Duration = Duration::from_secs(90);

pub(crate) async fn run(world: &'static World, auditor: &'static Machine) {
    for cluster in &world.clusters {
        password_links::settle(world, cluster, auditor).await;
        second_factor::audit(world, cluster, auditor).await;
    }
    let begin = machines::now();
    until(HEALING, async || {
        if machines::now() > begin + USERS_PATIENCE {
            world.devices.iter().for_each(|device| device.restart_if_stranded());
        }
        backlog(world)
    })
    .await;
    notifications::settle(world).await;
    // Late commands of clients and other clusters arrive.
    let last_seqs = || {
        let model = world.model.borrow();
        let conversations =
            world.clusters.iter().flat_map(|it| model.at(it.site).conversations.values());
        conversations.map(|conversation| conversation.last_seq()).collect::<Vec<_>>()
    };
    until(HEALING, async || {
        let before = last_seqs();
        sleep(Duration::from_secs(1)).await;
        backlog(world)
            .or_else(|| (before != last_seqs()).then(|| "messages keep coming".to_owned()))
    })
    .await;
    for cluster in &world.clusters {
        notifications::check_status(world, cluster).await;
        read_everything(world, cluster, auditor).await;
        let problem = || format!("{} cannot be verified", cluster.site);
        until(HEALING, async || (health::verify(cluster).await != Some(true)).then(problem)).await;
        check_disks(world, cluster).await;
        world.model.borrow_mut().end_losses(cluster.site);
    }
}

fn backlog(world: &World) -> Option<String> {
    let of_links = |cluster: &&Cluster| world.model.borrow().undelivered(cluster.site);
    let of_devices = world.devices.iter().find_map(|device| device.backlog(world));
    if of_devices.is_some() || !world.is_linked.get() {
        return of_devices;
    }
    world.clusters.iter().find_map(of_links)
}

/// Restores a backup as a copy beside the cluster, and audits that.
pub(crate) async fn of_backup(world: &'static World, auditor: &'static Machine) {
    let original = pick(&world.clusters).unwrap();
    let earlier = pick(original.backups.take());
    let file = match earlier {
        Some(file) => file,
        None => {
            back_up(original).await.unwrap_or_else(|| fail!("a healthy cluster makes no backup"))
        }
    };
    note!("== audit of a backup of {}", original.site);
    for machine in world
        .laptops
        .iter()
        .copied()
        .chain(world.clusters.iter().flat_map(|it| it.servers()).map(|it| it.machine))
    {
        machine.power_off().await;
    }
    let copy = Cluster::without_servers(
        Site::Copy,
        succession::copy(),
        original.keys.clone(),
        &world.plan.clusters[0],
    );
    let server = copy.add_server(1).await;
    let index = restore_into(copy, server, file).await;
    let history = world.model.borrow().at(original.site).continued_from(index);
    *world.model.borrow_mut().at_mut(Site::Copy) = history;
    copy.is_founded.set(true);
    server.standing.set(Standing::Member);
    copy.start(server);
    let has_leader = async || health::status(copy).await.1.leader.is_some();
    until(HEALING, async || (!has_leader().await).then(|| "the copy has no leader".to_owned()))
        .await;
    password_links::settle(world, copy, auditor).await;
    second_factor::audit(world, copy, auditor).await;
    read_everything(world, copy, auditor).await;
    check_disks(world, copy).await;
}

async fn read_everything(
    world: &'static World,
    cluster: &'static Cluster,
    auditor: &'static Machine,
) {
    let still_count = || format!("deleted messages of {} still count", cluster.site);
    let is_open = || world.model.borrow().at(cluster.site).has_unresolved_deletions();
    until(HEALING, async || is_open().then(still_count)).await;
    let accounts = world.model.borrow().at(cluster.site).accounts.clone();
    let active = accounts.iter().filter(|(_, account)| account.is_active && !account.is_deleted);
    let people: Vec<Person> =
        active.map(|(person, _)| *person).filter(|person| !person.may_enrol()).collect();
    let servers = cluster.servers();
    let began = world.model.borrow().at(cluster.site).floor().index;
    let mut first_seen = BTreeMap::new();
    for server in &servers {
        // A client that reaches only one server is served by it.
        let others: Vec<IpAddr> =
            cluster.all_addresses().into_iter().filter(|ip| *ip != server.machine.ip).collect();
        machines::set_firewall(auditor.ip, others.clone(), true).await;
        let thorough = pick(&people).copied();
        let visits = people.iter().map(|person| {
            let is_thorough = Some(*person) == thorough;
            auditor.run(scoped("visit", Visit::run(world, cluster, server, *person, is_thorough)))
        });
        for (place, is_shown) in join_all(visits).await.into_iter().flatten().flatten() {
            let (first, was_shown) = *first_seen.entry(place).or_insert((server.id, is_shown));
            let (person, conversation, seq) = place;
            let model = world.model.borrow();
            let cut = |index| model.at(cluster.site).conversations[&conversation].cut_upto(index);
            ensure!(
                was_shown == is_shown || cut(began) != cut(u64::MAX),
                "{person} is shown c{conversation}#{seq} by only one of the servers {first} \
                 ({was_shown}) and {} ({is_shown})",
                server.id
            );
        }
        machines::set_firewall(auditor.ip, others, false).await;
    }
}

/// Known damage, removed files and deleted text are in no table of any server.
async fn check_disks(world: &World, cluster: &Cluster) {
    for server in cluster.servers() {
        let problem = || format!("{} keeps a damaged row", server.machine.name);
        until(HEALING, async || server.disk.borrow().has_known_damage().then(problem)).await;
    }
    until(HEALING, async || shelves::leftover(world, cluster)).await;
    let model = world.model.borrow();
    let deleted = model.at(cluster.site).conversations.values().flat_map(|conversation| {
        conversation
            .messages
            .iter()
            .filter(|message| conversation.deletion_of(message.seq).is_some())
    });
    let deleted: Vec<_> = deleted.collect();
    for message in (0..DISK_SAMPLES).filter_map(|_| pick(&deleted)) {
        let is_single = |token: &Token| !model.at(cluster.site).doubled.contains_key(token);
        let Some(token) = Token::of(&message.text).filter(is_single) else { continue };
        for server in cluster.servers() {
            let is_there = server.disk.borrow().contains_bytes(token.to_string().as_bytes());
            ensure!(!is_there, "{} still stores the deleted {message:?}", server.machine.name);
        }
    }
}
