//! A client's feeds beside the messages, over all its connections, equal the model in the end.

use crate::device::Process;
use crate::model::{History, Person};
use crate::observer::message_id;
use rustchat_chat::ids::ConversationId;
use rustchat_wire::message::Details;
use std::collections::BTreeSet;

/// The first difference in the directory, or in the details of a person's conversations.
pub(crate) fn difference(history: &History, person: Person, process: &Process) -> Option<String> {
    let told: BTreeSet<_> = (process.people.values())
        .filter(|it| !it.is_bot)
        .map(|it| (it.name.clone(), !it.is_disabled, [it.full_name.clone(), it.away.clone()]))
        .collect();
    let accounts = history.accounts.values().filter(|it| !it.is_deleted);
    let expected = accounts.map(|it| (it.name.clone(), it.is_active, it.profile.clone())).collect();
    if told != expected {
        return Some(format!("has the directory {told:?}, not {expected:?}"));
    }
    let details = process.client.details().unwrap_or_default();
    history.conversations.iter().find_map(|(id, conversation)| {
        let told = details.get(&ConversationId(*id)).cloned().unwrap_or_default();
        let room = conversation.own_room()?;
        if history.losses.affect_any_of(conversation) {
            return None;
        }
        let Some(stay) = room.reader(person) else {
            // A mute belongs to the user and outlasts their membership.
            let told = Details { muted_until_ms: None, ..told };
            return (!told.is_empty()).then(|| format!("is not in c{id}, but has {told:?}"));
        };
        let mentions: Vec<u64> = told.mentions.iter().map(|seq| seq.0).collect();
        let pins: Vec<_> = told.pins.iter().map(|pin| pin.message).collect();
        let mark = told.unread_mark.map(|mark| mark.first.0);
        let expected_mark = history.accounts[&person].unread_marks.get(id).copied();
        let is_readable =
            |seq: &u64| *seq >= stay.visible_from && !conversation.is_cut(*seq, u64::MAX);
        let expected = (
            conversation.listed_mentions(person, stay.addressed_after)?,
            conversation.pins(stay.visible_from)?.into_iter().map(message_id).collect(),
            expected_mark.filter(is_readable),
            history.accounts[&person].favourites.contains(id),
        );
        let told = (mentions, pins, mark, told.is_favourite);
        (told != expected).then(|| format!("has in c{id} {told:?}, not {expected:?}"))
    })
}
