//! Removes deleted content from exports, and keeps their hash chain valid.

use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId, SYSTEM_GROUP};
use rustchat_chat::links::{ChainHash, Export, RoomExport, RoomUpdate, chain_hash};
use rustchat_chat::rooms::note::Note;
use std::collections::BTreeSet;

/// Replaces deleted messages in exports with placeholders; `is_deleted` gets their device, group
/// and number. `before` is the chain hash before the exports; the hashes after them stay as they
/// are. Returns the offsets of the exports that change.
pub(crate) fn clear_exported(
    before: ChainHash,
    items: &mut [Export],
    is_deleted: impl Fn(DeviceId, Group, u64) -> bool,
) -> Vec<u64> {
    let mut hash = before;
    let mut changed = Vec::new();
    let topics = deleted_topics(items, &is_deleted);
    for (item, offset) in items.iter_mut().zip(0..) {
        hash = chain_hash(&hash, item);
        if let Export::Room(RoomExport { room, update: RoomUpdate::Settings(settings), .. }) = item
            && topics.contains(&(*room, settings.topic.clone()))
        {
            settings.topic.clear();
            *item = with_hash(item.clone(), hash);
            changed.push(offset);
        }
        let (device, group, first_number, bodies) = match item {
            Export::Messages(messages) | Export::Deleted { messages, .. } => {
                (messages.device, 0, messages.first_number, &mut messages.bodies)
            }
            Export::Room(room) | Export::DeletedInRoom { room, .. } => match room.run_mut() {
                Some(run) => (run.device, run.group, run.first_number, &mut run.bodies),
                None => continue,
            },
            Export::Marks(_) => continue,
        };
        let mut is_changed = false;
        for (body, number) in bodies.iter_mut().zip(first_number..) {
            is_changed |= is_deleted(device, group, number) && body.clear();
        }
        if is_changed {
            *item = with_hash(item.clone(), hash);
            changed.push(offset);
        }
    }
    changed
}

/// The topics of the deleted notes in these exports, with their rooms. Before format 8, the
/// settings that were exported with such a note have the topic, too.
fn deleted_topics(
    items: &[Export],
    is_deleted: &impl Fn(DeviceId, Group, u64) -> bool,
) -> BTreeSet<(ConversationId, String)> {
    let notes = items.iter().filter_map(topic_note);
    let deleted = notes.filter(|(_, id, _)| is_deleted(id.device, id.group, id.number));
    deleted.map(|(room, _, topic)| (room, topic)).collect()
}

/// The room, the ID and the topic of an exported note that sets a topic.
pub(super) fn topic_note(item: &Export) -> Option<(ConversationId, MessageId, String)> {
    let Export::Room(export) = item else { return None };
    let run = export.run().filter(|run| run.group == SYSTEM_GROUP)?;
    match Note::of(run.bodies.first()?)? {
        Note::Topic(topic) => Some((export.room, run.id(0), topic)),
        _ => None,
    }
}

/// An export without the content of deleted messages, and the chain hash that it had.
fn with_hash(export: Export, hash: ChainHash) -> Export {
    match export {
        Export::Messages(messages) | Export::Deleted { messages, .. } => {
            Export::Deleted { messages, hash }
        }
        Export::Room(room) | Export::DeletedInRoom { room, .. } => {
            Export::DeletedInRoom { room, hash }
        }
        marks @ Export::Marks(_) => marks,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Memory;
    use crate::samples::{Sample, take_all};
    use crate::{HistoryStore, Removals, Sweeper};
    use rand::RngExt;
    use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting};
    use rustchat_chat::ids::{ChangeId, ClusterId, Format, NodeId, Seq, SeqRange, UserId};
    use rustchat_chat::links::{LinkFeatures, SharedSettings};
    use rustchat_chat::messages::Run;
    use rustchat_chat::rows::RoomRole;
    use rustchat_chat::scripts::seeds;
    use rustchat_chat::space::placeholders;
    use rustchat_wire::{random, stored};

    #[test]
    fn a_deleted_topic_also_leaves_the_settings_that_were_exported_with_it() {
        let room = ConversationId(1);
        let exports = |topic: &str, seq| {
            let bodies = vec![Note::Topic(topic.to_owned()).body()];
            let topic = topic.to_owned();
            let run = Run {
                bodies,
                ..placeholders(ClusterId::default(), room, SeqRange::new(Seq(seq), Seq(seq)), 1)
            };
            let settings = SharedSettings { topic, ..SharedSettings::default() };
            [
                RoomUpdate::Settings(settings),
                RoomUpdate::Posted { run, members: 1, may_mention_all: false, is_relayed: false },
            ]
            .map(|update| Export::Room(RoomExport { began_ms: 0, room, update }))
        };
        let mut items = [exports("secret", 1), exports("deploys", 2)].concat();
        let hash = |items: &[Export]| items.iter().fold([7; 32], |all, it| chain_hash(&all, it));
        let before = hash(&items[..1]);
        assert_eq!(clear_exported([7; 32], &mut items, |_, group, _| group == 0), [0; 0]);
        assert_eq!(clear_exported([7; 32], &mut items, |_, _, number| number == 1), [0, 1]);
        assert_eq!(hash(&items[..1]), before);
        assert!(!format!("{items:?}").contains("secret"), "{items:?}");
    }

    #[tokio::test]
    async fn a_deleted_room_leaves_no_topic_in_the_exports() {
        let store = Memory::new(NodeId(1));
        let mut sample = Sample::new();
        let mut steps = vec![sample.found(), sample.link(), sample.room()];
        let room = sample.room_id().unwrap();
        let link = sample.state.links().next().unwrap().clone();
        let change = |number, action| {
            let change = ChangeId([number; 16]);
            Command::ChangeRoom(ChangeRoom { by: Requester::Operator, change, room, action })
        };
        let user = UserId { cluster: link.cluster, number: 0 };
        let invite = RoomAction::SetRole { user, role: RoomRole::Invited };
        let setting = RoomSetting::Topic("a secret".to_owned());
        let features = LinkFeatures::of(Format::CURRENT);
        let created_by = sample.state.room(room).unwrap().row.created_by;
        for command in [
            Command::SetFormat(Format::CURRENT),
            Command::SetLinkFeatures { cluster: link.cluster, features },
            change(1, invite.clone()),
            change(2, RoomAction::Set { setting, version: 1 }),
            change(3, invite),
            Command::DeleteRoom { room, created_by },
        ] {
            steps.push(sample.step(&[command]));
        }
        steps.push(sample.cut(|_, last| last));
        take_all(&store, steps).await;
        let exports = async || {
            let values = store.exports(link.number, 1, 1 << 20).await.unwrap().into_iter();
            format!(
                "{:?}",
                Vec::from_iter(values.map(|(_, it)| stored::decode_exports(it).unwrap()))
            )
        };
        assert!(exports().await.contains("a secret"));
        assert!(Sweeper::default().sweep(&store, &Removals::of(&sample.state)).await.unwrap());
        let exports = exports().await;
        assert!(exports.contains("invited") && !exports.contains("a secret"), "{exports}");
    }

    #[test]
    fn deletion_is_idempotent() {
        seeds(300, |rng| {
            let before = [7; 32];
            let hashes = |items: &[Export]| {
                let next = |hash: &mut ChainHash, item| {
                    *hash = chain_hash(hash, item);
                    Some(*hash)
                };
                items.iter().scan(before, next).collect::<Vec<_>>()
            };
            let mut items: Vec<Export> = (0..6).map(|_| random::export(rng)).collect();
            let original_hashes = hashes(&items);
            let odd = rng.random_range(0..2);
            let is_deleted = |_: DeviceId, _: Group, number: u64| number % 2 == odd;
            clear_exported(before, &mut items, is_deleted);
            assert_eq!(hashes(&items), original_hashes);
            let once = items.clone();
            assert_eq!(clear_exported(before, &mut items, is_deleted), [0; 0]);
            assert_eq!(items, once);
        });
    }
}
