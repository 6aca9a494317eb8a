//! Who is online and who is writing.

use crate::convert::{bytes, cluster, user};
use crate::presence::{LinkPresence, PeerPresence, PresenceNews, Writer};
use crate::{WireError, pb};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use std::collections::BTreeSet;

/// Encodes users, who must be in ascending order.
fn numbers<'a>(users: impl Iterator<Item = &'a UserId>) -> Vec<pb::UserNumbers> {
    let mut all = Vec::<pb::UserNumbers>::new();
    let mut last = UserId::default();
    for user in users {
        match all.last_mut() {
            Some(same) if last.cluster == user.cluster => {
                same.numbers.push(user.number.saturating_sub(last.number));
            }
            _ => {
                let cluster = bytes(&user.cluster.0);
                let numbers = vec![user.number];
                all.push(pb::UserNumbers { cluster, numbers });
            }
        }
        last = *user;
    }
    all
}

/// Decodes at most `most` users.
fn users(all: Vec<pb::UserNumbers>, most: usize) -> Result<BTreeSet<UserId>, WireError> {
    if all.iter().map(|one| one.numbers.len()).sum::<usize>() > most {
        return Err(WireError::Field("number of users"));
    }
    let mut users = BTreeSet::new();
    for one in all {
        let cluster = cluster(&one.cluster)?;
        let mut number = 0_u64;
        for distance in one.numbers {
            number = number.checked_add(distance).ok_or(WireError::Field("user number"))?;
            users.insert(UserId { cluster, number });
        }
    }
    Ok(users)
}

fn writers_to(writers: &BTreeSet<Writer>) -> Vec<pb::Writer> {
    let writer = |(conversation, user): &Writer| pb::Writer {
        conversation: conversation.0,
        user: Some(user.into()),
    };
    writers.iter().map(writer).collect()
}

fn writers_from(writers: Vec<pb::Writer>) -> Result<BTreeSet<Writer>, WireError> {
    let writer = |w: pb::Writer| Ok((ConversationId(w.conversation), user(w.user)?));
    writers.into_iter().map(writer).collect()
}

impl From<&PresenceNews> for pb::Presence {
    fn from(update: &PresenceNews) -> Self {
        let users = |online| update.users.iter().filter(move |(_, is)| **is == online);
        let room = |(room, online): (&ConversationId, &u32)| pb::RoomPresence {
            room: room.0,
            online: *online,
        };
        Self {
            online: numbers(users(true).map(|(user, _)| user)),
            offline: numbers(users(false).map(|(user, _)| user)),
            rooms: update.rooms.iter().map(room).collect(),
            writing: writers_to(&update.writing),
        }
    }
}

impl TryFrom<pb::Presence> for PresenceNews {
    type Error = WireError;

    fn try_from(p: pb::Presence) -> Result<Self, WireError> {
        let offline = users(p.offline, limits::PRESENCE_USERS)?.into_iter();
        let online = users(p.online, limits::PRESENCE_USERS)?.into_iter();
        let offline = offline.map(|user| (user, false));
        Ok(Self {
            users: offline.chain(online.map(|user| (user, true))).collect(),
            rooms: p.rooms.iter().map(|room| (ConversationId(room.room), room.online)).collect(),
            writing: writers_from(p.writing)?,
        })
    }
}

impl From<&PeerPresence> for pb::PeerPresence {
    fn from(p: &PeerPresence) -> Self {
        Self {
            all: p.all,
            online: numbers(p.online.iter()),
            offline: numbers(p.offline.iter()),
            check: p.check,
            resend: p.resend,
            writing: writers_to(&p.writing),
        }
    }
}

impl TryFrom<pb::PeerPresence> for PeerPresence {
    type Error = WireError;

    fn try_from(p: pb::PeerPresence) -> Result<Self, WireError> {
        Ok(Self {
            all: p.all,
            online: users(p.online, limits::PRESENCE_USERS)?,
            offline: users(p.offline, limits::PRESENCE_USERS)?,
            check: p.check,
            resend: p.resend,
            writing: writers_from(p.writing)?,
        })
    }
}

impl From<&LinkPresence> for pb::LinkPresence {
    fn from(p: &LinkPresence) -> Self {
        let writing = |(writer, reader): &(UserId, UserId)| pb::WritingTo {
            writer: Some(writer.into()),
            reader: Some(reader.into()),
        };
        Self { online: numbers(p.online.iter()), writing: p.writing.iter().map(writing).collect() }
    }
}

impl TryFrom<pb::LinkPresence> for LinkPresence {
    type Error = WireError;

    fn try_from(p: pb::LinkPresence) -> Result<Self, WireError> {
        let writing = |w: pb::WritingTo| Ok((user(w.writer)?, user(w.reader)?));
        Ok(Self {
            online: users(p.online, limits::LINK_PRESENCE)?,
            writing: p.writing.into_iter().map(writing).collect::<Result<_, WireError>>()?,
        })
    }
}
