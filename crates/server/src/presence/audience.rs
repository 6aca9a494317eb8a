//! The users who see that a user is online or writing: those who share a direct conversation or a
//! small room with them. The members of larger rooms are told only how many are online, unless
//! their clients watch the directory: those see all of its users, and who writes in any of their
//! rooms.

use super::Presence;
use crate::hub::Hub;
use crate::state_reader::StateReader;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::state::{Listed, State};
use rustchat_wire::presence::{PresenceNews, Writer};
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;
use tokio::time::Instant;

/// Conversations scanned in one read of the state.
const PAGE: usize = 256;

/// The audience from one page of a user's conversations.
#[derive(Debug, Default)]
struct AudiencePage {
    /// The users to notify.
    users: BTreeSet<UserId>,
    large_rooms: Vec<ConversationId>,
    /// The last conversation of this part; `None` after the end.
    last: Option<ConversationId>,
}

impl AudiencePage {
    fn page(state: &State, user: UserId, after: Bound<ConversationId>) -> Self {
        let mut found = Self::default();
        for listed in state.listed_after(user, after).take(PAGE) {
            found.last = Some(listed.id());
            match listed {
                Listed::Direct(direct) => found.users.extend(&direct.row.members),
                Listed::Room(own) if !own.member.role.is_present() => {}
                Listed::Room(own) if own.room.shares_markers() => {
                    found.users.extend(own.room.present().iter());
                }
                Listed::Room(own) => found.large_rooms.push(own.id()),
            }
        }
        found.users.remove(&user);
        found
    }
}

/// Tells the sessions here that a user came online or went offline.
pub(super) fn publish_user(
    state: &StateReader,
    presence: &Presence,
    hub: &Hub,
    user: UserId,
    online: bool,
) {
    let add = |updates: &mut PresenceNews| {
        updates.users.insert(user, online);
    };
    if state.read(|r| r.state.is_local(user)) {
        hub.queue_for_watchers(|reader| reader != user, add);
    }
    let mut after = Bound::Unbounded;
    loop {
        let page = state.read(|r| AudiencePage::page(&r.state, user, after));
        let users: Vec<UserId> = page.users.into_iter().collect();
        hub.queue_presence(&users, add);
        page.large_rooms.into_iter().for_each(|room| presence.rooms().on_changed(room));
        match page.last {
            Some(last) => after = Bound::Excluded(last),
            None => return,
        }
    }
}

/// The users who are told that a user is writing in a conversation: nobody in larger rooms, or if
/// the user is not a member.
pub(crate) fn readers(state: &State, (conversation, user): Writer) -> Vec<UserId> {
    let members: &[UserId] = match state.listed(user, conversation) {
        Some(Listed::Direct(direct)) if direct.row.members.contains(&user) => &direct.row.members,
        Some(Listed::Room(own)) if own.member.role.is_present() && own.room.shares_markers() => {
            own.room.present()
        }
        _ => &[],
    };
    members.iter().copied().filter(|member| *member != user).collect()
}

/// The members of a larger room in which a member is writing.
fn crowd(state: &State, (conversation, user): Writer) -> Option<Arc<Vec<UserId>>> {
    let Listed::Room(own) = state.listed(user, conversation)? else { return None };
    let is_large = own.member.role.is_present() && !own.room.shares_markers();
    is_large.then(|| Arc::clone(own.room.present()))
}

/// Tells the sessions here that a user is writing.
pub(super) fn publish_writer(state: &StateReader, hub: &Hub, writer: Writer) {
    let (readers, crowd) = state.read(|r| (readers(&r.state, writer), crowd(&r.state, writer)));
    let add = |updates: &mut PresenceNews| {
        updates.writing.insert(writer);
    };
    hub.queue_presence(&readers, add);
    if let Some(members) = crowd {
        hub.queue_for_watchers(|it| it != writer.1 && members.binary_search(&it).is_ok(), add);
    }
}

/// Counts the online members of larger rooms, and tells them if the number has changed.
pub(super) fn count_rooms(state: &StateReader, presence: &Presence, hub: &Hub, now: Instant) {
    let due = presence.rooms().due(now);
    for id in due {
        let members = state.read(|r| {
            let room = r.state.room(id).filter(|room| !room.shares_markers())?;
            Some(Arc::clone(room.present()))
        });
        let online = members.as_ref().map(|members| presence.roster().count(members));
        let has_changed = presence.rooms().set(id, online, now);
        if has_changed
            && let Some(members) = members
            && let Some(online) = online
        {
            hub.queue_presence(&members, |updates| {
                updates.rooms.insert(id, online);
            });
        }
    }
}
