//! Disks that are full or damaged, and what must work in spite of them.

use super::claim::Claim;
use crate::audit::progress::BOUND;
use crate::chance::{one_in, pick, seconds};
use crate::cluster::{Cluster, Margin, Trouble};
use crate::device::Device;
use crate::model::Message;
use crate::observer::message_id;
use crate::wait::until;
use crate::world::World;
use rustchat_chat::command::Target;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Body;
use rustchat_store::memory::Memory;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Servers learn of each other's disks in this many seconds.
const NOTICE_S: u64 = 3;
/// The time to free the space of a deleted file. The log is purged for it once a minute.
const FREEING: Duration = Duration::from_secs(90);

/// The server must survive it, and continue afterwards.
pub(super) async fn take_last_byte(world: &World, cluster: &'static Cluster) -> Option<()> {
    world.last(seconds(1.0, 8.0)).await;
    let claim = Claim::any(cluster)?;
    claim.0.leave_free(0);
    let _trouble = claim.trouble(cluster, "has no byte left", NOTICE_S);
    world.last(seconds(5.0, 30.0)).await;
    claim.0.leave_free(u64::MAX);
    Some(())
}

/// Once there are files, other programs leave only a part of the reserve on some disks. Users must
/// still log in, read and delete, and deleting must free space.
pub(super) async fn crowd(world: &'static World, cluster: &'static Cluster) -> Option<()> {
    world.last(seconds(6.0, 10.0)).await;
    let files = stored_files(world, cluster);
    let (device, message) = pick(&files)?.clone();
    sleep(Duration::from_secs(1)).await;
    let count = pick([1, 1, 2, 3])?;
    let claims = Vec::from_iter((0..count).filter_map(|_| Claim::any(cluster)));
    let left = claims.first()?.0.space().reserve() / pick([2, 8, 8])?;
    claims.iter().for_each(|claim| claim.0.leave_free(left));
    let what = format!("has {left} bytes left");
    let troubles =
        Vec::from_iter(claims.iter().map(|claim| claim.trouble(cluster, &what, NOTICE_S)));
    sleep(Duration::from_secs(NOTICE_S * 2)).await;
    device.laptop.run(log_in_and_read(world, device, message)).await;
    drop(troubles);
    let deleted = delete(world, cluster, &files).await;
    for Claim(server) in &claims {
        let problem = || {
            format!(
                "full disk: deleting {deleted} bytes leaves {} at {:?}",
                server.machine.name,
                server.space()
            )
        };
        until(FREEING, async || (server.space().free < left + deleted / 2).then(problem)).await;
    }
    claims.iter().for_each(|claim| claim.0.leave_free(u64::MAX));
    Some(())
}

/// The messages that have a file, each with a device of its sender.
fn stored_files(world: &World, cluster: &Cluster) -> Vec<(&'static Device, Message)> {
    let model = world.model.borrow();
    let history = model.at(cluster.site);
    let messages = model.files.keys().filter_map(|token| history.find(*token));
    let kept =
        messages.filter(|it| history.conversations[&it.conversation].deletion_of(it.seq).is_none());
    let with_device = |message: &Message| {
        let device = world.devices.iter().find(|it| Some(it.person) == message.sender)?;
        Some((*device, message.clone()))
    };
    kept.filter_map(with_device).collect()
}

async fn log_in_and_read(world: &'static World, device: &'static Device, message: Message) {
    let Some(client) = device.client() else { return };
    client.reconnect().await;
    let Message { conversation, seq, .. } = message;
    let read = async {
        loop {
            sleep(Duration::from_millis(500)).await;
            if device.reader(world).history(&client, conversation, seq, seq, false).await.is_ok() {
                return;
            }
        }
    };
    let has_read = timeout(BOUND, read).await.is_ok();
    ensure!(has_read, "full disk: {} cannot log in and read", device.label());
}

/// Returns the bytes of these files, once the cluster has deleted them.
async fn delete(world: &World, cluster: &Cluster, files: &[(&'static Device, Message)]) -> u64 {
    let mut bytes = 0;
    for (device, message) in files {
        note!("{} deletes {message:?}", device.label());
        let client = device.client().unwrap();
        let to = Target::Conversation(ConversationId(message.conversation));
        let deletion = Body::deletion(message_id(message.id));
        device.laptop.run(async move { client.write(to, deletion).await.unwrap() }).await;
        bytes += world.model.borrow().file_of(message).unwrap().size as u64;
    }
    until(BOUND, async || {
        let stored = stored_files(world, cluster);
        let (_, kept) = files.iter().find(|(_, it)| stored.iter().any(|(_, other)| it == other))?;
        Some(format!("full disk: {kept:?} cannot be deleted"))
    })
    .await;
    bytes
}

/// Damages a chunk, a page of history or an export, of which another server has a sound copy.
/// `status` must name the server from when it has met the damage until that is repaired.
pub(super) async fn damage(world: &World, cluster: &Cluster) -> Option<()> {
    world.last(seconds(2.0, 6.0)).await;
    let servers = cluster.servers();
    let server = pick(servers.iter().copied())?;
    // Until then, its newest rows have fewer copies than the margin says.
    while servers.iter().any(|other| other.applied() < server.applied()) {
        if !world.is_active() {
            return None;
        }
        sleep(Duration::from_millis(20)).await;
    }
    let margin = cluster.margin.get();
    if margin.copies < margin.lost_disks + 2
        || servers.iter().any(|it| it.disk.borrow().is_damaged())
    {
        return None;
    }
    let row = damage_a_row(&server.disk.borrow())?;
    cluster.margin.set(Margin { copies: margin.copies - 1, ..margin });
    let text = format!("{} has a damaged {row}", server.machine.name);
    note!("fault: {text}");
    let mut trouble = None;
    while world.is_active() {
        if server.disk.borrow().has_known_damage() {
            let notice = Duration::from_secs(NOTICE_S);
            trouble
                .get_or_insert_with(|| Trouble::new(cluster, vec![server], text.clone(), notice));
        } else {
            trouble = None;
        }
        sleep(Duration::from_millis(20)).await;
    }
    Some(())
}

fn damage_a_row(disk: &Memory) -> Option<String> {
    if one_in(2)
        && let Some((link, position)) = disk.damage_an_export(&mut rand::rng())
    {
        return Some(format!("export, {position} of link {link}"));
    }
    let of_file = one_in(2);
    let (id, seq) = disk.damage_a_row(&mut rand::rng(), |id| id.is_shelf() == of_file)?;
    let kind = if of_file { "chunk" } else { "page" };
    Some(format!("{kind}, c{}#{seq}", id.0))
}
