//! Disks that are full or damaged, and what must work in spite of them.

use super::claim::Claim;
use crate::audit::progress::LASTING;
use crate::chance::{one_in, pick, seconds, stream};
use crate::cluster::{Cluster, Margin, Server, Trouble};
use crate::device::Device;
use crate::model::{Message, Room};
use crate::observer::message_id;
use crate::wait::until;
use crate::world::World;
use rustchat_chat::command::Target;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Body;
use rustchat_raft::APPEND_TIMEOUT;
use rustchat_store::memory::Memory;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Servers learn of each other's disks in this many seconds.
const NOTICE_S: u64 = 3;
/// The time to free the space of a deleted file. The log is purged for it once a minute.
const FREEING: Duration = Duration::from_secs(90);
/// The smallest bulk file. New log entries can outweigh the deletion of fewer bytes.
const MEASURABLE_BYTES: u64 = 512 << 10;

/// The server must survive it, and continue afterwards.
pub(super) async fn take_last_byte(world: &World, cluster: &'static Cluster) -> Option<()> {
    world.last(seconds(1.0, 8.0)).await;
    let claim = Claim::any(cluster)?;
    claim.0.leave_free(0);
    let trouble = claim.trouble(cluster, "has no byte left", NOTICE_S);
    world.last(seconds(5.0, 30.0)).await;
    claim.0.leave_free(u64::MAX);
    drop(trouble);
    // It has dropped entries, which the leader repeats only after its timeout.
    world.last(APPEND_TIMEOUT).await;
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
    let held = Vec::from_iter(claims.iter().map(|claim| held_by(world, claim.0, &files)));
    let what = format!("has {left} bytes left");
    let troubles =
        Vec::from_iter(claims.iter().map(|claim| claim.trouble(cluster, &what, NOTICE_S)));
    sleep(Duration::from_secs(NOTICE_S * 2)).await;
    device.laptop.run(log_in_and_read(world, device, message)).await;
    drop(troubles);
    delete(world, &files).await;
    let mut is_measured = false;
    for (Claim(server), held) in claims.iter().zip(held) {
        let deleted = held.into_iter().filter(|(message, _)| is_deleted(world, cluster, message));
        let deleted: u64 = deleted.map(|(_, bytes)| bytes).sum();
        if deleted < MEASURABLE_BYTES {
            continue;
        }
        is_measured = true;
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
    is_measured.then_some(())
}

/// The messages that have a file, each with a device that may delete it.
fn stored_files(world: &World, cluster: &Cluster) -> Vec<(&'static Device, Message)> {
    let model = world.model.borrow();
    let messages = model.files.keys().filter_map(|token| model.at(cluster.site).find(*token));
    let with_device = |message: &Message| {
        let mut devices = world.devices.iter().filter(|it| it.cluster.site == cluster.site);
        let device = devices.find(|it| controls(world, it, message))?;
        Some((*device, message.clone()))
    };
    messages.filter_map(with_device).collect()
}

/// Whether a message is still there, and nothing but a full disk could keep this device from
/// reading and deleting it.
fn controls(world: &World, device: &Device, message: &Message) -> bool {
    let model = world.model.borrow();
    let conversation = &model.at(device.cluster.site).conversations[&message.conversation];
    let is_open =
        |room: &Room| !room.is_copy && !room.is_archived && !room.was_left_by(device.person);
    message.sender == Some(device.person)
        && !model.disturbed.contains(&device.person)
        && conversation.room.iter().all(is_open)
        && conversation.deletion_of(message.seq).is_none()
        && !conversation.is_cut(message.seq, u64::MAX)
}

fn is_deleted(world: &World, cluster: &Cluster, message: &Message) -> bool {
    let model = world.model.borrow();
    model.at(cluster.site).conversations[&message.conversation].deletion_of(message.seq).is_some()
}

/// Those of the files whose chunks are on this server, with their sizes.
fn held_by(world: &World, server: &Server, files: &[(&Device, Message)]) -> Vec<(Message, u64)> {
    let held = server.shelves().into_iter().filter(|it| server.stores(it.id, it.last_seq));
    let sized = held.filter_map(|shelf| {
        let place = shelf.file.map(|file| (file.conversation.0, file.seq.0))?;
        let (_, message) = files.iter().find(|(_, it)| (it.conversation, it.seq) == place)?;
        Some((message.clone(), world.model.borrow().file_of(message)?.size as u64))
    });
    sized.collect()
}

async fn log_in_and_read(world: &'static World, device: &'static Device, message: Message) {
    let Some(client) = device.client() else { return };
    client.reconnect().await;
    drop(client);
    let Message { conversation, seq, .. } = message;
    let read = async {
        while controls(world, device, &message) {
            sleep(Duration::from_millis(500)).await;
            let Some(client) = device.client() else { continue };
            if device.reader(world).history(&client, conversation, seq, seq, false).await.is_ok() {
                return;
            }
        }
    };
    let has_read = timeout(LASTING / 2, read).await.is_ok();
    ensure!(has_read, "full disk: {} cannot log in and read", device.label());
}

/// Deletes these files, and waits until the cluster has applied the deletions.
async fn delete(world: &World, files: &[(&'static Device, Message)]) {
    let mut requested = Vec::new();
    for (device, message) in files {
        // Its user may be restarting it.
        let Some(client) = device.client() else { continue };
        note!("{} deletes {message:?}", device.label());
        let to = Target::Conversation(ConversationId(message.conversation));
        let deletion = Body::deletion(message_id(message.id));
        let result =
            device.laptop.run(async move { client.write(to, deletion).await.map(drop) }).await;
        requested.push((device, message, result));
    }
    until(LASTING / 2, async || {
        let (_, kept, result) =
            requested.iter().find(|(device, it, _)| controls(world, device, it))?;
        Some(format!("full disk: {kept:?} cannot be deleted: {result:?}"))
    })
    .await;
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
        && let Some((link, position)) = disk.damage_an_export(&mut stream("damaged export").rng())
    {
        return Some(format!("export, {position} of link {link}"));
    }
    let of_file = one_in(2);
    let (id, seq) =
        disk.damage_a_row(&mut stream("damaged row").rng(), |id| id.is_shelf() == of_file)?;
    let kind = if of_file { "chunk" } else { "page" };
    Some(format!("{kind}, c{}#{seq}", id.0))
}
