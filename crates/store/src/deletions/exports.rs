//! Removes deleted content from exports, and keeps their hash chain valid.

use rustchat_chat::ids::{ConversationId, DeviceId, Group, SYSTEM_GROUP};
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

/// The topics of the deleted notes in these exports, with their rooms. The settings that were
/// exported with such a note have the topic, too.
fn deleted_topics(
    items: &[Export],
    is_deleted: &impl Fn(DeviceId, Group, u64) -> bool,
) -> BTreeSet<(ConversationId, String)> {
    let topic = |item: &Export| {
        let Export::Room(export) = item else { return None };
        let run = export.run().filter(|run| is_deleted(run.device, run.group, run.first_number))?;
        match Note::of(run.bodies.first()?)? {
            Note::Topic(topic) if run.group == SYSTEM_GROUP => Some((export.room, topic)),
            _ => None,
        }
    };
    items.iter().filter_map(topic).collect()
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
    use rand::RngExt;
    use rustchat_chat::ids::{ClusterId, Seq, SeqRange};
    use rustchat_chat::links::SharedSettings;
    use rustchat_chat::messages::Run;
    use rustchat_chat::scripts::seeds;
    use rustchat_chat::space::placeholders;
    use rustchat_wire::random;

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
