//! Documents of rooms and their members, which people can read and query.

use super::accounts::inner;
use super::directory::Directory;
use super::fields::{FieldReader, date, flag, int, ints, seqs};
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ChangeId, ConversationId, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::name::RoomName;
use rustchat_chat::rooms::note::{role_of_word, role_word};
use rustchat_chat::rows::{Notify, OriginalRoom, Pin, Room, RoomMember};
use rustchat_store::StoreError;

pub(super) fn room(room: &Room) -> Document {
    let original = room.original.map(|original| {
        let link = int(original.link);
        let id = original.id.to_string();
        doc! { "link": link, "id": id, "members": int(original.members) }
    });
    let pin = |pin: &Pin| doc! { "message": pin.message.to_string(), "seq": int(pin.seq.0) };
    let range = |seqs: &SeqRange| doc! { "from": int(seqs.from.0), "to": int(seqs.to.0) };
    doc! {
        "_id": room.id.to_string(),
        "name": room.name.as_ref().map(ToString::to_string),
        "topic": &room.topic,
        "private": room.private,
        "moderated": room.moderated,
        "default": room.default,
        "archived": room.archived,
        "open_topic": room.open_topic,
        "created_at": (room.created_at_ms != 0).then(|| date(room.created_at_ms)),
        "topic_by": room.topic_set.map(|(user, _)| user.to_string()),
        "topic_at": room.topic_set.map(|(_, at_ms)| date(at_ms)),
        "shared_from": room.shared_from.map(|seq| int(seq.0)),
        "last_seq": int(room.last_seq.0),
        "last_at": (room.last_at_ms != 0).then(|| date(room.last_at_ms)),
        "notes": int(room.notes),
        "recent_notes": seqs(&room.recent_notes),
        "all_mentions": seqs(&room.all_mentions),
        "open_mentions": room.open_mentions,
        "pins": room.pins.iter().map(pin).collect::<Vec<_>>(),
        "deleted": room.deleted.iter().map(range).collect::<Vec<_>>(),
        "unresolved_deletions": room.unresolved_deletions.as_ref().map(range),
        "version": int(room.version),
        "created_by": hex::encode(room.created_by.0),
        "topic_seq": (room.topic_seq > Seq::ZERO).then(|| int(room.topic_seq.0)),
        "creator": room.creator.map(|user| user.to_string()),
        "former_names": room.former_names.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "shared": ints(&room.shared),
        "original": original,
    }
}

/// Reads a room from its document.
///
/// # Errors
/// `Corrupt` if a field is missing or invalid.
pub(super) fn read_room(read: &FieldReader<'_>) -> Result<Room, StoreError> {
    let name = |name: &str| RoomName::exact(name.strip_prefix('#')?).ok();
    // Earlier versions did not write these lists.
    let list = |field| if read.has(field) { read.list(field) } else { Ok(&[][..]) };
    let former: Option<Vec<_>> =
        list("former_names")?.iter().map(|one| name(one.as_str()?)).collect();
    let pin = |pin| {
        let read = inner(read, "pins", pin)?;
        Ok(Pin { message: read.id("message", MessageId::parse)?, seq: read.seq("seq")? })
    };
    let range = |seqs| {
        let read = inner(read, "deleted", seqs)?;
        Ok(SeqRange::new(read.seq("from")?, read.seq("to")?))
    };
    let unresolved =
        read.document.get("unresolved_deletions").filter(|seqs| seqs.as_null().is_none());
    let last_at_ms = read.has("last_at").then(|| read.date("last_at")).transpose()?;
    Ok(Room {
        id: read.id("_id", ConversationId::parse)?,
        name: read.has("name").then(|| read.id("name", name)).transpose()?,
        created_by: ChangeId(read.hex("created_by")?),
        topic_seq: if read.has("topic_seq") { read.seq("topic_seq")? } else { Seq::ZERO },
        creator: read.has("creator").then(|| read.id("creator", UserId::parse)).transpose()?,
        former_names: former.ok_or_else(|| read.bad("former_names"))?,
        topic: read.text("topic")?.to_owned(),
        private: read.flag("private")?,
        moderated: read.flag("moderated")?,
        default: read.flag("default")?,
        archived: read.flag("archived")?,
        open_topic: flag(read.document, "open_topic"),
        created_at_ms: if read.has("created_at") { read.date("created_at")? } else { 0 },
        topic_set: match read.has("topic_by") {
            true => Some((read.id("topic_by", UserId::parse)?, read.date("topic_at")?)),
            false => None,
        },
        shared_from: read.has("shared_from").then(|| read.seq("shared_from")).transpose()?,
        version: read.number("version")?,
        last_seq: read.seq("last_seq")?,
        last_at_ms: last_at_ms.unwrap_or(0),
        notes: read.number("notes")?,
        recent_notes: read.seqs("recent_notes")?,
        all_mentions: read.seqs("all_mentions")?,
        open_mentions: flag(read.document, "open_mentions"),
        pins: list("pins")?.iter().map(pin).collect::<Result<_, StoreError>>()?,
        deleted: list("deleted")?.iter().map(range).collect::<Result<_, StoreError>>()?,
        unresolved_deletions: unresolved.map(range).transpose()?,
        shared: read.numbers("shared")?,
        original: read.has("original").then(|| read_original(read)).transpose()?,
        space: super::space::read_history(read)?,
    })
}

fn read_original(read: &FieldReader<'_>) -> Result<OriginalRoom, StoreError> {
    let document = read.document.get_document("original").map_err(|_| read.bad("original"))?;
    let original = FieldReader { collection: read.collection, document };
    Ok(OriginalRoom {
        link: original.number("link")?,
        id: original.id("id", ConversationId::parse)?,
        members: original.number("members")?,
    })
}

const fn notify_word(notify: Notify) -> &'static str {
    match notify {
        Notify::All => "all",
        Notify::Mentions => "mentions",
        Notify::Nothing => "none",
    }
}

fn notify_of_word(word: &str) -> Option<Notify> {
    let all = [Notify::All, Notify::Mentions, Notify::Nothing];
    all.into_iter().find(|notify| notify_word(*notify) == word)
}

pub(super) fn member(member: &RoomMember, names: &Directory) -> Document {
    let [latest, before] = &member.changes;
    doc! {
        "_id": format!("{}:{}", member.room, member.user),
        "conversation": member.room.to_string(),
        "room": names.room(member.room),
        "user": member.user.to_string(),
        "user_name": names.name(member.user),
        "role": role_word(member.role),
        "notify": notify_word(member.notify),
        "voiced": member.voiced,
        "added_by": int(member.added_by.into()),
        "unconfirmed": member.is_unconfirmed,
        "since": int(member.since.0),
        "visible_from": int(member.visible_from.0),
        "delivered": int(member.delivered.0),
        "read": int(member.read.0),
        "notes_read": int(member.notes_read),
        "mentions": seqs(&member.mentions),
        "last_change": hex::encode(latest.0),
        "change_before": hex::encode(before.0),
    }
}

/// Matches the `_id`s of all members of a room.
pub(super) fn members_of(room: ConversationId) -> Document {
    // The character after `:` is `;`.
    doc! { "$gte": format!("{room}:"), "$lt": format!("{room};") }
}

/// Reads a member of a room from their document.
///
/// # Errors
/// `Corrupt` if a field is missing or invalid.
pub(super) fn read_member(read: &FieldReader<'_>) -> Result<RoomMember, StoreError> {
    Ok(RoomMember {
        room: read.id("conversation", ConversationId::parse)?,
        user: read.id("user", UserId::parse)?,
        role: read.id("role", role_of_word)?,
        notify: read.id("notify", notify_of_word)?,
        voiced: flag(read.document, "voiced"),
        added_by: if read.has("added_by") { read.small("added_by")? } else { 0 },
        is_unconfirmed: flag(read.document, "unconfirmed"),
        since: read.seq("since")?,
        visible_from: read.seq("visible_from")?,
        delivered: read.seq("delivered")?,
        read: read.seq("read")?,
        notes_read: read.number("notes_read")?,
        mentions: read.seqs("mentions")?.into(),
        changes: [ChangeId(read.hex("last_change")?), ChangeId(read.hex("change_before")?)],
    })
}

#[cfg(test)]
mod tests {
    use crate::directory::Directory;
    use crate::{documents, fields};
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::rows::Write;
    use rustchat_chat::scripts;
    use rustchat_wire::random;

    #[test]
    fn every_room_and_every_member_comes_back() {
        let mut rooms = 0;
        let mut members = 0;
        scripts::seeds(2000, |rng| {
            let write = random::write(rng);
            match &write {
                Write::Room(_) => rooms += 1,
                Write::RoomMember(_) => members += 1,
                _ => return,
            }
            let (collection, document) =
                documents::document(&write, LogIndex(7), &Directory::default()).unwrap();
            assert!([fields::ROOMS, fields::MEMBERS].contains(&collection));
            assert_eq!(documents::write_of(collection, &document).unwrap(), write);
        });
        assert!(std::env::var("RUSTCHAT_SEED").is_ok() || (rooms > 50 && members > 50));
    }
}
