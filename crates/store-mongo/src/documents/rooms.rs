//! Documents of rooms and their members.

use super::forms::{self, Date, Nullable, Optional, Sparse};
use super::layout::{Layout, document};
use super::values::{BadField, get, value, words};
use crate::directory::Directory;
use crate::fields::{date, flag};
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ChangeId, ConversationId, Seq, SeqRange, UserId};
use rustchat_chat::name::RoomName;
use rustchat_chat::rooms::note::{role_of_word, role_word};
use rustchat_chat::rooms::{
    Attention, MessageKey, MissedMention, RoomInvitation, Switch, Switches,
};
use rustchat_chat::rows::{Notify, OriginalRoom, Pin, Room, RoomMember, RoomRole};

document!(Room {
    id as "_id",
    name,
    topic,
    ..switches,
    created_at_ms as "created_at": Nullable<Date>,
    ..topic_set,
    shared_from,
    last_seq,
    last_at_ms as "last_at": Nullable<Date>,
    notes,
    recent_notes,
    all_mentions,
    +open_mentions = switches.contains(Switch::MentionAll),
    pins: Optional,
    deleted: Optional,
    unresolved_deletions,
    version,
    created_by,
    topic_seq: Nullable,
    creator,
    former_names: Optional,
    shared,
    original,
    is_group as "group": Sparse,
    missed_mentions: Sparse,
    space: Sparse,
});

document!(Pin { message, seq });

document!(SeqRange { from, to });

document!(OriginalRoom { link, id, members });

value!(RoomName as text, Self::to_string, |text| Self::exact(text.strip_prefix('#')?).ok());

/// The switches that every version writes.
const REQUIRED: [Switch; 4] =
    [Switch::Private, Switch::Moderated, Switch::Default, Switch::Archived];

fn field_of(switch: Switch) -> String {
    switch.word().replace('-', "_")
}

/// A new switch needs no change here: its field is written while it is on.
impl Layout for Switches {
    fn write(&self, (): &()) -> Document {
        let mut document = Document::new();
        for switch in REQUIRED.into_iter().chain([Switch::OpenTopic]) {
            document.insert(field_of(switch), false);
        }
        // The list of the room's fields has `MentionAll`.
        for switch in self.with(Switch::MentionAll, false).iter() {
            document.insert(field_of(switch), true);
        }
        document
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let mut switches = Self::default();
        for &switch in Switch::ALL {
            let is_on = match switch {
                // The room has `shared_from` instead.
                Switch::SharedHistory => false,
                Switch::MentionAll => flag(document, "open_mentions"),
                _ if REQUIRED.contains(&switch) => get(document, &field_of(switch))?,
                _ => flag(document, &field_of(switch)),
            };
            switches.set(switch, is_on);
        }
        Ok(switches)
    }
}

/// The user who has set the topic, and the time.
impl Layout for Option<(UserId, u64)> {
    fn write(&self, (): &()) -> Document {
        doc! {
            "topic_by": self.map(|(user, _)| user.to_string()),
            "topic_at": self.map(|(_, at_ms)| date(at_ms)),
        }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let Some(user) = get(document, "topic_by")? else { return Ok(None) };
        Ok(Some((user, forms::read::<Date, _>(document.get("topic_at"), "topic_at")?)))
    }
}

document!(RoomMember, names: Directory {
    +_id = format!("{room}:{user}"),
    room as "conversation",
    +room_name as "room" = names.room(*room),
    user,
    +user_name = names.name(*user),
    role,
    notify,
    voiced [if flag("voiced")],
    added_by: Optional,
    is_unconfirmed as "unconfirmed" [if flag("unconfirmed")],
    since,
    visible_from,
    delivered,
    read,
    notes_read,
    mentions,
    attention: Sparse,
    ..changes,
});

document!(Attention { invitation, replies, seen, followed, subscribed, unfollowed });

document!(RoomInvitation { by, seq, from });

document!(MissedMention { user, sender, message, seq, notes, at_ms as "at": Date });

value!(MessageKey wraps u64);

document!([ChangeId; 2] as [latest, before] { latest as "last_change", before as "change_before" });

value!(Box<[Seq]>, |seqs| seqs.to_vec().to_bson(), |bson| Some(Vec::from_bson(bson).ok()?.into()));
value!(RoomRole as text, |role| role_word(*role), role_of_word);
words!(Notify { "all": All, "mentions": Mentions, "none": Nothing });

/// Matches the `_id`s of all members of a room.
pub(crate) fn members_of(room: ConversationId) -> Document {
    // The character after `:` is `;`.
    doc! { "$gte": format!("{room}:"), "$lt": format!("{room};") }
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
