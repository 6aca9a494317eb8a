//! Who is online and who is writing.

use crate::convert::{Convert, conversion};
use crate::presence::{LinkPresence, PeerPresence, PresenceNews, Writer};
use crate::{WireError, pb};
use rustchat_chat::ids::{ClusterId, ConversationId, UserId};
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
            _ => all.push(pb::UserNumbers {
                cluster: user.cluster.to_pb(),
                numbers: vec![user.number],
            }),
        }
        last = *user;
    }
    all
}

/// Decodes at most `most` users.
pub(super) fn users(all: Vec<pb::UserNumbers>, most: usize) -> Result<BTreeSet<UserId>, WireError> {
    if all.iter().map(|one| one.numbers.len()).sum::<usize>() > most {
        return Err(WireError::Field("number of users"));
    }
    let mut users = BTreeSet::new();
    for one in all {
        let cluster = ClusterId::from_pb(one.cluster)?;
        let mut number = 0_u64;
        for distance in one.numbers {
            number = number.checked_add(distance).ok_or(WireError::Field("user number"))?;
            users.insert(UserId { cluster, number });
        }
    }
    Ok(users)
}

/// A set of users, of which there may be at most as many as the argument says.
mod user_set {
    pub(super) use super::users as from_pb;
    use super::*;

    pub(super) fn to_pb(users: &BTreeSet<UserId>) -> Vec<pb::UserNumbers> {
        numbers(users.iter())
    }
}

impl Convert<pb::Presence> for PresenceNews {
    fn to_pb(&self) -> pb::Presence {
        let users = |online| self.users.iter().filter(move |(_, is)| **is == online);
        let room = |(room, online): (&ConversationId, &u32)| pb::RoomPresence {
            room: room.0,
            online: *online,
        };
        pb::Presence {
            online: numbers(users(true).map(|(user, _)| user)),
            offline: numbers(users(false).map(|(user, _)| user)),
            rooms: self.rooms.iter().map(room).collect(),
            writing: self.writing.to_pb(),
        }
    }

    fn from_pb(p: pb::Presence) -> Result<Self, WireError> {
        let offline = users(p.offline, limits::PRESENCE_USERS)?.into_iter();
        let online = users(p.online, limits::PRESENCE_USERS)?.into_iter();
        let offline = offline.map(|user| (user, false));
        Ok(Self {
            users: offline.chain(online.map(|user| (user, true))).collect(),
            rooms: p.rooms.iter().map(|room| (ConversationId(room.room), room.online)).collect(),
            writing: BTreeSet::from_pb(p.writing)?,
        })
    }
}

conversion!(struct PeerPresence = pb::PeerPresence {
    all,
    online: user_set(limits::PRESENCE_USERS),
    offline: user_set(limits::PRESENCE_USERS),
    check,
    resend,
    writing: _,
});
conversion!(struct Writer = pb::Writer (conversation: _, user: _));

conversion!(struct LinkPresence = pb::LinkPresence {
    online: user_set(limits::LINK_PRESENCE),
    writing: _,
});
conversion!(struct (UserId, UserId) = pb::WritingTo (writer: _, reader: _));
